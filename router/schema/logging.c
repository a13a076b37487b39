/* See logging.h. */
#include "logging.h"

#include "change.h"
#include "ranges.h"
#include "table_changes.h"
#include "table_users.h"

#include "base/buggify.h"
#include "catalog/objects.h"
#include "catalog/partition.h"
#include "catalog/publication.h"

enum {
    BATCH_BYTES = 256 << 10, /* of descriptors in one change of the metadata */
    FENCES_AT_ONCE = 64,
    LOOK_AGAIN_MS = 50,
    PATIENCE_MS = 60000,
};

/* The value of logging/<database>, which is absent before the first slot. */
struct logging_state {
    enum logging_scope wanted; /* by new descriptors */
    enum logging_scope ready;  /* by all tables and transactions */
    uint64_t revision;
};

struct switching {
    struct fiber *f;
    struct router *router;
    uint32_t database;
    struct txn *own;
    uint64_t deadline_ns;
    struct logging_state state; /* each step compares its revision */
};

struct slice logging_key(struct arena *a, uint32_t database)
{
    return meta_key_in(a, "logging/", database, 4);
}

struct slice logging_rise_key(struct arena *a, uint32_t database)
{
    return meta_key_in(a, "logging/rise/", database, 4);
}

struct slice logging_guard(struct router *r, struct arena *a, uint32_t database,
                           uint64_t *out_revision)
{
    struct slice key = logging_rise_key(a, database);
    struct slice value;
    if (!meta_get(r->meta, key, &value, out_revision)) {
        *out_revision = 0;
    }
    return key;
}

static struct logging_state state_of(struct router *r, uint32_t database)
{
    SCOPED_BUF(key);
    struct logging_state state = {0};
    struct slice value;
    meta_key(&key, "logging/", database, 4);
    if (meta_get(r->meta, buf_slice(&key), &value, &state.revision) && value.len == 2) {
        state.wanted = value.data[0];
        state.ready = value.data[1];
    }
    return state;
}

enum logging_scope logging_scope_of(struct router *r, uint32_t database, uint64_t *out_revision)
{
    struct logging_state state = state_of(r, database);
    *out_revision = state.revision;
    return state.wanted;
}

static bool is_in_scope(const struct catalog *c, const Sherd__V1__TableDesc *t,
                        enum logging_scope scope)
{
    if (scope == LOGGING_ALL) {
        return table_is_publishable(c, t);
    }
    return scope == LOGGING_PUBLISHED && table_is_published(c, t);
}

/* A table stays logged when the database's last publication is dropped, so that a slot's consumer gets
 * an error at its next change, instead of missing it. */
bool table_needs_logging(const struct catalog *c, const Sherd__V1__TableDesc *t,
                         enum logging_scope scope)
{
    if (scope == LOGGING_PUBLISHED && publications_of(c, t->database_id).n == 0) {
        return t->is_logged && table_is_publishable(c, t);
    }
    return is_in_scope(c, t, scope);
}

void table_set_logged(struct router *r, Sherd__V1__TableDesc *t, bool is_logged,
                      enum logging_scope scope)
{
    if (t->is_logged && !is_logged && scope != LOGGING_OFF && t->rekeyed_at == 0 &&
        version_has(meta_version(r->meta), FEATURE_PENDING_MOVES)) {
        t->rekeyed_at = WAS_STREAMED;
    }
    t->is_logged = is_logged;
}

bool table_was_streamed(struct router *r, const struct catalog *c, const Sherd__V1__TableDesc *t)
{
    if (t->is_logged || t->rekeyed_at != 0) {
        return true;
    }
    /* Until the upgrade is finished, no table gets the mark. */
    const Sherd__V1__SchemaDesc *schema = catalog_schema_by_id(c, t->schema_id);
    return !version_has(meta_version(r->meta), FEATURE_PENDING_MOVES) && t->view_sql[0] == '\0' &&
           schema != NULL && schema->temp_node == 0 &&
           state_of(r, t->database_id).wanted != LOGGING_OFF;
}

