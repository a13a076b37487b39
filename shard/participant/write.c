/*
 * Write requests: locks, judgement under the lock, own writes (W1 to W3), and the commit in the
 * same call (PROTOCOL section 7). A request is all or nothing: when an operation meets its
 * condition, what the request wrote before is undone; locks stay until the transaction ends (W6).
 *
 * Operations name keys and bytes; a change names rows by a fragment, which are found and computed
 * here (read.c).
 */
#include "api/pb.h"
#include "api/rpc.h"
#include "base/check.h"
#include "base/long_bytes.h"
#include "base/scoped.h"
#include "base/store/key_order.h"
#include "base/store/warm.h"
#include "base/turn.h"
#include "bounds.h"
#include "branch/overlay_work.h"
#include "exempt.h"
#include "fences.h"
#include "guard.h"
#include "journal/logged.h"
#include "kept.h"
#include "look_ahead.h"
#include "piece.h"
#include "read/read.h"
#include "sql/entry_form.h"
#include "storage/run.h"
#include "undone_reads.h"

enum { ABSENT_FIRST_ROWS = 16 }; /* of a base, which OP_ABSENT fetches before it asks for more */
enum { DISPLACED_WEIGHT = 6 }; /* A delete's lock and old row take about so many times its size. */

/* What a request has as bytes. */
struct decoded {
    struct fragment *fr;
    struct piece_row *run;
    size_t run_count;
};

struct writing {
    struct fiber *f;
    struct part *p;
    struct work *w;
    struct arena *arena;
    const Sherd__V1__WriteRequest *req;
    uint64_t seq;
    struct work_answer answer;
    struct fragment *fr; /* of the request's change, or NULL */
    Sherd__V1__ReadReply *change;
    size_t skipped_cap;
    bool warms_ranges; /* of OP_ABSENT. Until one has missed a block, they are probed instead. */
};

static void skip_op(struct writing *wr, uint32_t op)
{
    struct work_answer *an = &wr->answer;
    if (an->skipped_count == wr->skipped_cap) {
        wr->skipped_cap = wr->skipped_cap == 0 ? 8 : wr->skipped_cap * 2;
        an->skipped = mem_realloc(an->skipped, wr->skipped_cap * sizeof(*an->skipped));
    }
    an->skipped[an->skipped_count++] = op;
}

static void fail_op(struct writing *wr, uint32_t op)
{
    wr->answer.failed = true;
    wr->answer.conflict_op = op;
}

static void conflict_op(struct writing *wr, uint32_t op, const struct lock_hold *h)
{
    wr->answer.conflict = true;
    wr->answer.conflict_op = op;
    wr->answer.newest = h->newest_ts;
    wr->answer.is_deleted = !h->newest_live && !h->newest_moved;
    conflicts_note(&wr->p->conflicts, (struct conflict){wr->w->id, h->lock->node.key, h->newest_ts,
                                                        wr->req->table_id, 0});
}

static enum lock_mode op_mode(const Sherd__V1__KeyOp *op)
{
    switch (op->kind) {
    case SHERD__V1__OP_KIND__OP_INSERT:
    case SHERD__V1__OP_KIND__OP_DELETE:
        return LOCK_UPDATE;
    case SHERD__V1__OP_KIND__OP_EXISTS:
        return LOCK_KEY_SHARE;
    default:
        return op->lock >= LOCK_KEY_SHARE && op->lock <= LOCK_UPDATE ? (enum lock_mode)op->lock
                                                                     : LOCK_NO_KEY_UPDATE;
    }
}

static enum work_kind write_kind(const Sherd__V1__KeyOp *op)
{
    return op->kind != SHERD__V1__OP_KIND__OP_DELETE ? WORK_PUT
           : op->moved                               ? WORK_MOVE
                                                     : WORK_DELETE;
}

static bool is_live(const struct work *w, const struct lock_hold *h)
{
    const struct work_value *own = work_find(w, h->lock->node.key);
    return own != NULL ? !own->is_delete : h->newest_live;
}

/* Existence was judged on the newest version: that is what validation has to find unchanged (W3).
 */
static void read_point(struct writing *wr, struct slice key, uint64_t newest_ts)
{
    struct key_span point = {.start = key, .is_point = true};
    work_read_span(wr->w, &point, newest_ts > wr->w->start ? newest_ts : wr->w->start, false);
    wr->answer.newest = newest_ts; /* W12 */
}

static void meet_duplicate(struct writing *wr, const Sherd__V1__KeyOp *op, uint32_t index,
                           uint64_t newest_ts)
{
    read_point(wr, slice_make(op->key.data, op->key.len), newest_ts);
    if (op->skip_conflict) {
        skip_op(wr, index);
    } else {
        fail_op(wr, index);
    }
}

/* An insert does not wait for transactions that have only locked a row with its key, as every new
 * child of that row does. Unless *out_found, the insert has to take the lock. */
