/* See sched_index.h. */
#include "sched_index.h"

#include "base/check.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "base/turn.h"
#include "keys.h"
#include "locality.h"
#include "members/disks.h"
#include "members/rejoin.h"
#include "metadata/replica_check.h"
#include "place.h"
#include "rules.h"

#include <stdlib.h>

#define SHARDS_PER_TURN_CHECK 32u
#define BELIEVED_MS 3000u /* until heartbeats have told of a new leader */
#define PASS_MS_MAX 2000u /* a report says nothing of a longer time */

#define PAIR_BYTES 16

struct sched_peers {
    uint8_t nodes[PAIR_BYTES];
    uint32_t shards;
    UT_hash_handle hh;
};

/* ---- entries ---- */

struct sched_shard *sched_shard_get(struct meta_sched *m, uint64_t shard_id)
{
    struct sched_shard *ss = NULL;
    HASH_FIND(hh, m->shards, &shard_id, sizeof(shard_id), ss);
    if (ss == NULL) {
        ss = MEM_NEW(struct sched_shard);
        ss->shard_id = shard_id;
        ss->weight = 1;
        list_head_init(&ss->due_link);
        for (size_t i = 0; i < SCHED_WORK_KINDS; i++) {
            list_head_init(&ss->backlog_links[i]);
        }
        HASH_ADD(hh, m->shards, shard_id, sizeof(ss->shard_id), ss);
    }
    ss->is_gone = false;
    return ss;
}

struct sched_node_state *sched_node_get(struct meta_sched *m, uint64_t node_id)
{
    struct sched_node_state *n = NULL;
    HASH_FIND(hh, m->nodes, &node_id, sizeof(node_id), n);
    if (n == NULL) {
        n = MEM_NEW(struct sched_node_state);
        n->node_id = node_id;
        HASH_ADD(hh, m->nodes, node_id, sizeof(n->node_id), n);
    }
    return n;
}

static struct sched_shard *shard_under(const struct meta_sched *m, struct slice map_key)
{
    struct sched_shard *ss = NULL;
    HASH_FIND(by_key, m->shards_by_key, map_key.data, map_key.len, ss);
    return ss;
}

struct sched_shard *sched_shard_at(struct meta_sched *m, struct slice key)
{
    SCOPED_BUF(map_key);
    sched_index_sync(m);
    meta_key_shard(&map_key, key);
    const struct omap_entry *e = omap_floor(&m->server->fsm.map, buf_slice(&map_key));
    return e != NULL ? shard_under(m, omap_entry_key(e)) : NULL;
}

const Sherd__V1__ReplicaStatus *sched_report_of(struct meta_sched *m, const struct sched_shard *ss,
                                                uint64_t node_id)
{
    return meta_node_replica(meta_node_seen(m->server, node_id), ss->shard_id);
}

/* ---- the counts of nodes ---- */

static void pair_key(uint8_t out[PAIR_BYTES], uint64_t a, uint64_t b)
{
    set_u64(out, a < b ? a : b);
    set_u64(out + 8, a < b ? b : a);
}

static struct sched_peers *find_peers(const struct meta_sched *m, uint64_t a, uint64_t b)
{
    uint8_t nodes[PAIR_BYTES] = {0};
    pair_key(nodes, a, b);
    struct sched_peers *p = NULL;
    HASH_FIND(hh, m->peers, nodes, sizeof(nodes), p);
    return p;
}

bool sched_are_peers(const struct meta_sched *m, uint64_t a, uint64_t b)
{
    const struct sched_peers *p = find_peers(m, a, b);
    return p != NULL && p->shards > 0;
}

static void count_pair(struct meta_sched *m, uint64_t a, uint64_t b, int sign)
{
    struct sched_peers *p = find_peers(m, a, b);
    if (p == NULL) {
        p = MEM_NEW(struct sched_peers);
        pair_key(p->nodes, a, b);
        HASH_ADD(hh, m->peers, nodes, sizeof(p->nodes), p);
    }
    p->shards += (uint32_t)sign;
    if (p->shards == (sign > 0 ? 1u : 0u)) {
        sched_node_get(m, a)->peers += sign;
        sched_node_get(m, b)->peers += sign;
    }
}

