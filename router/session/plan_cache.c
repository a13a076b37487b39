/*
 * Plans by statement text. A plan is found by one hash of database, role, search path, settings,
 * parameter types and text; an entry whose descriptors have changed since is dropped when it is
 * met or swept. Bounded by count; the least recently used goes first. Plans of a transaction that has
 * changed the schema are its own: they neither come from here nor go here. Nor do plans that hold
 * the time at which they were made ('now', 'yesterday'), or constants from earlier settings
 * (plan/formats.h).
 *
 * A plan is made from this node's copy of the catalog, which may be behind what another router has
 * told a client. The catalog lease confirms what its names mean (current_names.h). The tables that
 * it uses are checked by the shards (fences), and views and system relations before each run
 * (session_plan_is_new). What it does not find is looked for again in a copy that is as new as the
 * statement.
 */
#include "session_internal.h"

#include "analyze/expr/literal_values.h"
#include "plan/explain_options.h"
#include "plan/formats.h"
#include "plan/pnode.h"
#include "router_internal.h"

#include "analyze/rights.h"
#include "analyze/rules/stale.h"
#include "base/mem.h"
#include "base/metrics.h"
#include "catalog/cache_sweep.h"
#include "catalog/triggers.h"
#include "ddl/rules/marking.h"
#include "current_names.h"
#include "schema/catalog_lease.h"
#include "schema/schema_waits.h"
#include "stats/stats.h"
#include "session/routine/sealed.h"
#include "txn/txn_uses.h"

#include <xxhash.h>

#define PLANS_MAX 4096
#define PLANS_MIN 256
#define TEXT_MAX 16384

struct entry {
    struct list lru;
    uint64_t hash;
    uint8_t *key;
    size_t key_len;
    struct plan *plan;
    uint32_t database_id, role, temp_schema; /* of the key */
    struct entry *next; /* in its bucket */
};

struct plan_cache {
    struct entry *buckets[PLANS_MAX];
    struct list lru; /* oldest first */
    int count;
    struct buf scratch;
    struct metric *misses;
    struct cache_sweep sweep;
};

static void entry_remove(struct plan_cache *c, struct entry *e)
{
    struct entry **at = &c->buckets[e->hash % PLANS_MAX];
    while (*at != e) {
        at = &(*at)->next;
    }
    *at = e->next;
    list_unlink(&e->lru);
    plan_unref(e->plan);
    mem_free(e->key);
    mem_free(e);
    c->count--;
}

/* No session will have its key again, although the plan may be valid. */
static bool is_orphaned(const struct entry *e, const struct catalog *c)
{
    return catalog_database_by_id(c, e->database_id) == NULL ||
           (e->role >= CATALOG_FIRST_ID && catalog_role_by_id(c, e->role) == NULL) ||
           (e->temp_schema != 0 && catalog_schema_by_id(c, e->temp_schema) == NULL);
}

static int remove_outdated(struct cache_sweep *sweep, struct catalog *catalog)
{
    struct plan_cache *c = CONTAINER_OF(sweep, struct plan_cache, sweep);
    int removed = 0;
    for (struct list *it = c->lru.next; it != &c->lru && removed < CACHE_SWEEP_BATCH;) {
        struct entry *e = LIST_ITEM(it, struct entry, lru);
        it = it->next;
        if (!plan_is_valid(e->plan, catalog) || is_orphaned(e, catalog)) {
            entry_remove(c, e);
            removed++;
        }
    }
    return removed;
}

struct plan_cache *plan_cache_create(void)
{
    struct plan_cache *c = MEM_NEW(struct plan_cache);
    list_head_init(&c->lru);
    c->misses = metric_counter("sherd_plan_cache_misses_total", NULL,
                               "statements planned because the plan cache had no plan for them");
    c->sweep.run = remove_outdated;
    return c;
}

void plan_cache_destroy(struct plan_cache *c)
{
    if (c == NULL) {
        return;
    }
    while (!list_is_empty(&c->lru)) {
        entry_remove(c, LIST_ITEM(c->lru.next, struct entry, lru));
    }
    timer_stop(&c->sweep.timer);
    buf_deinit(&c->scratch);
    mem_free(c);
}

