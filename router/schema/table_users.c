/* Who has used which tables, and the wait of a schema change for them: see table_users.h. */
#include "table_users.h"

#include "catalog/partition.h"
#include "catalog_lease.h"
#include "early_locks.h"
#include "role_uses.h"
#include "router_shared.h"
#include "schema_waits.h"
#include "table_changes.h"
#include "txn/loan.h"
#include "txn/runs.h"
#include "txn/summary.h"
#include "txn/txn_uses.h"

#include "base/buggify.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/scoped.h"

#define ASK_MS 500
#define POLL_MAX_MS 20
#define LOOK_MS 200

/* ---- of one transaction ---- */

void table_users_queue(struct schema_wait *w, const struct plan_dep *deps, int ndeps)
{
    w->deps = deps;
    w->ndeps = ndeps;
    w->place = meta_revision(w->router->meta);
    w->lease_gaps = w->router->lease_gaps;
}

void table_users_blockers(struct router *r, const struct txn *t, const struct schema_wait *w,
                          const struct catalog *c, const struct plan_dep *deps, int ndeps,
                          struct lock_blockers *out)
{
    out->njobs = 0;
    if (lock_queue_is_empty(r)) {
        return;
    }
    /* A router that was taken for dead has not been asked by the requests that came meanwhile. */
    bool has_place = w != NULL && w->lease_gaps == catalog_lease_gaps(r);
    struct lock_asker asker = {.txn = t,
                               .early = w != NULL ? w->early : NULL,
                               .since = has_place ? w->place + 1 : UINT64_MAX};
    bool cannot_write = t != NULL ? txn_options(t)->implicit || txn_options(t)->read_only
                                  : asker.early != NULL && asker.early->passes_rewrite;
    for (int i = 0; i < ndeps; i++) {
        cannot_write &= deps[i].mode == TABLE_ACCESS_SHARE;
    }
    for (int i = 0; i < ndeps; i++) {
        const Sherd__V1__TableDesc *d = catalog_table_by_id(c, deps[i].id);
        if (d != NULL) {
            asker.passes_job = cannot_write ? d->readable_job : 0;
            lock_queue_add_blockers(r, &asker, d->id, deps[i].mode, out);
        }
    }
}

void table_users_note(struct txn *t, const struct schema_txn *own, const struct catalog *c,
                      const struct plan_dep *deps, int ndeps)
{
    for (int i = 0; i < ndeps; i++) {
        struct table_use *u = txn_use_of(t, deps[i].id);
        if (u == NULL) {
            const Sherd__V1__TableDesc *d = catalog_table_by_id(c, deps[i].id);
            if (d == NULL || (own != NULL && schema_owns(own, d->id))) {
                continue;
            }
            u = txn_use_add(t, (struct table_use){.id = d->id,
                                                  .version = d->version,
                                                  .changed_at = d->changed_at,
                                                  .form_stamp = table_form_stamp(d),
                                                  .lease_gaps = txn_router(t)->lease_gaps,
                                                  .is_unread = true});
        }
        if (deps[i].mode == TABLE_ROW_EXCLUSIVE && (u->modes & mode_bit(deps[i].mode)) == 0) {
            u->write_version = deps[i].version;
        }
        u->modes |= mode_bit(deps[i].mode);
    }
}

/* Whether the table may have been below `parent` when t began to use it, and is not any more. A detached
 * partition is the root of its tree, because attaching it again waits for its users. */
static bool may_have_left(const struct txn *t, const struct catalog *c, uint32_t table_id,
                          uint32_t parent)
{
    const Sherd__V1__TableDesc *d = catalog_table_by_id(c, table_id);
    while (d != nullptr && d->id != parent && d->parent_id != 0) {
        d = partition_parent(c, d);
    }
    if (d == nullptr) {
        return true;
    }
    const struct table_use *root = txn_use_of(t, d->id);
    return d->id != parent && root != nullptr && root->changed_at != d->changed_at;
}

