/* What the scheduler's files share: scheduler.c (life, workers, view, calls) and its steps. */
#ifndef METADATA_SCHEDULER_H
#define METADATA_SCHEDULER_H

#include "metadata/bases.h"
#include "server_impl.h"

#include "load.h"
#include "metadata/by_hand.h"
#include "metadata/rescue.h"
#include "metadata/resilience.h"
#include "sherd/v1/repair.pb-c.h"
#include "sherd/v1/shard.pb-c.h"

#include <uthash.h>

/* F5: all log the fence, then all forget. */
enum sched_fence_round { SCHED_FENCE_LOG = 1, SCHED_FENCE_FORGET };

/* The last checksums of a group's replicas: compare.c. */
#define SCHED_SUMS 24
struct sched_sums {
    struct sched_sum {
        uint64_t node_id, replica_id, index, checksum;
    } ring[SCHED_SUMS], odd[2]; /* odd: two that differ */
    unsigned next;
    uint64_t stopped_node;
    bool is_told;
    Sherd__V1__ReplicaDesc *const *named; /* borrowed while they are compared */
    size_t named_count;
};

#define SCHED_SWEEP 256 /* shards that a pass examines although nothing is known to have changed */

/* What a worker does. Each kind has its own limits, and a backlog of shards that wait for them. */
enum sched_work_kind { SCHED_REPAIR, SCHED_MOVE, SCHED_TRANSFER, SCHED_SPLIT, SCHED_WORK_KINDS };

/* What a shard adds to the cluster's health, and the sums of that. */
struct sched_health {
    uint32_t leaderless, underreplicated, in_one_region, against_rules;
    uint32_t tolerating[RESILIENCE_MAX + 2]; /* by the failures that it can take, from -1 */
};

#define SCHED_BUCKET_KEY_BYTES 10u /* sql/codec.h: table id | index id | bucket */

struct shard_gathering { /* gather.c */
    struct shard_owner {
        uint32_t database_id; /* 0: not known */
        bool is_bucket;
    } owner;
    bool was_reported;   /* The owner is that of a busiest table. */
    uint64_t other_ms;   /* for how long the reports have named another one */
    uint64_t generation; /* of the catalog in which it was looked up, plus one */
};

/* What this leader remembers about a shard; volatile. */
struct sched_shard {
    uint64_t shard_id;
    UT_hash_handle hh, by_key;
    /* Its descriptor in the map, or NULL. Only the place fiber may keep the pointer while it parks. */
    Sherd__V1__ShardDesc *desc;
    struct omap_entry *entry; /* that desc was decoded from */
    uint64_t desc_ns;         /* when this leader first saw that entry */
    struct list due_link, backlog_links[SCHED_WORK_KINDS];
    /* These, and leader_node, are changed by the setters of sched_index.h. */
    struct shard_wish move; /* under way; a repair has no `from` */
    uint64_t move_bytes;
    uint64_t lead_to;           /* a transfer is under way */
    uint32_t weight;            /* how many shards it counts for */
    uint64_t believed_until_ns; /* not 0: leader_node is newer than the reports */
    struct sched_health health;
    struct shard_heat heat;
    bool is_gone;          /* it was not in the map at the last sweep, nor looked up since */
    bool is_busy;          /* a fiber changes its range or its replicas */
    uint64_t moved_ns;     /* its leadership was last moved by us */
    uint64_t split_ns;     /* its size was last asked for */
    uint64_t last_index;   /* as last reported by its leader */
    uint64_t active_ts;    /* it was written at or before this timestamp, not later */
    uint64_t gc_watermark; /* last sent */
    uint64_t gc_ns;
    bool awaits_gc_entry;                 /* no report has shown the entry of that watermark yet */
    size_t gc_pins;                       /* how many timestamps of pins went with that watermark */
    uint64_t gc_generation;               /* of the base map in which they were last counted */
    uint64_t newest_commit, written_ns;   /* as reported, and since when */
    uint64_t grown_bytes, grown_until_ns; /* its size just after a merge */
    uint64_t refused_bytes, refused_until_ns; /* stranded.c: the room that a copy may need */
    unsigned merges_failed;                   /* each doubles how long it must be quiet */
    struct sched_sums sums;
    uint64_t diverged_pass; /* the last pass in which it had an open record: diverged.h */
    uint64_t fenced_job;    /* it has answered this job in the round beside */
    enum sched_fence_round fenced_round;
    uint64_t leader_node; /* from heartbeats, as those below; 0 = unknown */
    uint64_t leader_term;
    uint64_t bytes;
    uint64_t report_last;
    struct follow_load load;
    struct follow_pull pull;
    uint64_t pulled_to; /* the node that should lead it for its load; 0 = any */
    bool is_gathered;   /* gather.h; it has a setter too */
    struct shard_gathering gathering;
};

