/*
 * The router's part of LISTEN and NOTIFY (notify.h): one fiber reads what has been committed in the
 * databases that its sessions listen to, tells them, and deletes what is old. It is there while
 * somebody listens, or has notified lately.
 */
#include "notify.h"

#include "router_shared.h"
#include "session/session_internal.h"

#include "api/timestamps.h"
#include "base/log.h"
#include "base/mem.h"
#include "metadata/cluster_time.h"

#include <stdlib.h>

#define LOOK_MS 2000u   /* without news: another router may have died before it could tell */
#define SWEEP_MS 60000u /* plus as much by chance: the others do it, too */
#define SWEEP_ROWS 1000
#define LATE_MS (NOTIFY_KEPT_MS / 2) /* who has not read for so long may have missed some */
#define WAIT_MS 1000u
#define BYTES_MAX ((size_t)64 << 20) /* read at once */

static uint64_t back(uint64_t ts, uint64_t ms)
{
    uint64_t by = tso_of_wall((int64_t)ms);
    return ts > by ? ts - by : 0;
}

static uint64_t loop_bit(unsigned index)
{
    return UINT64_C(1) << index;
}

/* ---- reading ---- */

struct changes {
    struct arena *arena;
    Sherd__V1__Change **items;
    size_t count, cap, bytes;
};

static void take(struct changes *c, const Sherd__V1__ChangesReply *r)
{
    for (size_t i = 0; i < r->n_changes; i++) {
        if (c->count == c->cap) {
            size_t cap = c->cap * 2 + 64;
            c->items =
                arena_grow(c->arena, c->items, sizeof(*c->items) * c->cap, sizeof(*c->items) * cap);
            c->cap = cap;
        }
        c->items[c->count++] = r->changes[i];
        c->bytes += r->changes[i]->value.len + r->changes[i]->key.len;
    }
}

/* What was committed in (from, to] under keys in [start, end), from all shards. */
static struct status *read_changes(struct fiber *f, struct router *r, struct slice start,
                                   struct slice end, uint64_t from, uint64_t to,
                                   struct changes *out)
{
    struct buf at = {0};
    struct reroute moved = {0};
    struct status *st = NULL;
    bool is_end = false;
    buf_put_slice(&at, start);
    while (st == NULL && !is_end) {
        const struct shard_info *s = shard_map_find(r->meta, buf_slice(&at));
        if (s == NULL) {
            st = status_new(UNAVAILABLE, "the shard map is unknown");
            break;
        }
        bool is_last = s->end.len == 0 || slice_cmp(s->end, end) >= 0;
        struct slice stop = arena_copy(out->arena, is_last ? end : s->end);
        struct slice begin = arena_copy(out->arena, buf_slice(&at));
        Sherd__V1__ChangesRequest q = SHERD__V1__CHANGES_REQUEST__INIT;
        q.shard_id = s->shard_id;
        q.start.data = (uint8_t *)(uintptr_t)begin.data;
        q.start.len = begin.len;
        q.end.data = (uint8_t *)(uintptr_t)stop.data;
        q.end.len = stop.len;
        q.from = from;
        q.to = to;
        void *message = NULL;
        st = shard_call(f, r, q.shard_id, RPC_SHARD_CHANGES, &q, true, out->arena, &message, NULL);
        if (status_is(st, STATUS_MOVED)) {
            status_free(st);
            st = reroute(f, r, &moved);
            continue;
        }
        if (st != NULL) {
            break;
        }
        const Sherd__V1__ChangesReply *reply = message;
        moved = (struct reroute){0};
        take(out, reply);
        struct slice next = slice_make(reply->next.data, reply->next.len);
        is_end = next.len == 0 && is_last;
        buf_clear(&at);
        buf_put_slice(&at, next.len > 0 ? next : stop);
        if (out->bytes > BYTES_MAX) {
            st = status_sql(LIMIT, "53200", "too many notifications at once");
        }
    }
    buf_deinit(&at);
    return st;
}

static int by_commit(const void *x, const void *y)
{
    const Sherd__V1__Change *a = *(Sherd__V1__Change *const *)x,
                            *b = *(Sherd__V1__Change *const *)y;
    if (a->commit != b->commit) {
        return a->commit < b->commit ? -1 : 1;
    }
    return slice_cmp(slice_make(a->key.data, a->key.len), slice_make(b->key.data, b->key.len));
}

