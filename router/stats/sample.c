/*
 * An even sample of a table whose size is not known beforehand. Each row draws a lot, and those
 * below a threshold are kept; the threshold falls whenever they are too many. Shards are told the
 * threshold, so few rows travel. A row that stands for others that were passed over draws a lot that
 * is smaller by as much.
 */
#include "sample.h"

#include "analyze/analyze.h"
#include "base/scoped.h"
#include "base/turn.h"
#include "catalog/partition.h"

#include <math.h>

enum {
    SAMPLE_BYTES = 16 << 20,
    WIDE_BYTES = 1024,
    EXACT_ROWS = 250000, /* are all read */
    EXACT_BYTES = 256 << 20,
    /* Then for each so many so far, a page is passed over behind each that is read. */
    HOP_ROWS = 1 << 16,
    HOP_BYTES = 128 << 20,
};

/* A table with rows of its own. */
struct source {
    struct sample *s;
    struct fragment fr;
    int *places; /* by column of the sample: which of the fragment's it is */
};

static struct status *keep(struct sample *s, struct sample_row row)
{
    const struct datum *values = row.values;
    TRY(ARENA_ROOM(s->arena, &s->rows));
    struct datum *copy = arena_alloc(s->arena, sizeof(*copy) * (size_t)s->ncolumns + 1);
    for (int c = 0; c < s->ncolumns; c++) {
        copy[c] = values[c];
        copy[c].is_null |= values[c].len > WIDE_BYTES;
        if (!copy[c].is_null) {
            copy[c] = datum_copy(s->arena, s->columns[c]->type, &values[c]);
        }
    }
    row.values = copy;
    s->rows.v[s->rows.n++] = row;
    return NULL;
}

static struct status *halve(struct fiber *f, struct sample *s)
{
    struct sample old SCOPED(sample_deinit) = *s;
    const struct sample_row *rows = old.rows.v;
    int n = old.rows.n;
    s->arena = arena_create(0);
    memset(&s->rows, 0, sizeof(s->rows));
    s->threshold /= 2;
    for (int i = 0; i < n; i++) {
        TRY(rows[i].lot < s->threshold ? keep(s, rows[i]) : NULL);
        TRY(i % BATCH_ROWS == 0 ? turn_share(f) : NULL);
    }
    return NULL;
}

/* rate: the chance that a row had, if it was read, to be among these. */
static struct status *offer(struct fiber *f, struct source *x, const struct batch *b, double rate,
                            double passed)
{
    struct sample *s = x->s;
    SCOPED_ARENA(a);
    struct datum *row = ARENA_ARRAY(a, struct datum, s->ncolumns + 1);
    for (int i = 0; i < b->nrows; i++) {
        double lot = (double)(loop_random(s->router->loop) >> 11) * 0x1p-53 * rate / (1 + passed);
        if (lot < s->threshold) {
            for (int c = 0; c < s->ncolumns; c++) {
                row[c] = b->cols[x->places[c]][i];
            }
            TRY(keep(s, (struct sample_row){lot, passed, s->hops, row}));
        }
    }
    s->hops += passed > 0;
    bool is_full = s->rows.n > s->wanted + s->wanted / 3 || arena_used(s->arena) > SAMPLE_BYTES;
    return is_full ? halve(f, s) : NULL;
}

static struct status *rows_of(const struct source *x, const Sherd__V1__SampleReply *r,
                              struct arena *a, struct batch **out)
{
    TRY(batch_decode(a, slice_make(r->batch.data, r->batch.len), out));
    struct batch *b = *out;
    bool fits = b->ncols == x->fr.ncolumns && (uint64_t)b->nrows <= r->rows;
    for (int c = 0; fits && c < x->s->ncolumns; c++) {
        fits = b->types[x->places[c]] == x->s->columns[c]->type;
    }
    for (size_t i = 0; fits && i + 2 < r->n_wide; i += 3) {
        fits = r->wide[i] < (uint32_t)b->nrows && r->wide[i + 1] < (uint32_t)b->ncols;
        if (fits) {
            b->cols[r->wide[i + 1]][r->wide[i]] =
                (struct datum){.is_null = true, .len = r->wide[i + 2]};
        }
    }
    return fits ? NULL : status_new(CORRUPT, "a shard has sent another sample than was asked for");
}

static uint32_t next_hop(const struct sample *s)
{
    double bytes = s->total * s->read_bytes / fmax(s->read, 1);
    double hop = fmax(s->total / HOP_ROWS, bytes / HOP_BYTES);
    return s->total < EXACT_ROWS && bytes < EXACT_BYTES ? 0 : (uint32_t)fmin(hop, INT32_MAX);
}

