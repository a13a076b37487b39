/* See branch_space.h. */
#include "branch_space.h"

#include "ddl/copy/branch_spans.h"
#include "jobs.h"

#include "metadata/bases.h"
#include "schema/branches.h"

enum { COUNTED_BYTES = 16384 }; /* A span that has more in its files is estimated by them. */

/* ---- the tree ---- */

/* Whoever owns the parent may know what keeps its space. */
static bool may_know(struct actor viewer, const struct branch_entry *e)
{
    const struct catalog *c = viewer.catalog;
    if (actor_is(viewer, ROLE_READ_ALL_STATS, MEMBER_INHERITS) ||
        (e->parent != NULL && actor_is(viewer, OWNER_OF(c, e->parent), MEMBER_INHERITS))) {
        return true;
    }
    return e->db != NULL &&
           (actor_is(viewer, OWNER_OF(c, e->db), MEMBER_INHERITS) ||
            !status_consume(acl_need_on(viewer, ACL_DATABASE, e->db->id, RIGHT_CONNECT)));
}

static struct branch_entry entry_of(const struct catalog *c, const Sherd__V1__BranchDesc *b)
{
    struct branch_entry e = {.branch = b,
                             .db = catalog_database_by_id(c, b->database_id),
                             .parent = catalog_database_by_id(c, b->parent_id),
                             .state = b->is_detached ? "detached" : "branch"};
    e.state = e.db != NULL ? e.state : "dropped";
    for (size_t i = 0; i < b->n_bases; i++) {
        if ((int)b->bases[i]->n_layers > e.layers && index_is_in_use(c, b->bases[i]->index)) {
            e.layers = (int)b->bases[i]->n_layers;
        }
    }
    return e;
}

static bool has_parent_in(struct branch_tree all, const struct branch_entry *e)
{
    for (int i = 0; e->branch->parent_id != 0 && i < all.n; i++) {
        if (all.v[i].branch->database_id == e->branch->parent_id) {
            return true;
        }
    }
    return false;
}

/* A depth-first walk. An entry gets its depth when it is put on the stack. */
static struct branch_tree in_tree_order(struct branch_tree all, struct arena *a)
{
    struct branch_tree tree = {ARENA_ARRAY(a, struct branch_entry, all.n + 1), 0};
    int *stack = ARENA_ARRAY(a, int, all.n + 1);
    int height = 0;
    for (int i = all.n - 1; i >= 0; i--) {
        if (!has_parent_in(all, &all.v[i])) {
            all.v[i].depth = 1;
            stack[height++] = i;
        }
    }
    while (height > 0) {
        const struct branch_entry *e = &all.v[stack[--height]];
        tree.v[tree.n++] = *e;
        for (int i = all.n - 1; i >= 0; i--) {
            if (all.v[i].depth == 0 && all.v[i].branch->parent_id == e->branch->database_id) {
                all.v[i].depth = e->depth + 1;
                stack[height++] = i;
            }
        }
    }
    return tree;
}

struct branch_tree branch_tree_for(struct router *r, struct actor viewer, struct arena *a)
{
    static const Sherd__V1__BranchDesc none = SHERD__V1__BRANCH_DESC__INIT;
    struct database_list databases = databases_of(viewer.catalog, a);
    struct records stored =
        records_list(r, a, META_PREFIX_BASE, &sherd__v1__branch_desc__descriptor);
    struct branch_tree all = {ARENA_ARRAY(a, struct branch_entry, stored.n + databases.n + 1), 0};
    for (int i = 0; i < stored.n; i++) {
        all.v[all.n] = entry_of(viewer.catalog, stored.v[i]);
        all.n += may_know(viewer, &all.v[all.n]);
    }
    for (int i = 0; i < databases.n; i++) {
        const Sherd__V1__DatabaseDesc *db = databases.v[i];
        if (db->expires_at_us != 0 &&
            !meta_get(r->meta, meta_key_in(a, META_PREFIX_BASE, db->id, 4), NULL, NULL)) {
            all.v[all.n] = (struct branch_entry){.branch = &none, .db = db, .state = "database"};
            all.n += may_know(viewer, &all.v[all.n]);
        }
    }
    return in_tree_order(all, a);
}

/* ---- sizes ---- */

struct survey {
    uint64_t ts;
    uint32_t span_bytes; /* for shard_spans_read() */
    uint64_t bytes;
    struct span_set in_memory; /* spans that are larger than their files tell */
};