static struct note *note_read(const Sherd__V1__Change *c)
{
    struct note *n = mem_alloc(sizeof(*n) + c->value.len);
    *n = (struct note){.refs = 1};
    memcpy(n->bytes, c->value.data, c->value.len);
    struct reader r;
    reader_init(&r, slice_make(n->bytes, c->value.len));
    uint8_t version = read_u8(&r);
    n->pid = read_u32(&r);
    n->channel = slice_str(read_cstr(&r));
    if (version != 1 || !reader_ok(&r)) {
        mem_free(n);
        return NULL;
    }
    size_t head = 5 + n->channel.len + 1;
    n->payload = slice_make(n->bytes + head, c->value.len - head);
    return n;
}

static bool listens(const struct session *s, uint32_t database)
{
    return s->database_id == database && s->notify.channels != NULL;
}

static void tell_sessions(struct router *r, uint32_t database, const Sherd__V1__Change *c)
{
    struct note *n = note_read(c);
    if (n == NULL) {
        LOGW("router", "a notification cannot be read");
        return;
    }
    LIST_FOREACH(it, &r->sessions)
    {
        struct session *s = LIST_ITEM(it, struct session, link);
        if (listens(s, database)) {
            notify_deliver(s, n, c->commit);
        }
    }
    note_unref(n);
}

static void wake_clients(struct router *r, uint32_t database)
{
    LIST_FOREACH(it, &r->sessions)
    {
        struct session *s = LIST_ITEM(it, struct session, link);
        if (listens(s, database) && s->notify.count > 0 && s->ended == NULL) {
            s->events.notified(s->events.ctx);
        }
    }
}

static struct status *read_database(struct fiber *f, struct router *r, struct notify_database *d)
{
    uint64_t to;
    d->has_news = false;
    TRY(meta_timestamp(f, r->meta, &to));
    struct changes c = {.arena = arena_create(0)};
    struct buf start = {0}, end = {0};
    notify_key(&start, d->id, back(d->read_to, NOTIFY_WINDOW_MS));
    notify_key(&end, d->id, UINT64_MAX);
    struct status *st = read_changes(f, r, buf_slice(&start), buf_slice(&end), d->read_to, to, &c);
    if (st == NULL && c.count > 0) {
        qsort(c.items, c.count, sizeof(*c.items), by_commit);
        for (size_t i = 0; i < c.count && st == NULL; i++) {
            tell_sessions(r, d->id, c.items[i]);
            st = i % 256 == 255 ? fiber_yield(f) : NULL;
        }
        wake_clients(r, d->id);
    }
    if (st == NULL) {
        d->read_to = to;
    }
    buf_deinit(&start);
    buf_deinit(&end);
    arena_destroy(c.arena);
    return st;
}

/* What could not be read in time is lost for who listens: they have to hear that. */
static void end_listeners(struct router *r, struct notify_database *d)
{
    LIST_FOREACH(it, &r->sessions)
    {
        struct session *s = LIST_ITEM(it, struct session, link);
        if (listens(s, d->id)) {
            session_end(s,
                        status_sql(UNAVAILABLE, "57P01",
                                   "terminating connection: notifications may have been missed"));
        }
    }
}

/* ---- deleting ---- */

static struct status *delete_some(struct fiber *f, struct router *r, Sherd__V1__Change **items,
                                  size_t n)
{
    struct arena *a = arena_create(0);
    struct txn_options o = {.isolation = TXN_READ_COMMITTED};
    struct txn *t = txn_begin(r, &o);
    struct txn_write *ops = ARENA_ARRAY(a, struct txn_write, n);
    struct txn_write_result result;
    for (size_t i = 0; i < n; i++) {
        ops[i].kind = SHERD__V1__OP_KIND__OP_DELETE;
        ops[i].lock = LOCK_UPDATE;
        ops[i].key = slice_make(items[i]->key.data, items[i]->key.len);
    }
    struct status *st = txn_write(f, t, a, ops, (int)n, NOTIFY_TABLE, 1, false, &result);
    if (st != NULL) {
        txn_rollback(f, t);
    } else {
        st = txn_commit(f, t);
    }
    arena_destroy(a);
    return st;
}

static struct status *sweep(struct fiber *f, struct router *r, struct notify_database *d)
{
    uint64_t now;
    TRY(meta_timestamp(f, r->meta, &now));
    uint64_t limit = meta_aged(r->meta, NOTIFY_KEPT_MS);
    struct changes c = {.arena = arena_create(0)};
    struct buf start = {0}, end = {0};
    notify_key(&start, d->id, d->swept_to);
    notify_key(&end, d->id, limit);
    struct status *st = read_changes(f, r, buf_slice(&start), buf_slice(&end), 0, now, &c);
    for (size_t i = 0; i < c.count && (st == NULL || status_is(st, STATUS_LIMIT));) {
        size_t n = c.count - i < SWEEP_ROWS ? c.count - i : SWEEP_ROWS;
        status_free(st);
        st = delete_some(f, r, c.items + i, n); /* CONFLICT: another router does it */
        i += n;
    }
    if (st == NULL && limit > d->swept_to) {
        d->swept_to = limit;
    }
    buf_deinit(&start);
    buf_deinit(&end);
    arena_destroy(c.arena);
    return st;
}

