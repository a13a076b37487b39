/* See calls.h. */
#include "calls.h"

#include "access.h"

#include "base/check.h"

struct status *permit_calls(struct ddl *d, const struct expr *e)
{
    if (d->role == 0) {
        return NULL;
    }
    if (e->kind == EXPR_CALL && e->func->op == NULL) {
        uint32_t oid = e->func->routine_id != 0 ? e->func->routine_id : e->func->id;
        TRY(acl_need_on(ddl_actor(d), ACL_FUNCTION, oid, RIGHT_EXECUTE));
    }
    for (int i = 0; i < e->nargs; i++) {
        TRY(permit_calls(d, e->args[i]));
    }
    return NULL;
}

struct status *permit_calls_in_text(struct ddl *d, const Sherd__V1__TableDesc *t, const char *sql)
{
    struct expr *e = NULL;
    if (d->role == 0) {
        return NULL;
    }
    TRY(analyze_table_expr(d->f, &d->x->env, t, sql, d->a, &e));
    ASSERT(e != NULL);
    return permit_calls(d, e);
}
