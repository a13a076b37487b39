/*
 * Advisory locks, as the leader of the metadata group has them: docs/internals/protocol.md, section 11.
 *
 * The table is in memory. What is durable is one key a router that may have locks, so that the next
 * leader knows whose claims it has to wait for (A4). A router is here a *client*; its lease (A2) is
 * counted from the last request of it that was heard.
 *
 *    client: MISSING --claim--> KNOWN --leave, or silent for dead_ms--> gone
 *              (its key was there when this leader began)
 *
 * A lock has its holders and a queue. An entry is the part of one session in one lock: it may hold a
 * mode and wait for another. Whoever holds already waits at the front, as in PostgreSQL.
 *
 * Thread rule: the node's loop. Nothing here parks but for the log, for the confirmation of the
 * leadership, and to tell a router that it may ask again.
 */
#include "server_impl.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/memory/padding.h"
#include "base/metrics.h"
#include "keys.h"
#include "metadata/advisory_client.h"

#include "sherd/v1/shard.pb-c.h"
#include <inttypes.h>

#include <uthash.h>

#define NEWS_MS 1000u   /* for the call that tells a router */
#define HOLDERS_MAX 256 /* named to one who waits */

/* dead_ms is above lease_ms by more than clocks' rates differ. */
struct meta_advisory_times meta_advisory_times = {
    .lease_ms = 10000, .renew_ms = 1000, .dead_ms = 13000};

enum { EXCLUSIVE = 1, SHARED = 2 };

struct name { /* hashed as bytes: no padding */
    uint64_t key;
    uint32_t database;
    uint32_t is_pair;
};
STATIC_ASSERT_NO_PADDING(struct name, key, database, is_pair);

struct lock {
    struct name name;
    struct list holders, queue;
    int exclusive, shared; /* holders with that mode */
    UT_hash_handle hh;
};

struct client;
struct entry {
    struct list of_holders, of_queue, of_client;
    struct lock *lock;
    struct client *client;
    uint32_t session;
    uint8_t held, wanted; /* modes */
};

struct client {
    uint64_t incarnation, node_id; /* the former names a loop too: metadata/advisory_client.h */
    uint64_t heard_ns;
    bool is_known;   /* it has claimed in this term */
    bool is_missing; /* its key was there when this leader began: others wait for its claim */
    int claims;      /* that wait for the log */
    struct list entries;
    uint32_t *news; /* sessions that are to ask again */
    size_t news_count, news_cap;
    bool is_telling; /* a fiber does it */
    int refs;        /* the table and that fiber */
    UT_hash_handle hh;
};

struct advisory {
    struct lock *locks;
    struct client *clients;
    size_t entries;
    struct meta_server *server;
    struct timer timer;
    struct metric *m_locks, *m_dead;
};

static bool collide(uint8_t a, uint8_t b)
{
    return a != 0 && b != 0 && ((a | b) & EXCLUSIVE) != 0;
}

/* ---- telling routers ---- */

static void client_unref(struct client *c)
{
    if (--c->refs == 0) {
        mem_free(c->news);
        mem_free(c);
    }
}

struct telling {
    struct meta_server *server;
    struct client *client;
};

static void tell_fiber(struct fiber *f, void *arg)
{
    struct telling *t = arg;
    struct client *c = t->client;
    struct meta_server *s = t->server;
    while (c->news_count > 0 && !s->is_stopping) {
        struct arena *a = arena_create(0);
        Sherd__V1__AdvisoryNews q = SHERD__V1__ADVISORY_NEWS__INIT;
        void *reply;
        q.sessions = ARENA_ARRAY(a, uint32_t, c->news_count);
        memcpy(q.sessions, c->news, sizeof(*c->news) * c->news_count);
        q.n_sessions = c->news_count;
        c->news_count = 0;
        fiber_set_deadline(f, loop_clock_ns(s->loop) + ms_to_ns(NEWS_MS));
        /* Whoever is not told asks by itself after a while. */
        status_consume(
            rpc_call(f, s->options.rpc, c->node_id, RPC_COORDINATOR_ADVISORY, &q, a, &reply));
        fiber_set_deadline(f, 0);
        arena_destroy(a);
    }
    c->is_telling = false;
    client_unref(c);
    mem_free(t);
    s->calls--;
    cond_broadcast(&s->calls_cond);
}

