/*
 * A Read request, in the order that R1 prescribes:
 *
 *   timestamp (given, or LATEST: R2, R8) -> leadership (L2) -> raise the cache over the spans -> wait
 *   for pending locks -> leadership again if that parked -> gather chunks, run the fragment over
 *   them
 *
 * The fragment's pipeline: candidates -> row of an index entry -> decode -> filter -> lock ->
 * project -> {partial aggregate | top-N | limit}. The operators of sql/operator.h do the aggregate
 * and the top-N with `source` as their input; without them the source's batches are the result.
 *
 * A locking read locks each row that passes the filter and looks at the newest version under the
 * lock (W2): newer than the snapshot is a conflict, at READ COMMITTED the row is judged again as it
 * is now, or with all it is joined with: the statement runs again with a newer snapshot, under the
 * locks that it has. But a row that has got another key meanwhile (MVCC_MOVED) is a conflict there,
 * too: it lives on elsewhere, perhaps in another shard, and the statement runs again with a newer
 * snapshot, which has it. With ts = 0 nothing of the statement has been seen by anybody, so the
 * snapshot moves up and the page is read again.
 *
 * A claim (SKIP LOCKED, R6) records only the rows that it locks, and skips a row that would be a conflict.
 *
 * A change (UPDATE, DELETE) is a locking read that is part of a Write request: the rows under the
 * locks are computed anew and put into the workspace. It waits for the lock of a single row before
 * it chooses a timestamp, so that writers of a hot row queue once and then read it as it is. A
 * newer version moves the snapshot here where the request allows it (W4, part_move()).
 */
#include "read.h"

#include "api/rpc.h"
#include "base/buggify.h"
#include "base/check.h"
#include "base/long_bytes.h"
#include "base/store/warm.h"
#include "base/turn.h"
#include "base/zone/set.h"
#include "bounds.h"
#include "branch/overlay_work.h"
#include "join.h"
#include "journal/logged.h"
#include "metadata/rule_set.h"
#include "observe.h"
#include "participant/fences.h"
#include "participant/guard.h"
#include "participant/kept.h"
#include "participant/long_row.h"
#include "participant/look_ahead.h"
#include "participant/piece.h"
#include "reading.h"
#include "sql/entry_form.h"
#include "sql/fragment_join.h"
#include "sql/fragment_rows.h"
#include "sql/fragment_sums.h"
#include "sql/zone/fragment.h"
#include "sql/operator_impl.h"

/* ---- spans ---- */

static struct slice span_end(const struct key_span *k, struct buf *scratch)
{
    if (!k->is_point) {
        return k->end;
    }
    buf_clear(scratch);
    buf_put_slice(scratch, k->start);
    buf_put_u8(scratch, 0);
    return buf_slice(scratch);
}

static struct status *check_spans(const struct part *p, const struct fragment *fr)
{
    for (int i = 0; i < fr->nspans; i++) {
        const struct key_span *k = &fr->spans[i];
        bool is_here = k->is_point ? state_holds(p->state, k->start)
                                   : state_holds_range(p->state, k->start, k->end);
        if (!is_here) {
            return status_new(MOVED, "keys of another shard");
        }
    }
    return NULL;
}

/* Both may have moved while the read was parked. */
static struct status *check_watermark(struct reading *rd)
{
    if (rd->epoch != rd->p->state->epoch) {
        TRY(check_spans(rd->p, rd->fr));
        rd->epoch = rd->p->state->epoch; /* A check that has failed must fail again. */
    }
    if (rd->ts < rd->p->state->watermark && !bug_on(BUG_TXN_READ_COLLECTED)) {
        return status_hint(
            status_sql(INVALID, "72000", "snapshot too old"),
            "The row versions that it needs have been garbage-collected; see storage.gc_ttl.");
    }
    return NULL;
}

/* R1 (1) to (3). */
static struct status *settle(struct fiber *f, struct reading *rd)
{
    struct part *p = rd->p;
    TRY(rd->work != NULL ? piece_wait_own(f, p, rd->work) : NULL);
    TRY(part_confirm(f, p)); /* Without a lease it parks, and the shard may split meanwhile. */
    TRY(check_watermark(rd));
    struct key_span k;
    for (int i = 0; i < rd->fr->nspans; i++) {
        if (scan_rest(&rd->scan, i, &k)) {
            part_raise(p, &k, rd->ts);
        }
    }
    if (p->locks.pending_count != 0 || reading_is_leased(rd)) {
        uint32_t before = 0;
        for (int i = 0; i < rd->fr->nspans; i++) {
            if (scan_rest(&rd->scan, i, &k)) {
                before++;
                TRY(reading_await_writers(f, rd, &k));
            }
        }
        if (before != 0) {
            TRY(part_confirm(f, p)); /* (4): same term, still the leader */
            TRY(check_watermark(rd));
        }
    }
    if (shard_observer.read != NULL) {
        for (int i = 0; i < rd->fr->nspans; i++) {
            if (scan_rest(&rd->scan, i, &k)) {
                reading_observe(rd, k);
            }
        }
    }
    return NULL;
}

/* R5: only the decoded columns are validated. */
struct work_reading reading_use(const struct reading *rd, bool has_rows)
{
    return (struct work_reading){
        rd->fr->table_id, rd->req->current ? NULL : work_columns_of(rd->work, rd->fr), !has_rows};
}

/* ---- long rows ---- */

struct status *reading_check(struct fiber *f, struct reading *rd)
{
    TRY(part_confirm(f, rd->p));
    TRY(rd->work != NULL ? part_check_open(rd->p, rd->work) : NULL);
    return check_watermark(rd);
}

struct status *reading_load_long(struct fiber *f, struct reading *rd, struct slice key,
                                 struct slice *io_row)
{
    struct arena *a = rd->scratch;
    if (long_row_size(*io_row) >= LONG_BYTES) {
        a = rd->longest = rd->longest != NULL ? rd->longest : arena_create(0);
    }
    struct status *st = long_row_read(f, rd->p, a, key, io_row);
    struct status *cause = st == NULL || st->code == STATUS_CORRUPT ? reading_check(f, rd) : NULL;
    if (cause != NULL) {
        status_free(st);
        return cause;
    }
    return st;
}

static struct status *load_last(struct fiber *f, struct reading *rd)
{
    struct scan_chunk *c = &rd->chunk;
    int at = c->count - 1;
    TRY(reading_load_long(f, rd, c->keys[at], &c->rows[at]));
    c->pks[at] = rd->fr->is_lookup || rd->fr->is_keys_only ? c->rows[at] : c->keys[at];
    return NULL;
}

