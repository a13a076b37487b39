/* See marking.h and router/rules.h. */
#include "marking.h"
#include "router/rules.h"

#include "analyze/rules/stale.h"
#include "base/turn.h"
#include "catalog/names.h"
#include "catalog/partition.h"
#include "catalog/site.h"
#include "catalog/vector_index.h"
#include "ddl/type/collations.h"
#include "jobs/registry.h"
#include "metadata/rule_set.h"
#include "sql/zone/rules.h"

enum {
    /* Statements queue behind the lock, so work that nobody has asked for gives way soon. */
    PATIENCE_MS = 1000,
    OPERATOR_TRIES = 5, /* with a rest of PATIENCE_MS after each, in which the queues run empty */
    SWITCH_TRIES_MAX = 20,
};

#define TAG "ALTER TABLE"

/* ---- what is due ---- */

bool marking_has_begun(const Sherd__V1__TableDesc *t)
{
    struct ruled o;
    for (size_t at = 0; ruled_next(t, &at, &o);) {
        if (ruled_is_marked(o) ||
            (o.kind == RULED_INDEX && o.index->replaces_oid != 0 && !index_is_vector(o.index))) {
            return true;
        }
    }
    return false;
}

/* Only its own session can use a temporary table, so that one has to REINDEX it. */
static bool is_shared(const struct catalog *c, const Sherd__V1__TableDesc *t)
{
    const Sherd__V1__SchemaDesc *schema = catalog_schema_by_id(c, t->schema_id);
    return schema != NULL && schema->temp_node == 0 && !table_has_view(t);
}

/* New values of a generated column may collide with old ones, so its constraints wait for all of them. */
static bool awaits_column(const Sherd__V1__TableDesc *t, struct ruled o)
{
    struct ruled column;
    bool is_key = o.kind == RULED_INDEX && !o.index->primary && index_is_constraining(o.index);
    for (size_t at = 0; is_key && ruled_next(t, &at, &column) && column.kind == RULED_COLUMN;) {
        if (ruled_is_marked(column) && ruled_problem(column) == NULL &&
            column.column->generated_sql[0] != '\0' && index_reads_column(t, o.index, column.id)) {
            return true;
        }
    }
    return false;
}

/* Only a schema change, such as the switch, pays for the search for new uses. */
static bool needs_mark(struct ddl *d, const Sherd__V1__TableDesc *t, struct ruled o)
{
    struct plan_env env = env_of_system(d->router, d->catalog, t->database_id, EXEMPT_SERVER_WORK);
    return !ruled_is_marked(o) &&
           (awaits_column(t, o) || (d->schema != NULL && ruled_has_new_uses(d->catalog, t, o)) ||
            ruled_is_stale(d->f, &env, t, o) || ruled_is_old_primary_key(d->catalog, t, o));
}

static bool needs_marks(struct ddl *d, const Sherd__V1__TableDesc *t)
{
    struct ruled o;
    for (size_t at = 0; ruled_next(t, &at, &o);) {
        if (needs_mark(d, t, o)) {
            return is_shared(d->catalog, t);
        }
    }
    return false;
}

/* ---- changes ---- */

typedef struct status *(*change_fn)(struct ddl *d, const void *arg);

static struct status *in_schema_change(struct fiber *f, struct router *r, uint64_t patience_ms,
                                       change_fn change, const void *arg)
{
    TRY(meta_refresh(f, r->meta));
    SCOPED_CHANGE(d, f, r);
    struct txn *txn = txn_begin(r, &(struct txn_options){.isolation = TXN_READ_COMMITTED});
    d.schema = schema_begin(r, txn, patience_ms);
    d.tag = TAG;
    ddl_refresh_catalog(&d);
    struct status *st = change(&d, arg);
    if (st == NULL) {
        return schema_commit(f, d.schema);
    }
    schema_abort(d.schema);
    txn_rollback(f, txn);
    return st;
}

/* A partition's writers check the keys above it, so those are fenced too. */
static struct status *mark_table(struct ddl *d, const Sherd__V1__TableDesc *t)
{
    Sherd__V1__TableDesc *next = NULL;
    struct ruled o;
    int count = 0;
    const Sherd__V1__TableDesc **family = partition_family(d->catalog, d->a, t, &count);
    TRY(copy_table(d, t, &next));
    for (size_t at = 0; ruled_next(next, &at, &o);) {
        if (ruled_is_marked(o) || needs_mark(d, next, o)) {
            ruled_mark(d->a, o, NULL);
        }
    }
    ddl_put_descriptor(d, &next->base);
    for (int i = 0; i < count; i++) {
        TRY(family[i]->id != t->id ? ddl_touch(d, family[i]) : NULL);
    }
    return ddl_apply(d);
}

