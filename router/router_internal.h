/*
 * The state that all layers of a router share. Each part belongs to one layer, and is opaque here.
 * A router belongs to one loop; router_shared.h has what the routers of a node share.
 */
#ifndef ROUTER_ROUTER_INTERNAL_H
#define ROUTER_ROUTER_INTERNAL_H

#include "base/metrics.h"
#include "jobs/task.h"
#include "router/router.h"
#include "router/txn.h"

#define OUTCOMES_KEPT 4096

struct ended_txn {
    uint64_t counter;
    bool is_committed;
};

struct forgotten;
struct archiver;
struct plan_cache;
struct sequence_block;
struct shard_term;

struct router {
    struct loop *loop;
    struct router_shared *shared;
    struct rpc_node *rpc;
    struct meta_client *meta;
    struct catalog_cache *catalog;
    const struct config *config;
    struct temp_space *temp;
    struct pgwire *pgwire;      /* its connections; NULL until the first, on all but loop 0 */
    struct grpc_sessions *grpc; /* frontend/grpc_sessions.h; NULL until the first */
    int run_keys;               /* txn_run_least(); 0 but in tests */
    uint64_t node_id;
    uint64_t incarnation;
    int64_t started_us;  /* by the wall clock */
    uint64_t started_ns; /* by the monotonic one */
    int session_count;  /* of this loop */
    struct list sessions; /* struct session.link */
    struct list runs; /* struct txn_runs.link: txn/runs.h */
    struct list txns; /* struct txn.link: every one that may be asked about (Coordinator.Outcome) */
    uint64_t newest_ts;      /* newest timestamp that was fetched for a transaction */
    struct ended_txn *ended; /* outcome.c: by counter modulo OUTCOMES_KEPT */
    struct plan_cache *plans;
    struct pl_programs *programs;     /* plpgsql/programs.c; NULL until the first call */
    struct usage *usage;              /* observe/usage.h */
    struct tenant_counters *tenants;  /* stats/tenant_usage.h */
    unsigned tenants_sweep_at;
    struct space_gauge *gauges; /* session/tenant/quota.h */
    struct stats *stats;              /* stats/stats.h */
    struct audit *audit;              /* or NULL */
    struct shard_term *terms;         /* shard_call.c: the last term heard of each shard's leader */
    struct sequence_block *sequences; /* session/functions/sequence_blocks.h */
    struct lease_slot *lease_slots; /* txn/leased.c; NULL until it is needed */
    struct forward_routes *routes;    /* session/forward/routes.h; likewise */
    struct list guests;               /* session/forward/guest.h */
    struct archiver *archiver;
    struct cron *cron;
    struct {                    /* catalog/site.h */
        int role;               /* a SiteRole */
        uint64_t moment, local; /* of the published mark; local is 0 if sessions read the present */
        bool is_torn;
        struct site_watch *watch;
        void (*on_demotion)(struct router *r); /* called when the site is demoted or becomes a standby */
    } site;
    struct cached_tree *vector_trees;  /* catalog/vector_index.h */
    struct system_cache *system_cache; /* exec/read/system_cache.h; NULL until it is needed */
    struct table_sizes *table_sizes;   /* pg_catalog/system_sizes.c; likewise */
    struct admission *admission; /* session/admission/admission.h */
    struct learned *learned; /* txn/learned.h; NULL until the first lesson */
    struct router_advisory *advisory;
    struct router_notify *notify;
    const struct schema_hooks *schema_hooks; /* router_hooks.c sets these three. */
    const struct ddl_hooks *ddl_hooks;
    const struct session_hooks *session_hooks;
    const struct seal_hooks *seal_hooks;
    struct forgotten *forgotten; /* forget.c: to be told */
    size_t forgotten_count, forgotten_cap;
    bool is_forgetting; /* a fiber will tell them */
    struct finalize *releasing; /* txn_await_release() */
    struct cond released;
    bool is_closing;
    int background; /* the number of tasks; only jobs/task.c changes it */
    struct cond background_done;
    struct list cancellable_tasks;
    struct list steps; /* jobs/progress.h */
    struct registry *registry; /* jobs/registry.h */
    struct cond jobs_wake;     /* the record of a job has changed, or the router closes */
    uint64_t wipes_seen;       /* ddl/copy/wipes.c: the state in which no waiting wipe was due */
    struct lock_queue *lock_queue;               /* schema/lock_queue.h */
    uint64_t lease_until_ns, lease_revision, lease_gaps; /* schema/catalog_lease.h */
    struct list schema_waits; /* struct schema_wait */
    struct list early_locks;  /* schema/early_locks.h */
    uint64_t schema_wait_counter;
    bool is_asking_waits; /* ddl/schema_waits.c has its fiber */
    bool is_logging_waits; /* session/observe/lock_waits.c has its fiber */