/* ---- locks ---- */

/* READ COMMITTED: the row as it is now, under the lock. *out_keep false: gone, or filtered out. */
static struct status *judge_again(struct fiber *f, struct reading *rd, struct batch *b, int at,
                                  bool *out_keep)
{
    struct mvcc_version v;
    bool found = false;
    struct slice pk = rd->chunk.pks[at];
    struct mvcc_view view = part_bare_view(rd->p, NULL);
    view.undecided = bug_on(BUG_PLACE_NOT_HIDDEN) ? NULL : view.undecided;
    TRY(mvcc_newest(mvcc_own_only(view), pk, &rd->p->scratch, &v, &found));
    if (!found && mvcc_has_base(&view, pk)) { /* It is still the base row that was read. */
        *out_keep = true;
        return NULL;
    }
    *out_keep = found && !v.is_tombstone;
    if (!*out_keep) {
        return NULL;
    }
    struct slice row = arena_copy(rd->scratch, v.row);
    TRY((v.form & MVCC_LONG) != 0 ? reading_load_long(f, rd, pk, &row) : NULL);
    struct batch *one = NULL;
    int sel = 0, n = 0;
    TRY(reading_select(f, rd, &row, &pk, 1, &one, &sel, &n));
    *out_keep = n == 1;
    for (int c = 0; *out_keep && c < rd->ncols; c++) {
        b->cols[c][at] = one->cols[c][0];
    }
    return NULL;
}

/* READ COMMITTED, the key under the lock is newer than the snapshot: what was read under it is not
 * here any more. The part knows of no such version in most cases (newest_move), without a look. */
static struct status *has_moved(struct reading *rd, struct slice pk, bool *out)
{
    *out = false;
    return rd->ts < rd->p->newest_move && !bug_on(BUG_TXN_MOVED_UNSEEN)
               ? mvcc_moved_since(part_stored_view(rd->p, NULL), pk, rd->ts, &rd->p->scratch, out)
               : NULL;
}

/* M7: the transaction has had the row locked since the version of the snapshot, so no later version has
 * changed a key. FOR KEY SHARE then returns that version, as it did in an earlier run. */
static bool has_kept_its_key(const struct reading *rd, const struct lock_hold *h)
{
    return rd->fr->lock == LOCK_KEY_SHARE && rd->fr->lock_wait != LOCK_WAIT_WRITERS &&
           rd->work->isolation != SHERD__V1__ISOLATION__SERIALIZABLE && h->first_ts <= rd->ts + 1;
}

/* How to ask for the lock of a row. LOCK_WAIT_WRITERS does not wait for who has only locked it. */
static enum lock_wait wait_for_row(const struct reading *rd, struct slice pk)
{
    if (rd->fr->lock_wait != LOCK_WAIT_WRITERS) {
        return rd->fr->lock_wait;
    }
    return lock_has_writer(&rd->p->locks, pk, NULL) || piece_has_foreign(rd->p, rd->fr, rd->work)
               ? LOCK_WAIT
               : LOCK_SKIP;
}

/* R6: the row has changed since the snapshot, so it was locked until a moment ago. */
static struct status *claim_changed(struct fiber *f, struct reading *rd, struct batch *b, int at,
                                    bool *out_keep)
{
    bool is_lost = rd->work->isolation != SHERD__V1__ISOLATION__READ_COMMITTED || rd->fr->is_joined;
    TRY(is_lost ? NULL : has_moved(rd, rd->chunk.pks[at], &is_lost));
    *out_keep = is_lost && bug_on(BUG_CLAIM_TAKES_STALE);
    return is_lost ? NULL : judge_again(f, rd, b, at, out_keep);
}

/* R6: the lock alone would not do, because ROLLBACK TO releases it. */
static void record_claimed(struct reading *rd)
{
    for (int i = 0; rd->work->isolation == SHERD__V1__ISOLATION__SERIALIZABLE && i < rd->nsel;
         i++) {
        struct key_span row = {.start = rd->chunk.pks[rd->sel[i]], .is_point = true};
        work_read_rows(rd->work, &row, rd->ts, false, reading_use(rd, true));
    }
}

/* If the key has no version under the lock, the row that was read is its base row. */
static struct status *lock_row(struct fiber *f, struct reading *rd, int at, uint64_t seq,
                               struct lock_hold **out)
{
    struct work *w = rd->work;
    struct base_row seen = {rd->chunk.pks[at], rd->chunk.rows[at]};
    if (rd->p->state->bases != NULL && !rd->fr->is_keys_only && rd->fr->entry == NULL &&
        !rd->scan.is_bare && work_find(w, seen.key) == NULL) {
        w->base.seen = &seen;
    }
    struct status *st = part_lock(f, rd->p, w, seq, seen.key, rd->fr->lock,
                                  wait_for_row(rd, seen.key), rd->lock_timeout_ms, out);
    w->base.seen = NULL;
    return st;
}