/* Otherwise everything that t has done would have come out the same after the detach. */
static bool may_know_detached_rows(const struct txn *t, const struct catalog *c, uint32_t parent)
{
    bool may = txn_has_unfinished_statement(t);
    struct table_uses uses = txn_uses(t);
    for (int i = 0; i < uses.n && !may; i++) {
        const struct table_use *u = &uses.v[i];
        may = u->modes != ROLE_USE_MODES && (!u->is_unread || txn_has_written(t, u->id)) &&
              may_have_left(t, c, u->id, parent);
    }
    return may;
}

/* The rows of a detached partition would vanish from a snapshot that has seen them. */
static struct status *check_partitions(const struct txn *t, const struct catalog *c,
                                       const struct plan_dep *deps, int ndeps)
{
    for (int i = 0; i < ndeps && txn_isolation(t) != TXN_READ_COMMITTED; i++) {
        const struct table_use *u = txn_use_of(t, deps[i].id);
        const Sherd__V1__TableDesc *d =
            u != NULL && u->version != deps[i].version ? catalog_table_by_id(c, u->id) : NULL;
        if (d != NULL && d->detached_at > u->changed_at && d->detached_at != DETACHED_AT_COMMIT &&
            may_know_detached_rows(t, c, d->id)) {
            return status_hint(status_new(CONFLICT,
                                          "could not serialize access: a partition was detached "
                                          "from table \"%s\", which the transaction has used",
                                          d->name),
                               "The transaction might succeed if retried.");
        }
    }
    return NULL;
}

/* A lock that did not wait for this router has raised the version, whatever else it has changed. */
static bool may_have_lost_lock(const struct txn *t, const struct schema_txn *own,
                               const struct table_use *u, const Sherd__V1__TableDesc *d)
{
    return d->version != u->version && (own == NULL || !schema_has_changed(own, u->id)) &&
           catalog_lease_gaps(txn_router(t)) != u->lease_gaps;
}

/* A reader needs only the form of its table, unless it has asked for the lock itself. */
static struct status *check_uses(const struct txn *t, const struct schema_txn *own,
                                 const struct catalog *c, bool readers_need_locks)
{
    struct table_uses uses = txn_uses(t);
    for (int i = 0; i < uses.n; i++) {
        const struct table_use *u = &uses.v[i];
        if (u->modes == ROLE_USE_MODES) {
            continue;
        }
        const Sherd__V1__TableDesc *d = catalog_table_by_id(c, u->id);
        bool needs_lock = readers_need_locks || u->modes != mode_bit(TABLE_ACCESS_SHARE);
        if ((d == NULL || table_form_stamp(d) != u->form_stamp ||
             (needs_lock && may_have_lost_lock(t, own, u, d))) &&
            (own == NULL || !schema_owns(own, u->id))) {
            return status_hint(status_new(CONFLICT, "could not serialize access: a table that the "
                                                    "transaction has used was changed"),
                               "The transaction might succeed if retried.");
        }
    }
    return NULL;
}

struct status *table_users_check(struct txn *t, const struct schema_txn *own,
                                 const struct catalog *c, const struct plan_dep *deps, int ndeps)
{
    TRY(check_partitions(t, c, deps, ndeps));
    if (*txn_uses_revision(t) == catalog_revision(c) || bug_on(BUG_SCHEMA_NO_USERS)) {
        return NULL;
    }
    TRY(check_uses(t, own, c, false));
    *txn_uses_revision(t) = catalog_revision(c);
    return NULL;
}

static struct status *check_locks(struct fiber *f, struct txn *t, void *own)
{
    TRY(role_uses_check_held(f, t, NULL)); /* It renews the lease. */
    struct catalog *c = catalog_current(txn_router(t)->catalog);
    struct status *st = check_uses(t, own, c, true);
    catalog_unref(c);
    return st;
}

