/*
 * See follow.h. It decides when the window is applied: when the source has nothing more to say, when
 * it is full, and otherwise after BATCH_MS. While a batch is applied, the connection reads ahead.
 *
 * Only the stored position is ever confirmed to the source (U3). So a slot that is ahead of it has been
 * moved or made anew by somebody else.
 */
#include "follow.h"

#include "apply.h"

#include "base/buggify.h"
#include "base/turn.h"
#include "catalog/names.h"
#include "sql/datetime.h"
#include "upstream/upstream_catalog.h"

enum {
    WINDOW_BYTES = 4 << 20,
    BATCH_MS = 20,
    IDLE_MAX_MS = 1000, /* between two commits that only move the position */
    QUIET_MS = 10000,   /* between two commits when not even that moves */
    STATUS_MS = 1000,
    SILENCE_MS = 60000,
};

struct follower {
    struct subscription_run *run;
    struct upstream *source;
    struct loop *loop;
    struct window window;
    struct applier applier;
    struct timer status_timer;
    uint64_t stop_at;    /* UINT64_MAX: never */
    uint64_t applied_ns; /* when the last batch began to be applied; 0 before the first */
    uint64_t filling_ns; /* when the window got its first whole transaction; or 0 */
    uint64_t idle_ms;
    bool has_heard;
};

/* ---- starting ---- */

struct status *follow_check_slot(struct fiber *f, struct subscription_run *run,
                                 struct upstream *source)
{
    SCOPED_ARENA(a);
    const Sherd__V1__Subscription *sub = run->sub;
    uint64_t position = run->rows.position->position, confirmed = 0, written = 0;
    struct upstream_rows slots;
    const char *sql =
        arena_printf(a,
                     "SELECT coalesce(confirmed_flush_lsn, '0/0'), wal_status FROM "
                     "pg_replication_slots WHERE slot_name = %s AND database = current_database()",
                     quote_literal(a, sub->slot_name));
    TRY(upstream_query(f, source, a, sql, 2, &slots));
    if (slots.n == 0 || strcmp(slots.v[0][1], "lost") == 0) {
        return status_hint(status_sql(INVALID, slots.n == 0 ? "42704" : "55000",
                                      "replication slot \"%s\" %s on the source", sub->slot_name,
                                      slots.n == 0 ? "does not exist" : "has been lost"),
                           "Its changes are gone. Drop the subscription, empty its tables, and "
                           "create it again.");
    }
    TRY(source_lsn_parse(slots.v[0][0], &confirmed));
    if (confirmed == 0) {
        return status_new(UNAVAILABLE, "replication slot \"%s\" is still being created",
                          sub->slot_name);
    }
    TRY(upstream_position(f, source, &written));
    if (written < position) {
        return status_hint(status_sql(INVALID, "55000",
                                      "the source's log ends at %s, before the applied position %s",
                                      source_lsn_text(a, written), source_lsn_text(a, position)),
                           "It is another server, or it has lost transactions. Correct the "
                           "connection string, or create the subscription again.");
    }
    run->has_gap = position != 0 && confirmed > position && !sub->accepts_gap;
    if (!run->has_gap) {
        return NULL;
    }
    struct status *st = status_sql(
        INVALID, "55000", "replication slot \"%s\" is at %s, beyond the applied position %s",
        sub->slot_name, slots.v[0][0], source_lsn_text(a, position));
    return with_remedy(status_detail(st, "The changes in between cannot be read any more."), sub,
                       "Create the subscription again. Or make sure that nothing is missing",
                       "ENABLE");
}

struct status *follow_begin(struct fiber *f, struct subscription_run *run, struct upstream *source)
{
    SCOPED_ARENA(a);
    SCOPED_BUF(names);
    for (size_t i = 0; i < run->sub->n_publications; i++) {
        buf_printf(&names, "%s%s", i > 0 ? "," : "", name_in_quotes(a, run->sub->publications[i]));
    }
    upstream_set_patience(source, SILENCE_MS);
    return upstream_copy_begin(
        f, source,
        arena_printf(
            a, "START_REPLICATION SLOT %s LOGICAL %s (proto_version '1', publication_names %s)",
            name_in_quotes(a, run->sub->slot_name),
            source_lsn_text(a, run->rows.position->position),
            quote_literal(a, arena_strndup(a, names.data, names.len))));
}

/* ---- messages ---- */

static void send_status(struct follower *x, bool wants_reply)
{
    SCOPED_BUF(m);
    uint64_t position = bug_on(BUG_SUBSCRIPTION_CONFIRM_EARLY) ? x->applier.next.position
                                                               : x->run->rows.position->position;
    buf_put_u8(&m, 'r');
    for (int i = 0; i < 3; i++) { /* written, flushed and applied */
        buf_put_u64(&m, position);
    }
    buf_put_u64(&m, (uint64_t)(loop_wall_us(x->loop) - EPOCH_2000_US));
    buf_put_u8(&m, wants_reply);
    upstream_copy_write(x->source, buf_slice(&m));
}

/* A timer sends it, since the source ends a connection that is silent during a long wait for a lock. */
static void on_status_timer(struct timer *t)
{
    struct follower *x = CONTAINER_OF(t, struct follower, status_timer);
    send_status(x, true);
    timer_start(x->loop, t, ms_to_ns(STATUS_MS));
}