static struct status *mark_one(struct ddl *d, const void *table_id)
{
    const Sherd__V1__TableDesc *t = catalog_table_by_id(d->catalog, *(const uint32_t *)table_id);
    return t != NULL ? mark_table(d, t) : NULL;
}

struct status *marking_begin(struct fiber *f, struct router *r, uint32_t table_id)
{
    SCOPED_CHANGE(d, f, r);
    const Sherd__V1__TableDesc *t = catalog_table_by_id(d.catalog, table_id);
    return t != NULL && needs_marks(&d, t)
               ? in_schema_change(f, r, PATIENCE_MS, mark_one, &table_id)
               : NULL;
}

/* Plans that still see the mark are only too careful, so nobody has to be locked out. */
static struct status *end_mark(struct ddl *d, const void *arg)
{
    const struct marking_result *result = arg;
    const Sherd__V1__TableDesc *t = catalog_table_by_id(d->catalog, result->table_id);
    Sherd__V1__TableDesc *next = NULL;
    struct ruled o;
    if (zone_set_id(catalog_zones(d->catalog)) != result->zones_id) {
        return status_new(CONFLICT, "the time zones have changed again");
    }
    TRY(t != NULL ? copy_table(d, t, &next) : NULL);
    if (next == NULL || !ruled_find(next, result->kind, result->id, &o) || !ruled_is_marked(o)) {
        return NULL;
    }
    if (result->is_stale) {
        ruled_mark(d->a, o, result->problem);
    } else {
        TRY(o.kind == RULED_INDEX ? index_renew_rules(d, next, o.index) : NULL);
        TRY(o.kind == RULED_PARTITION_KEY /* See partition_key_is_stale(). */
                ? meta_timestamp(d->f, d->router->meta, &next->indexes[0]->usable_from)
                : NULL);
        ruled_record(d->catalog, d->a, next, o);
    }
    d->locking.mode = TABLE_SHARE_UPDATE_EXCLUSIVE;
    ddl_put_descriptor(d, &next->base);
    return ddl_apply(d);
}

struct status *marking_end(struct fiber *f, struct router *r, struct marking_result result)
{
    return in_schema_change(f, r, PATIENCE_MS, end_mark, &result);
}

/* ---- the switch ---- */

struct zones_wish {
    struct slice packed;
    bool is_automatic;
};

static bool shipped_zones_are_due(const struct catalog *c)
{
    const Sherd__V1__RuleSet *now = catalog_rule_set(c);
    char version[ZONE_VERSION_MAX];
    return now == NULL ||
           (zone_version_is_newer(zone_set_version(zone_set_open(zones_shipped())),
                                  now->zones_version) &&
            !status_consume(zone_set_check(zones_shipped(), catalog_zones(c), version)));
}

static bool is_lock_timeout(const struct status *st)
{
    return st != NULL && strcmp(st->sqlstate, "55P03") == 0;
}

static struct status *mark_for_switch(struct ddl *d, const Sherd__V1__TableDesc *t)
{
    const Sherd__V1__DatabaseDesc *db = catalog_database_by_id(d->catalog, t->database_id);
    const char *name =
        arena_printf(d->a, "table %s in database \"%s\"", qualified(d, t->schema_id, t->name),
                     db != NULL ? db->name : "");
    struct status *st = mark_table(d, t);
    if (!is_lock_timeout(st)) {
        return st;
    }
    status_free(st);
    return status_hint(status_sql(UNAVAILABLE, "55P03",
                                  "could not lock %s, because an open transaction uses it", name),
                       "Find it in pg_stat_activity, and end it.");
}

/* What a statement stores meanwhile records the old zones, and is marked by a later rules_advance().
 * The work on marked objects begins again, since it has followed the old zones. */
static struct status *switch_zones(struct ddl *d, const void *arg)
{
    const struct zones_wish *wish = arg;
    if (wish->is_automatic && !shipped_zones_are_due(d->catalog)) {
        return NULL;
    }
    ddl_compare(d, slice_str(RULE_SET_KEY));
    ddl_put(d, slice_str(RULE_SET_KEY), rule_set_make(d->a, wish->packed));
    TRY(ddl_apply(d));
    struct table_list all = tables_of(d->catalog, 0, d->a);
    for (int i = 0; i < all.n; i++) {
        const Sherd__V1__TableDesc *t = catalog_table_by_id(d->catalog, all.v[i]->id);
        if (t != NULL && (marking_has_begun(t) || needs_marks(d, t))) {
            TRY(mark_for_switch(d, t));
        }
        TRY(turn_share(d->f));
    }
    return NULL;
}

