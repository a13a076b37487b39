/*
 * TRUNCATE.
 *
 * The tables are locked as by any schema change, so that nobody adds a row beside it. One with many
 * rows then gets new keys, and a job wipes the old ones once reads in the past no longer reach them:
 * the time is the same whatever is in it. A few rows are deleted, which leaves the table's shards as
 * they are, but not while a node is low on space, because a full one refuses that.
 */
#include "alter.h"
#include "catalog/table_set.h"
#include "catalog/triggers.h"
#include "constraints.h"
#include "ddl/access/access.h"
#include "ddl/partition/inherit.h"
#include "ddl/partition/partition.h"
#include "ddl/publication/publication.h"
#include "ddl/rows.h"
#include "exec/write/reference_changes.h"
#include "exec/write/row_trail.h"
#include "router/router.h"
#include "router_shared.h"
#include "schema/read_only.h"
#include "stats/stats.h"
#include "txn/exempt_reads.h"

#define FEW_ROWS 1000

static void add_family(struct ddl *d, struct table_set *x, const Sherd__V1__TableDesc *t)
{
    table_set_add(x, d->a, t);
    for (size_t i = 0; i < t->n_partitions; i++) {
        add_family(d, x, table_now(d, t->partitions[i]));
    }
}

static bool enforces_key(const Sherd__V1__TableDesc *by, uint32_t to)
{
    bool enforces = false;
    for (size_t i = 0; i < by->n_constraints; i++) {
        enforces |= by->constraints[i]->ref_table_id == to && !by->constraints[i]->not_enforced;
    }
    return enforces;
}

/* Tables that refer to t or to one above it: an error, or with CASCADE emptied too. */
static struct status *add_referrers(struct ddl *d, struct table_set *x,
                                    const Sherd__V1__TableDesc *t, bool cascade)
{
    for (; t != NULL; t = partition_parent(d->catalog, t)) {
        for (size_t k = 0; k < t->n_referenced_by; k++) {
            const Sherd__V1__TableDesc *by = catalog_table_by_id(d->catalog, t->referenced_by[k]);
            if (by == NULL || table_set_has(x, by->id) || (!cascade && !enforces_key(by, t->id))) {
                continue;
            }
            if (!cascade) {
                return status_hint(
                    status_detail(
                        status_sql(
                            INVALID, "0A000",
                            "cannot truncate a table referenced in a foreign key constraint"),
                        "Table \"%s\" references \"%s\".", by->name, t->name),
                    "Truncate table \"%s\" at the same time, or use TRUNCATE ... CASCADE.",
                    by->name);
            }
            TRY(acl_need_on(ddl_actor(d), ACL_TABLE, by->id, RIGHT_TRUNCATE));
            ddl_notice(d, "truncate cascades to table \"%s\"", by->name);
            add_family(d, x, by);
        }
    }
    return NULL;
}

static struct status *restart_identities(struct ddl *d, const struct table_set *x)
{
    for (int i = 0; i < x->count; i++) {
        int n;
        const Sherd__V1__SequenceDesc **q =
            owned_sequences(d->catalog, d->a, x->tables[i]->id, -1, &n);
        for (int k = 0; k < n; k++) {
            TRY(acl_need_owner(ddl_actor(d),
                               acl_of(d->catalog, 0, ACL_SEQUENCE, (uint32_t)q[k]->id)));
            restart_sequence(d, q[k], q[k]->start);
        }
    }
    return ddl_apply(d);
}

/* No other session can use a temporary table. */
static struct status *lock_all(struct ddl *d, struct table_set *x)
{
    for (int i = 0; i < x->count; i++) {
        if (!table_is_temporary(d, x->tables[i])) {
            ddl_compare(d, key_id4(d, "table/", x->tables[i]->id));
        }
    }
    TRY(ddl_apply(d));
    for (int i = 0; i < x->count; i++) {
        x->tables[i] = catalog_table_by_id(d->catalog, x->tables[i]->id);
        if (x->tables[i] == NULL) {
            return status_new(CONFLICT, "the schema was changed by another session");
        }
    }
    return NULL;
}

/* At REPEATABLE READ: rows may have been added between the snapshot and the lock. */
static bool has_old_snapshot(struct ddl *d, const Sherd__V1__TableDesc *t)
{
    return !table_is_temporary(d, t) && !schema_is_new(d->schema, t->id) &&
           schema_has_old_snapshot(d->schema);
}

static struct status *is_worth_renewing(struct ddl *d, const Sherd__V1__TableDesc *t, bool *out)
{
    if (t->changing_job != 0 && !schema_owns(d->schema, t->id)) {
        return schema_wait_for_job(d->f, d->schema, t->changing_job);
    }
    struct txn_options o = {.isolation = TXN_READ_COMMITTED}; /* a guess conflicts with nobody */
    bool is_own = txn_has_written(d->x->txn, t->id);
    struct txn *look = is_own ? d->x->txn : txn_begin_apart(d->router, READ_CHOOSES_METHOD, &o);
    struct arena *a = arena_create(0);
    struct row_copy *rows;
    int n;
    bool is_end = true;
    struct status *st = read_rows(d, a, look, t, t->version, slice_make(NULL, 0), LOCK_NONE,
                                  FEW_ROWS, &rows, &n, &is_end);
    if (!is_own) {
        txn_rollback(d->f, look);
    }
    arena_destroy(a);
    bool avoids_deleting = has_old_snapshot(d, t) || d->router->shared->is_space_low;
    *out = st == NULL && (!is_end || (n > 0 && avoids_deleting));
    return st;
}

