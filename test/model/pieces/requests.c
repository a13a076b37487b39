/*
 * What a transaction does before its commit (shard/read/read.c, write.c, piece.c, piece_rules.c). Each
 * request is a statement. There are no sizes: a large transaction takes every way at every write.
 */
#include "model.h"

/* part_workspace() */
static struct work *workspace(struct world *w, int t, int shard)
{
    struct work *x = work_of(w, t, shard);
    if (x->state == ABSENT) {
        x->state = OPEN;
        x->watermark = w->s.shards[shard].watermark;
        w->s.txns[t].shards |= bit(shard);
    }
    return x;
}

static bool answer(struct world *w, int t)
{
    struct txn *txn = &w->s.txns[t];
    bool is_last = w->programs[t].requests[++txn->seq].verb == DO_COMMIT;
    return is_last && txn->writers == 0 ? end_txn(w, t, ENDED) : true; /* C1 */
}

/* ---- reads ---- */

/* part_raise() */
void raise_read(struct world *w, int key, int ts)
{
    struct leader *l = leader_of(w, shard_of(w, key));
    raise_to(&l->rtc[key], ts);
    EACH (t, TXNS) {
        if (has(l->works[t].hull, key) && obeys(w, B6_RAISE)) {
            raise_to(&l->works[t].read_max, ts);
        }
    }
}

static bool is_pending(const struct world *w, const struct work *x, int ts)
{
    bool stays = x->state == WITHDRAWING && obeys(w, P9_PENDING);
    int pending = x->flying != 0 && !stays ? x->flying : x->commit;
    return pending != 0 && pending <= ts;
}

/* part_wait_pending() */
bool must_wait(struct world *w, int t, int key, int ts, enum waiter who)
{
    EACH (other, TXNS) {
        const struct work *x = work_of(w, other, shard_of(w, key));
        if (other == t || !(is_pending(w, x, ts) || (x->is_closing && who != FOR_VALIDATION))) {
            continue;
        }
        if ((x->writes & w->programs[other].on_key[key]) != 0 ||
            (has(x->hull, key) && obeys(w, B6_WAIT) &&
             (who == FOR_RANGE || find(w, other, key, NEWEST).fate == OWN))) {
            return true;
        }
    }
    return false;
}

/* part_wait_settled() */
bool is_settled(struct world *w, int shard, int ts)
{
    EACH (t, TXNS) {
        if (is_pending(w, work_of(w, t, shard), ts)) {
            return false;
        }
    }
    return true;
}

/* may_have_changed(), part_span_changed() */
bool has_changed(struct world *w, int t, int key, int to)
{
    const struct work *x = work_of(w, t, shard_of(w, key));
    return !has(x->watched, key) && find(w, NOBODY, key, to).ts > x->read_at[key];
}

static void read_key(struct world *w, int t, int key, uint8_t ts)
{
    int own = 0;
    if (!w->programs[t].is_reader) {
        struct work *x = workspace(w, t, shard_of(w, key));
        x->read_at[key] = x->read_at[key] != 0 ? x->read_at[key] : ts;
        own = x->writes & w->programs[t].on_key[key];
    }
    if (obeys(w, V2_MEMORY)) { /* work_seen() */
        own &= requests_before(first_hidden(w, t));
    }
    promise_read(w, t, key, ts,
                 own != 0 ? row_of(w, t, last_of(own))
                          : find_in_view(w, t, key, ts, first_hidden(w, t)).version.row);
}

/* settle(). One that has to wait has raised the cache, and is taken again. */
static bool read_snapshot(struct world *w, int t, const struct request *q)
{
    uint8_t ts = w->s.txns[t].start;
    bool waits = false;
    if (has_pieces_flying(w, t, shard_of(w, q->key)) && obeys(w, B8_LANDED)) {
        return false;
    }
    EACH (key, KEYS) {
        if (has(q->keys, key)) {
            raise_read(w, key, ts);
            waits |= must_wait(w, t, key, ts, q->keys == bit(key) ? FOR_POINT : FOR_RANGE);
        }
    }
    EACH (key, KEYS) {
        if (has(q->keys, key) && !waits) {
            read_key(w, t, key, ts);
        }
    }
    return waits || answer(w, t);
}

