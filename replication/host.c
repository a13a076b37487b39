/*
 * The host: all groups of one loop, their common tick, and the envelopes of a turn.
 *
 * A message that a group sends is encoded into the outbox of the peer node; the first one of a turn
 * schedules flush_task, which runs after everything that is ready, appends the proposals of the
 * turn to their groups' logs and hands each outbox to the link as one envelope. So one turn costs
 * one raft_apply() and one log write per group, and one envelope per peer, however many requests it
 * had.
 *
 * One timer ticks the groups that are awake. Those that sleep (quiesce.c) are not visited.
 */
#include "damage.h"
#include "directory.h"
#include "disks.h"
#include "group_impl.h"
#include "siblings.h"

#include "base/log.h"
#include "base/loop/lease_guard.h"
#include "base/loops.h"
#include "base/store/holes.h"

#define HEARTBEAT_MS_DEFAULT 100
#define ELECTION_MS_DEFAULT 600
#define QUIESCE_MS_DEFAULT 5000
#define TRAILING_DEFAULT 1024
#define CHECKPOINT_BYTES_DEFAULT ((uint64_t)64 << 20)
#define DRIFT_DEFAULT 0.01
#define PEER_UNSHARED_MS 60000 /* without a common group for so long, a peer gets no more beats */

static void host_tick(struct timer *t);
static void host_flush(struct task *t);
static void host_receive(void *ctx, uint64_t from_node, struct slice message);

static void log_failed(void *ctx, struct status *st)
{
    struct group_host *h = ctx;
    st = status_wrap(st, "raft log");
    if (st->code == STATUS_CORRUPT && h->opt.on_old_disk != NULL) { /* It has lost records too. */
        h->opt.on_old_disk(h->opt.ctx, st);
    } else {
        host_fatal(h, st);
    }
}

static void options_fill(struct group_host_options *o)
{
    o->heartbeat_ms = o->heartbeat_ms ? o->heartbeat_ms : HEARTBEAT_MS_DEFAULT;
    o->election_ms = o->election_ms ? o->election_ms : ELECTION_MS_DEFAULT;
    o->checkpoint_log_bytes =
        o->checkpoint_log_bytes ? o->checkpoint_log_bytes : CHECKPOINT_BYTES_DEFAULT;
    o->trailing_entries = o->trailing_entries ? o->trailing_entries : TRAILING_DEFAULT;
    o->quiesce_after_ms = o->quiesce_after_ms ? o->quiesce_after_ms : QUIESCE_MS_DEFAULT;
    o->clock_drift_max = o->clock_drift_max > 0 ? o->clock_drift_max : DRIFT_DEFAULT;
}

static struct group_host *host_create(struct group_host_options o, struct siblings *siblings,
                                      struct disks *disks, uint64_t incarnation)
{
    struct group_host *h = MEM_NEW(struct group_host);
    h->opt = o;
    h->loop = o.loop;
    h->home = loop_index(o.loop);
    store_allow_holes(o.state); /* damage.c repairs them. */
    h->log = log_store_create(o.loop, o.log);
    log_store_set_hooks(h->log, &(struct log_store_hooks){.failed = log_failed, .ctx = h});
    h->checkpoint_worker = worker_create(o.loop, "checkpoint");
    h->install_worker = worker_create(o.loop, "install");
    h->bucket_count = 64;
    h->buckets = mem_zalloc(h->bucket_count * sizeof(struct group *));
    list_head_init(&h->groups);
    list_head_init(&h->awake);
    list_head_init(&h->leaders_asleep);
    list_head_init(&h->followers_asleep);
    list_head_init(&h->peers);
    list_head_init(&h->posted);
    list_head_init(&h->dirty);
    list_head_init(&h->checkpoints_patient);
    list_head_init(&h->checkpoints_waiting);
    list_head_init(&h->checkpoints_flushing);
    h->flush_job.run = checkpoint_flush_run;
    h->flush_job.done = checkpoint_flush_done;
    h->tick_timer.fire = host_tick;
    h->flush_task.run = host_flush;
    h->incarnation = incarnation;
    h->part_entries_max = APPEND_PART_ENTRIES_MAX;
    h->large_bytes = ENTRY_LARGE_BYTES;
    h->chunk_bytes = INSTALL_CHUNK_BYTES;
    h->batch = store_batch_create(o.state);
    h->entries = mem_zalloc(APPLY_CHUNK_ENTRIES * sizeof(struct group_entry));
    h->m_elections = metric_counter("sherd_raft_elections_won_total", NULL, "Elections won");
    h->m_proposals = metric_counter("sherd_raft_proposals_total", NULL, "Entries proposed");
    h->m_delayed = metric_counter("sherd_raft_delays_total", NULL,
                                  "Batches of proposals that were delayed by back-pressure");
    h->m_malformed =
        metric_counter("sherd_raft_malformed_total", NULL, "Damaged messages from other nodes");
    h->m_installs = metric_counter("sherd_raft_installs_total", NULL, "Snapshots installed");
    h->m_checkpoints = metric_counter("sherd_raft_checkpoints_total", NULL, "Checkpoints taken");
    h->m_asleep =
        metric_gauge("sherd_raft_groups_asleep", NULL, "Idle groups that send no heartbeats");
    h->m_log_memory = metric_gauge("sherd_raft_log_memory_bytes", NULL,
                                   "Memory of the Raft log entries that no checkpoint has released");
    o.link->on_message = host_receive;
    o.link->ctx = h;
    h->raft_ns = h->raft_seen_ns = loop_now_ns(h->loop);
    timer_start(h->loop, &h->tick_timer, ms_to_ns(o.heartbeat_ms) / 2);
    lease_guard_compare_clocks(h->loop);
    h->disks = disks;
    disks_start(disks, h);
    siblings_join(siblings, h);
    return h;
}

