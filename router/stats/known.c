/* A router's copy of the statistics: decoded at first use, dropped when the metadata has newer ones. */
#include "known.h"

#include "base/log.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "metadata/table_ids.h"

#include <math.h>

/* Ids of tables count up, and one is looked for with every row that is written. */
#undef HASH_FUNCTION
#define HASH_FUNCTION(key, len, hash) ((hash) = *(const uint32_t *)(key)*2654435761u >> 8)

enum { SWEEP_MIN = 1024 };

struct stats_used {
    uint64_t epoch; /* up to which there is no news of the plan's tables */
};

struct known *known_find(const struct stats *s, uint32_t table)
{
    struct known *k = NULL;
    HASH_FIND(hh, s->tables, &table, sizeof(table), k);
    return k;
}

uint64_t known_revision(const struct stats *s, const char *prefix, uint32_t table)
{
    SCOPED_BUF(key);
    uint64_t revision = 0;
    meta_key(&key, prefix, table, 4);
    return meta_get(s->router->meta, buf_slice(&key), NULL, &revision) ? revision : 0;
}

/* All, or those of tables that were dropped or never committed. */
static void sweep(struct stats *s, bool is_all)
{
    struct known *next = s->tables;
    HASH_CLEAR(hh, s->tables);
    while (next != NULL) {
        struct known *k = next;
        next = k->hh.next;
        if (is_all ||
            (known_revision(s, "table/", k->table) == 0 && k->due_ns == 0 && k->samplers == 0)) {
            table_stats_unref(k->stats);
            tally_put(s->router, k->tally);
            mem_free(k);
        } else {
            HASH_ADD(hh, s->tables, table, sizeof(k->table), k);
        }
    }
    s->sweep_at = 2 * HASH_COUNT(s->tables) + SWEEP_MIN;
}

static void load(const struct stats *s, struct known *k)
{
    SCOPED_BUF(key);
    struct slice value;
    meta_key(&key, STATS_PREFIX, k->table, 4);
    k->is_loaded = true;
    struct status *st = meta_get(s->router->meta, buf_slice(&key), &value, NULL)
                            ? table_stats_decode(value, &k->stats)
                            : NULL;
    if (st != NULL) {
        LOGW("stats", "table %u is planned for without its statistics: %s", k->table, st->message);
        status_free(st);
    }
}

struct known *known_get(struct stats *s, uint32_t table)
{
    struct known *k = known_find(s, table);
    if (k == NULL) {
        if (HASH_COUNT(s->tables) >= s->sweep_at) {
            sweep(s, false);
        }
        k = MEM_NEW(struct known);
        k->table = table;
        k->tally = tally_get(s->router, table);
        k->growth_base = k->tally->growth_at_stats;
        HASH_ADD(hh, s->tables, table, sizeof(k->table), k);
    }
    if (!k->is_loaded) {
        load(s, k);
    }
    return k;
}

struct known *known_of(struct stats *s, const Sherd__V1__TableDesc *t)
{
    struct known *k = known_get(s, t->id);
    if (k->generation < table_generation(t->version)) {
        k->generation = table_generation(t->version);
        k->was_planned = false;
        k->rest_ns = 0;
        known_set(s, k, NULL);
        tally_settle(k->tally, k->tally->changes);
    }
    return k;
}

void known_set(struct stats *s, struct known *k, struct table_stats *stats)
{
    table_stats_unref(k->stats);
    k->stats = stats;
    k->is_loaded = stats != NULL;
    k->is_glance = k->is_far_off = false;
    k->writer = 0;
    k->own_values = VALUES_UNASKED;
    k->growth_base = k->tally->growth;
    k->judge_at = 0;
    k->epoch = ++s->epoch;
}

static uint32_t table_of(const struct meta_listener *l, struct slice key)
{
    return key.len == l->prefix.len + 4 ? get_u32(key.data + l->prefix.len) : 0;
}

static void forget(struct stats *s, uint32_t table)
{
    if (router_is_first(s->router)) {
        struct tally *t = tally_get(s->router, table);
        t->growth_at_stats = t->growth;
        tally_put(s->router, t);
    }
    struct known *k = known_find(s, table);
    if (k != NULL) {
        known_set(s, k, NULL);
    }
}

static void stats_changed(struct meta_listener *l, struct slice key, struct slice value,
                          bool deleted)
{
    (void)value;
    (void)deleted;
    forget(CONTAINER_OF(l, struct stats, of_stats), table_of(l, key));
    automatic_review_soon(CONTAINER_OF(l, struct stats, of_stats));
}

