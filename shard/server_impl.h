/*
 * The shards of a node, inside: the server, its replicas, and what the files of this folder share.
 *
 *   server.c    start and stop
 *   map_sync.c  makes and removes replicas as the shard map says
 *   report.c    the status of the replicas, for heartbeats
 *   replica.c   one replica: its group's state machine, the part of a term
 *   service.c   the RPC handlers of data and transactions
 *   follower.c  reads in the past on a replica that does not lead
 *   admin.c     the RPC handlers of replicas and ranges
 *   drain.c     hands all leaderships over before the node stops
 *   split.c     splits
 *   merge.c     merges
 *   rescue.c    after the loss of a majority
 *   checksum.c  comparing the rows of replicas; quarantine.c stops one that differs
 *   patch.c     heals damaged rows
 *   gc.c        collection of old versions, wiping of dropped tables
 *   sweep.c     compaction of what these have removed; vacuum.c asks for both at once
 *   loops.c     the servers of the other loops: loops_impl.h
 *   recovery.c  orphaned transactions
 *   waits.c     deadlocks across shards
 */
#ifndef SHARD_SERVER_IMPL_H
#define SHARD_SERVER_IMPL_H

#include "bounds.h"
#include "placement/callers.h"
#include "placement/load.h"
#include "participant/part.h"
#include "read/read.h"
#include "shard/server.h"

struct right_half { /* of a split that was applied here: its replica has to be made */
    struct list link;
    uint64_t group_id;
    struct buf desc;
};

struct closed { /* what the leader has promised for reads here: follower.c */
    uint64_t ts, index;
    uint64_t reached_ts; /* an earlier `ts`, whose index has been applied here */
    uint64_t asked_ns; /* last */
    bool is_asking;
    struct cond answered;
};

struct lease_grants { /* read/lease_grants.c */
    struct watched_table *tables;
    struct lease_feeds *feeds;   /* NULL until a follower asks */
    uint64_t written_ns;         /* of any table */
    uint64_t forgotten_until_ns; /* leases whose holders are not known may run until then */
    struct cond revoked;
};

struct held_leases { /* read/lease_asks.c and read/lease_reads.c */
    struct held_table *tables;
    size_t count;
    uint64_t feed, batch;                /* the last one that has come */
    struct invalidations *invalidations; /* NULL without a feed */
    struct {
        uint64_t feed, asked_ns, until_ns;
    } lease;
    uint64_t reads, interval_ns, paused_until_ns;
    struct cond changed; /* the interval, or the replica closes */
    uint32_t leader_cpu_us;
    bool is_renewing;
};

struct patching { /* storage/patch.c */
    struct slice start, end;      /* of the patch that is being fetched */
    struct store_batch *recorded; /* the writes to that range meanwhile; or NULL */
    uint64_t next_ns;
    unsigned turn; /* of the members */
    bool is_running;
    bool is_leading_due; /* A hole has kept this leader from beginning its term. */
};

struct replica {
    UT_hash_handle hh;
    struct shard_server *server;
    uint64_t shard_id;
    struct group_fsm fsm;
    struct group *group;
    struct shard_state *state;
    struct part_env env;
    struct part *part; /* while leader */
    struct callers callers;
    struct shard_load load;
    struct closed closed;
    struct lease_grants grants;
    struct held_leases held;
    struct patching patching;
    struct part_env shadow_env;
    struct part *shadow; /* for follower reads: a part without locks that accepts nothing else */
    struct list rights;
    struct cond applied;  /* an entry was applied */
    uint64_t named_epoch; /* of the newest descriptor that names this replica */
    uint64_t bytes;       /* approximate, refreshed now and then */
    uint64_t disk_bytes; /* the same after compression */
    uint64_t bytes_at_ns;
    bool is_filling; /* report.c: it is small, and was empty or had grown much when last measured */
    uint64_t bytes_at_index, written_ns; /* report.c: applied by then, and when that last rose */
    struct list report_link; /* server.active or server.resting */
    bool is_active;
    uint64_t reported_hash, reported_ns; /* of the status that was sent last; 0: none was */
    bool is_expected; /* made empty by the map, when its range was this: */
    struct buf expected_start, expected_end;
    int users; /* fibers inside */
    uint64_t checked_interval, check_again_ns; /* the schedule of checksum.c */
    struct local_move *move;                   /* to another loop; or NULL */
    uint64_t moved_ns;                         /* when the last one ended; 0: there was none */
    bool is_diverged;                          /* it serves nothing any more: quarantine.h */
    bool is_closing;
    enum { STRAY_UNKNOWN, STRAY_ASKING, STRAY_SURE } stray; /* map_sync_check_stray() */
    struct gc_task *next_pass; /* gc.c: it waits for the one under way; or NULL */
    bool is_collecting;
    bool is_splitting;
    bool is_draining;        /* drain.c: an attempt to hand over is under way */
    unsigned drain_attempts; /* that have ended */
    enum { ENDING_NONE, ENDING_DRAINS, ENDING_LOGS } ending; /* before its state says so: merge.c */
};

