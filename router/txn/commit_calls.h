/* The calls with which a coordinator ends a transaction: to one of its shards, or to many at once. */
#ifndef ROUTER_TXN_COMMIT_CALLS_H
#define ROUTER_TXN_COMMIT_CALLS_H

#include "txn_internal.h"

enum target { TO_WRITERS, TO_READERS, TO_ALL };

struct broadcast {
    struct txn *t;
    struct participant *p;
    enum rpc_method method;
    uint32_t attempt;
    uint64_t commit;
    bool abort; /* in a Rollback: the locks are to be kept for a replay (M1) */
    struct participant_list *list;
    struct status *st;
};

struct participant_list {
    Sherd__V1__Participant *items;
    Sherd__V1__Handle *handles;
    Sherd__V1__Participant **pointers;
    size_t count;
    bool has_anchor; /* C7: the first one gets the list, and the others only the first one */
};

bool commit_is_target(const struct txn *t, const struct participant *p, enum target target);
int commit_count_targets(const struct txn *t, enum target target);
bool commit_is_led_here(const struct txn *t, const struct participant *p);
void participant_list_fill(struct txn *t, struct arena *a, struct participant_list *l);

/* One message of the commit to one participant; the answer goes into the participant. */
struct status *commit_send(struct fiber *f, struct broadcast *b) STATUS_MUST_CHECK;
/* Sends to all targets side by side and waits for all. Errors are in the answers (UNKNOWN). Returns
 * the first error for its message; the caller owns it. */
struct status *commit_broadcast(struct fiber *f, struct txn *t, enum target target,
                                enum rpc_method m, uint32_t attempt, uint64_t commit, bool abort,
                                struct participant_list *list) STATUS_MUST_CHECK;
/* E2: before the coordinator draws a commit timestamp. After an error it must not go on, because the shard may yet
 * take the request for answered. */
struct status *commit_await_holders(struct fiber *f, struct txn *t) STATUS_MUST_CHECK;

#endif
