/* Decides which tables a call of sherd_check() covers and may read, and checks them in turn. */
#include "check.h"

#include "base/scoped.h"
#include "catalog/acl.h"
#include "catalog/extensions/reference_systems.h"
#include "catalog/inherit.h"
#include "catalog/partition.h"
#include "checker.h"
#include "ddl/copy/branch_spans.h"
#include "router_internal.h"
#include "session/services.h"

#include <stdlib.h>

enum {
    FENCE_WAIT_MS = 5000, /* for the schema change that has fenced a table to end */
    FENCE_LOOK_EACH_MS = 10,
    TRIES_MAX = 8, /* one CREATE INDEX fences a table twice */
};

struct table_choice {
    const Sherd__V1__TableDesc **v; /* ascending by id, each once */
    int n, cap;
};

/* ---- privileges ---- */

/* Findings show values and tell which rows exist, so the user must be able to read every row. */
static struct status *may_read_directly(const struct plan_env *env, const Sherd__V1__TableDesc *t)
{
    struct actor user = env_reader(env);
    if (t->schema_id != env->temp_schema) {
        TRY(acl_need_on(user, ACL_SCHEMA, t->schema_id, RIGHT_USAGE));
    }
    TRY(acl_need(user, acl_of_table(env->catalog, t), RIGHT_SELECT));
    if (acl_has_policies(user, t)) {
        return status_hint(
            status_new(DENIED, "row-level security may hide rows of table \"%s\"", t->name),
            "Run the check as a role to which the table's policies do not apply.");
    }
    return NULL;
}

/* Whoever may read a partitioned table may read the rows of its partitions. */
static struct status *may_read(const struct plan_env *env, const Sherd__V1__TableDesc *t)
{
    for (const Sherd__V1__TableDesc *above = partition_parent(env->catalog, t); above != NULL;
         above = partition_parent(env->catalog, above)) {
        if (!status_consume(may_read_directly(env, above))) {
            return NULL;
        }
    }
    return may_read_directly(env, t);
}

/* ---- the choice of tables ---- */

static struct status *choose_named(struct exec *x, const struct datum *oid,
                                   struct table_choice *chosen)
{
    struct relation r;
    if (oid->is_null) {
        return status_sql(INVALID, "22004", "the table to check must not be null");
    }
    if (!relation_by_oid(x->env.catalog, x->env.database_id, (uint32_t)oid->i, x->arena, &r)) {
        return status_sql(NOT_FOUND, "42P01", "relation with OID %u does not exist",
                          (uint32_t)oid->i);
    }
    if (r.table == NULL || r.index != NULL || table_has_view(r.table)) {
        return status_hint(status_sql(INVALID, "42809",
                                      "\"%s\" is not a stored table or materialized view",
                                      relation_name(&r)),
                           "Name a table. Its indexes are checked with it.");
    }
    if (table_is_of_others(&x->env, r.table)) {
        return status_new(UNSUPPORTED, "cannot access temporary tables of other sessions");
    }
    TRY(may_read(&x->env, r.table));
    int n;
    const Sherd__V1__TableDesc **family = partition_family(x->env.catalog, x->arena, r.table, &n);
    for (int i = 0; i < n; i++) {
        TRY(ARENA_ROOM(x->arena, chosen));
        chosen->v[chosen->n++] = family[i];
    }
    return NULL;
}

static int by_id(const void *x, const void *y)
{
    uint32_t a = (*(const Sherd__V1__TableDesc *const *)x)->id;
    uint32_t b = (*(const Sherd__V1__TableDesc *const *)y)->id;
    return (a > b) - (a < b);
}

