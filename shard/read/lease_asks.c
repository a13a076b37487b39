/* See lease_asks.h. */
#include "lease_asks.h"

#include "base/mem.h"
#include "base/scoped.h"

enum {
    TABLES_MAX = 256,
    IN_USE_READS = 8, /* A table is in use if it is read so often within IN_USE_MS. */
    IN_USE_MS = 2000,
    REFERENCE_IN_USE_MS = 30000, /* A reference table is so for this long after each read. */
    /* Requests leave at multiples of an interval, which is the longest one halved some times. So those of all shards
     * to one node share a message. */
    INTERVAL_MAX_MS = 400,
    INTERVAL_MIN_MS = 10,
    FIRST_INTERVAL_MS = INTERVAL_MAX_MS / 4,
    INTERVAL_PERCENT = 40, /* of a lease, at most */
    ANSWER_MS = 2000,
    CLOCK_RATE_MARGIN = 50, /* Two clocks differ by a fiftieth at most. */
};

static uint64_t now_ns(const struct replica *r)
{
    return loop_clock_ns(r->server->loop);
}

struct held_table *leases_find_held(const struct replica *r, uint32_t table_id)
{
    for (size_t i = 0; i < r->held.count; i++) {
        if (r->held.tables[i].table_id == table_id) {
            return &r->held.tables[i];
        }
    }
    return NULL;
}

bool leases_is_following(const struct replica *r)
{
    return !r->is_closing && !r->is_diverged && r->part == NULL && r->group != NULL &&
           !r->server->is_stopping && !r->fsm.lacks_state;
}

static void take_reply(struct replica *r, const Sherd__V1__LeaseReply *reply, uint64_t sent_ns)
{
    uint64_t until_ns = sent_ns + reply->duration_ns - (reply->duration_ns / CLOCK_RATE_MARGIN);
    if (until_ns > r->held.lease.until_ns) {
        r->held.lease.feed = reply->feed;
        r->held.lease.asked_ns = sent_ns;
        r->held.lease.until_ns = until_ns;
    }
    r->held.leader_cpu_us = reply->cpu_us;
    r->held.interval_ns = ms_to_ns(INTERVAL_MAX_MS);
    while (r->held.interval_ns > reply->duration_ns / 100 * INTERVAL_PERCENT &&
           r->held.interval_ns / 2 >= ms_to_ns(INTERVAL_MIN_MS)) {
        r->held.interval_ns /= 2;
    }
    cond_broadcast(&r->held.changed);
}

static Sherd__V1__WantedTable *describe(struct arena *a, struct held_table *t, uint64_t now)
{
    Sherd__V1__WantedTable *wanted = ARENA_NEW(a, Sherd__V1__WantedTable);
    sherd__v1__wanted_table__init(wanted);
    wanted->table_id = t->table_id;
    wanted->reads = t->unreported_reads;
    wanted->needs_quiet = now < t->quiet_wanted_until_ns;
    wanted->is_held = t->is_granted;
    t->unreported_reads = 0;
    return wanted;
}

static void ask(struct fiber *f, struct replica *r)
{
    SCOPED_ARENA(a);
    Sherd__V1__LeaseRequest q = SHERD__V1__LEASE_REQUEST__INIT;
    uint64_t sent_ns = now_ns(r);
    uint64_t leader = group_leader_node(r->group);
    if (leader == 0 || leader == r->server->o.node_id) {
        return;
    }
    q.shard_id = r->shard_id;
    q.wanted = ARENA_ARRAY(a, Sherd__V1__WantedTable *, r->held.count + 1);
    for (size_t i = 0; i < r->held.count; i++) {
        if (sent_ns < r->held.tables[i].wanted_until_ns) {
            q.wanted[q.n_wanted++] = describe(a, &r->held.tables[i], sent_ns);
        }
    }
    q.reads = r->held.reads;
    r->held.reads = 0;
    Sherd__V1__LeaseReply *reply = NULL;
    fiber_set_deadline(f, sent_ns + ms_to_ns(ANSWER_MS));
    if (status_consume(
            rpc_call(f, r->server->o.rpc, leader, RPC_SHARD_LEASE, &q, a, (void **)&reply)) ||
        reply->feed == 0) {
        r->held.interval_ns = ms_to_ns(INTERVAL_MAX_MS); /* Reads go to the leader meanwhile. */
    } else {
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
    if (leases_is_following(x->replica)) {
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

/* A reply may shorten the interval meanwhile. */
static void await_next_turn(struct fiber *f, struct replica *r)
{
    uint64_t began_ns = now_ns(r);
    do {
        fiber_set_deadline(f, ((began_ns / r->held.interval_ns) + 1) * r->held.interval_ns);
    } while (!status_consume(cond_wait(f, &r->held.changed)) && leases_is_following(r));
}

static void renew(struct fiber *f, struct shard_server *s, void *arg)
{
    struct replica *r = arg;
    struct list asks;
    list_head_init(&asks);
    r->held.interval_ns = ms_to_ns(FIRST_INTERVAL_MS);
    while (leases_is_following(r) && !fiber_is_cancelled(f) && sweep_tables(r)) {
        struct asking *x = MEM_NEW(struct asking);
        x->replica = r;
        list_push_back(&asks, &x->link);
        replica_enter(r);
        server_spawn(s, ask_fiber, x);
        await_next_turn(f, r);
    }
    while (!list_is_empty(&asks)) { /* They must not hold up a replica that closes. */
        struct asking *x = LIST_ITEM(list_pop_front(&asks), struct asking, link);
        list_head_init(&x->link);
        if (x->fiber != NULL) {
            fiber_cancel(x->fiber);
        }
    }
    r->held.is_renewing = false;
    replica_leave(r);
}

void leases_note_reads(struct replica *r, uint32_t table_id, struct table_reads reads)
{
    uint64_t now = now_ns(r);
    struct held_table *t = leases_find_held(r, table_id);
    if (t == NULL) {
        (void)sweep_tables(r);
        if (r->held.count == TABLES_MAX) {
            return;
        }
        r->held.tables = mem_realloc(r->held.tables, (r->held.count + 1) * sizeof(*t));
        t = &r->held.tables[r->held.count++];
        *t = (struct held_table){.table_id = table_id};
    }
    if (t->reads == 0 || now - t->read_ns > ms_to_ns(IN_USE_MS)) {
        t->read_ns = now;
        t->reads = 0;
    }
    uint64_t until_ns = now + ms_to_ns(reads.is_reference ? REFERENCE_IN_USE_MS : IN_USE_MS);
    t->reads += reads.count;
    if (reads.needs_quiet) {
        t->quiet_wanted_until_ns = until_ns;
    } else {
        t->unreported_reads += reads.count;
    }
    uint32_t enough = r->server->o.lease_reads != 0 ? r->server->o.lease_reads : IN_USE_READS;
    if (t->reads >= enough || reads.is_reference) {
        t->wanted_until_ns = until_ns;
        if (!r->held.is_renewing) {
            r->held.is_renewing = true;
            replica_enter(r);
            server_spawn(r->server, renew, r);
        }
    }
}
