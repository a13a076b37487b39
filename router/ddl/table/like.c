/* CREATE TABLE (LIKE ...): what the new table takes of another one. */
#include "constraints.h"
#include "ddl/ddl.h"
#include "ddl/generated_names.h"

#include "api/pb.h"
#include "catalog/collation.h"
#include "catalog/covering.h"
#include "catalog/derived/identity_column.h"
#include "catalog/names.h"
#include "catalog/opclass.h"
#include "ddl/index/index_sharding.h"
#include "ddl/partition/partition.h"
#include "ddl/type/collations.h"
#include "ddl/type/type.h"
#include "exec/write/exclusion.h"
#include "not_null.h"
#include "router_internal.h"
#include "statistics.h"
#include "temporary.h"

#include <inttypes.h>

enum { /* of the grammar's options */
       COMMENTS = 1 << 0,
       COMPRESSION = 1 << 1,
       CONSTRAINTS = 1 << 2,
       DEFAULTS = 1 << 3,
       GENERATED = 1 << 4,
       IDENTITY = 1 << 5,
       INDEXES = 1 << 6,
       STATISTICS = 1 << 7,
       STORAGE = 1 << 8
};

/* A table with the fields of a composite type, and with its id for the sake of their comments. */
static struct status *table_of_fields(struct ddl *d, const Sherd__V1__TypeDesc *type,
                                      const Sherd__V1__TableDesc **out)
{
    Sherd__V1__TableDesc *t = ARENA_NEW(d->a, Sherd__V1__TableDesc);
    sherd__v1__table_desc__init(t);
    t->id = type->id;
    t->name = type->name;
    for (size_t i = 0; i < type->n_fields; i++) {
        const Sherd__V1__TypeField *f = type->fields[i];
        Sherd__V1__ColumnDesc *c = add_column(d, t);
        c->name = f->name;
        c->type = f->type;
        c->typmod = f->typmod;
        c->domain = f->domain;
        c->dropped = f->dropped;
        if (!f->dropped) {
            TRY(check_column_name(f->name));
        }
    }
    *out = t;
    return NULL;
}

static struct status *find_source(struct ddl *d, const PgQuery__TableLikeClause *l,
                                  const Sherd__V1__TableDesc **out)
{
    const PgQuery__RangeVar *rv = l->relation;
    struct type_ref r = {rv->schemaname[0] != '\0' ? rv->schemaname : NULL, rv->relname};
    bool is_array = false;
    const Sherd__V1__TypeDesc *type = type_desc_named(&d->x->env, r.schema, r.name, &is_array);
    if (type == NULL || is_array || type->kind != SHERD__V1__TYPE_KIND__TYPE_KIND_COMPOSITE ||
        type->id < CATALOG_FIRST_ID || catalog_table_by_id(d->catalog, type->id) != NULL) {
        return find_table_or_view(d, rv->schemaname, rv->relname, RIGHT_SELECT, false, out);
    }
    TRY(type_ref_find(d, r, RIGHT_USAGE, &type));
    return table_of_fields(d, type, out);
}

/* A sequence that counts as the other one does. */
static struct status *copy_identity(struct ddl *d, Sherd__V1__TableDesc *t,
                                    Sherd__V1__ColumnDesc *c, const Sherd__V1__ColumnDesc *from)
{
    const Sherd__V1__SequenceDesc *q = catalog_sequence_by_id(d->catalog, from->sequence_id);
    if (q == NULL) {
        return status_new(CONFLICT, "the sequence of column \"%s\" is gone", from->name);
    }
    struct parsed *p;
    const char *sql =
        arena_printf(d->a,
                     "CREATE SEQUENCE s INCREMENT %" PRId64 " MINVALUE %" PRId64
                     " MAXVALUE %" PRId64 " START %" PRId64 " CACHE %" PRId64 "%s",
                     q->increment, q->min, q->max, q->start, q->cache, q->cycle ? " CYCLE" : "");
    TRY(parse_sql(d->f, slice_str(sql), &p));
    const PgQuery__CreateSeqStmt *s = ((const PgQuery__Node *)parsed_node(p, 0))->create_seq_stmt;
    struct status *st = sequence_for(d, t, c, s->n_options, s->options);
    parsed_free(p);
    c->identity = from->identity;
    return st;
}