/* What this leader remembers about a node; volatile. */
struct sched_node_state {
    uint64_t node_id;
    UT_hash_handle hh;
    int64_t replicas; /* in the map */
    int64_t planned;  /* replicas, when the moves and pre-splits under way have ended */
    int64_t leaders;  /* that are balanced by count, when the transfers under way have ended */
    int64_t gathered; /* likewise, the leaders of gathered shards */
    int64_t moves_in, moves_out, bytes_in;
    int64_t peers; /* nodes with which it shares a shard */
    uint32_t workers[SCHED_WORK_KINDS];
    uint32_t copies; /* that it sends or gets now */
    uint64_t copy_bytes;
    size_t replica_at, leader_at; /* where spread.c and leaders.c go on among its replicas */
    unsigned fitness;             /* what it was fit for in the last pass */
    struct node_heat heat;
    bool was_dead; /* as last logged */
    struct {       /* stranded.c: the answer, and the heartbeat that it was computed for */
        bool would_fit;
        uint64_t heard_ns;
    } rebuild;
};

/* The last warnings: a step fails in every pass for as long as a node is down. */
#define SCHED_TOLD_MAX 64
struct sched_told {
    struct sched_warning {
        const char *what;
        unsigned hash; /* of the message */
        uint64_t again_ns;
    } ring[SCHED_TOLD_MAX];
    unsigned next;
};

struct meta_sched {
    struct meta_server *server;
    struct fiber *jobs_fiber;
    struct fiber *place_fiber;
    int fibers;
    bool is_cancelled;
    struct cond wake; /* of the jobs' fiber */
    uint64_t job_generation;
    uint64_t borders_revision; /* borders.c: of the list whose borders all exist */
    uint64_t fenced_job;       /* whose fence every shard has logged */
    uint64_t fence_batch;      /* the last job of the fences that are under way */
    struct sched_told told;
    struct base_map *bases;

    struct sched_shard *shards, *shards_by_key; /* the index: sched_index.h */
    struct sched_node_state *nodes;
    struct sched_peers *peers;
    uint64_t index_revision, rules_version;
    struct buf retired; /* pointers to descriptors that were replaced */
    struct list due;
    bool are_all_due;
    size_t sweep_at;
    uint64_t gone_swept_ns;
    struct sched_shard **batch; /* of this pass, by id */
    size_t batch_count;
    uint32_t good_nodes;
    struct sched_health health;
    uint64_t picture_hash; /* health.c: of the nodes and links that the sums are based on */
    uint32_t differing;    /* groups with a finding of compare.c */

    struct list running; /* workers */
    uint32_t workers[SCHED_WORK_KINDS];
    struct list backlogs[SCHED_WORK_KINDS];
    struct cond progress; /* a shard was released, or a copy has ended */
    uint64_t releases;
    int64_t moves; /* under way */
    size_t spread_at;
    bool is_presplitting;
    struct buf merge_from; /* the key at which merge.c goes on looking */