struct status *group_host_create(const struct group_host_options *options,
                                 struct group_host **out_host)
{
    struct group_host_options o = *options;
    options_fill(&o);
    if (o.election_ms < 2 * o.heartbeat_ms) {
        return status_new(
            INVALID, "the election timeout (%u ms) must be at least twice the heartbeat (%u ms)",
            o.election_ms, o.heartbeat_ms);
    }
    /* What an earlier process wrote last may have failed to reach the disk and still be readable:
     * it must be durable before anything is acknowledged or built on it. */
    TRY(store_flush(o.log));
    struct disks *disks = NULL;
    TRY(disks_load(o.log, &disks));
    struct siblings *siblings = NULL;
    struct status *st = siblings_load(o.log, &siblings);
    if (st != NULL) {
        disks_destroy(disks);
        return st;
    }
    ASSERT(loop_index(o.loop) == 0);
    struct promises promises;
    st = promises_load(&o, &promises);
    if (st != NULL) {
        siblings_destroy(siblings);
        disks_destroy(disks);
        return st;
    }
    *out_host = host_create(o, siblings, disks, loop_random(o.loop) | 1);
    (*out_host)->promises = promises;
    return NULL;
}

struct group_host *group_host_create_beside(struct group_host *first,
                                            const struct group_host_options *own)
{
    struct group_host_options o = first->opt;
    o.loop = own->loop;
    o.state = own->state;
    o.link = own->link;
    ASSERT(loop_index(o.loop) != 0);
    struct group_host *h = host_create(o, first->siblings, first->disks, first->incarnation);
    h->promises.inherited_until_ns = first->promises.inherited_until_ns;
    h->chunk_bytes = first->chunk_bytes;
    h->on_fatal = first->on_fatal;
    h->on_fatal_ctx = first->on_fatal_ctx;
    return h;
}

