/* Frames and calls of routines: see routine_frame.h. */
#include "routine_frame.h"

#include "analyze/analyze.h"
#include "catalog/derived/system_row_types.h"
#include "catalog/routine_uses.h"
#include "restricted.h"
#include "router/trigger.h"
#include "session/identity.h"
#include "session/settings/zones.h"
#include "sql_function.h"

#include "base/check.h"
#include "base/stack.h"
#include "base/turn.h"

static const struct routine_language *language_of(const struct session *s,
                                                  const Sherd__V1__RoutineDesc *d)
{
    return d->language == LANGUAGE_PLPGSQL ? session_hooks(s)->plpgsql : &sql_language;
}

/* ---- frames ---- */

static struct arena *frame_arena(struct routine_frame *frame)
{
    if (frame->arena == NULL) {
        frame->arena = arena_create(0);
    }
    return frame->arena;
}

static struct txn_view *view_in_force(const struct session *s)
{
    struct txn_view *view = s->txn != NULL ? txn_use_view(s->txn, NULL) : NULL;
    if (view != NULL) {
        txn_use_view(s->txn, view);
    }
    return view;
}

static struct status *apply_settings(struct session *s, const Sherd__V1__RoutineDesc *d,
                                     const char *version, struct routine_frame *frame)
{
    if (version != NULL) {
        TRY(settings_push(s, frame_arena(frame), version, &frame->settings));
    }
    for (size_t i = 0; i < d->n_settings; i++) {
        TRY(settings_push(s, frame_arena(frame), d->settings[i], &frame->settings));
    }
    return NULL;
}

static void act_as_owner(struct session *s, struct routine_frame *frame)
{
    struct catalog *c = session_catalog(s);
    identity_switch(s, OWNER_OF(c, frame->desc), SWITCH_DEFINER, &frame->role);
    catalog_unref(c);
}

/* A statement that calls only STABLE code begins a read-only transaction, whose reads are not recorded.
 * If that code turns out to call VOLATILE code, the statement has to start again in another one. */
static struct status *leave_read_only_txn(struct session *s)
{
    s->inner.read_only_calls->may_write = true;
    s->inner.needs_writable_txn = true;
    return status_hint(status_new(CONFLICT, "a STABLE function has called a VOLATILE function"),
                       "The transaction might succeed if retried.");
}

struct status *routine_enter(struct fiber *f, struct session *s, const Sherd__V1__RoutineDesc *d,
                             struct routine_frame *frame)
{
    struct routine_frame *outer = s->frame;
    (void)f;
    *frame = (struct routine_frame){.outer = outer,
                                    .desc = d,
                                    .depth = outer != NULL ? outer->depth + 1 : 1,
                                    .is_read_only = routine_volatility(d) != FUNC_VOLATILE,
                                    .entry_view = view_in_force(s),
                                    .transitions = s->transitions,
                                    .role.outer = s->identity.authority,
                                    .written = s->identity.written};
    if (!frame->is_read_only && s->inner.read_only_calls != NULL) {
        return leave_read_only_txn(s);
    }
    /* If no statement has begun since the outer frame did, an expression of its code is the caller. */
    bool is_from_code = outer != NULL && outer->entry_view == frame->entry_view;
    if (frame->is_read_only) {
        frame->view = is_from_code ? outer->view : frame->entry_view;
    }
    s->frame = frame;
    s->transitions = NULL;
    s->identity.written = (struct buf){0};
    const char *version = routine_version_setting(d, settings_values(s)->postgres_version);
    if (!d->is_security_definer && d->n_settings == 0 && version == NULL) {
        return NULL;
    }
    if (d->is_security_definer) {
        act_as_owner(s, frame);
    }
    struct status *st = apply_settings(s, d, version, frame);
    if (st != NULL) {
        routine_leave(s, frame);
        return st;
    }
    if (frame->settings != NULL) {
        identity_refresh(s);
    }
    return NULL;
}

void routine_leave(struct session *s, struct routine_frame *frame)
{
    ASSERT(s->frame == frame);
    if (frame->settings != NULL) {
        settings_pop(s, frame->settings);
        identity_refresh(s);
    }
    role_scope_end(&frame->role);
    buf_deinit(&s->identity.written);
    s->identity.written = frame->written;
    s->transitions = frame->transitions;
    s->frame = frame->outer;
    arena_destroy(frame->arena);
}

struct status *routine_may_write(const struct session *s, const char *tag)
{
    return s->frame != NULL && s->frame->is_read_only
               ? status_new(UNSUPPORTED, "%s is not allowed in a non-volatile function", tag)
               : NULL;
}

struct status *routine_read_view(struct fiber *f, struct session *s, struct txn_view **out)
{
    struct routine_frame *frame = s->frame;
    *out = NULL;
    if (frame == NULL || !frame->is_read_only) {
        return NULL;
    }
    if (frame->view == NULL) {
        TRY(txn_view_open(f, s->txn, frame_arena(frame), TXN_VIEW_NOW, &frame->view));
    }
    *out = frame->view;
    return NULL;
}

/* ---- calls ---- */

static bool has_null_argument(const struct routine_call *call)
{
    for (int i = 0; i < call->routine->ninputs; i++) {
        if (call->args[i].is_null) {
            return true;
        }
    }
    return false;
}

