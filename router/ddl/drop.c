/* DROP of everything. */
#include "ddl/access/access.h"
#include "alter_database.h"
#include "ddl/table/constraints.h"
#include "ddl.h"
#include "ddl/type/row_type.h"
#include "ddl/view/view.h"

#include "catalog/names.h"
#include "catalog/table_set.h"
#include "ddl/type/type.h"
#include "router_internal.h"

#include "base/check.h"
#include "base/log.h"
#include "base/turn.h"
#include "ddl/type/collations.h"
#include "extension.h"
#include "ddl/partition/inherit.h"
#include "ddl/partition/partition.h"

/* Everything of a table in the metadata space: its own keys; not the other tables that refer to it.
 */
void drop_table_keys(struct ddl *d, const Sherd__V1__TableDesc *t)
{
    struct slice key = key_id4(d, "table/", t->id);
    ddl_compare(d, key);
    ddl_delete(d, key);
    comments_forget_table(d, t);
    ddl_delete(d, key_rel_name(d, t->database_id, t->schema_id, t->name));
    if (!table_has_view(t)) {
        schema_wipe_table(d->schema, t);
    }
    for (size_t i = 0; i < t->n_indexes; i++) {
        if (!t->indexes[i]->primary || !t->hidden_primary_key) {
            ddl_delete(d, key_rel_name(d, t->database_id, t->schema_id, t->indexes[i]->name));
        }
    }
    int n;
    const Sherd__V1__SequenceDesc **owned = owned_sequences(d->catalog, d->a, t->id, -1, &n);
    for (int i = 0; i < n; i++) {
        sequence_delete(d, owned[i]);
    }
}

/* As DROP calls them. */
static const char *const kinds[] = {"table", "view", "materialized view"};
static const char *const kind_tags[] = {"DROP TABLE", "DROP VIEW", "DROP MATERIALIZED VIEW"};

static int kind_of(const Sherd__V1__TableDesc *t)
{
    return t->materialized != 0 ? 2 : table_has_view(t);
}

static bool is_dropped(const void *set, uint32_t id)
{
    return table_set_has(set, id);
}

/* Constraints of other tables that refer to a dropped one go with CASCADE, else they are an error.
 */
static struct status *detach_referrers(struct ddl *d, const Sherd__V1__TableDesc *t,
                                       const char *name, const struct table_set *x, bool cascade)
{
    for (size_t i = 0; i < t->n_referenced_by; i++) {
        uint32_t by = t->referenced_by[i];
        const Sherd__V1__TableDesc *other =
            is_dropped(x, by) ? NULL : catalog_table_by_id(d->catalog, by);
        if (other == NULL) {
            continue;
        }
        Sherd__V1__TableDesc *next;
        TRY(copy_table(d, other, &next));
        size_t n = 0;
        for (size_t k = 0; k < next->n_constraints; k++) {
            Sherd__V1__ConstraintDesc *c = next->constraints[k];
            if (c->ref_table_id != t->id) {
                next->constraints[n++] = c;
                continue;
            }
            if (!cascade) {
                return status_hint(
                    status_detail(
                        status_sql(CONSTRAINT, "2BP01",
                                   "cannot drop table %s because other objects depend on it", name),
                        "constraint %s on table %s depends on table %s", c->name, other->name,
                        name),
                    "Use DROP ... CASCADE to drop the dependent objects too.");
            }
            ddl_notice(d, "drop cascades to constraint %s on table %s", c->name, other->name);
        }
        next->n_constraints = n;
        ddl_raise_version(d, next);
        ddl_compare(d, key_id4(d, "table/", by));
        ddl_put(d, key_id4(d, "table/", by), next);
    }
    return NULL;
}

/* Rows of co-located tables lie in this one's buckets: CASCADE is no help, they are tables. */
static struct status *refuse_colocated(struct ddl *d, const Sherd__V1__TableDesc *t,
                                       const struct table_set *x)
{
    const Sherd__V1__TableDesc *other = sharding_dependent(d, t, is_dropped, x);
    return other == NULL
               ? NULL
               : status_hint(
                     status_detail(
                         status_sql(CONSTRAINT, "2BP01",
                                    "cannot drop table %s because other objects depend on it",
                                    t->name),
                         "table %s is co-located with table %s", other->name, t->name),
                     "Drop %s too, in the same statement or before.", other->name);
}

