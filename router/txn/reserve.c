/*
 * Reservations, which turn conflicts into waits (docs/PROTOCOL.md, section 13).
 *
 * Before a scan that has caused serialization failures (learned.h), the transaction reserves the keys
 * that it is about to read, and advances its snapshot if they have changed. The scan then runs as any
 * other. Nothing here is needed for correctness, so whatever cannot be done is left out.
 */
#include "txn_internal.h"

#include "base/mem.h"
#include "base/scoped.h"
#include "learned.h"
#include "router_shared.h"
#include "sql/fragment_join.h"

#include <stdlib.h>

enum {
    POINTS_MAX = 64, /* a scan with more points or ranges reserves its table instead */
    RANGES_MAX = 8,
    ROWS_MAX = 32,      /* of a range with more rows, only the range is reserved */
    REQUESTS_MAX = 256, /* in one transaction */
    STATEMENTS_MAX = 10000,
};

/* A client's statement. Its reads carry the command numbers from `command` to that of the next. */
struct shaped_statement {
    uint64_t command, shape;
    bool has_reserved;
};

struct reserving {
    struct shaped_statement *statements;
    int statement_count, statement_cap;
    uint64_t shape; /* of the running statement */
    int requests;
    bool uses_lessons;
    uint8_t used[LESSONS_MAX / 8];        /* a bit for each lesson */
    uint8_t holds_table[LESSONS_MAX / 8]; /* the same */
    /* If the snapshot could not advance, the earlier read that had changed. A failure is its fault. */
    struct txn_lost_read obstacle;
};

static bool test_and_set(uint8_t *bits, ptrdiff_t index)
{
    uint8_t mask = (uint8_t)(1U << (index % 8));
    bool was_set = (bits[index / 8] & mask) != 0;
    bits[index / 8] |= mask;
    return was_set;
}

static uint64_t now_ns(const struct router *r)
{
    return loop_now_ns(r->loop);
}

/* ---- statements and their failures ---- */

void txn_statement_shape(struct txn *t, uint64_t shape)
{
    if (!t->options.reserves || t->options.implicit || !txn_may_advance(t)) {
        return;
    }
    if (t->reserving == NULL) {
        t->reserving = MEM_NEW(struct reserving);
    }
    struct reserving *x = t->reserving;
    x->shape = shape;
    if (x->statement_count == x->statement_cap && x->statement_cap < STATEMENTS_MAX) {
        x->statement_cap = x->statement_cap * 2 + 8;
        x->statements =
            mem_realloc(x->statements, sizeof(*x->statements) * (size_t)x->statement_cap);
    }
    if (x->statement_count < x->statement_cap) {
        x->statements[x->statement_count++] = (struct shaped_statement){t->statement, shape, false};
    } else { /* later reads are not attributed */
        x->statements[x->statement_count - 1].shape = 0;
    }
}

void txn_reserving_end(struct txn *t)
{
    struct reserving *x = t->reserving;
    if (x == NULL) {
        return;
    }
    for (int i = 0; x->uses_lessons && i < LESSONS_MAX; i++) {
        struct lesson *lesson = &t->router->learned->lessons[i];
        if (test_and_set(x->used, i) && lesson->shape != 0) {
            learned_run(lesson, t->written_count > 0, now_ns(t->router));
        }
    }
    mem_free(x->statements);
    mem_free(x);
    t->reserving = NULL;
}

static struct txn_lost_read lost_read_of(const struct txn *t, const Sherd__V1__Conflict *c)
{
    const struct reserving *x = t->reserving;
    if (x == NULL || c->statement == 0 || c->table_id == 0) {
        return (struct txn_lost_read){0};
    }
    int at = x->statement_count - 1;
    while (at >= 0 && x->statements[at].command > c->statement) {
        at--;
    }
    if (at < 0) {
        return (struct txn_lost_read){0};
    }
    return (struct txn_lost_read){x->statements[at].shape, c->table_id,
                                  x->statements[at].has_reserved};
}

void txn_note_conflict(struct txn *t, const Sherd__V1__Conflict *c)
{
    struct txn_conflict *out = t->options.conflict;
    if (c == NULL || out == NULL) {
        return;
    }
    buf_clear(&out->key);
    buf_put(&out->key, c->key.data, c->key.len);
    out->table_id = c->table_id;
    out->was_read = c->statement != 0;
    out->commit = c->commit;
    out->winner_incarnation = c->winner != NULL ? c->winner->incarnation : 0;
    out->winner_counter = c->winner != NULL ? c->winner->counter : 0;
    out->winner_node = c->winner_node;
    struct txn_lost_read lost = lost_read_of(t, c);
    if (lost.shape != 0) {
        out->lost = t->reserving->obstacle.shape != 0 ? t->reserving->obstacle : lost;
    }
}

