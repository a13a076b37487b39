/* See move.h. */
#include "pgwire.h"

#include "base/mem.h"
#include "router_shared.h"

enum {
    LOOK_MS = 100,
    FULL_PERCENT = 95,
    HALF_PERCENT = 50,
    IDLE_PERCENT = 25,
    AWAY_MS = 1000,
    SHARED_CHANGES = 8, /* A few logins cause fewer. */
};

static _Atomic int *expected_at(const struct pgwire *pg, unsigned index)
{
    return &pg->router->shared->expected[index];
}

void move_set_loading(struct conn *c, bool is_loading)
{
    if (c->where.is_loading != is_loading) {
        c->where.is_loading = is_loading;
        *expected_at(c->pg, loop_index(c->pg->loop)) += is_loading ? 1 : -1;
    }
}

/* ---- deciding ---- */

static void look(struct pgwire *pg, uint64_t now)
{
    struct loads *x = &pg->loads;
    uint64_t passed = now - x->seen_ns;
    if (passed < ms_to_ns(LOOK_MS)) {
        return;
    }
    for (unsigned i = 0; i < loops_up(pg->loop); i++) {
        uint64_t busy_ns = loop_busy_ns(loops_get(pg->loop, i));
        uint64_t percent = (busy_ns - x->busy_ns[i]) / (passed / 100);
        x->busy_percent[i] = (uint8_t)(percent < 100 ? percent : 100);
        x->busy_ns[i] = busy_ns;
    }
    x->was_shared = x->changes >= SHARED_CHANGES;
    x->changes = 0;
    x->seen_ns = now;
}

static int load_of(const struct pgwire *pg, unsigned index)
{
    int computing = index < loops_up(pg->loop) ? loop_computing(loops_get(pg->loop, index)) : 0;
    return computing + *expected_at(pg, index);
}

/* In percent of a core: 100 for each long statement, or else the time that short ones take. */
static int weight_of(const struct pgwire *pg, unsigned index)
{
    int load = load_of(pg, index);
    return load > 0 ? 100 * load : pg->loads.busy_percent[index];
}

/* Among the other loops. Returns this one if there is none. */
static unsigned lightest(const struct pgwire *pg, unsigned count)
{
    unsigned here = loop_index(pg->loop);
    unsigned best = here;
    for (unsigned i = 0; i < count; i++) {
        best = i != here && (best == here || weight_of(pg, i) < weight_of(pg, best)) ? i : best;
    }
    return best;
}

/* One connection of the node at a time, since the effect shows only at the next look. */
static bool may_leave_crowd(const struct pgwire *pg, uint64_t now)
{
    _Atomic uint64_t *last = &pg->router->shared->crowded_move_ns;
    uint64_t seen = *last;
    return seen + ms_to_ns(LOOK_MS) * 2 <= now && atomic_compare_exchange_strong(last, &seen, now);
}

static unsigned destination(struct conn *c, unsigned count)
{
    struct pgwire *pg = c->pg;
    unsigned here = loop_index(pg->loop);
    uint64_t now = loop_now_ns(pg->loop);
    look(pg, now);
    int others = load_of(pg, here) - c->where.is_loading;
    int busy = pg->loads.busy_percent[here];
    bool follows_another = pg->loads.last_served != c;
    bool is_crowded = busy >= FULL_PERCENT && pg->loads.was_shared && follows_another;
    pg->loads.changes += follows_another;
    pg->loads.last_served = c;
    if (others > 0 || is_crowded) {
        unsigned best = lightest(pg, count);
        int weight = weight_of(pg, best);
        c->where.needed_ns = now;
        if (others > 0) {
            return weight < 100 * others - HALF_PERCENT ? best : here;
        }
        return weight < IDLE_PERCENT && session_may_depart(c->session) && may_leave_crowd(pg, now)
                   ? best
                   : here;
    }
    if (here == c->where.home) {
        return here;
    }
    bool is_home_full = busy + weight_of(pg, c->where.home) >= FULL_PERCENT;
    if (c->where.is_loading || (is_home_full && weight_of(pg, c->where.home) >= IDLE_PERCENT)) {
        c->where.needed_ns = now;
    }
    return now - c->where.needed_ns > ms_to_ns(AWAY_MS) ? c->where.home : here;
}

