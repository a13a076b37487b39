/*
 * One call of a routine: what the caller passes, and where the body puts its result.
 *
 * Everything that runs a user's code goes through this struct: expressions, functions in FROM, CALL
 * and triggers. The caller fills in the first part and calls env_run_routine(), or routine_run() of
 * session/routine/routine_frame.h if it lies in or above the session layer.
 */
#ifndef ROUTER_CATALOG_ROUTINE_CALL_H
#define ROUTER_CATALOG_ROUTINE_CALL_H

#include "routine.h"

struct event_trigger_data;
struct row_list;
struct trigger_data;

struct routine_call {
    const struct routine *routine;
    /* One value for each input, of its bound type. Defaults are filled in, and VARIADIC arguments are
     * one array. They stay valid until the call returns, and the body must not change them. */
    const struct datum *args;
    struct arena *arena;   /* receives the result, and nothing else */
    struct row_list *rows; /* of a function that returns a set: receives one column of results */
    struct trigger_data *trigger;           /* router/trigger.h; or NULL */
    const struct event_trigger_data *event; /* likewise */
    bool
        may_commit; /* it is a CALL that is alone in its transaction, and its frame allows COMMIT */

    struct datum result; /* NULL until routine_return() */
    /* A procedure that comes to COMMIT or ROLLBACK returns with its saved state here. The caller ends
     * the transaction and then calls routine_language.finish, or else routine_language.discard. */
    void *suspended;
    bool rolls_back;
};

/* Gives the result, or one more row of the set. The value has the type routine->result, and its domain
 * has been checked. It is copied. */
struct status *routine_return(struct fiber *f, struct routine_call *call,
                              const struct datum *value) STATUS_MUST_CHECK;
/* The same for a row, from one value for each of routine->columns. For a scalar result it takes one
 * value, so the values of the outputs can always be passed here. */
struct status *routine_return_fields(struct fiber *f, struct routine_call *call,
                                     const struct datum *values) STATUS_MUST_CHECK;

/* routine_run(), after a check that the session's current role may execute the routine. */
struct status *env_run_routine(struct fiber *f, const struct plan_env *env,
                               struct routine_call *call) STATUS_MUST_CHECK;

#endif