static struct status *measure_shard(struct fiber *f, void *ctx, struct shard_spans *spans)
{
    struct survey *s = ctx;
    while (spans->count > 0) {
        SCOPED_ARENA(a);
        const struct owned_span *asked = spans->v;
        Sherd__V1__LayerReadReply *reply = NULL;
        TRY(shard_spans_read(f, spans, s->ts, s->span_bytes, a, &reply));
        s->bytes += s->span_bytes == 0 ? reply->versions.len : 0;
        for (size_t i = 0; i < reply->n_sizes; i++) {
            if (s->span_bytes == COUNTED_BYTES && reply->sizes[i] == COUNTED_BYTES + 1) {
                TRY(ARENA_ROOM(s->in_memory.a, &s->in_memory));
                s->in_memory.v[s->in_memory.n++] = asked[i];
            } else {
                s->bytes += reply->sizes[i];
            }
        }
    }
    return NULL;
}

/* Adds the bytes of the rows at `ts`, or only of those that have been replaced since. */
static struct status *measure(struct fiber *f, struct router *r, const struct span_set *spans,
                              uint64_t ts, bool only_replaced, uint64_t *io_bytes)
{
    struct survey s = {.ts = ts,
                       .span_bytes = only_replaced ? SPAN_BYTES_PINNED : COUNTED_BYTES,
                       .in_memory.a = spans->a};
    TRY(span_set_visit(f, r, spans, SHARDS_AT_ONCE, measure_shard, &s));
    s.span_bytes = 0;
    TRY(span_set_visit(f, r, &s.in_memory, SHARDS_AT_ONCE, measure_shard, &s));
    *io_bytes += s.bytes;
    return NULL;
}

struct status *spans_add_own_bytes(struct fiber *f, struct router *r, const struct span_set *spans,
                                   uint64_t *io_bytes)
{
    uint64_t now = 0;
    TRY(meta_timestamp(f, r->meta, &now));
    return measure(f, r, spans, now, false, io_bytes);
}

struct own_tables {
    struct span_set spans;
    uint32_t database_id;
    struct status *st;
};

static bool add_table(void *ctx, const Sherd__V1__TableDesc *t)
{
    struct own_tables *x = ctx;
    for (size_t i = 0; t->database_id == x->database_id && i < t->n_indexes; i++) {
        keep_first(&x->st,
                   span_set_add(&x->spans, index_place_of(x->spans.a, t, t->indexes[i]), 0));
    }
    return x->st == NULL;
}

static struct status *measure_own(struct fiber *f, struct router *r, const struct catalog *c,
                                  uint32_t database_id, uint64_t *io_bytes)
{
    SCOPED_ARENA(a);
    struct own_tables x = {.spans.a = a, .database_id = database_id};
    catalog_each_table(c, add_table, &x);
    TRY(x.st);
    return spans_add_own_bytes(f, r, &x.spans, io_bytes);
}

/* The latest moment of a layer that is below the limit, or 0. */
static uint64_t next_moment(const Sherd__V1__BranchDesc *b, uint64_t limit)
{
    uint64_t ts = 0;
    for (size_t i = 0; i < b->n_bases; i++) {
        for (size_t k = 0; k < b->bases[i]->n_layers; k++) {
            uint64_t at = b->bases[i]->layers[k]->ts;
            ts = at > ts && at < limit ? at : ts;
        }
    }
    return ts;
}

static struct status *measure_pins(struct fiber *f, struct router *r, const struct catalog *c,
                                   const Sherd__V1__BranchDesc *b, uint64_t ts,
                                   struct branch_space *io)
{
    SCOPED_ARENA(a);
    struct span_set used = {.a = a};
    struct span_set dropped = {.a = a};
    for (size_t i = 0; i < b->n_bases; i++) {
        for (size_t k = 0; k < b->bases[i]->n_layers; k++) {
            const Sherd__V1__Layer *l = b->bases[i]->layers[k];
            if (l->ts == ts) {
                TRY(span_set_add(index_is_in_use(c, l->index) ? &used : &dropped, l->index, 0));
            }
        }
    }
    TRY(measure(f, r, &used, ts, true, &io->pinned_bytes));
    return measure(f, r, &dropped, ts, false, &io->dropped_bytes);
}

struct status *branch_measure(struct fiber *f, struct router *r, const struct catalog *c,
                              const struct branch_entry *b, struct branch_space *out)
{
    struct branch_space sum = {0};
    if (b->db != NULL) {
        TRY(measure_own(f, r, c, b->db->id, &sum.own_bytes));
    }
    for (uint64_t ts = UINT64_MAX; (ts = next_moment(b->branch, ts)) != 0;) {
        TRY(measure_pins(f, r, c, b->branch, ts, &sum));
    }
    sum.pinned_bytes += sum.dropped_bytes;
    *out = sum;
    return NULL;
}
