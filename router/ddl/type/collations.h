/* Collations in schema changes and in the system relations. Private to ddl/. */
#ifndef ROUTER_DDL_COLLATIONS_H
#define ROUTER_DDL_COLLATIONS_H

#include "catalog/builtin_ids.h"
#include "catalog/names.h"
#include "ddl/ddl.h"

/* ---- collations.c ---- */
struct status *ddl_create_collation(struct ddl *d, const PgQuery__DefineStmt *s) STATUS_MUST_CHECK;
struct status *collation_drop(struct ddl *d, const PgQuery__DropStmt *s) STATUS_MUST_CHECK;
/* One that a user has made, by a list of names. It is opened with that need. */
struct status *collation_made(struct ddl *d, const PgQuery__Node *names, uint32_t need,
                              const Sherd__V1__TypeDesc **out) STATUS_MUST_CHECK;
/* COLLATE of a column, a domain or an index, of that type. */
struct status *collation_use(struct ddl *d, type_oid type, PgQuery__Node *const *names, size_t n,
                             uint32_t *out) STATUS_MUST_CHECK;
/* What a column or a domain keeps: its clause's collation, or its domain's; 0 for its type's. */
struct status *collation_declared(struct ddl *d, type_oid type, type_oid domain,
                                  const PgQuery__CollateClause *c, uint32_t *out) STATUS_MUST_CHECK;
/* The same for a column that a query gives. 42P22 of none. */
struct status *collation_derived(struct ddl *d, const struct plan_column *c,
                                 uint32_t *out) STATUS_MUST_CHECK;
/* Of an expression over the table's columns. */
uint32_t collation_over(struct ddl *d, const Sherd__V1__TableDesc *t, const struct expr *e);
/* In a text that the catalog keeps, a user's collation becomes "#<oid>", as a type does. */
struct status *collation_settle(struct ddl *d, PgQuery__CollateClause *c) STATUS_MUST_CHECK;
bool database_option_is_locale(const char *name);
/* From the options of CREATE DATABASE. */
struct status *database_locales(struct ddl *d, const PgQuery__CreatedbStmt *s,
                                Sherd__V1__Locales **out) STATUS_MUST_CHECK;

/* ---- index_order.c ---- */
/* Gives the columns of an index whose keys are about to be written the order of their collations,
 * and decides whether its entries are covering. */
struct status *index_set_order(struct ddl *d, const Sherd__V1__TableDesc *t,
                               Sherd__V1__IndexDesc *ix) STATUS_MUST_CHECK;
/* The same for an index that is about to be rebuilt. It also gets today's text rules
 * (analyze/expr/old_rules.h), for which t may get virtual columns. */
struct status *index_renew_rules(struct ddl *d, Sherd__V1__TableDesc *t,
                                 Sherd__V1__IndexDesc *ix) STATUS_MUST_CHECK;

/* Gives a new column of a PRIMARY KEY or UNIQUE constraint the locale of a nondeterministic collation. */
void index_column_set_equality(struct ddl *d, const Sherd__V1__ColumnDesc *c,
                               Sherd__V1__IndexColumn *key);
/* Whether the same texts are equal in both columns. */
bool columns_equate_alike(struct ddl *d, const Sherd__V1__ColumnDesc *x,
                          const Sherd__V1__ColumnDesc *y);

#endif
