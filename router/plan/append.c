/* See append.h. */
#include "append.h"

#include "access.h"
#include "analyze/analyze.h"
#include "analyze/analyze_limits.h"
#include "analyze/execute_right.h"
#include "analyze/partition_tree.h"
#include "base/turn.h"
#include "catalog/derived/row_values.h"
#include "catalog/inherit.h"
#include "controls.h"
#include "index_use.h"
#include "order.h"

/* ---- conditions to prune by ---- */

struct pruning {
    struct planner *p;
    const struct rel *table;
    const struct pnode *outer; /* or NULL */
};

static void plan_pruning(struct pruning c, const struct partition *level, int nconds,
                         struct expr **conds, struct append *x)
{
    if (level->key == NULL || family_of(level->table) != NULL ||
        method_is_off(c.p, PLAN_METHOD_PARTITION_PRUNING) ||
        partition_key_is_stale(c.p, level->table)) {
        return;
    }
    struct arena *a = c.p->estimates->a;
    struct key_desc key = {.p = c.p,
                           .table = c.table,
                           .ncolumns = (int)level->key->n_columns,
                           .parts = ARENA_ARRAY(a, struct key_part, level->key->n_columns),
                           .is_partition_key = true,
                           .is_lookup = c.outer != NULL};
    for (int i = 0; i < key.ncolumns; i++) {
        const Sherd__V1__PartitionColumn *column = level->key->columns[i];
        const struct expr *e = type_find_uncleared(c.p->env->catalog, column->type) == NULL
                                   ? index_expr(c.p, c.table, column->sql)
                                   : NULL;
        bool is_column = e != NULL && e->kind == EXPR_COLUMN;
        key.parts[i] = (struct key_part){.var = is_column ? e->index : -1,
                                         .expr = is_column ? NULL : e,
                                         .ordinal = -1,
                                         .form.type = level->key->columns[i]->type,
                                         .form.locale = level->locales[i]};
    }
    struct key_cond **terms = ARENA_ARRAY(a, struct key_cond *, nconds + 1);
    for (int i = 0; i < nconds; i++) {
        terms[i] = key_cond_of(&key, conds[i]);
    }
    x->prunes[level->number] = key_cond_bind(c.p, key_cond_and(c.p, nconds, terms), c.outer);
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
    struct call_mark before = calls_mark(p->env);
    TRY(partition_tree_make(p->f, p->env, p->a, t, &x->tree));
    calls_exempt(p->env, before, EXEMPT_STORED_VALUES); /* The keys only find stored rows. */
    x->inputs = ARENA_ARRAY(p->a, struct append_input, x->tree->nleaves + 1);
    x->prunes = ARENA_ARRAY(p->a, struct key_cond *, x->tree->nlevels);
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
    l->rel->col_vars[leaf->table->n_columns] = table->col_vars[table->table->n_columns];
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

/* Whether the leaves follow each other in the order of this key. */
static bool leaves_are_sorted(const struct planner *planner, const struct rel *table,
                              const struct partition *p, const struct rel_sort *sort)
{
    if (p->key == NULL) {
        return true;
    }
    bool is_sorted = p->key->strategy == STRATEGY(RANGE) && p->key->n_columns == 1 &&
                     p->default_child < 0 && p->key->columns[0]->collation == 0 &&
                     p->keys[0]->kind == EXPR_COLUMN &&
                     table->col_vars[p->keys[0]->index] == sort->var &&
                     strcmp(p->key->columns[0]->locale, sort->locale != NULL ? sort->locale : "") == 0;
    is_sorted = is_sorted && !partition_key_is_stale(planner, p->table);
    for (int i = 0; i < p->nchildren && is_sorted; i++) {
        is_sorted = leaves_are_sorted(planner, table, &p->children[i], sort);
    }
    return is_sorted;
}

/* Adds a column without a var to the node and its leaves, and returns its position. */
static int add_computed_column(struct planner *p, struct pnode *n, struct expr *e)
{
    size_t old = (size_t)n->ncols;
    n->vars = arena_grow(p->a, n->vars, sizeof(int) * old, sizeof(int) * (old + 1));
    n->types = arena_grow(p->a, n->types, sizeof(type_oid) * old, sizeof(type_oid) * (old + 1));
    n->vars[old] = -1;
    n->types[old] = e->type;
    for (int i = 0; i < n->append->tree->nleaves; i++) {
        struct append_input *in = &n->append->inputs[i];
        in->columns = arena_grow(p->a, in->columns, sizeof(int) * old, sizeof(int) * (old + 1));
        in->columns[old] = pnode_key_column(p, &in->node, e, e->type);
    }
    return n->ncols++;
}

/* Makes the node merge its leaves by the first n keys of the wish, as far as every leaf can compute
 * them. Returns how many those are. */
static int merge_leaves(struct planner *p, struct pnode *node, const struct order_wish *wish, int n)
{
    node->sort = ARENA_ARRAY(p->a, struct sort_key, n);
    for (int i = 0; i < n; i++) {
        struct expr *e = wish_key(p, wish, i);
        int column = e->kind == EXPR_COLUMN ? layout_find(node->ncols, node->vars, e->index) : -1;
        bool may_compute = e->kind != EXPR_COLUMN && is_pushable(p, e) && !needs_bind(e);
        for (int k = 0; may_compute && k < node->append->tree->nleaves; k++) {
            const struct pnode *leaf = node->append->inputs[k].node;
            may_compute = vars_within(e, &(struct rel){.nvars = leaf->ncols, .vars = leaf->vars});
        }
        column = may_compute ? add_computed_column(p, node, e) : column;
        if (column < 0) {
            break;
        }
        node->sort[node->nsort++] = sort_key_at(node, column, &wish->sorts[i]);
    }
    return node->nsort;
}

struct status *append_scan(struct planner *p, struct rel *table, int nconds, struct expr **conds,
                           struct order_wish *wish, struct pnode **out)
{
    TRY(append_new(p, table, out));
    struct append *x = (*out)->append;
    (*out)->rows =
        fmax(estimate_table(p, table->table).rows * share_of(p, table, nconds, conds), 1);
    int presorted = wish != NULL ? wish->n - wish->nunordered : 0;
    for (int i = 0; i < x->tree->nleaves; i++) {
        struct leaf l;
        struct pnode *node;
        struct order_wish own = wish != NULL ? *wish : (struct order_wish){0};
        TRY(leaf_begin(p, table, x->tree, i, nconds, conds, &l));
        TRY(physical_scan(p, l.rel, nconds, l.conds, wish != NULL ? &own : NULL, &node));
        leaf_end(&l, *out, i, node);
        x->inputs[i].is_sorted = own.got;
        presorted = own.presorted < presorted ? own.presorted : presorted;
    }
    if (presorted > 0 && wish_key_is_column(wish, 0) &&
        leaves_are_sorted(p, table, &x->tree->root, &wish->sorts[0])) {
        wish_answer(wish, presorted);
        x->is_reverse = wish->sorts[0].is_desc;
    } else if (presorted > 0 && wish->limit > 0 && table->lock == LOCK_NONE) {
        int ncols = (*out)->ncols;
        wish_answer(wish, merge_leaves(p, *out, wish, presorted));
        *out = pnode_columns(p, *out, ncols, (*out)->vars);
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
    n->append->is_looked_up = true;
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