static struct status *find_locked_duplicate(struct fiber *f, struct work *w, struct slice key,
                                            bool *out_found, uint64_t *out_ts)
{
    struct part *p = w->part;
    struct mvcc_top top;
    for (bool parked = true; parked;) {
        if (!lock_is_wanted(&p->locks, key) || lock_has_writer(&p->locks, key, &w->owner) ||
            part_has_large(p)) {
            return NULL;
        }
        TRY(part_check_open(p, w));
        const struct work_value *own = work_find(w, key);
        if (own != NULL && own->is_delete) {
            return NULL;
        }
        TRY(overlay_top(f, w, part_walk_view(p, w), key, &top, &parked));
    }
    *out_found = top.is_found && !top.version.is_tombstone;
    *out_ts = top.version.ts;
    return NULL;
}

/* W3: an insert waits for another writer of its key in a mode that FOR KEY SHARE does not block, since
 * the row may still be there afterwards. Unless *out_found, the insert has to take the full lock. */
static struct status *await_written_duplicate(struct writing *wr, struct slice key, bool *out_found,
                                              uint64_t *out_ts)
{
    struct part *p = wr->p;
    struct work *w = wr->w;
    if (wr->req->nowait != LOCK_WAIT || part_has_large(p) ||
        !lock_has_writer(&p->locks, key, &w->owner)) {
        return NULL;
    }
    struct lock_hold *h = lock_hold_of(&p->locks, &w->owner, key);
    bool is_new = h == NULL;
    TRY(part_lock(wr->f, p, w, wr->seq, key, LOCK_NO_KEY_UPDATE, LOCK_WAIT,
                  wr->req->txn != NULL ? wr->req->txn->lock_timeout_ms : 0, &h));
    *out_found = is_live(w, h);
    *out_ts = h->newest_ts;
    if (is_new) { /* Waiting for the full lock with this one could deadlock, as in W11. */
        lock_release(&p->locks, h);
    }
    return NULL;
}

/* A turn's share of the keys from *io_start on, which is empty at the end. With a base, it stops at the
 * end of the window. */
static struct status *find_live(const struct work *w, const struct overlay *window,
                                struct buf *io_start, struct slice end, bool *out_found)
{
    struct mvcc_iter it;
    struct status *st = NULL;
    bool is_paused = false;
    struct mvcc_view view = part_bare_view(w->part, w);
    struct key_span range = {.start = buf_slice(io_start), .end = end};
    view.window = overlay_clip(window, false, &range) ? window : NULL;
    mvcc_iter_init(&it, view, range.start, range.end, UINT64_MAX, false, false);
    struct mvcc_cursor *shared = part_walk_view(w->part, w).cursor;
    if (shared != NULL) { /* The checks of one turn use the same iterator of the store. */
        it.data = shared->data;
        shared->data = NULL;
    }
    buf_clear(io_start);
    while (!*out_found && (st = mvcc_iter_next(&it, SHARD_SCAN_TURN, &is_paused)) == NULL &&
           (it.is_valid || is_paused)) {
        if (is_paused || it.seen > SHARD_SCAN_TURN) {
            buf_put_slice(io_start, it.key);
            break;
        }
        const struct work_value *own = work_find(w, it.key);
        *out_found = own == NULL || !own->is_delete;
    }
    if (io_start->len == 0 && !slice_eq(range.end, end)) {
        buf_put_slice(io_start, range.end);
    }
    if (shared != NULL && it.data != NULL && !it.is_hot && st == NULL) {
        st = store_iter_status(it.data);
        shared->data = it.data;
        it.data = NULL;
    }
    return mvcc_iter_close(&it, st);
}

/* OP_ABSENT: no live key in the span, now. Whoever is about to commit one is waited for: it has
 * released its lock on the referenced key already, where it did not need this one. If this sets
 * wr->warms_ranges, it has judged nothing. */
static struct status *check_absent(struct writing *wr, const Sherd__V1__KeyOp *op, uint32_t index)
{
    struct part *p = wr->p;
    struct work *w = wr->w;
    struct key_span span = {.start = slice_make(op->key.data, op->key.len),
                            .end = slice_make(op->value.data, op->value.len)};
    TRY(piece_wait_own(wr->f, p, w));
    SCOPED_BUF(rest);
    bool found = false;
    uint64_t high = 0;
    struct overlay window SCOPED(overlay_deinit) = {0};
    buf_put_slice(&rest, span.start);
    while (rest.len != 0 && !found) {
        TRY(high != 0 ? fiber_yield(wr->f) : NULL);
        struct key_span range = {.start = buf_slice(&rest), .end = span.end};
        if (bases_overlap(p->state, range.start, range.end) &&
            !overlay_covers(&window, range.start)) {
            uint32_t rows = high == 0 ? ABSENT_FIRST_ROWS : SHARD_SCAN_TURN;
            TRY(overlay_fetch_window(wr->f, p, &range, 1, false, rows, &window));
        }
        TRY(part_wait_pending(wr->f, p, &span, UINT64_MAX, w, PENDING_VALIDATE));
        TRY(part_check_open(p, w));
        high = high != 0 ? high : p->high;
        bool is_probe = !wr->warms_ranges && store_probe_begin(p->state->store);
        struct status *st = find_live(w, &window, &rest, span.end, &found);
        if (is_probe && !store_probe_end(p->state->store)) {
            status_free(st);
            mvcc_cursor_close(&p->cursor); /* Its iterator may have failed. */
            wr->warms_ranges = true;
            return NULL;
        }
        TRY(st);
    }
    for (struct keymap_node *n = keymap_at_or_above(&w->writes, span.start); n != NULL && !found;
         n = keymap_next(n)) {
        if (span.end.len != 0 && slice_cmp(n->key, span.end) >= 0) {
            break;
        }
        found = !work_write_of(n)->value->is_delete;
    }
    if (found) {
        work_read_span(w, &span, high, false); /* for who goes on from a savepoint */
        fail_op(wr, index);
    } else {
        /* Nothing above `high` is there, so this is the state at `high`; checked again at commit,
         * at every level: the lock on the parent does not keep children of other shards'
         * transactions away. */
        work_read_span(w, &span, high, true);
    }
    return NULL;
}