static struct status *lock_rows(struct fiber *f, struct reading *rd, struct batch *b)
{
    bool is_committed = rd->work->isolation == SHERD__V1__ISOLATION__READ_COMMITTED;
    uint64_t changed = 0; /* the newest version of rows that change what is joined */
    int kept = 0;
    for (int i = 0, ahead = 0; i < rd->nsel; i++) {
        if (i == ahead) {
            ahead += look_ahead_rows(rd->p, rd->work, rd->chunk.pks, rd->sel + i, rd->nsel - i);
        }
        int at = rd->sel[i];
        struct lock_hold *h = NULL;
        uint64_t seq = rd->fr->change != NULL ? rd->seq : rd->work->seq;
        if (rd->fr->lock_wait == LOCK_SKIP &&
            kept_skips(rd->work, rd->chunk.pks[at], rd->fr->lock)) {
            continue;
        }
        TRY(lock_row(f, rd, at, seq, &h));
        if (rd->ts < rd->p->state->watermark) { /* what it waited for may be collected */
            TRY(check_watermark(rd));
        }
        bool keep = h != NULL; /* NULL: SKIP LOCKED */
        bool is_rewritten = false;
        if (keep && rd->req->hidden_from != 0) {
            TRY(part_is_rewritten(rd->p, rd->work, rd->chunk.pks[at], rd->req->hidden_from,
                                  &is_rewritten));
        }
        if (is_rewritten && rd->req->skips_rewritten) {
            keep = false;
        } else if (is_rewritten && rd->fr->change != NULL) {
            rd->is_refused = true; /* V3 */
            return NULL;
        }
        bool is_newer = keep && work_find(rd->work, rd->chunk.pks[at]) == NULL &&
                        h->newest_ts > rd->ts && !has_kept_its_key(rd, h);
        if (is_newer && rd->is_claim) {
            TRY(claim_changed(f, rd, b, at, &keep));
            if (!keep) {
                lock_undo_one(&rd->p->locks, h, seq - 1);
            }
        } else if (is_newer) {
            bool is_conflict = !is_committed;
            if (is_committed) {
                TRY(has_moved(rd, rd->chunk.pks[at], &is_conflict));
            }
            if (is_conflict) {
                rd->newest = h->newest_ts; /* W2 */
                conflicts_note(&rd->p->conflicts,
                               (struct conflict){rd->work->id, rd->chunk.pks[at], h->newest_ts,
                                                 rd->fr->table_id, 0});
                rd->is_deleted = !h->newest_live && !h->newest_moved;
                if (is_committed) { /* the row is not here: who moves it back is not to wait */
                    lock_undo_one(&rd->p->locks, h, seq - 1);
                }
                return NULL;
            }
            if (!h->newest_live) { /* Whoever inserts the key again is not to wait. */
                lock_undo_one(&rd->p->locks, h, seq - 1);
                continue;
            }
            TRY(judge_again(f, rd, b, at, &keep));
            if (keep && rd->fr->is_joined && h->newest_ts > changed) {
                changed = h->newest_ts;
            }
        }
        if (rd->fr->lock_wait == LOCK_WAIT_WRITERS && h != NULL) {
            lock_undo_one(&rd->p->locks, h, seq - 1);
            h = NULL;
        } else if (rd->fr->lock_wait == LOCK_WAIT_WRITERS) { /* another has only locked it */
            keep = true;
            TRY(is_committed ? judge_again(f, rd, b, at, &keep) : NULL);
        }
        if (keep) {
            rd->holds[kept] = h;
            rd->sel[kept++] = at;
        }
    }
    rd->nsel = kept;
    rd->newest = changed; /* the locks stay: the next time nothing of this has changed */
    return NULL;
}

/* ---- changes ---- */

/* Puts what becomes of the locked rows into the workspace. The holds stay while that is open. */
static struct status *change_rows(struct fiber *f, struct reading *rd, struct batch *in,
                                  struct batch **out)
{
    const struct fragment *fr = rd->fr;
    struct work *w = rd->work;
    if (w->state != WORK_OPEN) {
        return part_gone();
    }
    struct batch *rows;
    turn_evaluation_begin();
    struct status *computed =
        fragment_change_rows(&rd->eval, fr, in, rd->sel, rd->nsel, &rows, &rd->is_refused);
    TRY(reading_end_evaluation(f, rd, computed));
    if (rd->is_refused) {
        *out = NULL;
        return NULL;
    }
    struct datum *row = ARENA_ARRAY(rd->scratch, struct datum, fr->nrow_columns + 1);
    struct buf bytes = {0};
    struct status *st = NULL;
    for (int i = 0; i < rd->nsel && st == NULL; i++) {
        buf_clear(&bytes);
        if (!fr->change->is_delete) {
            size_t size = 0;
            for (int c = 0; c < fr->nrow_columns; c++) {
                row[c] = rows->cols[c][i];
                size += row[c].is_null ? 0 : row[c].len;
            }
            if (size >= LONG_BYTES && ((st = long_reserve(f, &bytes, size)) != NULL ||
                                       (st = work_reserve(f, w, size)) != NULL)) {
                break;
            }
            row_encode(&bytes, fr->row_columns, fr->nrow_columns, row);
            /* The chunk has the row as of the snapshot, which another commit may have followed. */
            row_put_stamp(&bytes,
                          row_version(rd->chunk.rows[rd->sel[i]]) + rd->holds[i]->newest_ts);
        }
        st = part_put(f, w, rd->holds[i], rd->seq, fr->change->is_delete ? WORK_DELETE : WORK_PUT,
                      buf_slice(&bytes));
        st = st != NULL ? st : logged_relieve(f, w);
    }
    if (rd->req->wants_row && bytes.len <= SHARD_ROW_KEPT) {
        rd->changed = arena_copy(rd->arena, buf_slice(&bytes));
    }
    buf_deinit(&bytes);
    if (w->unshed_bytes > SHARD_PIECE_BYTES && w->unshed_bytes > piece_threshold(rd->p)) {
        rd->page_end = 0; /* B2: the workspace is relieved between requests */
    }
    if (!fr->change->returns_rows) {
        rows->ncols = 0;
    }
    *out = rows;
    return st;
}

/* The lock of a single row that somebody else holds now. A row that is not there (any more) is
 * left to the scan: nobody waits for a row that may come. */
static struct status *lock_ahead(struct fiber *f, struct reading *rd)
{
    const struct fragment *fr = rd->fr;
    struct part *p = rd->p;
    if (fr->nspans != 1 || !fr->spans[0].is_point || fr->is_lookup || fr->filter != NULL ||
        fr->lock_wait != LOCK_WAIT) {
        return NULL;
    }
    struct slice key = fr->spans[0].start;
    if (!lock_is_wanted(&p->locks, key) || lock_hold_of(&p->locks, &rd->work->owner, key) != NULL) {
        return NULL;
    }
    struct mvcc_top top;
    for (bool parked = true; parked;) {
        TRY(overlay_top(f, rd->work, part_bare_view(p, rd->work), key, &top, &parked));
    }
    if (!top.is_found || top.version.is_tombstone) {
        return NULL;
    }
    if (rd->work->replays != 0 && rd->work->isolation != SHERD__V1__ISOLATION__SERIALIZABLE) {
        return NULL; /* M7: its old snapshot may not have the row. */
    }
    struct lock_hold *h = NULL;
    return part_lock(f, p, rd->work, rd->seq, key, fr->lock, LOCK_WAIT, rd->lock_timeout_ms, &h);
}

/* ---- the source ---- */

/* Dead keys have a limit of their own, so that a few of them do not move the end of a page. */
static bool is_page_full(const struct reading *rd)
{
    return rd->candidates >= rd->page_end || rd->scan.dead >= rd->page_end;
}

/* A chunk is a turn, but the last of a read keeps its turn for the answer. It may have waited for
 * locks. */
static struct status *end_turn(struct fiber *f, struct reading *rd, bool is_last)
{
    if (!scan_is_done(&rd->scan)) {
        TRY(scan_yield(f, &rd->scan, is_last));
    }
    TRY(part_confirm(f, rd->p));
    return check_watermark(rd);
}

