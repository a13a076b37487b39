/* What this node tells about itself: to the consoles of all nodes, and as files of a debug bundle. */
#include "console_internal.h"

#include "base/check.h"
#include "base/loop/stack_dump.h"
#include "base/loops.h"
#include "base/mem.h"
#include "base/release.h"
#include "base/scoped.h"
#include "links/links.h"
#include "node_disk.h"
#include "shard/column_cache.h"
#include "sql/acl_item.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>

#define FILES_MAX 16
#define LOG_TAIL_BYTES ((off_t)8 << 20)
#define BUNDLE_STEP_MS UINT64_C(60000)

typedef Sherd__V1__NodeReport report;

/* ---- for consoles ---- */

struct growing {
    struct node *node;
    struct arena *arena;
    report *out;
};

static void add_setting(void *ctx, const char *key, const char *value)
{
    const struct growing *g = ctx;
    Sherd__V1__NodeSetting *s = ARENA_NEW(g->arena, Sherd__V1__NodeSetting);
    sherd__v1__node_setting__init(s);
    s->key = arena_strdup(g->arena, key);
    s->value = arena_strdup(g->arena, value);
    size_t size = g->out->n_settings * sizeof(void *);
    g->out->settings = arena_grow(g->arena, g->out->settings, size, size + sizeof(void *));
    g->out->settings[g->out->n_settings++] = s;
}

/* On each loop in turn, which borrows the arena. */
static struct status *add_replicas(struct fiber *f, void *arg)
{
    const struct growing *g = arg;
    struct shard_server *shards = node_loop_here(&g->node->loops, f)->shards;
    Sherd__V1__ReplicaStatus **more = NULL;
    size_t count = shards != NULL ? shard_server_report(shards, g->arena, &more) : 0;
    if (count > 0) {
        size_t size = g->out->n_replicas * sizeof(void *), added = count * sizeof(void *);
        g->out->replicas = arena_grow(g->arena, g->out->replicas, size, size + added);
        memcpy(g->out->replicas + g->out->n_replicas, more, added);
        g->out->n_replicas += count;
    }
    return NULL;
}

static struct status *add_table_loads(struct fiber *f, void *arg)
{
    const struct growing *g = arg;
    struct shard_server *shards = node_loop_here(&g->node->loops, f)->shards;
    if (shards != NULL) {
        shard_server_report_tables(shards, g->arena, g->out);
    }
    return NULL;
}

static struct status *add_column_cache(struct fiber *f, void *arg)
{
    const struct growing *g = arg;
    struct shard_server *shards = node_loop_here(&g->node->loops, f)->shards;
    if (shards != NULL) {
        shard_server_report_cache(shards, g->arena, g->out);
    }
    return NULL;
}

static int cached_order(const void *px, const void *py)
{
    const Sherd__V1__CachedIndex *x = *(Sherd__V1__CachedIndex *const *)px;
    const Sherd__V1__CachedIndex *y = *(Sherd__V1__CachedIndex *const *)py;
    uint64_t a = (uint64_t)x->table_id << 32U | x->index_id;
    uint64_t b = (uint64_t)y->table_id << 32U | y->index_id;
    return (a > b) - (a < b);
}

/* Adds up the parts that several loops have of one index. */
static void sum_column_cache(report *r)
{
    if (r->n_column_cache == 0) {
        return;
    }
    qsort((void *)r->column_cache, r->n_column_cache, sizeof(void *), cached_order);
    size_t last = 0;
    for (size_t i = 1; i < r->n_column_cache; i++) {
        Sherd__V1__CachedIndex *sum = r->column_cache[last], *x = r->column_cache[i];
        if (cached_order(&sum, &x) != 0) {
            r->column_cache[++last] = x;
            continue;
        }
        sum->segments += x->segments;
        sum->keys += x->keys;
        sum->changed_keys += x->changed_keys;
        sum->bytes += x->bytes;
        sum->keys_served += x->keys_served;
    }
    r->n_column_cache = last + 1;
}

