/*
 * The shard server: opens what is on disk, and stops. See server_impl.h for who does what.
 */
#include "metadata/server.h"
#include "cache/cache.h"
#include "read/ahead.h"
#include "read/reading.h"
#include "base/check.h"
#include "base/log.h"
#include "base/metrics.h"
#include "replication/damage.h"
#include "storage/checksum.h"
#include "storage/patch.h"
#include "loops_impl.h"
#include "placement/map_sync.h"
#include "standby/pair.h"

struct replica *server_replica(struct shard_server *s, uint64_t shard_id)
{
    struct replica *r = NULL;
    HASH_FIND(hh, s->replicas, &shard_id, sizeof(shard_id), r);
    return r;
}

/* ---- background fibers ---- */

static void background_run(struct fiber *f, void *arg)
{
    struct background *b = arg;
    b->fn(f, b->server, b->arg);
    list_unlink(&b->link);
    cond_broadcast(&b->server->quiet);
    mem_free(b);
}

void server_spawn(struct shard_server *s,
                  void (*fn)(struct fiber *f, struct shard_server *s, void *arg), void *arg)
{
    struct background *b = MEM_NEW(struct background);
    b->server = s;
    b->fn = fn;
    b->arg = arg;
    list_push_back(&s->fibers, &b->link);
    b->fiber = fiber_spawn(s->loop, FIBER_STACK_SMALL, background_run, b);
    if (s->is_stopping) {
        fiber_cancel(b->fiber);
    }
}

/* ---- bootstrap ---- */

struct status *shard_bootstrap_group(struct fiber *f, struct group_host *host, uint64_t node_id,
                                     const Sherd__V1__ShardDesc *desc)
{
    struct group_replica replicas[GROUP_REPLICAS_MAX];
    size_t count = 0;
    uint64_t own = 0;
    for (size_t i = 0; i < desc->n_replicas; i++) {
        const Sherd__V1__ReplicaDesc *d = desc->replicas[i];
        if (count == GROUP_REPLICAS_MAX) {
            return status_new(INVALID, "shard %llu has too many replicas",
                              (unsigned long long)desc->shard_id);
        }
        replicas[count++] = (struct group_replica){
            d->replica_id, d->node_id, d->role == SHERD__V1__REPLICA_ROLE__REPLICA_VOTER};
        if (d->node_id == node_id) {
            own = d->replica_id;
        }
    }
    if (own == 0) {
        return status_new(INVALID, "shard %llu has no replica on this node",
                          (unsigned long long)desc->shard_id);
    }
    return group_bootstrap(f, host, desc->shard_id, own, replicas, count);
}

struct status *shard_bootstrap(struct fiber *f, struct group_host *host, struct store *state,
                               uint64_t node_id, const Sherd__V1__ShardDesc *desc)
{
    /* The descriptor first: a group without one would not know its range. */
    struct buf key = {0}, value = {0};
    state_key(&key, desc->shard_id, 'D');
    size_t len = sherd__v1__shard_desc__get_packed_size(desc);
    sherd__v1__shard_desc__pack(desc, buf_extend(&value, len));
    bool found = false;
    struct buf old = {0};
    struct status *st = store_get(state, NULL, buf_slice(&key), &old, &found);
    if (st == NULL && !found) { /* a crash in the middle of a first start leaves it */
        struct store_batch *b = store_batch_create(state);
        store_batch_put(b, buf_slice(&key), buf_slice(&value));
        state_put_witness(b, desc->shard_id, node_id);
        st = store_write(state, b, true);
        store_batch_destroy(b);
    }
    buf_deinit(&old);
    buf_deinit(&key);
    buf_deinit(&value);
    TRY(st);
    return shard_bootstrap_group(f, host, node_id, desc);
}

/* ---- the shard map ---- */

bool server_holds(const struct shard_server *s, uint64_t but_shard, struct slice start,
                  struct slice end)
{
    for (const struct replica *r = s->replicas; r != NULL; r = r->hh.next) {
        const struct shard_state *st = r->state;
        bool meets = st->epoch != 0
                         ? ranges_meet(start, end, buf_slice(&st->start), buf_slice(&st->end))
                         : r->is_expected && ranges_meet(start, end, buf_slice(&r->expected_start),
                                                         buf_slice(&r->expected_end));
        if ((meets || replica_lacks_range(r)) && r->shard_id != but_shard) {
            return true;
        }
    }
    return split_will_hold(s, but_shard, start, end) || local_move_claims(s, start, end);
}

/* ---- requests to other shards ---- */

enum { FIRST_QUESTION_MS = 50 };

/* The node of the shard's next replica, or 0. */
static uint64_t replica_after(struct shard_server *s, uint64_t shard_id, uint64_t node_id)
{
    const struct shard_info *info = shard_map_by_id(s->o.meta, shard_id);
    for (size_t i = 0; info != NULL && i < info->replica_count; i++) {
        if (info->replicas[i].node_id == node_id) {
            return info->replicas[(i + 1) % info->replica_count].node_id;
        }
    }
    return 0;
}

