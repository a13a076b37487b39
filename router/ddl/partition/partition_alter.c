/* ALTER TABLE in a family of partitions: what would make relatives differ is refused, the rest
 * reaches all tables below the one that is named. */
#include "partition.h"

#include "base/turn.h"
#include "catalog/derived/not_null.h"
#include "ddl/table/constraints.h"
#include "inherit.h"

#define AT(x) PG_QUERY__ALTER_TABLE_TYPE__AT_##x
#define REFUSED(...) status_sql(INVALID, "42P16", __VA_ARGS__)

static bool is_inherited(struct ddl *d, const Sherd__V1__TableDesc *t, const char *constraint)
{
    const Sherd__V1__ConstraintDesc *k = find_constraint(t, constraint);
    for (size_t i = 0; k == NULL && i < t->n_indexes; i++) {
        if (t->indexes[i]->constraint && strcmp(t->indexes[i]->name, constraint) == 0) {
            return parent_index(d->catalog, t, t->indexes[i]->parent_oid) != NULL;
        }
    }
    return k != NULL && parent_constraint(d->catalog, t, k->parent_oid) != NULL;
}

static struct status *check_in_partition(struct ddl *d, const Sherd__V1__TableDesc *t,
                                         const PgQuery__AlterTableCmd *c)
{
    const Sherd__V1__ColumnDesc *above = find_column(table_now(d, t->parent_id), c->name);
    switch (c->subtype) {
    case AT(AddColumn):
        return status_sql(INVALID, "42809", "cannot add column to a partition");
    case AT(DropColumn):
        return above != NULL ? REFUSED("cannot drop inherited column \"%s\"", c->name) : NULL;
    case AT(AlterColumnType):
        return above != NULL ? REFUSED("cannot alter inherited column \"%s\"", c->name) : NULL;
    case AT(DropExpression):
        return above != NULL ? REFUSED("cannot drop generation expression from inherited column")
                             : NULL;
    case AT(AddIdentity):
        return env_postgres_version(&d->x->env) >= 18
                   ? REFUSED("cannot add identity to a column of a partition")
                   : NULL;
    case AT(SetIdentity):
    case AT(DropIdentity): {
        const Sherd__V1__ColumnDesc *own = find_column(t, c->name);
        if (own == NULL || own->identity != 0 || env_postgres_version(&d->x->env) < 17) {
            return NULL;
        }
        return c->subtype == AT(SetIdentity)
                   ? REFUSED("cannot change identity column of a partition")
                   : REFUSED("cannot drop identity from a column of a partition");
    }
    case AT(DropNotNull):
        return column_passes_not_null(above)
                   ? REFUSED("column \"%s\" is marked NOT NULL in parent table", c->name)
                   : NULL;
    case AT(DropConstraint):
        return is_inherited(d, t, c->name)
                   ? REFUSED("cannot drop inherited constraint \"%s\" of relation \"%s\"", c->name,
                             t->name)
                   : NULL;
    case AT(AlterConstraint): {
        const char *name = c->def->constraint->conname;
        return !is_inherited(d, t, name)
                   ? NULL
                   : status_hint(status_sql(INVALID, "55000",
                                            "cannot alter constraint \"%s\" on relation \"%s\"",
                                            name, t->name),
                                 "Alter the constraint of the partitioned table instead.");
    }
    default:
        return NULL;
    }
}

static struct status *without_only(struct status *st)
{
    return status_hint(st, "Do not specify the ONLY keyword.");
}

static struct status *need_not_null_below(struct ddl *d, const Sherd__V1__TableDesc *t,
                                          const char *column)
{
    for (size_t i = 0; i < t->n_partitions; i++) {
        const Sherd__V1__TableDesc *part = table_now(d, t->partitions[i]);
        const Sherd__V1__ColumnDesc *c = find_column(part, column);
        if (c != NULL && !c->not_null) {
            return without_only(status_detail(
                REFUSED("constraint must be added to child tables too"),
                "Column \"%s\" of relation \"%s\" is not already NOT NULL.", column, part->name));
        }
    }
    return NULL;
}