static void count_peers(struct meta_sched *m, const Sherd__V1__ShardDesc *d, int sign)
{
    for (size_t i = 0; i < d->n_replicas; i++) {
        for (size_t k = 0; k < i; k++) {
            count_pair(m, d->replicas[i]->node_id, d->replicas[k]->node_id, sign);
        }
    }
}

/* Adds the shard to the counts of its nodes, or takes it out of them. */
static void count_shard(struct meta_sched *m, const struct sched_shard *ss, int sign)
{
    const Sherd__V1__ShardDesc *d = ss->desc;
    if (d == NULL) {
        return;
    }
    int64_t weight = sign * (int64_t)ss->weight;
    for (size_t i = 0; i < d->n_replicas; i++) {
        struct sched_node_state *n = sched_node_get(m, d->replicas[i]->node_id);
        n->replicas += sign;
        n->planned += n->node_id != ss->move.from ? weight : 0;
    }
    if (ss->move.to != 0) {
        struct sched_node_state *to = sched_node_get(m, ss->move.to);
        to->planned += sched_has_replica(d, to->node_id) ? 0 : weight;
        to->moves_in += sign;
        to->bytes_in += sign * (int64_t)ss->move_bytes;
        sched_node_get(m, ss->move.from)->moves_out += sign;
        m->moves += sign;
    }
    uint64_t leader = ss->lead_to != 0 ? ss->lead_to : ss->leader_node;
    if (leader != 0) {
        /* The first bucket of a table lies in a gathered shard, and counts like the other buckets. */
        bool is_counted = !ss->is_gathered || d->range->end.len == SCHED_BUCKET_KEY_BYTES;
        sched_node_get(m, leader)->leaders += is_counted ? sign : 0;
        sched_node_get(m, leader)->gathered += ss->is_gathered ? sign : 0;
    }
}

static void put_leader(struct meta_sched *m, struct sched_shard *ss, uint64_t node_id)
{
    if (ss->leader_node != node_id) {
        count_shard(m, ss, -1);
        ss->leader_node = node_id;
        count_shard(m, ss, 1);
    }
}

void sched_set_leader(struct meta_sched *m, struct sched_shard *ss, uint64_t node_id)
{
    if (ss->leader_node != node_id) {
        put_leader(m, ss, node_id);
        ss->believed_until_ns =
            node_id != 0 ? loop_now_ns(m->server->loop) + ms_to_ns(BELIEVED_MS) : 0;
        sched_mark(m, ss);
    }
}

void sched_set_lead_to(struct meta_sched *m, struct sched_shard *ss, uint64_t node_id)
{
    count_shard(m, ss, -1);
    ss->lead_to = node_id;
    count_shard(m, ss, 1);
}

void sched_set_move(struct meta_sched *m, struct sched_shard *ss, struct shard_wish move)
{
    count_shard(m, ss, -1);
    ss->move = move;
    ss->move_bytes = ss->bytes;
    count_shard(m, ss, 1);
}

void sched_set_gathered(struct meta_sched *m, struct sched_shard *ss, bool is_gathered)
{
    if (ss->is_gathered != is_gathered) {
        count_shard(m, ss, -1);
        ss->is_gathered = is_gathered;
        count_shard(m, ss, 1);
    }
}

void sched_set_weight(struct meta_sched *m, struct sched_shard *ss, uint32_t weight)
{
    count_shard(m, ss, -1);
    ss->weight = weight;
    count_shard(m, ss, 1);
}

/* ---- following the key space ---- */

void sched_mark(struct meta_sched *m, struct sched_shard *ss)
{
    if (list_is_empty(&ss->due_link)) {
        list_push_back(&m->due, &ss->due_link);
    }
}

void sched_mark_all(struct meta_sched *m)
{
    m->are_all_due = true;
}

void meta_sched_note_report(struct meta_sched *m, uint64_t shard_id)
{
    sched_mark(m, sched_shard_get(m, shard_id));
}

static void drop_desc(struct meta_sched *m, struct sched_shard *ss)
{
    if (ss == NULL || ss->desc == NULL) {
        return;
    }
    count_shard(m, ss, -1);
    count_peers(m, ss->desc, -1);
    HASH_DELETE(by_key, m->shards_by_key, ss);
    buf_put(&m->retired, &ss->desc, sizeof(ss->desc)); /* the view may still point at it */
    omap_entry_unref(ss->entry);
    ss->entry = NULL;
    ss->desc = NULL;
    sched_mark(m, ss);
}

