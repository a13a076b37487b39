/* pg_class and what hangs on it: attributes, defaults, indexes, constraints, sequences,
 * comments, and the views over them. */
#include "ddl/access/access.h"
#include "ddl/cron_options.h"
#include "ddl/ddl.h"
#include "ddl/table/constraints.h"
#include "metadata/cleared_field.h"
#include "print/print.h"
#include "system_internal.h"
#include "system_stats.h"

#include "analyze/analyze.h"
#include "analyze/parse/parse_tree.h"
#include "base/check.h"
#include "base/scoped.h"
#include "catalog/builtin_ids.h"
#include "catalog/derived/part_oids.h"
#include "catalog/derived/system_row_types.h"
#include "catalog/extensions/extension_ties.h"
#include "catalog/inherit.h"
#include "catalog/opclass.h"
#include "ddl/extension.h"
#include "ddl/partition/partition.h"
#include "ddl/table/statistics.h"
#include "exec/write/exclusion.h"
#include "router/trigger.h"
#include "session/internal.h"
#include "session/routine/triggers.h"
#include "catalog/derived/identity_column.h"
#include "print/default_node.h"

/* ---- pg_namespace ---- */

FILL(pg_namespace)
{
    FILL_UNUSED(f);
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "pg_namespace");
    static const uint32_t system_ids[] = {SCHEMA_OID_PG_CATALOG, SCHEMA_OID_PG_TOAST,
                                          SCHEMA_OID_INFORMATION_SCHEMA};
    for (size_t i = 0; i < sizeof(system_ids) / sizeof(*system_ids); i++) {
        put_oid(&m, system_ids[i]);
        put_text(&m, schema_name(m.c, system_ids[i]));
        put_oid(&m, ROLE_OID_BOOTSTRAP);
        put_acl(&m, ACL_SCHEMA, system_ids[i], 0);
        row_end(&m);
    }
    struct schema_list l = schemas_of(m.c, m.db, m.a);
    for (int i = 0; i < l.n; i++) {
        put_oid(&m, l.v[i]->id);
        put_text(&m, l.v[i]->name);
        put_oid(&m, OWNER_OF(m.c, l.v[i]));
        put_acl(&m, ACL_SCHEMA, l.v[i]->id, 0);
        row_end(&m);
    }
    return NULL;
}

/* ---- pg_class ---- */

struct class_row {
    uint32_t oid, schema, am, owner;
    type_oid type;
    const char *name;
    char kind;
    int natts, checks;
    bool has_index, has_rules, has_triggers;
    const Sherd__V1__TableDesc *options_of, *indexed;
    const Sherd__V1__IndexDesc *index;
    bool is_unlogged;
    bool is_unfilled, is_partition, has_subclass;
    const char *bound;
};

static void put_options(struct row_maker *m, size_t n, char *const *options)
{
    if (n == 0) {
        put_null(m);
    } else {
        put_texts(m, (const char *const *)options, (int)n);
    }
}

/* The descriptor whose sharding is shown for t. */
static const Sherd__V1__TableDesc *sharded_like(const struct exec *x, const Sherd__V1__TableDesc *t)
{
    const struct event_trigger_data *event =
        x->env.session != NULL ? session_event_trigger(x->env.session) : NULL;
    const Sherd__V1__TableDesc *next = event != NULL ? event->resharded : NULL;
    return next != NULL && t != NULL && t->id == next->id ? next : t;
}

/* Returns the number of options. A table that waits for one that has no buckets any more does not name it,
 * because its dump would not load. */
static int put_sharding(struct row_maker *m, const Sherd__V1__TableDesc *t, const char **out)
{
    t = sharded_like(m->x, t);
    const Sherd__V1__TableDesc *host =
        sharded_like(m->x, catalog_table_by_id(m->c, table_host_id(t)));
    bool has_host = host != NULL && host->sharding == SHERD__V1__SHARDING__SHARDING_HASH &&
                    catalog_table_by_id(m->c, table_host_id(host)) == NULL;
    int n = 0;
    if (t->sharding == SHERD__V1__SHARDING__SHARDING_HASH) {
        out[n++] = "sharding=hash";
        out[n++] = arena_printf(m->a, "shards=%u", (has_host ? host : t)->hash_buckets);
    } else if (t->sharding == SHERD__V1__SHARDING__SHARDING_REFERENCE) {
        out[n++] = "sharding=reference";
    }
    if (has_host) {
        out[n++] = arena_printf(m->a, "colocate_with=%s", table_text(&m->x->env, m->a, host));
    }
    return n;
}

static void put_reloptions(struct row_maker *m, const Sherd__V1__TableDesc *t)
{
    const char **v = ARENA_ARRAY(m->a, const char *, 3 + (t != NULL ? t->n_options : 0));
    int n = 0;
    for (size_t i = 0; t != NULL && i < t->n_options; i++) {
        if (!slice_has_prefix(slice_str(t->options[i]), slice_str(CRON_SETTLED_IN "="))) {
            v[n++] = t->options[i];
        }
    }
    if (t != NULL) {
        n += put_sharding(m, t, v + n);
    }
    if (n == 0) {
        put_null(m);
    } else {
        put_texts(m, v, n);
    }
}