/* ONLY, of a table that has partitions. */
static struct status *check_only(struct ddl *d, const Sherd__V1__TableDesc *t,
                                 const PgQuery__AlterTableCmd *c)
{
    const Sherd__V1__ConstraintDesc *k = find_constraint(t, c->name);
    switch (c->subtype) {
    case AT(DropColumn):
        return without_only(
            REFUSED("cannot drop column from only the partitioned table when partitions exist"));
    case AT(SetNotNull):
        return need_not_null_below(d, t, c->name);
    case AT(ValidateConstraint): /* For a foreign key, PostgreSQL ignores ONLY. */
        return k != NULL && !k->validated && k->ref_table_id == 0 ? refuse_only(c) : NULL;
    case AT(DropNotNull):
    case AT(DropConstraint):
        return c->subtype == AT(DropNotNull) || (k != NULL && k->ref_table_id == 0)
                   ? without_only(REFUSED("cannot remove constraint from only the partitioned "
                                          "table when partitions exist"))
                   : NULL;
    default:
        return refuse_only(c);
    }
}

static struct status *check_new_constraint(struct ddl *d, const Sherd__V1__TableDesc *t,
                                           const PgQuery__Constraint *c, bool is_only)
{
    if (c->indexname[0] != '\0') {
        return status_new(
            UNSUPPORTED,
            "ALTER TABLE / ADD CONSTRAINT USING INDEX is not supported on partitioned tables");
    }
    if (c->pktable != NULL && is_only) {
        return status_sql(INVALID, "42809",
                          "cannot use ONLY for foreign key on partitioned table \"%s\" referencing "
                          "relation \"%s\"",
                          t->name, c->pktable->relname);
    }
    for (size_t i = 0;
         is_only && c->contype == PG_QUERY__CONSTR_TYPE__CONSTR_PRIMARY && i < c->n_keys; i++) {
        TRY(need_not_null_below(d, t, node_str(c->keys[i])));
    }
    return is_only && t->n_partitions > 0 && c->contype == PG_QUERY__CONSTR_TYPE__CONSTR_CHECK
               ? REFUSED("constraint must be added to child tables too")
               : NULL;
}

static struct status *refuse_key_column(struct ddl *d, const Sherd__V1__TableDesc *t,
                                        const PgQuery__AlterTableCmd *c)
{
    const Sherd__V1__ColumnDesc *column = find_column(t, c->name);
    bool is_read = false;
    for (size_t i = 0;
         column != NULL && table_is_partitioned(t) && i < t->partition_key->n_columns && !is_read;
         i++) {
        TRY(reads_column(d, t, t->partition_key->columns[i]->sql, column, &is_read));
    }
    return !is_read ? NULL
                    : REFUSED("cannot %s column \"%s\" because it is part of the partition key of "
                              "relation \"%s\"",
                              c->subtype == AT(DropColumn) ? "drop" : "alter", c->name, t->name);
}

struct status *partition_may_alter(struct ddl *d, const Sherd__V1__TableDesc *t,
                                   const PgQuery__AlterTableCmd *c, bool is_only)
{
    int n;
    const Sherd__V1__TableDesc **all = partition_family(d->catalog, d->a, t, &n);
    TRY(inherit_may_alter(d, t, c, is_only));
    TRY(t->parent_id != 0 ? check_in_partition(d, t, c) : NULL);
    TRY(is_only && t->n_partitions > 0 ? check_only(d, t, c) : NULL);
    bool rewrites = c->subtype == AT(AlterColumnType) || c->subtype == AT(SetExpression);
    for (int i = 0; i < n && (c->subtype == AT(DropColumn) || rewrites); i++) {
        TRY(i > 0 ? check_nothing_pending(d, all[i], "ALTER TABLE") : NULL);
        TRY(refuse_key_column(d, all[i], c));
    }
    return NULL;
}

