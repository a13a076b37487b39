/* Reads the records of all kinds: to start the jobs that are due or orphaned, and to list them. */
#include "registry_impl.h"

#include "base/log.h"
#include "base/scoped.h"

#include <inttypes.h>

enum {
    LOOK_MS = 250,
    ASK_MS = 1000, /* between two questions to the metadata leader about which nodes are alive */
};

struct found {
    enum job_kind_id kind;
    struct job_info info;
    const void *record;
    uint64_t revision;
};

struct scan {
    struct router *router;
    struct arena *a;
    enum job_kind_id kind;
    struct {
        struct found *v;
        int n, cap;
    } found;
};

/* Damaged records are left out. */
static bool see_record(void *ctx, struct slice key, struct slice value, uint64_t revision)
{
    struct scan *s = ctx;
    const struct job_kind *kind = kind_of(s->router, s->kind);
    void *record;
    if (!status_consume(pb_unpack(kind->type, s->a, value, &record)) &&
        !status_consume(ARENA_ROOM(s->a, &s->found))) {
        uint64_t id = get_u64(key.data + key.len - 8);
        s->found.v[s->found.n++] = (struct found){
            s->kind, job_decode(s->router, s->a, kind, id, record), record, revision};
    }
    return true;
}

static void scan_kind(struct scan *s, enum job_kind_id kind)
{
    s->kind = kind;
    meta_scan(s->router->meta, kind_of(s->router, kind)->prefix, see_record, s);
}

/* ---- listing ---- */

static void append(struct job_list *l, struct arena *a, enum job_kind_id kind, struct job_info info)
{
    info.kind_id = kind;
    if (l->n == l->cap) {
        l->cap = (2 * l->n) + 8;
        l->v = arena_grow(a, l->v, (size_t)l->n * sizeof(info), (size_t)l->cap * sizeof(info));
    }
    l->v[l->n++] = info;
}

static void list_held(struct router *r, struct arena *a, enum job_kind_id kind,
                      struct job_list *out)
{
    SCOPED_BUF(copies); /* They are decoded without the lock. */
    pthread_mutex_lock(&r->shared->lock);
    LIST_FOREACH(it, &r->shared->held_jobs)
    {
        const struct held_job *h = LIST_ITEM(it, struct held_job, link);
        if (h->kind == kind) {
            buf_put(&copies, h, sizeof(*h));
        }
    }
    pthread_mutex_unlock(&r->shared->lock);
    for (size_t at = 0; at < copies.len; at += sizeof(struct held_job)) {
        struct held_job h;
        memcpy(&h, copies.data + at, sizeof(h));
        struct job_info info = job_decode(r, a, kind_of(r, kind), h.job_id, NULL);
        info.state = h.is_running ? "running" : "waiting";
        info.node_id = r->node_id;
        info.started_ms = h.started_ms;
        info.due_ms = h.due_ms;
        info.error = arena_strdup(a, h.error);
        append(out, a, kind, info);
    }
}

struct job_list registry_list(struct router *r, struct arena *a, bool with_restricted)
{
    struct job_list all = {0};
    if (r->registry == NULL) { /* The console of a node that is still starting knows no jobs. */
        return all;
    }
    for (enum job_kind_id i = 0; i < JOB_KIND_COUNT; i++) {
        const struct job_kind *kind = kind_of(r, i);
        struct scan s = {.router = r, .a = a};
        if (kind->name == NULL || (kind->is_restricted && !with_restricted)) {
            continue;
        }
        if (kind->type == NULL) {
            list_held(r, a, i, &all);
        } else {
            scan_kind(&s, i);
        }
        for (int k = 0; k < s.found.n; k++) {
            append(&all, a, i, s.found.v[k].info);
        }
    }
    return all;
}

/* ---- adoption ---- */

struct watcher {
    struct router *router;
    uint64_t ask_ns; /* when the owners are asked about; 0 while other nodes own no job */
    int64_t looked_ms;
    /* Of one look: */
    bool has_others, has_asked;
    Sherd__V1__MetaStatusReply *nodes; /* NULL if they were not asked about */
};

/* Whether the owner's node has started anew, or has been removed. This needs no call. */
static bool has_restarted(struct router *r, struct arena *a, const struct job_info *info)
{
    const Sherd__V1__NodeDesc *node;
    if (!meta_get_node(r->meta, a, info->node_id, &node)) {
        return true;
    }
    /* A damaged descriptor says nothing: the heartbeat does. */
    return node != NULL && node->incarnation != info->incarnation;
}