struct status *table_users_guard_commit(struct fiber *f, struct txn *t, struct schema_txn *own)
{
    txn_check_locks_by(t, check_locks, own);
    return txn_has_writes(t) ? NULL : check_locks(f, t, own);
}

/* ---- of all transactions of this router ---- */

struct holders {
    struct schema_holder *items;
    int n, cap;
};

static void add_holder(struct holders *h, uint64_t incarnation, uint64_t counter)
{
    if (h->n == h->cap) {
        h->cap = h->cap == 0 ? 8 : h->cap * 2;
        h->items = mem_realloc(h->items, sizeof(*h->items) * (size_t)h->cap);
    }
    h->items[h->n++] = (struct schema_holder){incarnation, counter};
}

static bool has_holder(const struct holders *h, struct schema_holder id)
{
    for (int i = 0; i < h->n; i++) {
        if (h->items[i].incarnation == id.incarnation && h->items[i].counter == id.counter) {
            return true;
        }
    }
    return false;
}

struct lent_txn {
    struct schema_holder id;
    uint64_t lender, borrower;
};

/* The answers to one request. */
struct census {
    struct holders users;
    uint32_t pid;            /* the session of one of them, or 0 */
    struct buf lent;         /* struct lent_txn: those that were lent before the request was seen */
    struct holders borrowed; /* those whose further statements will see the request */
};

static const struct lent_txn *census_lent(const struct census *c, size_t *out_count)
{
    *out_count = c->lent.len / sizeof(struct lent_txn);
    return (const void *)c->lent.data;
}

static void census_deinit(struct census *c)
{
    mem_free(c->users.items);
    buf_deinit(&c->lent);
    mem_free(c->borrowed.items);
}

/* The modes whose users the request looks for in its i-th table. */
static unsigned asked_modes(const Sherd__V1__UsersRequest *q, size_t i)
{
    return i < q->n_modes ? q->modes[i] : ~0U;
}

static bool asks_for(const Sherd__V1__UsersRequest *q, uint32_t table_id, unsigned modes)
{
    for (size_t i = 0; i < q->n_tables; i++) {
        if (q->tables[i] == table_id && (asked_modes(q, i) & modes) != 0) {
            return true;
        }
    }
    return false;
}

static bool has_used_any(const struct txn_summary *t, const Sherd__V1__UsersRequest *q)
{
    if (!t->may_go_on) {
        return false; /* it will not use them again */
    }
    /* A fence ends its workspaces, those too that are just being made. */
    for (size_t i = 0; i < q->n_tables && txn_uses(t->txn).n > 0; i++) {
        const struct table_use *u = txn_use_of(t->txn, q->tables[i]);
        unsigned modes = asked_modes(q, i);
        if (u == NULL || (u->modes & modes) == 0) {
            continue;
        }
        uint64_t version = modes == mode_bit(TABLE_ROW_EXCLUSIVE) ? u->write_version : u->version;
        if (q->below_version == 0 || (version < q->below_version && t->has_participants)) {
            return true;
        }
    }
    return false;
}

static bool wants_any(const struct schema_wait *w, const Sherd__V1__UsersRequest *q)
{
    for (int i = 0; i < w->ndeps; i++) {
        if (asks_for(q, w->deps[i].id, mode_bit(w->deps[i].mode))) {
            return true;
        }
    }
    return false;
}

static void collect_early(struct router *r, const struct txn *but, const Sherd__V1__UsersRequest *q,
                          struct census *out)
{
    LIST_FOREACH(it, &r->early_locks)
    {
        struct early_locks *e = LIST_ITEM(it, struct early_locks, link);
        bool counts = false;
        for (size_t i = 0; i < q->n_tables && !counts; i++) {
            counts = (early_locks_modes(e, q->tables[i]) & asked_modes(q, i)) != 0;
        }
        if (counts && q->below_version == 0 && (but == NULL || *e->txn != but)) {
            add_holder(&out->users, r->incarnation, early_locks_holder(e));
            out->pid = e->pid;
        }
    }
}