void group_host_destroy(struct group_host *h)
{
    if (h == NULL) {
        return;
    }
    h->is_closing = true;
    h->opt.link->on_message = NULL;
    siblings_leave(h);
    timer_stop(&h->tick_timer);
    timer_stop(&h->behind.timer);
    timer_stop(&h->pressure.timer);
    loop_defer_cancel(&h->flush_task);
    LIST_FOREACH(it, &h->groups)
    {
        struct group *g = LIST_ITEM(it, struct group, link);
        g->is_closing = true;
        group_freeze(g);
    }
    worker_destroy(h->move_worker);
    worker_destroy(h->install_worker);
    worker_destroy(h->checkpoint_worker);
    h->install_worker = h->checkpoint_worker = NULL;
    log_store_destroy(h->log);
    h->log = NULL;
    loop_defer_cancel(&h->flush_task);
    struct list *item;
    while ((item = list_pop_front(&h->groups)) != NULL) {
        struct group *g = LIST_ITEM(item, struct group, link);
        checkpoint_stop(g);
        group_drained(g);
        group_stop_library(g);
        group_free(g);
    }
    HASH_CLEAR(hh, h->peers_by_id);
    while ((item = list_pop_front(&h->peers)) != NULL) {
        struct peer *p = LIST_ITEM(item, struct peer, link);
        buf_deinit(&p->outbox);
        mem_free(p);
    }
    metric_set_share(h->m_asleep, &h->asleep_share, 0);
    if (h->home == 0) {
        disks_destroy(h->disks);
        siblings_destroy(h->siblings);
    }
    store_batch_destroy(h->batch);
    buf_deinit(&h->item);
    mem_free(h->space.news);
    mem_free(h->wire_entries);
    mem_free(h->entries);
    mem_free(h->buckets);
    mem_free(h);
}

void host_fatal(struct group_host *h, struct status *st)
{
    if (h->on_fatal == NULL) {
        fatal("replication: %s%s%s", st->message, st->hint != NULL ? "; hint: " : "",
              st->hint != NULL ? st->hint : "");
    }
    h->on_fatal(h->on_fatal_ctx, st);
}

size_t group_host_list(struct group_host *h, uint64_t *out_ids, size_t max)
{
    return directory_list(siblings_directory(h), h->home, out_ids, max);
}

void host_applied_key(uint8_t out[24], size_t *out_len, uint64_t group_id)
{
    out[0] = 'r';
    set_u64(out + 1, group_id);
    out[9] = 'a';
    *out_len = 10;
}

/* ---- groups ---- */

static size_t bucket_of(const struct group_host *h, uint64_t id)
{
    return (size_t)((id * UINT64_C(0x9E3779B97F4A7C15)) >> 32) & (h->bucket_count - 1);
}

struct group *host_find(struct group_host *h, uint64_t group_id)
{
    struct group *g = h->buckets[bucket_of(h, group_id)];
    while (g != NULL && g->id != group_id) {
        g = g->hash_next;
    }
    return g;
}

static void buckets_grow(struct group_host *h)
{
    mem_free(h->buckets);
    h->bucket_count *= 2;
    h->buckets = mem_zalloc(h->bucket_count * sizeof(struct group *));
    LIST_FOREACH(it, &h->groups)
    {
        struct group *g = LIST_ITEM(it, struct group, link);
        size_t b = bucket_of(h, g->id);
        g->hash_next = h->buckets[b];
        h->buckets[b] = g;
    }
}

void host_add(struct group_host *h, struct group *g)
{
    size_t b = bucket_of(h, g->id);
    g->hash_next = h->buckets[b];
    h->buckets[b] = g;
    list_push_back(&h->groups, &g->link);
    list_push_back(&h->awake, &g->tick_link);
    if (++h->group_count > h->bucket_count) {
        buckets_grow(h);
    }
}

void host_remove(struct group_host *h, struct group *g)
{
    struct group **at = &h->buckets[bucket_of(h, g->id)];
    while (*at != g) {
        at = &(*at)->hash_next;
    }
    *at = g->hash_next;
    ASSERT(!g->is_quiet);
    list_unlink(&g->link);
    list_unlink(&g->tick_link);
    h->group_count--;
}

void host_schedule(struct group_host *h, struct group *g)
{
    if (g != NULL && !g->is_dirty) {
        g->is_dirty = true;
        list_push_back(&h->dirty, &g->dirty_link);
    }
    if (!h->is_closing) {
        loop_defer(h->loop, &h->flush_task);
    }
}

/* ---- sending ---- */

struct peer *host_peer(struct group_host *h, uint64_t node_id)
{
    struct peer *p = NULL;
    HASH_FIND(hh, h->peers_by_id, &node_id, sizeof(node_id), p);
    if (p == NULL) {
        p = MEM_NEW(struct peer);
        p->node_id = node_id;
        p->shared = siblings_peer(h, node_id);
        p->shared_ns = loop_now_ns(h->loop);
        list_head_init(&p->posted_link);
        list_push_back(&h->peers, &p->link);
        HASH_ADD(hh, h->peers_by_id, node_id, sizeof(p->node_id), p);
    }
    return p;
}

