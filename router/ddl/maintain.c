/*
 * VACUUM, REINDEX, CLUSTER. VACUUM frees space (vacuum.h). CLUSTER has no place in a store that keeps
 * its keys in order, but what it names must be there. REINDEX rebuilds indexes (index/reindex.c).
 * ANALYZE takes statistics (stats/stats.h), and is no change of the schema.
 */
#include "ddl.h"

#include "analyze/option_rows.h"
#include "catalog/names.h"
#include "ddl/table/alter.h"
#include "ddl/type/dropped_field.h"
#include "router_internal.h"

#include "catalog/partition.h"
#include "catalog/vector_index.h"
#include "ddl/access/access.h"
#include "ddl/access/permit.h"
#include "ddl/index/reindex.h"
#include "ddl/table/tuning.h"
#include "stats/stats.h"
#include "vacuum.h"

static struct status *check_words(enum option_kind kind, size_t n, PgQuery__Node **options)
{
    for (size_t i = 0; i < n; i++) {
        const char *name = options[i]->def_elem->defname;
        if (option_effect(kind, name) == NULL) {
            return status_sql(INVALID, "42601", "unrecognized %s \"%s\"", option_noun(kind), name);
        }
    }
    return NULL;
}

static struct status *find(struct ddl *d, const PgQuery__RangeVar *rv, uint32_t need,
                           struct relation *out)
{
    TRY(open_relation(d, rv->schemaname, rv->relname, ANY_RELATION, need, out));
    return relation_oid(out) != 0
               ? NULL
               : status_sql(NOT_FOUND, "42P01", "relation \"%s\" does not exist", rv->relname);
}

static bool is_table(const struct relation *r)
{
    return r->system != NULL || (r->table != NULL && r->index == NULL && !table_is_view(r->table));
}

/* ---- VACUUM, ANALYZE ---- */

static bool is_on(size_t n, PgQuery__Node *const *options, const char *name)
{
    for (size_t i = 0; i < n; i++) {
        const PgQuery__DefElem *o = options[i]->def_elem;
        if (strcmp(o->defname, name) != 0) {
            continue;
        }
        if (o->arg != NULL && o->arg->node_case == PG_QUERY__NODE__NODE_STRING) {
            return strcmp(node_str(o->arg), "false") != 0 && strcmp(node_str(o->arg), "off") != 0;
        }
        return o->arg == NULL || o->arg->node_case != PG_QUERY__NODE__NODE_INTEGER ||
               o->arg->integer->ival != 0;
    }
    return false;
}

/* By ordinal; NULL: all. */
static struct status *named_columns(struct ddl *d, const Sherd__V1__TableDesc *t,
                                    const PgQuery__VacuumRelation *v, bool **out)
{
    *out = v != NULL && v->n_va_cols > 0 ? ARENA_ARRAY(d->a, bool, t->n_columns + 1) : NULL;
    for (size_t k = 0; *out != NULL && k < v->n_va_cols; k++) {
        const char *name = node_str(v->va_cols[k]);
        const Sherd__V1__ColumnDesc *c = find_column(t, name);
        if (c == NULL) {
            return status_sql(NOT_FOUND, "42703", "column \"%s\" of relation \"%s\" does not exist",
                              name, t->name);
        }
        if ((*out)[c->ordinal]) {
            return status_sql(INVALID, "42701",
                              "column \"%s\" of relation \"%s\" appears more than once", name,
                              t->name);
        }
        (*out)[c->ordinal] = true;
    }
    return NULL;
}

static bool analyzes(const PgQuery__VacuumStmt *s)
{
    return !s->is_vacuumcmd || is_on(s->n_options, s->options, "analyze");
}

/* With its partitions, these first. v: how the statement names it; or NULL. */
static struct status *maintain_family(struct ddl *d, const PgQuery__VacuumStmt *s,
                                      struct vacuum *vacuum, const Sherd__V1__TableDesc *root,
                                      const PgQuery__VacuumRelation *v)
{
    int n;
    const Sherd__V1__TableDesc **family = partition_family(d->catalog, d->a, root, &n);
    while (n-- > 0) {
        const Sherd__V1__TableDesc *t = family[n];
        bool *columns = NULL;
        struct status *st = permit_vacuum(d, t);
        /* errors name the table that was asked for */
        st = st != NULL ? st : named_columns(d, root, v, &columns);
        st = st != NULL ? st : named_columns(d, t, v, &columns);
        st = st != NULL || !s->is_vacuumcmd ? st : vacuum_table(d, vacuum, t);
        d->permit->vacuumed = 0;
        if (status_is(st, STATUS_DENIED)) {
            status_free(st);
            env_notice(&d->x->env,
                       status_sql(DENIED, "01000",
                                  "skipping \"%s\" --- only table or database owner can %s it",
                                  t->name, s->is_vacuumcmd ? "vacuum" : "analyze"),
                       "WARNING");
            continue;
        }
        TRY(st);
        if (!analyzes(s)) {
            continue;
        }
        if (vacuum->is_verbose) {
            env_notice(&d->x->env,
                       status_sql(INVALID, "00000", "analyzing \"%s.%s\"",
                                  schema_name(d->catalog, t->schema_id), t->name),
                       "INFO");
        }
        TRY(stats_analyze(d->f, d->x, t, columns));
        for (size_t k = 0; k < t->n_statistics; k++) {
            if (t->statistics[k]->n_expression_sql > 0) {
                ddl_notice(d, "the expressions of statistics object \"%s\" are not analyzed",
                           t->statistics[k]->name);
            }
        }
    }
    return NULL;
}

