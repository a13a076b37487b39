/* See ranges.h. */
#include "ranges.h"

#include "catalog/table.h"
#include "router_internal.h"

#define CALLS_AT_ONCE 32 /* to different shards */

struct shard_part { /* what a range has in one shard, by the map */
    uint64_t shard_id;
    struct slice start, end;
};

struct shard_parts {
    struct arena *a;
    const struct key_span *range;
    struct shard_part *items;
    size_t count, cap;
};

static bool collect(void *ctx, const struct shard_info *s)
{
    struct shard_parts *l = ctx;
    const struct key_span *r = l->range;
    if (l->count == l->cap) {
        size_t cap = l->cap == 0 ? 16 : l->cap * 2;
        l->items = arena_grow(l->a, l->items, l->cap * sizeof(*l->items), cap * sizeof(*l->items));
        l->cap = cap;
    }
    bool is_cut = s->end.len != 0 && slice_cmp(s->end, r->end) < 0;
    struct shard_part *x = &l->items[l->count++];
    x->shard_id = s->shard_id;
    x->start = arena_copy(l->a, slice_cmp(s->start, r->start) > 0 ? s->start : r->start);
    x->end = arena_copy(l->a, is_cut ? s->end : r->end);
    return true;
}

static struct shard_parts shards_of(const struct range_caller *d, const struct key_span *ranges,
                                    int n)
{
    struct shard_parts l = {.a = d->a};
    for (int i = 0; i < n; i++) {
        l.range = &ranges[i];
        shard_map_scan(d->router->meta, ranges[i].start, ranges[i].end, collect, &l);
    }
    return l;
}

static void fill_range(Sherd__V1__KeyRange *out, const struct shard_part *x)
{
    sherd__v1__key_range__init(out);
    out->start = (ProtobufCBinaryData){x->start.len, (uint8_t *)(uintptr_t)x->start.data};
    out->end = (ProtobufCBinaryData){x->end.len, (uint8_t *)(uintptr_t)x->end.data};
}

/* The same request to each of the shards, many at a time: each is an entry in a log of its own. */
struct part_calls {
    const struct range_caller *d;
    struct shard_parts parts;
    struct status *(*call)(struct fiber *f, struct part_calls *c, const struct shard_part *x);
    uint32_t table_id; /* of a fence */
    uint64_t version;
    uint64_t watermark; /* of a wipe or a vacuum */
    bool is_full;
    Sherd__V1__VacuumReply *sum;
    Sherd__V1__TxnId *own;
    size_t next;
    struct status *st; /* the first error: what has not begun does not begin */
};

static void call_next(struct fiber *f, void *arg)
{
    struct part_calls *c = arg;
    while (c->st == NULL && c->next < c->parts.count) {
        struct status *st = c->call(f, c, &c->parts.items[c->next++]);
        if (c->st == NULL) {
            c->st = st;
        } else {
            status_free(st);
        }
    }
}

static struct status *call_parts(struct part_calls *c)
{
    struct fan fan;
    fan_init(&fan);
    for (size_t i = 1; i < c->parts.count && i < CALLS_AT_ONCE; i++) {
        fan_spawn(c->d->f, &fan, FIBER_STACK_SMALL, call_next, c);
    }
    call_next(c->d->f, c);
    fan_wait(c->d->f, &fan);
    return c->st;
}

/* A shard that was split says MOVED for what is not its own any more: then all over again by a
 * newer map. */
static struct status *call_ranges(struct part_calls *c, const struct key_span *ranges, int n)
{
    struct reroute moved = {0};
    for (;;) {
        c->parts = shards_of(c->d, ranges, n);
        c->next = 0;
        if (c->sum != NULL) {
            c->sum->kept_bytes = 0; /* All shards report theirs again. */
        }
        c->st = NULL;
        struct status *st = call_parts(c);
        if (!status_is(st, STATUS_MOVED)) {
            return st;
        }
        status_free(st);
        TRY(reroute(c->d->f, c->d->router, &moved));
    }
}

static struct status *call_fence(struct fiber *f, struct part_calls *c, const struct shard_part *x)
{
    Sherd__V1__KeyRange range;
    Sherd__V1__FenceRequest q = SHERD__V1__FENCE_REQUEST__INIT;
    void *reply;
    fill_range(&range, x);
    q.shard_id = x->shard_id;
    q.table_id = c->table_id;
    q.version = c->version;
    q.txn = c->own;
    q.only_writes = c->d->only_writes;
    q.range = &range;
    return shard_call(f, c->d->router, q.shard_id, RPC_SHARD_FENCE, &q, true, c->d->a, &reply,
                      NULL);
}

struct status *ranges_fence(const struct range_caller *d, uint32_t table_id, uint64_t version,
                            Sherd__V1__TxnId *own, const struct key_span *ranges, int n)
{
    struct part_calls c = {
        .d = d, .call = call_fence, .table_id = table_id, .version = version, .own = own};
    return call_ranges(&c, ranges, n);
}

static struct status *call_wipe(struct fiber *f, struct part_calls *c, const struct shard_part *x)
{
    Sherd__V1__KeyRange range, *list[1] = {&range};
    Sherd__V1__WipeRequest q = SHERD__V1__WIPE_REQUEST__INIT;
    void *reply;
    fill_range(&range, x);
    q.shard_id = x->shard_id;
    q.n_ranges = 1;
    q.ranges = list;
    q.watermark = c->watermark;
    return shard_call(f, c->d->router, q.shard_id, RPC_SHARD_WIPE, &q, true, c->d->a, &reply, NULL);
}

struct status *ranges_wipe(const struct range_caller *d, const struct key_span *ranges, int n)
{
    struct part_calls c = {.d = d, .call = call_wipe};
    return call_ranges(&c, ranges, n);
}

struct status *ranges_wipe_history(const struct range_caller *d, const struct key_span *range,
                                   uint64_t watermark)
{
    struct part_calls c = {.d = d, .call = call_wipe, .watermark = watermark};
    return call_ranges(&c, range, 1);
}

static struct status *call_vacuum(struct fiber *f, struct part_calls *c, const struct shard_part *x)
{
    Sherd__V1__KeyRange range;
    Sherd__V1__VacuumRequest q = SHERD__V1__VACUUM_REQUEST__INIT;
    Sherd__V1__VacuumReply *reply = NULL;
    fill_range(&range, x);
    q.shard_id = x->shard_id;
    q.range = &range;
    q.watermark = c->watermark;
    q.is_full = c->is_full;
    TRY(shard_call(f, c->d->router, q.shard_id, RPC_SHARD_VACUUM, &q, true, c->d->a,
                   (void **)&reply, NULL));
    c->sum->removed_versions += reply->removed_versions;
    c->sum->freed_bytes += reply->freed_bytes;
    c->sum->kept_bytes += reply->kept_bytes;
    return NULL;
}

struct status *ranges_vacuum(const struct range_caller *d, const struct key_span *ranges, int n,
                             uint64_t watermark, bool is_full, Sherd__V1__VacuumReply *sum)
{
    struct part_calls c = {
        .d = d, .call = call_vacuum, .watermark = watermark, .is_full = is_full, .sum = sum};
    return call_ranges(&c, ranges, n);
}

struct status *ranges_fence_table(const struct range_caller *d, const Sherd__V1__TableDesc *t,
                                  uint64_t version, Sherd__V1__TxnId *own)
{
    if (t == NULL) {
        return NULL; /* A table that was dropped is fenced for ever. */
    }
    int n;
    const struct key_span *ranges = table_ranges(d->a, t, &n);
    return ranges_fence(d, t->id, version, own, ranges, n);
}
