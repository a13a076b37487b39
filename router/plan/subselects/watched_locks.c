/* See watched_locks.h. */
#include "watched_locks.h"

#include "analyze/expr/row_address.h"
#include "catalog/partition.h"

/* The vars that are equal in each row of a write's input. */
struct classes {
    struct query *q;
    const struct rel *merge_join; /* Its condition holds for the rows that MERGE has matched. */
    int *parent;                  /* by var: another one of its class, plus one; or 0 */
    const struct expr **values;   /* by var: what a subquery computes it from; or NULL */
    bool *is_visited;             /* by WITH query */
};

static int class_of(const struct classes *c, int var)
{
    while (c->parent[var] != 0) {
        var = c->parent[var] - 1;
    }
    return var;
}

static bool is_integer(type_oid type)
{
    return type == TYPE_INT2 || type == TYPE_INT4 || type == TYPE_INT8;
}

static bool is_exact_cast(const struct expr *e)
{
    if (e->kind != EXPR_CALL || e->nargs != 1 || !e->func->is_cast) {
        return false;
    }
    type_oid from = e->args[0]->type;
    return (is_integer(from) && is_integer(e->type)) ||
           (from == TYPE_VARCHAR && e->type == TYPE_TEXT);
}

/* Follows copies to where the value is made, and an array that is gathered to its elements. Sets *var to
 * the first var that has the value, if there is one. */
static const struct expr *origin_of(const struct classes *c, const struct expr *e, int *var)
{
    for (;;) {
        if (is_exact_cast(e)) {
            e = e->args[0];
            continue;
        }
        if (e->kind == EXPR_SUBPLAN &&
            (e->subkind == SUBPLAN_SCALAR || e->subkind == SUBPLAN_ARRAY)) {
            *var = c->q->subplans[e->index]->outs[0];
        } else if (e->kind == EXPR_COLUMN) {
            *var = e->index;
        } else {
            return e;
        }
        if (c->values[*var] == NULL) {
            return e;
        }
        e = c->values[*var];
    }
}

static void equate(struct classes *c, const struct expr *x, const struct expr *y)
{
    int x_var = -1, y_var = -1;
    struct expr **x_key = NULL, **y_key = NULL;
    int n = ctid_columns(origin_of(c, x, &x_var), &x_key);
    if (ctid_columns(origin_of(c, y, &y_var), &y_key) == n) {
        for (int i = 0; i < n; i++) {
            equate(c, x_key[i], y_key[i]);
        }
    }
    if (x_var >= 0 && y_var >= 0 && class_of(c, x_var) != class_of(c, y_var)) {
        c->parent[class_of(c, x_var)] = class_of(c, y_var) + 1;
    }
}

static void see_rel(struct classes *c, const struct rel *r, bool is_required);

static void see_condition(struct classes *c, const struct expr *e)
{
    for (int i = 0; e->kind == EXPR_AND && i < e->nargs; i++) {
        see_condition(c, e->args[i]);
    }
    if (e->kind == EXPR_SUBPLAN && e->subkind == SUBPLAN_EXISTS && !e->negate) {
        see_rel(c, c->q->subplans[e->index]->rel, true);
    }
    bool compares = e->kind == EXPR_CALL || (e->kind == EXPR_ANY_ARRAY && !e->negate);
    if (compares && e->nargs == 2 && e->func->routine_id == 0 && e->func->op != NULL &&
        strcmp(e->func->op, "=") == 0) {
        equate(c, e->args[0], e->args[1]);
    }
}

static void see_value(struct classes *c, int var, const struct expr *e)
{
    int from = -1;
    origin_of(c, e, &from);
    if (from != var && (e->kind != EXPR_COLUMN || e->index != var)) {
        c->values[var] = e;
    }
}