static struct status *detach_referenced(struct ddl *d, const Sherd__V1__TableDesc *t,
                                        const struct table_set *x)
{
    for (size_t i = 0; i < t->n_constraints; i++) {
        uint32_t ref = t->constraints[i]->ref_table_id;
        if (ref != 0 && !is_dropped(x, ref)) {
            TRY(unreference(d, ref, t));
        }
    }
    return NULL;
}

/* `other` rests on t: an error, or with CASCADE it is dropped too. */
static struct status *drop_dependent(struct ddl *d, struct table_set *x,
                                     const Sherd__V1__TableDesc *t,
                                     const Sherd__V1__TableDesc *other, bool cascade)
{
    if (is_dropped(x, other->id)) {
        return NULL;
    }
    if (!cascade) {
        return status_hint(
            status_detail(status_sql(CONSTRAINT, "2BP01",
                                     "cannot drop %s %s because other objects depend on it",
                                     kinds[kind_of(t)], t->name),
                          "%s %s depends on %s %s", kinds[kind_of(other)], other->name,
                          kinds[kind_of(t)], t->name),
            "Use DROP ... CASCADE to drop the dependent objects too.");
    }
    ddl_notice(d, "drop cascades to %s %s", kinds[kind_of(other)], other->name);
    table_set_add(x, d->a, other);
    return NULL;
}

/* Adds the partitions of dropped tables, their heirs and the views that read them (and so on). */
static struct status *drop_readers(struct ddl *d, struct table_set *x, bool cascade)
{
    for (int i = 0; i < x->count; i++) {
        const Sherd__V1__TableDesc **views;
        int n;
        TRY(turn_share(d->f));
        for (size_t k = 0; k < x->tables[i]->n_partitions; k++) {
            table_set_add(x, d->a, table_now(d, x->tables[i]->partitions[k]));
        }
        for (size_t k = 0; k < x->tables[i]->n_heirs; k++) {
            TRY(drop_dependent(d, x, x->tables[i], table_now(d, x->tables[i]->heirs[k]), cascade));
        }
        TRY(views_of(d, x->tables[i], &views, &n));
        for (int k = 0; k < n; k++) {
            TRY(drop_dependent(d, x, x->tables[i], views[k], cascade));
        }
    }
    return NULL;
}

/* A partition goes and its parent stays. Foreign keys to the tables above depend on its rows. */
static struct status *leave_parent(struct ddl *d, const Sherd__V1__TableDesc *t,
                                   const struct table_set *x, bool cascade)
{
    for (const Sherd__V1__TableDesc *above = t;
         (above = partition_parent(d->catalog, above)) != NULL;) {
        TRY(detach_referrers(d, above, t->name, x, cascade));
        TRY(ddl_apply(d));
    }
    return partition_unlist(d, t);
}

/* Frees other tables of them, and adds their own deletion to the change. */
static struct status *drop_set(struct ddl *d, const struct table_set *x, bool cascade)
{
    for (int i = 0; i < x->count; i++) { /* locks them as they were seen */
        ddl_compare(d, key_id4(d, "table/", x->tables[i]->id));
    }
    TRY(ddl_apply(d));
    TRY(row_types_drop(d, x, cascade));
    for (int i = 0; i < x->count; i++) {
        TRY(turn_share(d->f));
        TRY(refuse_colocated(d, x->tables[i], x));
        if (x->tables[i]->parent_id != 0 && !is_dropped(x, x->tables[i]->parent_id)) {
            TRY(leave_parent(d, x->tables[i], x, cascade));
        }
        for (size_t k = 0; k < x->tables[i]->n_inherits; k++) {
            uint32_t parent = x->tables[i]->inherits[k];
            TRY(is_dropped(x, parent) ? NULL : inherit_unlist(d, parent, x->tables[i]->id));
        }
        TRY(detach_referrers(d, x->tables[i], x->tables[i]->name, x, cascade));
        TRY(check_nothing_pending(d, x->tables[i], "DROP TABLE"));
        TRY(detach_referenced(d, x->tables[i], x));
        TRY(ddl_apply(d)); /* one table may be related to several of them */
    }
    for (int i = 0; i < x->count; i++) {
        TRY(turn_share(d->f));
        drop_table_keys(d, x->tables[i]);
    }
    return NULL;
}

