/*
 * See branch.h. All of this is written under the id of the branch's database in place of a table's, so that
 * one batch can hold the rows of many tables, and one fence ends it.
 */
#include "branch.h"
#include "ddl/copy/branch_spans.h"
#include "refill.h"
#include "restore.h"

#include "sql/layer.h"

static struct status *set_bases(struct fiber *f, void *ctx, struct shard_spans *spans)
{
    SCOPED_ARENA(a);
    const Sherd__V1__BranchDesc *branch = ctx;
    Sherd__V1__SetBasesRequest q = SHERD__V1__SET_BASES_REQUEST__INIT;
    q.table_id = branch->database_id;
    q.schema_version = VERSION_FILLED;
    q.bases = ARENA_ARRAY(a, Sherd__V1__Base *, spans->count);
    struct id_map added = {.a = a};
    for (const struct owned_span *s = spans->v; s < spans->v + spans->count; s++) {
        if (id_map_get(&added, (uint32_t)s->owner + 1) == 0) {
            id_map_put(&added, (uint32_t)s->owner + 1, 1);
            q.bases[q.n_bases++] = branch->bases[s->owner];
        }
    }
    return shard_spans_set_bases(f, spans, q);
}

struct copying {
    const Sherd__V1__BranchPlan *plan;
    struct refill out;
};

static struct status *copy_version(struct fiber *f, struct copying *x,
                                   const Sherd__V1__LayerCopy *copy, const struct layer_version *v)
{
    if (v->is_tombstone && !copy->has_tombstones) {
        return NULL;
    }
    struct index_ids from = INDEX_IDS_OF(copy->what->layers[0]), to = INDEX_IDS_OF(copy->what);
    struct translation t = {(enum index_form)copy->what->form, &from, &to};
    /* The bytes are those of a reply, which is read only once. */
    translate_version(&t, pb_bytes(v->key).data, v->key.len, pb_bytes(v->row).data, v->row.len);
    return refill_add(f, &x->out, v->is_tombstone ? REFILL_DELETE : REFILL_ROW, v->key, v->row);
}

static struct status *copy_shard(struct fiber *f, void *ctx, struct shard_spans *spans)
{
    struct copying *x = ctx;
    while (spans->count > 0) {
        SCOPED_ARENA(a);
        const struct owned_span *at = spans->v, *last = spans->v + spans->count - 1;
        Sherd__V1__LayerReadReply *reply = NULL;
        TRY(shard_spans_read(f, spans, x->plan->branch->moment, 0, a, &reply));
        struct reader r;
        struct layer_version v;
        reader_init(&r, pb_slice(reply->versions));
        while (layer_version_read(&r, &v)) {
            while (at < last && slice_cmp(v.key, at->end) >= 0) {
                at++;
            }
            TRY(copy_version(f, x, x->plan->copies[at->owner], &v));
        }
        TRY(reader_finish(&r, "the rows of a layer"));
    }
    return NULL;
}

struct status *branch_fill(struct fiber *f, struct router *r, const Sherd__V1__BranchPlan *plan)
{
    SCOPED_ARENA(a);
    struct span_set based = {.a = a}, copied = {.a = a};
    for (size_t i = 0; i < plan->branch->n_bases; i++) {
        TRY(span_set_add(&based, plan->branch->bases[i]->index, i));
    }
    for (size_t i = 0; i < plan->n_copies; i++) {
        TRY(span_set_add(&copied, plan->copies[i]->what->layers[0]->index, i));
    }
    /* The bases come first, so that a deletion finds the row that it has to hide. */
    TRY(span_set_visit(f, r, &based, SHARDS_AT_ONCE, set_bases, plan->branch));
    struct copying x = {.plan = plan};
    refill_open(&x.out, (struct load_options){.router = r}, NULL, plan->branch->database_id,
                VERSION_FILLED);
    return refill_close(f, &x.out, span_set_visit(f, r, &copied, 1, copy_shard, &x));
}

struct status *branch_fence(struct fiber *f, struct router *r, const Sherd__V1__BranchPlan *plan,
                            bool is_given_up)
{
    if (plan->n_copies == 0 && plan->branch->n_bases == 0) {
        return NULL;
    }
    SCOPED_CHANGE(d, f, r);
    const Sherd__V1__KeyRange *own = plan->branch->own[0];
    struct key_span keys = {.start = pb_slice(own->start), .end = pb_slice(own->end)};
    TRY(fence_ranges(&d, plan->branch->database_id, is_given_up ? UINT64_MAX : VERSION_VISIBLE,
                     NULL, &keys, 1));
    return is_given_up ? wipe_ranges(&d, &keys, 1) : NULL;
}
