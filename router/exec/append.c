/* P_APPEND at execution (plan/append.h): prunes, then opens one leaf after the other. */
#include "plan/append.h"

#include "analyze/partition_tree.h"
#include "catalog/inherit.h"
#include "exec.h"
#include "sql/array.h"
#include "sql/operator_impl.h"

/* ---- pruning ---- */

struct pruner {
    struct run *r;
    struct eval_ctx eval;
    const struct batch *outer; /* or NULL */
    int row;                   /* of it */
    bool is_foreseeing;
    const struct partition *level;
    struct datum key[PARTITION_KEYS_MAX]; /* leading columns that equalities have fixed */
};

static bool is_known_ahead(const struct pruner *p, const struct expr *e)
{
    bool is_known = e->kind != EXPR_COLUMN && e->kind != EXPR_SUBPLAN &&
                    (e->kind != EXPR_PARAM || e->index < p->r->plan->q->nparams);
    for (int i = 0; i < e->nargs && is_known; i++) {
        is_known = is_known_ahead(p, e->args[i]);
    }
    return is_known;
}

static bool is_usable(const struct pruner *p, const struct prune *t)
{
    return t->value == NULL || !p->is_foreseeing || is_known_ahead(p, t->value);
}

static struct status *value_of(struct pruner *p, const struct prune *t, struct datum *out)
{
    *out = DATUM_NULL;
    if (t->value == NULL) {
        return NULL;
    }
    return p->outer != NULL ? expr_eval(&p->eval, t->value, p->outer, &p->row, 1, out)
                            : expr_eval_const(&p->eval, t->value, out);
}

static void mark(bool *slots, int first, int last)
{
    for (int i = first; i <= last; i++) {
        slots[i] = true;
    }
}

/* Marks the slots of the keys whose column lies so from the value, behind the fixed columns. */
static void mark_comparison(struct pruner *p, int column, int accepts, struct datum value,
                            bool *slots)
{
    const struct partition *level = p->level;
    int n = column + 1, null_slot = partition_null_slot(level);
    bool is_whole = n == (int)level->key->n_columns;
    struct datum fixed = p->key[column];
    p->key[column] = value;
    if (is_whole && accepts == KEY_EQUAL) {
        slots[partition_slot(level, p->key, n, 0)] = true;
    } else if (level->key->strategy == STRATEGY(HASH)) {
        mark(slots, 0, null_slot);
    } else {
        int before = partition_slot(level, p->key, n, -1),
            behind = partition_slot(level, p->key, n, 1);
        if ((accepts & KEY_BELOW) != 0) {
            mark(slots, 0, before);
        }
        if ((accepts & KEY_ABOVE) != 0) {
            mark(slots, behind, null_slot - 1);
        }
        if ((accepts & KEY_EQUAL) != 0 && is_whole) {
            slots[partition_slot(level, p->key, n, 0)] = true;
        } else if ((accepts & KEY_EQUAL) != 0) {
            mark(slots, before, behind);
        }
        slots[null_slot] |= !is_whole || behind == null_slot; /* another column may be NULL */
    }
    p->key[column] = fixed;
}

static struct status *mark_slots(struct pruner *p, const struct prune *t, int nfixed, bool *slots);

static const struct prune *equality_for(const struct pruner *p, const struct prune *all, int column)
{
    for (int i = 0; i < all->nterms; i++) {
        const struct prune *t = all->terms[i];
        bool is_equality =
            t->kind == PRUNE_NULL || (t->kind == PRUNE_COMPARE && t->accepts == KEY_EQUAL);
        if (is_equality && t->column == column && is_usable(p, t)) {
            return t;
        }
    }
    return NULL;
}

static struct status *mark_common(struct pruner *p, const struct prune *t, int nfixed, bool *slots)
{
    int n = partition_null_slot(p->level) + 1;
    const struct prune *equality;
    while (nfixed + 1 < (int)p->level->key->n_columns &&
           (equality = equality_for(p, t, nfixed)) != NULL) {
        TRY(value_of(p, equality, &p->key[nfixed++]));
    }
    TRY(arena_reserve(p->eval.arena, 2 * (size_t)n));
    bool *lost = ARENA_ARRAY(p->eval.arena, bool, n), *own = ARENA_ARRAY(p->eval.arena, bool, n);
    for (int i = 0; i < t->nterms; i++) {
        TRY(mark_slots(p, t->terms[i], nfixed, own));
        for (int s = 0; s < n; s++) {
            lost[s] |= !own[s];
            own[s] = false;
        }
    }
    for (int s = 0; s < n; s++) {
        slots[s] |= !lost[s];
    }
    return NULL;
}

