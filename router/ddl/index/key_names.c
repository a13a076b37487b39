/* See key_names.h. */
#include "key_names.h"

#include "analyze/analyze.h"
#include "analyze/expr/row_collation.h"
#include "base/scoped.h"
#include "catalog/acl.h"
#include "catalog/catalog_names.h"
#include "catalog/mentions.h"
#include "catalog/partition.h"
#include "ddl/hooks.h"
#include "ddl/partition/partition.h"
#include "ddl/table/alter.h"
#include "reindex.h"
#include "schema/logging.h"

struct key_lookups {
    struct plan_env env; /* It comes first, because it is the context of database_names. */
    struct buf *ids;
    bool has_missing;
};

static struct status *note_lookup(void *ctx, type_oid type, struct slice name, int64_t *out)
{
    struct key_lookups *x = ctx;
    struct status *st = database_names.find(&x->env, type, name, out);
    if (st == NULL && !type_is_user(type) && *out >= OID_FIRST_OF_USERS) {
        buf_put_u32(x->ids, (uint32_t)*out);
        x->has_missing |= *out == UINT32_MAX;
    }
    return st;
}

/* Lists the objects that the key finds by name, or none if it cannot be computed. */
static void look_up(struct ddl *d, struct catalog *c, const Sherd__V1__TableDesc *t,
                    const char *sql, struct buf *out_ids)
{
    if (strchr(sql, '\'') == NULL) {
        return;
    }
    SCOPED_ARENA(a);
    struct key_lookups x = {.env = d->x->env, .ids = out_ids};
    struct type_names names = database_names;
    struct type_io io = {.names = &names, .names_ctx = &x};
    struct expr *e = NULL;
    names.find = note_lookup;
    x.env.io = &io;
    x.env.catalog = c;
    x.env.avoids_inlining = true;
    struct plan_env as_job = x.env; /* A session would be refused the names of roles. */
    as_job.session = NULL;
    if (status_consume(analyze_table_pattern(d->f, &as_job, t, sql, a, &e)) || x.has_missing) {
        buf_clear(out_ids);
    }
}

/* A table before and after the statement. */
struct table_change {
    struct ddl *d;
    struct catalog *before;
    const Sherd__V1__TableDesc *old, *now;
};

static bool finds_other_objects(const struct table_change *x, const char *old_sql, const char *sql)
{
    SCOPED_BUF(now);
    SCOPED_BUF(then);
    look_up(x->d, x->d->catalog, x->now, sql, &now);
    if (now.len > 0) {
        look_up(x->d, x->before, x->old, old_sql, &then);
    }
    return !slice_eq(buf_slice(&now), buf_slice(&then));
}

static bool is_outdated(const struct table_change *x, const Sherd__V1__IndexDesc *ix)
{
    const Sherd__V1__IndexDesc *old = table_index(x->old, ix->index_id);
    if (old == NULL || ix->primary) { /* The statement has built it, or it has no expression. */
        return false;
    }
    bool is = finds_other_objects(x, old->where_sql, ix->where_sql);
    for (size_t i = 0; !is && i < ix->n_columns && i < old->n_columns; i++) {
        const Sherd__V1__ColumnDesc *c = x->now->columns[ix->columns[i]->ordinal];
        const Sherd__V1__ColumnDesc *was = x->old->columns[old->columns[i]->ordinal];
        is = c->is_virtual && finds_other_objects(x, was->generated_sql, c->generated_sql);
    }
    return is;
}

static struct status *follow_partition_key(const struct table_change *x)
{
    const Sherd__V1__PartitionKey *key = x->now->partition_key;
    bool differs = false;
    for (size_t i = 0; i < key->n_columns; i++) {
        differs |=
            finds_other_objects(x, x->old->partition_key->columns[i]->sql, key->columns[i]->sql);
    }
    if (!differs) {
        return NULL;
    }
    struct ddl *d = x->d;
    struct status *st = NULL;
    SCOPED_ROLE(owner);
    ddl_switch_to_owner(d, OWNER_OF(d->catalog, x->now), &owner);
    for (size_t i = 0; st == NULL && i < x->now->n_partitions; i++) {
        st = partition_validate_rows(d, table_now(d, x->now->partitions[i]));
    }
    if (st != NULL && st->code == STATUS_CONSTRAINT) {
        return status_hint(st,
                           "The partition key of \"%s\" has a name that would mean another object.",
                           x->now->name);
    }
    return st;
}

