/*
 * LOCK TABLE, and what TRUNCATE shares with it: tables that the transaction uses without a plan.
 *
 * There are two locks on a table here: its users (table_users.h) and the one change that keeps all
 * others out (schema_txn.h). ACCESS SHARE, ROW SHARE and ROW EXCLUSIVE, which go together with each
 * other, make the transaction a user. All stronger modes keep something out that those allow, so
 * they take the other lock: it keeps out all that they promise to, and more, for as long.
 */
#include "ddl/ddl.h"

#include "catalog/inherit.h"
#include "catalog/names.h"
#include "router_internal.h"
#include "schema/table_users.h"

#define MODE_ROW_EXCLUSIVE 3
#define NOWAIT_MS 1

struct status *ddl_use_tables(struct ddl *d, const Sherd__V1__TableDesc *const *tables, int n)
{
    struct plan_dep *deps = ARENA_ARRAY(d->a, struct plan_dep, n + 1);
    struct catalog *now = schema_catalog(d->schema);
    uint64_t job;
    bool is_same = true;
    for (int i = 0; i < n; i++) {
        const Sherd__V1__TableDesc *t = catalog_table_by_id(now, tables[i]->id);
        deps[i] = (struct plan_dep){tables[i]->id, tables[i]->version};
        is_same &= t != NULL && t->version == deps[i].version;
    }
    bool is_blocked = table_users_blockers(d->router, d->x->txn, now, deps, n, false, &job, 1) > 0;
    if (is_same && !is_blocked) {
        table_users_note(d->x->txn, d->schema, now, deps, n);
    }
    catalog_unref(now);
    return is_blocked ? schema_wait_for_job(d->f, d->schema, job)
           : is_same  ? NULL
                      : status_new(CONFLICT, "the schema was changed by another session");
}

/* The tables that a view reads are locked with it. */
static struct status *tables_of_view(struct ddl *d, const Sherd__V1__TableDesc *view,
                                     const Sherd__V1__TableDesc **out, int cap, int *count)
{
    struct parsed *p;
    struct plan *plan = NULL;
    TRY(parse_sql(d->f,
                  slice_str(arena_printf(d->a, "SELECT * FROM %s",
                                         qualified(d, view->schema_id, view->name))),
                  &p));
    struct status *st = plan_statement(d->f, &d->x->env, p, 0, NULL, 0, &plan);
    parsed_free(p);
    TRY(st);
    const struct plan_dep *deps;
    int n = plan_deps(plan, &deps);
    for (int i = 0; i < n && *count < cap; i++) {
        const Sherd__V1__TableDesc *t = catalog_table_by_id(d->catalog, deps[i].id);
        if (t != NULL && t != view) {
            out[(*count)++] = t;
        }
    }
    plan_unref(plan);
    return NULL;
}

static struct status *refuse_relation(struct ddl *d, const PgQuery__RangeVar *rv)
{
    struct relation r;
    bool is_qualified = rv->schemaname != NULL && rv->schemaname[0] != '\0';
    if (!relation_by_name(&d->x->env, is_qualified ? rv->schemaname : NULL, rv->relname, &r)) {
        return status_sql(NOT_FOUND, "42P01", "relation \"%s\" does not exist", rv->relname);
    }
    return r.system != NULL ? NULL
                            : status_detail(status_sql(INVALID, "42809",
                                                       "cannot lock relation \"%s\"", rv->relname),
                                            "This operation is not supported for %s.",
                                            r.index != NULL ? "indexes" : "sequences");
}

static struct status *keep_others_out(struct ddl *d, const Sherd__V1__TableDesc *t, bool nowait)
{
    uint64_t patience = nowait ? schema_set_patience(d->schema, NOWAIT_MS) : 0;
    ddl_compare(d, key_id4(d, "table/", t->id));
    struct status *st = ddl_apply(d);
    if (nowait) {
        schema_set_patience(d->schema, patience);
    }
    if (nowait && st != NULL && strcmp(st->sqlstate, "55P03") == 0) {
        status_free(st);
        return status_sql(UNAVAILABLE, "55P03", "could not obtain lock on relation \"%s\"",
                          t->name);
    }
    return st;
}

/* In a mode that goes together with reading and writing. */
static bool lock_is_shared(const PgQuery__LockStmt *s)
{
    return s->mode <= MODE_ROW_EXCLUSIVE;
}

struct status *ddl_lock(struct ddl *d, const PgQuery__LockStmt *s)
{
    d->tag = "LOCK TABLE";
    if (d->x->is_last) {
        return status_sql(INVALID, "25P01", "LOCK TABLE can only be used in transaction blocks");
    }
    for (size_t i = 0; i < s->n_relations; i++) {
        const PgQuery__RangeVar *rv = s->relations[i]->range_var;
        const Sherd__V1__TableDesc *room[256], **tables = room;
        int n = 1;
        tables[0] = find_any_table(d, rv->schemaname, rv->relname);
        if (tables[0] == NULL) {
            TRY(refuse_relation(d, rv));
            continue; /* a system relation: nobody changes it */
        }
        if (table_has_view(tables[0])) {
            TRY(tables_of_view(d, tables[0], tables, 256, &n));
        } else if (rv->inh) {
            tables = table_and_below(d->catalog, d->a, tables[0], &n);
        }
        if (lock_is_shared(s)) {
            TRY(ddl_use_tables(d, tables, n));
            continue;
        }
        for (int k = 0; k < n; k++) {
            TRY(keep_others_out(d, tables[k], s->nowait));
        }
    }
    return NULL;
}