/* reading_choose_ts(). A read at H must be as good as one at the oracle's time. */
static bool read_latest(struct world *w, int t, const struct request *q)
{
    struct leader *l = leader_of(w, shard_of(w, q->key));
    bool is_written = false;
    EACH (other, TXNS) {
        const struct work *x = &l->works[other];
        is_written |= (x->hull & q->keys) != 0 && obeys(w, B7_HULL);
        EACH (key, KEYS) {
            is_written |= has(q->keys, key) && (x->writes & w->programs[other].on_key[key]) != 0;
        }
    }
    if (is_written) {
        w->s.txns[t].start = l->high = timestamp(w);
        return true;
    }
    EACH (key, KEYS) {
        if (has(q->keys, key)) {
            raise_read(w, key, l->high);
            promise_read(w, t, key, w->s.clock, find(w, t, key, l->high).version.row);
        }
    }
    return answer(w, t);
}

/* False: it has to wait, and is tried again. */
static bool close_timestamp(struct world *w, int shard, int ts)
{
    raise_to(&leader_of(w, shard)->floor, ts);
    return is_settled(w, shard, ts);
}

/* The leader closes the timestamp, and does not learn of the key. */
static bool read_at_follower(struct world *w, int t, int key)
{
    uint8_t ts = w->s.txns[t].start;
    if (!close_timestamp(w, shard_of(w, key), ts)) {
        return true;
    }
    promise_read(w, t, key, ts, find_unhidden(w, key, ts, w->s.store[key].data).version.row);
    return answer(w, t);
}

/* begin_ahead() behind the wait of R1, and in a later step gather_ahead() */
static bool scan(struct world *w, int t, int key, bool is_follower)
{
    struct txn *txn = &w->s.txns[t];
    uint8_t ts = txn->start;
    if (!txn->has_ahead) {
        if (is_follower) {
            txn->has_ahead = close_timestamp(w, shard_of(w, key), ts);
        } else {
            raise_read(w, key, ts);
            txn->has_ahead = !must_wait(w, t, key, ts, FOR_RANGE);
        }
        txn->ahead = txn->has_ahead ? w->s.store[key].data : (struct version){0};
        return true;
    }
    /* mvcc_iter_judge(): If the copy does not count, the scan reads the key again. */
    bool is_void = resolve(w, NOBODY, key, txn->ahead).fate == VOID ||
                   (!is_follower && is_undecided(w, key, txn->ahead));
    struct version data = is_void && !txn->ahead.is_first ? w->s.store[key].data : txn->ahead;
    struct top top = !is_follower && is_undecided(w, key, data) ? find(w, NOBODY, key, ts)
                                                                : find_unhidden(w, key, ts, data);
    promise_read(w, t, key, ts, top.version.row);
    txn->has_ahead = false;
    txn->ahead = (struct version){0};
    return answer(w, t);
}

/* A change of state.meanings */
void discard_ahead(struct world *w, int shard)
{
    EACH (t, TXNS) {
        struct txn *txn = &w->s.txns[t];
        if (txn->has_ahead && shard_of(w, w->programs[t].requests[txn->seq].key) == shard) {
            txn->has_ahead = false;
            txn->ahead = (struct version){0};
        }
    }
}

/* watch_span() */
bool step_watch(struct world *w, int t, int key)
{
    struct leader *l = leader_of(w, shard_of(w, key));
    struct work *x = &l->works[t];
    if (w->s.txns[t].phase != RUNNING || x->hull == 0 || x->read_at[key] == 0 || x->is_shedding) {
        return false;
    }
    if (x->read_at[key] < l->newest_write &&
        ((must_wait(w, t, key, l->newest_write, FOR_VALIDATION) && obeys(w, B12_WAIT)) ||
         (has_changed(w, t, key, l->newest_write) && obeys(w, B12_CHECK)))) {
        return false;
    }
    x->watched |= bit(key);
    return true;
}

/* ---- pieces ---- */

/* shed_value(), place_above(). `top` becomes the new version. */
static void put_piece(struct world *w, int t, int key, int seq, struct top *top)
{
    int shard = shard_of(w, key);
    struct work *x = work_of(w, t, shard);
    uint8_t ts = w->s.shards[shard].watermark;
    raise_to(&ts, obeys(w, B3_ABOVE) ? as_stored(top).ts : 0);
    struct version v = {++ts, row_of(w, t, seq), owner_of(t, shard), (uint8_t)seq, !top->is_found};
    raise_to(&x->newest_seen, ts);
    x->stamped |= bit(seq);
    x->hull |= bit(key);
    log_over(w, key, v, top);
    *top = (struct top){.version = v, .fate = OWN, .is_found = true};
}

/* may_return() */
static bool may_return(const struct world *w, int t, int from, int to)
{
    const struct txn *txn = &w->s.txns[t];
    bool is_viewed = from < txn->view && obeys(w, V2_KEPT);
    return from < to && (from < txn->savepoint || is_viewed || to == txn->seq);
}

