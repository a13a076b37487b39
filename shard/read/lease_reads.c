/*
 * The follower's side of read leases: see leases.h.
 *
 * No read waits for a lease. One that finds none goes to the leader, and only notes that its table is
 * in use. One fiber asks for the tables in use at short intervals, and ends when there are none, so a
 * shard that nobody reads can sleep. Its requests may overlap, because a distant leader takes longer
 * to answer than the interval.
 */
#include "leases.h"

#include "base/buggify.h"
#include "base/loop/lease_guard.h"
#include "base/mem.h"
#include "base/scoped.h"

enum {
    TABLES_MAX = 256,
    /* A table is in use if it is read so often within IN_USE_MS. That is more often than a lease is
     * renewed, so a lease saves calls. Between regions it is the waits that count. A router tries
     * at most ten reads a second (REFUSAL_MS), so a count above 80 could not be reached. */
    IN_USE_READS = 32,
    DISTANT_IN_USE_READS = 8,
    READS_A_TRY = 4, /* Without a lease, a router tries one read in so many (REFUSAL_READS). */
    IN_USE_MS = 2000,
    REFERENCE_IN_USE_MS = 30000, /* A reference table is so for this long after each read. */
    ASKS_A_LEASE = 4,
    INTERVAL_MIN_MS = 10,
    FIRST_INTERVAL_MS = 80,
    ANSWER_MS = 2000,
    SILENT_LEADER_MS = 500,
    HOT_PERCENT = 50, /* of a core */
    HOT_PAUSE_MS = 60000,
    CLOCK_RATE_MARGIN = 50, /* Two clocks differ by a fiftieth at most. */
};

struct held_table {
    uint32_t table_id;
    unsigned reads, reads_in_use; /* since read_ns; how many are enough */
    uint64_t read_ns, wanted_until_ns, ask_from_ns;
    uint64_t asked_ns;
    uint64_t until_ns; /* The lease ends then. The rest is as the leader has told it. */
    uint64_t newest, index, epoch, high;
};

static uint64_t now_ns(const struct replica *r)
{
    return loop_clock_ns(r->server->loop);
}

static struct held_table *find_table(const struct replica *r, uint32_t table_id)
{
    for (size_t i = 0; i < r->held.count; i++) {
        if (r->held.tables[i].table_id == table_id) {
            return &r->held.tables[i];
        }
    }
    return NULL;
}

void leases_free_held(struct replica *r)
{
    mem_free(r->held.tables);
}

static bool is_following(const struct replica *r)
{
    return !r->is_closing && !r->is_diverged && r->part == NULL && r->group != NULL &&
           !r->server->is_stopping && !r->fsm.lacks_state;
}

/* ---- asking ---- */

static void take_reply(struct replica *r, const Sherd__V1__LeaseReply *reply, uint64_t sent_ns)
{
    uint64_t until_ns = sent_ns + reply->duration_ns - reply->duration_ns / CLOCK_RATE_MARGIN;
    for (size_t i = 0; i < reply->n_tables; i++) {
        const Sherd__V1__TableLease *lease = reply->tables[i];
        struct held_table *t = find_table(r, lease->table_id);
        if (t != NULL && lease->newest == 0) {
            t->ask_from_ns = sent_ns + ms_to_ns(lease->retry_ms);
        } else if (t != NULL && until_ns > t->until_ns) {
            t->asked_ns = sent_ns;
            t->until_ns = until_ns;
            t->newest = lease->newest;
            t->index = lease->index;
            t->epoch = reply->epoch;
            t->high = reply->high;
        }
    }
    if (reply->duration_ns != 0) {
        r->held.interval_ns = reply->duration_ns / ASKS_A_LEASE;
    }
}