static enum logging_scope scope_of_slots(struct router *r, uint32_t database)
{
    SCOPED_ARENA(a);
    struct records slots = records_list(r, a, "slot/", &sherd__v1__slot_desc__descriptor);
    enum logging_scope scope = LOGGING_OFF;
    for (int i = 0; i < slots.n && scope != LOGGING_ALL; i++) {
        const Sherd__V1__SlotDesc *slot = slots.v[i];
        if (slot->database_id == database && slot->lost_reason[0] == '\0') {
            scope = slot->needs_all_tables ? LOGGING_ALL : LOGGING_PUBLISHED;
        }
    }
    return scope;
}

/* ---- steps: each fails with CONFLICT if the state has changed ---- */

static struct status *put_state(struct switching *x, enum logging_scope wanted,
                                enum logging_scope ready)
{
    SCOPED_ARENA(a);
    SCOPED_CATALOG(catalog, x->router);
    struct slice key = logging_key(a, x->database), db = meta_key_in(a, "db/", x->database, 4);
    uint8_t value[2] = {(uint8_t)wanted, (uint8_t)ready};
    struct change c;
    change_init(&c, a);
    change_compare(&c, key, x->state.revision);
    change_compare(&c, db, catalog_mod_revision(catalog, db)); /* No key outlives its database. */
    change_put(&c, key, slice_make(value, sizeof(value)));
    if (wanted > x->state.wanted) { /* At any version, since another node may know a newer one. */
        change_put(&c, logging_rise_key(a, x->database), slice_str("r"));
    }
    uint64_t revision = 0;
    TRY(meta_commit(x->f, x->router->meta, &c.txn, &revision));
    x->state = (struct logging_state){wanted, ready, revision};
    return NULL;
}

/* Puts the next version of some tables whose flag is wrong. *out_locked: the name of a table that
 * has to be logged and that a schema change holds, or NULL. */
static struct status *switch_some(struct switching *x, struct arena *a, bool *out_more,
                                  const char **out_locked)
{
    SCOPED_CATALOG(catalog, x->router);
    struct table_list all = tables_of(catalog, x->database, a);
    struct change c;
    size_t bytes = 0;
    change_init(&c, a);
    change_compare(&c, logging_key(a, x->database), x->state.revision);
    struct slice db = meta_key_in(a, "db/", x->database, 4); /* It has the publications. */
    change_compare(&c, db, catalog_mod_revision(catalog, db));
    *out_locked = NULL;
    for (int i = 0; i < all.n && bytes < BATCH_BYTES; i++) {
        Sherd__V1__TableDesc next = *all.v[i];
        table_set_logged(x->router, &next, table_needs_logging(catalog, &next, x->state.wanted),
                         x->state.wanted);
        if (next.is_logged == all.v[i]->is_logged) {
            continue;
        }
        if (next.changing_job != 0) {
            *out_locked = next.is_logged ? arena_strdup(a, next.name) : *out_locked;
            continue;
        }
        next.version++;
        struct slice key = meta_key_in(a, "table/", next.id, 4), value = pb_pack_in(&next, a);
        change_compare(&c, key, catalog_mod_revision(catalog, key));
        change_put(&c, key, value);
        bytes += value.len;
    }
    *out_more = bytes > 0;
    return *out_more ? meta_commit(x->f, x->router->meta, &c.txn, NULL) : NULL;
}

static uint64_t time_left_ms(const struct switching *x)
{
    uint64_t now = loop_clock_ns(x->router->loop);
    return now < x->deadline_ns ? (x->deadline_ns - now) / ms_to_ns(1) + 1 : 0;
}

static struct status *switch_tables(struct switching *x)
{
    for (;;) {
        SCOPED_ARENA(a);
        bool has_more = false;
        const char *locked = NULL;
        TRY(switch_some(x, a, &has_more, &locked));
        if (has_more) {
            continue;
        }
        if (locked == NULL || x->state.ready == x->state.wanted) {
            return NULL;
        }
        if (time_left_ms(x) == 0) {
            return status_hint(
                status_sql(UNAVAILABLE, "55P03", "could not obtain lock on relation \"%s\"",
                           locked),
                "A database's first replication slot waits for the open changes of its tables.");
        }
        TRY(fiber_sleep(x->f, ms_to_ns(LOOK_AGAIN_MS)));
        if (state_of(x->router, x->database).revision != x->state.revision) {
            return status_new(CONFLICT, "the replication slots were changed by another session");
        }
    }
}

