/*
 * Tapes and splits: see sql/spill.h.
 *
 * A chunk is its rows' values one after the other, and a byte of 0 so that it is never empty. A value
 * is a varint, 0 for NULL and else its size + 1, then the datum's word or the bytes that it points at.
 * Only the process that wrote it reads it: this is no stored form.
 */
#include "sql/spill.h"

#include "types/value.h"

#include "base/check.h"

enum {
    CHUNKS_A_SHARE = 128,
    CHUNK_BYTES_MAX = 256 << 10,
    PART_BITS = 4,
    PARTS = 1 << PART_BITS,
};

void spill_init(struct spill *s, struct arena *a)
{
    *s = (struct spill){.owner = temp_owner(), .memory = a};
}

struct arena *spill_store(const struct spill *s)
{
    return s->owner != NULL ? op_arena(s->memory) : s->memory;
}

static void drop_file(void *file)
{
    temp_file_destroy(file);
}

static struct temp_file *spill_file(struct spill *s)
{
    if (s->file == NULL) {
        s->file = temp_file_create(s->owner);
        arena_on_free(s->memory, drop_file, s->file);
    }
    return s->file;
}

/* ---- writing a tape ---- */

struct chunk {
    struct temp_extent extent;
    int64_t first; /* number of its first row */
    int nrows;
};

struct tape {
    struct spill *spill;
    int ncols;
    uint32_t *types;
    bool *has_bytes;                   /* by column */
    size_t chunk_bytes, largest_bytes; /* of a chunk when it is read, with its datums */
    int64_t rows;
    struct chunk *chunks;
    size_t count, cap;
    struct buf pending;
    int npending;
    struct tape_reader *reader; /* of tape_find(); or NULL */
};

static void drop_tape(void *tape)
{
    struct tape *t = tape;
    buf_deinit(&t->pending);
}

struct tape *tape_create(struct spill *s, int ncols, const uint32_t *types)
{
    struct tape *t = ARENA_NEW(s->memory, struct tape);
    t->spill = s;
    t->ncols = ncols;
    t->types = ARENA_ARRAY(s->memory, uint32_t, ncols + 1);
    t->has_bytes = ARENA_ARRAY(s->memory, bool, ncols + 1);
    for (int c = 0; c < ncols; c++) {
        t->types[c] = types[c];
        t->has_bytes[c] = value_class_has_bytes(value_class_of(types[c]));
    }
    size_t bytes = temp_share(s->owner) / CHUNKS_A_SHARE;
    t->chunk_bytes = bytes < CHUNK_BYTES_MAX ? bytes : CHUNK_BYTES_MAX;
    arena_on_free(s->memory, drop_tape, t);
    return t;
}

static size_t datums_bytes(const struct tape *t, int nrows)
{
    return sizeof(struct datum) * (size_t)(t->ncols > 0 ? t->ncols : 1) * (size_t)nrows;
}

static struct status *write_chunk(struct fiber *f, struct tape *t)
{
    if (t->count == t->cap) {
        size_t cap = t->cap * 2 + 8, each = sizeof(struct chunk);
        TRY(arena_reserve(t->spill->memory, cap * each));
        t->chunks = arena_grow(t->spill->memory, t->chunks, t->cap * each, cap * each);
        t->cap = cap;
    }
    struct chunk c = {.first = t->rows - t->npending, .nrows = t->npending};
    buf_put_u8(&t->pending, 0);
    struct slice bytes = buf_slice(&t->pending);
    t->pending.len--; /* a failed write leaves the tape as it was */
    TRY(temp_file_append(f, spill_file(t->spill), bytes, &c.extent));
    t->chunks[t->count++] = c;
    size_t size = bytes.len + datums_bytes(t, c.nrows);
    t->largest_bytes = size > t->largest_bytes ? size : t->largest_bytes;
    t->npending = 0;
    buf_clear(&t->pending);
    if (bytes.len > 2 * t->chunk_bytes) { /* a large row: its room is not kept */
        buf_deinit(&t->pending);
    }
    return NULL;
}

static void put_value(struct tape *t, int c, const struct datum *d)
{
    if (d->is_null) {
        buf_put_varint(&t->pending, 0);
        return;
    }
    struct slice bytes = t->has_bytes[c] ? datum_slice(d) : slice_make(&d->i, sizeof(d->i));
    buf_put_varint(&t->pending, bytes.len + 1);
    buf_put_slice(&t->pending, bytes);
}