/* W11: an update that turns out to change a key must strengthen its row lock. If that has to wait,
 * it gives up the lock that its statement has taken, so that the holder can still update the row.
 * Returns 1 + the timestamp of the version that the statement has seen, or 0 if the lock stays. */
static uint64_t release_before_upgrade(struct writing *wr, struct lock_hold *h, enum lock_mode mode)
{
    uint64_t before = wr->req->txn->statement_seq;
    if (h == NULL || mode != LOCK_UPDATE || h->mode != LOCK_NO_KEY_UPDATE || h->is_write ||
        !h->is_judged || h->since[LOCK_NO_KEY_UPDATE] <= before ||
        h->since[LOCK_NO_KEY_UPDATE] <= wr->req->txn->savepoint_seq || part_has_large(wr->p) ||
        lock_try(&wr->p->locks, &wr->w->owner, h->lock->node.key, mode) != NULL) {
        return 0;
    }
    uint64_t seen = h->newest_ts + 1;
    kept_give_up(wr->w, h->lock->node.key);
    lock_undo_one(&wr->p->locks, h, h->since[LOCK_NO_KEY_UPDATE] - 1);
    return seen;
}

static struct status *write_op(struct writing *wr, const Sherd__V1__KeyOp *op, struct lock_hold *h)
{
    struct slice row = slice_make(op->value.data, op->value.len);
    TRY(op->is_logged ? logged_row(wr->f, wr->w, h, write_kind(op), row, op->keeps_old) : NULL);
    row.len = op->moved ? 0 : row.len; /* That is the new key, which only the journal needs. */
    work_write_put(wr->w, &wr->p->locks, h, wr->seq, write_kind(op), row);
    return op->is_logged ? logged_relieve(wr->f, wr->w) : NULL;
}

static struct status *do_op(struct writing *wr, const Sherd__V1__KeyOp *op, uint32_t index)
{
    struct part *p = wr->p;
    struct work *w = wr->w;
    struct slice key = slice_make(op->key.data, op->key.len);
    if (op->kind == SHERD__V1__OP_KIND__OP_ABSENT) {
        return check_absent(wr, op, index);
    }
    bool is_duplicate = false;
    uint64_t duplicate_ts = 0;
    if (op->kind == SHERD__V1__OP_KIND__OP_INSERT) {
        TRY(find_locked_duplicate(wr->f, w, key, &is_duplicate, &duplicate_ts));
        TRY(is_duplicate ? NULL : await_written_duplicate(wr, key, &is_duplicate, &duplicate_ts));
    }
    if (is_duplicate) {
        w->newest_seen = duplicate_ts > w->newest_seen ? duplicate_ts : w->newest_seen;
        meet_duplicate(wr, op, index, duplicate_ts);
        return NULL;
    }
    struct lock_hold *h = lock_hold_of(&p->locks, &w->owner, key);
    bool is_new = h == NULL;
    uint64_t seen = release_before_upgrade(wr, h, op_mode(op));
    enum lock_wait wait =
        wr->req->nowait <= LOCK_SKIP ? (enum lock_wait)wr->req->nowait : LOCK_WAIT;
    if (wait == LOCK_SKIP && op->kind == SHERD__V1__OP_KIND__OP_LOCK &&
        kept_skips(w, key, op_mode(op))) {
        skip_op(wr, index);
        return NULL;
    }
    TRY(part_lock(wr->f, p, w, wr->seq, key, op_mode(op), wait,
                  wr->req->txn != NULL ? wr->req->txn->lock_timeout_ms : 0, &h));
    if (h == NULL) {
        skip_op(wr, index);
        return NULL;
    }
    /* A put of a new key is an entry of an index that is not unique, which its row's lock protects. */
    h->is_private |=
        is_new && (op->is_private || (op->kind == SHERD__V1__OP_KIND__OP_PUT && !h->newest_live));
    if (seen != 0 && h->newest_ts + 1 != seen) {
        conflict_op(wr, index, h);
        return NULL;
    }
    bool is_rewritten = false;
    if (op->if_unchanged) {
        TRY(part_is_rewritten(p, w, key, wr->req->hidden_from, &is_rewritten));
    }
    if (is_rewritten) { /* V3 */
        if (op->skip_conflict) {
            skip_op(wr, index);
        } else {
            fail_op(wr, index);
        }
        return NULL;
    }
    switch (op->kind) {
    case SHERD__V1__OP_KIND__OP_INSERT:
        if (is_live(w, h)) {
            meet_duplicate(wr, op, index, h->newest_ts);
            if (is_new) { /* The statement may be waiting for another key in another shard. */
                lock_release(&p->locks, h);
            }
        } else if (part_is_conflict(w, h)) {
            conflict_op(wr, index, h); /* W2: a tombstone newer than the snapshot */
        } else {
            return write_op(wr, op, h);
        }
        return NULL;
    case SHERD__V1__OP_KIND__OP_EXISTS:
        if (!is_live(w, h)) {
            read_point(wr, key, h->newest_ts); /* the lock goes with ROLLBACK TO */
            fail_op(wr, index);
        }
        return NULL;
    case SHERD__V1__OP_KIND__OP_PUT:
    case SHERD__V1__OP_KIND__OP_DELETE:
    case SHERD__V1__OP_KIND__OP_LOCK:
        if (part_is_conflict(w, h)) {
            conflict_op(wr, index, h); /* W2 */
        } else if (op->kind != SHERD__V1__OP_KIND__OP_LOCK) {
            return write_op(wr, op, h);
        }
        return NULL;
    default:
        return status_new(INVALID, "unknown operation %d in a write request", (int)op->kind);
    }
}