/* The window has every commit below `lsn`. */
static void reach(struct follower *x, uint64_t lsn, int64_t source_us)
{
    Sherd__V1__SubscriptionProgress *next = &x->applier.next;
    lsn = lsn < x->stop_at ? lsn : x->stop_at;
    if (lsn >= next->position) {
        next->position = lsn;
        next->source_us = source_us;
    }
}

static struct status *take_data(struct follower *x, struct slice data)
{
    struct window *w = &x->window;
    bool was_open = window_open_txn(w) != NULL;
    TRY(window_add(w, data));
    const struct source_txn *open = window_open_txn(w);
    if (!was_open && open != NULL && open->lsn >= x->stop_at) {
        reach(x, open->lsn, open->commit_us);
        w->txns.n--;
    } else if (was_open && open == NULL) {
        reach(x, w->txns.v[w->txns.n - 1].end_lsn, w->txns.v[w->txns.n - 1].commit_us);
        x->filling_ns = x->filling_ns != 0 ? x->filling_ns : loop_clock_ns(x->loop);
    }
    return NULL;
}

static struct status *take_message(struct fiber *f, struct follower *x)
{
    struct slice message;
    struct reader r;
    TRY(upstream_copy_read(f, x->source, &message));
    if (message.data == NULL) {
        return status_sql(UNAVAILABLE, "08006", "the source has ended the stream");
    }
    reader_init(&r, message);
    uint8_t type = read_u8(&r);
    uint64_t lsn = read_u64(&r);
    (void)read_raw(&r, type == 'w' ? sizeof(uint64_t) : 0);
    Sherd__V1__SubscriptionProgress *next = &x->applier.next;
    next->sent_us = (int64_t)read_u64(&r);
    if (!reader_ok(&r) || (type != 'w' && type != 'k')) {
        return upstream_garbled("a malformed message in its stream");
    }
    next->received_lsn = lsn > next->received_lsn ? lsn : next->received_lsn;
    x->has_heard = true;
    if (type == 'w') {
        return take_data(x, read_raw(&r, reader_left(&r)));
    }
    if (window_open_txn(&x->window) == NULL) {
        reach(x, lsn, next->sent_us);
    }
    if (read_u8(&r) != 0) {
        send_status(x, false);
    }
    return NULL;
}

/* ---- batches ---- */

/* When the window is applied if the source says nothing more. */
static uint64_t due_ns(const struct follower *x)
{
    if (window_open_txn(&x->window) != NULL || !x->has_heard) {
        return UINT64_MAX;
    }
    bool has_moved = x->applier.next.position > x->run->rows.position->position;
    uint64_t idle_ms = has_moved ? x->idle_ms : QUIET_MS;
    return x->applied_ns == 0 ? 0
                              : x->applied_ns + ms_to_ns(x->window.txns.n > 0 ? BATCH_MS : idle_ms);
}

/* Whether it is applied although more messages may be waiting. */
static bool is_overdue(const struct follower *x)
{
    if (arena_used(x->window.arena) >= WINDOW_BYTES) {
        return true;
    }
    if (window_open_txn(&x->window) != NULL) {
        return false;
    }
    return x->applier.is_open || x->applier.next.position >= x->stop_at ||
           (x->window.txns.n > 0 && (!x->run->sub->batching ||
                                     loop_clock_ns(x->loop) >= x->filling_ns + ms_to_ns(BATCH_MS)));
}

/* The log of an idle source may move all the time, so such commits become rarer and rarer. */
static struct status *apply_batch(struct fiber *f, struct follower *x)
{
    x->idle_ms = x->window.txns.n > 0 ? BATCH_MS : 2 * x->idle_ms;
    x->idle_ms = x->idle_ms < IDLE_MAX_MS ? x->idle_ms : IDLE_MAX_MS;
    x->applied_ns = loop_clock_ns(x->loop);
    x->filling_ns = 0;
    x->has_heard = false;
    x->applier.next.received_us = loop_wall_us(x->loop) - EPOCH_2000_US;
    struct status *st = apply_window(f, &x->applier);
    send_status(x, false);
    return st;
}

static struct status *next_batch(struct fiber *f, struct follower *x)
{
    for (unsigned i = 1; !is_overdue(x); i++) {
        bool is_ready = false;
        TRY(upstream_await(f, x->source, due_ns(x), &is_ready));
        if (!is_ready) {
            break;
        }
        TRY(take_message(f, x));
        TRY(i % TURN_LOOK_EACH == 0 ? turn_share(f) : NULL);
    }
    return apply_batch(f, x);
}

struct status *follow(struct fiber *f, struct subscription_run *run, struct local_txn *local,
                      struct upstream *source)
{
    struct follower x = {.run = run, .source = source, .loop = fiber_loop(f), .idle_ms = BATCH_MS};
    x.stop_at = run->sub->stop_at != 0 ? run->sub->stop_at : UINT64_MAX;
    x.status_timer.fire = on_status_timer;
    window_init(&x.window, run->sub);
    applier_init(&x.applier, run, local, &x.window);
    on_status_timer(&x.status_timer);
    struct status *st = NULL;
    for (bool is_first = true; st == NULL && run->rows.position->position < x.stop_at;
         is_first = false) {
        st = next_batch(f, &x);
        if (st == NULL && is_first) {
            st = run->on_progress(f, run);
        }
    }
    timer_stop(&x.status_timer);
    applier_deinit(&x.applier);
    window_deinit(&x.window);
    return st;
}