static void learn(struct router *r, void *data)
{
    const struct txn_lost_read *lost = data;
    if (r == NULL) {
        return;
    }
    if (r->learned == NULL) {
        r->learned = MEM_NEW(struct learned);
    }
    learned_failure(r->learned, lost->shape, lost->table_id, lost->was_reserved, now_ns(r));
}

/* Reservations help only if the sessions of all loops make them. */
void txn_learn_from(struct router *r, struct txn_lost_read lost)
{
    for (unsigned i = 0; lost.shape != 0 && i < loops_up(r->loop); i++) {
        if (i == loop_index(r->loop)) {
            learn(r, &lost);
        } else {
            router_send(r, i, learn, &lost, sizeof(lost));
        }
    }
}

/* ---- reserving ---- */

/* What the shards have said about the reservations of one scan. */
struct outcome {
    bool waited, is_newer;
};

static struct status *send_reserve(struct fiber *f, struct txn *t, uint64_t shard_id,
                                   const struct key_span *spans, int n, struct outcome *out)
{
    SCOPED_ARENA(a);
    Sherd__V1__ReserveRequest q = SHERD__V1__RESERVE_REQUEST__INIT;
    q.n_spans = (size_t)n;
    q.spans = ARENA_ARRAY(a, Sherd__V1__ReservedSpan *, n);
    for (int i = 0; i < n; i++) {
        struct slice key = spans[i].start;
        struct slice end = spans[i].is_point ? slice_make(NULL, 0) : spans[i].end;
        q.spans[i] = ARENA_NEW(a, Sherd__V1__ReservedSpan);
        sherd__v1__reserved_span__init(q.spans[i]);
        q.spans[i]->key = (ProtobufCBinaryData){key.len, (uint8_t *)(uintptr_t)key.data};
        q.spans[i]->end = (ProtobufCBinaryData){end.len, (uint8_t *)(uintptr_t)end.data};
    }
    struct txn_ref ref;
    txn_fill_ref(t, txn_part(t, shard_id), &ref);
    q.shard_id = shard_id;
    q.txn = &ref.ref;
    t->stats.rpcs++;
    t->reserving->requests++;
    Sherd__V1__ReserveReply *reply = NULL;
    struct status *st =
        shard_call(f, t->router, shard_id, RPC_SHARD_RESERVE, &q, true, a, (void **)&reply, NULL);
    if (status_is(st, STATUS_MOVED)) {
        status_free(st);
        return NULL;
    }
    if (st != NULL) {
        txn_note_lost(txn_part(t, shard_id), st);
        return st;
    }
    out->waited |= reply->waited;
    out->is_newer |= reply->is_newer;
    return txn_learn_handle(t, txn_part(t, shard_id), reply->handle);
}

static uint64_t shard_of(const struct txn *t, struct slice key)
{
    const struct shard_info *s = shard_map_find(t->router->meta, key);
    return s != NULL ? s->shard_id : 0;
}

/* The spans are in key order, and so are the reservations, so that scans do not deadlock. A range is
 * reserved by its first key, which makes readers of the same range wait for each other. */
static struct status *reserve_spans(struct fiber *f, struct txn *t, const struct key_span *spans,
                                    int n, struct outcome *out)
{
    for (int first = 0; first < n;) {
        uint64_t shard_id = shard_of(t, spans[first].start);
        int end = first + 1;
        while (end < n && shard_of(t, spans[end].start) == shard_id) {
            end++;
        }
        if (shard_id != 0) {
            TRY(send_reserve(f, t, shard_id, spans + first, end - first, out));
        }
        first = end;
    }
    for (int i = 0; i < n; i++) { /* a range may go on in other shards, which were not asked */
        out->is_newer |= !spans[i].is_point;
    }
    return NULL;
}

static struct status *reserve_table(struct fiber *f, struct txn *t, ptrdiff_t lesson,
                                    uint32_t table_id, struct outcome *out)
{
    if (test_and_set(t->reserving->holds_table, lesson)) {
        return NULL;
    }
    uint8_t key[4];
    set_u32(key, table_id);
    out->is_newer = true;
    return reserve_spans(f, t, &(struct key_span){.start = slice_make(key, 4), .is_point = true}, 1,
                         out);
}

static int compare_spans(const void *a, const void *b)
{
    return slice_cmp(((const struct key_span *)a)->start, ((const struct key_span *)b)->start);
}

