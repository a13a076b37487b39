/*
 * A page of rows is counted, and each is taken with the chance that the router asks for. No result
 * of a statement depends on it, so it reads the newest versions without a timestamp or a lease.
 *
 * A large table is not read whole: behind a page, a multiple of its bytes on disk is passed over and
 * taken to hold that multiple of its rows. What is not on disk yet has no size, and is read. That is
 * mostly the end of a range, so only the end of another shard's part may be passed over.
 */
#include "sample.h"

#include "api/pb.h"
#include "base/scoped.h"
#include "base/turn.h"
#include "participant/long_row.h"
#include "storage/warm.h"

enum {
    PAGE_KEYS = 4096,
    PAGE_BYTES = 2 << 20,
    HOP_PAGE_BYTES = 256 << 10,
    HOP_WARM_KEYS = 512,
    PAGE_VALUES = 1 << 16,
    WIDE_BYTES = 1024,
    HOP_KEY_BYTES = 256,
};

struct page {
    struct arena *a;
    const struct fragment *fr;
    Sherd__V1__SampleReply *reply;
    uint64_t bytes_max;
    struct batch *taken;
    struct datum *row;
    struct {
        uint32_t *v;
        int n, cap;
    } wide;
    struct slice next;               /* empty: the range has ended */
    struct slice long_key, long_ref; /* of the last row, if that is long and to be taken */
};

static struct status *take(struct page *x, struct slice row)
{
    const struct fragment *fr = x->fr;
    struct batch *b = x->taken;
    TRY(row_decode(row, fr->row_columns, fr->nrow_columns, fr->columns, fr->ncolumns, x->row));
    for (int c = 0; c < b->ncols; c++) {
        const struct datum *d = &x->row[c];
        bool is_wide = !d->is_null && d->len > WIDE_BYTES;
        b->cols[c][b->nrows] = is_wide ? DATUM_NULL : datum_copy(x->a, b->types[c], d);
        const uint32_t note[] = {(uint32_t)b->nrows, (uint32_t)c, d->len};
        for (int i = 0; is_wide && i < 3; i++) {
            TRY(ARENA_ROOM(x->a, &x->wide));
            x->wide.v[x->wide.n++] = note[i];
        }
    }
    b->nrows++;
    return NULL;
}

static struct status *read_page(struct page *x, struct mvcc_iter *it, struct loop *l, double rate)
{
    for (int keys = 0;; keys++) {
        bool is_paused;
        TRY(mvcc_iter_next(it, 1, &is_paused)); /* paused: a piece that does not count */
        if (!it->is_valid && !is_paused) {
            return NULL;
        }
        if (keys == PAGE_KEYS || x->reply->bytes >= x->bytes_max ||
            x->taken->nrows == x->taken->cap || x->long_key.len != 0) {
            x->next = arena_copy(x->a, it->key);
            return NULL;
        }
        if (it->is_valid && !it->version.is_tombstone) {
            x->reply->rows++;
            struct slice row = it->version.row;
            bool is_long = (it->version.form & MVCC_LONG) != 0;
            bool is_taken = (double)(loop_random(l) >> 11) * 0x1p-53 < rate;
            x->reply->bytes += it->key.len + (is_long ? long_row_size(row) : row.len);
            TRY(is_taken && !is_long ? take(x, row) : NULL);
            if (is_taken && is_long) {
                x->long_key = arena_copy(x->a, it->key);
                x->long_ref = arena_copy(x->a, row);
            }
        }
    }
}

static struct status *take_long(struct fiber *f, const struct part *p, struct page *x)
{
    SCOPED_ARENA(a);
    struct slice row = x->long_ref;
    uint64_t watermark = p->state->watermark;
    struct status *st = long_row_read(f, p, a, x->long_key, &row);
    if (status_is(st, STATUS_CORRUPT) && p->state->watermark != watermark) {
        status_free(st); /* replaced and collected meanwhile: the sample does without it */
        return NULL;
    }
    return st != NULL ? st : take(x, row);
}

static uint64_t bytes_on_disk(struct store *s, struct slice start, struct slice end)
{
    SCOPED_BUF(from);
    SCOPED_BUF(to);
    mvcc_data_key(&from, start);
    mvcc_data_key(&to, end);
    return store_approximate_size(s, buf_slice(&from), buf_slice(&to));
}