static struct status *maintain_database(struct ddl *d, const PgQuery__VacuumStmt *s,
                                        struct vacuum *vacuum)
{
    TRY(vacuum->may_end_history ? vacuum_dropped(d, vacuum) : NULL);
    struct table_list l = tables_of(d->catalog, d->x->env.database_id, d->a);
    for (int i = 0; i < l.n; i++) {
        const Sherd__V1__SchemaDesc *in = catalog_schema_by_id(d->catalog, l.v[i]->schema_id);
        if (!table_has_view(l.v[i]) && l.v[i]->parent_id == 0 && in != NULL &&
            (in->temp_node == 0 || in->id == d->x->env.temp_schema)) {
            TRY(maintain_family(d, s, vacuum, l.v[i], NULL));
        }
    }
    return vacuum->may_end_history ? vacuum_rest_if_low(d, vacuum) : NULL;
}

struct status *ddl_vacuum(struct ddl *d, const PgQuery__VacuumStmt *s)
{
    d->tag = s->is_vacuumcmd ? "VACUUM" : "ANALYZE";
    TRY(check_words(s->is_vacuumcmd ? OPTIONS_OF_VACUUM : OPTIONS_OF_ANALYZE, s->n_options,
                    s->options));
    struct vacuum vacuum = {.is_full = is_on(s->n_options, s->options, "full"),
                            .is_verbose = is_on(s->n_options, s->options, "verbose"),
                            .skips_locked = is_on(s->n_options, s->options, "skip_locked")};
    /* The usual maintenance jobs name tables or ask for ANALYZE, and must not destroy history. Nor must
     * a rehearsal, because the history is that of all databases. */
    const char *rehearsal = env_setting(&d->x->env, "sherd.rehearsal");
    vacuum.may_end_history = ddl_is_super(d) && s->n_rels == 0 && !analyzes(s) &&
                             (rehearsal == NULL || strcmp(rehearsal, "on") != 0);
    bool does_nothing = is_on(s->n_options, s->options, "only_database_stats");
    if (does_nothing && (s->n_rels > 0 || analyzes(s))) {
        return status_new(UNSUPPORTED, "ONLY_DATABASE_STATS cannot be specified with %s",
                          s->n_rels > 0 ? "a list of tables" : "other VACUUM options");
    }
    for (size_t i = 0; i < s->n_rels; i++) {
        const PgQuery__VacuumRelation *v = s->rels[i]->vacuum_relation;
        struct relation r;
        TRY(find(d, v->relation, NEED_NOTHING, &r)); /* permit_vacuum() follows. */
        if (v->n_va_cols > 0 && !analyzes(s)) {
            return status_new(UNSUPPORTED, "ANALYZE option must be specified when a column list is "
                                           "provided");
        }
        if (!is_table(&r)) {
            env_notice(&d->x->env,
                       status_sql(INVALID, "01000",
                                  "skipping \"%s\" --- cannot %s non-tables or special system "
                                  "tables",
                                  relation_name(&r), s->is_vacuumcmd ? "vacuum" : "analyze"),
                       "WARNING");
            continue;
        }
        TRY(r.table != NULL ? maintain_family(d, s, &vacuum, r.table, v) : NULL);
    }
    return s->n_rels == 0 && !does_nothing ? maintain_database(d, s, &vacuum) : NULL;
}

static struct status *clear_and_reindex(struct ddl *d, uint32_t id, struct reindex_options options)
{
    if (!options.is_online) {
        TRY(dropped_fields_clear_in_table(d, id));
    }
    return reindex_table(d, table_now(d, id), NULL, options);
}

/* ---- REINDEX ---- */