    uint64_t pass;
    uint64_t pass_ns, elapsed_ms; /* when it began, and for how much time its reports count */
    struct lead_state *leads;     /* gather.h */
    uint64_t planned_pass;        /* in which they were last stored */
    uint64_t fits_ms;             /* spill.c: for how long one node could have carried all load */
    uint64_t shed_ns;             /* spill.c: when a database last moved or spilled */
    uint64_t spare_ms; /* spill.c: for how long the load has spoken against spared_node */
    bool splits_late;             /* as in LeadPlan */
    uint64_t upgrade_since_ns;    /* the upgrade could be finished, and nobody does */
    bool is_placing;              /* the place fiber is in a step that changes something */
    unsigned gather_tries;        /* merge.c */
    uint64_t gather_left, gather_right; /* shards that are to come to the same nodes; 0 = none */
    uint64_t merge_from_ns;             /* nothing is looked for before */
    uint64_t closed_ts;                 /* nothing is prepared at or below it, anywhere */
    char merge_error[256], rescue_waits[256]; /* for the status */
    uint64_t oracle_rests_until_ns;           /* no rule moves this group's leadership before */
    struct rules *rules;                      /* rules.h; NULL until they are needed */
    /* Made anew by the place fiber, between its steps. Other fibers keep nothing of it while they park. */
    struct sched_view *view;
    struct fiber *purge_fiber; /* purge.h; NULL unless a purge runs */
};

/* The shard map and the nodes, decoded. A memory after a park: what is about to change is read
 * again. */
struct sched_view {
    struct arena *arena;
    uint64_t generation;
    Sherd__V1__ShardDesc **shards;
    size_t shard_count;
    Sherd__V1__NodeDesc **nodes;
    size_t node_count;
    size_t *replica_counts;    /* by node */
    uint64_t common_closeness; /* locality.h */
};

struct sched_view *sched_view_create(const struct omap *map);
struct sched_view *sched_view_of_nodes(const struct omap *map); /* without the shards */
void sched_view_destroy(struct sched_view *v);
/* The node's position in the view; node_count if it is not there. */
size_t sched_node_index(const struct sched_view *v, uint64_t node_id);
Sherd__V1__NodeDesc *sched_node(const struct sched_view *v, uint64_t node_id); /* or NULL */
const Sherd__V1__ReplicaDesc *sched_replica_on(const Sherd__V1__ShardDesc *d, uint64_t node_id);
static inline bool sched_has_replica(const Sherd__V1__ShardDesc *d, uint64_t node_id)
{
    return sched_replica_on(d, node_id) != NULL;
}
static inline struct slice sched_start_of(const Sherd__V1__ShardDesc *d)
{
    return slice_make(d->range->start.data, d->range->start.len);
}
static inline struct slice sched_end_of(const Sherd__V1__ShardDesc *d)
{
    return slice_make(d->range->end.data, d->range->end.len);
}

struct sched_jobs {
    Sherd__V1__JobDesc **jobs;
    size_t count;
};

/* The jobs as they are now, in the arena. */
struct sched_jobs sched_jobs_read(struct meta_sched *m, struct arena *a);
/* A split or a merge has begun: nothing else changes its range or its replicas. */
bool sched_is_spoken_for(struct meta_sched *m, uint64_t shard_id);
/* The shard's descriptor now, in the arena; NULL when there is none. */
Sherd__V1__ShardDesc *sched_shard_desc(struct meta_server *s, struct arena *a, uint64_t shard_id);
/* The entry of a shard that has left the map is freed some seconds later, unless it is busy. */
struct sched_shard *sched_shard_get(struct meta_sched *m, uint64_t shard_id);
/* No fiber holds the shard, and no split or merge of it has begun. */
bool sched_is_free(struct meta_sched *m, const struct sched_shard *ss);
/* Ends the hold of a fiber that has set is_busy. */
void sched_release(struct meta_sched *m, struct sched_shard *ss);
/* Runs fn on a worker, a fiber of its own that holds the free shard and counts for the node's limit. */
void sched_work(struct meta_sched *m, struct sched_shard *ss, enum sched_work_kind kind,
                uint64_t node_id,
                struct status *(*fn)(struct fiber *f, struct meta_sched *m, struct sched_shard *ss,
                                     struct arena *a));