struct background { /* one fiber of the server */
    struct list link;
    struct shard_server *server;
    struct fiber *fiber;
    void (*fn)(struct fiber *f, struct shard_server *s, void *arg);
    void *arg;
};

struct shard_server {
    struct shard_server_options o;
    struct loop *loop;
    struct shard_loops *loops;
    unsigned index;            /* of its loop */
    int visitors;              /* loops.c */
    struct list moves, claims; /* local_move.c */
    size_t notes_bytes;       /* of all replicas */
    struct {                  /* standby/pair.c */
        struct meta_listener listener;
        size_t notes_bytes;
        bool keeps_notes;
    } pair;
    struct replica *replicas; /* by shard id */
    struct ahead_pool *ahead;
    struct column_cache *cache;
    struct worker *worker; /* flushes, synced marks */
    struct meta_listener listener, diverged_listener;
    bool is_listening;
    bool is_syncing; /* the map is being gone through */
    bool sync_again;
    bool may_have_strays;              /* a shard has left the map */
    struct unsettled_shard *unsettled; /* map_sync.c */
    struct list active, resting;       /* all replicas: report.c */
    struct buf removed_shards;         /* ids of reported replicas that have been closed since */
    bool is_sweeping;
    uint64_t swept_shard; /* whose range is being compacted, or 0 */
    bool is_stopping;
    int destroying, forcing; /* replicas that have left the table, and not the disk */
    struct list fibers;
    struct list checksums; /* sessions of checksum.c */
    struct list halves; /* of splits from before a crash, being made: split.c */
    struct cond quiet;  /* a fiber or a user has left */
    struct cond patched; /* some hole has got a patch */
    struct fmutex opening;
    struct fmutex undo_queue; /* part_env.undo_queue */
    struct timer waits_timer;
    bool is_searching, is_search_due;
    struct buf asking_routers; /* ids of the nodes that have asked for a search */
    struct cond search_wake;
    uint64_t searched_to_ns; /* waits that began until then have been looked at */
    struct silent_node *silent; /* recovery.c */
    struct metric *m_reads, *m_writes, *m_commits, *m_conflicts, *m_recovered, *m_deadlocks,
        *m_deadlock_searches;
    struct part_gauges gauges;
    struct metric *m_replicas, *m_follower_reads, *m_closes, *m_checksums, *m_local_moves;
    struct metric *m_leased_reads, *m_lease_revocations, *m_layer_reads, *m_patched_bytes;
    struct metric *m_lease_batches, *m_late_holders;
    struct cpu_rate cpu; /* of the loop */
    struct {
        uint64_t deletions; /* store_deletions() at the last one */
        uint64_t due_ns;    /* 0: none is scheduled */
    } store_sweep;          /* sweep.c */
    struct {
        uint64_t until_ns; /* the end of all waits for transactions; 0: the node does not stop */
        int awaited;       /* attempts to hand over that the stop waits for */
        struct fmutex lanes[SHARD_DRAIN_LANES]; /* Each has one hand-over at a time. */
    } drain;
};

/* Spawns fn; stop cancels it and waits for its end. */
void server_spawn(struct shard_server *s,
                  void (*fn)(struct fiber *f, struct shard_server *s, void *arg), void *arg);
/* Makes and removes replicas here as the shard map asks for, in the background. */
void server_sync_map(struct shard_server *s);
/* An empty end is unbounded. */
static inline bool ranges_meet(struct slice start, struct slice end, struct slice other_start,
                               struct slice other_end)
{
    return (end.len == 0 || slice_cmp(end, other_start) > 0) &&
           (other_end.len == 0 || slice_cmp(other_end, start) > 0);
}
/* Another replica in this store holds keys of [start, end) or is about to, or a move claims them. */
bool server_holds(const struct shard_server *s, uint64_t but_shard, struct slice start,
                  struct slice end);
struct replica *server_replica(struct shard_server *s, uint64_t shard_id);
/* Opens the replica of a group that is on disk. One at a time. */
struct status *replica_open(struct fiber *f, struct shard_server *s, uint64_t shard_id,
                            struct replica **out) STATUS_MUST_CHECK;
/* The same for many groups, side by side. One whose removal had begun is removed and left out. */
struct status *replica_open_all(struct fiber *f, struct shard_server *s, const uint64_t *shard_ids,
                                size_t count) STATUS_MUST_CHECK;