static void class_row(struct row_maker *m, const struct class_row *r)
{
    put_oid(m, r->oid);
    put_text(m, r->name);
    put_oid(m, r->schema);
    put_oid(m, r->type);
    put_oid(m, r->options_of != NULL ? r->options_of->of_type : 0);
    put_oid(m, r->owner);
    put_oid(m, r->am);
    put_oid(m, strchr("vcpI", r->kind) != NULL ? 0 : r->oid); /* relfilenode */
    put_oid(m, 0);                                            /* reltablespace: the database's */
    if (r->kind == 'r' && r->oid < OID_FIRST_OF_USERS) {
        put_int(m, 0); /* A catalog stores no rows. Tools would compute bloat from -1 of them. */
        put_float(m, 0);
    } else {
        put_class_size(m, r->index != NULL ? r->indexed : r->options_of, r->index);
    }
    put_int(m, 0); /* relallvisible */
    put_oid(m, 0); /* reltoastrelid */
    put_bool(m, r->has_index);
    put_bool(m, false); /* relisshared */
    const Sherd__V1__SchemaDesc *in = catalog_schema_by_id(m->c, r->schema);
    put_char(m, in != NULL && in->temp_node != 0 ? 't' : r->is_unlogged ? 'u' : 'p');
    put_char(m, r->kind);
    put_int(m, r->natts);
    put_int(m, r->checks);
    put_bool(m, r->has_rules);
    put_bool(m, r->has_triggers); /* psql asks for foreign keys only then */
    put_bool(m, r->has_subclass);
    put_bool(m, r->options_of != NULL && r->options_of->row_security);
    put_bool(m, r->options_of != NULL && r->options_of->force_row_security);
    put_bool(m, !r->is_unfilled); /* relispopulated */
    uint32_t identity = r->options_of != NULL ? r->options_of->replica_identity : 0;
    put_char(m, identity != 0 ? (char)identity : strchr("rmp", r->kind) != NULL ? 'd' : 'n');
    put_bool(m, r->is_partition);
    put_oid(m, 0); /* relrewrite */
    put_int(m, 0); /* relfrozenxid */
    put_int(m, 0); /* relminmxid */
    put_acl(m, r->kind == 'S' ? ACL_SEQUENCE : ACL_TABLE, r->oid, 0);
    if (r->index != NULL) {
        put_options(m, r->index->n_options, r->index->options);
    } else {
        put_reloptions(m, r->options_of);
    }
    put_text(m, r->bound);
    row_end(m);
}

/* With dropped ones. */
static int visible_columns(const Sherd__V1__TableDesc *t)
{
    int n = 0;
    for (size_t i = 0; i < t->n_columns; i++) {
        const Sherd__V1__ColumnDesc *c = t->columns[i];
        n += c->attnum != 0 && (c->dropped || column_is_visible(t, c));
    }
    return n;
}

static bool is_18(const struct row_maker *m)
{
    return env_postgres_version(&m->x->env) >= 18;
}

/* The session that compares two catalogs speaks as PostgreSQL 15, but must tell the kinds apart. */
static bool shows_virtual(const struct row_maker *m)
{
    const struct session *s = m->x->env.session;
    return is_18(m) || (s != NULL && internal_catalog(s) != NULL);
}

static void class_of_table(struct row_maker *m, const Sherd__V1__TableDesc *t, const char *bound)
{
    struct class_row r = {.oid = t->id,
                          .schema = t->schema_id,
                          .bound = bound,
                          .is_unlogged = t->is_unlogged,
                          .is_partition = t->parent_id != 0,
                          .has_subclass = t->n_partitions > 0 || t->n_heirs > 0,
                          .am = table_is_view(t) || table_is_partitioned(t) ? 0 : AM_HEAP,
                          .owner = OWNER_OF(m->c, t),
                          .name = t->name,
                          .kind = t->materialized != 0      ? 'm'
                                  : table_is_view(t)        ? 'v'
                                  : table_is_partitioned(t) ? 'p'
                                                            : 'r',
                          .is_unfilled = t->materialized == 1,
                          .natts = visible_columns(t),
                          .type = type_user(USER_ROW, t->id),
                          .has_rules = table_is_view(t) || t->materialized != 0,
                          .has_triggers = t->n_triggers > 0,
                          .options_of = t};
    for (size_t i = 0; i < t->n_constraints; i++) {
        r.checks += t->constraints[i]->kind == SHERD__V1__CONSTRAINT_KIND__CONSTRAINT_CHECK;
        r.has_triggers |=
            t->constraints[i]->kind == SHERD__V1__CONSTRAINT_KIND__CONSTRAINT_FOREIGN_KEY;
    }
    for (size_t i = 0; i < t->n_columns && !is_18(m); i++) {
        r.checks += not_null_needs_18(t->columns[i]);
    }
    for (const Sherd__V1__TableDesc *to = t; to != NULL; to = partition_parent(m->c, to)) {
        r.has_triggers |= to->n_referenced_by > 0;
    }
    for (size_t i = 0; i < t->n_indexes; i++) {
        r.has_index |= index_is_visible(t, t->indexes[i]);
    }
    class_row(m, &r);
    for (size_t i = 0; i < t->n_indexes; i++) {
        const Sherd__V1__IndexDesc *ix = t->indexes[i];
        if (index_is_visible(t, ix)) {
            struct class_row k = {.oid = ix->oid,
                                  .schema = t->schema_id,
                                  .am = access_method_find(t->indexes[i]->method)->oid,
                                  .owner = r.owner,
                                  .name = ix->name,
                                  .kind = table_is_partitioned(t) ? 'I' : 'i',
                                  .is_partition = ix->parent_oid != 0,
                                  .index = ix,
                                  .indexed = t,
                                  .is_unlogged = t->is_unlogged,
                                  .has_subclass = t->n_partitions > 0,
                                  .natts = (int)(ix->n_columns + ix->n_included)};
            class_row(m, &k);
        }
    }
}