struct status *reading_end_chunk(struct fiber *f, struct reading *rd)
{
    return end_turn(f, rd, is_page_full(rd));
}

static struct status *gather(struct reading *rd)
{
    bool is_observed = rd->uses_cache && shard_observer.gather != NULL;
    return (is_observed ? shard_observer.gather : scan_gather)(&rd->scan, rd->scratch, &rd->chunk);
}

static struct status *gather_over_base(struct fiber *f, struct reading *rd)
{
    struct scan *s = &rd->scan;
    bool parked = false;
    TRY(scan_fetch_window(f, s, &rd->chunk, &parked));
    TRY(scan_warm(f, s, &rd->chunk, &parked));
    TRY(parked ? reading_check(f, rd) : NULL);
    TRY(gather(rd));
    parked = false;
    TRY(scan_gather_keys(f, s, rd->scratch, &rd->chunk, &parked));
    return parked ? reading_check(f, rd) : NULL;
}

/* A scan that may be long begins with few rows. If those come from the disk, the workers read the rest,
 * which then passes neither through the loop's iterator nor through the block cache. */
static struct status *gather_warmed(struct fiber *f, struct reading *rd)
{
    enum { FIRST_STEP_ROWS = 128 };
    struct scan *s = &rd->scan;
    int want = s->want;
    bool may_be_long = s->may_read_ahead && s->ahead == NULL && want == BATCH_ROWS &&
                       (rd->fr->limit < 0 || reading_reduces(rd));
    if (may_be_long && s->seen == 0 && rd->chunk.count == 0 && rd->fr->nspans == 1 &&
        store_is_cold(rd->p->state->store)) {
        s->want = FIRST_STEP_ROWS;
    }
    bool parked = false;
    if (rd->uses_cache || !scan_probe_ranges(s, rd->scratch, &rd->chunk)) {
        TRY(scan_warm(f, s, &rd->chunk, &parked));
        TRY(parked ? reading_check(f, rd) : NULL);
        TRY(gather(rd));
    }
    s->want = want;
    s->has_met_disk |= may_be_long && parked;
    return NULL;
}

static struct status *gather_chunk(struct fiber *f, struct reading *rd, int want)
{
    struct scan *s = &rd->scan;
    uint64_t left = rd->page_end - rd->candidates;
    scan_begin_chunk(s, left < (uint64_t)want ? (int)left : want, &rd->chunk);
    for (;;) {
        TRY(reading_fill_range(f, rd));
        if (s->has_base) {
            TRY(gather_over_base(f, rd));
        } else if (!scan_probe_points(s, rd->scratch, &rd->chunk)) {
            TRY(gather_warmed(f, rd));
        }
        if (scan_has_chunk(s, &rd->chunk)) {
            rd->candidates += (uint64_t)rd->chunk.count;
            return reading_fill_missed(f, rd, &s->cached_keys);
        }
        TRY(end_turn(f, rd, false));
    }
}

struct status *reading_gather(struct fiber *f, struct reading *rd, int want, bool *out_has_chunk)
{
    *out_has_chunk = false;
    for (;;) {
        if (scan_is_done(&rd->scan) || is_page_full(rd)) {
            return NULL;
        }
        arena_destroy(rd->longest);
        rd->longest = NULL;
        TRY(gather_chunk(f, rd, want));
        TRY(rd->chunk.ends_long ? load_last(f, rd) : NULL);
        if (rd->fr->is_lookup && rd->chunk.count != 0) {
            TRY(reading_look_up_rows(f, rd));
        } else if (rd->fr->entry != NULL) {
            TRY(entry_form_rows(rd->scratch, rd->fr, rd->chunk.count, rd->chunk.keys,
                                rd->chunk.rows));
        }
        if (rd->chunk.count != 0) {
            break;
        }
        if (!scan_is_done(&rd->scan)) {
            TRY(reading_end_chunk(f, rd));
        }
    }
    size_t count = (size_t)rd->chunk.count;
    rd->unpacked_bytes += rd->scan.bytes * (count - (size_t)rd->chunk.packed.count) / count;
    *out_has_chunk = true;
    return NULL;
}

/* One chunk through the pipeline. *out NULL: this page has no more candidates. */
static struct status *next_chunk(struct fiber *f, struct reading *rd, int want, struct batch **out)
{
    *out = NULL;
    bool has_chunk = false;
    TRY(reading_gather(f, rd, want, &has_chunk));
    if (!has_chunk) {
        return NULL;
    }
    struct batch *b = NULL;
    rd->eval.arena = rd->scratch;
    TRY(reading_select(f, rd, rd->chunk.rows, rd->chunk.pks, rd->chunk.count, &b, rd->sel,
                       &rd->nsel));
    reading_drop_passed(rd);
    if (rd->fr->lock != LOCK_NONE) {
        TRY(lock_rows(f, rd, b));
        if (rd->newest != 0 || rd->is_refused) {
            return NULL;
        }
        if (rd->is_claim) {
            record_claimed(rd);
        }
    }
    return rd->fr->change != NULL ? change_rows(f, rd, b, out) : reading_project(f, rd, b, out);
}

static struct status *source_next(struct fiber *f, struct op *op, struct batch **out)
{
    struct reading *rd = CONTAINER_OF(op, struct reading, source);
    (void)turn_evaluation_end(); /* reading_end_chunk() checks the reader anyway */
    if (rd->candidates != 0) {
        arena_reset(rd->scratch);
        TRY(reading_end_chunk(f, rd));
    }
    TRY(next_chunk(f, rd, rd->chunk.cap, out));
    turn_evaluation_begin(); /* of the aggregates' arguments */
    return NULL;
}

/* ---- results ---- */

static struct status *run_operators(struct fiber *f, struct reading *rd, struct batch **out)
{
    rd->source = (struct op){.next = source_next, .ncols = rd->nout, .types = rd->out_types};
    rd->scratch = op_arena(rd->arena);
    struct op *op = fragment_reduce(rd->arena, rd->fr, &rd->source);
    *out = batch_create(rd->arena, op->ncols, op->types, 0);
    struct batch *b = NULL;
    struct status *st = op_next(f, op, &b);
    for (; st == NULL && b != NULL; st = op_next(f, op, &b)) {
        batch_append(rd->arena, out, b);
    }
    (void)turn_evaluation_end(); /* all rows have been read */
    op_close(op);
    return st;
}

/* The plain path: chunks are appended until the page is full, and the scan goes back to just behind
 * the last row that was taken. */