/* shed_write() */
static void shed_key(struct world *w, int t, int key, int chain)
{
    struct top top = find(w, t, key, NEWEST);
    while (chain != 0) {
        int seq = __builtin_ctz((unsigned)chain);
        chain &= chain - 1;
        if (chain != 0 && !(may_return(w, t, seq, __builtin_ctz((unsigned)chain)) &&
                            obeys(w, B4_RETURN))) {
            continue;
        }
        if (row_of(w, t, seq) == 0 && !top.is_found && obeys(w, B15_MARK)) {
            put_piece(w, t, key, seq, &top);
        }
        put_piece(w, t, key, seq, &top);
    }
    log_own_record(w, t, shard_of(w, key), 0);
    log_end(w, shard_of(w, key), END_SHED, t, 0);
}

/* shed_all() behind its wait, replaces_lock() */
bool step_shed_end(struct world *w, int t, int shard)
{
    struct work *x = work_of(w, t, shard);
    if (!x->is_shedding || (has_pieces_flying(w, t, shard) && obeys(w, B2_LANDED))) {
        return false;
    }
    EACH (key, KEYS) {
        unsigned chain = x->writes & w->programs[t].on_key[key];
        if (chain != 0 &&
            !(may_return(w, t, __builtin_ctz(x->locks[key]), __builtin_ctz(chain)) &&
              obeys(w, B9_EARLIER))) {
            x->locks[key] = 0;
        }
    }
    x->writes = 0;
    x->is_shedding = false;
    return answer(w, t);
}

/* ---- writes ---- */

static void note_write(struct world *w, int t, int key)
{
    w->s.txns[t].written |= bit(w->s.txns[t].seq);
    w->s.txns[t].writers |= bit(shard_of(w, key));
}

/* probe_key(), fill_flight() */
static bool write_straight(struct world *w, int t, int key)
{
    int shard = shard_of(w, key);
    struct top top = find(w, t, key, NEWEST);
    if (top.is_found || top.is_locked || is_in_lock_table(w, NOBODY, key) || is_flying(w, key)) {
        return false;
    }
    workspace(w, t, shard);
    promise_lock(w, t, key);
    note_write(w, t, key);
    put_piece(w, t, key, w->s.txns[t].seq, &top);
    log_own_record(w, t, shard, 0);
    log_end(w, shard, END_STRAIGHT, t, bit(key));
    return answer(w, t);
}

/* part_lock(), piece_find_lock() */
static bool may_lock(struct world *w, int t, int key, const struct top *top)
{
    const struct leader *l = leader_of(w, shard_of(w, key));
    bool is_taken = top->is_locked;
    EACH (other, TXNS) {
        is_taken |= other != t && has(l->works[other].claimed, key) && top->version.row != 0 &&
                    top->fate != OWN && obeys(w, B10_CLAIM);
    }
    return !is_in_lock_table(w, t, key) && !is_flying(w, key) &&
           (!is_taken || l->works[t].locks[key] != 0);
}

/* do_op(), piece_relieve() */
static bool write_locked(struct world *w, int t, const struct request *q, bool gives_away)
{
    const struct txn *txn = &w->s.txns[t];
    const uint8_t *on_key = w->programs[t].on_key;
    struct top top = find(w, t, q->key, NEWEST);
    if (!may_lock(w, t, q->key, &top)) {
        return false;
    }
    if (top.ts > txn->start) { /* W2 */
        return end_txn(w, t, ENDED);
    }
    struct work *x = workspace(w, t, shard_of(w, q->key));
    promise_lock(w, t, q->key);
    x->locks[q->key] |= bit(txn->seq);
    if (q->verb == DO_LOCK) {
        if (gives_away && top.version.row != 0 && (x->writes & on_key[q->key]) == 0) {
            x->claimed |= q->keys;
            x->claimed_by |= x->locks[q->key];
            x->locks[q->key] = 0;
        }
        return answer(w, t);
    }
    note_write(w, t, q->key);
    x->writes |= bit(txn->seq);
    x->is_shedding = gives_away;
    EACH (key, KEYS) {
        if (gives_away && (x->writes & on_key[key]) != 0) {
            shed_key(w, t, key, x->writes & on_key[key]);
        }
    }
    return gives_away || answer(w, t);
}

/* part_is_rewritten(), after part_lock() has waited for the key to land */
static bool check_rewritten(struct world *w, int t, int key)
{
    if (is_flying(w, key)) {
        return false;
    }
    int own = work_of(w, t, shard_of(w, key))->writes & w->programs[t].on_key[key];
    int seq = own != 0 ? last_of(own) : NOBODY;
    struct top top = find(w, t, key, NEWEST);
    if (own == 0 && top.fate == OWN && obeys(w, V3_PIECE)) {
        seq = top.version.seq;
    }
    promise_rewritten(w, t, key, seq >= w->s.txns[t].view);
    return answer(w, t);
}