static struct status *check_row(size_t len)
{
    return len <= SHARD_LONG_ROW_BYTES_MAX
               ? NULL
               : status_sql(LIMIT, "54000", "row of %zu bytes: at most %d are possible", len,
                            SHARD_LONG_ROW_BYTES_MAX);
}

static struct status *check_budget(const struct part *p, const struct work *w)
{
    size_t max = p->env->workspace_max != 0 ? p->env->workspace_max : SHARD_WORKSPACE_BYTES;
    return w->bytes <= max
               ? NULL
               : status_hint(status_sql(LIMIT, "54000",
                                        "transaction writes more than %zu MB in one shard",
                                        max >> 20),
                             "Commit in smaller steps, or raise sql.workspace_mb.");
}

struct status *part_put(struct fiber *f, struct work *w, struct lock_hold *h, uint64_t seq,
                        enum work_kind kind, struct slice row)
{
    struct part *p = w->part;
    TRY(check_row(row.len));
    TRY(logged_row(f, w, h, kind, row, false));
    work_write_put(w, &p->locks, h, seq, kind, row);
    return check_budget(p, w);
}

static struct status *check_sizes(const Sherd__V1__WriteRequest *req)
{
    for (size_t i = 0; i < req->n_ops; i++) {
        const Sherd__V1__KeyOp *op = req->ops[i];
        if (op->key.len == 0 || op->key.len > SHARD_KEY_BYTES_MAX) {
            return status_sql(LIMIT, "54000", "key of %zu bytes: at most %d are possible",
                              op->key.len, SHARD_KEY_BYTES_MAX);
        }
        /* The entry of a covering index has room for all that its row can hold. */
        struct slice covered = entry_value_split(slice_make(op->value.data, op->value.len)).columns;
        TRY(check_row(covered.len > 0 ? covered.len : op->value.len));
        if (op->is_logged && req->logging == NULL) {
            return status_new(INVALID, "a logged write must name its journal");
        }
    }
    return req->logging != NULL ? check_row(req->logging->note.len) : NULL;
}

static struct status *run_change(struct writing *wr)
{
    enum change_end end = CHANGE_DONE;
    wr->change = ARENA_NEW(wr->arena, Sherd__V1__ReadReply);
    sherd__v1__read_reply__init(wr->change);
    TRY(part_change(wr->f, wr->p, wr->w, wr->arena, wr->req, wr->fr, wr->seq, wr->change, &end,
                    &wr->answer.newest, &wr->answer.is_deleted));
    wr->answer.failed = end == CHANGE_REFUSED;
    wr->answer.conflict = end == CHANGE_CONFLICT;
    return NULL;
}

/* ---- new keys of a large request (B2) ---- */

struct sorted_op {
    struct slice key;
    size_t index;
};

static bool adds_row(const Sherd__V1__KeyOp *op)
{
    return op->kind == SHERD__V1__OP_KIND__OP_INSERT || op->kind == SHERD__V1__OP_KIND__OP_PUT;
}

/* A logged delete needs the old row, which it reads under a lock (J2). */
static bool deletes_row(const Sherd__V1__KeyOp *op)
{
    return op->kind == SHERD__V1__OP_KIND__OP_DELETE && !op->moved && !op->is_logged;
}

/* B2. Locks that become intents cannot be kept, and make the lock history useless for other
 * transactions (M6). So deletes become intents below the threshold only where neither matters. */
static bool may_convert_early(const struct part *p, const struct work *w)
{
    return store_has_lookup_shortcuts() && w->owner.first_run == 0 &&
           lock_history_has_rival(&p->kept.history, w->id, slice_str(""), LOCK_UPDATE);
}

static bool goes_straight(const struct writing *wr)
{
    size_t bytes = 0, deleted = 0, threshold = piece_threshold(wr->p);
    for (size_t i = 0; i < wr->req->n_ops; i++) {
        const Sherd__V1__KeyOp *op = wr->req->ops[i];
        if (op->kind == SHERD__V1__OP_KIND__OP_ABSENT) {
            return false; /* it must not see later operations */
        }
        size_t size = op->key.len + op->value.len + sizeof(struct work_write);
        bytes += adds_row(op) || deletes_row(op) ? size : 0;
        deleted += deletes_row(op) ? size : 0;
    }
    size_t total = wr->w->unshed_bytes + bytes + deleted * DISPLACED_WEIGHT;
    bool is_large = work_has_pieces(wr->w) || bytes > threshold ||
                    (total > threshold && may_convert_early(wr->p, wr->w));
    return wr->fr == NULL && is_large && bytes > threshold / 16;
}