static struct status *end_row(struct fiber *f, struct tape *t)
{
    t->rows++;
    t->npending++;
    bool is_full = t->pending.len + datums_bytes(t, t->npending) >= t->chunk_bytes;
    return is_full ? write_chunk(f, t) : NULL;
}

struct status *tape_put(struct fiber *f, struct tape *t, const struct batch *in, int r)
{
    for (int c = 0; c < t->ncols; c++) {
        put_value(t, c, &in->cols[c][r]);
    }
    return end_row(f, t);
}

struct status *tape_put_row(struct fiber *f, struct tape *t, const struct row *row)
{
    for (int c = 0; c < t->ncols; c++) {
        put_value(t, c, &row->v[c]);
    }
    return end_row(f, t);
}

struct status *tape_put_batch(struct fiber *f, struct tape *t, const struct batch *in)
{
    for (int r = 0; r < in->nrows; r++) {
        TRY(tape_put(f, t, in, r));
    }
    return NULL;
}

struct status *tape_flush(struct fiber *f, struct tape *t)
{
    TRY(t->npending > 0 ? write_chunk(f, t) : NULL);
    buf_deinit(&t->pending);
    return NULL;
}

int64_t tape_rows(const struct tape *t)
{
    return t->rows;
}

size_t tape_read_bytes(const struct tape *t)
{
    return t->largest_bytes;
}

/* ---- reading a tape ---- */

struct tape_reader {
    struct tape *tape;
    struct arena *reading; /* of `batch` */
    struct batch *batch;   /* the chunk read last; or NULL */
    int64_t batch_first;
};

static void release_chunk(void *reader)
{
    struct tape_reader *r = reader;
    arena_destroy(r->reading);
    *r = (struct tape_reader){.tape = r->tape};
}

struct tape_reader *tape_reader_create(struct arena *a, struct tape *t)
{
    struct tape_reader *r = ARENA_NEW(a, struct tape_reader);
    r->tape = t;
    arena_on_free(a, release_chunk, r);
    return r;
}

static struct datum get_value(struct reader *in, bool has_bytes)
{
    uint64_t size = read_varint(in);
    if (size == 0) {
        return DATUM_NULL;
    }
    struct datum d = {.i = 0};
    struct slice bytes = read_raw(in, has_bytes ? size - 1 : sizeof(d.i));
    if (has_bytes) {
        return datum_bytes(bytes);
    }
    if (reader_ok(in)) {
        memcpy(&d.i, bytes.data, sizeof(d.i));
    }
    return d;
}

static struct status *read_chunk(struct fiber *f, struct tape_reader *r, const struct chunk *chunk)
{
    const struct tape *t = r->tape;
    release_chunk(r);
    r->reading = arena_create(0);
    TRY(arena_reserve(r->reading, chunk->extent.size + datums_bytes(t, chunk->nrows)));
    uint8_t *bytes = arena_alloc(r->reading, chunk->extent.size);
    TRY(temp_file_read(f, t->spill->file, &chunk->extent, bytes));
    struct batch *b = batch_create(r->reading, t->ncols, t->types, chunk->nrows);
    struct reader in;
    reader_init(&in, slice_make(bytes, chunk->extent.size - 1));
    for (b->nrows = 0; b->nrows < chunk->nrows; b->nrows++) {
        for (int c = 0; c < t->ncols; c++) {
            b->cols[c][b->nrows] = get_value(&in, t->has_bytes[c]);
        }
    }
    TRY(reader_finish(&in, "temporary file"));
    r->batch = b;
    r->batch_first = chunk->first;
    return NULL;
}

struct status *tape_find(struct fiber *f, struct tape *t, int64_t at, const struct batch **out,
                         int *out_row)
{
    if (t->reader == NULL) {
        t->reader = tape_reader_create(t->spill->memory, t);
    }
    return tape_reader_find(f, t->reader, at, out, out_row);
}

