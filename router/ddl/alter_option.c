/*
 * The commands of ALTER TABLE and its kin that change no answer: how rows are to be stored,
 * gathered statistics of, replicated. What they name must be there. And those that are refused, by
 * name.
 */
#include "alter.h"

#include "access.h"
#include "router_internal.h"
#include "system_internal.h"

#define AT(x) PG_QUERY__ALTER_TABLE_TYPE__AT_##x

static struct status *need_column(const Sherd__V1__TableDesc *t, const char *name)
{
    return name == NULL || name[0] == '\0' || find_column(t, name) != NULL ? NULL
                                                                           : no_column(t, name);
}

static struct status *set_storage(struct ddl *d, const Sherd__V1__TableDesc *t,
                                  const PgQuery__AlterTableCmd *c)
{
    TRY(need_column(t, c->name));
    const Sherd__V1__ColumnDesc *col = find_column(t, c->name);
    return type_find(col->type)->len >= 0 && strcmp(node_str(c->def), "plain") != 0
               ? status_new(UNSUPPORTED, "column data type %s can only have storage PLAIN",
                            type_shown(d->a, d->x->env.io, col->type, -1))
               : NULL;
}

/* n_distinct and n_distinct_inherited. */
static struct status *column_options(const Sherd__V1__TableDesc *t, const PgQuery__AlterTableCmd *c)
{
    TRY(need_column(t, c->name));
    for (size_t i = 0; c->def != NULL && i < c->def->list->n_items; i++) {
        const char *name = c->def->list->items[i]->def_elem->defname;
        if (strncmp(name, "n_distinct", 10) != 0) {
            return status_new(INVALID, "unrecognized parameter \"%s\"", name);
        }
    }
    return NULL;
}

static struct status *table_options(struct ddl *d, const PgQuery__AlterTableCmd *c)
{
    const PgQuery__List *l = c->def != NULL ? c->def->list : NULL;
    for (size_t i = 0; l != NULL && i < l->n_items; i++) {
        const char *name = l->items[i]->def_elem->defname;
        if (strcmp(name, "sharding") == 0 || strcmp(name, "shards") == 0 ||
            strcmp(name, "colocate_with") == 0) {
            return status_hint(
                status_new(UNSUPPORTED, "%s of a table that is there cannot be changed", name),
                "Create a new table WITH (%s = ...) and copy the rows.", name);
        }
    }
    return l != NULL ? check_table_options(d, l->n_items, l->items) : NULL;
}

static struct status *no_such(const char *what, const char *name, const char *of,
                              const Sherd__V1__TableDesc *t)
{
    return status_sql(NOT_FOUND, "42704", "%s \"%s\" for %s \"%s\" does not exist", what, name, of,
                      t->name);
}

struct refusal {
    PgQuery__AlterTableType type;
    const char *what, *hint;
};

static const struct refusal refused[] = {
    {AT(AddInherit), "INHERIT", "Tables have no parents."},
    {AT(DropInherit), "NO INHERIT", "Tables have no parents."},
    {AT(AttachPartition), "ATTACH PARTITION", "Tables are sharded by themselves."},
    {AT(DetachPartition), "DETACH PARTITION", "Tables are sharded by themselves."},
    {AT(AddOf), "OF", "There are no composite types."},
    {AT(DropOf), "NOT OF", "There are no composite types."},
    {AT(DisableTrigAll), "DISABLE TRIGGER ALL",
     "Foreign keys are always checked: load parents before their children, or add the keys "
     "afterwards."},
};

struct status *alter_option(struct ddl *d, const Sherd__V1__TableDesc *t,
                            const PgQuery__AlterTableCmd *c)
{
    switch (c->subtype) {
    case AT(SetStatistics):
        return need_column(t, c->name);
    case AT(SetCompression):
        return need_column(t, c->name);
    case AT(SetStorage):
        return set_storage(d, t, c);
    case AT(SetOptions):
    case AT(ResetOptions):
        return column_options(t, c);
    case AT(SetRelOptions):
    case AT(ReplaceRelOptions):
        return table_options(d, c);
    case AT(SetTableSpace):
        return check_tablespace(c->name);
    case AT(SetAccessMethod):
        return check_table_method(c->name);
    case AT(ClusterOn):
        return check_cluster_index(t, c->name);
    case AT(ReplicaIdentity): {
        const PgQuery__ReplicaIdentityStmt *r = c->def->replica_identity_stmt;
        return r->name != NULL && r->name[0] != '\0' ? check_cluster_index(t, r->name) : NULL;
    }
    case AT(ResetRelOptions):
    case AT(DropCluster):
    case AT(SetLogged):
    case AT(SetUnLogged):
    case AT(DropOids):
    case AT(EnableTrigAll): /* there are none */
    case AT(EnableTrigUser):
    case AT(DisableTrigUser):
        return NULL;
    case AT(EnableRowSecurity):
    case AT(DisableRowSecurity):
    case AT(ForceRowSecurity):
    case AT(NoForceRowSecurity):
        return policy_switch(d, t, c->subtype);
    case AT(EnableTrig):
    case AT(EnableAlwaysTrig):
    case AT(EnableReplicaTrig):
    case AT(DisableTrig):
        return no_such("trigger", c->name, "table", t);
    case AT(EnableRule):
    case AT(EnableAlwaysRule):
    case AT(EnableReplicaRule):
    case AT(DisableRule):
        return no_such("rule", c->name, "relation", t);
    default:
        break;
    }
    for (size_t i = 0; i < sizeof(refused) / sizeof(refused[0]); i++) {
        if (refused[i].type == c->subtype) {
            return status_hint(
                status_new(UNSUPPORTED, "ALTER TABLE ... %s is not supported", refused[i].what),
                "%s", refused[i].hint);
        }
    }
    return status_new(UNSUPPORTED, "this form of ALTER TABLE (%d) is not supported",
                      (int)c->subtype);
}

/* Of a view or an index. */
struct status *alter_other_relation(struct ddl *d, const struct relation *r,
                                    const PgQuery__AlterTableCmd *c)
{
    const PgQuery__List *l =
        c->def != NULL && c->def->node_case == PG_QUERY__NODE__NODE_LIST ? c->def->list : NULL;
    switch (c->subtype) {
    case AT(SetRelOptions):
        if (l != NULL && r->sequence == NULL) {
            return r->index != NULL ? check_index_options(d, l->n_items, l->items)
                                    : check_view_options(d, l->n_items, l->items);
        }
        break;
    case AT(ResetRelOptions):
    case AT(SetLogged):
    case AT(SetUnLogged):
        return NULL;
    case AT(SetTableSpace):
        return check_tablespace(c->name);
    case AT(ColumnDefault):
        return status_hint(
            status_new(UNSUPPORTED, "defaults of columns of a view are not supported"),
            "Views are read-only.");
    case AT(SetStatistics):
        return status_hint(status_new(UNSUPPORTED,
                                      "cannot alter statistics on non-expression column of index "
                                      "\"%s\"",
                                      relation_name(r)),
                           "Alter statistics on table column instead.");
    default:
        break;
    }
    return status_detail(status_sql(INVALID, "42809",
                                    "ALTER action cannot be performed on relation \"%s\"",
                                    relation_name(r)),
                         "This operation is not supported for %s.",
                         r->index != NULL      ? "indexes"
                         : r->sequence != NULL ? "sequences"
                                               : "views");
}