static void tell(struct meta_server *s, struct entry *e)
{
    struct client *c = e->client;
    if (c->news_count == c->news_cap) {
        c->news_cap = c->news_cap * 2 + 8;
        c->news = mem_realloc(c->news, sizeof(*c->news) * c->news_cap);
    }
    c->news[c->news_count++] = e->session;
    if (!c->is_telling && !s->is_stopping) {
        struct telling *t = MEM_NEW(struct telling);
        *t = (struct telling){s, c};
        c->is_telling = true;
        c->refs++;
        s->calls++;
        fiber_spawn(s->loop, FIBER_STACK_SMALL, tell_fiber, t);
    }
}

/* ---- locks ---- */

static struct lock *lock_get(struct advisory *a, const struct name *name, bool make)
{
    struct lock *l = NULL;
    HASH_FIND(hh, a->locks, name, sizeof(*name), l);
    if (l == NULL && make) {
        l = MEM_NEW(struct lock);
        l->name = *name;
        list_head_init(&l->holders);
        list_head_init(&l->queue);
        HASH_ADD(hh, a->locks, name, sizeof(l->name), l);
    }
    return l;
}

static struct entry *entry_in(struct list *list, size_t link, const struct client *c,
                              uint32_t session)
{
    LIST_FOREACH(it, list)
    {
        struct entry *e = (struct entry *)(void *)((char *)it - link);
        if (e->client == c && e->session == session) {
            return e;
        }
    }
    return NULL;
}

static struct entry *entry_find(struct lock *l, const struct client *c, uint32_t session)
{
    struct entry *e = entry_in(&l->holders, offsetof(struct entry, of_holders), c, session);
    return e != NULL ? e : entry_in(&l->queue, offsetof(struct entry, of_queue), c, session);
}

static struct entry *entry_make(struct advisory *a, struct lock *l, struct client *c,
                                uint32_t session)
{
    struct entry *e = MEM_NEW(struct entry);
    e->lock = l;
    e->client = c;
    e->session = session;
    list_head_init(&e->of_holders);
    list_head_init(&e->of_queue);
    list_push_back(&c->entries, &e->of_client);
    a->entries++;
    return e;
}

static void set_held(struct entry *e, uint8_t modes)
{
    struct lock *l = e->lock;
    l->exclusive += ((modes & EXCLUSIVE) != 0) - ((e->held & EXCLUSIVE) != 0);
    l->shared += ((modes & SHARED) != 0) - ((e->held & SHARED) != 0);
    if (e->held == 0 && modes != 0) {
        list_push_back(&l->holders, &e->of_holders);
    } else if (modes == 0) {
        list_unlink(&e->of_holders);
    }
    e->held = modes;
}

/* Held by others in a mode that does not go with `mode`. */
static bool is_held_against(const struct lock *l, const struct entry *own, uint8_t mode)
{
    uint8_t held = own != NULL ? own->held : 0;
    int exclusive = l->exclusive - ((held & EXCLUSIVE) != 0);
    int shared = l->shared - ((held & SHARED) != 0);
    return exclusive > 0 || (shared > 0 && mode == EXCLUSIVE);
}

/* Somebody has come before. Who holds the lock already passes them: they wait for it anyway. */
static bool is_wanted_against(const struct lock *l, const struct entry *own, uint8_t mode)
{
    if (own != NULL && own->held != 0) {
        return false;
    }
    LIST_FOREACH(it, &l->queue)
    {
        const struct entry *e = LIST_ITEM(it, struct entry, of_queue);
        if (e == own) {
            return false;
        }
        if (collide(e->wanted, mode)) {
            return true;
        }
    }
    return false;
}

/* Gives the lock to those at the front that can have it, and tells the next one, who waits for
 * others now. */
static void lock_advance(struct meta_server *s, struct lock *l)
{
    while (!list_is_empty(&l->queue)) {
        struct entry *e = LIST_ITEM(l->queue.next, struct entry, of_queue);
        tell(s, e);
        if (is_held_against(l, e, e->wanted)) {
            return;
        }
        set_held(e, e->held | e->wanted);
        e->wanted = 0;
        list_unlink(&e->of_queue);
    }
}