static struct status *run_plain(struct fiber *f, struct reading *rd, struct batch **out)
{
    const Sherd__V1__ReadRequest *req = rd->req;
    int64_t max_rows = req->max_rows != 0 ? req->max_rows : SHARD_READ_ROWS;
    if (rd->fr->limit >= 0 && rd->fr->limit < max_rows) {
        max_rows = rd->fr->limit;
    }
    size_t max_bytes = req->max_bytes != 0 ? req->max_bytes : SHARD_READ_BYTES;
    max_bytes = max_bytes < SHARD_READ_BYTES_MAX ? max_bytes : SHARD_READ_BYTES_MAX;
    struct batch *all = NULL;
    size_t bytes = 0;
    rd->scratch = rd->arena;
    bool is_first = true;
    int64_t least = 16; /* rows of a chunk that goes through a filter */
    while (max_rows > (all != NULL ? all->nrows : 0) && bytes < max_bytes) {
        int have = all != NULL ? all->nrows : 0;
        int64_t left = max_rows - have;
        int64_t look =
            (rd->fr->filter != NULL || rd->fr->sieves != NULL) && left < least ? least : left;
        least *= least < 256 ? 4 : 1;
        int want = look < rd->chunk.cap ? (int)look : rd->chunk.cap;
        if (rd->fr->lock != LOCK_NONE && left < want) {
            want = (int)left; /* lock no row that is not returned */
        }
        if (!is_first) {
            rd->scratch = rd->scratch == rd->arena ? op_arena(rd->arena) : rd->scratch;
            arena_reset(rd->scratch);
            TRY(reading_end_chunk(f, rd));
        }
        is_first = false;
        struct batch *b = NULL;
        TRY(next_chunk(f, rd, want, &b));
        if (b == NULL) {
            break;
        }
        if (b->nrows > left) {
            b->nrows = (int)left;
            scan_cut(&rd->scan, &rd->chunk, rd->sel[left - 1]);
            if (rd->fr->is_lookup) { /* the next page meets the later entries again */
                rd->missed_count = rd->missed_before[rd->sel[left - 1]];
            }
        }
        if (rd->longest != NULL) { /* the page ends, so its bytes need no copy */
            all = all != NULL ? batch_concat(rd->arena, all, b) : b;
            break;
        }
        if (all == NULL) {
            all = b;
        } else {
            batch_append(rd->arena, &all, b);
        }
        bytes += batch_reply_bytes(b);
    }
    *out = all != NULL ? all : batch_create(rd->arena, rd->nout, rd->out_types, 1);
    return NULL;
}

static struct status *run_pipeline(struct fiber *f, struct reading *rd, struct batch **out)
{
    *out = NULL;
    bool is_parallel = rd->req->is_parallel && !rd->req->passes_commits;
    TRY(is_parallel ? reading_run_parallel(f, rd, out) : NULL);
    if (*out == NULL) {
        TRY(reading_reduces(rd) ? run_operators(f, rd, out) : run_plain(f, rd, out));
        rd->reply->suits_parallel = reading_suits_parallel(rd, *out);
    }
    return NULL;
}

/* ---- the request ---- */

static void prepare_types(struct reading *rd)
{
    struct fragment *fr = rd->fr;
    struct arena *a = rd->arena;
    bool with_key = fr->with_key || fr->is_keys_only;
    rd->ncols = fr->ncolumns + (with_key ? 1 : 0);
    rd->types = ARENA_ARRAY(a, uint32_t, rd->ncols + 1);
    for (int i = 0; i < fr->ncolumns; i++) {
        rd->types[i] = fr->row_columns[fr->columns[i]].type;
    }
    rd->types[fr->ncolumns] = TYPE_BYTEA;
    if (fr->change != NULL) {
        rd->nout = fr->change->returns_rows ? fr->nrow_columns : 0;
        rd->out_types = ARENA_ARRAY(a, uint32_t, rd->nout + 1);
        for (int i = 0; i < rd->nout; i++) {
            rd->out_types[i] = fr->row_columns[i].type;
        }
    } else if (fr->nprojections == 0) {
        rd->nout = rd->ncols;
        rd->out_types = rd->types;
    } else {
        rd->nout = fr->nprojections + (with_key ? 1 : 0);
        rd->out_types = ARENA_ARRAY(a, uint32_t, rd->nout + 1);
        for (int i = 0; i < fr->nprojections; i++) {
            rd->out_types[i] = fr->projections[i]->type;
        }
        rd->out_types[fr->nprojections] = TYPE_BYTEA;
    }
    int points = 0;
    for (int i = 0; i < fr->nspans; i++) {
        points += fr->spans[i].is_point;
    }
    bool all_points = points == fr->nspans;
    int cap = all_points && fr->nspans < BATCH_ROWS ? fr->nspans : BATCH_ROWS;
    int turn = rd->p->env->turn_rows != 0 ? rd->p->env->turn_rows : expr_rows_a_turn(fr->weight);
    cap = cap < 1 ? 1 : cap > turn ? turn : cap;
    rd->chunk.cap = cap;
    /* Not zeroed: a short range uses a tenth of them. */
    rd->chunk.keys = arena_alloc(a, sizeof(struct slice) * (size_t)cap);
    rd->chunk.rows = arena_alloc(a, sizeof(struct slice) * (size_t)cap);
    rd->chunk.pks = arena_alloc(a, sizeof(struct slice) * (size_t)cap);
    rd->chunk.spans = arena_alloc(a, sizeof(int) * (size_t)cap);
    int fetched = fr->is_lookup || points > cap ? cap : points;
    rd->chunk.fetched = arena_alloc(a, sizeof(struct mvcc_row) * (size_t)fetched);
    rd->uses_cache = (rd->req->uses_cache ||
                      (shard_observer.allows_cache != NULL && shard_observer.allows_cache())) &&
                     scan_may_use_cache(rd->p, fr);
    if (rd->uses_cache) {
        rd->chunk.packed.slots = arena_alloc(a, sizeof(uint16_t) * (size_t)cap);
        rd->chunk.packed.parts = arena_alloc(a, sizeof(struct packed_part) * (size_t)cap);
        rd->chunk.segments = arena_alloc(a, sizeof(struct segment *) * (size_t)cap);
    }
    rd->sel = arena_alloc(a, sizeof(int) * (size_t)cap);
    rd->missed_before = fr->is_lookup ? arena_alloc(a, sizeof(size_t) * (size_t)cap) : NULL;
    rd->holds = fr->lock != LOCK_NONE ? ARENA_ARRAY(a, struct lock_hold *, cap) : NULL;
}