static bool class_of_type(void *ctx, const Sherd__V1__TypeDesc *t)
{
    struct row_maker *m = ctx;
    if (t->database_id == m->db && t->kind == SHERD__V1__TYPE_KIND__TYPE_KIND_COMPOSITE) {
        struct class_row r = {.oid = t->id,
                              .schema = t->schema_id,
                              .owner = OWNER_OF(m->c, t),
                              .type = type_desc_oid(t),
                              .name = t->name,
                              .kind = 'c',
                              .natts = (int)t->n_fields};
        class_row(m, &r);
    }
    return true;
}

FILL(pg_class)
{
    FILL_UNUSED(f);
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "pg_class");
    for (int i = 0; system_table_listed(&x->env, i) != NULL; i++) {
        const struct system_table *t = system_table_listed(&x->env, i);
        if (!is_wanted(&m, t->oid, t->name)) {
            continue;
        }
        struct class_row r = {.oid = t->oid,
                              .schema = system_schema_oid(t),
                              .am = system_table_kind(t) == 'r' ? AM_HEAP : 0,
                              .owner = ROLE_OID_BOOTSTRAP,
                              .name = t->name,
                              .kind = system_table_kind(t),
                              .type = system_row_type(t),
                              .natts = t->ncols};
        class_row(&m, &r);
    }
    struct table_list l = tables_wanted(&m);
    for (int i = 0; i < l.n; i++) {
        const char *bound;
        TRY(partition_bound_text(&x->env, m.a, l.v[i], &bound));
        class_of_table(&m, l.v[i], bound);
    }
    struct sequence_list q = sequences_wanted(&m);
    for (int i = 0; i < q.n; i++) {
        if (!is_wanted(&m, (uint32_t)q.v[i]->id, q.v[i]->name)) {
            continue;
        }
        const Sherd__V1__TableDesc *owner = catalog_table_by_id(m.c, q.v[i]->owner_table);
        struct class_row r = {.oid = (uint32_t)q.v[i]->id,
                              .is_unlogged = owner != NULL && owner->is_unlogged,
                              .schema = q.v[i]->schema_id,
                              .owner = OWNER_OF(m.c, q.v[i]),
                              .name = q.v[i]->name,
                              .kind = 'S',
                              .natts = 3};
        class_row(&m, &r);
    }
    each_type_wanted(&m, class_of_type);
    return NULL;
}

/* ---- pg_attribute ---- */

struct attribute {
    type_oid domain;
    uint32_t relation;
    const char *name;
    type_oid type;
    int32_t typmod;
    int attnum;
    bool not_null, has_default, is_dropped, has_missing, is_inherited;
    char generation;
    int parents; /* that it has the column from; is_inherited: only from them */
    uint32_t statistics, storage, compression; /* as in a ColumnDesc */
    size_t noptions;
    char *const *options;
    uint32_t identity;
    uint32_t collation; /* 0: that of the type */
};

static void attribute_row(struct row_maker *m, const struct attribute *c)
{
    const struct type_info *t = type_find(c->type);
    ASSERT(t != NULL);
    put_oid(m, c->relation);
    put_text(m, c->name);
    put_oid(m, c->is_dropped ? 0 : c->domain != 0 ? c->domain : c->type);
    put_int(m, (int64_t)c->statistics - 1);
    put_int(m, t->len);
    put_int(m, c->attnum);
    put_int(m, t->category == 'A' ? 1 : 0);
    put_int(m, -1); /* attcacheoff */
    put_int(m, c->domain != 0 || c->typmod == TYPMOD_CLEARED ? -1 : c->typmod);
    put_bool(m, t->len > 0 && t->len <= 8);
    put_char(m, t->align);
    put_char(m, c->storage != 0 ? (char)c->storage : type_storage_of(c->type));
    put_char(m, (char)c->compression);
    put_bool(m, c->not_null);
    put_bool(m, c->has_default);
    put_bool(m, c->has_missing);
    put_char(m, c->identity == 1 ? 'a' : c->identity == 2 ? 'd' : '\0');
    put_char(m, c->generation);
    put_bool(m, c->is_dropped);
    put_bool(m, !c->is_inherited);
    put_int(m, c->parents);
    put_oid(m, c->collation != 0 ? c->collation : type_collation(c->type));
    put_acl(m, ACL_COLUMN, (uint32_t)m->v[0].i, (uint32_t)c->attnum);
    put_options(m, c->noptions, c->options);
    put_nulls(m, 2);
    row_end(m);
}