/* For a job that has an owner and that this node does not hold. */
static bool is_orphaned(struct fiber *f, struct watcher *w, struct arena *a, const struct found *x)
{
    struct router *r = w->router;
    if (x->info.incarnation == r->incarnation ||
        (!kind_of(r, x->kind)->keeps_first_node && has_restarted(r, a, &x->info))) {
        return true;
    }
    w->has_others = true;
    if (!w->has_asked && w->ask_ns != 0 && loop_clock_ns(r->loop) >= w->ask_ns) {
        w->has_asked = true;
        if (status_consume(meta_node_status(f, r->meta, a, &w->nodes))) {
            w->nodes = NULL;
        }
    }
    for (size_t i = 0; w->nodes != NULL && i < w->nodes->n_nodes; i++) {
        if (w->nodes->nodes[i]->alive &&
            w->nodes->nodes[i]->node->incarnation == x->info.incarnation) {
            return false;
        }
    }
    return w->nodes != NULL && w->nodes->n_nodes > 0;
}

static void start(struct router *r, const struct found *x)
{
    struct active_job *job = r->is_closing ? NULL : registry_hold(r, x->kind, x->info.id);
    if (job == NULL) {
        return;
    }
    job->is_adopted = x->info.incarnation != 0;
    job->unclaimed_revision = x->revision;
    if (job->is_adopted && x->info.incarnation != r->incarnation) {
        LOGI("jobs", "%s job %" PRIu64 " of node %" PRIu64 " is taken over", x->info.kind,
             x->info.id, x->info.node_id);
    }
    if (!status_consume(pb_copy(x->record, job->arena, &job->record))) {
        registry_start(job);
    }
    registry_unref(job);
}

/* All records are read before the nodes are asked about, so an owner is never newer than the answer. */
static void look(struct fiber *f, struct watcher *w)
{
    SCOPED_ARENA(a);
    struct router *r = w->router;
    struct scan s = {.router = r, .a = a};
    int64_t now_ms = loop_wall_ms(r->loop);
    bool is_set_back = now_ms < w->looked_ms;
    for (enum job_kind_id i = 0; i < JOB_KIND_COUNT; i++) {
        struct job_slot *slot = &r->registry->slots[i];
        if (slot->quiet_until_ms <= now_ms || is_set_back) {
            slot->quiet_until_ms = INT64_MAX;
            if (slot->kind->claim != NULL) {
                scan_kind(&s, i);
            }
        }
    }
    *w = (struct watcher){.router = r, .ask_ns = w->ask_ns, .looked_ms = now_ms};
    /* Each look begins at another record, so that a limit does not always keep out the same ones. */
    int first = s.found.n > 1 ? (int)loop_random_below(r->loop, (uint64_t)s.found.n) : 0;
    for (int i = 0; i < s.found.n; i++) {
        const struct found *x = &s.found.v[(first + i) % s.found.n];
        struct job_slot *slot = &r->registry->slots[x->kind];
        bool has_owner = x->info.incarnation != 0;
        int64_t at_ms = has_owner ? 0 : x->info.due_ms != 0 ? x->info.due_ms : INT64_MAX;
        slot->quiet_until_ms = at_ms < slot->quiet_until_ms ? at_ms : slot->quiet_until_ms;
        if (at_ms <= now_ms && !job_is_held(r, x->kind, x->info.id) &&
            job_is_admitted(r, x->kind, &x->info) && (!has_owner || is_orphaned(f, w, a, x))) {
            start(r, x);
        }
    }
    if (!w->has_others) {
        w->ask_ns = 0;
    } else if (w->ask_ns == 0 || w->has_asked) {
        w->ask_ns = loop_clock_ns(r->loop) + ms_to_ns(ASK_MS);
    }
}

static bool has_work(const struct router *r)
{
    bool has = false;
    for (int i = 0; i < JOB_KIND_COUNT; i++) {
        has |= r->registry->slots[i].quiet_until_ms != INT64_MAX;
    }
    return has;
}

/* It polls because due times follow the wall clock, which may jump. Without jobs it never wakes. */
static void watch(struct fiber *f, void *arg)
{
    struct watcher w = {.router = arg};
    while (!w.router->is_closing) {
        look(f, &w);
        while (!has_work(w.router) && !status_consume(cond_wait(f, &w.router->jobs_wake))) {
        }
        status_free(fiber_sleep(f, ms_to_ns(LOOK_MS))); /* It fails when the router closes. */
    }
}

void registry_watch(struct router *r)
{
    task_start_cancellable(r, watch, r);
}