/* The operations that add rows, or those that delete them. `rows` and `indexes` are room for all. */
static struct status *put_kind(struct writing *wr, const struct sorted_op *ops, bool deletes,
                               struct piece_row *rows, size_t *indexes, bool *io_done)
{
    size_t n = wr->req->n_ops, count = 0;
    for (size_t i = 0; i < n; i++) {
        const Sherd__V1__KeyOp *op = wr->req->ops[ops[i].index];
        if ((deletes ? deletes_row(op) : adds_row(op)) &&
            (i == 0 || !slice_eq(ops[i - 1].key, ops[i].key)) &&
            (i + 1 == n || !slice_eq(ops[i + 1].key, ops[i].key))) {
            rows[count] = (struct piece_row){.key = ops[i].key,
                                             .row = slice_make(op->value.data, op->value.len)};
            indexes[count++] = ops[i].index;
        }
    }
    if (count > 0) {
        TRY(deletes ? piece_delete_rows(wr->f, wr->p, wr->w, wr->seq, wr->req->txn, rows, count)
                    : piece_put_rows(wr->f, wr->p, wr->w, wr->seq, rows, count, false));
    }
    for (size_t i = 0; i < count; i++) {
        io_done[indexes[i]] = rows[i].is_put;
        if (rows[i].is_put && wr->req->ops[indexes[i]]->is_logged) {
            logged_new_row(wr->w, rows[i].key, rows[i].row);
        }
    }
    return logged_relieve(wr->f, wr->w);
}

/* An operation that is alone on its key may go first. *out_done: by operation. */
static struct status *put_straight(struct writing *wr, bool **out_done)
{
    size_t n = wr->req->n_ops;
    TRY(arena_reserve(
        wr->arena, n * (sizeof(struct sorted_op) + sizeof(struct piece_row) + sizeof(size_t) + 1)));
    struct sorted_op *ops = ARENA_ARRAY(wr->arena, struct sorted_op, n);
    struct piece_row *rows = ARENA_ARRAY(wr->arena, struct piece_row, n);
    size_t *indexes = ARENA_ARRAY(wr->arena, size_t, n);
    for (size_t i = 0; i < n; i++) {
        const Sherd__V1__KeyOp *op = wr->req->ops[i];
        ops[i] = (struct sorted_op){slice_make(op->key.data, op->key.len), i};
    }
    key_sort(ops, n, sizeof(*ops), offsetof(struct sorted_op, key));
    *out_done = ARENA_ARRAY(wr->arena, bool, n);
    TRY(put_kind(wr, ops, true, rows, indexes, *out_done));
    return put_kind(wr, ops, false, rows, indexes, *out_done);
}

static struct status *put_run(struct writing *wr, struct piece_row *rows, size_t count)
{
    TRY(piece_put_rows(wr->f, wr->p, wr->w, wr->seq, rows, count, wr->req->nowait == LOCK_SKIP));
    for (size_t i = 0; i < count; i++) {
        if (!rows[i].is_put) {
            skip_op(wr, (uint32_t)i);
        } else {
            logged_new_row(wr->w, rows[i].key, rows[i].row);
        }
    }
    return logged_relieve(wr->f, wr->w);
}

/* ---- the request ---- */

/* J5. Other notes belong to statements such as TRUNCATE, which a full disk must not refuse. */
static size_t message_bytes(const Sherd__V1__Logging *logging)
{
    bool is_message = logging != NULL && logging->note.len > 0 && logging->note.data[0] == 'M';
    return is_message ? logging->note.len : 0;
}

/* A request that only locks or looks takes no space. A message is admitted like a DELETE, because
 * consumers send them to advance their slots, which frees space. */
static struct status *check_space(const struct part *p, const Sherd__V1__WriteRequest *req,
                                  const struct decoded *d)
{
    bool deletes = d->fr != NULL && d->fr->change->is_delete;
    bool adds = d->run_count > 0 || (d->fr != NULL && !deletes);
    bool inserts = d->run_count > 0;
    for (size_t i = 0; i < req->n_ops; i++) {
        Sherd__V1__OpKind kind = req->ops[i]->kind;
        inserts |= kind == SHERD__V1__OP_KIND__OP_INSERT;
        adds |= inserts || kind == SHERD__V1__OP_KIND__OP_PUT;
        deletes |= kind == SHERD__V1__OP_KIND__OP_DELETE;
    }
    size_t bytes = message_bytes(req->logging);
    bool is_checked = (adds || deletes || bytes > 0) && p->env->check_space != NULL;
    struct status *st = is_checked ? p->env->check_space(p->env->ctx, adds, bytes) : NULL;
    uint32_t table_id = d->fr != NULL ? d->fr->table_id : req->table_id;
    if (st != NULL && adds &&
        (write_is_rewind(p->env->meta, table_id) ||
         (!inserts && write_is_like_delete(p->env->meta, table_id, deletes)))) {
        status_free(st);
        return p->env->check_space(p->env->ctx, false, bytes);
    }
    if (st != NULL && bytes == 0 &&
        write_is_exempt(p->env->meta, table_id, req->schema_version, inserts)) {
        status_free(st);
        return NULL;
    }
    return st;
}