/* R4: what this page has read: from where it began to where the next one goes on. */
static void record_page(struct reading *rd, const struct key_span *begun, const bool *has_begun)
{
    bool has_rows = !rd->fr->is_lookup && !rd->fr->is_keys_only && rd->fr->entry == NULL;
    struct buf scratch = {0};
    for (int i = 0; i < rd->fr->nspans; i++) {
        if (!has_begun[i]) {
            continue;
        }
        struct key_span k = begun[i], rest;
        if (scan_rest(&rd->scan, i, &rest)) {
            if (i != rd->scan.span || !rd->scan.has_pos) {
                continue; /* not reached */
            }
            if (rd->fr->is_reverse) {
                k.start = rest.end;
                k.end = span_end(&k, &scratch);
            } else {
                k.end = rest.start;
            }
            k.is_point = false;
        }
        work_read_rows(rd->work, &k, rd->ts, rd->req->current, reading_use(rd, has_rows));
    }
    buf_deinit(&scratch);
}

static void free_buf(void *ctx)
{
    buf_deinit(ctx);
}

static struct status *reserve_reply(struct fiber *f, struct reading *rd, const struct batch *b)
{
    if (rd->encoded == NULL) {
        rd->encoded = ARENA_NEW(rd->arena, struct buf);
        arena_on_free(rd->arena, free_buf, rd->encoded);
    }
    size_t size = batch_reply_bytes(b);
    TRY(long_reserve(f, rd->encoded, size));
    return size >= LONG_BYTES ? reading_check(f, rd) : NULL;
}

/* Whether the error may depend on the contents of rows (R4). */
static bool tells_of_rows(const struct status *st)
{
    return st->code == STATUS_INVALID || st->code == STATUS_CONSTRAINT ||
           st->code == STATUS_LIMIT || st->code == STATUS_UNSUPPORTED;
}

static struct status *run_page(struct fiber *f, struct reading *rd, struct batch **out)
{
    struct fragment *fr = rd->fr;
    struct slice resume = slice_make(rd->req->resume_key.data, rd->req->resume_key.len);
    scan_deinit(&rd->scan);
    TRY(scan_init(&rd->scan, rd->p, rd->work, fr, rd->ts, resume, rd->req->resume_span,
                  rd->uses_cache));
    rd->scan.hidden_from = rd->req->hidden_from;
    keymap_init(&rd->passed);
    rd->candidates = 0;
    rd->missed_count = 0;
    rd->newest = 0;
    rd->is_refused = false;
    rd->changed.len = 0;
    rd->page_end =
        rd->p->env->turn_rows != 0
            ? (uint64_t)rd->p->env->turn_rows * SHARD_SHORT_PAGE_TURNS
            : (uint64_t)SHARD_SCAN_PAGE / BATCH_ROWS * (uint64_t)expr_rows_a_turn(fr->weight);
    if (fr->naggs != 0 && fr->ngroups == 0 && !fr->is_lookup && fr->joins == NULL &&
        fr->ncolumns == 0) {
        rd->page_end *= 8; /* counting holds no memory */
    }
    if (rd->checks_rows && rd->page_end > SHARD_SHORT_LOOKUP) {
        rd->page_end = SHARD_SHORT_LOOKUP;
    }
    struct key_span *begun = NULL;
    bool *has_begun = NULL;
    if (rd->is_recording) {
        begun = ARENA_ARRAY(rd->arena, struct key_span, fr->nspans + 1);
        has_begun = ARENA_ARRAY(rd->arena, bool, fr->nspans + 1);
        for (int i = 0; i < fr->nspans; i++) {
            has_begun[i] = scan_rest(&rd->scan, i, &begun[i]);
            begun[i].start = arena_copy(rd->arena, begun[i].start);
            begun[i].end = arena_copy(rd->arena, begun[i].end);
        }
    }
    TRY(settle(f, rd));
    struct status *st = run_pipeline(f, rd, out);
    st = st != NULL ? st : reserve_reply(f, rd, *out);
    bool has_told = st == NULL || tells_of_rows(st);
    if (has_told && rd->newest == 0 && rd->is_recording) {
        record_page(rd, begun, has_begun);
    }
    return st;
}

static struct status *newer_version(const struct reading *rd)
{
    return status_hint(status_new(CONFLICT, "could not serialize access due to concurrent %s",
                                  rd->is_deleted ? "delete" : "update"),
                       "The transaction might succeed if retried.");
}

/* Before the page runs again. */
static void undo_change(struct reading *rd)
{
    if (rd->fr->change != NULL) {
        work_undo(rd->work, &rd->p->locks, rd->seq - 1);
    }
}

/* Whether another page follows the one with these rows. */
static bool has_more(const struct reading *rd, const struct batch *b)
{
    bool is_limited = rd->fr->limit >= 0 && rd->fr->nsort == 0 && rd->fr->naggs == 0 &&
                      rd->fr->ngroups == 0 && b->nrows >= rd->fr->limit && rd->missed_count == 0;
    return !scan_is_done(&rd->scan) && !is_limited;
}

/* R8: runs a lookup at H, and tells whether its result is valid. */
static struct status *try_high(struct fiber *f, struct reading *rd, struct batch **out,
                               bool *out_is_valid)
{
    rd->ts = rd->p->high;
    rd->checks_rows = true;
    struct status *st = run_page(f, rd, out);
    rd->checks_rows = false;
    *out_is_valid = false;
    if (st != NULL && tells_of_rows(st)) { /* These rows may be stale. */
        status_free(st);
        return NULL;
    }
    TRY(st);
    /* While the page was parked, a row's writer may have committed or become large. */
    bool may_have_lost_lock = rd->p->high != rd->ts || piece_has_foreign(rd->p, rd->fr, NULL);
    *out_is_valid = (!rd->has_met_lock || bug_on(BUG_LOOKUP_IGNORES_ROW_LOCK)) &&
                    (!has_more(rd, *out) || bug_on(BUG_LOOKUP_SECOND_PAGE)) &&
                    rd->missed_count == 0 && !may_have_lost_lock;
    return NULL;
}