static struct status *choose_tables(struct exec *x, const struct datum *oids, int noids,
                                    struct table_choice *out)
{
    struct table_choice chosen = {0};
    if (noids == 0) {
        struct table_list all = tables_of(x->env.catalog, x->env.database_id, x->arena);
        chosen = (struct table_choice){.v = all.v, .n = all.n, .cap = all.n};
    }
    for (int i = 0; i < noids; i++) {
        TRY(choose_named(x, &oids[i], &chosen));
    }
    if (chosen.n > 1) {
        qsort(chosen.v, (size_t)chosen.n, sizeof(*chosen.v), by_id);
    }
    *out = (struct table_choice){.v = chosen.v};
    for (int i = 0; i < chosen.n; i++) {
        const Sherd__V1__TableDesc *t = chosen.v[i];
        bool is_repeated = out->n > 0 && out->v[out->n - 1] == t;
        if (!is_repeated && !table_has_view(t) && !table_is_of_others(&x->env, t)) {
            out->v[out->n++] = t;
        }
    }
    return NULL;
}

/* ---- one table ---- */

/* Whether the table, or one of its partitions, had another definition at the snapshot. */
static bool is_changed(const struct checker *c, const Sherd__V1__TableDesc *root)
{
    int n;
    const Sherd__V1__TableDesc **family =
        partition_family(c->x->env.catalog, c->table_arena, root, &n);
    for (int i = 0; i < n; i++) {
        if (family[i]->changed_at > c->snapshot) {
            return true;
        }
    }
    return false;
}

static struct status *report_changed(struct checker *c, const Sherd__V1__TableDesc *t,
                                     const char *object)
{
    const char *detail = "A table was altered or locked after the check had begun.";
    return check_report(
        c, (struct finding){
               .problem = PROBLEM_CHANGED, .table = t, .object = object, .detail = detail});
}

/* Turns an error that ends only one part of the check into a finding. */
static struct status *report_stop(struct checker *c, const Sherd__V1__TableDesc *t,
                                  const char *object, struct status *st)
{
    if (!status_is(st, STATUS_DENIED) && !status_is(st, STATUS_CORRUPT)) {
        return st;
    }
    struct finding found = {.problem =
                                st->code == STATUS_DENIED ? PROBLEM_DENIED : PROBLEM_UNREADABLE,
                            .table = t,
                            .object = object,
                            .detail = arena_strdup(c->table_arena, st->message)};
    status_free(st);
    return check_report(c, found);
}

static struct status *check_reference(struct checker *c, const Sherd__V1__TableDesc *t,
                                      const Sherd__V1__ConstraintDesc *key)
{
    const Sherd__V1__TableDesc *parent = catalog_table_by_id(c->x->env.catalog, key->ref_table_id);
    if (parent == NULL) {
        return check_report(c, (struct finding){.problem = PROBLEM_DEFINITION,
                                                .table = t,
                                                .object = key->name,
                                                .detail = "The referenced table does not exist."});
    }
    TRY(may_read(&c->x->env, parent));
    if (is_changed(c, t) || is_changed(c, parent)) {
        return report_changed(c, t, key->name);
    }
    return check_foreign_key(c, t, key);
}

/* A partition repeats the foreign keys of its parent, whose check covers all partitions at once. */
static bool is_covered_by_parent(const struct checker *c, const struct table_choice *chosen,
                                 const Sherd__V1__TableDesc *t,
                                 const Sherd__V1__ConstraintDesc *key)
{
    const Sherd__V1__TableDesc *parent = partition_parent(c->x->env.catalog, t);
    return key->parent_oid != 0 && parent != NULL &&
           bsearch(&parent, chosen->v, (size_t)chosen->n, sizeof(*chosen->v), by_id) != NULL &&
           !status_consume(may_read(&c->x->env, parent));
}