static const char *dropped_name(struct row_maker *m, uint32_t attnum)
{
    return arena_printf(m->a, "........pg.dropped.%u........", attnum);
}

static void attributes_of_table(struct row_maker *m, const Sherd__V1__TableDesc *t)
{
    for (size_t i = 0; i < t->n_columns; i++) {
        const Sherd__V1__ColumnDesc *c = t->columns[i];
        if (c->attnum == 0 || (!c->dropped && !column_is_visible(t, c))) {
            continue;
        }
        bool is_generated = c->generated_sql != NULL && c->generated_sql[0] != '\0';
        int parents = c->dropped ? 0 : t->parent_id != 0 ? 1 : column_parents(m->c, t, c->name);
        struct attribute a = {
            .relation = t->id,
            .name = c->dropped ? dropped_name(m, c->attnum) : c->name,
            .type = c->type,
            .domain = c->domain,
            .typmod = c->typmod,
            .attnum = (int)c->attnum,
            .not_null = not_null_is_flagged(&m->x->env, c),
            .has_default = !c->dropped && ((c->has_default && c->identity == 0) || is_generated),
            .is_dropped = c->dropped,
            .parents = parents,
            .is_inherited = parents > 0 && (t->parent_id != 0 || c->is_only_inherited),
            .generation = !is_generated                                ? '\0'
                          : c->is_declared_virtual && shows_virtual(m) ? 'v'
                                                                       : 's',
            .has_missing = c->has_missing,
            .identity = identity_column(&m->x->env, t, c)->identity,
            .statistics = c->statistics,
            .storage = c->storage,
            .compression = c->compression,
            .noptions = c->n_options,
            .options = c->options,
            .collation = c->collation};
        attribute_row(m, &a);
    }
    for (size_t k = 0; k < t->n_indexes; k++) {
        const Sherd__V1__IndexDesc *ix = index_as_declared(m->a, t->indexes[k]);
        size_t nkeys = ix->n_columns, all = nkeys + ix->n_included;
        for (size_t i = 0; index_is_visible(t, ix) && i < all; i++) {
            bool is_key = i < nkeys;
            const Sherd__V1__ColumnDesc *c =
                t->columns[is_key ? ix->columns[i]->ordinal : ix->included[i - nkeys]];
            struct attribute a = {.relation = ix->oid,
                                  .statistics = c->is_virtual ? c->statistics : 0,
                                  .storage = c->storage,
                                  .name = c->name,
                                  .type = c->type,
                                  .typmod = c->typmod,
                                  .attnum = (int)i + 1,
                                  .collation = is_key && ix->columns[i]->collation != 0
                                                   ? ix->columns[i]->collation
                                                   : c->collation};
            attribute_row(m, &a);
        }
    }
}

static bool attributes_of_type(void *ctx, const Sherd__V1__TypeDesc *t)
{
    struct row_maker *m = ctx;
    for (size_t i = 0; t->database_id == m->db && i < t->n_fields; i++) {
        const Sherd__V1__TypeField *f = t->fields[i];
        struct attribute a = {.relation = t->id,
                              .name = f->dropped ? dropped_name(m, (uint32_t)i + 1) : f->name,
                              .type = f->type,
                              .domain = f->domain,
                              .typmod = f->typmod,
                              .attnum = (int)i + 1,
                              .is_dropped = f->dropped};
        attribute_row(m, &a);
    }
    return true;
}

FILL(pg_attribute)
{
    FILL_UNUSED(f);
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "pg_attribute");
    for (int i = 0; system_table_listed(&x->env, i) != NULL; i++) {
        const struct system_table *t = system_table_listed(&x->env, i);
        for (int k = 0; is_wanted(&m, t->oid, t->name) && k < t->ncols; k++) {
            struct attribute a = {.relation = t->oid,
                                  .name = t->cols[k].name,
                                  .type = t->cols[k].type,
                                  .typmod = -1,
                                  .attnum = k + 1};
            attribute_row(&m, &a);
        }
    }
    struct table_list l = tables_wanted(&m);
    for (int i = 0; i < l.n; i++) {
        attributes_of_table(&m, l.v[i]);
    }
    struct sequence_list q = sequences_wanted(&m);
    for (int i = 0; i < q.n; i++) {
        static const struct system_column cols[] = {
            {"last_value", TYPE_INT8}, {"log_cnt", TYPE_INT8}, {"is_called", TYPE_BOOL}};
        for (int k = 0; is_wanted(&m, (uint32_t)q.v[i]->id, q.v[i]->name) && k < 3; k++) {
            struct attribute a = {.relation = (uint32_t)q.v[i]->id,
                                  .name = cols[k].name,
                                  .type = cols[k].type,
                                  .typmod = -1,
                                  .attnum = k + 1,
                                  .not_null = true};
            attribute_row(&m, &a);
        }
    }
    each_type_wanted(&m, attributes_of_type);
    return NULL;
}

