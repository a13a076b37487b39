/*
 * See scrub.h. All files are read on one worker, in steps. The background has one fiber, and each request
 * has its own fiber and its own pass.
 *
 * The file `<data_dir>/scrub` keeps the schedule and the background's place. It is neither synced nor
 * mirrored, since a node that finds it missing or damaged only scrubs sooner:
 *
 *   due_ms u64 | completed_ms u64 | a place for each store | XXH3 of all before it u64
 *   place: table u64 | offset u64 | last_table u64 | is_done u8
 */
#include "scrub.h"

#include "base/disk/budget.h"
#include "base/disk/damage.h"
#include "base/log.h"
#include "base/loop/system_clock.h"
#include "base/mem.h"
#include "base/order.h"
#include "base/scoped.h"
#include "base/store/all.h"
#include "base/store/scrub.h"
#include "base/store/sizes.h"
#include "node_stores.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <xxhash.h>

enum {
    INSPECT_MS = 10 * 60000,
    SAVE_MS = 10000,
    STEP_BYTES = 1 << 20,
    BYTES_PER_MS_MIN = 4000, /* A pass is faster only if it would take longer than its share. */
    INTERVAL_SHARES = 4,
    REPAIR_WAIT_MS = 10000, /* A request waits so long for the next repair. */
    REPAIR_LOOK_MS = 20,
    STORES = 1 + LOOPS_MAX,
    FILE_BYTES = 16 + (25 * STORES) + 8,
};

struct pass {
    struct store_scrub stores[STORES];
    bool has_failed[STORES];
    struct status *error; /* the first; the other stores are read all the same */
    uint64_t bytes;
    uint64_t step_bytes, stored_bytes; /* that the last step has read, and that all tables have */
    bool is_over;                      /* The last step has found nothing left to do. */
};

struct scrub_fiber {
    struct list link;
    struct fiber *fiber;
};

struct scrubber {
    struct node *node;
    struct worker *worker;
    struct list fibers; /* of struct scrub_fiber */
    struct scrub_fiber background_fiber;
    struct cond fiber_ended;
    atomic_bool is_stopping;
    uint64_t interval_ms; /* 0: no passes in the background */
    char *path;
    char *_Atomic new_problem; /* from the worker; empty if all files have been read since */
    char *problem;             /* of scrub_problem() */
    /* The rest belongs to the worker. */
    struct pass background;
    uint64_t due_ms, completed_ms;   /* wall clock times; a pass is under way while it is due */
    uint64_t inspected_ms, saved_ms; /* monotonic */
    uint64_t pause_ns;               /* The result of background_run(). */
};

