/*
 * The leader's side of read leases: see leases.h.
 *
 * The leader watches the tables that followers ask for. It grants a lease once a table has not been
 * written for the *quiet time*. That time doubles whenever a write has to revoke a young lease, so
 * the writers of a table that is written every few seconds soon stop paying.
 */
#include "leases.h"

#include "base/buggify.h"
#include "base/loop/lease_guard.h"
#include "base/loop/time_use.h"
#include "base/mem.h"
#include "base/order.h"
#include "base/scoped.h"
#include "replication/lease_loan.h"

enum {
    QUIET_MS = 2000,
    QUIET_DOUBLINGS = 6,
    OLD_LEASE_FACTOR =
        8, /* A lease that has lasted so many quiet times was worth its revocation. */
    TABLES_MAX = 1024,
    READERS_WAIT_MS = 2000,
    READERS_POLL_MS = 5,
};

struct lease_holder {
    uint64_t node_id, until_ns;
};

struct lease_holders {
    struct lease_holder at[GROUP_REPLICAS_MAX];
    size_t count;
};

struct watched_table {
    UT_hash_handle hh;
    uint32_t table_id;
    uint64_t written_ns, granted_ns, asked_ns;
    uint64_t newest, index; /* as in TableLease, since the first grant after the last write */
    unsigned doublings;
    bool is_revoking; /* A writer does that, and further ones wait for it. */
    struct lease_holders holders;
};

static uint64_t now_ns(const struct replica *r)
{
    return loop_clock_ns(r->server->loop);
}

static struct watched_table *find_table(const struct replica *r, uint32_t table_id)
{
    struct watched_table *t = NULL;
    HASH_FIND(hh, r->grants.tables, &table_id, sizeof(table_id), t);
    return t;
}

void leases_free_grants(struct replica *r)
{
    struct watched_table *t = r->grants.tables;
    HASH_CLEAR(hh, r->grants.tables);
    while (t != NULL) {
        struct watched_table *next = t->hh.next;
        mem_free(t);
        t = next;
    }
}

void leases_begin_term(struct replica *r)
{
    leases_free_grants(r);
    r->grants.written_ns = now_ns(r);
    r->grants.forgotten_until_ns = r->group != NULL ? group_lent_until_ns(r->group) : 0;
}

/* ---- granting ---- */

static uint64_t quiet_ns(const struct replica *r, const struct watched_table *t)
{
    uint32_t ms = r->server->o.lease_quiet_ms;
    return ms_to_ns(ms != 0 ? ms : QUIET_MS) << t->doublings;
}

/* For a holder that has not given its lease up. Its clock may have stopped. */
static void send_notice(const struct replica *r, uint64_t node_id)
{
    lease_guard_tell(r->server->loop, node_id, r->shard_id);
}

/* The node `asking` stays, because a notice would void the lease that it is about to get. */
static void drop_expired(const struct replica *r, struct lease_holders *h, uint64_t now,
                         uint64_t asking)
{
    for (size_t i = h->count; i > 0; i--) {
        if (h->at[i - 1].until_ns <= now && h->at[i - 1].node_id != asking) {
            send_notice(r, h->at[i - 1].node_id);
            h->at[i - 1] = h->at[--h->count];
        }
    }
}

static bool add_holder(struct lease_holders *h, struct lease_holder holder)
{
    for (size_t i = 0; i < h->count; i++) {
        if (h->at[i].node_id == holder.node_id) {
            h->at[i].until_ns =
                holder.until_ns > h->at[i].until_ns ? holder.until_ns : h->at[i].until_ns;
            return true;
        }
    }
    if (h->count == GROUP_REPLICAS_MAX) {
        return false;
    }
    h->at[h->count++] = holder;
    return true;
}

/* Examines the oldest table, so that those which nobody reads any more do not accumulate. */
static void forget_one(struct replica *r)
{
    struct watched_table *t = r->grants.tables;
    uint64_t now = now_ns(r);
    HASH_DEL(r->grants.tables, t);
    drop_expired(r, &t->holders, now, 0);
    if (t->holders.count == 0 && !t->is_revoking && now - t->asked_ns > 2 * quiet_ns(r, t)) {
        mem_free(t);
    } else {
        HASH_ADD(hh, r->grants.tables, table_id, sizeof(t->table_id), t);
    }
}

/* NULL if too many tables are watched. */
static struct watched_table *watch_table(struct replica *r, uint32_t table_id)
{
    struct watched_table *t = find_table(r, table_id);
    if (t == NULL && r->grants.tables != NULL) {
        forget_one(r);
    }
    if (t == NULL && HASH_COUNT(r->grants.tables) < TABLES_MAX) {
        t = MEM_NEW(struct watched_table);
        t->table_id = table_id;
        t->written_ns = r->grants.written_ns;
        HASH_ADD(hh, r->grants.tables, table_id, sizeof(t->table_id), t);
    }
    return t;
}