static bool take_entry(void *ctx, struct omap_entry *e)
{
    struct meta_sched *m = ctx;
    struct slice key = omap_entry_key(e), value = omap_entry_value(e);
    struct sched_shard *was = shard_under(m, key);
    if (was != NULL && was->entry == e) {
        return true;
    }
    drop_desc(m, was);
    Sherd__V1__ShardDesc *d = sherd__v1__shard_desc__unpack(NULL, value.len, value.data);
    if (d == NULL || d->range == NULL) {
        LOGE("scheduler", "a descriptor in the shard map is damaged");
        sherd__v1__shard_desc__free_unpacked(d, NULL);
        return true;
    }
    struct sched_shard *ss = sched_shard_get(m, d->shard_id);
    drop_desc(m, ss); /* a rescue may have given it another start */
    ss->desc = d;
    ss->entry = omap_entry_ref(e);
    ss->desc_ns = loop_now_ns(m->server->loop);
    HASH_ADD_KEYPTR(by_key, m->shards_by_key, key.data, key.len, ss);
    count_shard(m, ss, 1);
    count_peers(m, d, 1);
    sched_mark(m, ss);
    return true;
}

static void take_change(struct meta_sched *m, struct slice key)
{
    size_t diverged_len = strlen(META_PREFIX_DIVERGED);
    if (meta_key_has(key, META_PREFIX_SHARD)) {
        struct omap_entry *e = omap_get(&m->server->fsm.map, key);
        if (e != NULL) {
            take_entry(m, e);
        } else {
            drop_desc(m, shard_under(m, key));
        }
    } else if (meta_key_has(key, META_PREFIX_WISH)) {
        sched_mark(m, sched_shard_get(m, meta_key_id(key, META_PREFIX_WISH)));
    } else if (meta_key_has(key, META_PREFIX_DIVERGED) && key.len >= diverged_len + 8) {
        sched_mark(m, sched_shard_get(m, get_u64(key.data + diverged_len)));
    } else if (meta_key_has(key, META_PREFIX_NODE) || meta_key_has(key, META_PREFIX_SETTING)) {
        sched_mark_all(m);
    }
}

static void take_everything(struct meta_sched *m)
{
    const struct omap *map = &m->server->fsm.map;
    for (struct sched_shard *ss = m->shards; ss != NULL; ss = ss->hh.next) {
        if (ss->entry != NULL && omap_get(map, omap_entry_key(ss->entry)) == NULL) {
            drop_desc(m, ss);
        }
    }
    omap_scan_prefix(map, slice_str(META_PREFIX_SHARD), take_entry, m);
    sched_mark_all(m);
}

void sched_index_sync(struct meta_sched *m)
{
    const struct meta_fsm *fsm = &m->server->fsm;
    if (m->index_revision == fsm->visible) {
        return;
    }
    if (m->index_revision == 0 || m->index_revision < fsm->ring_floor) {
        take_everything(m);
    } else {
        for (size_t i = fsm->ring_count; i-- > 0;) {
            const struct omap_entry *e = meta_ring_at(fsm, i)->entry;
            if (e->mod_revision <= m->index_revision) {
                break;
            }
            take_change(m, omap_entry_key(e));
        }
    }
    m->index_revision = fsm->visible;
}

static void free_retired(struct meta_sched *m)
{
    for (size_t at = 0; at < m->retired.len; at += sizeof(Sherd__V1__ShardDesc *)) {
        Sherd__V1__ShardDesc *d = NULL;
        memcpy(&d, m->retired.data + at, sizeof(d));
        sherd__v1__shard_desc__free_unpacked(d, NULL);
    }
    buf_clear(&m->retired);
}

static bool list_shard(void *ctx, struct omap_entry *e)
{
    struct meta_sched *m = ctx;
    const struct sched_shard *ss = shard_under(m, omap_entry_key(e));
    if (ss != NULL) {
        m->view->shards[m->view->shard_count++] = ss->desc;
    }
    return true;
}