/* Moves x->next on by up to `times` the page that began at `start`. The key is found bit by bit. */
static void hop(struct page *x, struct store *s, struct slice start, struct slice end,
                uint32_t times, bool may_reach_end)
{
    uint64_t page = bytes_on_disk(s, start, x->next), wanted = page * times, found = 0;
    uint64_t rest = page > 0 ? bytes_on_disk(s, x->next, end) : 0;
    if (rest <= page) {
        return;
    }
    if (may_reach_end && rest <= wanted) {
        x->reply->passed = x->reply->rows * rest / page;
        x->next.len = 0;
        return;
    }
    wanted = wanted < rest - page ? wanted : rest - page;
    uint8_t bytes[HOP_KEY_BYTES] = {0};
    struct slice key = slice_make(bytes, 0);
    for (int bit = 0; bit < HOP_KEY_BYTES * 8 && found < wanted - wanted / 4; bit++) {
        uint8_t mask = (uint8_t)(0x80 >> bit % 8);
        key.len = (size_t)bit / 8 + 1;
        bytes[bit / 8] |= mask;
        uint64_t size = slice_cmp(key, end) >= 0       ? UINT64_MAX
                        : slice_cmp(key, x->next) <= 0 ? 0
                                                       : bytes_on_disk(s, x->next, key);
        if (size > wanted) {
            bytes[bit / 8] ^= mask;
        } else {
            found = size;
        }
    }
    if (found > 0) {
        x->reply->passed = x->reply->rows * found / page;
        x->next = arena_copy(x->a, key);
    }
}

/* A commit over several shards is acknowledged before its rows are in the store. */
static struct status *await_commits(struct fiber *f, struct part *p, const struct key_span *span)
{
    if (p->locks.pending_count == 0) {
        return NULL;
    }
    uint64_t now = 0;
    TRY(p->env->timestamp(f, p->env->ctx, &now));
    return part_wait_pending(f, p, span, now, NULL, PENDING_READ);
}

/* The bytes of a page that began in another shard are not known here. */
static void hop_behind_own_page(struct page *x, const struct part *p,
                                const Sherd__V1__SampleRequest *q, struct slice end, bool is_cut)
{
    x->next = x->fr->spans[0].start;
    x->reply->rows = q->page_rows;
    if (state_holds(p->state, pb_slice(q->page_start))) {
        hop(x, p->state->store, pb_slice(q->page_start), end, q->hop, is_cut);
    }
    x->reply->next = pb_bytes(x->next.len == 0 ? end : x->next);
}

struct status *part_sample(struct fiber *f, struct part *p, struct arena *a,
                           const Sherd__V1__SampleRequest *q, Sherd__V1__SampleReply *r)
{
    struct fragment *fr;
    TRY(fragment_decode(a, slice_make(q->fragment.data, q->fragment.len), &fr));
    if (fr->nspans != 1 || fr->spans[0].is_point || fr->spans[0].end.len == 0) {
        return status_new(INVALID, "a sample is taken of one range of keys");
    }
    if (q->page_start.len == 0) {
        TRY(warm_rows(f, p->state->store, fr->spans[0].start, fr->spans[0].end,
                      q->hop > 0 ? HOP_WARM_KEYS : PAGE_KEYS));
    }
    TRY(await_commits(f, p, &fr->spans[0]));
    struct slice start = fr->spans[0].start, end = fr->spans[0].end;
    if (!state_holds(p->state, start)) {
        return status_new(MOVED, "keys of another shard");
    }
    bool is_cut = !state_holds_range(p->state, start, end);
    end = is_cut ? arena_copy(a, buf_slice(&p->state->end)) : end;
    if (q->page_start.len > 0) {
        hop_behind_own_page(&(struct page){.a = a, .fr = fr, .reply = r}, p, q, end, is_cut);
        return NULL;
    }
    uint32_t *types = ARENA_ARRAY(a, uint32_t, fr->ncolumns + 1);
    for (int c = 0; c < fr->ncolumns; c++) {
        types[c] = fr->row_columns[fr->columns[c]].type;
    }
    int room = PAGE_VALUES / (fr->ncolumns + 1) + 1;
    struct page x = {.a = a,
                     .fr = fr,
                     .reply = r,
                     .bytes_max = q->hop > 0 ? HOP_PAGE_BYTES : PAGE_BYTES,
                     .taken =
                         batch_create(a, fr->ncolumns, types, room < PAGE_KEYS ? room : PAGE_KEYS),
                     .row = ARENA_ARRAY(a, struct datum, fr->ncolumns + 1)};
    struct mvcc_iter it;
    mvcc_iter_init(&it, part_bare_view(p, NULL), start, end, UINT64_MAX, false, true);
    TRY(mvcc_iter_close(&it, read_page(&x, &it, fiber_loop(f), q->rate)));
    if (x.next.len > 0 && q->hop > 0) {
        hop(&x, p->state->store, start, end, q->hop, is_cut);
    }
    TRY(x.long_key.len != 0 ? take_long(f, p, &x) : NULL);
    SCOPED_BUF(batch);
    batch_encode(&batch, x.taken);
    r->batch = pb_bytes(arena_copy(a, buf_slice(&batch)));
    r->wide = x.wide.v;
    r->n_wide = (size_t)x.wide.n;
    r->next = pb_bytes(x.next.len == 0 && is_cut ? end : x.next);
    return turn_share(f);
}