/* ---- going back ---- */

/* work_undo(), piece_unlock(), lock_undo(), in all shards */
static void undo_from(struct world *w, int t, int seq, bool unlocks)
{
    uint8_t undone = (uint8_t)(0xff << seq), unlocked = unlocks ? undone : 0;
    take_out(&w->s.txns[t].written, undone);
    take_out(&w->s.txns[t].locked, unlocked);
    EACH (shard, SHARDS) {
        struct work *x = work_of(w, t, shard);
        take_out(&x->writes, undone);
        x->undone |= x->stamped & undone;
        x->unlocked |= (uint8_t)(x->stamped & (obeys(w, B9_REFRESH) ? unlocked : undone));
        take_out(&x->claimed_by, unlocked);
        x->claimed = x->claimed_by != 0 ? x->claimed : 0;
        EACH (key, KEYS) {
            take_out(&x->locks[key], unlocked);
        }
    }
}

/* part_refresh(), once nothing is pending in its spans */
static bool refresh(struct world *w, int t)
{
    struct txn *txn = &w->s.txns[t];
    EACH (key, KEYS) {
        if (work_of(w, t, shard_of(w, key))->read_at[key] != 0 &&
            must_wait(w, t, key, NEWEST, FOR_POINT)) {
            return false;
        }
    }
    uint8_t to = timestamp(w);
    undo_from(w, t, txn->seq - 1, false);
    EACH (key, KEYS) {
        struct shard *s = &w->s.shards[shard_of(w, key)];
        if (s->leader.works[t].read_at[key] == 0) {
            continue;
        }
        raise_read(w, key, to);
        if (txn->start < s->watermark || has_changed(w, t, key, to)) {
            return end_txn(w, t, ENDED);
        }
        s->leader.works[t].read_at[key] = to;
    }
    txn->start = to;
    return answer(w, t);
}

/* ---- the steps ---- */

bool step_begin(struct world *w, int t, int unused)
{
    (void)unused;
    if (w->s.txns[t].phase != UNBORN) {
        return false;
    }
    w->s.txns[t].phase = RUNNING;
    w->s.txns[t].start = w->programs[t].requests[0].verb == DO_LATEST ? 0 : timestamp(w);
    return true;
}

bool step_request(struct world *w, int t, int way)
{
    struct txn *txn = &w->s.txns[t];
    const struct request *q = &w->programs[t].requests[txn->seq];
    bool has_ways = w->programs[t].is_large && has(w->programs[t].on_key[q->key], txn->seq);
    if (txn->phase != RUNNING || (way != KEEP && !has_ways)) {
        return false;
    }
    EACH (shard, SHARDS) {
        if (work_of(w, t, shard)->is_shedding) {
            return false;
        }
        if (has(txn->shards, shard) && work_of(w, t, shard)->state == ABSENT) { /* L3, W7 */
            return end_txn(w, t, ENDED);
        }
    }
    if (q->keys != 0 && txn->start != 0 &&
        txn->start < w->s.shards[shard_of(w, q->key)].watermark) { /* R1, W2 */
        return end_txn(w, t, ENDED);
    }
    switch (q->verb) {
    case DO_READ:
    case DO_READ_VIEW:
    case DO_LATEST:
        ASSERT(shard_of(w, last_of(q->keys)) == shard_of(w, q->key));
        return txn->start != 0 ? read_snapshot(w, t, q) : read_latest(w, t, q);
    case DO_FOLLOW:
        return read_at_follower(w, t, q->key);
    case DO_SCAN:
    case DO_SCAN_FOLLOWER:
        return scan(w, t, q->key, q->verb == DO_SCAN_FOLLOWER);
    case DO_WRITE:
    case DO_DELETE:
    case DO_LOCK:
        return way != STRAIGHT ? write_locked(w, t, q, way == GIVE_AWAY)
                               : q->verb == DO_WRITE && write_straight(w, t, q->key);
    case DO_SAVEPOINT:
        txn->savepoint = txn->seq;
        return answer(w, t);
    case DO_OPEN_VIEW:
        txn->view = txn->seq;
        return answer(w, t);
    case DO_CHECK:
        return check_rewritten(w, t, q->key);
    case DO_ROLLBACK_TO:
        undo_from(w, t, txn->savepoint, true);
        return answer(w, t);
    case DO_REFRESH:
        return refresh(w, t);
    case DO_NEXT:
        txn->start = timestamp(w);
        return answer(w, t);
    case DO_ROLLBACK:
        return end_txn(w, t, ENDED);
    case DO_COMMIT:
        break;
    }
    return false;
}