FILL(pg_attrdef)
{
    enum { COLUMN_ADBIN = 3 };
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "pg_attrdef");
    struct table_list l = tables_wanted(&m);
    for (int i = 0; i < l.n; i++) {
        const Sherd__V1__TableDesc *t = l.v[i];
        for (size_t k = 0; k < t->n_columns; k++) {
            const Sherd__V1__ColumnDesc *c = t->columns[k];
            if (column_is_visible(t, c) &&
                (c->generated_sql[0] != '\0' || (c->has_default && c->identity == 0))) {
                const char *text = NULL;
                if (system_rows_keep(rows, COLUMN_ADBIN)) {
                    TRY(default_node_name(f, &x->env, t, c, &text));
                    text = arena_printf(m.a, "{%s %s}", text,
                                        node_tree(m.a, NODE_DEFAULT, c->ordinal, t->id));
                }
                put_oid(&m, attrdef_oid(t, t->columns[k]));
                put_oid(&m, t->id);
                put_int(&m, t->columns[k]->attnum);
                put_text(&m, text);
                row_end(&m);
            }
        }
    }
    return NULL;
}

/* ---- pg_index ---- */

static void index_row(struct row_maker *m, const Sherd__V1__TableDesc *t,
                      const Sherd__V1__IndexDesc *ix)
{
    bool has_exprs = false;
    int n = (int)ix->n_columns, all = n + (int)ix->n_included;
    int64_t *keys = ARENA_ARRAY(m->a, int64_t, all + 1),
            *options = ARENA_ARRAY(m->a, int64_t, n + 1);
    int64_t *classes = ARENA_ARRAY(m->a, int64_t, n + 1),
            *collations = ARENA_ARRAY(m->a, int64_t, n + 1);
    for (int i = 0; i < n; i++) {
        const Sherd__V1__IndexColumn *c = ix->columns[i];
        keys[i] = t->columns[c->ordinal]->attnum; /* 0: an expression */
        has_exprs |= t->columns[c->ordinal]->is_virtual;
        options[i] = (c->desc ? 1 : 0) | (c->nulls_first ? 2 : 0);
        classes[i] = index_opclass_oid(t, ix, (size_t)i);
        collations[i] =
            c->collation != 0 ? c->collation : column_collation_in_use(t->columns[c->ordinal]);
    }
    for (int i = n; i < all; i++) {
        keys[i] = t->columns[ix->included[i - n]]->attnum;
    }
    bool is_public = ix->state == SHERD__V1__INDEX_STATE__INDEX_PUBLIC;
    put_oid(m, ix->oid);
    put_oid(m, t->id);
    put_int(m, all);
    put_int(m, n);
    put_bool(m, index_is_unique(ix));
    put_bool(m, ix->nulls_not_distinct);
    put_bool(m, index_is_primary(ix));
    put_bool(m, index_is_exclusion(ix));
    put_bool(m, ix->deferral == SHERD__V1__DEFERRAL__DEFERRAL_NEVER); /* indimmediate */
    put_bool(m, ix->is_clustered);
    put_bool(m, is_public && !ix->is_incomplete && ix->replaces_oid == 0);
    put_bool(m, false); /* indcheckxmin */
    put_bool(m, ix->state != SHERD__V1__INDEX_STATE__INDEX_DELETE_ONLY);
    put_bool(m, true); /* indislive */
    put_bool(m, ix->is_replica_identity);
    put_ints(m, keys, all);
    put_ints(m, collations, n);
    put_ints(m, classes, n);
    put_ints(m, options, n);
    put_text(m, has_exprs ? node_tree(m->a, NODE_KEYS, ix->index_id, t->id) : NULL);
    put_text(m, ix->where_sql[0] != '\0' ? node_tree(m->a, NODE_PREDICATE, ix->index_id, t->id)
                                         : NULL);
    row_end(m);
}

FILL(pg_index)
{
    FILL_UNUSED(f);
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "pg_index");
    struct table_list l = tables_wanted(&m);
    for (int i = 0; i < l.n; i++) {
        for (size_t k = 0; k < l.v[i]->n_indexes; k++) {
            if (index_is_visible(l.v[i], l.v[i]->indexes[k])) {
                index_row(&m, l.v[i], index_as_declared(m.a, l.v[i]->indexes[k]));
            }
        }
    }
    return NULL;
}