/* See table_users_queue(). A statement whose turn has come may not have woken yet. */
static void collect_waiting(struct router *r, const struct txn *but,
                            const Sherd__V1__UsersRequest *q, struct holders *out)
{
    LIST_FOREACH(it, &r->schema_waits)
    {
        struct schema_wait *w = LIST_ITEM(it, struct schema_wait, link);
        if ((but != NULL && w->txn == but) || w->place >= q->revision || !wants_any(w, q)) {
            continue;
        }
        struct lock_blockers blockers;
        struct catalog *c = catalog_current(r->catalog);
        table_users_blockers(r, w->txn, w, c, w->deps, w->ndeps, &blockers);
        catalog_unref(c);
        if (blockers.njobs == 0 && q->below_version == 0) {
            add_holder(out, r->incarnation, schema_wait_counter(w));
        } else {
            w->place = q->revision;
        }
    }
}

struct kept_users {
    const struct router *router;
    const Sherd__V1__UsersRequest *request;
    const struct txn *but;
    struct holders *out;
};

/* A transaction that is between two runs has no struct txn. */
static void collect_kept(void *ctx, uint64_t counter, const struct table_use *use)
{
    const struct kept_users *x = ctx;
    const Sherd__V1__UsersRequest *q = x->request;
    struct schema_holder id = {x->router->incarnation, counter};
    bool counts = q->below_version == 0 && (x->but == NULL || txn_counter(x->but) != counter);
    if (counts && asks_for(q, use->id, use->modes) && !has_holder(x->out, id)) {
        add_holder(x->out, id.incarnation, id.counter);
    }
}

static void collect_own(struct router *r, const struct txn *but, const Sherd__V1__UsersRequest *q,
                        struct census *out)
{
    collect_waiting(r, but, q, &out->users);
    collect_early(r, but, q, out);
    for (struct txn_summary t = {0}; txn_next(r, &t);) {
        if (t.txn != but &&
            (q->leased_table != 0 ? leased_reserves(t.txn, q->leased_shard, q->leased_table)
                                  : has_used_any(&t, q))) {
            uint64_t incarnation, counter;
            txn_id(t.txn, &incarnation, &counter);
            add_holder(&out->users, incarnation, counter);
            out->pid = txn_options(t.txn)->pid;
        }
        if (q->n_tables > 0 && t.borrower != 0 && t.borrower_revision < q->revision && t.is_open) {
            struct lent_txn lent = {{r->incarnation, t.counter}, r->node_id, t.borrower};
            buf_put(&out->lent, &lent, sizeof(lent));
        }
    }
    txn_runs_each_use(r, collect_kept, &(struct kept_users){r, q, but, &out->users});
    if (q->n_tables > 0 && meta_revision(r->meta) >= q->revision) {
        LIST_FOREACH(it, &r->guests)
        {
            const struct txn_loan *loan = LIST_ITEM(it, struct txn_loan, link);
            if (loan->may_run) {
                add_holder(&out->borrowed, loan->incarnation, loan->counter);
            }
        }
    }
}

struct collection {
    const struct txn *but;
    const Sherd__V1__UsersRequest *request;
    struct census found[LOOPS_MAX];
};

/* Afterwards the loop's statements see what the caller has seen. A loop that is not up yet catches up
 * before its first statement. */
static struct status *collect_loop(struct fiber *f, struct router *r, void *arg)
{
    (void)f;
    struct collection *c = arg;
    meta_catch_up(r->meta);
    collect_own(r, c->but, c->request, &c->found[loop_index(r->loop)]);
    return NULL;
}

static void add_holders(struct holders *to, const struct holders *from)
{
    for (int i = 0; i < from->n; i++) {
        add_holder(to, from->items[i].incarnation, from->items[i].counter);
    }
}