/* Takes these modes away from the entry, held or wanted. Frees what nobody has a part in. */
static void entry_drop(struct meta_server *s, struct entry *e, uint8_t modes)
{
    struct advisory *a = s->advisory;
    struct lock *l = e->lock;
    set_held(e, e->held & (uint8_t)~modes);
    if ((e->wanted & modes) != 0) {
        e->wanted = 0;
        list_unlink(&e->of_queue);
    }
    if (e->held == 0 && e->wanted == 0) {
        list_unlink(&e->of_client);
        mem_free(e);
        a->entries--;
    }
    lock_advance(s, l);
    if (list_is_empty(&l->holders) && list_is_empty(&l->queue)) {
        HASH_DEL(a->locks, l);
        mem_free(l);
    }
    metric_set(a->m_locks, (int64_t)a->entries);
}

/* ---- clients ---- */

static struct client *client_get(struct advisory *a, uint64_t incarnation)
{
    struct client *c = NULL;
    HASH_FIND(hh, a->clients, &incarnation, sizeof(incarnation), c);
    return c;
}

static struct client *client_add(struct meta_server *s, uint64_t incarnation, uint64_t node_id)
{
    struct advisory *a = s->advisory;
    struct client *c = MEM_NEW(struct client);
    c->incarnation = incarnation;
    c->node_id = node_id;
    c->heard_ns = loop_clock_ns(s->loop);
    c->refs = 1;
    list_head_init(&c->entries);
    HASH_ADD(hh, a->clients, incarnation, sizeof(c->incarnation), c);
    if (!timer_is_armed(&a->timer)) {
        timer_start(s->loop, &a->timer, ms_to_ns(meta_advisory_times.renew_ms / 4));
    }
    return c;
}

static void client_clear(struct meta_server *s, struct client *c)
{
    while (!list_is_empty(&c->entries)) {
        entry_drop(s, LIST_ITEM(c->entries.next, struct entry, of_client), EXCLUSIVE | SHARED);
    }
}

static void client_remove(struct meta_server *s, struct client *c)
{
    client_clear(s, c);
    HASH_DEL(s->advisory->clients, c);
    client_unref(c);
}

/* A4: nobody's claim is missing. */
static bool is_settled(const struct advisory *a)
{
    for (const struct client *c = a->clients; c != NULL; c = c->hh.next) {
        if (c->is_missing) {
            return false;
        }
    }
    return true;
}

/* ---- the keys ---- */

struct mark_op {
    struct meta_op op;
    uint64_t incarnation, node_id;
    bool is_put;
};

static struct status *mark_evaluate(struct meta_op *base, struct meta_batch *b)
{
    struct mark_op *op = CONTAINER_OF(base, struct mark_op, op);
    struct buf key = {0};
    uint8_t value[8];
    meta_key(&key, META_PREFIX_ADVISORY, op->incarnation, 8);
    set_u64(value, op->node_id);
    if (op->is_put) {
        meta_batch_put(b, buf_slice(&key), slice_make(value, sizeof(value)));
    } else if (meta_batch_get(b, buf_slice(&key)) != NULL &&
               client_get(base->server->advisory, op->incarnation) == NULL) {
        meta_batch_delete(b, buf_slice(&key));
    }
    buf_deinit(&key);
    return NULL;
}

static struct status *mark(struct fiber *f, struct meta_server *s, uint64_t incarnation,
                           uint64_t node_id, bool is_put)
{
    struct mark_op *op = meta_op_create(sizeof(*op), mark_evaluate);
    op->incarnation = incarnation;
    op->node_id = node_id;
    op->is_put = is_put;
    TRY(meta_submit(f, s, &op->op));
    mem_free(op);
    return NULL;
}

struct unmarking {
    struct meta_server *server;
    uint64_t incarnation;
};

static void unmark_fiber(struct fiber *f, void *arg)
{
    struct unmarking *u = arg;
    struct meta_server *s = u->server;
    /* Not done: the next leader finds it silent, and tries again. */
    status_consume(mark(f, s, u->incarnation, 0, false));
    mem_free(u);
    s->calls--;
    cond_broadcast(&s->calls_cond);
}

static void unmark_later(struct meta_server *s, uint64_t incarnation)
{
    struct unmarking *u = MEM_NEW(struct unmarking);
    *u = (struct unmarking){s, incarnation};
    s->calls++;
    fiber_spawn(s->loop, FIBER_STACK_SMALL, unmark_fiber, u);
}