/* ---- pg_constraint ---- */

struct constraint_row {
    uint32_t oid, index, ref_table, parent;
    int heir_of; /* so many parents have the check */
    bool no_inherit, is_only_inherited;
    const char *name, *check;
    char type, on_update, on_delete;
    Sherd__V1__Deferral deferral;
    bool is_validated, is_full, not_enforced, has_period;
    const uint32_t *ordinals, *ref_ordinals;
    const uint32_t *set_ordinals; /* SET NULL (...) */
    size_t n, nref, nset;
};

#define WHOLE_ROW UINT32_MAX /* in place of an ordinal */

static void put_attnums(struct row_maker *m, const Sherd__V1__TableDesc *t,
                        const uint32_t *ordinals, size_t n)
{
    if (n == 0 || t == NULL) {
        put_null(m);
        return;
    }
    int64_t *v = ARENA_ARRAY(m->a, int64_t, n);
    for (size_t i = 0; i < n; i++) {
        v[i] = ordinals[i] != WHOLE_ROW ? t->columns[ordinals[i]]->attnum : 0;
    }
    put_ints(m, v, (int)n);
}

static void constraint_row(struct row_maker *m, const Sherd__V1__TableDesc *t,
                           const struct constraint_row *r)
{
    bool is_foreign = r->type == 'f';
    put_oid(m, r->oid);
    put_text(m, r->name);
    put_oid(m, t->schema_id);
    put_char(m, r->type);
    put_bool(m, r->deferral != SHERD__V1__DEFERRAL__DEFERRAL_NEVER);
    put_bool(m, r->deferral == SHERD__V1__DEFERRAL__DEFERRAL_DEFERRED);
    put_bool(m, r->is_validated);
    put_oid(m, t->id);
    put_oid(m, 0); /* contypid */
    put_oid(m, r->index);
    put_oid(m, r->type != 'c' ? r->parent : 0);
    put_oid(m, r->ref_table);
    put_char(m, is_foreign ? r->on_update : ' ');
    put_char(m, is_foreign ? r->on_delete : ' ');
    put_char(m, !is_foreign ? ' ' : r->is_full ? 'f' : 's');
    put_bool(m, r->parent == 0 && !r->is_only_inherited); /* conislocal */
    put_int(m, r->parent != 0 ? 1 : r->heir_of);
    put_bool(m, r->type == 'c' || r->type == 'n'
                    ? r->no_inherit
                    : r->parent == 0 && !(is_foreign && table_is_partitioned(t)));
    put_attnums(m, t, r->ordinals, r->n);
    put_attnums(m, is_foreign ? catalog_table_by_id(m->c, r->ref_table) : NULL, r->ref_ordinals,
                r->nref);
    put_nulls(m, 3); /* operators of foreign keys */
    put_attnums(m, t, r->set_ordinals, r->nset);
    put_null(m); /* operators of exclusions */
    put_text(m, r->check);
    if (r->not_enforced) {
        system_row_set(m->out, "conenforced", datum_bool(false));
    }
    if (r->has_period) {
        system_row_set(m->out, "conperiod", datum_bool(true));
    }
    row_end(m);
}

static char action_char(uint32_t action)
{
    return action == 0 ? 'a' : (char)action;
}

struct check_columns {
    const Sherd__V1__TableDesc *table;
    uint32_t *ordinals;
    size_t n;
};

static struct status *see_check_column(ProtobufCMessage *m, void *ctx)
{
    struct check_columns *x = ctx;
    if (m->descriptor != &pg_query__column_ref__descriptor) {
        return NULL;
    }
    const PgQuery__ColumnRef *ref = (const PgQuery__ColumnRef *)m;
    const char *name = name_last(ref->fields, ref->n_fields);
    const Sherd__V1__ColumnDesc *c = table_column(x->table, name);
    uint32_t ordinal = c != NULL ? c->ordinal : WHOLE_ROW;
    bool is_new = c != NULL ? column_is_visible(x->table, c) : strcmp(name, "tableoid") != 0;
    for (size_t i = 0; i < x->n; i++) {
        is_new &= x->ordinals[i] != ordinal;
    }
    if (is_new) {
        x->ordinals[x->n++] = ordinal;
    }
    return NULL;
}

/* The columns of a check, in the order in which it names them; none if it cannot be parsed. */
static size_t check_columns(struct row_maker *m, const Sherd__V1__TableDesc *t, const char *sql,
                            uint32_t *out)
{
    struct check_columns x = {t, out, 0};
    struct parsed *p = NULL;
    if (status_consume(parse_sql(fiber_current(), slice_str(arena_printf(m->a, "SELECT %s", sql)), &p))) {
        return 0;
    }
    struct status *st = tree_each((ProtobufCMessage *)(uintptr_t)parsed_node(p, 0), see_check_column, &x);
    parsed_free(p);
    return status_consume(st) ? 0 : x.n;
}

