/* See append.h. */
#include "append.h"

#include "analyze/analyze.h"
#include "analyze/analyze_limits.h"
#include "analyze/partition_tree.h"
#include "base/turn.h"
#include "catalog/inherit.h"
#include "estimate.h"
#include "index_use.h"

/* ---- conditions to prune by ---- */

struct pruning {
    struct planner *p;
    const struct rel *table;
    const struct pnode *outer; /* or NULL */
    const Sherd__V1__PartitionKey *key;
};

/* Which column of the key the expression is; -1: none. */
static int key_column(const struct pruning *c, const struct expr *e)
{
    const struct expr *plain = strip_column(e);
    if (plain != NULL && type_find(e->type)->len < type_find(plain->type)->len) {
        plain = NULL; /* a cast to a narrower type */
    }
    for (size_t i = 0; i < c->key->n_columns; i++) {
        const struct expr *key = index_expr(c->p, c->table, c->key->columns[i]->sql);
        if (key != NULL && (expr_equal(e, key) || (plain != NULL && expr_equal(plain, key)))) {
            return (int)i;
        }
        c->p->wants_values |= key != NULL && expr_fits(e, key);
    }
    return -1;
}

static struct prune *prune_new(const struct pruning *c, enum prune_kind kind, int room)
{
    struct prune *t = ARENA_NEW(c->p->a, struct prune);
    t->kind = kind;
    t->terms = room > 0 ? ARENA_ARRAY(c->p->a, struct prune *, room) : NULL;
    return t;
}

static int accepted_by(const char *op, bool is_mirrored)
{
    static const char *const ops[] = {"", "<", "=", "<=", ">", "<>", ">="}; /* by their bits */
    for (int bits = 1; op != NULL && bits < 7; bits++) {
        if (strcmp(op, ops[bits]) == 0) {
            bool is_symmetric = bits == KEY_EQUAL || bits == (KEY_BELOW | KEY_ABOVE);
            return is_mirrored && !is_symmetric ? bits ^ (KEY_BELOW | KEY_ABOVE) : bits;
        }
    }
    return 0;
}

static struct prune *comparison(const struct pruning *c, enum prune_kind kind,
                                const struct expr *key, int accepts, struct expr *value)
{
    int column = accepts != 0 ? key_column(c, key) : -1;
    type_oid type = kind == PRUNE_ANY ? type_element(value->type) : value->type;
    if (column < 0 || !is_key_type(c->key->columns[column]->type, type) ||
        uses_any(value, c->table) || expr_is_volatile(value) ||
        (c->outer != NULL && expr_has_kind(value, EXPR_SUBPLAN))) {
        return NULL;
    }
    struct prune *t = prune_new(c, kind, 0);
    t->column = column;
    t->accepts = accepts;
    t->value = c->outer != NULL ? to_positions(c->p, value, c->outer->ncols, c->outer->vars)
                                : to_positions(c->p, value, 0, NULL);
    return t;
}

static struct prune *prune_of(const struct pruning *c, const struct expr *e, int depth);

/* AND and OR; IN is an OR of equalities. */
static struct prune *prune_of_terms(const struct pruning *c, const struct expr *e, int depth)
{
    struct prune *t = prune_new(c, e->kind == EXPR_AND ? PRUNE_AND : PRUNE_OR, e->nargs);
    for (int i = e->kind == EXPR_IN; i < e->nargs; i++) {
        struct prune *term = e->kind == EXPR_IN
                                 ? comparison(c, PRUNE_COMPARE, e->args[0], KEY_EQUAL, e->args[i])
                                 : prune_of(c, e->args[i], depth + 1);
        if (term != NULL) {
            t->terms[t->nterms++] = term;
        } else if (t->kind == PRUNE_OR) {
            return NULL;
        }
    }
    return t->nterms > 0 ? t : NULL;
}