/* ---- time ---- */

/* The node runs a newer process: that of the client has ended. */
static bool is_replaced(const struct meta_server *s, const struct client *c)
{
    struct buf key = {0};
    void *message;
    bool is_newer = false;
    meta_key(&key, META_PREFIX_NODE, c->node_id, 8);
    const struct omap_entry *e = omap_get(&s->fsm.map, buf_slice(&key));
    buf_deinit(&key);
    if (e != NULL) {
        struct arena *a = arena_create(0);
        is_newer = !status_consume(pb_unpack(&sherd__v1__node_desc__descriptor, a,
                                             omap_entry_value(e), &message)) &&
                   ((const Sherd__V1__NodeDesc *)message)->incarnation >
                       advisory_client_incarnation(c->incarnation);
        arena_destroy(a);
    }
    return is_newer;
}

static void tick(struct timer *t)
{
    struct advisory *a = CONTAINER_OF(t, struct advisory, timer);
    struct meta_server *s = a->server;
    uint64_t now = loop_clock_ns(s->loop);
    struct client *c, *tmp;
    HASH_ITER(hh, a->clients, c, tmp)
    {
        bool is_dead = now - c->heard_ns >= ms_to_ns(meta_advisory_times.dead_ms) && c->claims == 0;
        if (is_dead || is_replaced(s, c)) {
            metric_add(a->m_dead, list_is_empty(&c->entries) ? 0 : 1);
            unmark_later(s, c->incarnation);
            client_remove(s, c);
        }
    }
    if (a->clients != NULL) {
        timer_start(s->loop, t, ms_to_ns(meta_advisory_times.renew_ms / 4));
    }
}

/* ---- life ---- */

void meta_advisory_init(struct meta_server *s)
{
    s->advisory = MEM_NEW(struct advisory);
    s->advisory->timer.fire = tick;
    s->advisory->server = s;
    s->advisory->m_locks =
        metric_gauge("sherd_advisory_locks", NULL, "Advisory locks that sessions hold or wait for");
    s->advisory->m_dead =
        metric_counter("sherd_advisory_routers_lost_total", NULL,
                       "Routers whose advisory locks were released because their lease expired");
}

static bool add_unheard(void *ctx, struct omap_entry *e)
{
    struct meta_server *s = ctx;
    uint64_t incarnation = meta_key_id(omap_entry_key(e), META_PREFIX_ADVISORY);
    if (incarnation != 0 && e->value_len == 8) {
        client_add(s, incarnation, get_u64(omap_entry_value(e).data))->is_missing = true;
    }
    return true;
}

void meta_advisory_lead(struct meta_server *s)
{
    omap_scan_prefix(&s->fsm.map, slice_str(META_PREFIX_ADVISORY), add_unheard, s);
    struct client *c, *tmp;
    HASH_ITER(hh, s->advisory->clients, c, tmp)
    {
        if (is_replaced(s, c)) { /* a restart of the whole cluster waits for nobody */
            unmark_later(s, c->incarnation);
            client_remove(s, c);
        }
    }
}

void meta_advisory_stop(struct meta_server *s)
{
    struct advisory *a = s->advisory;
    struct client *c, *tmp;
    struct lock *l, *ltmp;
    timer_stop(&a->timer);
    HASH_ITER(hh, a->clients, c, tmp)
    {
        while (!list_is_empty(&c->entries)) { /* nobody is told: the next leader will be asked */
            mem_free(LIST_ITEM(list_pop_front(&c->entries), struct entry, of_client));
        }
        HASH_DEL(a->clients, c);
        client_unref(c);
    }
    HASH_ITER(hh, a->locks, l, ltmp)
    {
        HASH_DEL(a->locks, l);
        mem_free(l);
    }
    a->entries = 0;
    metric_set(a->m_locks, 0);
}

void meta_advisory_free(struct meta_server *s)
{
    meta_advisory_stop(s);
    mem_free(s->advisory);
}

/* ---- requests ---- */

static struct name name_of(const Sherd__V1__AdvisoryLock *l)
{
    return (struct name){.key = l->key, .database = l->database, .is_pair = l->is_pair};
}