/* Finds the keys of the rows that the scan would give now, at most ROWS_MAX + 1 of them. */
static struct status *find_rows(struct fiber *f, struct txn *t, struct arena *a,
                                const struct fragment *scan, struct key_span *out, int *out_n)
{
    struct fragment fr = scan->joins != NULL ? fragment_outer(scan) : *scan;
    bool takes_first =
        fr.limit >= 0 && fr.limit <= ROWS_MAX && fr.nsort + fr.naggs + fr.ngroups == 0;
    fr.limit = takes_first ? fr.limit : ROWS_MAX + 1;
    fr.nprojections = fr.ngroups = fr.naggs = fr.nsort = 0;
    fr.change = NULL;
    fr.lock = LOCK_NONE;
    fr.is_joined = false;
    fr.with_key = true;
    struct op *op = txn_scan_newest(a, t, &fr);
    struct batch *b = NULL;
    struct status *st = op_next(f, op, &b);
    while (st == NULL && b != NULL && *out_n <= ROWS_MAX) {
        for (int i = 0; i < b->nrows && *out_n <= ROWS_MAX; i++) {
            struct slice key = arena_copy(a, datum_slice(&b->cols[b->ncols - 1][i]));
            out[(*out_n)++] = (struct key_span){.start = key, .is_point = true};
        }
        st = op_next(f, op, &b);
    }
    op_close(op);
    if (status_is(st, STATUS_INVALID)) { /* the filter has failed on a row that is too new */
        status_free(st);
        return NULL;
    }
    return st;
}

static struct status *reserve_rows(struct fiber *f, struct txn *t, const struct fragment *fr,
                                   struct outcome *out)
{
    SCOPED_ARENA(a);
    struct key_span rows[ROWS_MAX + 1];
    int n = 0;
    TRY(find_rows(f, t, a, fr, rows, &n));
    if (n == 0 || n > ROWS_MAX) {
        return NULL;
    }
    qsort(rows, (size_t)n, sizeof(*rows), compare_spans);
    return reserve_spans(f, t, rows, n, out);
}

/* Reserves what the fragment reads, if its table has a lesson. is_inner: it is the inner side of a
 * join in the shards, whose keys are not known here. */
static struct status *reserve_scan(struct fiber *f, struct txn *t, const struct fragment *fr,
                                   bool is_inner, struct outcome *out)
{
    struct reserving *x = t->reserving;
    struct router *r = t->router;
    struct lesson *lesson = learned_find(r->learned, x->shape, fr->table_id, now_ns(r));
    if (lesson == NULL) {
        return NULL;
    }
    ptrdiff_t index = lesson - r->learned->lessons;
    x->uses_lessons = true;
    (void)test_and_set(x->used, index);
    x->statements[x->statement_count - 1].has_reserved = true;
    int ranges = 0;
    for (int i = 0; i < fr->nspans; i++) {
        ranges += !fr->spans[i].is_point;
    }
    bool has_keys = !is_inner && fr->nspans <= POINTS_MAX && ranges <= RANGES_MAX;
    if (lesson->reserves_table || !has_keys) {
        TRY(reserve_table(f, t, index, fr->table_id, out));
    }
    if (has_keys) {
        TRY(reserve_spans(f, t, fr->spans, fr->nspans, out));
    }
    if (!is_inner && (ranges > 0 || fr->is_lookup) && fr->entry == NULL && !fr->is_keys_only) {
        TRY(reserve_rows(f, t, fr, out));
    }
    if (out->waited) {
        lesson->needed_ns = now_ns(r);
        metric_add(r->m_reservation_waits, 1);
    }
    return NULL;
}

struct status *txn_reserve(struct fiber *f, struct txn *t, const struct fragment *fr)
{
    struct reserving *x = t->reserving;
    if (x == NULL || t->router->learned == NULL || fr->lock_wait != LOCK_WAIT ||
        x->requests >= REQUESTS_MAX || x->obstacle.shape != 0 || !txn_may_advance(t)) {
        return NULL;
    }
    struct outcome outcome = {0};
    TRY(reserve_scan(f, t, fr, false, &outcome));
    for (const struct fragment_join *j = fr->joins; j != NULL; j = j->next) {
        TRY(reserve_scan(f, t, j->inner, true, &outcome));
    }
    if (!outcome.is_newer || t->start == 0) {
        return NULL;
    }
    bool is_advanced = false;
    TRY(txn_advance(f, t, &is_advanced));
    if (!is_advanced && t->options.conflict != NULL) {
        x->obstacle = t->options.conflict->lost;
    }
    return NULL;
}