/* The place fiber or a worker may be changing something. */
bool sched_is_placing(const struct meta_sched *m);
/* Each starts a worker if the shard needs one of that kind. False: it has to wait in the backlog. */
bool sched_try_repair(struct meta_sched *m, struct sched_shard *ss);
bool sched_try_move(struct meta_sched *m, struct sched_shard *ss);
bool sched_try_transfer(struct meta_sched *m, struct sched_shard *ss);
bool sched_try_split(struct meta_sched *m, struct sched_shard *ss);
/* A call to the shard's leader: as reported, else its replicas in turn; follows hints. */
struct status *sched_call_leader(struct fiber *f, struct meta_sched *m,
                                 const Sherd__V1__ShardDesc *d, enum rpc_method method,
                                 const void *request, uint32_t timeout_ms, struct arena *a,
                                 void **out_reply) STATUS_MUST_CHECK;
struct status *sched_call(struct fiber *f, struct meta_sched *m, uint64_t node_id,
                          enum rpc_method method, const void *request, uint32_t timeout_ms,
                          struct arena *a, void **out_reply) STATUS_MUST_CHECK;
/* CANCELLED when this leader's time is over: after every park. */
struct status *sched_check(struct fiber *f, struct meta_sched *m) STATUS_MUST_CHECK;
/* Replaces the descriptor of a shard whose epoch is still `epoch`; *out_done false: it has changed.
 */
struct status *sched_put_shard(struct fiber *f, struct meta_sched *m, const Sherd__V1__ShardDesc *d,
                               uint64_t epoch, bool *out_done) STATUS_MUST_CHECK;

/* meta_decide(), unless this leader's time is over. */
struct status *sched_decide(struct fiber *f, struct meta_sched *m,
                            struct status *(*fn)(struct meta_batch *b, void *ctx),
                            void *ctx) STATUS_MUST_CHECK;
void sched_batch_shard(struct meta_batch *b, const Sherd__V1__ShardDesc *d);
/* Not after `sherd shard balance off`. */
bool sched_may_balance(struct meta_server *s);
/* It is false also for a table that has been dropped. */
bool sched_table_is_reference(struct meta_server *s, uint32_t table_id);
/* The index id that follows the table's id in the keys of its index number i. A table that was rewritten in
 * shared buckets keeps the id that they were made for. */
static inline uint32_t sched_index_head(const Sherd__V1__TableDesc *t, size_t i)
{
    return i == 0 && t->colocate_with == 0 && t->colocate_index != 0 ? t->colocate_index
                                                                     : t->indexes[i]->index_id;
}

/* Removes the job; no error when it is gone. */
struct status *sched_job_drop(struct fiber *f, struct meta_sched *m,
                              uint64_t job_id) STATUS_MUST_CHECK;

/* split.c */
/* Where to cut when the middle of a shard is at this key; empty: nowhere. */
struct slice split_border_near(const struct omap *map, struct slice start, struct slice end,
                               struct slice key, struct arena *a);
struct status *sched_run_jobs(struct fiber *f, struct meta_sched *m) STATUS_MUST_CHECK;
/* Makes the key a border, unless it is one. Unless the new shard is gathered, its first leader is the voter
 * that comes 1 + skew places after the leader of the old one. */
struct status *split_at(struct fiber *f, struct meta_sched *m, struct slice key, size_t skew,
                        struct arena *a) STATUS_MUST_CHECK;
/* The same for a caller that holds the shard, and names the node of the first leader. */
struct status *split_held(struct fiber *f, struct meta_sched *m, struct sched_shard *ss,
                          struct slice key, uint64_t leader_node,
                          struct arena *a) STATUS_MUST_CHECK;
/* presplit.c */
struct status *sched_presplit(struct fiber *f, struct meta_sched *m,
                              const Sherd__V1__JobDesc *job) STATUS_MUST_CHECK;
/* members.c, leave.c, health.c */
struct status *sched_members(struct fiber *f, struct meta_sched *m) STATUS_MUST_CHECK;
struct status *sched_leave(struct fiber *f, struct meta_sched *m) STATUS_MUST_CHECK;
struct status *sched_health(struct fiber *f, struct meta_sched *m) STATUS_MUST_CHECK;
/* How many of the node's voters lag, by the reports of their leaders. */
uint32_t sched_replicas_behind(struct meta_sched *m, const struct meta_node_seen *seen,
                               struct arena *a);