static struct status *drop_tables(struct ddl *d, const PgQuery__DropStmt *s, int kind)
{
    bool cascade = s->behavior == PG_QUERY__DROP_BEHAVIOR__DROP_CASCADE;
    struct table_set x = {0};
    for (size_t i = 0; i < s->n_objects; i++) {
        const PgQuery__List *names = s->objects[i]->list;
        const char *name = node_str(names->items[names->n_items - 1]);
        const char *schema = names->n_items > 1 ? node_str(names->items[names->n_items - 2]) : NULL;
        const Sherd__V1__TableDesc *t = find_any_table(d, schema, name);
        if (t != NULL && kind_of(t) != kind) {
            int is = kind_of(t);
            return status_hint(
                status_sql(INVALID, "42809", "\"%s\" is not a %s", name, kinds[kind]),
                "Use %s to remove a %s.", kind_tags[is], kinds[is]);
        }
        struct relation r;
        if (t == NULL && relation_by_name(&d->x->env, schema, name, &r) && r.system == NULL) {
            return status_hint(
                status_sql(INVALID, "42809", "\"%s\" is not a %s", name, kinds[kind]),
                "Use DROP %s to remove %s.", r.index != NULL ? "INDEX" : "SEQUENCE",
                r.index != NULL ? "an index" : "a sequence");
        }
        if (t == NULL) {
            if (!s->missing_ok) {
                return status_sql(NOT_FOUND, "42P01", "%s \"%s\" does not exist", kinds[kind],
                                  name);
            }
            ddl_notice(d, "%s \"%s\" does not exist, skipping", kinds[kind], name);
            continue;
        }
        table_set_add(&x, d->a, t);
    }
    if (x.count == 0) {
        return NULL;
    }
    TRY(drop_readers(d, &x, cascade));
    TRY(drop_set(d, &x, cascade));
    return ddl_apply(d);
}

static struct status *check_index_family(struct ddl *d, const PgQuery__DropStmt *s,
                                         const Sherd__V1__TableDesc *t,
                                         const Sherd__V1__IndexDesc *ix)
{
    const Sherd__V1__IndexDesc *above = parent_index(d->catalog, t, ix->parent_oid);
    if (above != NULL) {
        return status_hint(status_sql(CONSTRAINT, "2BP01",
                                      "cannot drop index %s because index %s requires it", ix->name,
                                      above->name),
                           "You can drop index %s instead.", above->name);
    }
    return s->concurrent && table_is_partitioned(t) && !table_is_temporary(d, t)
               ? status_new(UNSUPPORTED, "cannot drop partitioned index \"%s\" concurrently",
                            ix->name)
               : NULL;
}

static struct status *drop_indexes(struct ddl *d, const PgQuery__DropStmt *s)
{
    for (size_t i = 0; i < s->n_objects; i++) {
        const PgQuery__List *names = s->objects[i]->list;
        const char *name = node_str(names->items[names->n_items - 1]);
        const Sherd__V1__IndexDesc *ix = NULL;
        const Sherd__V1__TableDesc *t = NULL;
        if (names->n_items > 1) {
            const Sherd__V1__SchemaDesc *schema =
                plan_env_find(&d->x->env, slice_str(node_str(names->items[names->n_items - 2])));
            t = schema != NULL ? catalog_index(d->catalog, schema->id, slice_str(name), &ix) : NULL;
        }
        for (int k = 0; names->n_items == 1 && k < d->x->env.search_path_count && t == NULL; k++) {
            t = catalog_index(d->catalog, d->x->env.search_path[k], slice_str(name), &ix);
        }
        if (t == NULL) {
            if (!s->missing_ok) {
                return status_sql(NOT_FOUND, "42704", "index \"%s\" does not exist", name);
            }
            ddl_notice(d, "index \"%s\" does not exist, skipping", name);
            continue;
        }
        TRY(check_index_family(d, s, t, ix));
        if (ix->constraint || ix->primary) {
            return status_hint(
                status_sql(CONSTRAINT, "2BP01",
                           "cannot drop index %s because constraint %s on table %s requires it",
                           name, name, t->name),
                "You can drop constraint %s on table %s instead.", name, t->name);
        }
        bool cascade = s->behavior == PG_QUERY__DROP_BEHAVIOR__DROP_CASCADE;
        TRY(drop_index_users(d, t, ix, arena_printf(d->a, "index %s", name), cascade));
        t = table_now(d, t->id);
        Sherd__V1__TableDesc *next;
        TRY(copy_table(d, t, &next));
        uint32_t id = ix->index_id, table_id = t->id;
        size_t n = 0;
        for (size_t k = 0; k < next->n_indexes; k++) {
            if (next->indexes[k]->index_id != id) {
                next->indexes[n++] = next->indexes[k];
            }
        }
        next->n_indexes = n;
        ddl_raise_version(d, next);
        ddl_compare(d, key_id4(d, "table/", table_id));
        ddl_put(d, key_id4(d, "table/", table_id), next);
        ddl_delete(d, key_rel_name(d, t->database_id, t->schema_id, name));
        comments_forget(d, CLASS_PG_CLASS, ix->oid, 0);
        TRY(ddl_apply(d));
        schema_wipe(d->schema, table_id, id, id + 1);
        TRY(partitions_follow(d, t, cascade ? FOLLOW_CASCADE : FOLLOW_CHANGE));
    }
    return NULL;
}