static void make_key(struct buf *b, const struct plan_env *env, struct slice sql,
                     const type_oid *types, int ntypes)
{
    buf_clear(b);
    buf_put_u32(b, env->database_id);
    buf_put_u64(b, authority_key(env->authority) << 1 | env->refuses_policies);
    buf_put_u8(b, (uint8_t)(env->is_replica | (rights_of_statement(env) != NULL) << 1));
    buf_put_u64(b, env->old_snapshot);
    buf_put_u64(b, env->controls.key);
    buf_put_u8(b, (uint8_t)(env->avoids_inlining | env->is_sealed << 1));
    buf_put_u8(b, (uint8_t)env->postgres_version);
    buf_put_u8(b, (uint8_t)(env->avoids_pushdown << 2 | env->avoids_indexes << 3 |
                            env->avoids_catalog_shortcuts << 4));
    buf_put_u64(b, type_io_key(env->io));
    buf_put_u16(b, (uint16_t)env->search_path_count);
    for (int i = 0; i < env->search_path_count; i++) {
        buf_put_u32(b, env->search_path[i]);
    }
    buf_put_u8(b, env->transitions != NULL);
    if (env->transitions != NULL) { /* their names hide those of tables */
        const struct transition_tables *t = env->transitions;
        buf_put_u32(b, t->table->id);
        buf_put_u64(b, t->table->version);
        buf_put(b, t->trigger->old_table, strlen(t->trigger->old_table) + 1);
        buf_put(b, t->trigger->new_table, strlen(t->trigger->new_table) + 1);
    }
    buf_put_u16(b, (uint16_t)ntypes);
    for (int i = 0; i < ntypes; i++) {
        buf_put_u32(b, types[i]);
    }
    buf_put_slice(b, sql);
}

static struct entry *find(struct plan_cache *c, uint64_t hash)
{
    for (struct entry *e = c->buckets[hash % PLANS_MAX]; e != NULL; e = e->next) {
        if (e->hash == hash && e->key_len == c->scratch.len &&
            memcmp(e->key, c->scratch.data, e->key_len) == 0) {
            return e;
        }
    }
    return NULL;
}

static bool is_cacheable(const struct plan_env *env, struct slice sql)
{
    return sql.len > 0 && sql.len <= TEXT_MAX && !env->avoids_plan_cache &&
           env->kept.folds == NULL && !catalog_is_overlay(catalog_revision(env->catalog)) &&
           row_layouts_find_shifted(literal_values_rows(env->kept.literals), env->catalog) == NULL &&
           literal_values_hold(env->kept.literals, env->io);
}

struct plan *plan_cache_get(struct plan_cache *c, const struct plan_env *env, struct slice sql,
                            const type_oid *types, int ntypes)
{
    if (!is_cacheable(env, sql)) {
        return NULL;
    }
    make_key(&c->scratch, env, sql, types, ntypes);
    struct entry *e = find(c, XXH3_64bits(c->scratch.data, c->scratch.len));
    if (e == NULL) {
        return NULL;
    }
    if (!plan_is_reusable(e->plan, env->catalog) || !plan_stats_are_current(env->router, e->plan) ||
        !literal_values_late_hold(formats_literals(e->plan), env->io)) {
        entry_remove(c, e);
        return NULL;
    }
    list_unlink(&e->lru);
    list_push_back(&c->lru, &e->lru);
    return plan_ref(e->plan);
}

