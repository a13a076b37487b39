/* See bound_portals.h. */
#include "bound_portals.h"

#include "session_internal.h"

static bool is_query(const struct plan *plan)
{
    return plan != nullptr && plan_tag(plan) == PLAN_SELECT && !plan_writes(plan) &&
           plan_procedure(plan) == nullptr;
}

/* The oldest bound query that is not open, or NULL. Whatever has run has opened those before it, so the
 * search goes back from the newest portal only as far as that. */
static struct portal *next_unopened(const struct session *s, const struct portal *own)
{
    if (s->portals == nullptr || session_is_failed(s)) {
        return nullptr;
    }
    const UT_hash_table *table = s->portals->hh.tbl;
    struct portal *oldest = nullptr;
    for (struct portal *p = ELMT_FROM_HH(table, table->tail);
         p != nullptr && p->state == PORTAL_READY; p = p->hh.prev) {
        oldest = p != own && p->prepared != nullptr && is_query(p->plan) ? p : oldest;
    }
    return oldest;
}

static struct status *open_bound(struct fiber *f, struct session *s, struct portal *p)
{
    struct watch w;
    if (s->state == STATE_ONE) { /* The statement that comes is not alone in its transaction. */
        session_move(s, MOVE_PIPE);
    }
    watch_begin(s, &w, slice_make(p->prepared->sql, p->prepared->sql_len));
    p->is_active = true;
    struct status *st = watch_end(s, portal_run(f, p, 0, nullptr));
    p->is_active = false;
    if (p->is_closed) {
        portal_free(s, p);
    }
    return st;
}

struct status *bound_portals_open(struct fiber *f, struct session *s, const struct portal *own)
{
    for (struct portal *p = next_unopened(s, own); p != nullptr; p = next_unopened(s, own)) {
        TRY(open_bound(f, s, p));
    }
    return nullptr;
}

/* A bound statement of any kind that is the first of a transaction with one snapshot, or NULL. */
static const struct portal *first_of_txn(struct session *s)
{
    if (s->block_has_query || session_is_failed(s)) {
        return nullptr;
    }
    const struct portal *p = s->portals;
    while (p != nullptr && (p->state != PORTAL_READY || p->plan == nullptr || p->is_cursor)) {
        p = p->hh.next;
    }
    if (p == nullptr || settings_modes(s).isolation == TXN_READ_COMMITTED) {
        return nullptr;
    }
    /* A procedure that is alone in its transaction may commit, so it has to stay alone. */
    return session_in_block(s) || plan_procedure(p->plan) == nullptr ? p : nullptr;
}

/* This is no step of a replay, because the client has learned nothing of the snapshot. */
static struct status *take_snapshot(struct fiber *f, struct session *s)
{
    uint64_t ts = 0;
    TRY(session_admit(f, s));
    TRY(session_need_txn(s, false, false));
    early_locks_pass_on(&s->early_locks);
    s->block_has_query = true;
    return txn_read_timestamp(f, s->txn, &ts);
}

struct status *bound_portals_pause(struct fiber *f, struct session *s)
{
    const struct portal *query = next_unopened(s, nullptr);
    const struct portal *p = query != nullptr ? query : first_of_txn(s);
    if (p == nullptr) {
        return nullptr;
    }
    execute_enter(f, s, nullptr);
    execute_shows(s, p->prepared->sql, p->prepared->sql_len);
    session_statement_comes(s, MOVE_PIPE);
    return execute_leave(
        f, s, query != nullptr ? bound_portals_open(f, s, nullptr) : take_snapshot(f, s));
}

/* ---- what Describe says of a portal ---- */

int portal_columns(const struct portal *p, const struct plan_column **out)
{
    if (p->prepared != nullptr) {
        return prepared_columns(p->prepared, out);
    }
    return p->plan != nullptr ? plan_columns(p->plan, out) : 0; /* a cursor made by DECLARE */
}

int portal_formats(const struct portal *p, const int16_t **out)
{
    *out = p->formats;
    return p->nformats;
}