static struct status *decode(struct part *p, struct arena *a, const Sherd__V1__WriteRequest *req,
                             struct decoded *out)
{
    if (req->run.len == 0) {
        return req->change != NULL ? part_change_decode(p, a, req, &out->fr) : NULL;
    }
    if (req->n_ops != 0 || req->change != NULL || req->commit) {
        return status_new(INVALID, "a run must be alone in its request");
    }
    TRY(run_decode(a, slice_make(req->run.data, req->run.len), &out->run, &out->run_count));
    return state_holds(p->state, out->run[0].key) &&
                   state_holds(p->state, out->run[out->run_count - 1].key)
               ? NULL
               : status_new(MOVED, "keys of another shard");
}

/* look_ahead_ops() has seen the operations before *io_ahead. */
static struct status *run_op(struct writing *wr, size_t i, const bool *is_done, size_t *io_ahead)
{
    bool warms_ranges = wr->warms_ranges;
    if (i >= *io_ahead) {
        *io_ahead = i;
        TRY(look_ahead_ops(wr->f, wr->p, wr->w, wr->req, is_done, warms_ranges, io_ahead));
    }
    size_t size = wr->req->ops[i]->value.len;
    TRY(size >= LONG_BYTES ? work_reserve(wr->f, wr->w, size) : NULL);
    TRY(do_op(wr, wr->req->ops[i], (uint32_t)i));
    if (wr->warms_ranges == warms_ranges) {
        return NULL;
    }
    *io_ahead = i; /* Its probe has failed. */
    return run_op(wr, i, is_done, io_ahead);
}

static struct status *run_ops(struct writing *wr)
{
    bool *is_done = NULL;
    wr->warms_ranges = !store_has_lookup_shortcuts();
    if (goes_straight(wr)) {
        TRY(put_straight(wr, &is_done));
    }
    for (size_t i = 0, looked_at = 0, ahead = 0; i < wr->req->n_ops; i++) {
        if (is_done != NULL && is_done[i]) {
            continue;
        }
        bool is_large = wr->req->ops[i]->value.len >= SHARD_SHARE_BYTES;
        if (looked_at++ != 0 && (is_large || looked_at % SHARD_SHARE_EACH == 0)) {
            TRY(turn_share(wr->f));
            if (wr->w->state != WORK_OPEN) {
                return part_gone();
            }
        }
        TRY(run_op(wr, i, is_done, &ahead));
        if (wr->answer.failed || wr->answer.conflict) {
            return NULL;
        }
        TRY(check_budget(wr->p, wr->w));
    }
    return wr->fr != NULL ? run_change(wr) : NULL;
}

static struct status *fill_reply(struct part *p, struct work *w, struct arena *a,
                                 Sherd__V1__WriteReply *reply)
{
    const struct work_answer *an = &w->answer;
    reply->failed = an->failed;
    reply->conflict = an->conflict;
    reply->conflict_op = an->conflict_op;
    reply->newest = an->newest;
    reply->deleted = an->is_deleted;
    reply->logged = logged_count(w);
    reply->reads_are_locked = work_reads_are_locked(w);
    reply->has_unheard_holders = work_is_unheard(w);
    if (an->skipped_count != 0) {
        reply->n_skipped = an->skipped_count;
        reply->skipped = ARENA_ARRAY(a, uint32_t, an->skipped_count);
        memcpy(reply->skipped, an->skipped, an->skipped_count * sizeof(uint32_t));
    }
    part_handle(p, w, a, &reply->handle);
    void *change = NULL;
    if (an->change.len != 0 && reply->change == NULL) { /* a repeated request */
        TRY(pb_unpack(&sherd__v1__read_reply__descriptor, a, buf_slice(&an->change), &change));
        reply->change = change;
    }
    return NULL;
}

static void answer_free(struct work_answer *an)
{
    mem_free(an->skipped);
    buf_deinit(&an->change);
}

/* What a fence for writes is compared with. The id is 0 if the request only locks or checks keys. */
static struct work_table written_table(const Sherd__V1__WriteRequest *req, const struct decoded *d)
{
    if (d->fr != NULL) {
        return (struct work_table){state_writes_of(d->fr->table_id), d->fr->schema_version};
    }
    bool writes = d->run != NULL;
    for (size_t i = 0; i < req->n_ops && !writes; i++) {
        writes = req->ops[i]->kind <= SHERD__V1__OP_KIND__OP_DELETE;
    }
    return (struct work_table){writes ? state_writes_of(req->table_id) : 0, req->schema_version};
}

/* The key has the id at its head, or where that of a co-located table stands (sql/codec.h). */
static bool names_table(struct slice key, uint32_t table_id)
{
    return (key.len >= KEY_IDS_BYTES && get_u32(key.data) == table_id) ||
           (key.len >= KEY_COLOCATED_END && key.data[KEY_BUCKET_END] == KEY_COLOCATED &&
            get_u32(key.data + KEY_COLOCATED_IDS_AT) == table_id);
}