void sched_view_refresh(struct meta_sched *m)
{
    const struct meta_fsm *fsm = &m->server->fsm;
    sched_index_sync(m);
    if (m->view != NULL && m->view->generation == fsm->shard_generation) {
        return;
    }
    sched_view_destroy(m->view);
    free_retired(m);
    struct sched_view *v = m->view = sched_view_of_nodes(&fsm->map);
    v->generation = fsm->shard_generation;
    v->shards =
        ARENA_ARRAY(v->arena, Sherd__V1__ShardDesc *, HASH_CNT(by_key, m->shards_by_key) + 1);
    omap_scan_prefix(&fsm->map, slice_str(META_PREFIX_SHARD), list_shard, m);
    for (size_t i = 0; i < v->node_count; i++) {
        v->replica_counts[i] = (size_t)sched_node_get(m, v->nodes[i]->address->node_id)->replicas;
    }
}

void sched_index_init(struct meta_sched *m)
{
    list_head_init(&m->due);
    sched_view_refresh(m);
}

static void shard_free(struct sched_shard *ss)
{
    buf_deinit(&ss->heat.hot_key);
    mem_free(ss);
}

void sched_index_deinit(struct meta_sched *m)
{
    for (struct sched_shard *ss = m->shards; ss != NULL; ss = ss->hh.next) {
        drop_desc(m, ss);
    }
    free_retired(m);
    buf_deinit(&m->retired);
    sched_view_destroy(m->view);
    mem_free(m->batch);
    struct sched_shard *ss = m->shards;
    HASH_CLEAR(hh, m->shards);
    while (ss != NULL) {
        struct sched_shard *next = ss->hh.next;
        shard_free(ss);
        ss = next;
    }
    struct sched_node_state *n = m->nodes;
    HASH_CLEAR(hh, m->nodes);
    while (n != NULL) {
        struct sched_node_state *next = n->hh.next;
        mem_free(n);
        n = next;
    }
    struct sched_peers *p = m->peers;
    HASH_CLEAR(hh, m->peers);
    while (p != NULL) {
        struct sched_peers *next = p->hh.next;
        mem_free(p);
        p = next;
    }
}

/* ---- a pass ---- */

/* What the nodes are fit for changes with time alone. */
static void note_nodes(struct meta_sched *m)
{
    m->good_nodes = 0;
    for (size_t i = 0; i < m->view->node_count; i++) {
        uint64_t id = m->view->nodes[i]->address->node_id;
        struct sched_node_state *n = sched_node_get(m, id);
        m->good_nodes += place_node_is_good(m, id);
        unsigned fitness =
            (meta_node_alive(m->server, id) ? 1u : 0u) | (place_node_is_good(m, id) ? 2u : 0u) |
            (place_node_is_ready(m, id) ? 4u : 0u) | (place_node_is_spared(m, id) ? 8u : 0u) |
            (meta_disk_is_suspect(m->server, id) ? 16u : 0u) |
            (meta_node_rejoins(m->server, m->view->nodes[i]) ? 32u : 0u);
        if (n->fitness != fitness) {
            n->fitness = fitness;
            sched_mark_all(m);
        }
    }
    if (m->rules_version != rules_version(m)) {
        m->rules_version = rules_version(m);
        m->are_all_due = true;
    }
}

static int compare_ids(const void *x, const void *y)
{
    uint64_t a = (*(struct sched_shard *const *)x)->shard_id;
    uint64_t b = (*(struct sched_shard *const *)y)->shard_id;
    return (a > b) - (a < b);
}

static void make_batch(struct meta_sched *m)
{
    const struct sched_view *v = m->view;
    size_t swept = m->are_all_due || v->shard_count < SCHED_SWEEP ? v->shard_count : SCHED_SWEEP;
    m->are_all_due = false;
    for (size_t i = 0; i < swept; i++) {
        m->sweep_at = (m->sweep_at + 1) % v->shard_count;
        sched_mark(m, sched_shard_get(m, v->shards[m->sweep_at]->shard_id));
    }
    size_t count = 0;
    LIST_FOREACH(it, &m->due)
    {
        count++;
    }
    m->batch = mem_realloc(m->batch, (count + 1) * sizeof(*m->batch));
    for (m->batch_count = 0; m->batch_count < count; m->batch_count++) {
        m->batch[m->batch_count] = LIST_ITEM(list_pop_front(&m->due), struct sched_shard, due_link);
    }
    qsort(m->batch, count, sizeof(*m->batch),
          compare_ids); /* decisions do not depend on who is first */
}