static struct status *run_switch(struct fiber *f, struct router *r, struct zones_wish wish)
{
    TRY(version_need(meta_version(r->meta), FEATURE_RULE_SETS));
    struct status *st = in_schema_change(f, r, PATIENCE_MS, switch_zones, &wish);
    for (int tries = 1; tries < SWITCH_TRIES_MAX && status_is(st, STATUS_CONFLICT); tries++) {
        status_free(st);
        st = in_schema_change(f, r, PATIENCE_MS, switch_zones, &wish);
    }
    TRY(st);
    rules_resume(r);
    return NULL;
}

struct status *rules_switch(struct fiber *f, struct router *r, struct slice packed_zones)
{
    struct zones_wish wish = {.packed = packed_zones};
    struct status *st = run_switch(f, r, wish);
    for (int tries = 1; tries < OPERATOR_TRIES && is_lock_timeout(st); tries++) {
        status_free(st);
        TRY(fiber_sleep(f, ms_to_ns(PATIENCE_MS)));
        st = run_switch(f, r, wish);
    }
    return st;
}

/* ---- without being asked ---- */

static bool may_work(struct router *r)
{
    return site_is_writable(r) && !r->is_closing &&
           version_has(meta_version(r->meta), FEATURE_RULE_SETS);
}

bool rules_switch_is_due(struct router *r)
{
    SCOPED_CATALOG(c, r);
    return may_work(r) && shipped_zones_are_due(c);
}

bool rules_have_work(struct fiber *f, struct router *r)
{
    if (!may_work(r)) {
        return false;
    }
    SCOPED_CHANGE(d, f, r);
    struct table_list all = tables_of(d.catalog, 0, d.a);
    bool has = shipped_zones_are_due(d.catalog);
    for (int i = 0; !has && i < all.n; i++) {
        has = marking_has_begun(all.v[i]) || needs_marks(&d, all.v[i]) ||
              status_consume(turn_share(f));
    }
    return has;
}

void rules_resume(struct router *r)
{
    SCOPED_ARENA(a);
    SCOPED_CATALOG(c, r);
    struct table_list all = tables_of(c, 0, a);
    for (int i = 0; i < all.n; i++) {
        if (marking_has_begun(all.v[i])) {
            registry_need(r, JOB_REBUILD, all.v[i]->id);
        }
    }
}

/* One busy table does not hold up the others. */
static struct status *mark_all(struct fiber *f, struct router *r)
{
    SCOPED_CHANGE(d, f, r);
    struct table_list all = tables_of(d.catalog, 0, d.a);
    struct status *first = NULL;
    for (int i = 0; catalog_rule_set(d.catalog) != NULL && i < all.n && !r->is_closing; i++) {
        if (needs_marks(&d, all.v[i])) {
            struct status *st = marking_begin(f, r, all.v[i]->id);
            registry_need(r, JOB_REBUILD, all.v[i]->id);
            status_free(first != NULL ? st : NULL);
            first = first != NULL ? first : st;
        }
    }
    return first;
}

struct status *rules_advance(struct fiber *f, struct router *r, bool libraries_agree)
{
    if (!may_work(r)) {
        return NULL;
    }
    SCOPED_CATALOG(c, r);
    rules_resume(r);
    if (shipped_zones_are_due(c)) {
        return run_switch(f, r, (struct zones_wish){zones_shipped(), true});
    }
    return libraries_agree ? mark_all(f, r) : NULL;
}

/* ---- for the status ---- */

struct finding_list {
    const struct catalog *catalog;
    struct arena *a;
    struct rules_finding **end;
};

static bool list_marks(void *ctx, const Sherd__V1__TableDesc *t)
{
    struct finding_list *list = ctx;
    struct arena *a = list->a;
    const Sherd__V1__DatabaseDesc *db = catalog_database_by_id(list->catalog, t->database_id);
    struct ruled o;
    for (size_t at = 0; db != NULL && ruled_next(t, &at, &o);) {
        if (!ruled_is_marked(o) || (o.kind == RULED_INDEX && o.index->replaces_oid != 0)) {
            continue;
        }
        const char *name =
            arena_printf(a, "%s.%s", quote_name(a, schema_name(list->catalog, t->schema_id)),
                         quote_name(a, t->name));
        struct rules_finding *x = *list->end = ARENA_NEW(a, struct rules_finding);
        x->database = arena_strdup(a, db->name);
        x->object = ruled_text(a, t, o);
        x->problem = ruled_problem(o) != NULL ? arena_strdup(a, ruled_problem(o)) : NULL;
        x->query = arena_printf(a, "SELECT * FROM sherd_check(%s)", quote_literal(a, name));
        list->end = &x->next;
    }
    return true;
}

struct rules_finding *rules_findings(struct router *r, struct arena *a)
{
    SCOPED_CATALOG(c, r);
    struct rules_finding *first = NULL;
    catalog_each_table(c, list_marks, &(struct finding_list){c, a, &first});
    return first;
}