static uint8_t modes_of(const Sherd__V1__AdvisoryLock *l)
{
    return (uint8_t)((l->exclusive ? EXCLUSIVE : 0) | (l->shared ? SHARED : 0));
}

static void add_holder(Sherd__V1__MetaAdvisoryReply *r, struct arena *a, const struct entry *e)
{
    Sherd__V1__AdvisoryHolder *h = ARENA_NEW(a, Sherd__V1__AdvisoryHolder);
    sherd__v1__advisory_holder__init(h);
    h->incarnation = advisory_client_incarnation(e->client->incarnation);
    h->session = e->session;
    r->holders[r->n_holders++] = h;
}

/* Whom `own` waits for: the holders, and the last request before it that conflicts with it. A
 * holder counts even if it only keeps that request waiting, since a session that holds nothing has
 * no edge of its own in the waits-for graph (A5). */
static void name_holders(Sherd__V1__MetaAdvisoryReply *r, struct arena *a, const struct entry *own)
{
    const struct entry *before = NULL;
    LIST_FOREACH(it, &own->lock->queue)
    {
        const struct entry *e = LIST_ITEM(it, struct entry, of_queue);
        if (e == own || own->held != 0) {
            break;
        }
        before = collide(e->wanted, own->wanted) ? e : before;
    }
    r->holders = ARENA_ARRAY(a, Sherd__V1__AdvisoryHolder *, HOLDERS_MAX + 1);
    LIST_FOREACH(it, &own->lock->holders)
    {
        const struct entry *e = LIST_ITEM(it, struct entry, of_holders);
        bool is_in_the_way = before != NULL || collide(e->held, own->wanted);
        if (e != own && e != before && is_in_the_way && r->n_holders < HOLDERS_MAX) {
            add_holder(r, a, e);
        }
    }
    if (before != NULL) {
        add_holder(r, a, before);
    }
}

static struct status *ask(struct meta_server *s, struct client *c,
                          const Sherd__V1__AdvisoryLock *want, bool waits, struct arena *arena,
                          Sherd__V1__MetaAdvisoryReply *r)
{
    struct advisory *a = s->advisory;
    struct name name = name_of(want);
    uint8_t mode = modes_of(want);
    struct lock *l = lock_get(a, &name, false);
    struct entry *e = l != NULL ? entry_find(l, c, want->session) : NULL;
    if (e != NULL && (e->held & mode) != 0) {
        return NULL;
    }
    if (!is_settled(a)) {
        r->answer = SHERD__V1__ADVISORY_ANSWER__ADVISORY_SETTLING;
        return NULL;
    }
    bool is_free = l == NULL || (!is_held_against(l, e, mode) && !is_wanted_against(l, e, mode));
    if (!is_free && !waits) {
        r->answer = SHERD__V1__ADVISORY_ANSWER__ADVISORY_WAIT;
        return NULL;
    }
    if (e == NULL) {
        if (a->entries >= META_ADVISORY_LOCKS_MAX) {
            return status_hint(status_sql(LIMIT, "53200", "out of shared memory"),
                               "The cluster has room for %u advisory locks.",
                               META_ADVISORY_LOCKS_MAX);
        }
        l = lock_get(a, &name, true);
        e = entry_make(a, l, c, want->session);
        metric_set(a->m_locks, (int64_t)a->entries);
    }
    if (is_free) {
        if (e->wanted != 0) {
            e->wanted = 0;
            list_unlink(&e->of_queue);
        }
        set_held(e, e->held | mode);
        return NULL;
    }
    if (e->wanted == 0) {
        e->wanted = mode;
        if (e->held != 0) {
            list_push_front(&l->queue, &e->of_queue);
        } else {
            list_push_back(&l->queue, &e->of_queue);
        }
    }
    r->answer = SHERD__V1__ADVISORY_ANSWER__ADVISORY_WAIT;
    name_holders(r, arena, e);
    return NULL;
}

static void give_back(struct meta_server *s, struct client *c, const Sherd__V1__AdvisoryLock *x)
{
    struct name name = name_of(x);
    struct lock *l = lock_get(s->advisory, &name, false);
    struct entry *e = l != NULL ? entry_find(l, c, x->session) : NULL;
    if (e != NULL) {
        entry_drop(s, e, modes_of(x));
    }
}

