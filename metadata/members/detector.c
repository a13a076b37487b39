/* See detector.h. */
#include "detector.h"

#include "base/check.h"
#include "base/mem.h"
#include "sherd/v1/shard.pb-c.h"

#include <uthash.h>

#define REPORT_LIFE_MS 3000u
#define EDGES_MAX 1000000u /* of all reports */

struct txn_key {
    uint64_t incarnation, counter;
};

struct source_key {
    uint64_t node_id, source, is_router;
};

struct waiter { /* a transaction that has at least one edge */
    UT_hash_handle hh;
    struct txn_key id;
    struct list edges;
    /* The state of the depth-first search with this number: */
    uint64_t search;
    bool is_on_path;
    struct waiter *parent;
    struct list *next_edge;
};

struct wait_edge {
    struct list link; /* waiter.edges */
    struct waiter *waiter;
    struct txn_key holder;
    struct report *report;
};

struct report {
    UT_hash_handle hh; /* in the order of arrival */
    struct source_key key;
    uint64_t arrived_ns;
    size_t edge_count;
    struct wait_edge edges[];
};

struct meta_detector {
    struct report *reports;
    struct waiter *waiters;
    size_t edge_count;
    uint64_t searches;
};

/* ---- reports ---- */

static struct waiter *find_waiter(const struct meta_detector *d, struct txn_key id)
{
    struct waiter *w = NULL;
    HASH_FIND(hh, d->waiters, &id, sizeof(id), w);
    return w;
}

static void drop_report(struct meta_detector *d, struct report *r)
{
    for (size_t i = 0; i < r->edge_count; i++) {
        struct waiter *w = r->edges[i].waiter;
        list_unlink(&r->edges[i].link);
        if (list_is_empty(&w->edges)) {
            ASSERT(d->waiters != NULL);
            HASH_DEL(d->waiters, w);
            mem_free(w);
        }
    }
    d->edge_count -= r->edge_count;
    HASH_DEL(d->reports, r);
    mem_free(r);
}

static void add_edge(struct meta_detector *d, struct report *r, const Sherd__V1__WaitEdge *from)
{
    struct txn_key id = {from->waiter->incarnation, from->waiter->counter};
    struct waiter *w = find_waiter(d, id);
    if (w == NULL) {
        w = MEM_NEW(struct waiter);
        w->id = id;
        list_head_init(&w->edges);
        HASH_ADD(hh, d->waiters, id, sizeof(w->id), w);
    }
    struct wait_edge *e = &r->edges[r->edge_count++];
    *e = (struct wait_edge){
        .waiter = w, .holder = {from->holder->incarnation, from->holder->counter}, .report = r};
    list_push_back(&w->edges, &e->link);
    d->edge_count++;
}

static struct status *take_report(struct meta_detector *d, const Sherd__V1__WaitsReport *q,
                                  uint64_t now_ns, struct report **out)
{
    while (d->reports != NULL && now_ns - d->reports->arrived_ns > ms_to_ns(REPORT_LIFE_MS)) {
        drop_report(d, d->reports);
    }
    struct source_key key;
    memset(&key, 0, sizeof(key)); /* it is hashed as bytes */
    key.node_id = q->node_id;
    key.source = q->source;
    key.is_router = q->is_router != 0;
    struct report *r = NULL;
    HASH_FIND(hh, d->reports, &key, sizeof(key), r);
    if (r != NULL) {
        drop_report(d, r);
    }
    if (d->edge_count + q->n_edges > EDGES_MAX) {
        return status_new(LIMIT, "more than %u lock waits have been reported", EDGES_MAX);
    }
    r = mem_zalloc(sizeof(*r) + q->n_edges * sizeof(r->edges[0]));
    r->key = key;
    r->arrived_ns = now_ns;
    HASH_ADD(hh, d->reports, key, sizeof(r->key), r);
    for (size_t i = 0; i < q->n_edges; i++) {
        if (q->edges[i]->waiter != NULL && q->edges[i]->holder != NULL) {
            add_edge(d, r, q->edges[i]);
        }
    }
    *out = r;
    return NULL;
}

/* ---- the search ---- */

struct cycle_search {
    struct meta_server *server;
    struct meta_detector *detector;
    Sherd__V1__WaitsReply *reply; /* the nodes so far */
    struct arena *arena;
    bool has_cycle;
    uint64_t *session_routers; /* incarnations whose sessions are waited for */
    size_t session_router_count;
};