/* Before 18, pg_dump would write a key WITHOUT OVERLAPS as a plain one. For an exclusion constraint it asks for the text. */
static char key_type(const struct row_maker *m, const Sherd__V1__IndexDesc *ix)
{
    if (index_is_exclusion(ix) && !(ix->without_overlaps && is_18(m))) {
        return 'x';
    }
    return index_is_primary(ix) ? 'p' : 'u';
}

static void not_nulls_of_table(struct row_maker *m, const Sherd__V1__TableDesc *t)
{
    const char **names = NULL;
    for (size_t i = 0; i < t->n_columns; i++) {
        const Sherd__V1__ColumnDesc *c = t->columns[i];
        if (!not_null_is_listed(&m->x->env, c) || table_is_hidden(t, c)) {
            continue;
        }
        names = names != NULL ? names : not_null_names(m->a, t);
        uint32_t oid = not_null_oid(t->id, c->attnum);
        int parents = not_null_parents(m->c, t, c->name);
        constraint_row(m, t,
                       &(struct constraint_row){
                           .oid = oid,
                           .name = names[i],
                           .type = is_18(m) ? 'n' : 'c',
                           .check = is_18(m) ? NULL : node_tree(m->a, NODE_CHECK, oid, t->id),
                           .is_validated = c->not_null,
                           .no_inherit = c->not_null_no_inherit,
                           .heir_of = parents,
                           .is_only_inherited = parents > 0 && !c->not_null_is_local,
                           .ordinals = &c->ordinal,
                           .n = 1});
    }
}

static void constraints_of_table(struct row_maker *m, const Sherd__V1__TableDesc *t)
{
    not_nulls_of_table(m, t);
    for (size_t i = 0; i < t->n_indexes; i++) {
        const Sherd__V1__IndexDesc *ix = index_as_declared(m->a, t->indexes[i]);
        if (!index_is_visible(t, ix) || !(ix->primary || ix->constraint)) {
            continue;
        }
        uint32_t *ordinals = ARENA_ARRAY(m->a, uint32_t, ix->n_columns + 1);
        for (size_t k = 0; k < ix->n_columns; k++) {
            ordinals[k] = ix->columns[k]->ordinal;
        }
        struct constraint_row r = {.oid = part_oid(ix->oid),
                                   .index = ix->oid,
                                   .parent = part_oid(ix->parent_oid),
                                   .name = ix->name,
                                   .type = key_type(m, ix),
                                   .has_period = ix->without_overlaps,
                                   .deferral = ix->deferral,
                                   .is_validated = true,
                                   .ordinals = ordinals,
                                   .n = ix->n_columns};
        constraint_row(m, t, &r);
    }
    for (size_t i = 0; i < t->n_constraints; i++) {
        const Sherd__V1__ConstraintDesc *k = t->constraints[i];
        struct constraint_row r = {.oid = k->oid,
                                   .name = k->name,
                                   .is_validated = k->validated,
                                   .not_enforced = k->not_enforced,
                                   .parent = k->parent_oid,
                                   .no_inherit = k->no_inherit};
        if (k->kind == SHERD__V1__CONSTRAINT_KIND__CONSTRAINT_CHECK) {
            uint32_t *ordinals = ARENA_ARRAY(m->a, uint32_t, t->n_columns + 1);
            r.type = 'c';
            r.heir_of = check_parents(m->c, t, k->name);
            r.is_only_inherited = k->is_only_inherited;
            r.check = node_tree(m->a, NODE_CHECK, k->oid, t->id);
            r.n = check_columns(m, t, k->check_sql, ordinals);
            r.ordinals = ordinals;
        } else {
            const Sherd__V1__TableDesc *ref = catalog_table_by_id(m->c, k->ref_table_id);
            for (size_t j = 0; ref != NULL && j < ref->n_indexes; j++) {
                if (ref->indexes[j]->index_id == k->ref_index_id) {
                    r.index = ref->indexes[j]->oid;
                }
            }
            r.type = 'f';
            r.ref_table = k->ref_table_id;
            r.on_update = action_char(k->on_update);
            r.on_delete = action_char(k->on_delete);
            r.ordinals = k->ordinals;
            r.n = k->n_ordinals;
            r.ref_ordinals = k->ref_ordinals;
            r.nref = k->n_ref_ordinals;
            r.is_full = k->match_full;
            r.deferral = k->deferral;
            r.set_ordinals = k->set_ordinals;
            r.nset = k->n_set_ordinals;
        }
        constraint_row(m, t, &r);
    }
    for (size_t i = 0; i < t->n_triggers; i++) {
        const Sherd__V1__TriggerDesc *trigger = t->triggers[i];
        if (trigger->constraint_oid != 0) {
            constraint_row(m, t,
                           &(struct constraint_row){.oid = trigger->constraint_oid,
                                                    .name = trigger->name,
                                                    .type = 't',
                                                    .deferral = trigger->deferral,
                                                    .is_validated = true});
        }
    }
}