void plan_cache_put(struct plan_cache *c, const struct plan_env *env, struct slice sql,
                    const type_oid *types, int ntypes, struct plan *p)
{
    metric_add(c->misses, 1);
    /* Such an EXPLAIN takes parameters after Parse and none in a simple query, but both have one key. */
    bool is_generic_explain = p->explain != NULL && p->explain->generic_plan;
    if (!is_cacheable(env, sql) || plan_reads_clock(p) || is_generic_explain) {
        return;
    }
    make_key(&c->scratch, env, sql, types, ntypes);
    uint64_t hash = XXH3_64bits(c->scratch.data, c->scratch.len);
    struct entry *old = find(c, hash);
    if (old != NULL) {
        entry_remove(c, old);
    }
    /* Each loop has a cache. While memory is short, they shrink instead of growing. */
    bool is_short = c->count > PLANS_MIN && mem_limit() != 0 && mem_used() > mem_limit() / 4 * 3;
    for (int n = is_short ? 2 : c->count == PLANS_MAX; n > 0; n--) {
        entry_remove(c, LIST_ITEM(c->lru.next, struct entry, lru));
    }
    struct entry *e = MEM_NEW(struct entry);
    e->hash = hash;
    e->key_len = c->scratch.len;
    e->key = mem_alloc(e->key_len);
    memcpy(e->key, c->scratch.data, e->key_len);
    e->plan = plan_ref(p);
    e->database_id = env->database_id;
    e->role = env_user(env).role;
    e->temp_schema = env->temp_schema;
    e->next = c->buckets[hash % PLANS_MAX];
    c->buckets[hash % PLANS_MAX] = e;
    list_push_back(&c->lru, &e->lru);
    c->count++;
    cache_sweep_start(&c->sweep, env->router);
}

struct status *session_plan_is_new(struct fiber *f, struct session *s, const struct plan *p,
                                   bool *out)
{
    *out = true;
    if (plan_reads_catalog(p) || plan_needs_lease(p)) {
        TRY(plan_reads_catalog(p) ? meta_refresh(f, s->router->meta)
                                  : catalog_lease_renew(f, s->router));
        struct catalog *c = session_catalog(s);
        *out = plan_is_valid(p, c);
        catalog_unref(c);
    }
    return NULL;
}

/* Whether a newer catalog may have no such error. Any that tells of the statement may be of a table
 * that has changed, not only those of names: a column that was dropped and added with another type
 * changes what fits it (42804, 22P02) and which functions there are (42883), a column more makes
 * room for a value (42601), a view that became a table may be written (0A000). Without a name that
 * was looked up there is nothing that a catalog could change. */
static bool is_of_catalog(const struct status *st, bool looked_up)
{
    return looked_up && (st->code == STATUS_INVALID || st->code == STATUS_NOT_FOUND ||
                         st->code == STATUS_ALREADY_EXISTS || st->code == STATUS_CONSTRAINT ||
                         st->code == STATUS_UNSUPPORTED || st->code == STATUS_DENIED);
}

/* It also grows when other nodes' temporary objects arrive, which meta_revision() may not. */
static uint64_t known_revisions(struct router *r)
{
    struct catalog *c = catalog_current(r->catalog);
    uint64_t sum = catalog_revision(c) + meta_revision(r->meta);
    catalog_unref(c);
    return sum;
}

/* Marking waits for all transactions that have used the table, and the later steps only for its writers. */
static bool holds_up_rebuild(struct session *s, uint32_t table_id)
{
    SCOPED_CATALOG(c, s->router);
    const struct table_use *use = s->txn != NULL ? txn_use_of(s->txn, table_id) : NULL;
    const Sherd__V1__TableDesc *t = catalog_table_by_id(c, table_id);
    return use != NULL && t != NULL &&
           (!marking_has_begun(t) || txn_has_written(s->txn, table_id));
}

/* The rebuild waits for this transaction, so that must begin again. It takes `refusal`. */
static struct status *give_way(struct status *refusal)
{
    struct status *st = status_sql(INVALID, "40001", "could not serialize access due to a rebuild");
    st = status_detail(st, "The transaction has used the table, so it cannot wait: %s.", refusal->message);
    st = status_hint(st, "%s", refusal->hint);
    status_free(refusal);
    return st;
}