static void add_once(struct arena *a, uint64_t **items, size_t *count, uint64_t x)
{
    for (size_t i = 0; i < *count; i++) {
        if ((*items)[i] == x) {
            return;
        }
    }
    if ((*count & (*count - 1)) == 0) { /* it is full at each power of two */
        *items = arena_grow(a, *items, *count * sizeof(x), (*count * 2 + 1) * sizeof(x));
    }
    (*items)[(*count)++] = x;
}

static void name_node(struct cycle_search *x, uint64_t node_id, bool is_router)
{
    Sherd__V1__WaitsReply *r = x->reply;
    if (is_router) {
        add_once(x->arena, &r->router_nodes, &r->n_router_nodes, node_id);
    } else {
        add_once(x->arena, &r->shard_nodes, &r->n_shard_nodes, node_id);
    }
}

static struct waiter *enter(const struct cycle_search *x, struct waiter *w, struct waiter *parent)
{
    w->search = x->detector->searches;
    w->is_on_path = true;
    w->parent = parent;
    w->next_edge = w->edges.next;
    return w;
}

static void search_from(struct cycle_search *x, struct waiter *root)
{
    struct waiter *w = root->search != x->detector->searches ? enter(x, root, NULL) : NULL;
    while (w != NULL) {
        if (w->next_edge == &w->edges) {
            w->is_on_path = false;
            w = w->parent;
            continue;
        }
        const struct wait_edge *e = LIST_ITEM(w->next_edge, struct wait_edge, link);
        w->next_edge = w->next_edge->next;
        name_node(x, e->report->key.node_id, e->report->key.is_router);
        if (e->holder.incarnation == 0 && e->holder.counter >> 32 != 0) {
            add_once(x->arena, &x->session_routers, &x->session_router_count,
                     e->holder.counter >> 32);
        }
        struct waiter *next = find_waiter(x->detector, e->holder);
        if (next != NULL && next->search != x->detector->searches) {
            w = enter(x, next, w);
        } else if (next != NULL && next->is_on_path) {
            x->has_cycle = true;
        }
    }
}

/* The holder of an advisory lock may be a session: incarnation 0, with its router's incarnation in the
 * upper half of the counter. Only that router knows the session's transaction, and it reports nothing
 * unless somebody waits there. So any of its transactions that waits may close a cycle. */
static void search_behind_sessions(struct cycle_search *x, uint64_t incarnation)
{
    for (size_t i = 0; i < x->server->seen_count; i++) {
        if (x->server->seen[i].incarnation == incarnation) {
            name_node(x, x->server->seen[i].node_id, true);
        }
    }
    for (struct waiter *w = x->detector->waiters; w != NULL; w = w->hh.next) {
        if (w->id.incarnation == incarnation) {
            x->has_cycle = true;
            search_from(x, w);
        }
    }
}

struct status *meta_handle_waits(struct fiber *f, struct rpc_context *ctx, const void *request,
                                 void **out_reply, struct meta_server *s)
{
    const Sherd__V1__WaitsRequest *q = request;
    TRY(meta_serving(f, s));
    if (q->report == NULL) {
        return status_new(INVALID, "a report of lock waits is missing");
    }
    if (s->detector == NULL) {
        s->detector = MEM_NEW(struct meta_detector);
    }
    struct report *r = NULL;
    TRY(take_report(s->detector, q->report, loop_now_ns(s->loop), &r));
    struct cycle_search x = {.server = s, .detector = s->detector, .arena = ctx->arena};
    x.reply = ARENA_NEW(ctx->arena, Sherd__V1__WaitsReply);
    sherd__v1__waits_reply__init(x.reply);
    s->detector->searches++;
    for (size_t i = 0; i < r->edge_count; i++) {
        search_from(&x, r->edges[i].waiter);
    }
    for (size_t i = 0; i < x.session_router_count; i++) { /* the list may grow meanwhile */
        search_behind_sessions(&x, x.session_routers[i]);
    }
    if (!x.has_cycle) {
        x.reply->n_shard_nodes = x.reply->n_router_nodes = 0;
    }
    *out_reply = x.reply;
    return NULL;
}

void meta_detector_stop(struct meta_server *s)
{
    while (s->detector != NULL && s->detector->reports != NULL) {
        drop_report(s->detector, s->detector->reports);
    }
    mem_free(s->detector);
    s->detector = NULL;
}
