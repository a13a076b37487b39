/* CREATE TABLE (LIKE ...): what the new table takes of another one. */
#include "constraints.h"
#include "ddl.h"

#include "analyze/opclass.h"
#include "router_internal.h"
#include "system_internal.h"
#include "type.h"

#include <inttypes.h>

enum { /* of the grammar's options */
       COMMENTS = 1 << 0,
       CONSTRAINTS = 1 << 2,
       DEFAULTS = 1 << 3,
       GENERATED = 1 << 4,
       IDENTITY = 1 << 5,
       INDEXES = 1 << 6
};

static struct status *find_source(struct ddl *d, const PgQuery__TableLikeClause *l,
                                  const Sherd__V1__TableDesc **out)
{
    *out = find_any_table(d, l->relation->schemaname, l->relation->relname);
    return *out != NULL ? NULL
                        : find_table(d, l->relation->schemaname, l->relation->relname, false, out);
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

struct status *like_columns(struct ddl *d, Sherd__V1__TableDesc *t,
                            const PgQuery__TableLikeClause *l)
{
    const Sherd__V1__TableDesc *src;
    TRY(find_source(d, l, &src));
    for (size_t i = 0; i < src->n_columns; i++) {
        const Sherd__V1__ColumnDesc *from = src->columns[i];
        if (!column_is_visible(src, from)) {
            continue;
        }
        if (find_column(t, from->name) != NULL) {
            return status_sql(ALREADY_EXISTS, "42701", "column \"%s\" specified more than once",
                              from->name);
        }
        Sherd__V1__ColumnDesc *c = add_column(d, t), fresh = *c;
        *c = *from;
        c->ordinal = fresh.ordinal;
        c->attnum = fresh.attnum;
        c->has_missing = c->has_default = false;
        c->missing = fresh.missing;
        c->sequence_id = c->identity = 0;
        c->default_sql = fresh.default_sql;
        c->generated_sql =
            (l->options & GENERATED) != 0 ? from->generated_sql : fresh.generated_sql;
        type_note_use(d, c->type);
        if (from->identity != 0) {
            TRY((l->options & IDENTITY) != 0 ? copy_identity(d, t, c, from) : NULL);
        } else if (from->has_default && (l->options & DEFAULTS) != 0) {
            uint64_t sequence = default_sequence(from); /* both draw from it */
            c->has_default = true;
            c->default_sql = sequence != 0 ? arena_strdup(d->a, default_of_sequence(d->a, sequence))
                                           : from->default_sql;
        }
    }
    return NULL;
}

static PgQuery__Node *string_node(struct ddl *d, const char *s)
{
    PgQuery__Node *n = ARENA_NEW(d->a, PgQuery__Node);
    pg_query__node__init(n);
    n->node_case = PG_QUERY__NODE__NODE_STRING;
    n->string = ARENA_NEW(d->a, PgQuery__String);
    pg_query__string__init(n->string);
    n->string->sval = arena_strdup(d->a, s);
    return n;
}

static struct status *copy_key(struct ddl *d, Sherd__V1__TableDesc *t,
                               const Sherd__V1__TableDesc *src, const Sherd__V1__IndexDesc *ix)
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
        c.keys[i] = string_node(d, src->columns[ix->columns[i]->ordinal]->name);
    }
    c.n_including = ix->n_included;
    c.including = ARENA_ARRAY(d->a, PgQuery__Node *, ix->n_included + 1);
    for (size_t i = 0; i < ix->n_included; i++) {
        c.including[i] = string_node(d, src->columns[ix->included[i]]->name);
    }
    return constraint_from_def(d, t, &c, NULL);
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
            TRY(ddl_allocate(d, 1, &oid));
            Sherd__V1__ConstraintDesc *k = add_constraint(d, t);
            *k = *from;
            k->oid = oid;
            k->validated = true;
        }
    }
    for (size_t i = 0; (l->options & INDEXES) != 0 && i < src->n_indexes; i++) {
        const Sherd__V1__IndexDesc *ix = src->indexes[i];
        if (index_is_visible(src, ix) && (ix->constraint || ix->primary)) {
            TRY(copy_key(d, t, src, ix));
        }
    }
    return NULL;
}

/* "CREATE INDEX name ON table USING ..." of the source, without the name and for the new table. */
static struct status *copy_index(struct ddl *d, const char *table, const Sherd__V1__TableDesc *src,
                                 const Sherd__V1__IndexDesc *ix)
{
    const char *text = index_text(&d->x->env, d->a, src, ix, false);
    const char *using =
        strstr(text, arena_printf(d->a, " USING %s (", access_method_find(ix->method)->name));
    return ddl_run_text(
        d, arena_printf(d->a, "CREATE %sINDEX ON %s%s", ix->unique ? "UNIQUE " : "", table, using));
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
        if (index_is_visible(src, ix) && !ix->constraint && !ix->primary) {
            TRY(copy_index(d, table, src, ix));
        }
    }
    return (l->options & COMMENTS) != 0 ? copy_comments(d, table, src) : NULL;
}
