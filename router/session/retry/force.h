/*
 * The test switches sherd.force_retry and sherd.force_replay. They make up a conflict, which then
 * takes the same way as a real one. They do so only where the second run is sure to be allowed and
 * to give the same results, provided that no other session changes what the transaction reads.
 */
#ifndef ROUTER_SESSION_RETRY_FORCE_H
#define ROUTER_SESSION_RETRY_FORCE_H

#include "base/status.h"

struct attempt;
struct session;

struct forced_conflicts {
    uint64_t
        statements;  /* that were chosen for a retry; with sherd.force_seed it picks the point */
    int points_left; /* until the statement meets its conflict; 0: it will meet none */
    bool is_pending; /* The conflict that is being resolved was made up. */
    /* Keeps the values that nextval() gives to a statement that is no replay step; or NULL. */
    struct replay_step *step;
};

/* Before the first try of a client's statement. Returns a conflict if a replay is to come first. */
struct status *force_begin(struct attempt *a) STATUS_MUST_CHECK;
void force_end(struct session *s);
/* A place where the running statement may meet its conflict. is_last: no later one will do. */
struct status *force_point(struct session *s, bool is_last) STATUS_MUST_CHECK;
/* The statement uses something, such as the clock, that a second run would find changed. */
void force_exempt(struct session *s);

#endif