/* ---- moving ---- */

struct journey {
    struct conn *conn; /* NULL: it stays after all */
    struct tcp_detached socket;
};

/* The loop's front end then waits for arrive() before it closes. */
static struct status *reserve(struct fiber *f, struct router *r, void *arg)
{
    (void)f;
    if (!r->shared->is_front_closing) {
        r->pgwire = r->pgwire != NULL ? r->pgwire : pgwire_new(r);
        r->pgwire->conn_count++;
        *(bool *)arg = true;
    }
    return NULL;
}

static void arrive(struct router *r, void *data)
{
    const struct journey *x = data;
    struct pgwire *pg = r->pgwire;
    struct conn *c = x->conn;
    pg->conn_count--;
    cond_broadcast(&pg->conn_ended);
    if (c == NULL) {
        --*expected_at(pg, loop_index(r->loop));
        return;
    }
    c->where.has_arrived = true;
    session_arrive(c->session, r);
    conn_join_loop(c, pg, tcp_attach(r->loop, x->socket));
    metric_add(pg->m_moves, 1);
    if (pg->is_closing) {
        session_end(c->session, status_sql(UNAVAILABLE, "57P01",
                                           "terminating connection due to administrator command"));
    }
}

static bool is_at_rest(const struct conn *c)
{
    return !c->is_gone && !c->is_ending && !c->holds_answers && !c->skip_to_sync &&
           c->sender == NULL && c->out.len == 0 && tcp_is_quiet(c->tcp);
}

static bool depart(struct conn *c, struct tcp_detached *out)
{
    struct router *r = c->pg->router;
    if (!is_at_rest(c) || !session_depart(c->session)) {
        return false;
    }
    if (status_consume(tcp_detach(c->tcp, out))) { /* The process has no descriptor left. */
        session_arrive(c->session, r);
        return false;
    }
    move_set_loading(c, false);
    conn_leave_loop(c);
    return true;
}

/* If the other loop cannot be started or reached, the connection simply stays. */
static bool move_to(struct fiber *f, struct conn *c, unsigned index)
{
    struct pgwire *pg = c->pg;
    struct router *r = pg->router;
    bool is_reserved = false;
    ++*expected_at(pg, index);
    if (index < loops_up(r->loop) || !status_consume(loops_need(f, index + 1))) {
        status_free(router_call(f, r, index, reserve, &is_reserved));
    }
    if (!is_reserved) {
        --*expected_at(pg, index);
        return false;
    }
    struct journey x = {0};
    x.conn = depart(c, &x.socket) ? c : NULL;
    router_send(r, index, arrive, &x, sizeof(x));
    if (x.conn == NULL) {
        session_settle(f, c->session);
    }
    return x.conn != NULL;
}

static void count_as_arrived(struct router *r, void *data)
{
    (void)data;
    if (r != NULL) {
        r->shared->expected[loop_index(r->loop)]--;
    }
}

bool move_if_due(struct fiber *f, struct conn *c)
{
    struct router *r = c->pg->router;
    unsigned here = loop_index(r->loop);
    if (c->where.has_arrived) {
        c->where.has_arrived = false;
        move_set_loading(c, c->where.is_restore);
        /* By then its statement has waited, or counts as computing. */
        router_send(r, here, count_as_arrived, "", 0);
        session_settle(f, c->session);
        return false;
    }
    unsigned count = router_loop_count(r);
    if (count == 1 || c->is_gone || c->is_ending) {
        return false;
    }
    enum session_mobility mobility = session_mobility(c->session);
    unsigned index = mobility == MOBILITY_OFF      ? here
                     : mobility == MOBILITY_ALWAYS ? (here + 1) % count
                                                   : destination(c, count);
    return index != here && r->shared->move_holds == 0 && is_at_rest(c) &&
           session_may_depart(c->session) && move_to(f, c, index);
}
