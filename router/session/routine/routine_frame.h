/*
 * Running a routine: its frame, and the interface of a language.
 *
 *   routine_run()             STRICT, the depth limit (54001), a cancel
 *     routine_enter()         the frame: SECURITY DEFINER, SET clauses, the read view
 *     language->run()         the body; its statements are inner statements (inner.h)
 *     routine_leave()
 *
 * While a frame is the innermost one, the session acts with its role and settings. The statements of a
 * STABLE or IMMUTABLE routine read in the view of the calling statement and may not write. The portal
 * of each statement takes care of both, so a language has nothing to do for them.
 */
#ifndef ROUTER_SESSION_ROUTINE_FRAME_H
#define ROUTER_SESSION_ROUTINE_FRAME_H

#include "session/services.h"

#include "catalog/routine_call.h"

struct routine_language {
    /* CREATE FUNCTION, unless check_function_bodies is off. env->catalog has the descriptor, and its
     * SET clauses are in force. Its types may be polymorphic. The position of an error counts
     * characters of d->body. */
    struct status *(*validate)(struct fiber *f, struct session *s, const struct plan_env *env,
                               const Sherd__V1__RoutineDesc *d);
    /* Runs the body, and adds its own CONTEXT line to an error. */
    struct status *(*run)(struct fiber *f, struct session *s, struct routine_call *call);
    /* Runs the rest of a suspended procedure, with one call_run() for each further transaction, and
     * frees the saved state. The last transaction is committed when it returns. */
    struct status *(*finish)(struct fiber *f, struct session *s, struct routine_call *call);
    /* Frees the saved state of a suspended procedure whose commit has failed. */
    void (*discard)(struct routine_call *call);
    /* The call as an expression, made with analyze/routine/inline.h; *out stays NULL if the body is not simple
     * enough. The caller has ruled out sets, SECURITY DEFINER, SET clauses and recursion. It applies
     * STRICT and checks the volatility afterwards. May be NULL. */
    struct status *(*inline_call)(struct analyzer *z, const struct routine *r,
                                  struct expr *const *args, struct expr **out);
    /* A trigger function as assignments (analyze/routine/inline_trigger.h). May be NULL. */
    struct status *(*inline_trigger)(struct analyzer *z, const struct routine *r,
                                     struct inlined_rows *rows, bool *out_done);
};

struct routine_frame {
    struct routine_frame *outer;
    const Sherd__V1__RoutineDesc *desc;
    int depth;                   /* 1 for the outermost frame */
    bool is_read_only;           /* STABLE or IMMUTABLE */
    struct txn_view *view;       /* in which the statements of a read-only frame read */
    struct txn_view *entry_view; /* that was in force when the frame began */
    /* What routine_leave() restores: */
    struct buf written;
    struct transition_tables *transitions;
    struct role_scope role; /* Its `outer` is set for every frame. */
    struct saved_settings *settings;
    struct arena *arena;    /* of the view and the saved settings; NULL until one is needed */
    struct slice job_roles; /* in that arena: see job_roles_note_caller() */
};

/* Runs the call in the session's transaction, in the middle of a statement or between two. */
struct status *routine_run(struct fiber *f, struct session *s,
                           struct routine_call *call) STATUS_MUST_CHECK;

/* For a language that calls a routine of its own without routine_run(). After success routine_leave()
 * must follow on every path, innermost frame first. The frame must not move in between. */
struct status *routine_enter(struct fiber *f, struct session *s, const Sherd__V1__RoutineDesc *d,
                             struct routine_frame *frame) STATUS_MUST_CHECK;
void routine_leave(struct session *s, struct routine_frame *frame);
const struct routine_frame *routine_innermost(const struct session *s); /* or NULL */

/* 0A000 "<tag> is not allowed in a non-volatile function" if the innermost frame is read-only. Portals
 * call it for what they run; inner_run() has to for statements that have no plan. */
struct status *routine_may_write(const struct session *s, const char *tag) STATUS_MUST_CHECK;

/* For a portal whose statement has begun: the view that the innermost frame reads in, or NULL. */
struct status *routine_read_view(struct fiber *f, struct session *s,
                                 struct txn_view **out) STATUS_MUST_CHECK;

/* ---- hooks of the layers below ---- */

struct status *routine_run_permitted(struct fiber *f, struct session *s,
                                     struct routine_call *call) STATUS_MUST_CHECK;
/* A call in an expression. */
struct status *routine_evaluate(struct session *s, const struct routine *r,
                                const struct datum *args, struct arena *a,
                                struct datum *out) STATUS_MUST_CHECK;
struct status *routine_inline(struct analyzer *z, const struct routine *r, struct expr *const *args,
                              struct expr **out) STATUS_MUST_CHECK;
struct status *routine_validate(struct fiber *f, struct session *s,
                                const Sherd__V1__RoutineDesc *d) STATUS_MUST_CHECK;

#endif