/* Without its identity. */
static Sherd__V1__ColumnDesc *copy_column(struct ddl *d, Sherd__V1__TableDesc *t,
                                          const Sherd__V1__ColumnDesc *from, uint32_t options)
{
    Sherd__V1__ColumnDesc *c = add_column(d, t), fresh = *c;
    *c = *from;
    c->ordinal = fresh.ordinal;
    c->attnum = fresh.attnum;
    c->has_missing = c->has_default = c->is_only_inherited = false;
    c->missing = fresh.missing;
    c->n_options = c->statistics = 0;
    c->storage = (options & STORAGE) != 0 ? from->storage : 0;
    c->compression = (options & COMPRESSION) != 0 ? from->compression : 0;
    c->sequence_id = c->identity = 0;
    c->default_sql = fresh.default_sql;
    c->generated_sql = (options & GENERATED) != 0 ? from->generated_sql : fresh.generated_sql;
    c->is_declared_virtual &= (options & GENERATED) != 0;
    c->unicode_text = true;
    type_note_use(d, c->domain != 0 ? c->domain : c->type);
    if (from->identity == 0 && from->has_default && (options & DEFAULTS) != 0) {
        uint64_t sequence = default_sequence(from); /* both draw from it */
        c->has_default = true;
        c->default_sql = sequence != 0 ? arena_strdup(d->a, default_of_sequence(d->a, sequence))
                                       : from->default_sql;
    }
    return c;
}

static struct status *copy_columns(struct ddl *d, Sherd__V1__TableDesc *t,
                                   const Sherd__V1__TableDesc *src,
                                   const PgQuery__TableLikeClause *l)
{
    const char **not_nulls = not_null_names(d->a, src);
    for (size_t i = 0; i < src->n_columns; i++) {
        const Sherd__V1__ColumnDesc *from = src->columns[i];
        if (!column_is_visible(src, from)) {
            continue;
        }
        if (find_column(t, from->name) != NULL) {
            return status_sql(ALREADY_EXISTS, "42701", "column \"%s\" specified more than once",
                              from->name);
        }
        Sherd__V1__ColumnDesc *c = copy_column(d, t, from, l->options);
        c->not_null_no_inherit = false;
        not_null_inherit(d, c, not_nulls[i]);
        c->not_null_no_inherit = from->not_null_no_inherit;
        from = identity_column(&d->x->env, src, from);
        TRY(from->identity != 0 && (l->options & IDENTITY) != 0 ? copy_identity(d, t, c, from)
                                                                : NULL);
    }
    return NULL;
}

Sherd__V1__ColumnDesc *like_inherited(struct ddl *d, Sherd__V1__TableDesc *t,
                                      const Sherd__V1__ColumnDesc *from, const char *not_null_name)
{
    Sherd__V1__ColumnDesc *c =
        copy_column(d, t, from, DEFAULTS | GENERATED | STORAGE | COMPRESSION);
    c->is_only_inherited = true;
    not_null_inherit(d, c, not_null_name);
    return c;
}

PgQuery__Node *name_node(struct ddl *d, const char *s)
{
    PgQuery__Node *n = ARENA_NEW(d->a, PgQuery__Node);
    pg_query__node__init(n);
    n->node_case = PG_QUERY__NODE__NODE_STRING;
    n->string = ARENA_NEW(d->a, PgQuery__String);
    pg_query__string__init(n->string);
    n->string->sval = arena_strdup(d->a, s);
    return n;
}

/* PRIMARY KEY or UNIQUE. */
static bool is_key(const Sherd__V1__IndexDesc *ix)
{
    return ix->primary || (ix->constraint && index_is_unique(ix) && !ix->without_overlaps);
}