static bool has_writer(const struct part *p, uint32_t table_id)
{
    LIST_FOREACH(it, &p->works)
    {
        const struct work *w = LIST_ITEM(it, struct work, link);
        bool may_have_written = w->is_handle_dead; /* The tables of an earlier term are unknown. */
        for (size_t i = 0; i < w->table_count; i++) {
            may_have_written |= w->tables[i].table_id == state_writes_of(table_id);
        }
        if (may_have_written && !bug_on(BUG_LEASE_BESIDE_WRITER)) {
            return true;
        }
    }
    return false;
}

static void grant_table(struct replica *r, const struct part *p, struct lease_holder holder,
                        Sherd__V1__TableLease *out)
{
    struct watched_table *t = watch_table(r, out->table_id);
    uint64_t now = now_ns(r);
    if (t == NULL) {
        out->retry_ms = QUIET_MS;
        return;
    }
    t->asked_ns = now;
    if (t->newest == 0 && now >= t->written_ns + quiet_ns(r, t)) {
        if (t->is_revoking || has_writer(p, t->table_id)) {
            t->written_ns = now;
        } else {
            t->newest = p->newest_write;
            t->index = group_last_index(r->group); /* A schema fence may be among the last. */
            t->granted_ns = now;
        }
    }
    drop_expired(r, &t->holders, now, holder.node_id);
    if (t->newest == 0) {
        out->retry_ms = (uint32_t)((t->written_ns + quiet_ns(r, t) - now) / ms_to_ns(1)) + 1;
    } else if (add_holder(&t->holders, holder)) {
        out->newest = t->newest;
        out->index = t->index;
    }
}

struct status *leases_grant(struct fiber *f, struct replica *r, struct part *p,
                            struct rpc_context *ctx, const Sherd__V1__LeaseRequest *q,
                            Sherd__V1__LeaseReply *reply)
{
    TRY(part_confirm(f, p));
    callers_count_reads(&r->callers, ctx->from_node, q->reads);
    if (p->is_frozen || r->ending != ENDING_NONE || r->state->ends_into != 0 ||
        r->server->is_stopping) {
        return NULL;
    }
    reply->duration_ns = group_lend_lease(r->group);
    if (reply->duration_ns == 0) {
        return NULL;
    }
    struct lease_holder holder = {ctx->from_node, now_ns(r) + reply->duration_ns};
    reply->epoch = p->state->epoch;
    reply->high = p->high;
    reply->n_tables = q->n_tables;
    reply->tables = ARENA_ARRAY(ctx->arena, Sherd__V1__TableLease *, q->n_tables + 1);
    for (size_t i = 0; i < q->n_tables; i++) {
        reply->tables[i] = ARENA_NEW(ctx->arena, Sherd__V1__TableLease);
        sherd__v1__table_lease__init(reply->tables[i]);
        reply->tables[i]->table_id = q->tables[i];
        grant_table(r, p, holder, reply->tables[i]);
    }
    return NULL;
}

/* ---- revoking ---- */

static struct status *sleep_until(struct fiber *f, const struct replica *r, uint64_t until_ns)
{
    for (uint64_t now = now_ns(r); now < until_ns; now = now_ns(r)) {
        TRY(fiber_sleep(f, until_ns - now));
    }
    return NULL;
}

/* Returns the deadline that the fiber had. */
static uint64_t limit_deadline(struct fiber *f, uint64_t until_ns)
{
    uint64_t outer = fiber_deadline(f);
    fiber_set_deadline(f, outer != 0 && outer < until_ns ? outer : until_ns);
    return outer;
}

/* A holder that does not answer is waited out, and is left out of *out_answered. */
static struct status *tell_holders(struct fiber *f, struct replica *r, uint32_t table_id,
                                   const struct lease_holders *h,
                                   struct lease_holders *out_answered)
{
    SCOPED_ARENA(a);
    struct rpc_call *calls = ARENA_ARRAY(a, struct rpc_call, GROUP_REPLICAS_MAX);
    Sherd__V1__LeaseRequest q = SHERD__V1__LEASE_REQUEST__INIT;
    q.shard_id = r->shard_id;
    q.step = SHERD__V1__LEASE_STEP__LEASE_REVOKE;
    q.tables = &table_id;
    q.n_tables = table_id != 0;
    for (size_t i = 0; i < h->count; i++) {
        rpc_start(NULL, r->server->o.rpc, h->at[i].node_id, RPC_SHARD_LEASE, &q, a, &calls[i]);
    }
    uint64_t silent_until_ns = 0;
    for (size_t i = 0; i < h->count; i++) {
        uint64_t outer = limit_deadline(f, h->at[i].until_ns);
        if (!status_consume(rpc_wait(f, &calls[i]))) {
            out_answered->at[out_answered->count++] = h->at[i];
        } else {
            send_notice(r, h->at[i].node_id);
            silent_until_ns = max_u64(silent_until_ns, h->at[i].until_ns);
        }
        fiber_set_deadline(f, outer);
    }
    return sleep_until(f, r, silent_until_ns);
}