/* place.c */
uint32_t sched_replication_factor(struct meta_server *s);
struct status *sched_collect(struct fiber *f, struct meta_sched *m) STATUS_MUST_CHECK;
/* The least that the watermark advances between two passes over a shard. The simulator lowers it. */
extern uint64_t sched_gc_step_ms;
/* spread.c, leaders.c: both start as many workers as the limits allow. */
void sched_even_replicas(struct meta_sched *m);
void sched_even_leaders(struct meta_sched *m);
/* The node has a vote in the shard and is fit to lead, and no leader is set by hand. */
bool sched_may_lead(struct meta_sched *m, const Sherd__V1__ShardDesc *d, uint64_t node_id);
/* follow.c */
struct status *sched_follow(struct fiber *f, struct meta_sched *m) STATUS_MUST_CHECK;
/* gather.c */
void sched_gather_status(struct meta_sched *m, struct arena *a, Sherd__V1__MetaStatusReply *reply);
/* load.c */
struct status *sched_load(struct fiber *f, struct meta_sched *m) STATUS_MUST_CHECK;
/* Requests have kept the shard busy within so many milliseconds. */
bool sched_is_loaded(const struct meta_sched *m, const struct sched_shard *ss, uint64_t ms);
void sched_load_status(struct meta_sched *m, struct arena *a, Sherd__V1__MetaStatusReply *reply);
/* merge.c */
struct status *sched_merge(struct fiber *f, struct meta_sched *m) STATUS_MUST_CHECK;
/* True: a merge wants the shard to move as in *w, or to stay. */
bool sched_merge_wish(struct meta_sched *m, const Sherd__V1__ShardDesc *d, struct shard_wish *w);
void sched_merge_status(struct meta_sched *m, struct arena *a, Sherd__V1__MetaStatusReply *reply);

/* compare.c. Of one group: its members, then each report, then a sentence; NULL: all is well. */
void sched_sums_begin(struct sched_sums *x, Sherd__V1__ReplicaDesc *const *named, size_t count);
void sched_sums_take(struct sched_sums *x, uint64_t node_id, const Sherd__V1__ReplicaStatus *r);
char *sched_sums_finding(const struct sched_sums *x, uint64_t group_id, struct arena *a);
/* Compares those of the batch, and returns how many of all have a finding. */
uint32_t sched_compare(struct meta_sched *m, const Sherd__V1__MetaMembers *members);
void sched_compare_status(struct meta_sched *m, struct arena *a, Sherd__V1__MetaStatusReply *reply);

/* rescue.c, survey.c */
enum rescue_stage rescue_stage_of(const struct omap *map);
struct rescue_tables {
    const struct omap *map;
    Sherd__V1__TableDesc **all;
    size_t count;
    Sherd__V1__BranchDesc **branches;
    size_t branch_count;
};
struct rescue_tables rescue_tables_read(const struct omap *map, struct arena *a);
/* With the shard's id and its tables' names. */
Sherd__V1__RescuedShard *rescue_loss(const struct rescue_tables *tables,
                                     const Sherd__V1__ShardDesc *d, struct arena *a);
void rescue_put_loss(struct meta_batch *b, const Sherd__V1__RescuedShard *x);
/* One try at the rescue that is under way. */
struct status *sched_rescue(struct fiber *f, struct meta_sched *m) STATUS_MUST_CHECK;
void sched_rescue_status(struct meta_sched *m, struct arena *a, Sherd__V1__MetaStatusReply *reply);

/* fence.c */
/* Makes a fence the business of the scheduler, in the batch. */
void sched_fence_put(struct meta_batch *b, struct arena *a, uint64_t incarnation);
struct status *sched_fence(struct fiber *f, struct meta_sched *m) STATUS_MUST_CHECK;
/* upgrade.c: reminds of an upgrade that could be finished. */
struct status *sched_upgrade(struct fiber *f, struct meta_sched *m) STATUS_MUST_CHECK;

static inline bool replica_is_voter(const Sherd__V1__ReplicaDesc *r)
{
    return r->role == SHERD__V1__REPLICA_ROLE__REPLICA_VOTER;
}

#endif