static void settings_changed(struct meta_listener *l, struct slice key, struct slice value, bool deleted)
{
    (void)key, (void)value, (void)deleted;
    automatic_review_soon(CONTAINER_OF(l, struct stats, of_settings));
}

static void node_changed(struct meta_listener *l, struct slice key, struct slice value, bool deleted)
{
    (void)key, (void)value, (void)deleted;
    automatic_review_soon(CONTAINER_OF(l, struct stats, of_nodes));
}

static void table_changed(struct meta_listener *l, struct slice key, struct slice value,
                          bool deleted)
{
    (void)value;
    struct stats *s = CONTAINER_OF(l, struct stats, of_tables);
    if (!deleted) {
        automatic_review_soon(s);
        return;
    }
    forget(s, table_of(l, key));
    if (router_is_first(s->router) && known_revision(s, STATS_PREFIX, table_of(l, key)) != 0) {
        s->has_orphans = true;
        cond_signal(&s->woken);
    }
}

void stats_start(struct router *r)
{
    struct stats *s = r->stats = MEM_NEW(struct stats);
    *s = (struct stats){.router = r,
                        .has_orphans = router_is_first(r),
                        .of_stats = {.prefix = slice_str(STATS_PREFIX), .changed = stats_changed},
                        .of_settings = {.prefix = slice_str("access/"), .changed = settings_changed},
                        .of_nodes = {.prefix = slice_str("node/"), .changed = node_changed},
                        .of_tables = {.prefix = slice_str("table/"), .changed = table_changed}};
    cond_init(&s->woken);
    cond_init(&s->sampled);
    meta_listen(r->meta, &s->of_stats);
    meta_listen(r->meta, &s->of_tables);
    meta_listen(r->meta, &s->of_settings);
    meta_listen(r->meta, &s->of_nodes);
    automatic_review_soon(s);
    task_start_cancellable(r, automatic_fiber, s);
}

void stats_stop(struct router *r)
{
    meta_unlisten(&r->stats->of_stats);
    meta_unlisten(&r->stats->of_tables);
    meta_unlisten(&r->stats->of_settings);
    meta_unlisten(&r->stats->of_nodes);
}

void stats_free(struct router *r)
{
    sweep(r->stats, true);
    mem_free(r->stats);
}

static void release(void *stats)
{
    table_stats_unref(stats);
}

struct stats_view stats_of(struct router *r, const Sherd__V1__TableDesc *t, struct arena *a)
{
    if (r == NULL || r->stats == NULL) {
        return (struct stats_view){0};
    }
    const struct known *k = known_of(r->stats, t);
    if (k->generation != table_generation(t->version)) {
        return (struct stats_view){0};
    }
    const struct ended_txn *end = &r->ended[k->writer % OUTCOMES_KEPT];
    if (k->stats != NULL) {
        k->stats->refs++;
        arena_on_free(a, release, k->stats);
    }
    return (struct stats_view){
        .stats = k->stats,
        .is_glance = k->is_glance,
        .writer = end->counter == k->writer && end->is_committed ? 0 : k->writer,
        .rows = fmax((k->stats != NULL ? k->stats->stored->rows : 0) + (double)known_growth(k), 0),
        .changes = k->tally->changes};
}

const char *stats_option(size_t n, char *const *options, const char *name, const char *otherwise)
{
    size_t len = strlen(name);
    for (size_t i = 0; i < n; i++) {
        if (strncmp(options[i], name, len) == 0 && options[i][len] == '=') {
            return options[i] + len + 1;
        }
    }
    return otherwise;
}

struct stats_used *stats_stamp(const struct router *r, struct arena *a)
{
    if (r == NULL || r->stats == NULL) {
        return NULL;
    }
    struct stats_used *used = ARENA_NEW(a, struct stats_used);
    used->epoch = r->stats->epoch;
    return used;
}

bool stats_are_current(const struct router *r, struct stats_used *used, const struct plan_dep *deps,
                       int ndeps)
{
    if (used == NULL || used->epoch == r->stats->epoch) {
        return true;
    }
    for (int i = 0; i < ndeps; i++) {
        const struct known *k = known_find(r->stats, deps[i].id);
        if (k != NULL && k->epoch > used->epoch) {
            return false;
        }
    }
    used->epoch = r->stats->epoch;
    return true;
}
