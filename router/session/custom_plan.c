/* See custom_plan.h. */
#include "custom_plan.h"

#include "plan/simplify.h"

struct status *session_plan_for_values(struct fiber *f, struct session *s,
                                       const struct parsed *parsed, int i,
                                       const struct datum *values, struct plan **io)
{
    if (!plan_wants_custom(*io) ||
        strcmp(session_setting(s, "plan_cache_mode"), "force_generic_plan") == 0) {
        return NULL;
    }
    struct catalog *c = session_catalog(s);
    struct plan_env env;
    session_env(s, c, &env);
    struct plan *custom = NULL;
    struct status *st = plan_custom(f, &env, parsed, i, *io, values, &custom);
    /* The client knows the columns of the generic plan, and a schema change may have come since. */
    bool is_same = st == NULL && plan_is_same(*io, c);
    catalog_unref(c);
    plan_unref(is_same ? *io : custom);
    *io = is_same ? custom : *io;
    if (status_is(st, STATUS_LIMIT)) { /* the generic plan is within the limits */
        status_free(st);
        return NULL;
    }
    return st;
}

struct status *prepared_plan_for_values(struct fiber *f, struct session *s, struct prepared *p,
                                        const struct datum *values, struct plan **out)
{
    *out = p->plan != NULL ? plan_ref(p->plan) : NULL;
    if (*out == NULL || !plan_wants_custom(*out)) {
        return NULL;
    }
    struct status *st = p->parsed == NULL ? parse_sql_as(f, slice_str(p->sql),
                                                         session_is_postgres_17(s), &p->parsed)
                                          : NULL;
    st = st != NULL ? st : session_plan_for_values(f, s, p->parsed, p->index, values, out);
    if (st != NULL) {
        plan_unref(*out);
        *out = NULL;
    }
    return st;
}