struct status *server_call(struct fiber *f, struct shard_server *s, uint64_t shard_id,
                           enum rpc_method m, const void *request, struct arena *a,
                           void **out_reply)
{
    uint64_t node = 0;
    struct status *st = NULL;
    /* A leader answers these at once, and they may be repeated. So a node that is silent, like a
     * former leader that has died, gets little time before the other replicas are asked. */
    bool is_question = m == RPC_SHARD_QUERY || m == RPC_SHARD_LOOKUP;
    uint64_t patience_ms = is_question ? FIRST_QUESTION_MS : SHARD_CALL_MS;
    for (unsigned tries = 0, most = 8; tries < most; tries++) {
        const struct shard_info *info = shard_map_by_id(s->o.meta, shard_id);
        if (info == NULL || info->replica_count == 0) {
            status_free(st);
            return status_new(UNAVAILABLE, "shard %llu is not in the map",
                              (unsigned long long)shard_id);
        }
        if (node == 0) {
            node = tries == 0 && info->leader_hint != 0
                       ? info->leader_hint
                       : info->replicas[tries % info->replica_count].node_id;
        }
        status_free(st);
        uint64_t outer = fiber_set_deadline(f, loop_clock_ns(s->loop) + ms_to_ns(patience_ms));
        st = rpc_call(f, s->o.rpc, node, m, request, a, out_reply);
        fiber_set_deadline(f, outer);
        if (st == NULL) {
            shard_map_leader(s->o.meta, shard_id, node);
            return NULL;
        }
        if (st->code == STATUS_TIMEOUT && patience_ms < SHARD_CALL_MS) {
            patience_ms = patience_ms * 2 < SHARD_CALL_MS ? patience_ms * 2 : SHARD_CALL_MS;
            most++;
            node = replica_after(s, shard_id, node);
            continue;
        }
        if (st->code != STATUS_NOT_LEADER && st->code != STATUS_UNAVAILABLE) {
            return st;
        }
        uint64_t hint = st->code == STATUS_NOT_LEADER ? rpc_leader_hint(st) : 0;
        node = hint != node ? hint : 0;
        if (node == 0) {
            struct status *slept = fiber_sleep(f, ms_to_ns(5ull << (tries < 5 ? tries : 5)));
            if (slept != NULL) {
                status_free(st);
                return slept;
            }
        }
    }
    return st;
}

/* ---- start and stop ---- */

static void make_metrics(struct shard_server *s)
{
    s->m_reads = metric_counter("sherd_shard_reads_total", NULL, "read requests");
    (void)reading_parallel_pages();
    s->m_writes = metric_counter("sherd_shard_writes_total", NULL, "write requests");
    s->m_commits =
        metric_counter("sherd_shard_commits_total", NULL, "Commits, prepares and finalizations");
    s->m_conflicts = metric_counter("sherd_shard_conflicts_total", NULL,
                                    "requests that ended with 40001 or 40P01");
    s->m_recovered = metric_counter("sherd_shard_recovered_total", NULL,
                                    "orphaned prepared transactions decided");
    s->m_deadlocks =
        metric_counter("sherd_shard_deadlocks_total", NULL, "deadlocks across shards found");
    s->m_deadlock_searches = metric_counter("sherd_shard_deadlock_searches_total", NULL,
                                            "searches for deadlocks across shards by this node");
    s->gauges = (struct part_gauges){
        .prepared =
            metric_gauge("sherd_shard_prepared", NULL,
                         "Prepared, undecided transactions in the shards that this node leads"),
        .works = metric_gauge("sherd_shard_workspaces", NULL,
                              "Transactions that have a workspace in a shard that this node leads"),
        .locks = metric_gauge("sherd_shard_locks", NULL, "Row locks that these transactions hold"),
        .bytes = metric_gauge("sherd_shard_workspace_bytes", NULL,
                              "Memory of the writes and read spans of open transactions"),
        .fences = metric_gauge("sherd_shard_fences", NULL,
                               "Records of old table versions and old routers in the shards that "
                               "this node leads"),
    };
    s->m_follower_reads = metric_counter("sherd_shard_follower_reads_total", NULL,
                                         "Historical reads served by a follower");
    s->m_leased_reads = metric_counter("sherd_shard_leased_reads_total", NULL,
                                       "Reads that a follower has served under a read lease");
    s->m_lease_revocations = metric_counter("sherd_shard_lease_revocations_total", NULL,
                                            "Times that a leader had to revoke read leases");
    s->m_lease_batches = metric_counter("sherd_shard_lease_batches_total", NULL,
                                        "Calls in which a leader has updated the holder of a read lease");
    s->m_late_holders = metric_counter("sherd_shard_lease_late_holders_total", NULL,
                                       "Times that the holder of a read lease has answered late or not at all");
    s->m_layer_reads = metric_counter("sherd_shard_layer_reads_total", NULL,
                                      "Requests in which a branch has read rows of its ancestors");
    s->m_closes = metric_counter("sherd_shard_closes_total", NULL,
                                 "timestamps closed by leaders for reads of followers");
    s->m_checksums = metric_counter("sherd_replica_checksums_total", NULL,
                                    "checksums of the rows of a replica that this node computed");
    s->m_patched_bytes = metric_counter("sherd_shard_patched_bytes_total", NULL,
                                        "Bytes that have replaced damaged rows, from other replicas");
    s->m_replicas = metric_gauge("sherd_shard_replicas", NULL, "shard replicas on this node");
    s->m_local_moves = metric_counter("sherd_shard_local_moves_total", NULL,
                                      "Replicas that have moved to another loop of this node");
}