struct fencing {
    struct router *router;
    struct table_list tables;
    int next;
    struct status *st; /* the first error, after which no further fence begins */
};

static void fence_next(struct fiber *f, void *arg)
{
    struct fencing *x = arg;
    while (x->st == NULL && x->next < x->tables.n) {
        SCOPED_ARENA(a);
        const Sherd__V1__TableDesc *t = x->tables.v[x->next++];
        struct range_caller by = {f, x->router, a, true, 0};
        struct status *st = ranges_fence_table(&by, t, t->version, NULL);
        if (x->st == NULL) {
            x->st = st;
        } else {
            status_free(st);
        }
    }
}

/* Afterwards no transaction can commit what it has written with an older descriptor. */
static struct status *fence_writers(struct switching *x)
{
    SCOPED_ARENA(a);
    SCOPED_CATALOG(catalog, x->router);
    struct table_list all = tables_of(catalog, x->database, a);
    struct fencing fencing = {.router = x->router, .tables.v = all.v};
    uint32_t *ids = ARENA_ARRAY(a, uint32_t, all.n + 1);
    uint32_t *modes = ARENA_ARRAY(a, uint32_t, all.n + 1);
    struct table_users writers = {.but = x->own,
                                  .tables = ids,
                                  .modes = modes,
                                  .only_present = true,
                                  .revision = meta_revision(x->router->meta),
                                  .timeout_ms = time_left_ms(x) + 1};
    for (int i = 0; i < all.n; i++) {
        const Sherd__V1__TableDesc *t = all.v[i];
        if (!t->is_logged || is_in_scope(catalog, t, x->state.ready)) {
            continue;
        }
        ids[writers.ntables] = t->id;
        modes[writers.ntables++] = mode_bit(TABLE_ROW_EXCLUSIVE);
        if (!table_is_partitioned(t)) {
            fencing.tables.v[fencing.tables.n++] = t;
        }
    }
    TRY(writers.ntables > 0 ? table_users_wait(x->f, x->router, &writers, NULL) : NULL);
    struct fan fan;
    fan_init(&fan);
    for (int i = 1; i < fencing.tables.n && i < FENCES_AT_ONCE; i++) {
        fan_spawn(x->f, &fan, FIBER_STACK_SMALL, fence_next, &fencing);
    }
    fence_next(x->f, &fencing);
    fan_wait(x->f, &fan);
    return fencing.st;
}

/* The slots and the state are read from the same revision of the cache. */
static struct status *take_step(struct switching *x, bool *out_done)
{
    enum logging_scope needed = scope_of_slots(x->router, x->database);
    x->state = state_of(x->router, x->database);
    if (needed < x->state.ready) {
        return put_state(x, x->state.wanted, needed);
    }
    if (needed != x->state.wanted) {
        return put_state(x, needed, x->state.ready);
    }
    TRY(x->state.revision != 0 ? switch_tables(x) : NULL);
    if (x->state.ready < needed) {
        TRY(bug_on(BUG_STREAM_NO_FENCE) ? NULL : fence_writers(x));
        TRY(put_state(x, needed, needed));
    }
    *out_done = true;
    return NULL;
}

static bool database_exists(struct router *r, uint32_t database)
{
    SCOPED_CATALOG(catalog, r);
    return catalog_database_by_id(catalog, database) != NULL;
}

struct status *logging_follow_slots(struct fiber *f, struct router *r, uint32_t database,
                                    struct txn *own, uint64_t timeout_ms)
{
    uint64_t patience_ns = ms_to_ns(timeout_ms != 0 ? timeout_ms : PATIENCE_MS);
    struct switching x = {f, r, database, own, loop_clock_ns(r->loop) + patience_ns, {0}};
    for (bool is_done = false; !is_done && database_exists(r, database);) {
        struct status *st = take_step(&x, &is_done);
        bool may_go_on = status_is(st, STATUS_CONFLICT) && strcmp(st->sqlstate, "40P01") != 0;
        if (st != NULL && (!may_go_on || time_left_ms(&x) == 0)) {
            return st;
        }
        TRY(status_consume(st) ? meta_refresh(f, r->meta) : NULL);
    }
    return NULL;
}