/* ---- the fiber ---- */

static bool has_listener(const struct router *r, uint32_t database)
{
    LIST_FOREACH(it, &r->sessions)
    {
        if (listens(LIST_ITEM(it, struct session, link), database)) {
            return true;
        }
    }
    return false;
}

/* A turn of one database. Returns when the next is due; 0: never, it is at rest. */
static uint64_t work_on(struct fiber *f, struct router *r, struct notify_database *d)
{
    uint64_t now = loop_clock_ns(r->loop);
    bool is_heard = has_listener(r, d->id);
    struct status *st = NULL;
    if (is_heard) {
        notify_note_listener(r, d);
    }
    if (is_heard && (d->has_news || now >= d->look_ns)) {
        d->is_reading = true;
        st = read_database(f, r, d);
        d->is_reading = false;
        /* After a pause of this process, a read succeeds although others have deleted rows. */
        uint64_t read_ns = loop_clock_ns(r->loop);
        bool is_late = read_ns > (d->look_ns != 0 ? d->look_ns : now) + ms_to_ns(LATE_MS);
        if (is_late || status_is(st, STATUS_LIMIT)) {
            end_listeners(r, d);
            d->look_ns = 0;
        } else if (st == NULL) {
            d->look_ns = read_ns + ms_to_ns(LOOK_MS);
        } else {
            d->has_news = true;
            status_consume(fiber_sleep(f, ms_to_ns(20)));
        }
        status_free(st);
    }
    if (!is_heard) {
        d->has_news = false;
        d->look_ns = 0; /* who comes next begins at its own time */
    }
    if (now >= d->sweep_ns) {
        if (d->sweep_ns != 0) {
            status_consume(sweep(f, r, d)); /* or the next time */
        }
        d->sweep_ns = loop_clock_ns(r->loop) + ms_to_ns(SWEEP_MS) +
                      loop_random_below(r->loop, ms_to_ns(SWEEP_MS));
    }
    bool is_used = now - d->used_ns < ms_to_ns(NOTIFY_KEPT_MS + 3 * SWEEP_MS) && d->used_ns != 0;
    if (!is_heard && !is_used) {
        return 0;
    }
    return is_heard && d->look_ns < d->sweep_ns ? d->look_ns : d->sweep_ns;
}

static bool has_news(const struct router *r)
{
    for (const struct notify_database *d = r->notify->databases; d != NULL; d = d->hh.next) {
        if (d->has_news) {
            return true;
        }
    }
    return false;
}

static void database_free(struct router *r, struct notify_database *d)
{
    HASH_DEL(r->notify->databases, d);
    mem_free(d->deaf.ids);
    mem_free(d->unannounced.ids);
    mem_free(d);
}

/* For a database that is at rest. */
static void free_if_dropped(struct router *r, struct notify_database *d)
{
    struct catalog *c = catalog_current(r->catalog);
    if (catalog_database_by_id(c, d->id) == NULL && !d->has_news && !d->is_telling &&
        !d->is_announcing) {
        database_free(r, d);
    }
    catalog_unref(c);
}

static void read_fiber(struct fiber *f, void *arg)
{
    struct router *r = arg;
    struct router_notify *v = r->notify;
    uint64_t next = 1;
    /* A session may begin to listen during what would have been the last pass. */
    while ((next != 0 || has_news(r)) && !r->is_closing) {
        next = 0;
        v->passes_begun++;
        /* Databases are added at the end, and only this fiber takes them away. */
        for (struct notify_database *d = v->databases; d != NULL && !r->is_closing;) {
            uint64_t due = work_on(f, r, d);
            next = due != 0 && (next == 0 || due < next) ? due : next;
            struct notify_database *following = d->hh.next;
            if (due == 0) {
                free_if_dropped(r, d);
            }
            d = following;
        }
        v->passes_done = v->passes_begun;
        cond_broadcast(&v->passed);
        if (next != 0 && !has_news(r) && !r->is_closing) {
            fiber_set_deadline(f, next);
            status_consume(cond_wait(f, &v->woken));
            fiber_set_deadline(f, 0);
        }
    }
    r->shared->listening_loops &= ~loop_bit(loop_index(r->loop));
    v->is_running = false;
}