static bool is_unused(const struct sched_shard *ss)
{
    bool is_listed = !list_is_empty(&ss->due_link);
    for (size_t i = 0; i < SCHED_WORK_KINDS; i++) {
        is_listed |= !list_is_empty(&ss->backlog_links[i]);
    }
    return ss->desc == NULL && ss->shard_id != META_GROUP_ID && !ss->is_busy && !is_listed &&
           !ss->sums.is_told;
}

/* Frees the entries of shards that have left the map. The batch must be empty. */
static void sweep_gone_shards(struct meta_sched *m)
{
    enum { SWEEP_EACH_MS = 10000 };
    uint64_t now = loop_now_ns(m->server->loop);
    if (HASH_COUNT(m->shards) <= HASH_CNT(by_key, m->shards_by_key) + 1 ||
        now - m->gone_swept_ns < ms_to_ns(SWEEP_EACH_MS)) {
        return;
    }
    m->gone_swept_ns = now;
    for (struct sched_shard *ss = m->shards, *next = NULL; ss != NULL; ss = next) {
        next = ss->hh.next;
        bool was_gone = ss->is_gone;
        ss->is_gone = is_unused(ss);
        if (was_gone && ss->is_gone) {
            HASH_DEL(m->shards, ss);
            shard_free(ss);
        }
    }
}

static void take_leader_report(struct meta_sched *m, struct sched_shard *ss,
                               const Sherd__V1__ReplicaStatus *r)
{
    ss->leader_term = r->term;
    ss->bytes = r->bytes;
    ss->report_last = r->last;
    if (ss->written_ns == 0 || r->newest_commit > ss->newest_commit) {
        ss->newest_commit = r->newest_commit;
        ss->written_ns = loop_now_ns(m->server->loop);
    }
    ss->load = (struct follow_load){r->request_rate, r->write_rate,    r->caller_node,
                                    r->caller_rate,  r->busiest_table, r->has_costly_txn != 0};
}

static void read_reports(struct meta_sched *m, struct sched_shard *ss)
{
    const Sherd__V1__ReplicaStatus *newest = NULL;
    uint64_t leader = 0;
    for (size_t i = 0; i < ss->desc->n_replicas; i++) {
        uint64_t node_id = ss->desc->replicas[i]->node_id;
        const Sherd__V1__ReplicaStatus *r = sched_report_of(m, ss, node_id);
        if (r != NULL && (r->role == GROUP_LEADER || r->role == GROUP_LEADER_READY) &&
            meta_node_alive(m->server, node_id) && (newest == NULL || r->term > newest->term)) {
            newest = r;
            leader = node_id;
        }
    }
    bool is_news = newest != NULL && (newest->term > ss->leader_term || leader == ss->leader_node);
    if (!is_news && loop_now_ns(m->server->loop) < ss->believed_until_ns) {
        sched_mark(m, ss);
        return;
    }
    ss->believed_until_ns = 0;
    put_leader(m, ss, leader);
    if (newest != NULL) {
        take_leader_report(m, ss, newest);
    } else {
        ss->load = (struct follow_load){0};
    }
}

struct status *sched_each(struct fiber *f, struct meta_sched *m,
                          void (*fn)(struct meta_sched *m, struct sched_shard *ss))
{
    for (size_t i = 0; i < m->batch_count; i++) {
        if (i % SHARDS_PER_TURN_CHECK == SHARDS_PER_TURN_CHECK - 1) {
            TRY(turn_share(f));
            TRY(sched_check(f, m));
        }
        if (m->batch[i]->desc != NULL) {
            fn(m, m->batch[i]);
        }
    }
    return NULL;
}

struct status *sched_begin_pass(struct fiber *f, struct meta_sched *m)
{
    uint64_t now_ns = loop_now_ns(m->server->loop), elapsed_ms = (now_ns - m->pass_ns) / 1000000;
    m->elapsed_ms = elapsed_ms < PASS_MS_MAX ? elapsed_ms : PASS_MS_MAX;
    m->pass_ns = now_ns;
    m->pass++;
    note_nodes(m);
    m->batch_count = 0;
    sweep_gone_shards(m);
    make_batch(m);
    return sched_each(f, m, read_reports);
}