static struct status *run_in_frame(struct fiber *f, struct session *s, struct routine_call *call)
{
    const struct routine_language *language = language_of(s, call->routine->desc);
    struct routine_frame frame;
    if (language == NULL) {
        return status_new(UNSUPPORTED, "functions in PL/pgSQL cannot be run");
    }
    TRY(routine_enter(f, s, call->routine->desc, &frame));
    if (call->trigger != NULL) {
        s->transitions = call->trigger->transitions;
    }
    int deferred = s->deferred.events.n;
    struct status *st = language->run(f, s, call);
    routine_leave(s, &frame);
    if (st == NULL && s->deferred.events.n > deferred && session_is_restricted(s)) {
        return restricted_deferred_trigger();
    }
    return st;
}

struct lone_call {
    struct attempt run;
    struct routine_call *call;
};

static struct status *lone_step(struct fiber *f, struct attempt *a)
{
    attempt_try(a, NULL);
    return run_in_frame(f, a->s, CONTAINER_OF(a, struct lone_call, run)->call);
}

/* A call before its statement has begun, as in the arguments of EXECUTE. If it runs statements, nothing
 * that follows in the transaction can repeat them. */
static struct status *run_outside_of_statement(struct fiber *f, struct session *s,
                                               struct routine_call *call)
{
    struct lone_call lone = {.run = {.s = s, .step = lone_step}, .call = call};
    bool is_between_messages = s->running == NULL; /* as when a parameter is bound */
    if (is_between_messages) {
        execute_enter(f, s, NULL);
    }
    session_statement_comes(s, s->state == STATE_QUERY ? MOVE_QUERY : MOVE_PIPE);
    uint64_t statements = s->inner.count;
    struct status *st = again_run(f, &lone.run);
    if (s->inner.count != statements) {
        replay_give_up(s);
    }
    return is_between_messages ? execute_leave(f, s, st) : st;
}

struct status *routine_run(struct fiber *f, struct session *s, struct routine_call *call)
{
    call->result = DATUM_NULL;
    if (call->routine->desc->is_strict && has_null_argument(call)) {
        return NULL;
    }
    if (s->refuses_routines) {
        return status_sql(DENIED, "42501",
                          "planning this statement of another role would call function \"%s\"",
                          call->routine->desc->name);
    }
    TRY(stack_check());
    TRY(turn_share(f));
    const struct zone_set *zones = s->io.zones;
    struct status *st =
        s->told != NULL ? run_in_frame(f, s, call) : run_outside_of_statement(f, s, call);
    if (zones != NULL) {
        session_use_zones(s, zones);
    }
    return st;
}

static struct status *judge_execute(struct session *s, const struct catalog *c, const void *what)
{
    const struct routine *r = what;
    TRY(acl_need_on(identity_actor(s, c), ACL_FUNCTION, r->desc->id, RIGHT_EXECUTE));
    r->cache->allowed_role = authority_key(s->identity.authority);
    r->cache->allowed_revision =
        catalog_is_overlay(s->identity.revision) ? 0 : s->identity.revision;
    return NULL;
}

/* A plan's privileges are checked before it runs, but not every expression is part of a plan. */
struct status *routine_run_permitted(struct fiber *f, struct session *s, struct routine_call *call)
{
    const struct routine_cache *cache = call->routine->cache;
    if (s->identity.revision == 0 || cache->allowed_revision != s->identity.revision ||
        cache->allowed_role != authority_key(s->identity.authority)) {
        TRY(identity_judge(s, judge_execute, call->routine));
    }
    return routine_run(f, s, call);
}

struct status *routine_evaluate(struct session *s, const struct routine *r,
                                const struct datum *args, struct arena *a, struct datum *out)
{
    struct routine_call call = {.routine = r, .args = args, .arena = a};
    if (r->desc->returns_set) {
        return status_new(UNSUPPORTED,
                          "set-valued function called in context that cannot accept a set");
    }
    TRY(routine_run_permitted(fiber_current(), s, &call));
    *out = call.result;
    return NULL;
}

/* ---- for the layers below ---- */

struct status *routine_inline(struct analyzer *z, const struct routine *r, struct expr *const *args,
                              struct expr **out)
{
    const struct routine_language *language = language_of(z->env->session, r->desc);
    return language != NULL && language->inline_call != NULL
               ? language->inline_call(z, r, args, out)
               : NULL;
}

struct status *routine_validate(struct fiber *f, struct session *s, const Sherd__V1__RoutineDesc *d)
{
    const struct routine_language *language = language_of(s, d);
    if (language == NULL || strcmp(session_setting(s, "check_function_bodies"), "on") != 0) {
        return NULL;
    }
    struct routine_frame frame = {0};
    struct status *st = apply_settings(s, d, NULL, &frame);
    if (st == NULL) {
        struct catalog *c = session_catalog(s);
        struct plan_env env;
        session_env(s, c, &env);
        st = language->validate(f, s, &env, d);
        catalog_unref(c);
    }
    settings_pop(s, frame.settings);
    identity_refresh(s);
    arena_destroy(frame.arena);
    return st;
}

const struct routine_frame *routine_innermost(const struct session *s)
{
    return s->frame;
}