static struct notify_database *database_of(struct router *r, uint32_t id)
{
    struct notify_database *d = NULL;
    HASH_FIND(hh, r->notify->databases, &id, sizeof(id), d);
    if (d == NULL) {
        d = MEM_NEW(struct notify_database);
        d->id = id;
        HASH_ADD(hh, r->notify->databases, id, sizeof(d->id), d);
    }
    return d;
}

static void wake(struct router *r)
{
    if (!r->notify->is_running && !r->is_closing) {
        r->notify->is_running = true;
        task_start_cancellable(r, read_fiber, r);
    }
    cond_broadcast(&r->notify->woken);
}

void notify_listens(struct router *r, uint32_t database, uint64_t from)
{
    struct notify_database *d = database_of(r, database);
    if (!r->notify->is_running || d->read_to == 0 ||
        (d->look_ns == 0 && !has_listener(r, database))) {
        d->read_to = from; /* nobody here has listened until now */
    }
    r->shared->listening_loops |= loop_bit(loop_index(r->loop));
    d->has_news = true;
    wake(r);
}

void notify_wait(struct fiber *f, struct router *r, uint32_t database)
{
    struct router_notify *v = r->notify;
    struct notify_database *d = database_of(r, database);
    if (r->shared->unheard[loop_index(r->loop)] > 0) { /* A client can be faster than that message. */
        d->has_news = true;
        cond_broadcast(&v->woken);
    }
    if (!d->has_news && !d->is_reading) {
        return;
    }
    uint64_t pass = v->passes_begun + d->has_news;
    uint64_t outer = fiber_set_deadline(f, loop_clock_ns(r->loop) + ms_to_ns(WAIT_MS));
    while (v->passes_done < pass && v->is_running && !status_consume(cond_wait(f, &v->passed))) {
    }
    fiber_set_deadline(f, outer);
}

/* ---- telling the other routers ---- */

static void hear(struct router *r, void *database)
{
    struct notify_database *d = NULL;
    if (r != NULL) {
        HASH_FIND(hh, r->notify->databases, database, sizeof(d->id), d);
    }
    if (d != NULL) {
        d->has_news = true;
        cond_broadcast(&r->notify->woken);
    }
}

static void hear_other_loop(struct router *r, void *database)
{
    if (r != NULL) {
        r->shared->unheard[loop_index(r->loop)]--;
    }
    hear(r, database);
}

static void tell_other_loops(struct router *r, uint32_t database)
{
    uint64_t others = r->shared->listening_loops & ~loop_bit(loop_index(r->loop));
    for (; others != 0; others &= others - 1) {
        unsigned index = (unsigned)__builtin_ctzll(others);
        r->shared->unheard[index]++;
        router_send(r, index, hear_other_loop, &database, sizeof(database));
    }
}

void notify_committed(struct router *r, uint32_t database)
{
    tell_other_loops(r, database);
    struct notify_database *d = database_of(r, database);
    d->used_ns = loop_clock_ns(r->loop);
    d->has_news = true;
    wake(r);
    notify_tell(r, d);
}

static struct status *notified_handler(struct fiber *f, struct rpc_context *ctx,
                                       const void *request, void **out_reply, void *handler_ctx)
{
    (void)f;
    struct router *r = handler_ctx;
    const Sherd__V1__NotifiedRequest *q = request;
    uint32_t database = q->database;
    struct notify_database *d = NULL;
    HASH_FIND(hh, r->notify->databases, &database, sizeof(database), d);
    Sherd__V1__NotifiedReply *reply = *out_reply = ARENA_NEW(ctx->arena, Sherd__V1__NotifiedReply);
    sherd__v1__notified_reply__init(reply);
    notify_answer(r, d, ctx->from_node, q, reply);
    if (!q->is_listening) {
        hear(r, &database);
    }
    return NULL;
}

/* ---- life ---- */

void notify_start(struct router *r)
{
    cond_init(&r->notify->woken);
    cond_init(&r->notify->passed);
    rpc_register(r->rpc, RPC_COORDINATOR_NOTIFIED, notified_handler, r, true);
}

void notify_stop(struct router *r)
{
    rpc_register(r->rpc, RPC_COORDINATOR_NOTIFIED, NULL, NULL, false);
    struct notify_database *d, *tmp;
    HASH_ITER(hh, r->notify->databases, d, tmp)
    {
        database_free(r, d);
    }
}