/* ts was 0: the snapshot may move while nothing has been answered. */
static struct status *run_latest(struct fiber *f, struct reading *rd, struct batch **out)
{
    bool may_use_high = true;
    if (rd->fr->change != NULL) {
        TRY(lock_ahead(f, rd));
    }
    if (reading_may_try_high(rd)) {
        bool is_valid = false;
        TRY(try_high(f, rd, out, &is_valid));
        if (is_valid) {
            return NULL;
        }
    }
    for (int tries = 0; tries < SHARD_COMMIT_TRIES; tries++) {
        TRY(reading_choose_ts(f, rd, may_use_high));
        size_t spans = rd->work != NULL ? rd->work->span_count : 0;
        TRY(run_page(f, rd, out));
        if (rd->newest == 0 && (rd->missed_count == 0 || !rd->is_latest)) {
            if (rd->work != NULL && rd->work->start == 0) {
                rd->work->start = rd->ts;
            }
            return NULL;
        }
        may_use_high = may_use_high && rd->missed_count == 0; /* R2: one shard only */
        if (rd->work != NULL) {
            work_truncate_spans(rd->work, spans);
        }
        undo_change(rd);
        part_raise_high(rd->p, rd->newest);
    }
    return newer_version(rd);
}

/* A change at the transaction's snapshot, which moves when it may (W4). *out NULL with rd->newest:
 * a conflict. */
static struct status *run_change(struct fiber *f, struct reading *rd, bool may_move,
                                 struct batch **out)
{
    struct work *w = rd->work;
    rd->ts = rd->req->ts > w->start ? rd->req->ts : w->start;
    TRY(lock_ahead(f, rd));
    for (int tries = 0;; tries++) {
        size_t spans = w->span_count;
        TRY(run_page(f, rd, out));
        if (rd->newest == 0 || !may_move || tries == SHARD_COMMIT_TRIES) {
            return NULL;
        }
        work_truncate_spans(w, spans); /* what this page has read; what came before must hold */
        undo_change(rd);
        uint64_t to = rd->newest;
        bool ok = false;
        TRY(part_move(f, rd->p, w, to, &ok));
        if (!ok) {
            return NULL;
        }
        rd->ts = to;
    }
}

/* Rows that are joined: *out NULL with rd->newest is a conflict, and an answer: an error would end
 * the workspace of a first request, and its locks. */
static struct status *run_given(struct fiber *f, struct reading *rd, struct batch **out)
{
    rd->ts = rd->req->ts;
    return run_page(f, rd, out);
}

static void fill_handle(struct reading *rd)
{
    if (rd->work != NULL && rd->work->number != 0) {
        part_handle(rd->p, rd->work, rd->arena, &rd->reply->handle);
        rd->reply->reads_are_locked = work_reads_are_locked(rd->work);
    }
}

static void fill_reply(struct reading *rd, const struct batch *b)
{
    Sherd__V1__ReadReply *r = rd->reply;
    struct buf *out = rd->encoded;
    batch_encode(out, b);
    r->batch = (ProtobufCBinaryData){out->len, out->data};
    r->row = (ProtobufCBinaryData){rd->changed.len, (uint8_t *)(uintptr_t)rd->changed.data};
    r->ts = rd->ts;
    r->term = rd->p->term;
    r->rows_scanned = rd->scan.seen;
    r->keys_cached = rd->scan.cached;
    r->more = has_more(rd, b);
    if (r->more) {
        struct slice pos;
        if (rd->scan.has_pos) {
            pos = arena_copy(rd->arena, buf_slice(&rd->scan.pos));
        } else { /* at the beginning of a span */
            const struct key_span *k = &rd->fr->spans[rd->scan.span];
            struct buf end = {0};
            pos = arena_copy(rd->arena, rd->fr->is_reverse ? span_end(k, &end) : k->start);
            buf_deinit(&end);
        }
        r->resume_key = (ProtobufCBinaryData){pos.len, (uint8_t *)(uintptr_t)pos.data};
        r->resume_span = (uint32_t)rd->scan.span;
        scan_pause(&rd->scan);
    }
    if (rd->missed_count != 0) {
        r->n_missed = rd->missed_count;
        r->missed = ARENA_ARRAY(rd->arena, ProtobufCBinaryData, rd->missed_count);
        for (size_t i = 0; i < rd->missed_count; i++) {
            r->missed[i] =
                (ProtobufCBinaryData){rd->missed[i].len, (uint8_t *)(uintptr_t)rd->missed[i].data};
        }
    }
    fill_handle(rd);
}

static void fill_conflict(struct reading *rd)
{
    rd->reply->newer =
        rd->is_deleted ? SHERD__V1__NEWER__NEWER_DELETE : SHERD__V1__NEWER__NEWER_UPDATE;
    rd->reply->term = rd->p->term;
    fill_handle(rd);
}

/* A locking read has its place in the order of the transaction's writes (W1). Run again it finds
 * its locks. */
static struct status *take_seq(struct reading *rd)
{
    uint64_t seq = rd->req->seq;
    struct work *w = rd->work;
    if (seq == 0 || seq == w->seq) {
        return NULL;
    }
    if (seq != w->seq + 1) {
        return status_new(INVALID, "locking read %llu of a transaction comes after %llu",
                          (unsigned long long)seq, (unsigned long long)w->seq);
    }
    w->seq = seq;
    w->answer.is_error = true; /* a Write of this number is another request: it runs */
    return NULL;
}

static struct status *read_in_work(struct fiber *f, struct reading *rd, struct batch **out)
{
    struct work *w = rd->work;
    bool is_locking = rd->fr->lock != LOCK_NONE;
    if (rd->fr->nspans == 0 && !part_is_inside(rd->p, w)) { /* W7 */
        return part_gone();
    }
    if (is_locking) {
        TRY(fmutex_lock(f, &w->busy));
    }
    struct status *st = w->state != WORK_OPEN ? part_gone() : is_locking ? take_seq(rd) : NULL;
    if (st == NULL && rd->fr->lock > LOCK_KEY_SHARE) {
        st = guard_enter(f, w, rd->fr->table_id, rd->lock_timeout_ms);
    }
    if (st == NULL) {
        st = rd->req->ts != 0 ? run_given(f, rd, out) : run_latest(f, rd, out);
    }
    if (st == NULL && is_locking && w->state == WORK_OPEN) {
        st = piece_claim(f, rd->p, w);
    }
    if (st == NULL && is_locking) {
        st = part_confirm(f, rd->p); /* what was read under the locks is of this moment */
    }
    if (is_locking) {
        overlay_release(w);
        fmutex_unlock(&w->busy);
    }
    if (st == NULL && w->state != WORK_OPEN) {
        st = part_gone();
    }
    return st;
}

