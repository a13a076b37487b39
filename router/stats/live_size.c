/* See live_size.h. */
#include "live_size.h"

#include "catalog/table.h"
#include "jobs/progress.h"
#include "router_internal.h"

#include "base/scoped.h"
#include "sherd/v1/stats.pb-c.h"

#include <math.h>

enum {
    PAGES_FOR_DOUBLING = 4, /* While the count doubles, about so many pages are read. */
    HOP_MAX = 1000,
};

struct count {
    struct router *router;
    struct fragment fragment; /* without columns, or with an owner and a size */
    uint32_t owner;
    double bytes, keys;
    double page_keys; /* of the last page */
};

static struct status *bytes_of_page(struct arena *a, const struct count *x,
                                    const Sherd__V1__SampleReply *page, double *out)
{
    struct batch *b = NULL;
    *out = x->fragment.ncolumns == 0 ? (double)page->bytes : 0;
    if (x->fragment.ncolumns == 0) {
        return NULL;
    }
    TRY(batch_decode(a, slice_make(page->batch.data, page->batch.len), &b));
    if (b->ncols != x->fragment.ncolumns) {
        return status_new(CORRUPT, "a shard has sent a sample with %d columns", b->ncols);
    }
    for (int r = 0; r < b->nrows; r++) {
        if ((uint32_t)b->cols[0][r].i == x->owner) {
            *out += (double)b->cols[1][r].i + (double)page->bytes / b->nrows;
        }
    }
    return NULL;
}

/* Moves `from` behind the page, or empties it at the end. */
static struct status *add_page(struct fiber *f, struct count *x, struct buf *from, struct slice end)
{
    const struct shard_info *shard = shard_map_find(x->router->meta, buf_slice(from));
    if (shard == NULL) {
        return status_new(MOVED, "the shard map is not known");
    }
    SCOPED_ARENA(a);
    SCOPED_BUF(encoded);
    struct key_span span = {.start = buf_slice(from), .end = end};
    struct fragment fragment = x->fragment;
    fragment.spans = &span;
    fragment.nspans = 1;
    fragment_encode(&encoded, &fragment);
    Sherd__V1__SampleRequest q = SHERD__V1__SAMPLE_REQUEST__INIT;
    q.shard_id = shard->shard_id;
    q.fragment = (ProtobufCBinaryData){encoded.len, encoded.data};
    q.hop = (uint32_t)fmin(x->keys / fmax(x->page_keys, 1) / PAGES_FOR_DOUBLING, HOP_MAX);
    q.rate = fragment.ncolumns > 0;
    void *reply = NULL;
    TRY(shard_call(f, x->router, q.shard_id, RPC_SHARD_SAMPLE, &q, true, a, &reply, NULL));
    const Sherd__V1__SampleReply *page = reply;
    double keys = (double)page->rows + (double)page->passed;
    double bytes = 0;
    TRY(bytes_of_page(a, x, page, &bytes));
    x->bytes += bytes * keys / fmax((double)page->rows, 1);
    x->keys += keys;
    x->page_keys = fmax((double)page->rows, x->page_keys);
    buf_clear(from);
    buf_put(from, page->next.data, page->next.len);
    return NULL;
}

static struct status *add_range(struct fiber *f, struct count *x, const struct key_span *range)
{
    SCOPED_BUF(from);
    struct reroute again = {0};
    buf_put_slice(&from, range->start);
    while (from.len > 0) {
        struct status *st = add_page(f, x, &from, range->end);
        if (status_is(st, STATUS_MOVED)) {
            status_free(st);
            st = reroute(f, x->router, &again);
        } else {
            again = (struct reroute){0};
        }
        TRY(st);
    }
    return NULL;
}

static struct status *add_table(struct fiber *f, struct count *x, const Sherd__V1__TableDesc *t,
                                size_t indexes)
{
    SCOPED_ARENA(a);
    for (size_t k = 0; k < indexes; k++) { /* Truncated rows lie under other ids. */
        int n = 0;
        const struct key_span *ranges = index_spans(a, t, t->indexes[k], &n);
        for (int i = 0; i < n; i++) {
            TRY(add_range(f, x, &ranges[i]));
        }
    }
    return NULL;
}

struct status *live_size_of(struct fiber *f, struct router *r, const Sherd__V1__TableDesc *t,
                            uint64_t *out_bytes)
{
    struct count x = {.router = r, .fragment = {.table_id = t->id, .limit = -1}};
    TRY(add_table(f, &x, t, t->n_indexes));
    *out_bytes = (uint64_t)x.bytes;
    return NULL;
}

struct status *live_size_of_rows(struct fiber *f, struct router *r, const Sherd__V1__TableDesc *t,
                                 uint64_t *out_rows, uint64_t *out_bytes)
{
    struct count x = {.router = r, .fragment = {.table_id = t->id, .limit = -1}};
    TRY(add_table(f, &x, t, 1));
    *out_rows = (uint64_t)x.keys;
    *out_bytes = (uint64_t)x.bytes;
    return NULL;
}

struct status *live_size_of_span(struct fiber *f, struct router *r, uint32_t table_id,
                                 const struct key_span *span, double *out_keys, double *out_bytes)
{
    struct count x = {.router = r, .fragment = {.table_id = table_id, .limit = -1}};
    TRY(add_range(f, &x, span));
    *out_keys = x.keys;
    *out_bytes = x.bytes;
    return NULL;
}

struct status *live_size_for_step(struct fiber *f, struct router *r, const Sherd__V1__TableDesc *t,
                                  struct progress *p)
{
    uint64_t rows = 0;
    p->has_estimate = true;
    TRY(progress_go_on(f, live_size_of_rows(f, r, t, &rows, &p->step.table_bytes)));
    /* The transaction's own rows are not counted. */
    p->step.rows_total = rows > p->step.rows ? rows : 0;
    return NULL;
}

struct status *live_size_owned(struct fiber *f, struct router *r, const Sherd__V1__TableDesc *t,
                               struct owned_size what, uint64_t *out_bytes)
{
    SCOPED_ARENA(a);
    int columns[] = {what.owner_column, what.size_column};
    struct count x = {.router = r,
                      .owner = what.owner,
                      .fragment = {.table_id = t->id,
                                   .limit = -1,
                                   .nrow_columns = (int)t->n_columns,
                                   .row_columns = ARENA_ARRAY(a, struct row_column, t->n_columns),
                                   .ncolumns = 2,
                                   .columns = columns}};
    for (size_t c = 0; c < t->n_columns; c++) {
        x.fragment.row_columns[c] = (struct row_column){.type = t->columns[c]->type, .typmod = -1};
    }
    TRY(add_table(f, &x, t, t->n_indexes));
    *out_bytes = (uint64_t)fmin(x.bytes, (double)INT64_MAX);
    return NULL;
}