static void peer_flush(struct group_host *h, struct peer *p)
{
    if (p->outbox_items == 0) {
        return;
    }
    disks_seal(h, p->node_id, &p->outbox);
    if (!h->opt.link->send(h->opt.link, p->node_id, false, buf_slice(&p->outbox))) {
        p->is_full = true; /* Raft tolerates loss; encoding more for it would be a waste */
    } else {
        p->shared->sent_ns = loop_now_ns(h->loop);
    }
    p->sent_ns = loop_now_ns(h->loop);
    p->outbox_items = 0;
    buf_clear(&p->outbox);
}

void host_post_item(struct group_host *h, uint64_t node_id, struct slice item)
{
    struct peer *p = host_peer(h, node_id);
    if (p->is_full || h->is_closing) {
        return;
    }
    if (list_is_empty(&p->posted_link)) {
        list_push_back(&h->posted, &p->posted_link);
    }
    if (p->outbox_items > 0 && p->outbox.len + item.len > OUTBOX_BYTES_MAX) {
        peer_flush(h, p);
    }
    if (p->outbox_items == 0) {
        wire_start(&p->outbox, h->incarnation);
    }
    buf_put_slice(&p->outbox, item);
    p->outbox_items++;
    if (h->envelope_items_max != 0 && p->outbox_items >= h->envelope_items_max) {
        peer_flush(h, p);
    }
    host_schedule(h, NULL);
}

void host_post_bulk(struct group_host *h, uint64_t node_id, const struct wire_message *m)
{
    if (h->is_closing) {
        return;
    }
    buf_clear(&h->item);
    wire_start(&h->item, h->incarnation);
    wire_put(&h->item, m, NULL);
    disks_seal(h, node_id, &h->item);
    /* A lost chunk is sent again by the sender's clock. */
    (void)h->opt.link->send(h->opt.link, node_id, true, buf_slice(&h->item));
}

static void host_flush(struct task *t)
{
    struct group_host *h = CONTAINER_OF(t, struct group_host, flush_task);
    struct list *item;
    while ((item = list_pop_front(&h->dirty)) != NULL) {
        struct group *g = LIST_ITEM(item, struct group, dirty_link);
        g->is_dirty = false;
        propose_flush(g);
        ping_flush(g);
        commit_hint_flush(g);
        install_run_gets(g);
        checkpoint_nudge(g);
    }
    while ((item = list_pop_front(&h->posted)) != NULL) {
        struct peer *p = LIST_ITEM(item, struct peer, posted_link);
        peer_flush(h, p);
        p->is_full = false;
    }
}

/* ---- receiving ---- */

void host_heard(struct group_host *h, struct peer *p, uint64_t incarnation, uint64_t heard_ns)
{
    uint64_t now = loop_now_ns(h->loop), raft_ns = host_raft_ns(h);
    uint64_t age = now > heard_ns ? now - heard_ns : 0;
    p->heard_ns = heard_ns;
    p->heard_raft_ns = age < raft_ns - p->heard_raft_ns ? raft_ns - age : p->heard_raft_ns;
    if (p->incarnation != incarnation) {
        p->incarnation = incarnation;
        quiesce_wake_for_peer(h, p);
    }
}

/* Takes st. */
static void note_malformed(struct group_host *h, uint64_t from_node, struct status *st)
{
    metric_add(h->m_malformed, 1);
    LOGW("raft", "node %llu sent an invalid message: %s", (unsigned long long)from_node,
         st->message);
    status_free(st);
}

static void host_receive(void *ctx, uint64_t from_node, struct slice message)
{
    struct group_host *h = ctx;
    struct wire_reader wr;
    struct status *st = wire_open(&wr, message);
    if (st != NULL) {
        note_malformed(h, from_node, st);
        return;
    }
    struct peer *p = host_peer(h, from_node);
    if (disks_admit(h, from_node, &wr)) {
        p->shared->incarnation = wr.incarnation;
        p->shared->heard_ns = loop_now_ns(h->loop);
        host_take_items(h, from_node, &wr, true);
    }
}