/* NULL: the condition says nothing about the key. */
static struct prune *prune_of(const struct pruning *c, const struct expr *e, int depth)
{
    enum { DEPTH_MAX = 16 };
    struct prune *t = NULL;
    if (e->kind == EXPR_AND || e->kind == EXPR_OR || (e->kind == EXPR_IN && !e->negate)) {
        return depth < DEPTH_MAX ? prune_of_terms(c, e, depth) : NULL;
    }
    if (e->kind == EXPR_ANY_ARRAY && !e->negate) {
        return comparison(c, PRUNE_ANY, e->args[0], accepted_by(e->func->op, false), e->args[1]);
    }
    if (e->kind == EXPR_IS_NULL && !type_is_row(e->args[0]->type)) {
        t = prune_new(c, e->negate ? PRUNE_NOT_NULL : PRUNE_NULL, 0);
        t->column = key_column(c, e->args[0]);
        return t->column >= 0 ? t : NULL;
    }
    for (int s = 0; e->kind == EXPR_CALL && e->nargs == 2 && s < 2 && t == NULL; s++) {
        t = comparison(c, PRUNE_COMPARE, e->args[s], accepted_by(e->func->op, s == 1),
                       e->args[1 - s]);
    }
    if (t == NULL) { /* a boolean key by itself */
        bool is_not = e->kind == EXPR_NOT;
        t = comparison(c, PRUNE_COMPARE, is_not ? e->args[0] : e, KEY_EQUAL,
                       expr_const(c->p->a, TYPE_BOOL, datum_bool(!is_not)));
    }
    return t;
}

static void plan_pruning(struct pruning c, const struct partition *level, int nconds,
                         struct expr **conds, struct append *x)
{
    if (level->key == NULL || family_of(level->table) != NULL) {
        return;
    }
    c.key = level->key;
    x->prunes[level->number] =
        prune_of(&c, &(struct expr){.kind = EXPR_AND, .nargs = nconds, .args = conds}, 0);
    for (int i = 0; i < level->nchildren; i++) {
        plan_pruning(c, &level->children[i], nconds, conds, x);
    }
}

/* ---- the node and its inputs ---- */

static struct status *append_new(struct planner *p, const struct rel *table, struct pnode **out)
{
    struct pnode *n = *out = pnode_new(p, P_APPEND, NULL);
    struct append *x = n->append = ARENA_NEW(p->a, struct append);
    const Sherd__V1__TableDesc *t = table->table;
    if (table->is_only) {
        Sherd__V1__TableDesc *alone = ARENA_NEW(p->a, Sherd__V1__TableDesc);
        *alone = *t;
        alone->n_partitions = 0;
        t = alone;
    } else {
        query_depends_on_family(p->q, p->env->catalog, t);
    }
    TRY(partition_tree_make(p->f, p->env, p->a, t, &x->tree));
    x->inputs = ARENA_ARRAY(p->a, struct append_input, x->tree->nleaves + 1);
    x->prunes = ARENA_ARRAY(p->a, struct prune *, x->tree->nlevels);
    n->rows = 1;
    n->vars = ARENA_ARRAY(p->a, int, table->nvars + 1);
    n->types = ARENA_ARRAY(p->a, type_oid, table->nvars + 1);
    for (int i = 0; i < table->nvars; i++) {
        int var = table->vars[i];
        if (var >= p->nneeded || p->needed[var]) {
            n->types[n->ncols] = p->q->vars[var].type;
            n->vars[n->ncols++] = var;
        }
    }
    return NULL;
}

/* A leaf in the place of its root. */
struct leaf {
    struct planner *p;
    struct rel *rel;
    struct expr **conds;
    int tableoid, rowid; /* vars that are constant in it; rowid may be -1 */
    const struct rel *root;
    bool *has; /* by ordinal of the root */
};

/* Whether the var is a column that the root carries for other leaves. */
static bool leaf_lacks(const struct leaf *l, int var)
{
    int ordinal = l->p->q->vars[var].ordinal;
    return var != l->tableoid && var != l->rowid && ordinal >= 0 &&
           (size_t)ordinal < l->root->table->n_columns && l->root->col_vars[ordinal] == var &&
           !l->has[ordinal];
}

/* "tableoid <> constant OR condition" */
static bool is_about_one_leaf(const struct leaf *l, const struct expr *e)
{
    if (e->kind != EXPR_OR || e->nargs != 2 || !expr_is_op(e->args[0], "<>")) {
        return false;
    }
    const struct expr *column = e->args[0]->args[0], *value = e->args[0]->args[1];
    return column->kind == EXPR_COLUMN && column->index == l->tableoid &&
           value->kind == EXPR_CONST && value->type == TYPE_OID && !value->value.is_null;
}