static void ask(struct fiber *f, struct replica *r)
{
    SCOPED_ARENA(a);
    Sherd__V1__LeaseRequest q = SHERD__V1__LEASE_REQUEST__INIT;
    uint64_t sent_ns = now_ns(r), revocations = r->held.revocations;
    uint64_t leader = group_leader_node(r->group);
    q.shard_id = r->shard_id;
    q.tables = ARENA_ARRAY(a, uint32_t, r->held.count + 1);
    for (size_t i = 0; i < r->held.count; i++) {
        const struct held_table *t = &r->held.tables[i];
        if (sent_ns < t->wanted_until_ns && sent_ns >= t->ask_from_ns) {
            q.tables[q.n_tables++] = t->table_id;
        }
    }
    if (q.n_tables == 0 || leader == 0 || leader == r->server->o.node_id) {
        return;
    }
    q.reads = r->held.reads;
    r->held.reads = 0;
    Sherd__V1__LeaseReply *reply = NULL;
    fiber_set_deadline(f, sent_ns + ms_to_ns(ANSWER_MS));
    if (status_consume(
            rpc_call(f, r->server->o.rpc, leader, RPC_SHARD_LEASE, &q, a, (void **)&reply)) ||
        reply->duration_ns == 0) {
        r->held.interval_ns = ms_to_ns(SILENT_LEADER_MS); /* Reads go to the leader meanwhile. */
    } else if (revocations == r->held.revocations) {      /* E3: none has overtaken the reply. */
        take_reply(r, reply, sent_ns);
    }
}

struct asking {
    struct list link;
    struct replica *replica;
    struct fiber *fiber; /* NULL until it runs */
};

static void ask_fiber(struct fiber *f, struct shard_server *s, void *arg)
{
    (void)s;
    struct asking *x = arg;
    x->fiber = f;
    if (is_following(x->replica)) {
        ask(f, x->replica);
    }
    list_unlink(&x->link);
    replica_leave(x->replica);
    mem_free(x);
}

/* Forgets the tables that are not read any more. Returns whether one is in use. */
static bool sweep_tables(struct replica *r)
{
    uint64_t now = now_ns(r);
    bool is_any_wanted = false;
    for (size_t i = r->held.count; i > 0; i--) {
        struct held_table *t = &r->held.tables[i - 1];
        if (now < t->wanted_until_ns) {
            is_any_wanted = true;
        } else if (now - t->read_ns > ms_to_ns(IN_USE_MS)) {
            *t = r->held.tables[--r->held.count];
        }
    }
    return is_any_wanted;
}

static void renew(struct fiber *f, struct shard_server *s, void *arg)
{
    struct replica *r = arg;
    struct list asks;
    list_head_init(&asks);
    r->held.interval_ns = ms_to_ns(FIRST_INTERVAL_MS);
    while (is_following(r) && !fiber_is_cancelled(f) && sweep_tables(r)) {
        struct asking *x = MEM_NEW(struct asking);
        x->replica = r;
        list_push_back(&asks, &x->link);
        replica_enter(r);
        server_spawn(s, ask_fiber, x);
        uint64_t least_ns = ms_to_ns(INTERVAL_MIN_MS);
        fiber_set_deadline(
            f, now_ns(r) + (r->held.interval_ns > least_ns ? r->held.interval_ns : least_ns));
        (void)status_consume(cond_wait(f, &r->closed.answered)); /* Closing the replica wakes it. */
    }
    struct list *it;
    while ((it = list_pop_front(&asks)) !=
           NULL) { /* They must not hold up a replica that closes. */
        struct asking *x = LIST_ITEM(it, struct asking, link);
        list_head_init(&x->link);
        if (x->fiber != NULL) {
            fiber_cancel(x->fiber);
        }
    }
    r->held.is_renewing = false;
    replica_leave(r);
}

/* ---- serving ---- */

static bool is_leased(const struct replica *r, const struct held_table *t, uint64_t now)
{
    return t != NULL && now < t->until_ns && t->epoch == r->state->epoch &&
           t->asked_ns >= lease_guard_check(r->server->loop, r->shard_id) &&
           !lease_guard_distrusts_clock(r->server->loop) &&
           (group_applied_index(r->group) >= t->index || bug_on(BUG_LEASE_READ_EARLY));
}