/* Whether keys outside the ranges of the open replicas may be in use. */
static bool are_keys_changing_hands(void *ctx)
{
    const struct shard_server *s = ctx;
    bool is_splitting = !list_is_empty(&s->halves);
    for (const struct replica *r = s->replicas; r != NULL; r = r->hh.next) {
        is_splitting |= !list_is_empty(&r->rights);
    }
    return is_splitting || !s->is_listening || s->is_stopping || s->destroying + s->forcing > 0 ||
           !list_is_empty(&s->claims);
}

struct status *shard_server_start(struct fiber *f, const struct shard_server_options *options,
                                  struct shard_server **out)
{
    struct shard_server *s = MEM_NEW(struct shard_server);
    s->o = *options;
    s->loop = rpc_node_loop(options->rpc);
    s->index = loop_index(s->loop);
    s->loops = options->loops;
    if (s->loops == NULL) {
        s->loops = shard_loops_create(&(struct shard_loops_options){.count = 1});
        s->loops->is_started = true;
    }
    list_head_init(&s->moves);
    list_head_init(&s->claims);
    list_head_init(&s->fibers);
    list_head_init(&s->halves);
    list_head_init(&s->checksums);
    list_head_init(&s->active);
    list_head_init(&s->resting);
    cond_init(&s->quiet);
    cond_init(&s->patched);
    cond_init(&s->search_wake);
    fmutex_init(&s->opening);
    fmutex_init(&s->undo_queue);
    make_metrics(s);
    s->worker = worker_create(s->loop, "shard");
    s->ahead = ahead_pool_create(s->loop, s->o.state, s->o.ahead_rows);
    s->cache = column_cache_create(s->loop, s->o.cache_bytes, s->o.segment_keys);
    service_register(s);
    admin_register(s);
    rpc_register(s->o.rpc, RPC_SHARD_CHECKSUM, checksum_handle, s, false);
    rpc_register(s->o.rpc, RPC_SHARD_PATCH, patch_handle, s, false);
    group_host_guard_keys(s->o.host, are_keys_changing_hands, s);
    size_t count = group_host_list(s->o.host, NULL, 0);
    uint64_t *ids = mem_alloc((count + 1) * sizeof(*ids));
    count = group_host_list(s->o.host, ids, count);
    size_t first = count > 0 && ids[0] == META_GROUP_ID ? 1 : 0;
    struct status *st = group_host_wipe_leftovers(f, s->o.host);
    if (st == NULL) {
        st = replica_open_all(f, s, ids + first, count - first);
    }
    mem_free(ids);
    if (st == NULL) {
        st = split_resume(f, s);
    }
    if (st != NULL) {
        shard_server_stop(f, s);
        return st;
    }
    loops_enter_server(s);
    checksum_start(s);
    map_sync_start(s);
    pair_watch(s);
    *out = s;
    return NULL;
}

void shard_server_stop(struct fiber *f, struct shard_server *s)
{
    if (s == NULL) {
        return;
    }
    s->is_stopping = true;
    ASSERT(list_is_empty(&s->moves));
    loops_leave_server(s);
    map_sync_stop(s);
    pair_unwatch(s);
    service_unregister(s);
    rpc_register(s->o.rpc, RPC_SHARD_CHECKSUM, NULL, NULL, false);
    rpc_register(s->o.rpc, RPC_SHARD_PATCH, NULL, NULL, false);
    timer_stop(&s->waits_timer);
    fiber_mask(f);
    LIST_FOREACH(it, &s->fibers)
    {
        fiber_cancel(LIST_ITEM(it, struct background, link)->fiber);
    }
    while (s->forcing + s->visitors > 0) { /* they may open a replica */
        status_consume(cond_wait(f, &s->quiet));
    }
    while (s->replicas != NULL) { /* closing takes it out of the table */
        status_consume(replica_close(f, s->replicas, false));
    }
    while (!list_is_empty(&s->fibers) || s->destroying > 0) {
        status_consume(cond_wait(f, &s->quiet));
    }
    fiber_unmask(f);
    group_host_guard_keys(s->o.host, NULL, NULL);
    worker_destroy(s->worker);
    ahead_pool_destroy(s->ahead);
    column_cache_destroy(s->cache);
    recovery_forget_silence(s);
    buf_deinit(&s->removed_shards);
    local_move_drop_claims(s);
    if (s->o.loops == NULL) {
        shard_loops_destroy(s->loops);
    }
    mem_free(s);
}
