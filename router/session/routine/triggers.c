/* See triggers.h. */
#include "triggers.h"

#include "routine_frame.h"
#include "session/identity.h"
#include "session/internal.h"
#include "session/session_internal.h"

#include "analyze/analyze.h"
#include "base/scoped.h"
#include "exec/write/foreign.h"

struct status *session_function_as_user(struct session *s, const struct plan_env *env,
                                        const struct func_def *func, const struct datum *args,
                                        int nargs, struct arena *a, struct datum *out)
{
    SCOPED_ROLE(scope);
    if (env->is_in_action) {
        const Sherd__V1__RoleDesc *owner = catalog_role(env->catalog, env->user);
        identity_switch(s, owner != NULL ? owner->oid : ROLE_GONE, SWITCH_DEFINER, &scope);
    }
    return session_function(s, env, func, args, nargs, a, out);
}

struct status *session_run_trigger(struct fiber *f, struct session *s, struct routine_call *call,
                                   uint32_t role)
{
    const struct event_trigger_data *event = s->event_trigger;
    SCOPED_ROLE(scope);
    int depth = s->trigger_depth;
    if (role != 0) {
        identity_switch(s, role, SWITCH_DEFINER, &scope);
    }
    if (call->event != NULL) {
        s->event_trigger = call->event;
    } else {
        s->trigger_depth += role != 0 ? 2 : 1; /* In PostgreSQL an action is a trigger too. */
    }
    struct status *st = call->trigger != NULL && internal_is_fixed(s)
                            ? internal_run_trigger(f, s, call)
                            : routine_run(f, s, call);
    s->trigger_depth = depth;
    s->event_trigger = event;
    return st;
}

struct status *session_inline_trigger(struct analyzer *z, const struct routine *r,
                                      struct inlined_rows *rows, bool *out_done)
{
    const struct routine_language *language = session_hooks(z->env->session)->plpgsql;
    *out_done = false;
    return language != NULL ? language->inline_trigger(z, r, rows, out_done) : NULL;
}

const char *session_code_context(struct session *s, struct arena *a)
{
    const struct attempt *firing = s->attempt != NULL ? s->attempt->outer : NULL;
    const struct inner_context *end = firing != NULL ? firing->start.context : NULL;
    SCOPED_BUF(lines);
    for (const struct inner_context *c = s->inner.context; c != NULL && c != end; c = c->outer) {
        buf_printf(&lines, "%s", lines.len > 0 ? "\n" : "");
        c->put(c, &lines);
    }
    return lines.len > 0 ? arena_strndup(a, lines.data, lines.len) : NULL;
}

struct status *session_fire_deferred(struct fiber *f, struct session *s, enum deferred_when when)
{
    for (int next = 0; next < s->deferred.events.n;) {
        SCOPED_ARENA(a);
        struct catalog *c = session_catalog(s);
        struct exec x = {.txn = s->txn,
                         .arena = a,
                         .deferred = &s->deferred,
                         .txn_now_us = s->txn_now_us,
                         .stmt_now_us = session_wall_us(s)};
        session_env(s, c, &x.env);
        struct status *st = deferred_fire(f, &x, when, &next);
        arena_reset(a); /* it refers to descriptors */
        catalog_unref(c);
        TRY(st);
    }
    return NULL;
}

bool session_is_using(const struct session *s, uint32_t table_id)
{
    if (s->fires_no_triggers) { /* ON COMMIT of a temporary table: the statement has run to its end */
        return false;
    }
    for (const struct attempt *a = s->attempt; a != NULL; a = a->outer) {
        const struct plan_dep *deps = NULL;
        int n = a->running != NULL ? plan_deps(a->running, &deps) - a->running->nkey_deps : 0;
        for (int i = 0; i < n; i++) {
            if (deps[i].id == table_id) {
                return true;
            }
        }
    }
    return foreign_is_using(s->deferred.queue, table_id);
}

struct catalog *session_changed_catalog(struct session *s)
{
    return s->schema != NULL ? session_catalog(s) : NULL;
}

const struct event_trigger_data *session_event_trigger(const struct session *s)
{
    return s->event_trigger;
}

int session_trigger_depth(const struct session *s)
{
    return s->trigger_depth;
}