/* An empty replica holds these keys, since the state that it gets may be from before a later split. */
void replica_expect(struct replica *r, struct slice start, struct slice end);
/* Waits for who is inside, closes the group. With destroy: removes log and state. */
struct status *replica_close(struct fiber *f, struct replica *r, bool destroy) STATUS_MUST_CHECK;
/* Its descriptor is in a hole, so it may have rows of any key. */
static inline bool replica_lacks_range(const struct replica *r)
{
    return r->fsm.lacks_state && r->state->epoch == 0;
}
/* It serves no more in this term, even if it still leads. */
void replica_end_part(struct replica *r);
/* From now on it does not lead, answers no read, and sends its state to nobody. */
void replica_stop_serving(struct replica *r);
struct status *replica_not_leader(const struct replica *r);
/* Transfers the leadership together with the row locks, once no transaction that cannot be run again is
 * open. 0: to any voter. */
struct status *replica_hand_over(struct fiber *f, struct replica *r,
                                 uint64_t replica_id) STATUS_MUST_CHECK;
void replica_enter(struct replica *r);
void replica_leave(struct replica *r);

/* The group of a descriptor that is in the state store. */
struct status *shard_bootstrap_group(struct fiber *f, struct group_host *host, uint64_t node_id,
                                     const Sherd__V1__ShardDesc *desc) STATUS_MUST_CHECK;

/* recovery.c */
void recovery_forget_silence(struct shard_server *s);

void service_register(struct shard_server *s);
void service_unregister(struct shard_server *s);
void admin_register(struct shard_server *s);

/* A request to the leader of a shard, wherever it is. Follows hints, gives up after some tries. */
struct status *server_call(struct fiber *f, struct shard_server *s, uint64_t shard_id,
                           enum rpc_method m, const void *request, struct arena *a,
                           void **out_reply) STATUS_MUST_CHECK;

void recovery_orphan(struct replica *r, struct work *w);
void recovery_idle(struct replica *r, struct work *w);
/* part_env.ask_holder; ctx is the replica. */
uint32_t recovery_ask_holder(struct fiber *f, void *ctx, const struct work *w,
                             Sherd__V1__CoordinatorQuery *q);
void waits_begun(struct shard_server *s);
struct status *waits_handle(struct fiber *f, struct rpc_context *ctx, const void *request,
                            void **out_reply, void *handler_ctx);

/* Follower reads. */
void follower_init(struct replica *r);
void follower_deinit(struct replica *r);
/* NOT_LEADER when only the leader can serve it. */
struct status *follower_read(struct fiber *f, struct replica *r, struct arena *a,
                             const Sherd__V1__ReadRequest *req,
                             Sherd__V1__ReadReply *reply) STATUS_MUST_CHECK;
/* The leader's answer to CloseRequest. */
struct status *follower_close(struct fiber *f, struct replica *r, struct part *p,
                              const Sherd__V1__CloseRequest *req,
                              Sherd__V1__CloseReply *reply) STATUS_MUST_CHECK;

/* Range changes. */
struct status *split_run(struct fiber *f, struct replica *r,
                         const Sherd__V1__SplitRequest *req) STATUS_MUST_CHECK;
void split_applied(struct replica *r);
void split_announced(struct replica *r);
/* Before split_run(): waits for transactions that it would end, and has the replicas flush. */
struct status *split_prepare(struct fiber *f, struct replica *r, struct part *p,
                             struct slice key) STATUS_MUST_CHECK;
/* A right half with keys of [start, end) has yet to be made here. */
bool split_will_hold(const struct shard_server *s, uint64_t but_shard, struct slice start,
                     struct slice end);
/* A right half of it has yet to be made here. */
bool split_is_unfinished(const struct replica *r);
/* Adds to an entry what the group `to` must know of the keys from `start` on, unless its state `has` it (NULL: a new group). */
void split_hand_on(struct buf *entry, const struct shard_state *from, struct slice start,
                   uint64_t to, const struct shard_state *has);
/* Makes the state store durable, and then the batch, which may be NULL. */
struct status *server_flush(struct fiber *f, struct shard_server *s,
                            struct store_batch *batch) STATUS_MUST_CHECK;
/* The replica of that group is about to be made from a split's entry. */
bool split_is_pending(struct shard_server *s, uint64_t group_id);
struct status *split_resume(struct fiber *f, struct shard_server *s) STATUS_MUST_CHECK;
struct status *split_point(struct replica *r, struct arena *a,
                           Sherd__V1__SplitPointReply *reply) STATUS_MUST_CHECK;
/* Answers SplitPointRequest.ahead. */
struct status *split_look_ahead(const struct part *p, const Sherd__V1__KeyRange *ahead,
                                Sherd__V1__SplitPointReply *reply) STATUS_MUST_CHECK;

void undo_start(struct replica *r);
/* Entries were applied: what they have removed may be worth a compaction. */
void sweep_consider(struct replica *r);
/* Until no compaction of this replica runs, or waits for VACUUM. */
struct status *sweep_await(struct fiber *f, struct replica *r) STATUS_MUST_CHECK;
/* scout.c: after each apply. */
void scout_consider(struct replica *r);
/* Removed versions of this replica wait for their compaction. */
bool sweep_is_due(const struct shard_state *st);

#endif
