/* The columns, row layout and index keys of a table descriptor. */
#ifndef ROUTER_CATALOG_TABLE_H
#define ROUTER_CATALOG_TABLE_H

#include "placement/colocation.h"
#include "router/env.h"
#include "sql/codec.h"

const Sherd__V1__ColumnDesc *table_column(const Sherd__V1__TableDesc *t, const char *name);
const Sherd__V1__ColumnDesc *table_ordinal(const Sherd__V1__TableDesc *t, uint32_t ordinal);
const Sherd__V1__IndexDesc *table_index(const Sherd__V1__TableDesc *t, uint32_t index_id);
bool index_has_column(const Sherd__V1__IndexDesc *ix, uint32_t ordinal);
/* Row layout for fragments and row_encode(): in the arena, one entry per ordinal, and room for
 * one more. */
struct row_column *table_row_columns(struct arena *a, const Sherd__V1__TableDesc *t, int *out_n);
bool table_is_hidden(const Sherd__V1__TableDesc *t, const Sherd__V1__ColumnDesc *c);
/* Key of the leading n columns of an index, without the row's primary key. */
struct status *index_prefix_key(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix,
                                int n, const struct datum *values,
                                struct buf *out) STATUS_MUST_CHECK;
/* That of all its columns. Unless index_excludes(), an entry's key goes on with the primary key's. */
struct status *index_own_key(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix,
                             const struct datum *row, struct buf *out) STATUS_MUST_CHECK;
/* Whether no other row may have this one's values in the index: it is unique, and none of them is
 * NULL, or NULLs are not distinct in it. */
bool index_excludes(const Sherd__V1__IndexDesc *ix, const struct datum *row);
/* "(a, b)=(1, x)", for messages. */
void index_put_key(struct buf *out, const struct type_io *io, const Sherd__V1__TableDesc *t,
                   const Sherd__V1__IndexDesc *ix, const struct datum *row);
/* Whether the virtual column is one of an index. */
bool index_has_expr(const Sherd__V1__TableDesc *t, uint32_t ordinal);
/* Whether the text of an expression has to stand in parentheses. */
bool has_operator(const char *s);
struct key_column index_key_column(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexColumn *ic);
/* 0: the index is sharded by range. */
uint32_t index_buckets(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix);
bool index_has_bucket(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix);
/* How many leading columns of the index make its bucket; 0 = it has none. */
int index_hash_columns(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix);
/* What stands before the columns of a key. hashed: the key bytes of the columns that make the
 * bucket, if there is one. */
void index_head(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix, struct slice hashed,
                struct buf *out);
/* All keys of the index: ascending, disjoint; in the arena. */
struct key_span *index_spans(struct arena *a, const Sherd__V1__TableDesc *t,
                             const Sherd__V1__IndexDesc *ix, int *out_n);
/* The key of a row in an index: appended to out. */
struct status *table_index_key(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix,
                               const struct datum *row, struct buf *out) STATUS_MUST_CHECK;
/* status_about() with the table's schema. Many callers have no catalog, so the error has the schema as
 * "#<id>" until the session calls status_name_schema(). */
struct status *status_about_table(struct status *st, const Sherd__V1__TableDesc *t,
                                  const char *column, const char *constraint);
void status_name_schema(const struct catalog *c, struct status *st);
/* "duplicate key value violates unique constraint ..." 23505 with the Key (..)=(..) detail. */
struct status *unique_violation(const struct type_io *io, const Sherd__V1__TableDesc *t,
                                const Sherd__V1__IndexDesc *ix, const struct datum *row);

static inline bool index_is_partial(const Sherd__V1__IndexDesc *ix)
{
    return ix->where_sql != NULL && ix->where_sql[0] != '\0';
}

static inline bool column_is_generated(const Sherd__V1__ColumnDesc *c)
{
    return c->generated_sql != NULL && c->generated_sql[0] != '\0';
}

#endif