/* Commands about one column. ADD COLUMN, DROP COLUMN and TYPE go through the family by themselves. */
static struct status *alter_family(struct ddl *d, const Sherd__V1__TableDesc *t,
                                   const PgQuery__AlterTableCmd *c)
{
    int n;
    const Sherd__V1__TableDesc **all = partition_family(d->catalog, d->a, t, &n);

    TRY(partitions_touch(d, t));
    TRY(ddl_apply(d));
    bool is_once = c->subtype == AT(AlterColumnType) || c->subtype == AT(DropColumn) ||
                   find_column(t, c->name) == NULL;
    for (int i = 0; i < (is_once ? 1 : n); i++) {
        TRY(turn_share(d->f));
        TRY(alter_command(d, table_now(d, all[i]->id), c));
    }
    return NULL;
}

/* The partitions use the identity of t, so their plans must be made anew. */
static struct status *alter_identity(struct ddl *d, const Sherd__V1__TableDesc *t,
                                     const PgQuery__AlterTableCmd *c, bool is_only)
{
    bool is_18 = env_postgres_version(&d->x->env) >= 18;
    if (is_18 && is_only) {
        return without_only(REFUSED("cannot %s of only the partitioned table",
                                    c->subtype == AT(AddIdentity)   ? "add identity to a column"
                                    : c->subtype == AT(SetIdentity) ? "change identity column"
                                                                    : "drop identity from a column"));
    }
    TRY(partitions_touch(d, t));
    TRY(ddl_apply(d));
    int n = 0;
    const Sherd__V1__TableDesc **all = partition_family(d->catalog, d->a, table_now(d, t->id), &n);
    for (int i = 0; i < n && is_18 && c->subtype == AT(AddIdentity); i++) {
        TRY(check_may_add_identity(all[i], c->name));
    }
    return alter_command(d, all[0], c);
}

struct status *partition_command(struct ddl *d, const Sherd__V1__TableDesc *t,
                                 const PgQuery__AlterTableCmd *c, bool is_only)
{
    TRY(partition_may_alter(d, t, c, is_only));
    if (!table_is_partitioned(t)) {
        return inherit_command(d, t, c, is_only);
    }

    switch (c->subtype) {
    case AT(ColumnDefault):
    case AT(SetNotNull):
    case AT(SetStorage):
    case AT(SetStatistics):
    case AT(EnableTrigAll):
    case AT(DisableTrigAll):
        return is_only ? alter_command(d, t, c) : alter_family(d, t, c);
    case AT(DropColumn):
    case AT(AlterColumnType):
    case AT(DropNotNull):
    case AT(DropExpression):
        return alter_family(d, t, c);
    case AT(AddIdentity):
    case AT(SetIdentity):
    case AT(DropIdentity):
        return alter_identity(d, t, c, is_only);
    case AT(AddColumn):
        for (size_t i = 0; i < c->def->column_def->n_constraints; i++) {
            const PgQuery__Constraint *k = c->def->column_def->constraints[i]->constraint;
            TRY(k->pktable != NULL ? check_new_constraint(d, t, k, is_only) : NULL);
        }
        TRY(alter_family(d, t, c));
        return partitions_follow(d, t, FOLLOW_CHANGE);
    case AT(AddConstraint):
        TRY(check_new_constraint(d, t, c->def->constraint, is_only));
        TRY(alter_command(d, t, c));
        return partitions_follow(d, t, is_only ? FOLLOW_ONLY : FOLLOW_CHANGE);
    case AT(DropConstraint):
    case AT(AlterConstraint):
    case AT(ValidateConstraint):
        TRY(alter_command(d, t, c));
        return partitions_follow(
            d, t,
            c->behavior == PG_QUERY__DROP_BEHAVIOR__DROP_CASCADE ? FOLLOW_CASCADE : FOLLOW_CHANGE);
    default:
        return alter_command(d, t, c);
    }
}

struct status *partition_may_rename(struct ddl *d, const Sherd__V1__TableDesc *t,
                                    const PgQuery__RenameStmt *s, const char *what,
                                    bool is_inherited)
{
    if (!s->relation->inh && t->n_partitions > 0) {
        return REFUSED("inherited %s \"%s\" must be renamed in child tables too", what, s->subname);
    }
    if (is_inherited) {
        return REFUSED("cannot rename inherited %s \"%s\"", what, s->subname);
    }
    TRY(inherit_may_rename(d, t, s));
    return t->n_partitions > 0 ? partitions_touch(d, t) : NULL;
}