static struct expr *constant_in_leaf(void *ctx, const struct expr *e)
{
    const struct leaf *l = ctx;
    if (is_about_one_leaf(l, e)) {
        return e->args[0]->args[1]->value.i == l->rel->table->id
                   ? expr_map(l->p->a, e->args[1], constant_in_leaf, ctx)
                   : expr_const(l->p->a, TYPE_BOOL, datum_bool(true));
    }
    if (e->kind == EXPR_COLUMN && leaf_lacks(l, e->index)) {
        return expr_null(l->p->a, e->type, e->typmod);
    }
    if (e->kind != EXPR_COLUMN || (e->index != l->tableoid && e->index != l->rowid)) {
        return NULL;
    }
    return expr_const(l->p->a, e->type, datum_int(e->index == l->tableoid ? l->rel->table->id : 0));
}

static struct status *leaf_begin(struct planner *p, const struct rel *table,
                                 const struct partition_tree *tree, int number, int nconds,
                                 struct expr **conds, struct leaf *l)
{
    const struct partition *leaf = tree->leaves[number];
    TRY(arena_reserve(p->a, PLAN_MARGIN / 4));
    TRY(turn_share(p->f));
    *l =
        (struct leaf){.p = p,
                      .rel = ARENA_NEW(p->a, struct rel),
                      .conds = ARENA_ARRAY(p->a, struct expr *, nconds + 1),
                      .root = table,
                      .has = ARENA_ARRAY(p->a, bool, table->table->n_columns),
                      .tableoid = table->col_vars[tree->tableoid],
                      .rowid = leaf->table->hidden_primary_key ? -1 : table->col_vars[tree->rowid]};
    *l->rel = *table;
    l->rel->table = leaf->table;
    l->rel->alias = leaf->table->name;
    l->rel->col_vars = ARENA_ARRAY(p->a, int, leaf->table->n_columns + 1);
    for (size_t i = 0; i < leaf->table->n_columns; i++) {
        l->rel->col_vars[i] = -1;
        if (leaf->from_root[i] >= 0) {
            l->rel->col_vars[i] = table->col_vars[leaf->from_root[i]];
            l->has[leaf->from_root[i]] = true;
        }
    }
    for (int i = 0; i < nconds; i++) {
        l->conds[i] = expr_map(p->a, conds[i], constant_in_leaf, l);
    }
    return NULL;
}

static void leaf_end(const struct leaf *l, struct pnode *n, int number, struct pnode *node)
{
    struct append_input *in = &n->append->inputs[number];
    in->node = node;
    in->columns = ARENA_ARRAY(l->p->a, int, n->ncols + 1);
    for (int c = 0; c < n->ncols; c++) {
        in->columns[c] = n->vars[c] == l->tableoid ? APPEND_TABLEOID
                         : n->vars[c] == l->rowid  ? APPEND_NO_ROWID
                         : leaf_lacks(l, n->vars[c])
                             ? APPEND_NULL
                             : layout_find(node->ncols, node->vars, n->vars[c]);
    }
}

/* Whether the leaves follow each other in the order of this var. */
static bool leaves_are_sorted(const struct rel *table, const struct partition *p, int var)
{
    if (p->key == NULL) {
        return true;
    }
    bool is_sorted = p->key->strategy == STRATEGY(RANGE) && p->key->n_columns == 1 &&
                     p->default_child < 0 && p->key->columns[0]->collation == 0 &&
                     p->keys[0]->kind == EXPR_COLUMN && table->col_vars[p->keys[0]->index] == var;
    for (int i = 0; i < p->nchildren && is_sorted; i++) {
        is_sorted = leaves_are_sorted(table, &p->children[i], var);
    }
    return is_sorted;
}