/* The users on all loops of this node. Unlike other nodes, they are never given up on. */
static struct status *collect_node(struct fiber *f, struct router *r, const struct txn *but,
                                   const Sherd__V1__UsersRequest *q, struct census *out)
{
    struct collection c = {.but = but, .request = q};
    struct status *st = router_call_all(f, r, collect_loop, &c);
    for (unsigned i = 0; i < LOOPS_MAX; i++) {
        add_holders(&out->users, &c.found[i].users);
        out->pid = out->pid != 0 ? out->pid : c.found[i].pid;
        buf_put_slice(&out->lent, buf_slice(&c.found[i].lent));
        add_holders(&out->borrowed, &c.found[i].borrowed);
        census_deinit(&c.found[i]);
    }
    return st;
}

static Sherd__V1__UsersRequest request_for(const struct table_users *u)
{
    Sherd__V1__UsersRequest q = SHERD__V1__USERS_REQUEST__INIT;
    q.revision = u->revision;
    q.n_tables = (size_t)u->ntables;
    q.tables = (uint32_t *)(uintptr_t)u->tables;
    q.n_modes = u->modes != NULL ? q.n_tables : 0;
    q.modes = (uint32_t *)(uintptr_t)u->modes;
    q.below_version = u->below_version;
    return q;
}

struct status *table_users_are_here(struct fiber *f, struct router *r, const struct table_users *u,
                                    bool *out)
{
    Sherd__V1__UsersRequest q = request_for(u);
    struct census here = {0};
    struct status *st = u->ntables > 0 ? collect_node(f, r, u->but, &q, &here) : NULL;
    *out = here.users.n > 0;
    census_deinit(&here);
    return st;
}

/* The watch is about to bring the revision. Waiting for it here saves the caller a pause. */
static void await_revision(struct fiber *f, struct router *r, uint64_t revision)
{
    if (meta_revision(r->meta) >= revision || r->is_closing) {
        return;
    }
    task_enter(r);
    uint64_t outer = fiber_set_deadline(f, loop_clock_ns(r->loop) + ms_to_ns(ASK_MS / 2));
    status_consume(meta_wait_revision(f, r->meta, revision)); /* The reply tells if it is behind. */
    fiber_set_deadline(f, outer);
    task_leave(r);
}

static Sherd__V1__TxnId **id_messages(struct arena *a, const struct holders *h, size_t *out_count)
{
    Sherd__V1__TxnId **ids = ARENA_ARRAY(a, Sherd__V1__TxnId *, h->n + 1);
    for (int i = 0; i < h->n; i++) {
        ids[i] = ARENA_NEW(a, Sherd__V1__TxnId);
        sherd__v1__txn_id__init(ids[i]);
        ids[i]->incarnation = h->items[i].incarnation;
        ids[i]->counter = h->items[i].counter;
    }
    *out_count = (size_t)h->n;
    return ids;
}

static void put_census(struct arena *a, const struct census *c, Sherd__V1__UsersReply *reply)
{
    const struct lent_txn *lent = census_lent(c, &reply->n_lent);
    reply->pid = c->pid;
    reply->users = id_messages(a, &c->users, &reply->n_users);
    reply->borrowed = id_messages(a, &c->borrowed, &reply->n_borrowed);
    reply->lent = ARENA_ARRAY(a, Sherd__V1__Loan *, reply->n_lent + 1);
    for (size_t i = 0; i < reply->n_lent; i++) {
        Sherd__V1__Loan *loan = reply->lent[i] = ARENA_NEW(a, Sherd__V1__Loan);
        sherd__v1__loan__init(loan);
        loan->incarnation = lent[i].id.incarnation;
        loan->counter = lent[i].id.counter;
        loan->borrower = lent[i].borrower;
    }
}