struct status *ddl_reindex(struct ddl *d, const PgQuery__ReindexStmt *s)
{
    struct relation r;
    d->tag = "REINDEX";
    TRY(check_words(OPTIONS_OF_REINDEX, s->n_params, s->params));
    /* What cannot be part of a transaction block need not be atomic, and keeps no table locked. */
    struct reindex_options options = {.is_online = reindex_forbids_block(s) != NULL,
                                      .is_verbose = is_on(s->n_params, s->params, "verbose")};
    switch (s->kind) {
    case PG_QUERY__REINDEX_OBJECT_TYPE__REINDEX_OBJECT_INDEX:
        TRY(find(d, s->relation, NEED_MAINTAIN, &r));
        return r.index != NULL
                   ? reindex_table(d, r.table, r.index, options)
                   : status_sql(INVALID, "42809", "\"%s\" is not an index", relation_name(&r));
    case PG_QUERY__REINDEX_OBJECT_TYPE__REINDEX_OBJECT_TABLE:
        TRY(find(d, s->relation, NEED_MAINTAIN, &r));
        if (r.system != NULL) {
            return NULL;
        }
        return is_table(&r)
                   ? clear_and_reindex(d, r.table->id, options)
                   : status_sql(INVALID, "42809", "\"%s\" is not a table or materialized view",
                                relation_name(&r));
    case PG_QUERY__REINDEX_OBJECT_TYPE__REINDEX_OBJECT_SCHEMA: {
        const Sherd__V1__SchemaDesc *schema = NULL;
        TRY(open_schema(d, s->name, NEED_MAINTAIN, &schema));
        return reindex_schema(d, schema->id, options);
    }
    default: {
        const Sherd__V1__DatabaseDesc *db = catalog_database(d->catalog, slice_str(s->name));
        if (s->name[0] != '\0' && (db == NULL || db->id != d->x->env.database_id)) {
            return status_new(UNSUPPORTED, "can only reindex the currently open database");
        }
        TRY(open_object(d, ACL_DATABASE, d->x->env.database_id, NEED_MAINTAIN));
        return s->kind == PG_QUERY__REINDEX_OBJECT_TYPE__REINDEX_OBJECT_SYSTEM
                   ? NULL
                   : reindex_schema(d, 0, options);
    }
    }
}

const char *reindex_forbids_block(const PgQuery__ReindexStmt *s)
{
    if (is_on(s->n_params, s->params, "concurrently")) {
        return "REINDEX CONCURRENTLY";
    }
    switch (s->kind) {
    case PG_QUERY__REINDEX_OBJECT_TYPE__REINDEX_OBJECT_SCHEMA:
        return "REINDEX SCHEMA";
    case PG_QUERY__REINDEX_OBJECT_TYPE__REINDEX_OBJECT_SYSTEM:
        return "REINDEX SYSTEM";
    case PG_QUERY__REINDEX_OBJECT_TYPE__REINDEX_OBJECT_DATABASE:
        return "REINDEX DATABASE";
    default:
        return NULL;
    }
}

/* ---- CLUSTER ---- */

struct status *ddl_cluster(struct ddl *d, const PgQuery__ClusterStmt *s)
{
    struct relation r;
    d->tag = "CLUSTER";
    TRY(check_words(OPTIONS_OF_CLUSTER, s->n_params, s->params));
    if (s->relation == NULL) {
        return NULL;
    }
    TRY(find(d, s->relation, NEED_MAINTAIN, &r));
    if (!is_table(&r)) {
        return status_sql(INVALID, "42809", "\"%s\" is not a table or materialized view",
                          relation_name(&r));
    }
    if (s->indexname[0] == '\0' || r.table == NULL) {
        return NULL;
    }
    PgQuery__AlterTableCmd mark = {.subtype = PG_QUERY__ALTER_TABLE_TYPE__AT_ClusterOn,
                                   .name = s->indexname};
    return r.table->partition_key != NULL ? check_cluster_index(r.table, s->indexname)
                                          : tune_table(d, r.table, &mark);
}

struct status *check_cluster_index(const Sherd__V1__TableDesc *t, const char *name)
{
    for (size_t i = 0; i < t->n_indexes; i++) {
        if (!index_is_visible(t, t->indexes[i]) || strcmp(t->indexes[i]->name, name) != 0) {
            continue;
        }
        /* PostgreSQL also refuses hash, gin and brin, but earlier releases accepted those. */
        if (index_is_vector(t->indexes[i])) {
            return status_new(
                UNSUPPORTED,
                "cannot cluster on index \"%s\" because access method does not support clustering",
                name);
        }
        return NULL;
    }
    return status_sql(NOT_FOUND, "42704", "index \"%s\" for table \"%s\" does not exist", name,
                      t->name);
}