static struct status *check_table(struct checker *c, const struct table_choice *chosen,
                                  const Sherd__V1__TableDesc *t)
{
    TRY(may_read(&c->x->env, t));
    if (!table_is_partitioned(t)) {
        if (is_changed(c, t)) {
            return report_changed(c, t, NULL);
        }
        TRY(check_table_bases(c, t));
        TRY(check_table_rows(c, t));
    }
    for (size_t i = 0; i < t->n_constraints; i++) {
        const Sherd__V1__ConstraintDesc *key = t->constraints[i];
        if (key->kind == SHERD__V1__CONSTRAINT_KIND__CONSTRAINT_FOREIGN_KEY && key->validated &&
            !is_covered_by_parent(c, chosen, t, key)) {
            TRY(report_stop(c, t, key->name, check_reference(c, t, key)));
        }
    }
    return NULL;
}

/* ---- beside schema changes ---- */

static void release_catalog(void *catalog)
{
    catalog_unref(catalog);
}

/* Waits until the catalog has a newer version of the table whose shard has refused a read, and
 * makes that the catalog of the check. */
static struct status *follow_fence(struct checker *c, bool *out_followed)
{
    struct plan_env *env = &c->x->env;
    const Sherd__V1__TableDesc *fenced = catalog_table_by_id(env->catalog, c->last_read_id);
    for (int waited_ms = 0; waited_ms < FENCE_WAIT_MS; waited_ms += FENCE_LOOK_EACH_MS) {
        TRY(meta_refresh(c->f, router_meta(env->router)));
        struct catalog *newest = session_catalog(env->session);
        const Sherd__V1__TableDesc *now = catalog_table_by_id(newest, fenced->id);
        if (now == NULL || now->version != fenced->version) {
            arena_on_free(c->x->arena, release_catalog, newest);
            env->catalog = newest;
            *out_followed = true;
            return NULL;
        }
        catalog_unref(newest);
        TRY(fiber_sleep(c->f, ms_to_ns(FENCE_LOOK_EACH_MS)));
    }
    *out_followed = false;
    return NULL;
}

/* The check takes no locks, so that it never holds up a schema change. The shards refuse its reads
 * once a change has fenced the table. If that change was rolled back, or has only added an index,
 * the newer descriptor describes the snapshot too, and the table is read again. */
static struct status *check_table_by_id(struct checker *c, const struct table_choice *chosen,
                                        uint32_t id)
{
    bool is_followed = true;
    for (int tries = 0; is_followed && tries < TRIES_MAX; tries++) {
        const Sherd__V1__TableDesc *t = catalog_table_by_id(c->x->env.catalog, id);
        if (t == NULL) {
            return NULL; /* it has been dropped */
        }
        c->table = t;
        check_restart_table(c);
        struct status *st = report_stop(c, t, NULL, check_table(c, chosen, t));
        if (!status_is(st, STATUS_MOVED)) {
            return st;
        }
        status_free(st);
        TRY(follow_fence(c, &is_followed));
    }
    return report_changed(c, c->table, NULL);
}

struct status *system_fill_check(struct fiber *f, struct exec *x, struct system_rows *rows)
{
    SCOPED_ARENA(table_arena);
    SCOPED_ARENA(row_arena);
    struct checker c = {
        .f = f, .x = x, .out = rows, .table_arena = table_arena, .row_arena = row_arena};
    struct table_choice chosen;
    const struct datum *oids;
    int noids = system_rows_arguments(rows, &oids);
    TRY(choose_tables(x, oids, noids, &chosen));
    TRY(txn_read_timestamp(f, x->txn, &c.snapshot));
    c.branch = bases_sort(branch_of(router_meta(x->env.router), x->arena, x->env.database_id));
    c.eval = reference_eval_ctx(x->arena, &x->env, x->txn);
    if (noids == 0 && actor_is_super(env_reader(&x->env))) {
        TRY(check_catalog(&c));
        arena_reset(table_arena);
    }
    check_pace_init(&c);
    c.tables_count = chosen.n;
    for (int i = 0; i < chosen.n; i++) {
        c.tables_done = i;
        TRY(check_table_by_id(&c, &chosen, chosen.v[i]->id));
        check_end_table(&c);
        arena_reset(table_arena);
        arena_reset(row_arena);
    }
    return NULL;
}