static void read_census(const Sherd__V1__UsersReply *reply, uint64_t node, struct census *out)
{
    out->pid = out->pid != 0 ? out->pid : reply->pid;
    for (size_t i = 0; i < reply->n_users; i++) {
        add_holder(&out->users, reply->users[i]->incarnation, reply->users[i]->counter);
    }
    for (size_t i = 0; i < reply->n_borrowed; i++) {
        add_holder(&out->borrowed, reply->borrowed[i]->incarnation, reply->borrowed[i]->counter);
    }
    for (size_t i = 0; i < reply->n_lent; i++) {
        const Sherd__V1__Loan *loan = reply->lent[i];
        struct lent_txn lent = {{loan->incarnation, loan->counter}, node, loan->borrower};
        buf_put(&out->lent, &lent, sizeof(lent));
    }
}

/* The asker may have seen the end of a lock that a statement here is still waiting for. */
static void refresh_for_waiting(struct fiber *f, struct router *r, const Sherd__V1__UsersRequest *q)
{
    bool is_needed = false;
    LIST_FOREACH(it, &r->schema_waits)
    {
        const struct schema_wait *w = LIST_ITEM(it, struct schema_wait, link);
        is_needed |= w->place < q->revision && wants_any(w, q);
    }
    if (!is_needed || r->is_closing) {
        return;
    }
    task_enter(r);
    uint64_t outer = fiber_set_deadline(f, loop_clock_ns(r->loop) + ms_to_ns(ASK_MS / 4));
    status_consume(meta_refresh(f, r->meta)); /* Without it, the statement may lose its place. */
    fiber_set_deadline(f, outer);
    task_leave(r);
}

static struct status *users_handler(struct fiber *f, struct rpc_context *ctx, const void *request,
                                    void **out_reply, void *handler_ctx)
{
    struct router *r = handler_ctx;
    const Sherd__V1__UsersRequest *q = request;
    Sherd__V1__UsersReply *reply = ARENA_NEW(ctx->arena, Sherd__V1__UsersReply);
    sherd__v1__users_reply__init(reply);
    *out_reply = reply;
    await_revision(f, r, q->revision);
    refresh_for_waiting(f, r, q);
    reply->is_behind = meta_revision(r->meta) < q->revision;
    struct census here = {0};
    collect_own(r, NULL, q, &here);
    put_census(ctx->arena, &here, reply);
    census_deinit(&here);
    return NULL;
}

void table_users_register(struct router *r)
{
    list_head_init(&r->early_locks);
    rpc_register(r->rpc, RPC_COORDINATOR_USERS, users_handler, r, false);
}

void table_users_unregister(struct router *r)
{
    rpc_register(r->rpc, RPC_COORDINATOR_USERS, NULL, NULL, false);
}

/* ---- the wait ---- */

struct others {
    uint64_t nodes[NODE_LIST_MAX]; /* routers that may have users still */
    size_t count;
    uint64_t alive[NODE_LIST_MAX]; /* all routers that count, and are not taken for dead */
    size_t alive_count;
    uint64_t look_ns; /* when to look next whether those that do not answer are dead */
    bool has_skipped;
};

/* Temporary tables are used only by their session. Returns its node if all of the tables are such, and
 * of one node; else 0. */
static uint64_t only_using_node(struct router *r, const struct table_users *u)
{
    struct catalog *c = catalog_current(r->catalog);
    uint64_t node = 0;
    for (int i = 0; i < u->ntables && (i == 0 || node != 0); i++) {
        const Sherd__V1__TableDesc *t = catalog_table_by_id(c, u->tables[i]);
        const Sherd__V1__SchemaDesc *s = t != NULL ? catalog_schema_by_id(c, t->schema_id) : NULL;
        node = s != NULL && (i == 0 || s->temp_node == node) ? s->temp_node : 0;
    }
    catalog_unref(c);
    return node;
}