struct default_search {
    struct ddl *d;
    uint64_t sequence;
    const Sherd__V1__TableDesc *found[64];
    int count;
};

static bool note_user(void *ctx, const Sherd__V1__TableDesc *t)
{
    struct default_search *s = ctx;
    for (size_t i = 0; i < t->n_columns; i++) {
        if (!t->columns[i]->dropped && default_asks(s->d->a, t->columns[i], s->sequence)) {
            s->found[s->count++] = t;
            break;
        }
    }
    return s->count < 64;
}

/* Defaults that call the sequence: an error, or with CASCADE they go with it. */
static struct status *drop_defaults(struct ddl *d, const Sherd__V1__SequenceDesc *q, bool cascade)
{
    struct default_search s = {.d = d, .sequence = q->id};
    catalog_each_table(d->catalog, note_user, &s);
    for (int i = 0; i < s.count; i++) {
        Sherd__V1__TableDesc *t;
        TRY(copy_table(d, s.found[i], &t));
        for (size_t k = 0; k < t->n_columns; k++) {
            Sherd__V1__ColumnDesc *c = t->columns[k];
            if (c->dropped || !default_asks(d->a, c, q->id)) {
                continue;
            }
            if (c->identity != 0) {
                return status_hint(
                    status_sql(CONSTRAINT, "2BP01",
                               "cannot drop sequence %s because column %s of table %s requires it",
                               q->name, c->name, t->name),
                    "You can drop column %s of table %s instead.", c->name, t->name);
            }
            if (!cascade) {
                return status_hint(
                    status_detail(
                        status_sql(CONSTRAINT, "2BP01",
                                   "cannot drop sequence %s because other objects depend on it",
                                   q->name),
                        "default value for column %s of table %s depends on sequence %s", c->name,
                        t->name, q->name),
                    "Use DROP ... CASCADE to drop the dependent objects too.");
            }
            ddl_notice(d, "drop cascades to default value for column %s of table %s", c->name,
                       t->name);
            c->sequence_id = 0;
            c->has_default = false;
            c->default_sql = arena_strdup(d->a, "");
        }
        ddl_raise_version(d, t);
        ddl_compare(d, key_id4(d, "table/", t->id));
        ddl_put(d, key_id4(d, "table/", t->id), t);
        TRY(ddl_apply(d));
    }
    return NULL;
}

static struct status *drop_sequences(struct ddl *d, const PgQuery__DropStmt *s)
{
    for (size_t i = 0; i < s->n_objects; i++) {
        const PgQuery__List *names = s->objects[i]->list;
        const char *name = node_str(names->items[names->n_items - 1]);
        const Sherd__V1__SequenceDesc *q = find_sequence(
            d, names->n_items > 1 ? node_str(names->items[names->n_items - 2]) : NULL, name);
        if (q == NULL) {
            if (!s->missing_ok) {
                return status_sql(NOT_FOUND, "42P01", "sequence \"%s\" does not exist", name);
            }
            ddl_notice(d, "sequence \"%s\" does not exist, skipping", name);
            continue;
        }
        TRY(views_drop_naming(d, (uint32_t)q->id, SOURCE_ITSELF,
                              arena_printf(d->a, "sequence %s", name),
                              s->behavior == PG_QUERY__DROP_BEHAVIOR__DROP_CASCADE));
        TRY(drop_defaults(d, q, s->behavior == PG_QUERY__DROP_BEHAVIOR__DROP_CASCADE));
        ddl_compare(d, key_id8(d, "seq/", q->id));
        sequence_delete(d, q);
    }
    return d->txn.n_deletes > 0 ? ddl_apply(d) : NULL;
}