struct status *append_scan(struct planner *p, struct rel *table, int nconds, struct expr **conds,
                           struct order_wish *wish, struct pnode **out)
{
    TRY(append_new(p, table, out));
    struct append *x = (*out)->append;
    (*out)->rows =
        fmax(estimate_table(p, table->table).rows * share_of(p, table, nconds, conds), 1);
    bool is_sorted =
        wish != NULL && wish->n > 0 && leaves_are_sorted(table, &x->tree->root, wish->sorts[0].var);
    for (int i = 0; i < x->tree->nleaves; i++) {
        struct leaf l;
        struct pnode *node;
        TRY(leaf_begin(p, table, x->tree, i, nconds, conds, &l));
        TRY(physical_scan(p, l.rel, nconds, l.conds, wish, &node));
        leaf_end(&l, *out, i, node);
        x->inputs[i].is_sorted = wish != NULL && wish->got;
        is_sorted &= x->inputs[i].is_sorted;
    }
    if (wish != NULL) {
        wish->got = is_sorted;
        x->is_reverse = is_sorted && wish->sorts[0].is_desc;
    }
    plan_pruning((struct pruning){.p = p, .table = table}, &x->tree->root, nconds, conds, x);
    return p->st;
}

struct status *append_lookup(struct planner *p, const struct rel *outer,
                             const struct pnode *outer_node, struct rel *inner, int nconds,
                             struct expr **conds, struct pnode **out)
{
    const struct rel *table = inner->kind == REL_FILTER ? inner->left : inner;
    int own = inner->kind == REL_FILTER ? inner->nconds : 0;
    struct pnode *n;
    *out = NULL;
    TRY(append_new(p, table, &n));
    const struct partition_tree *tree = n->append->tree;
    for (int i = 0; i < tree->nleaves; i++) {
        struct leaf l;
        struct pnode *node;
        TRY(leaf_begin(p, table, tree, i, own, inner->conds, &l));
        struct rel filter = {.kind = REL_FILTER,
                             .left = l.rel,
                             .nvars = table->nvars,
                             .vars = table->vars,
                             .nconds = own,
                             .conds = l.conds};
        TRY(physical_lookup(p, outer, outer_node, &filter, nconds, conds, &node));
        if (node == NULL) {
            return NULL;
        }
        leaf_end(&l, n, i, node);
    }
    struct expr **all = ARENA_ARRAY(p->a, struct expr *, own + nconds + 1);
    for (int i = 0; i < own + nconds; i++) {
        all[i] = i < own ? inner->conds[i] : conds[i - own];
    }
    plan_pruning((struct pruning){.p = p, .table = table, .outer = outer_node}, &tree->root,
                 own + nconds, all, n->append);
    *out = n;
    return p->st;
}

/* ---- what is pushed into the leaves ---- */

void append_topn(struct planner *p, const struct pnode *sort, const struct append *x)
{
    for (int i = 0; i < x->tree->nleaves; i++) {
        struct pnode *node = x->inputs[i].node, own = *sort;
        struct pnode columns = {
            .kind = P_PROJECT, .is_permutation = true, .vars = sort->left->vars, .left = node};
        own.left = &columns;
        if (x->inputs[i].is_sorted) {
            push_limit(node, sort->limit, sort->offset);
        } else {
            push_topn(p, &own);
        }
    }
}

/* Works on copies: either all leaves aggregate, or none does. */
struct pnode *append_aggregate(struct planner *p, struct rel *agg, const struct pnode *in)
{
    struct append *x = ARENA_NEW(p->a, struct append);
    *x = *in->append;
    x->inputs = ARENA_ARRAY(p->a, struct append_input, x->tree->nleaves + 1);
    int *columns = ARENA_ARRAY(p->a, int, agg->nvars + 1);
    for (int c = 0; c < agg->nvars; c++) {
        columns[c] = c;
    }
    struct pnode *partial = NULL;
    for (int i = 0; i < x->tree->nleaves; i++) {
        const struct append_input *from = &in->append->inputs[i];
        struct pnode copy = *from->node;
        bool is_plain = copy.kind == P_SCAN;
        for (int c = 0; c < in->ncols; c++) {
            is_plain &= from->columns[c] >= 0;
        }
        if (!is_plain) {
            return NULL;
        }
        copy.scan = ARENA_NEW(p->a, struct scan);
        *copy.scan = *from->node->scan;
        partial = push_aggregate(p, agg, &copy);
        if (partial == NULL) {
            return NULL;
        }
        x->inputs[i] = (struct append_input){.node = partial, .columns = columns};
    }
    if (partial == NULL) {
        return NULL;
    }
    struct pnode *n = pnode_new(p, P_APPEND, partial); /* for its columns */
    n->left = NULL;
    n->append = x;
    return n;
}