static void others_init(struct others *o, struct router *r, uint64_t only_node)
{
    uint64_t nodes[NODE_LIST_MAX];
    size_t n = router_nodes(r->meta, nodes, NODE_LIST_MAX);
    *o = (struct others){0};
    for (size_t i = 0; i < n; i++) {
        if (nodes[i] != r->node_id && (only_node == 0 || nodes[i] == only_node)) {
            o->nodes[o->count++] = o->alive[o->alive_count++] = nodes[i];
        }
    }
}

/* `count` if it is not there. */
static size_t place_of(const uint64_t *nodes, size_t count, uint64_t node)
{
    size_t i = 0;
    while (i < count && nodes[i] != node) {
        i++;
    }
    return i;
}

static bool is_alive(const struct others *o, uint64_t node)
{
    return place_of(o->alive, o->alive_count, node) < o->alive_count;
}

static void ask_again(struct others *o, uint64_t node)
{
    if (is_alive(o, node) && place_of(o->nodes, o->count, node) == o->count) {
        o->nodes[o->count++] = node;
    }
}

/* Asks them all at once; who has none left is not asked again. Returns how many did not answer:
 * they come first. */
static size_t ask_others(struct fiber *f, struct router *r, struct others *o,
                         const Sherd__V1__UsersRequest *q, struct census *out)
{
    struct arena *a = arena_create(0);
    struct rpc_call *calls = ARENA_ARRAY(a, struct rpc_call, o->count + 1);
    uint64_t outer = fiber_deadline(f), limit = loop_clock_ns(r->loop) + ms_to_ns(ASK_MS);
    fiber_set_deadline(f, outer != 0 && outer < limit ? outer : limit);
    for (size_t i = 0; i < o->count; i++) {
        rpc_start(f, r->rpc, o->nodes[i], RPC_COORDINATOR_USERS, q, a, &calls[i]);
    }
    size_t kept = 0, silent = 0;
    for (size_t i = 0; i < o->count; i++) {
        uint64_t node = o->nodes[i];
        struct status *st = rpc_wait(f, &calls[i]);
        if (st != NULL) {
            status_free(st);
            o->nodes[kept++] = o->nodes[silent];
            o->nodes[silent++] = node;
            continue;
        }
        const Sherd__V1__UsersReply *reply = calls[i].reply;
        read_census(reply, node, out);
        if (reply->is_behind || reply->n_users > 0) {
            o->nodes[kept++] = node;
        }
    }
    o->count = kept;
    fiber_set_deadline(f, outer);
    arena_destroy(a);
    return silent;
}

/* Those that the metadata group has not heard of for a while are waited for no more. */
static struct status *drop_dead(struct fiber *f, struct router *r, struct others *o, size_t silent)
{
    uint64_t now = loop_clock_ns(r->loop);
    if (silent == 0 || now < o->look_ns) {
        return NULL;
    }
    o->look_ns = now + ms_to_ns(LOOK_MS);
    struct arena *a = arena_create(0);
    Sherd__V1__MetaStatusReply *all = NULL;
    struct status *st = meta_node_status(f, r->meta, a, &all);
    for (size_t k = 0; st == NULL && k < all->n_nodes; k++) {
        const Sherd__V1__NodeStatus *n = all->nodes[k];
        uint64_t id = n->node != NULL && n->node->address != NULL ? n->node->address->node_id : 0;
        for (size_t i = 0; i < silent && n->silent_ms >= ROUTER_SILENCE_MS; i++) {
            if (o->nodes[i] == id) {
                LOGW("router",
                     "node %llu does not answer: a schema change continues without it, and aborts "
                     "its transactions that have used the table",
                     (unsigned long long)id);
                o->has_skipped = true;
                size_t at = place_of(o->alive, o->alive_count, id);
                o->alive[at] = o->alive[--o->alive_count];
                o->nodes[i] = o->nodes[--silent];
                o->nodes[silent] = o->nodes[--o->count];
                break;
            }
        }
    }
    arena_destroy(a);
    return st;
}