    struct metric *m_commits, *m_aborts, *m_unknown, *m_retries, *m_refreshes, *m_statements,
        *m_errors, *m_replays, *m_replays_failed, *m_open, *m_logins_refused, *m_sessions_lost,
        *m_early_pages, *m_reservation_waits;
    struct rights_history *rights_history; /* session/past_rights.c */
    int64_t reloaded_us;                   /* of the last pg_reload_conf(), by the wall clock; or 0 */
};

/*
 * Sends one request to the leader of a shard, following NOT_LEADER and broken connections, for at
 * most 15 s. retry_unknown: the request is idempotent, a lost reply may be answered by sending it
 * again. MOVED: the shard map has changed; cut the request anew. *out_node (may be NULL): who
 * answered.
 */
struct status *shard_call(struct fiber *f, struct router *r, uint64_t shard_id, enum rpc_method m,
                          const void *request, bool retry_unknown, struct arena *a,
                          void **out_reply, uint64_t *out_node) STATUS_MUST_CHECK;
/* The same for a message of a commit. Without may_have_run it is the attempt's first one to this shard.
 * If that only gets NOT_LEADER until the shard is merged away, the answer is Never. */
struct status *shard_call_to_commit(struct fiber *f, struct router *r, uint64_t shard_id,
                                    enum rpc_method m, const void *request, bool may_have_run,
                                    struct arena *a, void **out_reply) STATUS_MUST_CHECK;
/* Whether a wait for shards that began then has to end, so that the node can stop. The clients' sessions
 * have ended by then, so this concerns jobs. */
bool delays_stop(const struct router *r, uint64_t began_ns);

/*
 * After MOVED: brings the newest shard map before the request is cut anew. A shard that is being
 * split says MOVED a little before the new map is out, so each further try in a row first waits
 * longer (1 to 50 ms), for at most 15 s in all. Zeroed at the start and after each success.
 */
struct reroute {
    uint64_t give_up_ns;
    uint64_t pause_ms;
};
struct status *reroute(struct fiber *f, struct router *r, struct reroute *x) STATUS_MUST_CHECK;

/* How long one message of a commit waits for its answer before it is sent again; tests make it
 * small. */
extern uint64_t shard_commit_call_ms;

/* The last term that a leader of the shard was heard in; 0 = none. A one-call commit names it, so
 * that its fate can be told when the answer is lost (section 7). */
uint64_t shard_term_get(const struct router *r, uint64_t shard_id);
void shard_term_set(struct router *r, uint64_t shard_id, uint64_t term); /* 0 forgets */
void shard_terms_free(struct router *r);

/* outcome.c */
void outcome_register(struct router *r);
/* An rpc_join: only the loop that runs a transaction knows anything about it. */
void outcome_join(struct arena *a, void *joined, const void *reply);

/* What a client is told of a transaction, for the simulator's global observer; NULL in a server. */
enum router_told {
    ROUTER_TOLD_NOTHING,
    ROUTER_TOLD_COMMITTED,
    ROUTER_TOLD_ABORTED,
    ROUTER_TOLD_UNKNOWN
};
struct router_observer {
    void (*begun)(uint64_t incarnation, uint64_t counter);
    void (*told)(uint64_t incarnation, uint64_t counter, enum router_told told, uint64_t commit_ts,
                 int writers);
};
extern struct router_observer router_observer;

/* txn.c: registers the coordinator's rpc method. */
void txn_register(struct router *r);
/* Smallest snapshot of the open transactions; 0 = none. */
uint64_t txn_oldest(const struct router *r);

#endif
