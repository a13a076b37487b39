/*
 * The shards of a node: every Raft group but the metadata group, their storage, locks, transactions
 * and fragment execution, behind the Shard methods of the rpc node.
 *
 * State store layout (keys of this node's state LevelDB; data key = sql/codec.h bytes):
 *   'd' <data key>                 newest version: u64 commit ts | u8 flags (mvcc.h) | row
 * bytes 'h' <data key> <~ts u64>       older versions, newest first: u8 flags | row bytes 'g' <u64
 * group id> <kind> ...  what belongs to a group itself: PREPARED, COMMITTED, fences, watermark,
 * desc Scans touch only 'd' unless a row is newer than the snapshot. A data key belongs to exactly
 * one shard of the node, so splitting a shard moves no data.
 */
#ifndef SHARD_SERVER_H
#define SHARD_SERVER_H

#include "api/rpc.h"
#include "base/store.h"
#include "metadata/client.h"
#include "replication/group.h"

struct shard_loops;
struct shard_server;
struct Sherd__V1__NodeReport;

struct shard_server_options {
    struct rpc_node *rpc;
    struct group_host *host;
    struct store *state;
    struct meta_client *meta;
    struct shard_loops *loops; /* shard/loops.h; NULL: this is the only server of the node */
    uint64_t node_id;
    uint32_t gc_ttl_s;
    uint32_t outcome_ttl_s;     /* GC leaves the outcomes of commits at least so long; 0 = 10 minutes */
    uint64_t replica_check_ms;  /* between comparisons of a shard's replicas; 0 = only on request */
    const char *data_dir;       /* gets the copies of diverged replicas; NULL = none are kept */
    size_t workspace_max_bytes; /* 0 = 64 MB: 54000 beyond */
    uint32_t locks_max;         /* of a transaction in a shard; 0 = 2000000: 53200 beyond */
    uint32_t ahead_rows;        /* that a worker reads at a time for a long scan; 0 = 4096 */
    uint32_t lease_quiet_ms;    /* a table is quiet if it is not written for so long; 0 = 2000 */
    uint32_t lease_reads;       /* a follower asks for a table that it reads so often in 2 s; 0 = 8 */
    int turn_rows;      /* that a scan takes in one turn, for tests of short pages; 0 = by cost */
    int segment_keys;   /* of a segment of the column cache, at most; 0 = 1024 */
    size_t cache_bytes; /* of that cache, until shard_server_limit_cache() */
    size_t piece_bytes; /* a transaction with more in a shard writes pieces; 0 = 1 MB */
};

/* Writes a new shard's descriptor and first Raft configuration durably: at the first start of a
 * cluster, and for CreateReplica. ALREADY_EXISTS when the replica is here. */
struct status *shard_bootstrap(struct fiber *f, struct group_host *host, struct store *state,
                               uint64_t node_id,
                               const Sherd__V1__ShardDesc *desc) STATUS_MUST_CHECK;
/* Opens every shard replica on disk and registers the Shard methods. Returns before leaders are
 * elected and before the metadata client is ready. */
struct status *shard_server_start(struct fiber *f, const struct shard_server_options *options,
                                  struct shard_server **out) STATUS_MUST_CHECK;
void shard_server_stop(struct fiber *f, struct shard_server *s);
/* Adds this server's replicas to a heartbeat: all of them if q->changes_since is 0, and otherwise
 * those that have changed since the last call (metadata/reports.h). */
void shard_server_report_changes(struct shard_server *s, struct arena *a,
                                 Sherd__V1__MetaHeartbeatRequest *q);
/* One entry per replica here, in the arena. */
size_t shard_server_report(struct shard_server *s, struct arena *a,
                           Sherd__V1__ReplicaStatus ***out);
/* Appends to out->table_loads the tables that had requests in the last second or so. */
void shard_server_report_tables(struct shard_server *s, struct arena *a,
                                struct Sherd__V1__NodeReport *out);
/* Once, before a stop: hands over all leaderships, and from then on each that the server gets. */
void shard_server_drain(struct fiber *f, struct shard_server *s);

#endif