PgQuery__Constraint like_key(struct ddl *d, const Sherd__V1__TableDesc *src,
                             const Sherd__V1__IndexDesc *ix)
{
    PgQuery__Constraint c = PG_QUERY__CONSTRAINT__INIT;
    c.contype = index_is_primary(ix) ? PG_QUERY__CONSTR_TYPE__CONSTR_PRIMARY
                                     : PG_QUERY__CONSTR_TYPE__CONSTR_UNIQUE;
    c.nulls_not_distinct = ix->nulls_not_distinct;
    c.deferrable = ix->deferral != SHERD__V1__DEFERRAL__DEFERRAL_NEVER;
    c.initdeferred = ix->deferral == SHERD__V1__DEFERRAL__DEFERRAL_DEFERRED;
    c.n_keys = ix->n_columns;
    c.keys = ARENA_ARRAY(d->a, PgQuery__Node *, ix->n_columns + 1);
    for (size_t i = 0; i < ix->n_columns; i++) {
        c.keys[i] = name_node(d, src->columns[ix->columns[i]->ordinal]->name);
    }
    c.n_including = ix->n_included;
    c.including = ARENA_ARRAY(d->a, PgQuery__Node *, ix->n_included + 1);
    for (size_t i = 0; i < ix->n_included; i++) {
        c.including[i] = name_node(d, src->columns[ix->included[i]]->name);
    }
    return c;
}

static struct status *copy_key(struct ddl *d, Sherd__V1__TableDesc *t,
                               const Sherd__V1__TableDesc *src, const Sherd__V1__IndexDesc *ix)
{
    PgQuery__Constraint c = like_key(d, src, ix);
    TRY(constraint_from_def(d, t, &c));
    Sherd__V1__IndexDesc *from = NULL, *made = t->indexes[t->n_indexes - 1];
    TRY(pb_copy(ix, d->a, (void **)&from));
    made->n_options = from->n_options;
    made->options = from->options;
    index_sharding_clear(d, made);
    return NULL;
}

struct status *like_columns(struct ddl *d, Sherd__V1__TableDesc *t,
                            const PgQuery__TableLikeClause *l)
{
    const Sherd__V1__TableDesc *src;
    TRY(find_source(d, l, &src));
    size_t first = t->n_columns;
    TRY(copy_columns(d, t, src, l));
    for (size_t i = first; i < t->n_columns; i++) {
        t->columns[i]->not_null_is_local = t->columns[i]->not_null;
    }
    return NULL;
}

struct status *like_constraints(struct ddl *d, Sherd__V1__TableDesc *t,
                                const PgQuery__TableLikeClause *l)
{
    const Sherd__V1__TableDesc *src;
    TRY(find_source(d, l, &src));
    for (size_t i = 0; (l->options & CONSTRAINTS) != 0 && i < src->n_constraints; i++) {
        const Sherd__V1__ConstraintDesc *from = src->constraints[i];
        if (from->kind == SHERD__V1__CONSTRAINT_KIND__CONSTRAINT_CHECK) {
            uint32_t oid;
            TRY(allocate_in_schema(d, t->schema_id, TEMPORARY_PART, &oid));
            Sherd__V1__ConstraintDesc *k = add_constraint(d, t);
            *k = *from;
            k->oid = oid;
            k->validated = !k->not_enforced;
            k->parent_oid = 0;
            k->is_only_inherited = false;
        }
    }
    for (size_t i = 0; (l->options & INDEXES) != 0 && i < src->n_indexes; i++) {
        const Sherd__V1__IndexDesc *ix = src->indexes[i];
        if (index_is_visible(src, ix) && ix->replaces_oid == 0 && is_key(ix)) {
            TRY(copy_key(d, t, src, ix));
        }
    }
    return NULL;
}

struct status *like_parent(struct ddl *d, Sherd__V1__TableDesc *t, const Sherd__V1__TableDesc *src)
{
    const PgQuery__TableLikeClause l = {.options = DEFAULTS | GENERATED | STORAGE | COMPRESSION};
    TRY(copy_columns(d, t, src, &l));
    return src->hidden_primary_key ? NULL : copy_key(d, t, src, src->indexes[0]);
}