static struct status *on_each_loop(struct fiber *f, loops_fn fn, void *arg)
{
    for (unsigned i = 0; i < loops_up(fiber_loop(f)); i++) {
        TRY(loops_call(f, i, fn, arg));
    }
    return NULL;
}

/* ---- for bundles ---- */

/* Takes the content, and leaves the buffer empty. */
static void add_file(const struct growing *g, const char *name, struct buf *content)
{
    if (g->out->files == NULL) {
        g->out->files = ARENA_ARRAY(g->arena, Sherd__V1__BundleFile *, FILES_MAX);
    }
    ASSERT(g->out->n_files < FILES_MAX);
    Sherd__V1__BundleFile *file = ARENA_NEW(g->arena, Sherd__V1__BundleFile);
    sherd__v1__bundle_file__init(file);
    file->name = arena_strdup(g->arena, name);
    file->content.data = buf_take(content, &file->content.len);
    arena_on_free(g->arena, mem_free, file->content.data);
    g->out->files[g->out->n_files++] = file;
}

static void add_json(const struct growing *g, const char *name, struct json_writer *w)
{
    jw_object_end(w);
    buf_put_u8(w->out, '\n');
    add_file(g, name, w->out);
    w->needs_comma = false;
}

static void put_setting(void *ctx, const char *key, const char *value)
{
    buf_printf(ctx, "%s: %s\n", key, value);
}

static void put_about(const struct node *n, struct buf *out)
{
    struct utsname system = {0};
    (void)uname(&system);
    buf_printf(out, "sherdd %s (%s)\n", release_version, release_commit);
    buf_printf(out, "node %" PRIu64 " of cluster \"%s\", %s\n", console_own_id(n),
               n->config->cluster_name, n->is_up ? "up" : "starting");
    buf_printf(out, "%s %s %s, %ld processors, process %d\n", system.sysname, system.release,
               system.machine, sysconf(_SC_NPROCESSORS_ONLN), (int)getpid());
}

struct log_read {
    const char *path;
    struct buf *out;
};

static void read_log_tail(void *arg)
{
    const struct log_read *x = arg;
    struct stat about;
    int fd = open(x->path, O_RDONLY | O_CLOEXEC);
    ssize_t got = -1;
    if (fd >= 0 && fstat(fd, &about) == 0) {
        off_t size = about.st_size < LOG_TAIL_BYTES ? about.st_size : LOG_TAIL_BYTES;
        got = pread(fd, buf_extend(x->out, (size_t)size + 1), (size_t)size, about.st_size - size);
    }
    x->out->len = got > 0 ? (size_t)got : 0;
    if (got < 0) {
        buf_printf(x->out, "cannot read \"%s\": %s\n", x->path, strerror(errno));
    }
    if (fd >= 0) {
        close(fd);
    }
}

static void dump_threads(void *out)
{
    stack_dump_threads(out);
}

static struct status *dump_fibers(struct fiber *f, void *out)
{
    buf_printf(out, "\nloop %u\n", loop_index(fiber_loop(f)));
    stack_dump_fibers(fiber_loop(f), out);
    return NULL;
}

static struct status *add_timelines(struct fiber *f, struct console *c, const struct growing *g)
{
    report own = SHERD__V1__NODE_REPORT__INIT;
    const report *reports[] = {&own};
    uint64_t now = (uint64_t)loop_wall_ms(c->node->loop);
    uint64_t from = ((now - HISTORY_SPAN_MS) / BUNDLE_STEP_MS + 1) * BUNDLE_STEP_MS;
    own.node_id = g->out->node_id;
    TRY(recorder_history(f, c->recorder, from, BUNDLE_STEP_MS, g->arena, &own));
    TRY(recorder_events(f, c->recorder, g->arena, &own));
    SCOPED_BUF(text);
    struct json_writer w = {.out = &text};
    jw_object(&w, NULL);
    timelines_put_points(reports, 1, from, now, BUNDLE_STEP_MS, g->arena, &w);
    add_json(g, "history.json", &w);
    jw_object(&w, NULL);
    timelines_put_events(reports, 1, SIZE_MAX, g->arena, &w);
    add_json(g, "events.json", &w);
    return NULL;
}

