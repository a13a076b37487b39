/*
 * ALTER TABLE ... ALTER COLUMN ... SET EXPRESSION.
 *
 * The rows of the table, and of its partitions and children, are written anew with the values of the new
 * expression. The constraints on the column are validated when all of them have their new rows.
 */
#include "alter.h"
#include "retype_dependents.h"

#include "analyze/rules/stale.h"
#include "analyze/uses.h"
#include "ddl/literals.h"
#include "ddl/partition/inherit.h"
#include "ddl/partition/partition.h"
#include "ddl/trigger/event_trigger.h"
#include "router_internal.h"

/* Lists the constraints and indexes on the column. Views and other readers stay valid. */
static struct status *find_constraints(struct ddl *d, const Sherd__V1__TableDesc *t,
                                       uint32_t ordinal, struct dependency_list *out)
{
    TRY(dependencies_on(dependencies_in(&d->x->env), d->a,
                        (struct object_ref){OBJECT_COLUMN, t->id, ordinal}, out));
    struct dependency_list all = *out;
    out->v = arena_alloc(d->a, sizeof(*all.v) * (size_t)(all.n + 1));
    out->n = 0;
    for (int i = 0; i < all.n; i++) {
        struct object_ref user = all.v[i].dependent;
        bool is_index = user.class == OBJECT_INDEX || user.class == OBJECT_KEY;
        if (is_index ? user.id == t->id : user.class == OBJECT_CONSTRAINT) {
            out->v[out->n++] = all.v[i];
        }
    }
    return retype_find_checks(d, t, ordinal, out);
}

static struct status *recompute(struct ddl *d, const Sherd__V1__TableDesc *old, const char *column,
                                const char *sql, struct dependency_list *out_users)
{
    Sherd__V1__TableDesc *t;
    TRY(copy_table(d, old, &t));
    Sherd__V1__ColumnDesc *c = find_column(t, column);
    struct new_value value = {.ordinal = c->ordinal};
    c->generated_sql = arena_strdup(d->a, sql);
    c->unicode_text = true;
    c->has_missing = false;
    TRY(literals_fix(d, t, c->type, &c->generated_sql));
    TRY(column_generated_expr(d, t, c, &value.value));
    struct ruled ruled;
    if (ruled_find(t, RULED_COLUMN, c->ordinal, &ruled)) {
        ruled_record(d->catalog, d->a, t, ruled);
    }
    TRY(find_constraints(d, old, c->ordinal, out_users));
    TRY(ddl_events_rewrite(d, old->id, REWRITE_DEFAULT));
    return rewrite_table(d, old, t, &value, 1);
}

static struct status *check_column(struct ddl *d, const Sherd__V1__TableDesc *t, const char *name,
                                   bool is_only)
{
    const Sherd__V1__ColumnDesc *c = find_column(t, name);
    if (c == NULL) {
        return no_column(t, name);
    }
    if (!column_is_generated(c)) {
        return status_sql(INVALID, "55000",
                          "column \"%s\" of relation \"%s\" is not a generated column", name,
                          t->name);
    }
    if (t->parent_id != 0 || column_parents(d->catalog, t, name) > 0 ||
        (is_only && t->n_partitions + t->n_heirs > 0)) {
        return status_hint(
            status_new(UNSUPPORTED,
                       "SET EXPRESSION for a part of a partition or inheritance tree is not "
                       "supported"),
            "Alter the topmost table, without ONLY.");
    }
    return NULL;
}

struct status *alter_set_expression(struct ddl *d, const Sherd__V1__TableDesc *t,
                                    const PgQuery__AlterTableCmd *c, bool is_only)
{
    char *sql;
    int n;
    TRY(check_column(d, t, c->name, is_only));
    TRY(partition_may_alter(d, t, c, is_only));
    TRY(expr_text(d, t->name, c->def, &sql));
    const Sherd__V1__TableDesc **all = table_and_below(d->catalog, d->a, t, &n);
    ddl_compare(d, key_id4(d, "table/", t->id));
    TRY(n > 1 ? partitions_touch(d, t) : NULL);
    TRY(ddl_apply(d));
    struct dependency_list *users = ARENA_ARRAY(d->a, struct dependency_list, n);
    for (int i = 0; i < n; i++) {
        all[i] = table_now(d, all[i]->id);
        TRY(recompute(d, all[i], c->name, sql, &users[i]));
    }
    for (int i = 0; i < n; i++) {
        TRY(retype_validate(d, all[i], &users[i], true));
    }
    return NULL;
}