FILL(pg_constraint)
{
    FILL_UNUSED(f);
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "pg_constraint");
    struct table_list l = tables_wanted(&m);
    for (int i = 0; i < l.n; i++) {
        constraints_of_table(&m, l.v[i]);
    }
    domain_constraint_rows(&m);
    return NULL;
}

/* ---- sequences ---- */

FILL(pg_sequence)
{
    FILL_UNUSED(f);
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "pg_sequence");
    struct sequence_list l = sequences_wanted(&m);
    for (int i = 0; i < l.n; i++) {
        const Sherd__V1__SequenceDesc *q = l.v[i];
        put_oid(&m, (uint32_t)q->id);
        put_oid(&m, q->type);
        put_int(&m, q->start);
        put_int(&m, q->increment);
        put_int(&m, q->max);
        put_int(&m, q->min);
        put_int(&m, q->cache);
        put_bool(&m, q->cycle);
        row_end(&m);
    }
    return NULL;
}

/* ---- comments ---- */

static bool put_description(void *ctx, const Sherd__V1__CommentDesc *c)
{
    struct row_maker *m = ctx;
    /* A statistics object that has lost a column or its schema is stored until its table goes. */
    bool is_gone = c->class_id == CLASS_PG_STATISTIC_EXT &&
                   statistics_text(&m->x->env, m->a, c->object_id, false) == NULL;
    const Sherd__V1__TableDesc *t = NULL;
    is_gone |= comment_is_on_not_null(c) &&
               not_null_with_oid(&m->x->env, described_oid(m->c, c), &t) == NULL;
    bool is_comment = c->class_id != CLASS_PLAN_PIN && c->class_id != CLASS_EXTENSION_TIES;
    if (c->database_id == m->db && is_comment && !is_gone) {
        put_oid(m, described_oid(m->c, c));
        put_oid(m, c->class_id);
        put_int(m, comment_is_on_not_null(c) ? 0 : c->sub_id);
        put_text(m, c->text);
        row_end(m);
    }
    return true;
}

static bool put_shared_description(void *ctx, const Sherd__V1__CommentDesc *c)
{
    struct row_maker *m = ctx;
    if (c->database_id == 0) {
        put_oid(m, c->object_id);
        put_oid(m, c->class_id);
        put_text(m, c->text);
        row_end(m);
    }
    return true;
}

FILL(pg_description)
{
    FILL_UNUSED(f);
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "pg_description");
    extension_descriptions(&m);
    each_comment_wanted(&m, put_description);
    return NULL;
}

FILL(pg_shdescription)
{
    FILL_UNUSED(f);
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "pg_shdescription");
    catalog_each_comment(m.c, put_shared_description, &m);
    return NULL;
}

/* ---- the views over them ---- */

FILL(pg_matviews)
{
    FILL_UNUSED(f);
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "pg_matviews");
    struct table_list l = tables_wanted(&m);
    for (int i = 0; i < l.n; i++) {
        const Sherd__V1__TableDesc *t = l.v[i];
        if (t->materialized != 0) {
            put_text(&m, schema_name(m.c, t->schema_id));
            put_text(&m, t->name);
            put_text(&m, role_name(m.c, OWNER_OF(m.c, t)));
            put_null(&m);
            put_bool(&m, t->n_indexes > 1);
            put_bool(&m, t->materialized == 2);
            put_text(&m, print_view(&x->env, m.a, t, false, 0));
            row_end(&m);
        }
    }
    return NULL;
}

FILL(pg_views)
{
    FILL_UNUSED(f);
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "pg_views");
    for (int i = 0; system_table_listed(&x->env, i) != NULL; i++) {
        const struct system_table *t = system_table_listed(&x->env, i);
        if (system_table_kind(t) == 'v') {
            put_text(&m, t->schema);
            put_text(&m, t->name);
            put_text(&m, "sherd");
            put_null(&m);
            row_end(&m);
        }
    }
    struct table_list l = tables_wanted(&m);
    for (int i = 0; i < l.n; i++) {
        if (table_is_view(l.v[i])) {
            put_text(&m, schema_name(m.c, l.v[i]->schema_id));
            put_text(&m, l.v[i]->name);
            put_text(&m, role_name(m.c, OWNER_OF(m.c, l.v[i])));
            put_text(&m, print_view(&x->env, m.a, l.v[i], false, 0));
            row_end(&m);
        }
    }
    return NULL;
}

FILL(pg_indexes)
{
    FILL_UNUSED(f);
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "pg_indexes");
    struct table_list l = tables_wanted(&m);
    for (int i = 0; i < l.n; i++) {
        const Sherd__V1__TableDesc *t = l.v[i];
        for (size_t k = 0; k < t->n_indexes; k++) {
            if (index_is_visible(t, t->indexes[k])) {
                put_text(&m, schema_name(m.c, t->schema_id));
                put_text(&m, t->name);
                put_text(&m, t->indexes[k]->name);
                put_null(&m);
                put_text(&m, index_text(&x->env, m.a, t, t->indexes[k], false));
                row_end(&m);
            }
        }
    }
    return NULL;
}