static uint64_t smaller(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static uint64_t wall_ms(void)
{
    return clock_ns(CLOCK_REALTIME) / 1000000;
}

static void set_completed(struct scrubber *s, uint64_t ms)
{
    s->completed_ms = ms;
    metric_set(metric_gauge("sherd_scrub_completed_timestamp_seconds", NULL,
                            "When this node has last finished reading all its files; 0: never"),
               (int64_t)(ms / 1000));
}

static void warn(const char *what, struct status *st)
{
    if (st != NULL && !status_is(st, STATUS_CANCELLED)) {
        LOGW("server", "%s: %s", what, st->message);
    }
    status_free(st);
}

/* On the worker. A file that cannot be read is no good copy, although it may not be damaged. */
static void note_problem(struct scrubber *s, const struct status *st)
{
    if (!status_is(st, STATUS_CANCELLED)) {
        mem_free(atomic_exchange(&s->new_problem, mem_strdup(st != NULL ? st->message : "")));
    }
}

const char *scrub_problem(const struct node *n)
{
    struct scrubber *s = n->scrubber;
    char *news = s != NULL ? atomic_exchange(&s->new_problem, NULL) : NULL;
    if (news != NULL) {
        mem_free(s->problem);
        s->problem = news;
    }
    return s != NULL && s->problem != NULL && s->problem[0] != '\0' ? s->problem : NULL;
}

/* ---- the file of the schedule; on the worker ---- */

static void save(void *arg)
{
    struct scrubber *s = arg;
    SCOPED_BUF(b);
    buf_put_u64(&b, s->due_ms);
    buf_put_u64(&b, s->completed_ms);
    for (const struct store_scrub *x = s->background.stores; x < s->background.stores + STORES;
         x++) {
        buf_put_u64(&b, x->table);
        buf_put_u64(&b, x->offset);
        buf_put_u64(&b, x->last_table);
        buf_put_u8(&b, x->is_done);
    }
    buf_put_u64(&b, XXH3_64bits(b.data, b.len));
    int fd = open(s->path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    errno = fd < 0 ? errno : ENOSPC; /* A short write sets none. */
    if (fd < 0 || write(fd, b.data, b.len) != (ssize_t)b.len) {
        LOGW("server", "could not write \"%s\": %s", s->path, strerror(errno));
    }
    if (fd >= 0) {
        close(fd);
    }
    s->saved_ms = monotonic_ms();
}

static bool load(struct scrubber *s)
{
    uint8_t data[FILE_BYTES];
    int fd = open(s->path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return false;
    }
    ssize_t len = read(fd, data, sizeof(data));
    close(fd);
    if (len != FILE_BYTES || get_u64(data + len - 8) != XXH3_64bits(data, FILE_BYTES - 8)) {
        return false;
    }
    struct reader r;
    reader_init(&r, slice_make(data, FILE_BYTES));
    s->due_ms = read_u64(&r);
    set_completed(s, read_u64(&r));
    for (struct store_scrub *x = s->background.stores; x < s->background.stores + STORES; x++) {
        x->table = read_u64(&r);
        x->offset = read_u64(&r);
        x->last_table = read_u64(&r);
        x->is_done = read_u8(&r) != 0;
    }
    return true;
}

/* ---- steps; on the worker ---- */

struct step {
    struct scrubber *scrubber;
    struct pass *pass;
    struct status *st;
};

/* 0 for the log store, and 1 + its loop for a state store. STORES for a copy that is being set aside. */
static size_t store_number(const struct scrubber *s, const char *path)
{
    const char *name = path + strlen(s->node->config->data_dir);
    if (strncmp(name, "/state.", 7) == 0) {
        return 1 + smaller(strtoul(name + 7, NULL, 10), LOOPS_MAX);
    }
    if (strcmp(name, "/state") == 0) {
        return 1;
    }
    return strcmp(name, "/raft") == 0 ? 0 : STORES;
}

static void keep_first(struct status **io_first, struct status *st)
{
    if (*io_first == NULL) {
        *io_first = st;
    } else {
        status_free(st);
    }
}

static struct status *inspect_store(struct store *store, const char *path, void *ctx)
{
    struct step *x = ctx;
    if (store_number(x->scrubber, path) < STORES) {
        keep_first(&x->st, store_scrub_logs(store));
        keep_first(&x->st, store_scrub_tables(store, &(struct store_scrub){0}, 0));
    }
    return x->scrubber->is_stopping ? &status_cancelled : NULL;
}

static void inspect_run(void *arg)
{
    struct step *x = arg;
    x->st = node_scrub_small_files(x->scrubber->node);
    keep_first(&x->st, stores_visit(inspect_store, x));
    note_problem(x->scrubber, x->st);
}

/* Reads in the first store that has tables left. */
static struct status *read_store(struct store *store, const char *path, void *ctx)
{
    struct step *x = ctx;
    struct pass *p = x->pass;
    size_t i = store_number(x->scrubber, path);
    p->stored_bytes += store_get_stats(store).bytes;
    if (p->is_over && i < STORES && !p->stores[i].is_done && !p->has_failed[i]) {
        uint64_t before = p->stores[i].bytes;
        struct status *st = store_scrub_tables(store, &p->stores[i], STEP_BYTES);
        p->has_failed[i] = st != NULL;
        keep_first(&p->error, st);
        p->step_bytes = p->stores[i].bytes - before;
        p->bytes += p->step_bytes;
        p->is_over = false;
    }
    return NULL;
}

static void read_run(void *arg)
{
    struct step *x = arg;
    struct pass *p = x->pass;
    p->is_over = true;
    p->step_bytes = p->stored_bytes = 0;
    keep_first(&p->error, stores_visit(read_store, x));
    if (p->error != NULL) {
        note_problem(x->scrubber, p->error);
    }
    if (p->is_over && p->error == NULL) {
        set_completed(x->scrubber, wall_ms());
        save(x->scrubber);
    }
}

/* ---- in the background ---- */

static void load_run(void *arg)
{
    struct scrubber *s = arg;
    s->inspected_ms = monotonic_ms(); /* The start has just done that. */
    if (!load(s) && s->interval_ms != 0) {
        s->due_ms = wall_ms() + INSPECT_MS;
        save(s);
    }
}

/* Returns how many nanoseconds to pause. */
static uint64_t continue_pass(struct scrubber *s)
{
    struct pass *p = &s->background;
    read_run(&(struct step){.scrubber = s, .pass = p});
    if (p->is_over) {
        warn("could not read all table files", p->error);
        *p = (struct pass){0};
        s->due_ms = wall_ms() + s->interval_ms;
        save(s);
        return 0;
    }
    if (monotonic_ms() - s->saved_ms >= SAVE_MS) {
        save(s);
    }
    uint64_t bytes_per_ms =
        max_u64(p->stored_bytes * INTERVAL_SHARES / s->interval_ms, BYTES_PER_MS_MIN);
    return max_u64(ms_to_ns(p->step_bytes) / bytes_per_ms,
                   disk_budget_charge(clock_ns(CLOCK_MONOTONIC), p->step_bytes));
}

static void background_run(void *arg)
{
    struct scrubber *s = arg;
    uint64_t period_ms = s->interval_ms != 0 ? smaller(s->interval_ms, INSPECT_MS) : INSPECT_MS;
    uint64_t since_ms = monotonic_ms() - s->inspected_ms;
    if (since_ms >= period_ms) {
        struct step x = {.scrubber = s};
        inspect_run(&x);
        warn("could not inspect all files", x.st);
        s->inspected_ms = monotonic_ms();
        since_ms = 0;
    }
    s->pause_ns = ms_to_ns(period_ms - since_ms);
    if (s->interval_ms == 0) {
        return;
    }
    uint64_t now_ms = wall_ms();
    if (s->due_ms > now_ms + s->interval_ms) { /* The interval or the clock has changed. */
        s->due_ms = now_ms + s->interval_ms;
        save(s);
    }
    s->pause_ns =
        s->due_ms <= now_ms ? continue_pass(s) : smaller(s->pause_ns, ms_to_ns(s->due_ms - now_ms));
}

static void leave(struct scrubber *s, struct scrub_fiber *self)
{
    list_unlink(&self->link);
    cond_signal(&s->fiber_ended);
}

static void background_fiber(struct fiber *f, void *arg)
{
    struct scrubber *s = arg;
    fiber_run_on(f, s->worker, load_run, s);
    do {
        fiber_run_on(f, s->worker, background_run, s);
    } while (!status_consume(fiber_sleep(f, s->pause_ns)));
    if (s->background.bytes > 0) {
        fiber_run_on(f, s->worker, save, s);
    }
    leave(s, &s->background_fiber);
}

/* ---- on request ---- */

static struct status *scrub_now(struct fiber *f, struct scrubber *s, struct pass *p)
{
    struct step x = {.scrubber = s, .pass = p};
    fiber_run_on(f, s->worker, inspect_run, &x);
    p->error = x.st;
    while (!p->is_over) {
        uint64_t pause_ns = disk_budget_has_clients()
                                ? disk_budget_charge(loop_clock_ns(s->node->loop), p->step_bytes)
                                : 0;
        struct status *st = pause_ns > 0 ? fiber_sleep(f, pause_ns) : fiber_check(f);
        if (st != NULL) {
            status_free(p->error);
            return st;
        }
        fiber_run_on(f, s->worker, read_run, &x);
    }
    return p->error;
}

static size_t count_damaged(void)
{
    SCOPED_ARENA(a);
    struct damage *all = NULL;
    size_t damaged = 0;
    for (size_t i = damage_list(a, &all); i > 0; i--) {
        damaged += all[i - 1].repaired_ms == 0;
    }
    return damaged;
}

static struct status *await_repairs(struct fiber *f)
{
    size_t left = count_damaged(), fewest = left;
    for (int ms = 0; left > 0 && ms < REPAIR_WAIT_MS; ms += REPAIR_LOOK_MS) {
        TRY(fiber_sleep(f, ms_to_ns(REPAIR_LOOK_MS)));
        left = count_damaged();
        if (left < fewest) {
            fewest = left;
            ms = 0;
        }
    }
    return NULL;
}

static Sherd__V1__ScrubReply *make_reply(uint64_t node_id, uint64_t began_ms, struct arena *a)
{
    struct damage *all = NULL;
    size_t count = damage_list(a, &all);
    Sherd__V1__ScrubReply *r = ARENA_NEW(a, Sherd__V1__ScrubReply);
    sherd__v1__scrub_reply__init(r);
    r->damaged = ARENA_ARRAY(a, char *, count + 1);
    r->repaired = ARENA_ARRAY(a, char *, count + 1);
    for (const struct damage *d = all; d < all + count; d++) {
        if (d->repaired_ms == 0) {
            r->damaged[r->n_damaged++] =
                arena_printf(a, "node %" PRIu64 ": \"%s\" is damaged, and not repaired yet: %s",
                             node_id, d->path, d->what);
        } else if (d->repaired_ms >= (int64_t)began_ms) {
            r->repaired[r->n_repaired++] =
                arena_printf(a, "node %" PRIu64 ": \"%s\" was damaged, and is repaired: %s",
                             node_id, d->path, d->what);
        }
    }
    return r;
}

static struct status *on_scrub(struct fiber *f, struct rpc_context *ctx, const void *request,
                               void **out_reply, void *handler_ctx)
{
    (void)request;
    const struct node *n = handler_ctx;
    struct scrubber *s = n->scrubber;
    if (s == NULL) {
        return status_new(UNAVAILABLE, "the node is stopping");
    }
    uint64_t began_ms = wall_ms();
    struct pass pass = {0};
    struct scrub_fiber self = {.fiber = f};
    list_push_back(&s->fibers, &self.link);
    struct status *st = scrub_now(f, s, &pass);
    if (st == NULL) {
        st = await_repairs(f);
    }
    leave(s, &self);
    TRY(st);
    Sherd__V1__ScrubReply *r = *out_reply = make_reply(n->identity.node_id, began_ms, ctx->arena);
    r->bytes = pass.bytes;
    return NULL;
}

struct status *scrub_cluster(struct fiber *f, struct node *n, struct arena *a,
                             Sherd__V1__ScrubNodesReply **out)
{
    Sherd__V1__MetaStatusReply *cluster = NULL;
    TRY(meta_status(f, n->meta, a, &cluster));
    Sherd__V1__ScrubNodesReply *r = ARENA_NEW(a, Sherd__V1__ScrubNodesReply);
    sherd__v1__scrub_nodes_reply__init(r);
    r->nodes = ARENA_ARRAY(a, Sherd__V1__NodeScrub *, cluster->n_nodes);
    struct rpc_call *calls = ARENA_ARRAY(a, struct rpc_call, cluster->n_nodes);
    const Sherd__V1__ScrubRequest q = SHERD__V1__SCRUB_REQUEST__INIT;
    for (size_t i = 0; i < cluster->n_nodes; i++) {
        const Sherd__V1__NodeStatus *node = cluster->nodes[i];
        if (node->node->state == SHERD__V1__NODE_STATE__NODE_GONE) {
            continue;
        }
        Sherd__V1__NodeScrub *x = r->nodes[r->n_nodes] = ARENA_NEW(a, Sherd__V1__NodeScrub);
        sherd__v1__node_scrub__init(x);
        x->node_id = node->node->address->node_id;
        x->is_down = !node->alive;
        if (node->disk != NULL && node->disk->state == SHERD__V1__DISK_STATE__DISK_STATE_STALLED) {
            x->problem = arena_strdup(a, "its disk has stalled");
        } else {
            rpc_start(f, n->rpc, x->node_id, RPC_NODE_SCRUB, &q, a, &calls[r->n_nodes]);
        }
        r->n_nodes++;
    }
    for (size_t i = 0; i < r->n_nodes; i++) {
        Sherd__V1__NodeScrub *x = r->nodes[i];
        if (x->problem[0] != '\0') {
            continue;
        }
        struct status *st = rpc_wait(f, &calls[i]);
        if (st == NULL) {
            x->result = calls[i].reply;
        } else {
            x->problem = arena_strdup(a, st->message);
            status_free(st);
        }
    }
    *out = r;
    return fiber_check(f);
}

/* ---- start and stop ---- */

void scrub_start(struct node *n)
{
    struct scrubber *s = n->scrubber = MEM_NEW(struct scrubber);
    s->node = n;
    s->worker = worker_create(n->loop, "scrub");
    s->interval_ms = n->config->replica_check_s * UINT64_C(1000);
    s->path = mem_printf("%s/scrub", n->config->data_dir);
    list_head_init(&s->fibers);
    cond_init(&s->fiber_ended);
    damage_add_metrics();
    set_completed(s, 0);
    s->background_fiber.fiber = fiber_spawn(n->loop, FIBER_STACK_SMALL, background_fiber, s);
    list_push_back(&s->fibers, &s->background_fiber.link);
    rpc_register(n->rpc, RPC_NODE_SCRUB, on_scrub, n, false);
}

void scrub_stop(struct fiber *f, struct node *n)
{
    struct scrubber *s = n->scrubber;
    if (s == NULL) {
        return;
    }
    n->scrubber = NULL;
    s->is_stopping = true;
    fiber_mask(f);
    while (!list_is_empty(&s->fibers)) {
        fiber_cancel(LIST_ITEM(s->fibers.next, struct scrub_fiber, link)->fiber);
        status_consume(cond_wait(f, &s->fiber_ended));
    }
    fiber_unmask(f);
    worker_destroy(s->worker);
    status_free(s->background.error);
    mem_free(s->new_problem);
    mem_free(s->problem);
    mem_free(s->path);
    mem_free(s);
}
