/*
 * Binding makes the text of a definition independent of names (catalog/definition.h). text.c binds
 * types, collations and extensions, and literals.c binds the names within literals.
 */
#ifndef ROUTER_DDL_BINDING_H
#define ROUTER_DDL_BINDING_H

#include "ddl.h"
#include "literals.h"

#include "analyze/uses.h"

/* ---- binding.c ---- */

/* Binds the literals of a query and records its sources. The sources cannot change until the
 * transaction ends. *out_temporary tells whether one is temporary. */
struct status *query_bind(struct ddl *d, enum text_origin origin, const struct definition *def,
                          bool *out_temporary) STATUS_MUST_CHECK;

/* Adds to the change the expressions that read this field of a composite type or of a table's row
 * type, with its new name. `own`, if not NULL, is the caller's copy of that table: it is changed in
 * place and left for the caller to put. */
struct status *field_follow_rename(struct ddl *d, struct object_ref field, const char *name,
                                   Sherd__V1__TableDesc *own) STATUS_MUST_CHECK;

/* ---- text.c: each is called on a copy of the table, before that gets the name ---- */

struct status *exprs_rename_table(struct ddl *d, Sherd__V1__TableDesc *t,
                                  const char *name) STATUS_MUST_CHECK;
struct status *exprs_rename_column(struct ddl *d, Sherd__V1__TableDesc *t, const char *from,
                                   const char *to) STATUS_MUST_CHECK;
/* Replaces t.* in ROW() by the present columns, so that a later column does not change the result. */
struct status *expr_expand_stars(struct ddl *d, const Sherd__V1__TableDesc *t, bool is_trigger,
                                 char **io_sql) STATUS_MUST_CHECK;
/* The same by the columns of `old`, for the stars that 1.0.0-rc.1 and earlier releases have stored. */
struct status *exprs_expand_stars(struct ddl *d, const Sherd__V1__TableDesc *old,
                                  Sherd__V1__TableDesc *t) STATUS_MUST_CHECK;
/* A column that is named like its table must not take the place of the whole row. */
struct status *exprs_expect_column(struct ddl *d, Sherd__V1__TableDesc *t,
                                   const char *name) STATUS_MUST_CHECK;
/* Rewrites an expression of `parent`, so that a whole-row reference names the partition. */
struct status *expr_for_partition(struct ddl *d, const Sherd__V1__TableDesc *parent,
                                  const char *partition, char **io_sql) STATUS_MUST_CHECK;

/* ---- unbound.c ---- */

/* After a statement: 2BP01 if a name in an old query without sources means something else than in `before`. */
struct status *unbound_queries_check(struct ddl *d, struct catalog *before,
                                     const PgQuery__Node *statement) STATUS_MUST_CHECK;

#endif
