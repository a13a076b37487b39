/*
 * A node has one router on each of its loops (base/loops.h). To other nodes they are one router,
 * with one incarnation. This is the state that they share, and the calls between them.
 *
 * The router of loop 0 is the *first*. It is created before the others and destroyed after them,
 * and it alone looks for jobs that are due or orphaned.
 */
#ifndef ROUTER_ROUTER_SHARED_H
#define ROUTER_ROUTER_SHARED_H

#include "base/loops.h"
#include "router_internal.h"
#include "txn/crossings.h"
#include "txn/xids.h"

#include <pthread.h>
#include <stdatomic.h>

struct router_shared {
    struct router *at[LOOPS_MAX]; /* Only loop i uses at[i]. It is NULL while there is no router. */
    char *superuser_verifier; /* of sql.password_file, or NULL; replaced like the configuration */
    struct issuers *issuers;  /* login/issuer.c, on loop 0; NULL until a rule names one */
    _Atomic bool is_draining;
    _Atomic bool is_space_low;         /* on some node of the cluster */
    _Atomic bool is_asking_other_site; /* roles_ask_at_start() */
    _Atomic uint32_t guest_count;      /* session/forward/guest.c */
    _Atomic uint64_t listening_loops;  /* a bit for each loop that reads notifications */

    _Atomic uint32_t unheard[LOOPS_MAX]; /* messages about notifications on their way to a loop */
    _Atomic uint32_t placed[LOOPS_MAX];  /* connections and gRPC sessions */
    bool places_in_turn;                 /* for tests: SHERD_LOOPS_SPREAD */
    unsigned last_placed;                /* on loop 0 only */
    /* frontend/move.c: connections that load rows in bulk, or are on their way to the loop. */
    _Atomic int expected[LOOPS_MAX];
    _Atomic uint64_t crowded_move_ns; /* when one last left a loop that short statements fill */
    _Atomic int move_holds;           /* session/move.c */
    _Atomic bool is_front_closing;    /* The node stops, so no connection sets out any more. */

    pthread_mutex_t lock; /* guards the fields down to `tallies`; no other lock is taken under it */
    struct list seats;    /* struct seat (session/peers.h) */
    uint32_t seat_count, pid_counter;
    struct list held_jobs;               /* struct held_job (jobs/registry.h) */
    uint64_t object_ids, object_ids_end; /* taken from the metadata group, not given out yet */
    uint64_t job_ids, job_ids_end;       /* likewise, for schema jobs (schema/object_ids.h) */
    struct temporary_ids *temporary_ids; /* schema/temporary_ids.c */
    bool are_temporary_ids_void;         /* None that were given out so far may return. */
    struct login_gate *gate;             /* frontend/login.c */
    struct shared_sequence *sequences;   /* session/functions/sequence_blocks.c */
    struct quota_size *quota_sizes;      /* session/tenant/quota.c */
    struct crossings crossings;
    struct xid_table xids;
    struct tally *tallies; /* stats/tally.c */

    _Atomic int refs; /* routers, and messages that are on their way to one */
    /* Each transaction writes it, so it lies far from the fields that each one reads. */
    _Atomic uint64_t txn_counter;
#ifdef SHERD_TSAN
    uint64_t planted;
#endif
};

struct router_shared *router_shared_create(void);
struct router_shared *router_shared_ref(struct router_shared *s);
void router_shared_unref(struct router_shared *s);

static inline bool router_is_first(const struct router *r)
{
    return loop_index(r->loop) == 0;
}

static inline bool router_is_draining(const struct router *r)
{
    return r->shared->is_draining;
}

/* Counters rise in the order in which transactions begin, on whichever loop. */
uint64_t router_next_txn(struct router *r);

/* ---- calls between the routers of a node ---- */

typedef struct status *(*router_fn)(struct fiber *f, struct router *r, void *arg);

/* As loops_call(). The router there is not destroyed before fn returns. */
struct status *router_call(struct fiber *f, struct router *r, unsigned index, router_fn fn,
                           void *arg) STATUS_MUST_CHECK;
/* As loops_call_all(). Loops without a router are left out. */
struct status *router_call_all(struct fiber *f, struct router *r, router_fn fn,
                               void *arg) STATUS_MUST_CHECK;
/* As loops_send(), with a copy of `data`. fn gets NULL if that loop has no router any more. */
void router_send(struct router *r, unsigned index, void (*fn)(struct router *r, void *data),
                 const void *data, size_t size);

/* ---- the loop of a new session ---- */

/* How many loops may take new sessions and jobs. */
unsigned router_loop_count(const struct router *r);
/* On loop 0: chooses a loop, which may have to be started, and counts the session there. */
unsigned router_place(struct router *r);
/* Starts that loop. If that fails, the session is counted on loop 0. Returns where it is. */
unsigned router_place_await(struct fiber *f, struct router *r, unsigned index);
void router_unplace(struct router *r, unsigned index);
uint32_t router_placed(const struct router *r); /* on all loops */

#endif
