/* See index_use.h. */
#include "index_use.h"

#include "analyze/analyze.h"
#include "analyze/execute_right.h"
#include "analyze/routine/index_code.h"
#include "analyze/rules/stale.h"
#include "analyze/uncleared_keys.h"
#include "catalog/acl.h"
#include "catalog/collation.h"
#include "catalog/vector_index.h"
#include "simplify.h"

/* ---- expressions of descriptors, for the planner ---- */

struct known_expr {
    struct known_expr *next;
    const struct rel *table;
    const char *sql;
    const struct expr *e;
};

struct to_vars {
    struct arena *a;
    const struct rel *table;
    bool is_lost;
};

static struct expr *column_to_var(void *ctx, const struct expr *e)
{
    struct to_vars *t = ctx;
    if (e->kind != EXPR_COLUMN) {
        return NULL;
    }
    int var = t->table->col_vars[e->index];
    t->is_lost |= var < 0;
    struct expr *v = expr_column(t->a, e->type, e->typmod, var < 0 ? 0 : var);
    return v;
}

const struct expr *index_expr(struct planner *p, const struct rel *table, const char *sql)
{
    for (struct known_expr *k = p->index_exprs; k != NULL; k = k->next) {
        if (k->table == table && k->sql == sql) {
            return k->e;
        }
    }
    struct known_expr *k = ARENA_NEW(p->a, struct known_expr);
    *k = (struct known_expr){.next = p->index_exprs, .table = table, .sql = sql};
    p->index_exprs = k;
    if (text_calls_routine(sql) && !index_code_is_current(p->env->catalog, table->table)) {
        return NULL; /* Its entries were computed by other code: rule 3 of index_code.h. */
    }
    struct expr *e;
    struct plan_env env = *p->env;
    /* It is only compared with the statement's expressions. Constants are folded as the owner. */
    uint32_t owner = OWNER_OF(env.catalog, table->table);
    env.authority = authority_exempt(authority_of_owner(owner), EXEMPT_DEFINITION);
    struct call_mark before = calls_mark(&env);
    struct status *st = analyze_table_pattern(p->f, &env, table->table, sql, p->a, &e);
    calls_exempt(&env, before, EXEMPT_NOT_EVALUATED);
    if (!status_consume(st)) {
        struct to_vars t = {.a = p->a, .table = table};
        e = expr_map(p->a, e, column_to_var, &t);
        k->e = t.is_lost ? NULL : e;
    }
    return k->e;
}

bool index_is_stale(const struct planner *p, const Sherd__V1__TableDesc *t,
                    const Sherd__V1__IndexDesc *ix)
{
    return ruled_is_stale(p->f, p->env, t, ruled_index(ix));
}

bool partition_key_is_stale(const struct planner *p, const Sherd__V1__TableDesc *t)
{
    /* A snapshot from before the key was verified may see a row that has been moved since. */
    bool is_too_new =
        p->env->old_snapshot != 0 && t->indexes[0]->usable_from > p->env->old_snapshot;
    return is_too_new || ruled_is_stale(p->f, p->env, t, ruled_partition_key(t));
}

bool index_has_rows(struct planner *p, const struct rel *table, const Sherd__V1__IndexDesc *ix,
                    int nconds, struct expr *const *conds)
{
    if (!plan_env_may_scan(p->env, ix) ||
        (!ix->primary && (p->env->avoids_indexes || index_is_stale(p, table->table, ix) ||
                          (ix->replaces_oid != 0 && !index_is_vector(ix)) ||
                          status_consume(index_check_cleared_keys(p->env, table->table, ix))))) {
        return false;
    }
    if (!index_is_partial(ix)) {
        return true;
    }
    const struct expr *where = index_expr(p, table, ix->where_sql);
    return where != NULL &&
           conditions_imply(nconds, conds, cond_simplify(p, (struct expr *)where), &p->wants_values);
}

bool index_expr_is(struct planner *p, const struct rel *table, uint32_t ordinal,
                   const struct expr *e)
{
    const struct expr *own = index_expr(p, table, table->table->columns[ordinal]->generated_sql);
    if (own == NULL || e->kind == EXPR_CONST || e->kind == EXPR_PARAM) {
        return false;
    }
    bool is_same = expr_equal(e, own);
    p->wants_values |= !is_same && expr_fits(e, own);
    return is_same;
}
