/* Rows that a policy refuses (analyze/rights.h). */
#include "policies.h"

struct status *policies_judge(struct run *r, const struct table_write *t, struct arena *a,
                              const struct batch *rows, enum policy_row which)
{
    for (const struct policy_check *c = t->policy_checks; c != NULL; c = c->next) {
        if (c->row != which) {
            continue;
        }
        struct eval_ctx ev = r->eval;
        int passed;
        ev.arena = a;
        TRY(expr_filter(&ev, c->cond, rows, ARENA_ARRAY(a, int, rows->nrows + 1), &passed));
        if (passed < rows->nrows) {
            return status_sql(
                DENIED, "42501", "%s row violates row-level security policy%s%s for table \"%s\"",
                which >= ROW_TO_UPDATE ? "target" : "new",
                c->name != NULL ? arena_printf(a, " \"%s\"", c->name) : "",
                which >= ROW_IN_CONFLICT ? " (USING expression)" : "", t->table->name);
        }
    }
    return NULL;
}