/* E2: a job that moves or restores rows writes them under the id of its own fence. */
static bool writes_other_tables(const Sherd__V1__WriteRequest *req, const struct decoded *d)
{
    bool does = false;
    for (size_t i = 0; i < req->n_ops && !does; i++) {
        does = req->ops[i]->kind <= SHERD__V1__OP_KIND__OP_DELETE &&
               !names_table(pb_slice(req->ops[i]->key), req->table_id);
    }
    for (size_t i = 0; i < d->run_count && !does; i++) {
        does = !names_table(d->run[i].key, req->table_id);
    }
    return does;
}

/* Whether it does no more than check foreign keys, which a guard does not hold up. */
static bool only_checks(const Sherd__V1__WriteRequest *req)
{
    bool does = req->change == NULL && req->run.len == 0;
    for (size_t i = 0; i < req->n_ops && does; i++) {
        does = req->ops[i]->kind == SHERD__V1__OP_KIND__OP_EXISTS ||
               req->ops[i]->kind == SHERD__V1__OP_KIND__OP_ABSENT;
    }
    return does;
}

/* The operations of one request, at their place in the order (W1). */
static struct status *write_in_order(struct fiber *f, struct part *p, struct work *w,
                                     struct arena *a, const Sherd__V1__WriteRequest *req,
                                     const struct decoded *d, Sherd__V1__WriteReply *reply)
{
    uint64_t seq = req->seq != 0 ? req->seq : w->seq + 1;
    if (seq == w->seq && !w->answer.is_error) {
        return NULL; /* a repeated one: the same answer again */
    }
    if (seq != w->seq + 1 && seq != w->seq) {
        return status_new(INVALID, "write request %llu of a transaction comes after %llu",
                          (unsigned long long)seq, (unsigned long long)w->seq);
    }
    struct writing wr = {.f = f, .p = p, .w = w, .arena = a, .req = req, .fr = d->fr, .seq = seq};
    struct work_table written = written_table(req, d);
    w->may_write_any_table |= writes_other_tables(req, d);
    const struct part_holders *holders =
        written.table_id != 0 || w->may_write_any_table ? p->env->holders : NULL;
    bool is_first = !work_uses_table(w, written.table_id);
    work_use_table(w, written.table_id, written.version);
    struct status *st = NULL;
    if (holders != NULL) {
        st = holders->before_write(f, p->env->ctx, state_table_of(written.table_id), is_first,
                                   req->txn->lock_timeout_ms);
        st = st != NULL ? st : part_check_open(p, w);
    }
    st = st != NULL ? st : logged_begin(f, w, req, seq);
    if (st == NULL && !only_checks(req)) {
        st = guard_enter(f, w, req->table_id, req->txn->lock_timeout_ms);
    }
    if (st == NULL) {
        st = d->run != NULL ? put_run(&wr, d->run, d->run_count) : run_ops(&wr);
    }
    buf_deinit(&w->room);
    overlay_release(w);
    if (st == NULL && !wr.answer.failed && !wr.answer.conflict) {
        st = piece_relieve(f, p, w, req->txn);
    }
    if (st == NULL && wr.change != NULL && wr.change->batch.len >= LONG_BYTES) {
        st = long_reserve(f, &wr.answer.change, wr.change->batch.len);
    }
    if (w->state == WORK_GONE) {
        answer_free(&wr.answer);
        return st != NULL ? st : part_gone();
    }
    w->seq = seq;
    if (st == NULL && wr.answer.failed) { /* The error tells that earlier operations had passed. */
        undone_reads_record(w, seq - 1);
    }
    if (st != NULL || wr.answer.failed || wr.answer.conflict) {
        work_undo(w, &p->locks, seq - 1);
    } else if (wr.change != NULL) {
        reply->change = wr.change;
        pb_pack(wr.change, &wr.answer.change);
    }
    if (holders != NULL) {
        holders->after_write(p->env->ctx, w, state_table_of(written.table_id), seq);
    }
    wr.answer.is_error = st != NULL;
    answer_free(&w->answer);
    w->answer = wr.answer;
    return st;
}

static struct status *commit_now(struct fiber *f, struct part *p, struct work *w, bool is_auto,
                                 Sherd__V1__WriteReply *reply)
{
    if (is_auto && reply->change != NULL && !work_has_writes(w) && !work_has_pieces(w)) {
        /* No row was there to change: a read, at the snapshot that R2 chose (C1). */
        reply->committed = reply->change->ts;
        part_drop(p, w);
        return NULL;
    }
    Sherd__V1__OutcomeReply out = SHERD__V1__OUTCOME_REPLY__INIT;
    struct outcome known;
    TRY(part_commit_one(f, p, w, 1, 0, &out));
    if (out.answer == SHERD__V1__ANSWER__ANSWER_BUSY && w->state == WORK_GONE &&
        state_outcome(p->state, w->id, &known) == OUTCOME_NONE) {
        out.answer = SHERD__V1__ANSWER__ANSWER_NEVER; /* dropped before it was checked */
    }
    switch (out.answer) {
    case SHERD__V1__ANSWER__ANSWER_COMMITTED:
        reply->committed = out.commit;
        return NULL;
    case SHERD__V1__ANSWER__ANSWER_REFUSED:
    case SHERD__V1__ANSWER__ANSWER_NEVER:
        part_drop(p, w);
        return status_hint(status_sql(CONFLICT, "40001",
                                      "could not serialize access due to read/write "
                                      "dependencies among transactions"),
                           "The transaction might succeed if retried.");
    default:
        return status_new(UNKNOWN_OUTCOME, "the outcome of the commit is unknown");
    }
}