struct in_schema {
    struct ddl *d;
    uint32_t schema;
    struct table_set set;
    int sequences;
};

static bool note_table(void *ctx, const Sherd__V1__TableDesc *t)
{
    struct in_schema *x = ctx;
    if (t->schema_id == x->schema) {
        table_set_add(&x->set, x->d->a, t);
    }
    return true;
}

static bool count_free_sequence(void *ctx, const Sherd__V1__SequenceDesc *q)
{
    struct in_schema *x = ctx;
    x->sequences += q->schema_id == x->schema && q->owner_table == 0;
    return true;
}

static bool drop_free_sequence(void *ctx, const Sherd__V1__SequenceDesc *q)
{
    struct in_schema *x = ctx;
    if (q->schema_id == x->schema && q->owner_table == 0) {
        sequence_delete(x->d, q);
    }
    return true;
}

/* Adds the deletion of a schema and all in it to the change. */
static struct status *drop_schema_contents(struct ddl *d, const Sherd__V1__SchemaDesc *s,
                                           bool cascade)
{
    /* Nothing new comes into it from here on; what came until now is seen. */
    TRY(schema_lock_schema(d->f, d->schema, s->id, d->tag));
    ddl_refresh_catalog(d);
    struct in_schema *in = ARENA_NEW(d->a, struct in_schema);
    in->d = d;
    in->schema = s->id;
    catalog_each_table(d->catalog, note_table, in);
    catalog_each_sequence(d->catalog, count_free_sequence, in);
    int types = types_in_schema(d, s->id);
    if ((in->set.count > 0 || in->sequences > 0 || types > 0) && !cascade) {
        return status_hint(
            status_detail(status_sql(CONSTRAINT, "2BP01",
                                     "cannot drop schema %s because other objects depend on it",
                                     s->name),
                          "%s depends on schema %s",
                          in->set.count > 0
                              ? arena_printf(d->a, "table %s.%s", s->name, in->set.tables[0]->name)
                          : in->sequences > 0 ? "a sequence"
                                              : "a type",
                          s->name),
            "Use DROP ... CASCADE to drop the dependent objects too.");
    }
    struct buf lines = {0};
    for (int i = 0; i < in->set.count; i++) {
        buf_printf(&lines, "%sdrop cascades to %s %s.%s", i > 0 ? "\n" : "",
                   kinds[kind_of(in->set.tables[i])], s->name, in->set.tables[i]->name);
    }
    if (in->set.count == 1) {
        ddl_notice(d, "%.*s", (int)lines.len, (const char *)lines.data);
    } else if (in->set.count > 1) {
        env_notice(&d->x->env,
                   status_detail(status_sql(INVALID, "00000", "drop cascades to %d other objects",
                                            in->set.count),
                                 "%.*s", (int)lines.len, (const char *)lines.data),
                   "NOTICE");
    }
    buf_deinit(&lines);
    /* Views of other schemas that read these go too. */
    TRY(drop_readers(d, &in->set, true));
    TRY(drop_set(d, &in->set, true));
    if (types > 0) {
        TRY(ddl_apply(d));
        TRY(types_drop_schema(d, s->id));
    }
    catalog_each_sequence(d->catalog, drop_free_sequence, in);
    TRY(extensions_drop_with(d, s->database_id, s, cascade));
    ddl_compare(d, key_id4(d, "schema/", s->id));
    ddl_delete(d, key_id4(d, "schema/", s->id));
    ddl_delete(d, key_schema_name(d, s->database_id, s->name));
    comments_forget(d, CLASS_PG_NAMESPACE, s->id, 0);
    return ddl_apply(d);
}

static struct status *drop_schemas(struct ddl *d, const PgQuery__DropStmt *s)
{
    for (size_t i = 0; i < s->n_objects; i++) {
        const char *name = node_str(s->objects[i]);
        const Sherd__V1__SchemaDesc *schema = plan_env_find(&d->x->env, slice_str(name));
        if (schema == NULL) {
            if (!s->missing_ok) {
                return status_sql(NOT_FOUND, "3F000", "schema \"%s\" does not exist", name);
            }
            ddl_notice(d, "schema \"%s\" does not exist, skipping", name);
            continue;
        }
        TRY(drop_schema_contents(d, schema, s->behavior == PG_QUERY__DROP_BEHAVIOR__DROP_CASCADE));
    }
    return NULL;
}