static struct status *follow_table(struct ddl *d, struct catalog *before, uint32_t id)
{
    struct table_change x = {d, before, catalog_table_by_id(before, id),
                             catalog_table_by_id(d->catalog, id)};
    if (x.old == NULL || x.now == NULL || x.now->database_id != d->x->env.database_id) {
        return NULL;
    }
    if (table_is_partitioned(x.now)) {
        return follow_partition_key(&x);
    }
    for (size_t i = 0; i < x.now->n_indexes; i++) {
        const Sherd__V1__IndexDesc *ix = x.now->indexes[i];
        if (is_outdated(&x, ix)) {
            ddl_notice(d, "rebuilding index \"%s\", because a name in it means another object",
                       ix->name);
            TRY(reindex_table(d, x.now, ix, (struct reindex_options){0}));
            x.now = table_now(d, id);
        }
    }
    return NULL;
}

static bool list_table(void *ids, const Sherd__V1__TableDesc *t)
{
    buf_put_u32(ids, t->id);
    return true;
}

/* Roles belong to the cluster, so their names can be in the keys of any database. */
static bool names_role(const PgQuery__Node *n)
{
    return n->node_case == PG_QUERY__NODE__NODE_CREATE_ROLE_STMT ||
           (n->node_case == PG_QUERY__NODE__NODE_RENAME_STMT &&
            n->rename_stmt->rename_type == PG_QUERY__OBJECT_TYPE__OBJECT_ROLE);
}

struct status *key_names_follow(struct ddl *d, struct catalog *before, const PgQuery__Node *n)
{
    SCOPED_BUF(ids);
    if (d->catalog != before) {
        each_table_mentioning(d->catalog, CATALOG_MENTIONS_BY_NAME, false, list_table, &ids);
    }
    uint32_t own = d->x->env.database_id;
    struct status *st = NULL;
    for (size_t at = 0; at < ids.len && st == NULL; at += sizeof(uint32_t)) {
        const Sherd__V1__TableDesc *t = catalog_table_by_id(d->catalog, get_u32(ids.data + at));
        if (t != NULL) {
            d->x->env.database_id = names_role(n) ? t->database_id : own;
            st = follow_table(d, before, t->id);
        }
    }
    d->x->env.database_id = own;
    return st;
}

/* ---- keys on rows that get a nondeterministic field ---- */

static bool has_new_equality(struct ddl *d, const struct catalog *before,
                             const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix)
{
    bool has = false;
    for (size_t i = 0; i < ix->n_columns && !ix->inverted; i++) {
        type_oid type = t->columns[ix->columns[i]->ordinal]->type;
        const char *was = row_type_equates_by(before, d->a, type);
        const char *is = row_type_equates_by(d->catalog, d->a, type);
        has |= is != NULL && strcmp(is, ix->columns[i]->locale) != 0 &&
               (was == NULL || strcmp(was, is) != 0);
    }
    return has;
}

static struct status *follow_fields(struct ddl *d, const struct catalog *before, uint32_t id)
{
    const Sherd__V1__TableDesc *t = catalog_table_by_id(d->catalog, id);
    for (size_t i = 0; t != NULL && !table_is_partitioned(t) && i < t->n_indexes; i++) {
        const Sherd__V1__IndexDesc *ix = t->indexes[i];
        if (!has_new_equality(d, before, t, ix)) {
            continue;
        }
        if (ix->primary) {
            return status_hint(
                status_new(UNSUPPORTED,
                           "the primary key of \"%s\" would ignore the collation of the new field",
                           t->name),
                "Drop the key, add the field, and add the key again.");
        }
        ddl_notice(d, "rebuilding index \"%s\" for the collation of a field", ix->name);
        TRY(reindex_table(d, t, ix, (struct reindex_options){0}));
        t = table_now(d, id);
    }
    return NULL;
}

struct holders {
    struct ddl *d;
    struct buf *ids;
};

/* id is that of a table or a type. */
static void list_holders(void *ctx, uint32_t id)
{
    const struct holders *x = ctx;
    const Sherd__V1__TableDesc *t = catalog_table_by_id(x->d->catalog, id);
    bool may_equate = t == NULL;
    for (size_t i = 0; !may_equate && i < t->n_columns; i++) {
        may_equate = column_equates_by(x->d->catalog, x->d->a, t->columns[i]) != NULL;
    }
    if (may_equate) {
        each_table_mentioning(x->d->catalog, id, true, list_table, x->ids);
    }
}

struct status *key_fields_follow(struct ddl *d, const struct catalog *before, int mark)
{
    SCOPED_BUF(ids);
    schema_each_changed(d->schema, mark, "table/", list_holders, &(struct holders){d, &ids});
    schema_each_changed(d->schema, mark, "type/", list_holders, &(struct holders){d, &ids});
    for (size_t at = 0; at < ids.len; at += sizeof(uint32_t)) {
        TRY(follow_fields(d, before, get_u32(ids.data + at)));
    }
    return NULL;
}