/* Adds the slots that may have rows for which t holds. */
static struct status *mark_slots(struct pruner *p, const struct prune *t, int nfixed, bool *slots)
{
    int null_slot = partition_null_slot(p->level), n = 1;
    struct datum one, *values = &one;
    if (t == NULL || t->column > nfixed || !is_usable(p, t)) {
        mark(slots, 0, null_slot);
        return NULL;
    }
    switch (t->kind) {
    case PRUNE_AND:
        return mark_common(p, t, nfixed, slots);
    case PRUNE_OR:
        for (int i = 0; i < t->nterms; i++) {
            TRY(run_turn(p->r, i));
            TRY(mark_slots(p, t->terms[i], nfixed, slots));
        }
        return NULL;
    case PRUNE_NULL:
        mark_comparison(p, t->column, KEY_EQUAL, DATUM_NULL, slots);
        return NULL;
    case PRUNE_NOT_NULL:
        mark(slots, 0, null_slot - (p->level->key->n_columns == 1));
        return NULL;
    case PRUNE_COMPARE:
    case PRUNE_ANY:
        break;
    }
    TRY(value_of(p, t, &one));
    if (t->kind == PRUNE_ANY && !one.is_null) {
        TRY(arena_reserve(p->eval.arena, (size_t)array_count(&one) * sizeof(one)));
        values = array_elements(p->eval.arena, &one, &n);
    }
    for (int i = 0; i < n; i++) {
        TRY(run_turn(p->r, i));
        if (!values[i].is_null) {
            mark_comparison(p, t->column, t->accepts, values[i], slots);
        }
    }
    return NULL;
}

static struct status *mark_leaves(struct pruner *p, const struct append *x,
                                  const struct partition *level, bool *leaves)
{
    if (level->key == NULL) {
        leaves[level->number] = true;
        return NULL;
    }
    if (family_of(level->table) != NULL) {
        memset(leaves, true, (size_t)level->nchildren * sizeof(*leaves));
        return NULL;
    }
    int n = partition_null_slot(level) + 1;
    bool *slots = ARENA_ARRAY(p->eval.arena, bool, n),
         *seen = ARENA_ARRAY(p->eval.arena, bool, level->nchildren + 1);
    p->level = level;
    for (p->row = 0; p->row < (p->outer != NULL ? p->outer->nrows : 1); p->row++) {
        TRY(mark_slots(p, x->prunes[level->number], 0, slots));
    }
    for (int s = 0; s < n; s++) {
        int child = slots[s] ? partition_of_slot(level, s) : -1;
        if (child >= 0 && !seen[child]) {
            seen[child] = true;
            TRY(mark_leaves(p, x, &level->children[child], leaves));
        }
    }
    return NULL;
}

static struct status *prune(struct pruner *p, struct arena *a, const struct append *x, bool **out)
{
    p->eval = p->r->eval;
    p->eval.arena = a;
    *out = ARENA_ARRAY(a, bool, x->tree->nleaves + 1);
    return mark_leaves(p, x, &x->tree->root, *out);
}

struct status *append_foresee(struct run *r, struct arena *a, const struct append *x, bool **out)
{
    return prune(&(struct pruner){.r = r, .is_foreseeing = true}, a, x, out);
}

/* ---- the operator ---- */

struct appender {
    struct op_base base; /* inputs[0]: the leaf being read */
    struct run *r;
    const struct append *x;
    const struct batch *outer;
    bool *wanted;        /* by leaf */
    int begun, leaf;     /* how many have had their turn; the last of them */
    struct arena *round; /* of that one */
};

static struct status *open_leaf(struct appender *o)
{
    const struct pnode *n = o->x->inputs[o->leaf].node;
    struct op *in;
    arena_reset(o->round);
    TRY(o->outer != NULL ? lookup_open(o->r, o->round, n, o->outer, &in)
                         : run_open(o->r, o->round, n, &in));
    o->base.inputs[0] = in;
    return NULL;
}

static struct batch *as_root(struct appender *o, const struct batch *in)
{
    struct arena *a = op_scratch(&o->base);
    struct batch *b = batch_shell(a, o->base.op.ncols, o->base.op.types, in->nrows);
    for (int c = 0; c < b->ncols; c++) {
        int from = o->x->inputs[o->leaf].columns[c];
        b->cols[c] = from >= 0 ? in->cols[from] : ARENA_ARRAY(a, struct datum, in->nrows + 1);
        for (int i = 0; from == APPEND_TABLEOID && i < in->nrows; i++) {
            b->cols[c][i] = datum_int(o->x->tree->leaves[o->leaf]->table->id);
        }
        for (int i = 0; from == APPEND_NULL && i < in->nrows; i++) {
            b->cols[c][i] = DATUM_NULL;
        }
    }
    return b;
}

static struct status *append_run(struct fiber *f, struct op_base *base, struct batch **out)
{
    struct appender *o = (struct appender *)base;
    int n = o->x->tree->nleaves;
    *out = NULL;
    while (base->inputs[0] != NULL || o->begun < n) {
        if (base->inputs[0] == NULL) {
            o->leaf = o->x->is_reverse ? n - 1 - o->begun : o->begun;
            o->begun++;
            TRY(o->wanted[o->leaf] ? open_leaf(o) : NULL);
            continue;
        }
        struct batch *in;
        TRY(op_next(f, base->inputs[0], &in));
        if (in != NULL) {
            *out = as_root(o, in);
            return NULL;
        }
        op_close(base->inputs[0]);
        base->inputs[0] = NULL;
        TRY(op_turn(f, base));
    }
    return NULL;
}

struct status *append_open(struct run *r, struct arena *a, const struct pnode *n,
                           const struct batch *outer, struct op **out)
{
    struct appender *o = op_alloc(a, sizeof(*o), n->ncols, n->types, append_run);
    o->r = r;
    o->x = n->append;
    o->outer = outer;
    o->round = op_arena(a);
    TRY(prune(&(struct pruner){.r = r, .outer = outer}, a, o->x, &o->wanted));
    *out = &o->base.op;
    return NULL;
}
