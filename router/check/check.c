/* Decides which tables a call of sherd_check() covers and may read, and checks them in turn. */
#include "check.h"

#include "base/scoped.h"
#include "catalog/acl.h"
#include "catalog/partition.h"
#include "checker.h"

#include <stdlib.h>

struct table_choice {
    const Sherd__V1__TableDesc **v; /* ascending by id, each once */
    int n, cap;
};

/* ---- privileges ---- */

/* Findings show values and tell which rows exist, so the user must be able to read every row. */
static struct status *may_read_directly(const struct plan_env *env, const Sherd__V1__TableDesc *t)
{
    struct actor user = actor_in(env, env->role);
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

static bool is_of_other_session(const struct plan_env *env, const Sherd__V1__TableDesc *t)
{
    const Sherd__V1__SchemaDesc *schema = catalog_schema_by_id(env->catalog, t->schema_id);
    return schema != NULL && schema->temp_node != 0 && schema->id != env->temp_schema;
}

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
    if (is_of_other_session(&x->env, r.table)) {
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
        if (!is_repeated && !table_has_view(t) && !is_of_other_session(&x->env, t)) {
            out->v[out->n++] = t;
        }
    }
    return NULL;
}

/* ---- one table ---- */

/* The check takes no locks, so that it never holds up a schema change. Instead a table is passed
 * over if its descriptor does not describe the snapshot: here if it was changed before the call,
 * and by the shards' fence if it is changed while it is read. */
static struct status *describes_snapshot(const struct checker *c, const Sherd__V1__TableDesc *root)
{
    int n;
    const Sherd__V1__TableDesc **family =
        partition_family(c->x->env.catalog, c->table_arena, root, &n);
    for (int i = 0; i < n; i++) {
        const Sherd__V1__TableDesc *t = family[i];
        bool is_newer = t->changed_at > c->snapshot;
        for (size_t k = 0; k < t->n_indexes; k++) {
            uint64_t from = t->indexes[k]->usable_from;
            is_newer |= from > c->snapshot && from != INDEX_USABLE_BY_MAKER;
        }
        if (is_newer) {
            return status_new(MOVED, "table \"%s\" was changed after the snapshot", t->name);
        }
    }
    return NULL;
}

/* Turns an error that ends only one part of the check into a finding. */
static struct status *report_stop(struct checker *c, const Sherd__V1__TableDesc *t,
                                  const char *object, struct status *st)
{
    struct finding found = {.table = t, .object = object};
    if (status_is(st, STATUS_MOVED)) {
        status_free(st);
        found.problem = PROBLEM_CHANGED;
        found.detail = "The definition of a table was changed after the snapshot of the check.";
        return check_report(c, found);
    }
    if (status_is(st, STATUS_DENIED) || status_is(st, STATUS_CORRUPT)) {
        found.problem = st->code == STATUS_DENIED ? PROBLEM_DENIED : PROBLEM_UNREADABLE;
        found.detail = arena_strdup(c->table_arena, st->message);
        status_free(st);
        return check_report(c, found);
    }
    return st;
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
    TRY(describes_snapshot(c, t));
    TRY(describes_snapshot(c, parent));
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
        TRY(describes_snapshot(c, t));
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
    check_pace_init(&c);
    for (c.tables_count = chosen.n; c.tables_done < chosen.n; c.tables_done++) {
        c.table = chosen.v[c.tables_done];
        TRY(report_stop(&c, c.table, NULL, check_table(&c, &chosen, c.table)));
        check_end_table(&c);
        arena_reset(table_arena);
        arena_reset(row_arena);
    }
    return NULL;
}
