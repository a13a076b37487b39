/*
 * What the shard servers of one node share, and how they reach each other (shard/loops.h).
 *
 *   loops.c         visits to other loops; where a new replica goes
 *   local_move.c    moving a replica to another loop
 *   loop_balance.c  which replica moves, and when
 */
#ifndef SHARD_LOOPS_IMPL_H
#define SHARD_LOOPS_IMPL_H

#include "replication/homes.h"
#include "server_impl.h"
#include "shard/loops.h"

#include <stdatomic.h>

struct shard_loop {
    struct shard_server *server; /* these two are used by this loop only */
    struct fmutex opening;
    _Atomic bool has_server;
    _Atomic uint32_t cpu_us; /* a second, as loop_balance.c has last measured it */
};

struct shard_loops {
    struct shard_loops_options o;
    const struct group_host *directory; /* the host of loop 0 */
    struct shard_loop at[LOOPS_MAX];
    _Atomic bool is_started, is_halted;
    _Atomic bool is_first_poked;
    _Atomic unsigned moves;       /* under way */
    _Atomic uint64_t moves_ended; /* rises before a move gives up its claims */
    struct fiber *balancer;       /* on loop 0; or NULL */
};

/* ---- loops.c ---- */

void loops_enter_server(struct shard_server *s);
void loops_leave_server(struct shard_server *s);

typedef struct status *(*server_fn)(struct fiber *f, struct shard_server *s, void *arg);
/* Runs fn with the server of that loop, which does not stop meanwhile. NOT_FOUND: it has none. */
struct status *server_visit(struct fiber *f, struct shard_loops *all, unsigned index, server_fn fn,
                            void *arg) STATUS_MUST_CHECK;
/* The same on each loop that has a server, in turn, up to the first error. */
struct status *server_visit_all(struct fiber *f, struct shard_loops *all, server_fn fn,
                                void *arg) STATUS_MUST_CHECK;
/* Starts that loop, its store and its server, unless they run already. */
struct status *server_need(struct fiber *f, struct shard_server *s,
                           unsigned index) STATUS_MUST_CHECK;
/* Whether replicas may get further stores and move between them. */
bool server_has_loops(const struct shard_server *s);
/* The loop for one more replica. `from` is its home, or GROUP_NO_HOME. avoids_busy: busy loops come last. */
unsigned server_pick_loop(const struct shard_server *s, unsigned from, bool avoids_busy);
/* Loop 0 creates the replicas that the map asks for. It is to look at this shard, or with 0 at those
 * that have had to wait. */
void server_tell_first(struct shard_server *s, uint64_t shard_id);

struct new_replica {
    uint64_t shard_id, replica_id;
    uint64_t epoch; /* of the descriptor that names it; or 0 */
    struct slice start, end;
    /* NULL: the replica begins empty. Otherwise its group is new, and takes the rows that are here. */
    const Sherd__V1__ShardDesc *founded;
};
/* Makes and opens the replica on some loop. CONFLICT while a loop still holds keys of an empty one. */
struct status *server_create_replica(struct fiber *f, struct shard_server *s,
                                     struct new_replica *x) STATUS_MUST_CHECK;

/* ---- local_move.c ---- */

/* Parks until the replica is open on that loop. UNAVAILABLE if it cannot move now, and CONFLICT if
 * that would end a transaction. The move goes on if the fiber is cancelled. */
struct status *local_move(struct fiber *f, struct shard_server *s, uint64_t shard_id,
                          unsigned to) STATUS_MUST_CHECK;
/* Why the replica cannot move now, or NULL. */
const char *local_move_obstacle(const struct replica *r);
/* For the right half of a split whose log has just been created: if it is small and another loop has
 * fewer replicas, it is opened there. Returns false if the caller has to open it. */
bool local_move_new_half(struct fiber *f, struct shard_server *s, uint64_t shard_id);
/* Whether a move keeps others away from these keys of the store. */
bool local_move_claims(const struct shard_server *s, struct slice start, struct slice end);
/* Whether a move keeps this shard from being opened here. */
bool local_move_forbids_open(const struct shard_server *s, uint64_t shard_id);
/* The highest id of a shard that is moving from or to this loop, or 0. */
uint64_t local_move_highest_claim(const struct shard_server *s);
/* Tells the moves that leave this loop to give up. */
void local_move_cancel_all(struct shard_server *s);
/* When the server stops. */
void local_move_drop_claims(struct shard_server *s);

/* ---- loop_balance.c ---- */

void loop_balance_run(struct fiber *f, struct shard_server *first, void *arg);

#endif