/* Gives new keys to those that have many rows. *out_left: the others. */
static struct status *renew_large(struct ddl *d, const struct table_set *x,
                                  struct table_set *out_left)
{
    for (int i = 0; i < x->count; i++) {
        /* Its foreign keys may have followed one before it. */
        const Sherd__V1__TableDesc *t = catalog_table_by_id(d->catalog, x->tables[i]->id);
        bool is_large = false;
        if (t == NULL) {
            return status_new(CONFLICT, "the schema was changed by another session");
        }
        TRY(is_worth_renewing(d, t, &is_large));
        if (is_large) {
            bool is_kept = !table_is_temporary(d, t) && !schema_is_new(d->schema, t->id);
            TRY(renew_table(d, t));
            if (is_kept) {
                schema_keep_wiped(d->schema);
            }
        } else {
            table_set_add(out_left, d->a, t);
        }
    }
    for (int i = 0; i < out_left->count; i++) {
        if (schema_owns(d->schema, out_left->tables[i]->id)) {
            out_left->tables[i] = catalog_table_by_id(d->catalog, out_left->tables[i]->id);
        }
    }
    return NULL;
}

/* A trigger's condition is code of the table's owner, so it gets none of the server's privileges. */
static struct status *fire_of_table(struct ddl *d, const Sherd__V1__TableDesc *t, bool is_before)
{
    struct session *s = d->x->env.session;
    uint32_t owner = OWNER_OF(d->catalog, t);
    SCOPED_ROLE(as_owner);
    if (env_is_servers_statement(&d->x->env) && owner != ddl_hooks(d)->session.login(s)) {
        ddl_switch_to_owner(d, OWNER_OF(d->catalog, t), &as_owner);
    }
    return exec_truncate_triggers(d->f, d->x, t, is_before);
}

/* The triggers are inner statements, which may change the catalog and cannot be undone here. */
static struct status *fire_triggers(struct ddl *d, const struct table_set *x, bool is_before)
{
    for (int i = 0; i < x->count; i++) {
        const Sherd__V1__TableDesc *t = catalog_table_by_id(d->catalog, x->tables[i]->id);
        if (t != NULL && table_has_triggers_for(t, TRIGGER_TRUNCATE)) {
            d->has_rows = true;
            TRY(fire_of_table(d, t, is_before));
            ddl_refresh_catalog(d);
        }
    }
    return NULL;
}

struct status *ddl_truncate(struct ddl *d, const PgQuery__TruncateStmt *s)
{
    d->tag = "TRUNCATE TABLE";
    struct table_set x = {0};
    for (size_t i = 0; i < s->n_relations; i++) {
        const PgQuery__RangeVar *rv = s->relations[i]->range_var;
        const Sherd__V1__TableDesc *t;
        TRY(find_table(d, rv->schemaname, rv->relname, RIGHT_TRUNCATE, false, &t));
        struct status *warning = reference_change_warning(d->catalog, t);
        if (warning != NULL) {
            env_notice(&d->x->env, warning, "WARNING");
        }
        if (!rv->inh && table_is_partitioned(t)) {
            return status_hint(
                status_sql(INVALID, "42809", "cannot truncate only a partitioned table"),
                "Do not specify the ONLY keyword, or use TRUNCATE ONLY on the partitions "
                "directly.");
        }
        int n = 1;
        const Sherd__V1__TableDesc **all = rv->inh ? table_and_below(d->catalog, d->a, t, &n) : &t;
        for (int k = 0; k < n; k++) {
            if (k == 0 || !table_is_of_others(&d->x->env, all[k])) {
                table_set_add(&x, d->a, all[k]);
            }
        }
    }
    for (int i = 0; i < x.count; i++) {
        TRY(add_referrers(d, &x, x.tables[i],
                          s->behavior == PG_QUERY__DROP_BEHAVIOR__DROP_CASCADE));
        TRY(table_check_writable(&d->x->env, x.tables[i]));
        TRY(check_nothing_pending(d, x.tables[i], "TRUNCATE"));
        stats_count(d->router, x.tables[i], PLAN_DELETE,
                    (uint64_t)stats_of(d->router, x.tables[i], d->a).rows);
    }
    struct table_set left = {0};
    TRY(lock_all(d, &x));
    TRY(fire_triggers(d, &x, true));
    for (int i = 0; i < x.count; i++) {
        TRY(row_trail_truncate(d->x->deferred, x.tables[i]->id));
    }
    TRY(renew_large(d, &x, &left));
    /* As a DELETE of all rows does. */
    TRY(ddl_use_tables_in(d, left.tables, left.count, TABLE_ROW_EXCLUSIVE));
    for (int i = 0; i < left.count; i++) {
        d->has_rows = true;
        TRY(delete_all_rows(d, left.tables[i], d->x->txn));
        TRY(has_old_snapshot(d, left.tables[i]) ? check_no_newer_rows(d, left.tables[i]) : NULL);
    }
    TRY(s->restart_seqs ? restart_identities(d, &x) : NULL);
    TRY(logging_note_truncate(d, &x, s));
    return fire_triggers(d, &x, false);
}
