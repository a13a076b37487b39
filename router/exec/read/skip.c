/*
 * Scans that read only the first rows of each part of their spans.
 *
 * A loose index scan (op_skip) reads a few rows and continues behind the group of the last one. It
 * doubles the number while groups turn out to be small, so it is never much slower than a plain
 * scan. A serializable transaction does not depend on the rows that were passed over.
 */
#include "spans.h"

#include "base/check.h"
#include "base/scoped.h"
#include "catalog/table.h"
#include "runs.h"
#include "sql/fragment_join.h"
#include "sql/lookup.h"
#include "sql/operator_impl.h"
#include "txn/scan_pace.h"

enum { ROUND_ROWS_MIN = 2, ROUND_ROWS_FIRST = 8 };

struct skipper {
    struct op_base base; /* inputs[0]: the scan of this round */
    struct run *r;
    const struct scan *s;
    struct fragment rest; /* its spans are those that are still to be read */
    struct fragment round;
    int ncolumns;
    int *positions;         /* of the key columns among the decoded ones */
    int64_t rows;           /* of this round so far */
    struct buf first, last; /* the groups of its first and last row, as beginnings of keys */
};

static void group_of(const struct skipper *o, const struct batch *b, int row, struct buf *out)
{
    SCOPED_BUF(columns);
    int nhashed = index_hash_columns(o->s->table, o->s->index);
    size_t hashed_bytes = 0;
    for (int i = 0; i < o->ncolumns; i++) {
        key_put_datum(&columns, &o->s->key_columns[i], &b->cols[o->positions[i]][row]);
        hashed_bytes = i < nhashed ? columns.len : hashed_bytes;
    }
    buf_clear(out);
    index_head(o->s->table, o->s->index, slice_make(columns.data, hashed_bytes), out);
    buf_put_slice(out, buf_slice(&columns));
}

/* Takes the last group, and all that comes before it in the scan's direction, off the spans. */
static void pass_group(struct skipper *o)
{
    struct fragment *fr = &o->rest;
    struct arena *a = o->base.memory;
    if (fr->is_reverse) {
        struct slice end = arena_copy(a, buf_slice(&o->last));
        while (fr->nspans > 0 && slice_cmp(fr->spans[fr->nspans - 1].start, end) >= 0) {
            fr->nspans--;
        }
        if (fr->nspans > 0 && slice_cmp(fr->spans[fr->nspans - 1].end, end) > 0) {
            fr->spans[fr->nspans - 1].end = end;
        }
        return;
    }
    struct slice start = key_after(a, buf_slice(&o->last));
    while (fr->nspans > 0 && slice_cmp(fr->spans[0].end, start) <= 0) {
        fr->spans++;
        fr->nspans--;
    }
    if (fr->nspans > 0 && slice_cmp(fr->spans[0].start, start) < 0) {
        fr->spans[0].start = start;
    }
}

static void end_round(struct skipper *o)
{
    op_close(o->base.inputs[0]);
    o->base.inputs[0] = NULL;
    if (o->rows < o->rest.limit) {
        o->rest.nspans = 0;
        return;
    }
    pass_group(o);
    if (!slice_eq(buf_slice(&o->first), buf_slice(&o->last))) {
        o->rest.limit *= o->rest.limit < BATCH_ROWS ? 2 : 1;
    } else if (o->rest.limit > ROUND_ROWS_MIN) {
        o->rest.limit /= 2;
    }
}

static struct status *skip_run(struct fiber *f, struct op_base *base, struct batch **out)
{
    struct skipper *o = CONTAINER_OF(base, struct skipper, base);
    while (base->inputs[0] != NULL || o->rest.nspans > 0) {
        TRY(op_turn(f, base));
        if (base->inputs[0] == NULL) {
            o->rows = 0;
            o->round = o->rest;
            base->inputs[0] = txn_scan(op_scratch(base), o->r->x->txn, &o->round, true);
        }
        TRY(op_next(f, base->inputs[0], out));
        if (*out == NULL) {
            end_round(o);
            continue;
        }
        if (o->rows == 0) {
            group_of(o, *out, 0, &o->first);
        }
        group_of(o, *out, (*out)->nrows - 1, &o->last);
        o->rows += (*out)->nrows;
        break;
    }
    return NULL;
}

static void skipper_free(void *op)
{
    struct skipper *o = op;
    buf_deinit(&o->first);
    buf_deinit(&o->last);
}

struct op *op_skip(struct run *r, struct arena *a, const struct scan *s, const struct fragment *fr,
                   int ncolumns)
{
    const uint32_t *types = NULL;
    int ncols = fragment_result_types(a, fr, &types);
    struct skipper *o = op_alloc(a, sizeof(*o), ncols, types, skip_run);
    o->r = r;
    o->rest = *fr;
    o->s = s;
    o->rest.limit = ROUND_ROWS_FIRST;
    o->ncolumns = ncolumns;
    o->positions = ARENA_ARRAY(a, int, ncolumns);
    for (int i = 0; i < ncolumns; i++) {
        o->positions[i] = layout_find(fr->ncolumns, fr->columns, s->key_ordinals[i]);
        ASSERT(o->positions[i] >= 0);
    }
    arena_on_free(a, skipper_free, o);
    return &o->base.op;
}

static uint16_t bucket_of(const struct key_span *span)
{
    ASSERT(span->start.len >= KEY_BUCKET_AT + sizeof(uint16_t));
    return get_u16(span->start.data + KEY_BUCKET_AT);
}

struct op *op_merged_spans(struct run *r, struct arena *a, const struct scan *s,
                           const struct fragment *fr)
{
    struct sort_key *keys = ARENA_ARRAY(a, struct sort_key, s->nkey_columns);
    int nkeys = 0;
    for (int i = 0; i < s->nkey_columns; i++) {
        const struct key_column *column = &s->key_columns[i];
        if ((s->merged_by >> i & 1) != 0) {
            keys[nkeys] = (struct sort_key){
                .column = layout_find(fr->ncolumns, fr->columns, s->key_ordinals[i]),
                .type = column->type,
                .is_desc = column->is_desc != fr->is_reverse,
                .nulls_first = column->nulls_first != fr->is_reverse,
                .locale = column->locale};
            ASSERT(keys[nkeys].column >= 0);
            nkeys++;
        }
    }
    struct fragment part = *fr;
    if (fr->nspans > MERGED_SPANS_MAX && !s->merges_buckets) {
        part.limit = -1;
        return op_sort(a, txn_scan(a, r->x->txn, &part, false), nkeys, keys, fr->limit);
    }
    struct op **inputs = ARENA_ARRAY(a, struct op *, fr->nspans);
    int ninputs = 0;
    for (int i = 0; i < fr->nspans; i += part.nspans) {
        part.spans = &fr->spans[i];
        part.nspans = 1;
        while (s->merges_buckets && i + part.nspans < fr->nspans &&
               bucket_of(&part.spans[part.nspans]) == bucket_of(part.spans)) {
            part.nspans++;
        }
        inputs[ninputs++] = txn_scan_paced(txn_scan(a, r->x->txn, &part, true), s->pace);
    }
    return op_merge_scans(a, ninputs, inputs, nkeys, keys);
}