/* Leaves in `from` where to go on; nothing at the end. */
static struct status *read_page(struct fiber *f, struct source *x, struct buf *from,
                                struct slice end)
{
    struct sample *s = x->s;
    uint32_t hop = next_hop(s);
    while (s->threshold * (1 + hop) > 1) { /* No row may have had a better chance than these. */
        TRY(halve(f, s));
    }
    const struct shard_info *shard = shard_map_find(s->router->meta, buf_slice(from));
    if (shard == NULL) {
        return status_new(MOVED, "the shard map is not known");
    }
    SCOPED_ARENA(a);
    SCOPED_BUF(bytes);
    struct key_span span = {.start = buf_slice(from), .end = end};
    struct fragment fr = x->fr;
    fr.spans = &span;
    fr.nspans = 1;
    fragment_encode(&bytes, &fr);
    Sherd__V1__SampleRequest q = SHERD__V1__SAMPLE_REQUEST__INIT;
    q.shard_id = shard->shard_id;
    q.fragment = (ProtobufCBinaryData){bytes.len, bytes.data};
    q.hop = hop;
    q.rate = s->threshold * (1 + hop);
    void *reply;
    TRY(shard_call(f, s->router, q.shard_id, RPC_SHARD_SAMPLE, &q, true, a, &reply, NULL));
    const Sherd__V1__SampleReply *r = reply;
    struct batch *b;
    TRY(rows_of(x, r, a, &b));
    s->read += (double)r->rows;
    s->read_bytes += (double)r->bytes;
    s->total += (double)r->rows + (double)r->passed;
    buf_clear(from);
    buf_put_slice(from, slice_make(r->next.data, r->next.len));
    return offer(f, x, b, q.rate, (double)r->passed / fmax((double)r->rows, 1));
}

static struct status *read_span(struct fiber *f, struct source *x, const struct key_span *span)
{
    SCOPED_BUF(from);
    struct reroute again = {0};
    buf_put_slice(&from, span->start);
    while (from.len > 0) {
        struct status *st = read_page(f, x, &from, span->end);
        if (status_is(st, STATUS_MOVED)) {
            status_free(st);
            st = reroute(f, x->s->router, &again);
        } else {
            again = (struct reroute){0};
        }
        TRY(st);
    }
    return NULL;
}

static struct status *read_scan(struct fiber *f, struct source *x, struct op *scan)
{
    for (;;) {
        struct batch *b;
        TRY(op_next(f, scan, &b));
        if (b == NULL) {
            return NULL;
        }
        x->s->total += b->nrows;
        TRY(offer(f, x, b, 1, 0));
    }
}

static struct status *read_table(struct fiber *f, struct sample *s, const Sherd__V1__TableDesc *t)
{
    SCOPED_ARENA(a);
    struct source x = {.s = s,
                       .fr = {.table_id = t->id,
                              .index_id = t->indexes[0]->index_id,
                              .schema_version = t->version,
                              .columns = ARENA_ARRAY(a, int, t->n_columns + 1),
                              .limit = -1},
                       .places = ARENA_ARRAY(a, int, s->ncolumns + 1)};
    x.fr.row_columns = table_row_columns(a, t, &x.fr.nrow_columns);
    x.fr.spans = index_spans(a, t, t->indexes[0], &x.fr.nspans);
    for (size_t i = 0; i < t->n_columns; i++) { /* by name: a partition has ordinals of its own */
        for (int c = 0; c < s->ncolumns && !t->columns[i]->dropped; c++) {
            if (strcmp(t->columns[i]->name, s->columns[c]->name) == 0) {
                x.places[c] = x.fr.ncolumns;
                x.fr.columns[x.fr.ncolumns++] = (int)i;
                break;
            }
        }
    }
    if (x.fr.ncolumns != s->ncolumns) {
        return status_new(INTERNAL, "partition \"%s\" lacks a column of its table", t->name);
    }
    if (s->txn != NULL) {
        struct op *scan = txn_scan(a, s->txn, &x.fr, true);
        struct status *st = read_scan(f, &x, scan);
        op_close(scan);
        return st;
    }
    for (int i = 0; i < x.fr.nspans; i++) {
        TRY(read_span(f, &x, &x.fr.spans[i]));
    }
    return NULL;
}

struct status *sample_take(struct fiber *f, struct sample *s, const struct catalog *c,
                           const Sherd__V1__TableDesc *t)
{
    SCOPED_ARENA(a);
    int n;
    const Sherd__V1__TableDesc **family = partition_family(c, a, t, &n);
    s->arena = arena_create(0);
    s->threshold = 1;
    for (int i = 0; i < n; i++) {
        TRY(table_is_partitioned(family[i]) ? NULL : read_table(f, s, family[i]));
    }
    return NULL;
}

void sample_deinit(struct sample *s)
{
    arena_destroy(s->arena);
}