/* Section 7. A commit that is here already: the same request came twice. One that begins, writes
 * and commits at once carries the term in place of a handle. */
static struct status *check_commit(struct part *p, const Sherd__V1__WriteRequest *req,
                                   bool is_first, Sherd__V1__WriteReply *reply, bool *out_done)
{
    struct txn_id id = txn_id_from(req->txn->id);
    struct outcome o;
    enum outcome_answer known = state_outcome(p->state, id, &o);
    if (known == OUTCOME_COMMITTED) {
        reply->committed = o.ts;
        *out_done = true;
        return NULL;
    }
    if (!is_first) {
        struct work *w = NULL;
        TRY(part_find(p, id, req->txn->handle, &w));
        return w == NULL && known == OUTCOME_LOST
                   ? status_new(UNKNOWN_OUTCOME, "the outcome of the commit is no longer retained")
                   : NULL;
    }
    struct poisoned *x = NULL;
    HASH_FIND(hh, p->poisoned, &id, sizeof(id), x);
    if (x != NULL) {
        return part_gone();
    }
    return req->expect_term != 0 && req->expect_term != p->term ? p->env->not_leader(p->env->ctx)
                                                                : NULL;
}

/* Nothing may park between this and the start of the workspace, which notices only later splits. */
static struct status *check_keys(const struct part *p, const Sherd__V1__WriteRequest *req)
{
    for (size_t i = 0; i < req->n_ops; i++) {
        struct slice key = pb_slice(req->ops[i]->key);
        bool is_here = req->ops[i]->kind == SHERD__V1__OP_KIND__OP_ABSENT
                           ? state_holds_range(p->state, key, pb_slice(req->ops[i]->value))
                           : state_holds(p->state, key);
        if (!is_here) {
            return status_new(MOVED, "keys of another shard");
        }
    }
    return NULL;
}

struct status *part_write(struct fiber *f, struct part *p, struct arena *a,
                          const Sherd__V1__WriteRequest *req, Sherd__V1__WriteReply *reply)
{
    if (req->txn == NULL) {
        return status_new(INVALID, "write request without a transaction");
    }
    bool is_first = req->txn->handle == NULL || req->txn->handle->number == 0;
    bool is_auto = req->commit && is_first;
    bool is_done = false;
    struct outcome known;
    if (fences_doubt_table(p, req->table_id, req->schema_version) &&
        state_outcome(p->state, txn_id_from(req->txn->id), &known) != OUTCOME_COMMITTED) {
        TRY(fences_look_up(f, p, req->table_id, req->schema_version));
    }
    TRY(check_keys(p, req));
    if (req->commit) {
        TRY(check_commit(p, req, is_first, reply, &is_done));
        if (is_done) {
            return NULL;
        }
    }
    TRY(fences_check(p, req->table_id, req->schema_version));
    if (req->txn->start != 0 && req->txn->start < p->state->watermark) {
        return status_sql(CONFLICT, "40001",
                          "transaction is older than the shard's history"); /* W2 */
    }
    TRY(check_sizes(req));
    struct decoded d = {0};
    TRY(decode(p, a, req, &d));
    if (d.fr != NULL && !part_has_zones(p, d.fr)) {
        TRY(part_await_zones(f, p, d.fr));
        return part_write(f, p, a, req, reply); /* The checks above may no longer hold. */
    }
    TRY(check_space(p, req, &d));
    struct work_table written = written_table(req, &d);
    TRY(fences_check(p, written.table_id, written.version));
    if (written.table_id != 0) {
        TRY(fences_check_site(p, state_table_of(written.table_id)));
    }
    struct work *w = NULL;
    TRY(part_workspace(p, req->txn, true, &w));
    work_use_table(w, req->table_id, req->schema_version); /* Its fence stays from here on. */
    work_ref(w);
    struct status *st = fmutex_lock(f, &w->busy);
    if (st == NULL) {
        if (w->state != WORK_OPEN) {
            st = part_gone();
        } else {
            st = write_in_order(f, p, w, a, req, &d, reply);
        }
        fmutex_unlock(&w->busy);
    }
    if (st == NULL && (w->answer.failed || w->answer.conflict)) {
        /* What was judged here may be a deposed leader's (L2). */
        st = part_confirm(f, p);
    }
    if (st == NULL && w->state != WORK_GONE) {
        st = fill_reply(p, w, a, reply);
    } else if (st == NULL) {
        st = part_gone();
    }
    bool is_whole = reply->change == NULL || (!reply->change->more && reply->change->n_missed == 0);
    if (st == NULL && req->commit && is_whole && !reply->failed && !reply->conflict) {
        st = commit_now(f, p, w, is_auto, reply);
    } else if (is_auto && (st != NULL || reply->failed || reply->conflict)) {
        if (w->state == WORK_OPEN) {
            part_drop(p, w); /* one statement: nothing to come back to */
        }
        reply->handle = NULL;
    }
    work_unref(w);
    return st;
}