struct status *tape_reader_find(struct fiber *f, struct tape_reader *r, int64_t at,
                                const struct batch **out, int *out_row)
{
    struct tape *t = r->tape;
    ASSERT(at >= 0 && at < t->rows);
    if (r->batch == NULL || at < r->batch_first || at >= r->batch_first + r->batch->nrows) {
        TRY(tape_flush(f, t));
        size_t low = 0, high = t->count;
        while (high - low > 1) {
            size_t middle = low + (high - low) / 2;
            if (t->chunks[middle].first <= at) {
                low = middle;
            } else {
                high = middle;
            }
        }
        TRY(read_chunk(f, r, &t->chunks[low]));
    }
    *out = r->batch;
    *out_row = (int)(at - r->batch_first);
    return NULL;
}

struct op_tape {
    struct op_base base;
    struct tape_reader *reader;
    struct batch *part;
    int64_t at;
};

static struct status *tape_run(struct fiber *f, struct op_base *base, struct batch **out)
{
    struct op_tape *o = (struct op_tape *)base;
    if (o->at == o->reader->tape->rows) {
        release_chunk(o->reader);
        return NULL;
    }
    const struct batch *b = NULL;
    int row = 0;
    TRY(tape_reader_find(f, o->reader, o->at, &b, &row));
    for (int c = 0; c < b->ncols; c++) {
        o->part->cols[c] = b->cols[c] + row;
    }
    o->part->nrows = o->part->cap = b->nrows - row < BATCH_ROWS ? b->nrows - row : BATCH_ROWS;
    o->part->arena = b->arena;
    o->at += o->part->nrows;
    *out = o->part;
    return NULL;
}

struct op *op_tape(struct arena *a, struct tape *t)
{
    struct op_tape *o = op_alloc(a, sizeof(*o), t->ncols, t->types, tape_run);
    o->reader = tape_reader_create(a, t);
    o->part = batch_shell(a, t->ncols, t->types, 0);
    return &o->base.op;
}

/* ---- splits ---- */

struct split {
    int depth;
    struct tape *tapes[2][PARTS];
    int nsides;
    int next;            /* part to open */
    struct op *op;       /* of the part in work; or NULL */
    struct arena *round; /* its memory */
};

struct split *split_create(struct spill *s, const struct op *left, const struct op *right)
{
    struct split *p = ARENA_NEW(s->memory, struct split);
    p->depth = s->depth;
    p->nsides = right != NULL ? 2 : 1;
    for (int i = 0; i < PARTS; i++) {
        p->tapes[0][i] = tape_create(s, left->ncols, left->types);
        p->tapes[1][i] = right != NULL ? tape_create(s, right->ncols, right->types) : NULL;
    }
    p->round = op_arena(s->memory);
    return p;
}

/* Each depth takes its own bits from the top of the hash; hash tables take the lower half. */
_Static_assert(SPILL_DEPTH_MAX <= 32 / PART_BITS, "splits and tables share no bits");

struct tape *split_tape(struct split *p, int side, uint64_t hash)
{
    return p->tapes[side][(hash << (p->depth * PART_BITS)) >> (64 - PART_BITS)];
}

struct status *split_flush(struct fiber *f, struct split *p)
{
    for (int side = 0; side < p->nsides; side++) {
        for (int i = 0; i < PARTS; i++) {
            TRY(tape_flush(f, p->tapes[side][i]));
        }
    }
    return NULL;
}

bool split_is_futile(const struct split *p, int side)
{
    int used = 0;
    for (int i = 0; i < PARTS; i++) {
        used += p->tapes[side][i]->rows > 0;
    }
    return used <= 1;
}

struct status *split_next(struct fiber *f, struct split *p, struct op_base *parent,
                          split_opener open, struct batch **out)
{
    TRY(p->next == 0 ? split_flush(f, p) : NULL);
    for (*out = NULL;; p->next++) {
        TRY(p->op != NULL ? op_next(f, p->op, out) : NULL);
        if (*out != NULL) {
            return NULL;
        }
        p->op = NULL; /* it reads only tapes: there is nothing to close */
        arena_reset(p->round);
        if (p->next == PARTS) {
            return NULL;
        }
        struct op *left = op_tape(p->round, p->tapes[0][p->next]);
        struct op *right = p->nsides > 1 ? op_tape(p->round, p->tapes[1][p->next]) : NULL;
        p->op = open(parent, p->round, left, right, p->depth + 1);
    }
}