void host_take_items(struct group_host *h, uint64_t from_node, struct wire_reader *items,
                     bool may_pass_on)
{
    struct peer *p = host_peer(h, from_node);
    struct wire_message m;
    bool more = true;
    struct status *st = NULL;
    host_heard(h, p, items->incarnation, loop_clock_ns(h->loop));
    for (;;) {
        if (may_pass_on) {
            siblings_pass_on(h, from_node, items);
        }
        st = wire_next(items, &m, &more);
        if (st != NULL || !more) {
            break;
        }
        if (m.kind == WIRE_BEHIND && m.pressure != 0) {
            pressure_receive(h, p, m.pressure);
        } else if (m.kind == WIRE_BEHIND) {
            pace_receive(h, from_node, m.is_behind);
        } else if (m.kind == WIRE_STILL) {
            quiesce_wake_for_loops(h, p, m.still_loops);
        }
        if (!wire_is_of_group(m.kind)) {
            continue;
        }
        p->shared_ns = loop_now_ns(h->loop);
        struct group *g = host_find(h, m.group);
        /* Replica ids are never reused (rule 21): what is for an earlier replica is not for us. */
        if (g != NULL && g->replica_id == m.to && !disks_hold(h->disks, g)) {
            deliver(g, from_node, &m);
        }
    }
    if (st != NULL) {
        note_malformed(h, from_node, st);
    }
}

/* ---- ticks ---- */

uint64_t host_raft_ns(struct group_host *h)
{
    uint64_t now = loop_now_ns(h->loop), tick = ms_to_ns(h->opt.heartbeat_ms) / 2;
    uint64_t passed = now - h->raft_seen_ns;
    h->raft_seen_ns = now;
    h->raft_ns += passed > 4 * tick ? tick : passed;
    return h->raft_ns;
}

void host_beat(struct group_host *h, uint64_t node_id)
{
    buf_clear(&h->item);
    wire_put(&h->item, &(struct wire_message){.kind = WIRE_BEAT}, NULL);
    host_post_item(h, node_id, buf_slice(&h->item));
}

static void send_beats(struct group_host *h)
{
    uint64_t now = loop_now_ns(h->loop);
    LIST_FOREACH(it, &h->peers)
    {
        struct peer *p = LIST_ITEM(it, struct peer, link);
        if (p->sleepers > 0) {
            p->shared_ns = now;
        }
        if (p->outbox_items == 0 && now - p->sent_ns >= ms_to_ns(h->opt.heartbeat_ms) &&
            p->shared->sent_ns + ms_to_ns(h->opt.heartbeat_ms) <= now &&
            now - p->shared_ns < ms_to_ns(PEER_UNSHARED_MS) &&
            h->opt.link->is_connected(h->opt.link, p->node_id)) {
            host_beat(h, p->node_id);
        }
    }
}

/* A machine that is reverted to a snapshot gets its old clock back, and may lack entries of groups that sleep. */
static void watch_clock(struct group_host *h)
{
    lease_guard_compare_clocks(h->loop);
    bool distrusted = h->distrusts_clock;
    h->distrusts_clock = lease_guard_distrusts_clock(h->loop);
    if (h->distrusts_clock && !distrusted) {
        quiesce_wake_followers(h);
    }
}

static void host_tick(struct timer *t)
{
    struct group_host *h = CONTAINER_OF(t, struct group_host, tick_timer);
    timer_start(h->loop, t, ms_to_ns(h->opt.heartbeat_ms) / 2);
    host_raft_ns(h);
    watch_clock(h);
    quiesce_tick_sleepers(h);
    uint64_t log_bytes = 0, trailing_bytes = 0;
    LIST_FOREACH_SAFE(it, next, &h->awake) /* a tick takes no other group off the list */
    {
        struct group *g = LIST_ITEM(it, struct group, tick_link);
        quiesce_tick(g);
        if (!g->is_quiet) {
            group_tick(g);
            log_bytes += g->log_bytes;
            trailing_bytes += g->trailing_bytes;
        }
    }
    h->log_bytes = log_bytes + h->asleep.log_bytes;
    h->trailing_bytes = trailing_bytes + h->asleep.trailing_bytes;
    metric_set_share(h->m_asleep, &h->asleep_share, (int64_t)h->asleep.count);
    siblings_tick(h);
    checkpoint_tick(h);
    damage_tick_host(h);
    pressure_tick(h);
    promises_tick(&h->opt, &h->promises);
    send_beats(h);
}