/* A3: all that the router has, in place of what this leader knew of it. */
static void claim(struct meta_server *s, const Sherd__V1__MetaAdvisoryRequest *q,
                  Sherd__V1__MetaAdvisoryReply *r)
{
    struct advisory *a = s->advisory;
    struct client *c = client_get(a, q->incarnation);
    c->is_known = true;
    c->is_missing = false;
    for (size_t i = 0; i < q->n_locks; i++) {
        struct name name = name_of(q->locks[i]);
        struct lock *l = lock_get(a, &name, false);
        struct entry *own = l != NULL ? entry_find(l, c, q->locks[i]->session) : NULL;
        uint8_t modes = modes_of(q->locks[i]);
        if (l != NULL && modes != 0 &&
            is_held_against(l, own, (modes & EXCLUSIVE) != 0 ? EXCLUSIVE : SHARED)) {
            /* Only after its lease, by which its router has ended these sessions. */
            r->answer = SHERD__V1__ADVISORY_ANSWER__ADVISORY_LOST;
            client_clear(s, c);
            return;
        }
    }
    /* New entries first: a lock that is claimed again is nobody else's for a moment. */
    struct list old;
    list_head_init(&old);
    list_splice_back(&old, &c->entries);
    for (size_t i = 0; i < q->n_locks; i++) {
        struct name name = name_of(q->locks[i]);
        bool is_waiter = modes_of(q->locks[i]) == 0; /* It keeps its place, or what it has got. */
        struct lock *l = lock_get(a, &name, !is_waiter);
        struct entry *e = l != NULL ? entry_find(l, c, q->locks[i]->session) : NULL;
        if (e != NULL) {
            list_unlink(&e->of_client);
            list_push_back(&c->entries, &e->of_client);
        }
        if (is_waiter) {
            continue;
        }
        e = e != NULL ? e : entry_make(a, l, c, q->locks[i]->session);
        set_held(e, modes_of(q->locks[i]));
        lock_advance(s, l); /* it may have had more */
    }
    while (!list_is_empty(&old)) {
        entry_drop(s, LIST_ITEM(old.next, struct entry, of_client), EXCLUSIVE | SHARED);
    }
    metric_set(a->m_locks, (int64_t)a->entries);
}

static void list_all(const struct advisory *a, struct arena *arena, Sherd__V1__MetaAdvisoryReply *r)
{
    r->holders = ARENA_ARRAY(arena, Sherd__V1__AdvisoryHolder *, 2 * a->entries + 1);
    for (const struct client *c = a->clients; c != NULL; c = c->hh.next) {
        LIST_FOREACH(it, &c->entries)
        {
            const struct entry *e = LIST_ITEM(it, struct entry, of_client);
            for (int waits = 0; waits < 2; waits++) {
                uint8_t modes = waits != 0 ? e->wanted : e->held;
                if (modes == 0) {
                    continue;
                }
                add_holder(r, arena, e);
                Sherd__V1__AdvisoryHolder *h = r->holders[r->n_holders - 1];
                h->is_waiting = waits != 0;
                h->lock = ARENA_NEW(arena, Sherd__V1__AdvisoryLock);
                sherd__v1__advisory_lock__init(h->lock);
                h->lock->database = e->lock->name.database;
                h->lock->key = e->lock->name.key;
                h->lock->is_pair = e->lock->name.is_pair != 0;
                h->lock->session = e->session;
                h->lock->exclusive = (modes & EXCLUSIVE) != 0;
                h->lock->shared = (modes & SHARED) != 0;
            }
        }
    }
}

static struct status *check(const Sherd__V1__MetaAdvisoryRequest *q)
{
    if (q->incarnation == 0 && q->action != SHERD__V1__ADVISORY_ACTION__ADVISORY_LIST) {
        return status_new(INVALID, "advisory locks of no router");
    }
    if (q->n_locks > META_ADVISORY_LOCKS_MAX) {
        return status_new(INVALID, "%zu advisory locks in one request", q->n_locks);
    }
    bool is_one = q->action == SHERD__V1__ADVISORY_ACTION__ADVISORY_LOCK ||
                  q->action == SHERD__V1__ADVISORY_ACTION__ADVISORY_TRY;
    bool is_claim = q->action == SHERD__V1__ADVISORY_ACTION__ADVISORY_CLAIM;
    for (size_t i = 0; i < q->n_locks; i++) {
        uint8_t modes = modes_of(q->locks[i]);
        if ((modes == 0 && !is_claim) || (is_one && modes == (EXCLUSIVE | SHARED))) {
            return status_new(INVALID, "an advisory lock without a mode");
        }
    }
    return is_one && q->n_locks != 1 ? status_new(INVALID, "one advisory lock at a time") : NULL;
}

