/* See wipe_ranges.h. */
#include "wipe_ranges.h"

#include "api/pb.h"
#include "catalog/placement/colocation.h"
#include "metadata/table_ids.h"

/* As index_from, which no interval of index ids begins with. */
static constexpr uint32_t WHOLE_GENERATION = UINT32_MAX;

void wipe_init(Sherd__V1__SchemaWipe *w, uint32_t table_id, uint32_t from, uint32_t to)
{
    sherd__v1__schema_wipe__init(w);
    w->table_id = table_id;
    w->index_from = from;
    w->index_to = to;
}

static void wipe_set_ranges(struct arena *a, Sherd__V1__SchemaWipe *w, const struct key_span *spans,
                            int n)
{
    w->n_ranges = (size_t)n;
    w->ranges = ARENA_ARRAY(a, Sherd__V1__KeyRange *, n);
    for (int i = 0; i < n; i++) {
        w->ranges[i] = ARENA_NEW(a, Sherd__V1__KeyRange);
        sherd__v1__key_range__init(w->ranges[i]);
        w->ranges[i]->start = pb_bytes(spans[i].start);
        w->ranges[i]->end = pb_bytes(spans[i].end);
    }
}

void wipe_init_table(struct arena *a, Sherd__V1__SchemaWipe *w, const Sherd__V1__TableDesc *t)
{
    int n = 0;
    const struct key_span *spans = table_ranges(a, t, &n);
    wipe_init(w, t->id, 0, 0);
    wipe_set_ranges(a, w, spans, n);
}

void wipe_init_indexes(struct arena *a, Sherd__V1__SchemaWipe *w, const Sherd__V1__TableDesc *t,
                       uint32_t from, uint32_t to)
{
    wipe_init(w, t->id, from, to);
    if (table_home(t) != 0) {
        int n = 0;
        const struct key_span *spans = table_index_ranges(a, t, from, to, &n);
        wipe_set_ranges(a, w, spans, n);
    }
}

void wipe_init_generation(struct arena *a, Sherd__V1__SchemaWipe *w, const Sherd__V1__TableDesc *t)
{
    uint32_t generation = table_generation(t->version);
    uint64_t table = (uint64_t)t->id << 32U;
    wipe_init(w, t->id, WHOLE_GENERATION, generation_first_index(generation + 1));
    struct key_span keys = {.start =
                                meta_key_in(a, "", table | generation_first_index(generation), 8),
                            .end = meta_key_in(a, "", table | w->index_to, 8)};
    wipe_set_ranges(a, w, &keys, 1);
}

bool wipe_ends_generation(const Sherd__V1__SchemaWipe *w)
{
    return w->index_from == WHOLE_GENERATION && w->index_to != 0 && w->n_ranges == 1;
}

uint64_t wipe_fence_version(const Sherd__V1__SchemaWipe *w)
{
    if (wipe_ends_generation(w)) {
        return generation_first_version(w->index_to / GENERATION_INDEX_IDS);
    }
    return w->index_to == 0 && w->table_id != 0 ? UINT64_MAX : 0; /* 0: only ranges, of a standby */
}
