/* See branch_spans.h. */
#include "branch_spans.h"

#include "catalog/table.h"
#include "sql/layer.h"

#include "base/turn.h"

#include <stdlib.h>

Sherd__V1__IndexPlace *index_place_of(struct arena *a, const Sherd__V1__TableDesc *t,
                                      const Sherd__V1__IndexDesc *ix)
{
    Sherd__V1__IndexPlace *place = ARENA_NEW(a, Sherd__V1__IndexPlace);
    sherd__v1__index_place__init(place);
    place->table_id = t->id;
    place->index_id = ix->index_id;
    place->buckets = index_buckets(t, ix);
    if (index_is_colocated(t, ix)) {
        place->home_table_id = (uint32_t)(table_home(t) >> 32U);
        place->home_index_id = (uint32_t)table_home(t);
    }
    return place;
}

static struct status *add_span(struct span_set *set, struct owned_span span)
{
    TRY(ARENA_ROOM(set->a, set));
    set->v[set->n++] = span;
    return NULL;
}

struct status *span_set_add(struct span_set *set, const Sherd__V1__IndexPlace *index, size_t owner)
{
    struct index_place place = INDEX_PLACE_OF(index);
    for (uint32_t i = 0; i < index_place_span_count(&place); i++) {
        struct index_span *span = ARENA_NEW(set->a, struct index_span);
        index_place_span(&place, i, span);
        TRY(add_span(set,
                     (struct owned_span){index_span_start(span), index_span_end(span), owner}));
    }
    return NULL;
}

enum { SPANS_PER_VISIT = 1024 }; /* This bounds a request, and its log entry. */

struct visiting {
    span_visit visit;
    void *ctx;
    struct shard_spans *v;
    int n, cap, next;
    struct span_set moved;
    struct status *error;
};

static int by_start(const void *x, const void *y)
{
    return slice_cmp(((const struct owned_span *)x)->start, ((const struct owned_span *)y)->start);
}

static struct status *divide_among_shards(struct router *r, const struct span_set *set,
                                          struct visiting *x)
{
    struct span_set parts = {.a = set->a};
    qsort(set->v, (size_t)set->n, sizeof(*set->v), by_start);
    for (int i = 0; i < set->n; i++) {
        for (struct owned_span rest = set->v[i]; slice_cmp(rest.start, rest.end) < 0;) {
            const struct shard_info *shard = shard_map_find(r->meta, rest.start);
            if (shard == NULL) {
                return status_new(UNAVAILABLE, "the shard map is not known yet");
            }
            struct owned_span part = rest;
            if (shard->end.len > 0 && slice_cmp(shard->end, rest.end) < 0) {
                part.end = arena_copy(set->a, shard->end);
            }
            rest.start = part.end;
            TRY(add_span(&parts, part));
            if (x->n == 0 || x->v[x->n - 1].shard_id != shard->shard_id ||
                x->v[x->n - 1].count == SPANS_PER_VISIT) {
                TRY(ARENA_ROOM(set->a, x));
                x->v[x->n++] = (struct shard_spans){r, set->a, shard->shard_id, NULL, 0};
            }
            x->v[x->n - 1].count++;
        }
    }
    for (int i = 0; i < x->n; i++) {
        x->v[i].v = i == 0 ? parts.v : x->v[i - 1].v + x->v[i - 1].count;
    }
    return NULL;
}

static void visit_shards(struct fiber *f, void *arg)
{
    struct visiting *x = arg;
    while (x->error == NULL && x->next < x->n) {
        struct shard_spans *spans = &x->v[x->next++];
        struct status *st = turn_share(f);
        st = st != NULL ? st : x->visit(f, x->ctx, spans);
        if (!status_is(st, STATUS_MOVED)) {
            keep_first(&x->error, st);
            continue;
        }
        status_free(st);
        for (size_t i = 0; i < spans->count; i++) {
            keep_first(&x->error, add_span(&x->moved, spans->v[i]));
        }
    }
}

struct status *span_set_visit(struct fiber *f, struct router *r, const struct span_set *set,
                              size_t at_once, span_visit visit, void *ctx)
{
    struct reroute moved = {0};
    for (struct span_set left = *set; left.n > 0;) {
        struct visiting x = {.visit = visit, .ctx = ctx, .moved.a = set->a};
        TRY(divide_among_shards(r, &left, &x));
        run_lanes(f, (size_t)x.n < at_once ? (size_t)x.n : at_once, visit_shards, &x);
        TRY(x.error);
        left = x.moved;
        TRY(left.n > 0 ? reroute(f, r, &moved) : NULL);
    }
    return NULL;
}