static struct status *decide(struct meta_server *s, const Sherd__V1__MetaAdvisoryRequest *q,
                             struct arena *a, Sherd__V1__MetaAdvisoryReply *r)
{
    struct client *c = client_get(s->advisory, q->incarnation);
    if (q->action == SHERD__V1__ADVISORY_ACTION__ADVISORY_LIST) {
        list_all(s->advisory, a, r);
        return NULL;
    }
    if (q->action == SHERD__V1__ADVISORY_ACTION__ADVISORY_CLAIM) {
        c->heard_ns = loop_clock_ns(s->loop);
        claim(s, q, r);
        return NULL;
    }
    if (c == NULL || !c->is_known || q->term != s->term) {
        r->answer = SHERD__V1__ADVISORY_ANSWER__ADVISORY_UNKNOWN;
        return NULL;
    }
    c->heard_ns = loop_clock_ns(s->loop);
    switch (q->action) {
    case SHERD__V1__ADVISORY_ACTION__ADVISORY_LOCK:
    case SHERD__V1__ADVISORY_ACTION__ADVISORY_TRY:
        return ask(s, c, q->locks[0], q->action == SHERD__V1__ADVISORY_ACTION__ADVISORY_LOCK, a, r);
    case SHERD__V1__ADVISORY_ACTION__ADVISORY_UNLOCK:
        for (size_t i = 0; i < q->n_locks; i++) {
            give_back(s, c, q->locks[i]);
        }
        return NULL;
    case SHERD__V1__ADVISORY_ACTION__ADVISORY_LEAVE:
        client_remove(s, c);
        unmark_later(s, q->incarnation);
        return NULL;
    default:
        return NULL;
    }
}

/* A4: its key, before it has any lock. */
static struct status *prepare_claim(struct fiber *f, struct meta_server *s,
                                    const Sherd__V1__MetaAdvisoryRequest *q)
{
    struct client *c = client_get(s->advisory, q->incarnation);
    c = c != NULL ? c : client_add(s, q->incarnation, q->node_id);
    c->claims++;
    struct status *st = mark(f, s, q->incarnation, q->node_id, true);
    c = client_get(s->advisory, q->incarnation); /* of a later term, perhaps */
    if (c != NULL && c->claims > 0) {
        c->claims--;
    }
    return st == NULL && (c == NULL || !meta_is_ready(s)) ? meta_not_leader(s) : st;
}

static bool names_held_lock(const Sherd__V1__MetaAdvisoryRequest *q)
{
    size_t i = 0;
    while (i < q->n_locks && modes_of(q->locks[i]) == 0) {
        i++;
    }
    return i < q->n_locks;
}

struct status *meta_handle_advisory(struct fiber *f, struct rpc_context *ctx, const void *request,
                                    void **out_reply, struct meta_server *s)
{
    const Sherd__V1__MetaAdvisoryRequest *q = request;
    Sherd__V1__MetaAdvisoryReply *r = ARENA_NEW(ctx->arena, Sherd__V1__MetaAdvisoryReply);
    sherd__v1__meta_advisory_reply__init(r);
    *out_reply = r;
    TRY(check(q));
    TRY(meta_serving(f, s));
    if (q->action == SHERD__V1__ADVISORY_ACTION__ADVISORY_CLAIM) {
        if (names_held_lock(q) && client_get(s->advisory, q->incarnation) == NULL) {
            /* It was given up while its clock stood still. Others may have had its locks since. */
            r->answer = SHERD__V1__ADVISORY_ANSWER__ADVISORY_LOST;
            return meta_confirm(f, s);
        }
        TRY(prepare_claim(f, s, q));
    }
    r->term = s->term;
    TRY(decide(s, q, ctx->arena, r));
    return meta_confirm(f, s); /* A2: a leader that is none any more extends no lease */
}