/* What a column or an expression of another table's index is in t. */
static uint32_t key_ordinal(struct ddl *d, Sherd__V1__TableDesc *t,
                            const Sherd__V1__ColumnDesc *from)
{
    if (!from->is_virtual) {
        return find_column(t, from->name)->ordinal;
    }
    Sherd__V1__ColumnDesc *c = add_column(d, t);
    uint32_t ordinal = c->ordinal;
    *c = *from;
    c->ordinal = ordinal;
    return ordinal;
}

struct status *like_index(struct ddl *d, const Sherd__V1__TableDesc *old,
                          const Sherd__V1__TableDesc *src, const Sherd__V1__IndexDesc *from,
                          uint32_t *out_oid)
{
    Sherd__V1__TableDesc *t;
    Sherd__V1__IndexDesc *ix;

    bool is_primary = index_is_primary(from);
    TRY(is_primary ? check_no_primary_key(old) : NULL);
    TRY(copy_table(d, old, &t));
    TRY(pb_copy(from, d->a, (void **)&ix));
    for (size_t i = 0; i < ix->n_columns; i++) {
        ix->columns[i]->ordinal = key_ordinal(d, t, src->columns[from->columns[i]->ordinal]);
    }
    ix->included = partition_ordinals(d->a, src, t, from->n_included, from->included);
    index_set_covering(ix);
    ix->name = choose_index_name(d, t, ix,
                                 is_primary ? NULL : index_names(d, t, index_as_declared(d->a, ix)),
                                 is_primary                      ? "pkey"
                                 : ix->exclude_method[0] != '\0' ? "excl"
                                 : ix->constraint                ? "key"
                                                                 : "idx");

    TRY(allocate_in_schema(d, t->schema_id, TEMPORARY_PART, out_oid));
    ix->oid = *out_oid;

    ix->usable_from = ix->parent_oid = 0;
    ix->is_clustered = ix->is_replica_identity = ix->is_incomplete = ix->is_colocated = false;
    if (ix->primary) {
        return rekey(d, old, ix);
    }
    TRY(exclusion_ignores_collation(d->catalog, t, ix) ? index_set_order(d, t, ix) : NULL);
    index_renumber(d, t, ix);
    *add_index(d, t) = *ix;
    return index_add_locked(d, t, t->indexes[t->n_indexes - 1]);
}

static struct status *copy_comments(struct ddl *d, const char *table,
                                    const Sherd__V1__TableDesc *src)
{
    for (size_t i = 0; i < src->n_columns; i++) {
        const Sherd__V1__ColumnDesc *c = src->columns[i];
        const char *text = column_is_visible(src, c)
                               ? catalog_comment(d->catalog, CLASS_PG_CLASS, src->id, c->attnum)
                               : NULL;
        if (text != NULL) {
            TRY(ddl_run_text(d, arena_printf(d->a, "COMMENT ON COLUMN %s.%s IS %s", table,
                                             quoted(d, c->name), quote_literal(d->a, text))));
        }
    }
    return NULL;
}

struct status *like_rest(struct ddl *d, uint32_t schema, const char *name,
                         const PgQuery__TableLikeClause *l)
{
    const Sherd__V1__TableDesc *src;
    const char *table = qualified(d, schema, name);
    TRY(find_source(d, l, &src));
    for (size_t i = 0; (l->options & INDEXES) != 0 && i < src->n_indexes; i++) {
        const Sherd__V1__IndexDesc *ix = src->indexes[i];
        if (index_is_visible(src, ix) && ix->replaces_oid == 0 && !is_key(ix)) {
            const Sherd__V1__TableDesc *t = catalog_table(d->catalog, schema, slice_str(name));
            uint32_t oid;
            TRY(like_index(d, t, src, ix, &oid));
            TRY(partitions_follow(d, t, FOLLOW_CHANGE));
        }
    }
    for (size_t i = 0; (l->options & STATISTICS) != 0 && i < src->n_statistics; i++) {
        TRY(statistics_copy(d, catalog_table(d->catalog, schema, slice_str(name)), src, i));
    }
    return (l->options & COMMENTS) != 0 ? copy_comments(d, table, src) : NULL;
}