/* Waits as for a lock until the table takes writes again. It takes `refusal`. */
static struct status *await_rebuild(struct fiber *f, struct session *s, uint32_t table_id,
                                    struct status *refusal)
{
    enum { LOOK_MS = 20 };
    struct schema_wait w;
    struct status *st = NULL;
    schema_wait_begin(&w, s->router, s->txn, session_lock_timeout_ms(s));
    w.session = s->id;
    w.table_id = table_id;
    w.mode = TABLE_ROW_EXCLUSIVE;
    do {
        w.has_news = false;
        st = schema_wait_pause(f, &w, LOOK_MS);
    } while (st == NULL && rules_hold_writers(f, s->router, table_id));
    schema_wait_end(&w);
    st = st != NULL && !st->is_static ? status_detail(st, "It has waited for a rebuild: %s.", refusal->message) : st;
    status_free(refusal);
    return st;
}

struct status *session_catch_up(struct fiber *f, struct session *s, struct status *st,
                                struct lookups *lookups, bool *out_again)
{
    *out_again = false;
    if (st == NULL || !is_of_catalog(st, lookups->has_any)) {
        return st;
    }
    if (rules_error_passes(st) && lookups->locked_table != 0) {
        uint32_t table_id = lookups->locked_table;
        lookups->locked_table = 0;
        TRY(holds_up_rebuild(s, table_id) ? give_way(st) : NULL);
        TRY(await_rebuild(f, s, table_id, st));
        *out_again = true;
        return NULL;
    }
    if (lookups->locked_table != 0 && !lookups->has_waited) {
        struct plan_dep table = {.id = lookups->locked_table,
                                 .mode = lookups->lacks_arbiter ? TABLE_ROW_EXCLUSIVE
                                                                : TABLE_ACCESS_SHARE};
        status_free(st);
        lookups->has_waited = true;
        TRY(session_lock_ahead(f, s, (struct lock_wish){&table, 1, false}));
        *out_again = true;
        return NULL;
    }
    if (lookups->has_refreshed) {
        return st;
    }
    lookups->has_refreshed = true;
    struct meta_client *m = s->router->meta;
    uint64_t before = known_revisions(s->router);
    struct status *refused = meta_refresh(f, m);
    if (refused == NULL && known_revisions(s->router) == before) {
        return st;
    }
    *out_again = refused == NULL;
    status_free(st);
    return refused;
}

struct status *session_plan_in(struct fiber *f, struct session *s, struct catalog *c,
                               const struct plan_request *q, struct lookups *lookups,
                               struct plan **out)
{
    s->text = q->sql.len > 0 ? q->sql : s->text;
    struct plan_env env;
    session_env(s, c, &env);
    env.lookups = lookups;
    env.kept = q->kept;
    *out = plan_cache_get(s->router->plans, &env, q->sql, q->types, q->ntypes);
    if (*out != NULL) {
        return NULL;
    }
    TRY(*q->parsed == NULL ? parse_sql_as(f, q->sql, env.postgres_version, q->parsed) : NULL);
    TRY(plan_statement(f, &env, *q->parsed, q->index, q->types, q->ntypes, out));
    plan_cache_put(s->router->plans, &env, q->sql, q->types, q->ntypes, *out);
    return NULL;
}

struct status *session_plan(struct fiber *f, struct session *s, struct slice sql,
                            struct parsed **parsed, int i, const type_oid *types, int ntypes,
                            struct plan **out)
{
    struct plan_request q = {
        .sql = sql, .parsed = parsed, .index = i, .types = types, .ntypes = ntypes};
    return session_plan_for(f, s, &q, out);
}

struct status *session_plan_for(struct fiber *f, struct session *s, const struct plan_request *q,
                                struct plan **out)
{
    struct status *st;
    struct lookups lookups = {};
    bool is_again = false;
    do {
        struct catalog *c = session_catalog(s);
        st = session_plan_in(f, s, c, q, &lookups, out);
        uint64_t revision = catalog_revision(c);
        catalog_unref(c);
        if (st != NULL) {
            st = session_catch_up(f, s, st, &lookups, &is_again);
        } else if (lookups.has_refreshed) {
            is_again = false;
        } else {
            st = current_names_keep(f, s, revision, out);
            is_again = lookups.has_refreshed = st == NULL && *out == NULL;
        }
    } while (is_again);
    return st;
}