static void end_grants(struct replica *r, struct watched_table *t, struct lease_holders *all)
{
    uint64_t now = now_ns(r);
    drop_expired(r, &t->holders, now, 0);
    if (t->newest != 0 && now - t->granted_ns >= OLD_LEASE_FACTOR * quiet_ns(r, t)) {
        t->doublings = 0;
    } else if (t->newest != 0 && t->holders.count > 0 && t->doublings < QUIET_DOUBLINGS) {
        t->doublings++;
    }
    t->newest = 0;
    t->written_ns = now;
    for (size_t i = 0; i < t->holders.count; i++) {
        if (!add_holder(all, t->holders.at[i])) {
            send_notice(r, t->holders.at[i].node_id);
            r->grants.forgotten_until_ns = group_lent_until_ns(r->group);
        }
    }
}

static struct status *revoke(struct fiber *f, struct replica *r, uint32_t table_id,
                             struct lease_holders *out_answered)
{
    struct lease_holders all = {0};
    for (struct watched_table *t = r->grants.tables; t != NULL; t = t->hh.next) {
        if (table_id == 0 || t->table_id == table_id) {
            end_grants(r, t, &all);
        }
    }
    TRY(sleep_until(f, r, r->grants.forgotten_until_ns));
    if (all.count == 0) {
        return NULL;
    }
    metric_add(r->server->m_lease_revocations, 1);
    return tell_holders(f, r, table_id, &all, out_answered);
}

struct status *leases_revoke(struct fiber *f, struct replica *r, uint32_t table_id)
{
    struct lease_holders answered = {0};
    return revoke(f, r, table_id, &answered);
}

static bool has_readers(struct fiber *f, struct replica *r, uint64_t node_id, uint32_t table_id)
{
    SCOPED_ARENA(a);
    Sherd__V1__UsersRequest q = SHERD__V1__USERS_REQUEST__INIT;
    Sherd__V1__UsersReply *reply = NULL;
    q.leased_shard = r->shard_id;
    q.leased_table = table_id;
    return !status_consume(rpc_call(f, r->server->o.rpc, node_id, RPC_COORDINATOR_USERS, &q, a,
                                    (void **)&reply)) &&
           reply->n_users > 0;
}

/* E6: stands in for the reservations that leased reads have not made. Like those, it cannot fail. */
static void await_readers(struct fiber *f, struct replica *r, uint32_t table_id,
                          const struct lease_holders *h, uint64_t limit_ms)
{
    WAITS_FOR(f, TIME_LOCK, 0);
    uint64_t outer = limit_deadline(f, now_ns(r) + ms_to_ns(limit_ms));
    for (size_t i = 0; i < h->count; i++) {
        while (has_readers(f, r, h->at[i].node_id, table_id) &&
               !status_consume(fiber_sleep(f, ms_to_ns(READERS_POLL_MS)))) {
        }
    }
    fiber_set_deadline(f, outer);
}

/* No lease of the table is granted meanwhile, because the caller's workspace is known as its writer. */
static struct status *revoke_for_writer(struct fiber *f, struct replica *r, uint32_t table_id,
                                        uint64_t lock_timeout_ms)
{
    struct lease_holders answered = {0};
    TRY(revoke(f, r, table_id, &answered));
    bool has_less = lock_timeout_ms != 0 && lock_timeout_ms < READERS_WAIT_MS;
    await_readers(f, r, table_id, &answered, has_less ? lock_timeout_ms : READERS_WAIT_MS);
    return fiber_check(f);
}

static void end_revocation(struct replica *r, uint32_t table_id, bool has_succeeded)
{
    struct watched_table *t = find_table(r, table_id);
    if (t != NULL) {
        t->is_revoking = false;
        t->holders.count = has_succeeded && t->newest == 0 ? 0 : t->holders.count;
    }
    cond_broadcast(&r->grants.revoked);
}

struct status *leases_before_write(struct fiber *f, void *ctx, uint32_t table_id,
                                   uint64_t lock_timeout_ms)
{
    struct replica *r = ctx;
    struct watched_table *t = NULL;
    while ((t = find_table(r, table_id)) != NULL && t->is_revoking) {
        TRY(cond_wait(f, &r->grants.revoked));
    }
    uint64_t now = r->grants.written_ns = loop_now_ns(r->server->loop);
    if (t != NULL && t->holders.count > 0 && !bug_on(BUG_LEASE_NOT_REVOKED)) {
        t->is_revoking = true;
        struct status *st = revoke_for_writer(f, r, table_id, lock_timeout_ms);
        end_revocation(r, table_id, st == NULL);
        return st;
    }
    if (t != NULL) {
        t->newest = 0;
        t->written_ns = now;
    }
    return now < r->grants.forgotten_until_ns ? sleep_until(f, r, r->grants.forgotten_until_ns)
                                              : NULL;
}