/* is_required: each row of the write's input has a row of r, so the conditions of r hold for it. */
static void see_rel(struct classes *c, const struct rel *r, bool is_required)
{
    if (r == NULL || r->kind == REL_SETOP || r->kind == REL_RECURSE) {
        return;
    }
    is_required &= r->kind != REL_AGG;
    bool is_inner = r->kind != REL_JOIN || r->join == JOIN_INNER || r == c->merge_join;
    see_rel(c, r->left, is_required && (is_inner || r->join == JOIN_LEFT));
    see_rel(c, r->right, is_required && is_inner);
    if (r->kind == REL_CTE && r->cte->dml == NULL) {
        if (!c->is_visited[r->cte->id]) {
            c->is_visited[r->cte->id] = true;
            see_rel(c, r->cte->rel, is_required);
        }
        for (int i = 0; i < r->nvars && i < r->cte->nouts; i++) {
            const struct var *v = &c->q->vars[r->cte->outs[i]];
            see_value(c, r->vars[i], expr_column(c->q->arena, v->type, v->typmod, r->cte->outs[i]));
        }
    }
    for (int i = 0; r->kind == REL_PROJECT && i < r->nexprs; i++) {
        if (r->exprs[i]->kind == EXPR_SUBPLAN) {
            see_rel(c, c->q->subplans[r->exprs[i]->index]->rel, false);
        }
        see_value(c, r->vars[i], r->exprs[i]);
    }
    for (int i = 0; r->kind == REL_AGG && r->nsets == 0 && i < r->naggs; i++) {
        const struct agg_call *call = &r->aggs[i];
        if (call->func->routine_id == 0 && strcmp(call->func->name, "array_agg") == 0) {
            see_value(c, r->vars[r->ngroups + i], call->args[0]);
        }
    }
    for (int i = 0; is_required && is_inner && i < r->nconds; i++) {
        see_condition(c, r->conds[i]);
    }
}

/* The var of the input that has this column of the changed row, or -1. An upsert has only its key. */
static int target_var(const struct dml *write, size_t ordinal)
{
    if (write->tag != PLAN_INSERT) {
        return write->old_vars[ordinal];
    }
    for (size_t i = 0; write->narbiters == 1 && i < write->arbiters[0]->n_columns; i++) {
        if (write->arbiters[0]->columns[i]->ordinal == ordinal &&
            (int)ordinal < write->block.nouts) {
            return write->block.outs[ordinal];
        }
    }
    return -1;
}

static bool is_tie(const struct classes *c, const struct dml *write, const struct rel *table,
                   size_t ordinal)
{
    int var = table->col_vars[ordinal];
    for (size_t i = 0; var >= 0 && i < write->table->n_columns; i++) {
        int target = target_var(write, i);
        if (target >= 0 && c->values[target] != NULL) {
            origin_of(c, c->values[target], &target);
        }
        if (target >= 0 && class_of(c, target) == class_of(c, var) &&
            strcmp(write->table->columns[i]->name, table->table->columns[ordinal]->name) == 0) {
            return true;
        }
    }
    return false;
}

const struct lock_watch *lock_watch_add(const struct lock_watch *list, struct query *q,
                                        const struct dml *write, const struct rel *table)
{
    struct classes c = {.q = q,
                        .merge_join = write->tag == PLAN_MERGE ? write->block.rel : NULL,
                        .parent = ARENA_ARRAY(q->arena, int, q->nvars),
                        .values = ARENA_ARRAY(q->arena, const struct expr *, q->nvars),
                        .is_visited = ARENA_ARRAY(q->arena, bool, q->nctes + 1)};
    while (c.merge_join != NULL && c.merge_join->kind != REL_JOIN) {
        c.merge_join = c.merge_join->left;
    }
    see_rel(&c, write->block.rel, true);
    struct lock_watch *w = ARENA_NEW(q->arena, struct lock_watch);
    *w = (struct lock_watch){.next = list,
                             .table = table->table,
                             .col_vars = table->col_vars,
                             .ties = ARENA_ARRAY(q->arena, int, table->table->n_columns)};
    for (size_t i = 0; i < table->table->n_columns; i++) {
        if (is_tie(&c, write, table, i)) {
            w->ties[w->nties++] = table->col_vars[i];
        }
    }
    return w;
}

void lock_watches_need(const struct lock_watch *list, bool *needed)
{
    for (const struct lock_watch *w = list; w != NULL; w = w->next) {
        const Sherd__V1__TableDesc *t = w->table;
        for (int i = 0; i < w->nties; i++) {
            needed[w->ties[i]] = true;
        }
        if (table_is_partitioned(t)) { /* Its leaves may have primary keys of their own. */
            for (size_t i = 0; i < t->n_columns; i++) {
                if (w->col_vars[i] >= 0) {
                    needed[w->col_vars[i]] = true;
                }
            }
            continue;
        }
        for (size_t i = 0; i < t->indexes[0]->n_columns; i++) {
            needed[w->col_vars[t->indexes[0]->columns[i]->ordinal]] = true;
        }
    }
}