/* The audit log stays out: it holds statements, and belongs to the auditor. */
static struct status *add_node_files(struct fiber *f, struct console *c, const struct growing *g)
{
    static const char *const logs[] = {"system.log", "error.log"};
    const struct config *config = c->node->config;
    SCOPED_BUF(text);
    put_about(c->node, &text);
    add_file(g, "about.txt", &text);
    config_each(config, put_setting, &text);
    add_file(g, "settings.txt", &text);
    metrics_render(&text);
    add_file(g, "metrics.txt", &text);
    if (c->bundler == NULL) {
        c->bundler = worker_create(c->node->loop, "bundle");
    }
    for (size_t i = 0; i < sizeof(logs) / sizeof(logs[0]) && config->log_dir != NULL; i++) {
        struct log_read x = {arena_printf(g->arena, "%s/%s", config->log_dir, logs[i]), &text};
        fiber_run_on(f, c->bundler, read_log_tail, &x);
        add_file(g, logs[i], &text);
    }
    fiber_run_on(f, c->bundler, dump_threads, &text);
    TRY(on_each_loop(f, dump_fibers, &text));
    add_file(g, "stacks.txt", &text);
    struct status *st = add_timelines(f, c, g);
    if (st != NULL) { /* The rest is needed all the more. */
        buf_printf(&text, "%s\n", st->message);
        add_file(g, "history-error.txt", &text);
        status_free(st);
    }
    return NULL;
}

static void add_cluster_files(struct fiber *f, const struct growing *g)
{
    SCOPED_BUF(text);
    struct json_writer w = {.out = &text};
    g->out->n_node_ids = cluster_node_ids(g->node, g->arena, &g->out->node_ids);
    jw_object(&w, NULL);
    cluster_put_view(f, g->node, ROLE_FIRST, true, g->arena, &w);
    add_json(g, "status.json", &w);
    if (console_router(g->node) != NULL) {
        jw_object(&w, NULL);
        status_free(console_put_jobs(f, console_router(g->node), g->arena, &w));
        add_json(g, "jobs.json", &w);
    }
}

struct status *report_make(struct fiber *f, struct console *c,
                           const Sherd__V1__NodeReportRequest *q, struct arena *a, report *out)
{
    struct growing g = {c->node, a, out};
    out->low_on_space = c->node->is_low;
    out->memory_used = mem_used();
    out->memory_limit = mem_limit();
    if (q->replicas) {
        out->metadata =
            c->node->is_up && !c->node->is_stopping ? meta_seat_report(c->node->seat, a) : NULL;
        out->disk = node_disk_report(c->node, a);
        out->n_links = links_view(c->node->links, a, &out->links);
        TRY(on_each_loop(f, add_replicas, &g));
    }
    if (q->table_loads) {
        TRY(on_each_loop(f, add_table_loads, &g));
    }
    if (q->column_cache) {
        TRY(on_each_loop(f, add_column_cache, &g));
        sum_column_cache(out);
    }
    if (q->settings) {
        add_setting(&g, "version", release_version);
        config_each(c->node->config, add_setting, &g);
    }
    if (q->events) {
        TRY(recorder_events(f, c->recorder, a, out));
    }
    if (q->history_step_ms != 0) {
        TRY(recorder_history(f, c->recorder, q->history_from_ms, q->history_step_ms, a, out));
    }
    if (q->cluster_files) {
        add_cluster_files(f, &g);
    }
    return q->node_files ? add_node_files(f, c, &g) : NULL;
}