struct schemas_of {
    uint32_t database;
    struct arena *a;
    const Sherd__V1__SchemaDesc **found;
    size_t count;
};

static bool note_schema(void *ctx, const Sherd__V1__SchemaDesc *s)
{
    struct schemas_of *x = ctx;
    if (s->database_id == x->database) {
        x->found = arena_grow(x->a, x->found, x->count * sizeof(s), (x->count + 1) * sizeof(s));
        x->found[x->count++] = s;
    }
    return true;
}

struct status *ddl_drop_database(struct ddl *d, const PgQuery__DropdbStmt *s)
{
    d->tag = "DROP DATABASE";
    const Sherd__V1__DatabaseDesc *db = catalog_database(d->catalog, slice_str(s->dbname));
    if (db == NULL) {
        if (!s->missing_ok) {
            return status_sql(NOT_FOUND, "3D000", "database \"%s\" does not exist", s->dbname);
        }
        ddl_notice(d, "database \"%s\" does not exist, skipping", s->dbname);
        return NULL;
    }
    if (db->id == d->x->env.database_id) {
        return status_sql(INVALID, "55006", "cannot drop the currently open database");
    }
    if (db->is_template || strcmp(db->name, "template1") == 0) {
        return status_sql(INVALID, "42809", "cannot drop a template database");
    }
    TRY(s->n_options > 0 ? ddl_hooks(d)->session.end_sessions(d->f, d->x->env.session, db->id, d->a)
                         : NULL); /* FORCE is the only one */
    struct schemas_of all = {.database = db->id, .a = d->a};
    catalog_each_schema(d->catalog, note_schema, &all);
    for (size_t i = 0; i < all.count; i++) {
        TRY(drop_schema_contents(d, all.found[i], true));
    }
    TRY(extensions_drop_with(d, db->id, NULL, true));
    ddl_compare(d, key_id4(d, "db/", db->id));
    ddl_delete(d, key_id4(d, "db/", db->id));
    ddl_delete(d, key_db_name(d, db->name));
    comments_forget(d, CLASS_PG_DATABASE, db->id, 0);
    return ddl_apply(d);
}

struct status *ddl_drop(struct ddl *d, const PgQuery__DropStmt *s)
{
    switch (s->remove_type) {
    case PG_QUERY__OBJECT_TYPE__OBJECT_EXTENSION:
        return extension_drop(d, s);
    case PG_QUERY__OBJECT_TYPE__OBJECT_TABLE:
        d->tag = "DROP TABLE";
        return drop_tables(d, s, 0);
    case PG_QUERY__OBJECT_TYPE__OBJECT_VIEW:
        d->tag = "DROP VIEW";
        return drop_tables(d, s, 1);
    case PG_QUERY__OBJECT_TYPE__OBJECT_MATVIEW:
        d->tag = "DROP MATERIALIZED VIEW";
        return drop_tables(d, s, 2);
    case PG_QUERY__OBJECT_TYPE__OBJECT_POLICY:
        return policy_drop(d, s);
    case PG_QUERY__OBJECT_TYPE__OBJECT_INDEX:
        d->tag = "DROP INDEX";
        if (s->concurrent &&
            (s->n_objects > 1 || s->behavior == PG_QUERY__DROP_BEHAVIOR__DROP_CASCADE)) {
            return status_new(UNSUPPORTED, "DROP INDEX CONCURRENTLY does not support %s",
                              s->n_objects > 1 ? "dropping multiple objects" : "CASCADE");
        }
        return drop_indexes(d, s);
    case PG_QUERY__OBJECT_TYPE__OBJECT_SEQUENCE:
        d->tag = "DROP SEQUENCE";
        return drop_sequences(d, s);
    case PG_QUERY__OBJECT_TYPE__OBJECT_SCHEMA:
        d->tag = "DROP SCHEMA";
        return drop_schemas(d, s);
    case PG_QUERY__OBJECT_TYPE__OBJECT_COLLATION:
        return collation_drop(d, s);
    case PG_QUERY__OBJECT_TYPE__OBJECT_TYPE:
    case PG_QUERY__OBJECT_TYPE__OBJECT_DOMAIN:
        return type_drop(d, s);
    default:
        return drop_absent(d, s);
    }
}
