/*
 * Which routers hear of a NOTIFY (notify.h): only those with listeners in its database.
 *
 * A router first tells all others. Those that answer that nobody listens there are *deaf* for it,
 * and are left out from then on. A router that gets its first listener *announces* that to all, and
 * afterwards reads what was committed meanwhile. It counts as listening for a minute after its last
 * listener, so that sessions which come and go cause no announcements.
 *
 * Only the delay of a notification depends on this, since listeners also look by themselves.
 */
#include "notify.h"

#include "router_internal.h"

#include "base/mem.h"
#include "base/order.h"
#include "base/scoped.h"

#include <stdlib.h>

#define CALL_MS 1000U
#define LINGER_MS 60000U
#define ANNOUNCE_AGAIN_MS 1000U

/* ---- sets of nodes ---- */

static uint64_t *set_find(const struct node_set *s, uint64_t id)
{
    return s->count > 0 ? bsearch(&id, s->ids, s->count, sizeof(id), compare_u64) : NULL;
}

static void set_add(struct node_set *s, uint64_t id)
{
    if (set_find(s, id) != NULL) {
        return;
    }
    s->ids = mem_realloc(s->ids, (s->count + 1) * sizeof(id));
    size_t at = s->count++;
    for (; at > 0 && s->ids[at - 1] > id; at--) {
        s->ids[at] = s->ids[at - 1];
    }
    s->ids[at] = id;
}

static void set_remove(struct node_set *s, uint64_t id)
{
    uint64_t *at = set_find(s, id);
    if (at != NULL) {
        s->count--;
        memmove(at, at + 1, (size_t)(s->ids + s->count - at) * sizeof(id));
    }
}

/* ---- calls ---- */

struct errand {
    struct router *router;
    struct notify_database *database;
};

static void errand_start(struct router *r, struct notify_database *d,
                         void (*fn)(struct fiber *f, void *arg))
{
    struct errand *e = MEM_NEW(struct errand);
    *e = (struct errand){r, d};
    task_start(r, FIBER_STACK_SMALL, fn, e);
}

/* Calls the other routers that need it, and returns when all have answered or failed. The reply of
 * those that failed is NULL. */
static size_t call_routers(struct fiber *f, const struct errand *e, bool is_announcement,
                           struct arena *a, struct rpc_call **out)
{
    struct router *r = e->router;
    const struct notify_database *d = e->database;
    uint64_t nodes[NODE_LIST_MAX];
    size_t count = 0;
    for (size_t i = 0, n = router_nodes(r->meta, nodes, NODE_LIST_MAX); i < n; i++) {
        bool is_needed = is_announcement ? set_find(&d->unannounced, nodes[i]) != NULL
                                         : set_find(&d->deaf, nodes[i]) == NULL;
        if (is_needed && nodes[i] != r->node_id) {
            nodes[count++] = nodes[i];
        }
    }
    Sherd__V1__NotifiedRequest q = SHERD__V1__NOTIFIED_REQUEST__INIT;
    q.database = d->id;
    q.is_listening = is_announcement;
    struct rpc_call *calls = *out = ARENA_ARRAY(a, struct rpc_call, count + 1);
    fiber_set_deadline(f, loop_clock_ns(r->loop) + ms_to_ns(CALL_MS));
    for (size_t i = 0; i < count; i++) {
        rpc_start(f, r->rpc, nodes[i], RPC_COORDINATOR_NOTIFIED, &q, a, &calls[i]);
    }
    for (size_t i = 0; i < count; i++) {
        if (status_consume(rpc_wait(f, &calls[i]))) {
            calls[i].reply = NULL;
        }
    }
    fiber_set_deadline(f, 0);
    return count;
}

/* ---- telling ---- */

static void tell_fiber(struct fiber *f, void *arg)
{
    struct errand *e = arg;
    struct notify_database *d = e->database;
    while (d->has_more_to_tell && !e->router->is_closing) {
        SCOPED_ARENA(a);
        struct rpc_call *calls;
        uint64_t announcements = d->announcements;
        d->has_more_to_tell = false;
        size_t count = call_routers(f, e, false, a, &calls);
        /* An announcement may have overtaken an older answer of the same router. */
        for (size_t i = 0; i < count && d->announcements == announcements; i++) {
            const Sherd__V1__NotifiedReply *reply = calls[i].reply;
            if (reply != NULL && !reply->has_listeners) {
                set_add(&d->deaf, calls[i].to_node);
            }
        }
    }
    d->is_telling = false;
    mem_free(e);
}

void notify_tell(struct router *r, struct notify_database *d)
{
    d->has_more_to_tell = true;
    if (!d->is_telling && !r->is_closing) {
        d->is_telling = true;
        errand_start(r, d, tell_fiber);
    }
}

/* ---- listening ---- */

static bool counts_as_listening(const struct router *r, const struct notify_database *d)
{
    return d->listened_ns != 0 && loop_now_ns(r->loop) - d->listened_ns < ms_to_ns(LINGER_MS);
}

static void announce_fiber(struct fiber *f, void *arg)
{
    struct errand *e = arg;
    struct notify_database *d = e->database;
    SCOPED_ARENA(a);
    struct rpc_call *calls;
    size_t count = call_routers(f, e, true, a, &calls);
    d->unannounced.count = 0; /* Nodes that have left the cluster go, too. */
    for (size_t i = 0; i < count; i++) {
        if (calls[i].reply == NULL) {
            set_add(&d->unannounced, calls[i].to_node);
        }
    }
    if (d->unannounced.count < count) {
        d->has_news = true;
        cond_broadcast(&e->router->notify->woken);
    }
    d->announce_ns = loop_now_ns(e->router->loop) + ms_to_ns(ANNOUNCE_AGAIN_MS);
    d->is_announcing = false;
    mem_free(e);
}

void notify_note_listener(struct router *r, struct notify_database *d)
{
    if (!counts_as_listening(r, d)) {
        uint64_t nodes[NODE_LIST_MAX];
        for (size_t i = 0, n = router_nodes(r->meta, nodes, NODE_LIST_MAX); i < n; i++) {
            set_add(&d->unannounced, nodes[i]);
        }
    }
    d->listened_ns = loop_now_ns(r->loop);
    if (d->unannounced.count > 0 && !d->is_announcing && d->listened_ns >= d->announce_ns &&
        !r->is_closing) {
        d->is_announcing = true;
        errand_start(r, d, announce_fiber);
    }
}

void notify_answer(const struct router *r, struct notify_database *d, uint64_t from_node,
                   const Sherd__V1__NotifiedRequest *q, Sherd__V1__NotifiedReply *reply)
{
    reply->will_announce = true; /* Only release 1.0.0-rc.1 reads it. */
    reply->has_listeners = d != NULL && counts_as_listening(r, d);
    if (d != NULL && q->is_listening) {
        d->announcements++;
        set_remove(&d->deaf, from_node);
    }
}