static unsigned reads_in_use(const struct shard_server *s)
{
    if (nodes_span_regions(s->o.meta)) {
        return DISTANT_IN_USE_READS;
    }
    return s->o.lease_reads != 0 ? s->o.lease_reads : IN_USE_READS;
}

/* NULL if there are too many. */
static struct held_table *note_read(struct replica *r, uint32_t table_id, bool is_reference,
                                    uint64_t now)
{
    struct held_table *t = find_table(r, table_id);
    if (t == NULL) {
        (void)sweep_tables(r);
        if (r->held.count == TABLES_MAX) {
            return NULL;
        }
        r->held.tables = mem_realloc(r->held.tables, (r->held.count + 1) * sizeof(*t));
        t = &r->held.tables[r->held.count++];
        *t = (struct held_table){.table_id = table_id};
    }
    if (t->reads == 0 || now - t->read_ns > ms_to_ns(IN_USE_MS)) {
        t->read_ns = now;
        t->reads = 0;
        t->reads_in_use = reads_in_use(r->server);
    }
    t->reads += now < t->until_ns ? 1 : READS_A_TRY;
    if (t->reads >= t->reads_in_use || is_reference) {
        t->wanted_until_ns = now + ms_to_ns(is_reference ? REFERENCE_IN_USE_MS : IN_USE_MS);
        if (!r->held.is_renewing) {
            r->held.is_renewing = true;
            replica_enter(r);
            server_spawn(r->server, renew, r);
        }
    }
    return t;
}

/* Only a leader splits a shard by its load, so a replica that is too busy leaves the reads to it. */
static bool is_too_busy(struct replica *r, uint64_t now)
{
    if (r->held.is_renewing && shard_load_cpu_us(r) >= CPU_LOOP_US / 100 * HOT_PERCENT) {
        r->held.paused_until_ns = now + ms_to_ns(HOT_PAUSE_MS);
    }
    return now < r->held.paused_until_ns;
}

struct status *leases_admit_read(struct replica *r, const Sherd__V1__ReadRequest *q,
                                 uint64_t *out_ts)
{
    uint64_t now = now_ns(r), latest = r->state->watermark;
    if (!is_following(r) || q->txn != NULL || q->epoch < r->state->epoch ||
        (!q->is_reference && is_too_busy(r, now))) {
        return replica_not_leader(r);
    }
    bool is_all_leased = true;
    for (size_t i = 0; i < q->n_leased_tables; i++) {
        const struct held_table *t = note_read(r, q->leased_tables[i], q->is_reference, now);
        is_all_leased = is_all_leased && is_leased(r, t, now);
        latest = is_all_leased && t->high > latest ? t->high : latest;
    }
    if (!is_all_leased) {
        return replica_not_leader(r);
    }
    r->held.reads++;
    callers_count(&r->callers, r->server->o.node_id, false);
    metric_add(r->server->m_leased_reads, 1);
    *out_ts = q->ts != 0 ? q->ts : latest;
    return NULL;
}

struct status *leases_check(const struct replica *r, const Sherd__V1__LeaseRequest *q)
{
    bool holds = is_following(r);
    for (size_t i = 0; i < q->n_tables && holds; i++) {
        const struct held_table *t = find_table(r, q->tables[i]);
        holds = is_leased(r, t, now_ns(r)) && t->newest <= q->ts;
    }
    return holds ? NULL : replica_not_leader(r);
}

void leases_give_up(struct replica *r, const Sherd__V1__LeaseRequest *q)
{
    r->held.revocations++;
    for (size_t i = 0; i < r->held.count; i++) {
        bool is_named = q->n_tables == 0;
        for (size_t k = 0; k < q->n_tables; k++) {
            is_named |= q->tables[k] == r->held.tables[i].table_id;
        }
        r->held.tables[i].until_ns = is_named ? 0 : r->held.tables[i].until_ns;
    }
}