static bool needs_work(const Sherd__V1__ReadRequest *req, const struct fragment *fr)
{
    const Sherd__V1__TxnRef *t = req->txn;
    if (t == NULL || t->id == NULL || t->read_only) {
        return false;
    }
    return fr->lock != LOCK_NONE || req->current ||
           t->isolation == SHERD__V1__ISOLATION__SERIALIZABLE ||
           (t->handle != NULL && t->handle->number != 0);
}

/* The node must also have learned that there is a rule set, since that decides its mathematics. */
bool part_has_zones(const struct part *p, const struct fragment *fr)
{
    uint64_t id = fragment_zones_id(fr);
    return id == 0 || id == zone_set_id(NULL) ||
           (zone_set_with_id(id) != NULL &&
            meta_get(p->env->meta, slice_str(RULE_SET_KEY), NULL, NULL));
}

struct status *part_await_zones(struct fiber *f, struct part *p, const struct fragment *fr)
{
    if (part_has_zones(p, fr)) {
        return NULL;
    }
    TRY(meta_refresh(f, p->env->meta));
    TRY(part_enter(f, p));
    /* Otherwise they were replaced before this node started. */
    return part_has_zones(p, fr) ? NULL
                                 : status_hint(status_new(MOVED, "the time zones have changed"),
                                               "The statement has to be planned again.");
}

struct status *part_read(struct fiber *f, struct part *p, struct arena *a,
                         const Sherd__V1__ReadRequest *req, Sherd__V1__ReadReply *reply)
{
    struct reading rd = {.p = p, .arena = a, .req = req, .reply = reply};
    if (req->expect_term != 0 && req->expect_term != p->term) {
        return status_new(CONFLICT, "the shard's leader changed in the middle of a read");
    }
    TRY(fragment_decode(a, slice_make(req->fragment.data, req->fragment.len), &rd.fr));
    if (rd.fr->change != NULL) {
        return status_new(INVALID, "a change in a read request");
    }
    TRY(part_await_zones(f, p, rd.fr));
    fragment_inline_sums(a, rd.fr);
    if (rd.fr->joins != NULL) {
        return part_read_joined(f, p, a, req, rd.fr, reply);
    }
    TRY(fences_look_up(f, p, rd.fr->table_id, rd.fr->schema_version));
    TRY(check_spans(p, rd.fr));
    rd.epoch = p->state->epoch;
    TRY(fences_check(p, rd.fr->table_id, rd.fr->schema_version));
    rd.eval = *fragment_eval_ctx(a, rd.fr);
    prepare_types(&rd);
    struct batch *b = NULL;
    struct status *st;
    if (needs_work(req, rd.fr)) {
        TRY(part_workspace(p, req->txn, rd.fr->lock != LOCK_NONE, &rd.work));
        work_ref(rd.work);
        rd.lock_timeout_ms = req->txn->lock_timeout_ms;
        work_use_table(rd.work, rd.fr->table_id, rd.fr->schema_version);
        rd.is_recording = rd.work->isolation == SHERD__V1__ISOLATION__SERIALIZABLE || req->current;
        rd.is_claim = rd.fr->lock_wait == LOCK_SKIP && !req->current;
        rd.is_recording &= !req->unrecorded && !rd.is_claim;
        st = read_in_work(f, &rd, &b);
    } else if (rd.fr->lock != LOCK_NONE) {
        st = status_new(INVALID, "a locking read needs a transaction");
    } else {
        st = req->ts != 0 ? run_given(f, &rd, &b) : run_latest(f, &rd, &b);
    }
    if (st == NULL && rd.newest != 0) {
        fill_conflict(&rd);
    } else if (st == NULL) {
        fill_reply(&rd, b);
    }
    scan_deinit(&rd.scan);
    arena_destroy(rd.longest);
    work_unref(rd.work);
    if (st == NULL && rd.fr->lock == LOCK_NONE && !bug_on(BUG_BRANCH_NO_CONFIRM)) {
        /* A fence does not end a workspace that has no locks. */
        return fences_check_again(f, p, rd.fr->table_id, rd.fr->schema_version);
    }
    return fences_explain(f, p, rd.fr->table_id, rd.fr->schema_version, st);
}

struct status *part_change_decode(struct part *p, struct arena *a,
                                  const Sherd__V1__WriteRequest *req, struct fragment **out)
{
    const Sherd__V1__ReadRequest *q = req->change;
    struct fragment *fr;
    TRY(fragment_decode(a, slice_make(q->fragment.data, q->fragment.len), &fr));
    if (fr->change == NULL) {
        return status_new(INVALID, "a write request with a fragment that changes nothing");
    }
    TRY(check_spans(p, fr));
    TRY(fences_check(p, fr->table_id, fr->schema_version));
    *out = fr;
    return NULL;
}

struct status *part_change(struct fiber *f, struct part *p, struct work *w, struct arena *a,
                           const Sherd__V1__WriteRequest *req, struct fragment *fr, uint64_t seq,
                           Sherd__V1__ReadReply *reply, enum change_end *out_end,
                           uint64_t *out_newest, bool *out_deleted)
{
    const Sherd__V1__ReadRequest *q = req->change;
    struct reading rd = {.p = p,
                         .arena = a,
                         .req = q,
                         .reply = reply,
                         .fr = fr,
                         .work = w,
                         .seq = seq,
                         .lock_timeout_ms = req->txn->lock_timeout_ms};
    TRY(check_spans(p, fr)); /* it has waited for its turn */
    rd.epoch = p->state->epoch;
    work_use_table(w, fr->table_id, fr->schema_version);
    rd.is_recording = w->isolation == SHERD__V1__ISOLATION__SERIALIZABLE;
    rd.eval = *fragment_eval_ctx(a, rd.fr);
    prepare_types(&rd);
    struct batch *b = NULL;
    struct status *st = q->ts == 0 && w->start == 0 ? run_latest(f, &rd, &b)
                                                    : run_change(f, &rd, req->may_move, &b);
    if (st == NULL) {
        st = part_confirm(f, p); /* what was read under the locks is of this moment */
    }
    if (st == NULL && w->state != WORK_OPEN) {
        st = part_gone();
    }
    if (st == NULL) {
        *out_end = rd.is_refused ? CHANGE_REFUSED : rd.newest != 0 ? CHANGE_CONFLICT : CHANGE_DONE;
        *out_newest = rd.newest;
        *out_deleted = rd.is_deleted;
        if (*out_end == CHANGE_DONE) {
            fill_reply(&rd, b);
        }
    }
    scan_deinit(&rd.scan);
    arena_destroy(rd.longest);
    return fences_explain(f, p, rd.fr->table_id, rd.fr->schema_version, st);
}