struct status *shard_spans_set_bases(struct fiber *f, const struct shard_spans *spans,
                                     Sherd__V1__SetBasesRequest q)
{
    SCOPED_ARENA(a);
    Sherd__V1__KeyRange range = SHERD__V1__KEY_RANGE__INIT;
    void *reply = NULL;
    range.start = pb_bytes(spans->v[0].start);
    range.end = pb_bytes(spans->v[spans->count - 1].end);
    q.shard_id = spans->shard_id;
    q.range = &range;
    return shard_call(f, spans->router, q.shard_id, RPC_SHARD_SET_BASES, &q, true, a, &reply, NULL);
}

struct status *shard_spans_read(struct fiber *f, struct shard_spans *spans, uint64_t ts,
                                uint32_t span_bytes, struct arena *a,
                                Sherd__V1__LayerReadReply **out)
{
    Sherd__V1__LayerReadRequest q = SHERD__V1__LAYER_READ_REQUEST__INIT;
    q.shard_id = spans->shard_id;
    q.ts = ts;
    q.is_estimate = span_bytes == SPAN_BYTES_PINNED;
    q.span_bytes = q.is_estimate ? 0 : span_bytes;
    q.spans = ARENA_ARRAY(a, Sherd__V1__KeyRange *, spans->count);
    for (; q.n_spans < spans->count; q.n_spans++) {
        Sherd__V1__KeyRange *range = q.spans[q.n_spans] = ARENA_NEW(a, Sherd__V1__KeyRange);
        sherd__v1__key_range__init(range);
        range->start = pb_bytes(spans->v[q.n_spans].start);
        range->end = pb_bytes(spans->v[q.n_spans].end);
    }
    TRY(shard_call(f, spans->router, q.shard_id, RPC_SHARD_LAYER_READ, &q, true, a, (void **)out,
                   NULL));
    const Sherd__V1__LayerReadReply *reply = *out;
    if (reply->done > spans->count || (span_bytes != 0 && reply->n_sizes != reply->done)) {
        return status_new(CORRUPT, "a shard has answered for keys that were not asked for");
    }
    spans->v += reply->done;
    spans->count -= reply->done;
    if (spans->count > 0 && reply->resume.len > 0) {
        spans->v->start = arena_copy(spans->a, pb_slice(reply->resume));
    }
    return NULL;
}

static struct status *compare_base(struct fiber *f, void *ctx, struct shard_spans *spans)
{
    Sherd__V1__Base *base = ctx;
    Sherd__V1__SetBasesRequest q = SHERD__V1__SET_BASES_REQUEST__INIT;
    q.bases = &base;
    q.n_bases = 1;
    q.table_id = base->index->table_id;
    q.schema_version = UINT64_MAX; /* No schema change alters a base. */
    q.is_check = true;
    return shard_spans_set_bases(f, spans, q);
}

static int by_index(const void *x, const void *y)
{
    const Sherd__V1__IndexPlace *p = (*(Sherd__V1__Base *const *)x)->index;
    const Sherd__V1__IndexPlace *q = (*(Sherd__V1__Base *const *)y)->index;
    uint64_t left = (uint64_t)p->table_id << 32 | p->index_id;
    uint64_t right = (uint64_t)q->table_id << 32 | q->index_id;
    return (left > right) - (left < right);
}

Sherd__V1__BranchDesc *bases_sort(Sherd__V1__BranchDesc *b)
{
    if (b != NULL && b->n_bases > 0) {
        qsort((void *)b->bases, b->n_bases, sizeof(Sherd__V1__Base *), by_index);
    }
    return b;
}

Sherd__V1__Base *bases_find(const Sherd__V1__BranchDesc *b, Sherd__V1__IndexPlace *index)
{
    if (b->n_bases == 0) {
        return NULL;
    }
    Sherd__V1__Base *wanted = &(Sherd__V1__Base){.index = index};
    Sherd__V1__Base **found = (Sherd__V1__Base **)bsearch(
        (void *)&wanted, (void *)b->bases, b->n_bases, sizeof(Sherd__V1__Base *), by_index);
    return found != NULL ? *found : NULL;
}

struct status *index_check_base(struct fiber *f, struct router *r, const Sherd__V1__BranchDesc *b,
                                const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix)
{
    SCOPED_ARENA(a);
    struct span_set spans = {.a = a};
    Sherd__V1__Base none = SHERD__V1__BASE__INIT;
    none.index = index_place_of(a, t, ix);
    Sherd__V1__Base *base = bases_find(b, none.index);
    TRY(span_set_add(&spans, none.index, 0));
    return span_set_visit(f, r, &spans, SHARDS_AT_ONCE, compare_base, base != NULL ? base : &none);
}