/* Invariant 3. Returns whether some lent transaction may hold a lock, and asks both of its routers
 * again. A wait only for present users has no second look, so there it counts as one. */
static bool follow_loans(const struct router *r, const struct table_users *u, struct others *o,
                         struct census *now)
{
    size_t count = 0;
    const struct lent_txn *lent = census_lent(now, &count);
    bool may_hold = false;
    for (size_t i = 0; i < count; i++) {
        bool is_user = has_holder(&now->users, lent[i].id);
        bool is_asked = lent[i].borrower == r->node_id || is_alive(o, lent[i].borrower);
        if (!is_asked || (!is_user && has_holder(&now->borrowed, lent[i].id))) {
            continue;
        }
        may_hold = true;
        ask_again(o, lent[i].lender);
        ask_again(o, lent[i].borrower);
        if (u->only_present && !is_user) {
            add_holder(&now->users, lent[i].id.incarnation, lent[i].id.counter);
        }
    }
    return may_hold;
}

/* Keeps those of `now` that were waited for in the round before. */
static void keep_earlier(struct holders *now, const struct schema_wait *w)
{
    const struct holders earlier = {.items = w->holders, .n = w->nholders};
    int kept = 0;
    for (int i = 0; i < now->n; i++) {
        if (has_holder(&earlier, now->items[i])) {
            now->items[kept++] = now->items[i];
        }
    }
    now->n = kept;
}

struct status *table_users_list(struct fiber *f, struct router *r, const struct table_users *u,
                                struct schema_wait *w)
{
    struct others others;
    struct census census = {0};
    Sherd__V1__UsersRequest q = request_for(u);
    others_init(&others, r, only_using_node(r, u));
    (void)ask_others(f, r, &others, &q, &census);
    struct status *st = collect_node(f, r, u->but, &q, &census);
    mem_free(w->holders);
    w->holders = census.users.items;
    w->nholders = census.users.n;
    census.users.items = NULL;
    census_deinit(&census);
    return st;
}

struct status *table_users_wait(struct fiber *f, struct router *r, const struct table_users *u,
                                bool *out_done)
{
    if (out_done != NULL) {
        *out_done = true;
    }
    if (bug_on(BUG_SCHEMA_NO_USERS)) {
        return NULL;
    }
    struct others others;
    Sherd__V1__UsersRequest q = request_for(u);
    uint64_t only_node = only_using_node(r, u);
    others_init(&others, r, only_node);
    struct schema_wait w;
    struct status *st = NULL;
    schema_wait_begin(&w, r, u->but, u->timeout_ms);
    for (uint64_t step = 1; st == NULL; step = step * 2 < POLL_MAX_MS ? step * 2 : POLL_MAX_MS) {
        struct census census = {0};
        size_t silent = ask_others(f, r, &others, &q, &census);
        st = collect_node(f, r, u->but, &q, &census);
        st = st != NULL ? st : drop_dead(f, r, &others, silent);
        bool is_open = (only_node == 0 && follow_loans(r, u, &others, &census)) || others.count > 0;
        struct holders now = census.users;
        census.users.items = NULL;
        census_deinit(&census);
        if (u->only_present && step > 1) {
            keep_earlier(&now, &w);
        }
        mem_free(w.holders);
        w.holders = now.items;
        w.nholders = now.n;
        w.holder_pid = census.pid;
        if (st != NULL || (now.n == 0 && (!is_open || u->only_present))) {
            break;
        }
        if (out_done != NULL && (now.n > 0 || !u->needs_answers)) {
            *out_done = false;
            break;
        }
        st = schema_wait_pause(f, &w, step);
    }
    schema_wait_end(&w);
    mem_free(w.holders);
    if (u->has_skipped != NULL) {
        *u->has_skipped |= others.has_skipped;
    }
    return st != NULL ? st : fiber_check(f);
}
