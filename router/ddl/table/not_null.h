/*
 * Statements about NOT NULL as a constraint (catalog/derived/not_null.h).
 *
 * SET NOT NULL and DROP NOT NULL treat inheritance as PostgreSQL 18 does only if the session speaks as 18. What else was
 * possible before constraints NOT NULL had names also keeps its meaning as 15 and 17.
 */
#ifndef ROUTER_DDL_NOT_NULL_H
#define ROUTER_DDL_NOT_NULL_H

#include "catalog/derived/not_null.h"
#include "ddl/ddl.h"

/* ---- new tables and columns ---- */

/* For NOT NULL in a column's definition. */
struct status *not_null_declare(struct ddl *d, const Sherd__V1__TableDesc *t,
                                Sherd__V1__ColumnDesc *column,
                                const PgQuery__Constraint *c) STATUS_MUST_CHECK;
/* Adds the table constraints NOT NULL of the statement. t has all of its columns and keys. */
struct status *not_null_finish_table(struct ddl *d, Sherd__V1__TableDesc *t,
                                     const PgQuery__CreateStmt *s) STATUS_MUST_CHECK;
/* `copy` is a copy of a column for a child. `name` is the constraint's in the parent, or NULL. */
void not_null_inherit(struct ddl *d, Sherd__V1__ColumnDesc *copy, const char *name);
/* Marks the column of t as NOT NULL and valid. A new constraint takes the name of a parent's. */
void not_null_set(struct ddl *d, const Sherd__V1__TableDesc *t, Sherd__V1__ColumnDesc *column);
void not_null_clear(struct ddl *d, Sherd__V1__ColumnDesc *column);

/* ---- other changes of a table ---- */

/* For ddl_put(): stores in t the names that its constraints had in `old`, if one would otherwise be derived differently. */
void not_null_keep_names(struct ddl *d, const Sherd__V1__TableDesc *old, Sherd__V1__TableDesc *t);
/* What no parent passes on is t's own. If t is being attached, nothing else is. */
void not_null_follow_parents(struct ddl *d, Sherd__V1__TableDesc *t, bool is_attached);
/* Whether the column of t can be the child of `wanted`. */
struct status *not_null_fits(struct ddl *d, const Sherd__V1__TableDesc *t,
                             const Sherd__V1__ColumnDesc *column,
                             const Sherd__V1__ColumnDesc *wanted) STATUS_MUST_CHECK;
/* As 18, a primary key that is added to ONLY t needs columns that are NOT NULL in its heirs. */
struct status *not_null_heirs_have_key(struct ddl *d,
                                       const Sherd__V1__TableDesc *t) STATUS_MUST_CHECK;
/* A parent has got the column `added`, which the heir has already as `own`. */
struct status *not_null_merge(struct ddl *d, const Sherd__V1__TableDesc *heir,
                              const Sherd__V1__ColumnDesc *own,
                              const Sherd__V1__ColumnDesc *added) STATUS_MUST_CHECK;
/* A primary key needs constraints that are valid and are inherited, also below t. `column` may be NULL. */
struct status *not_null_allows_key(struct ddl *d, const Sherd__V1__TableDesc *t,
                                   const Sherd__V1__ColumnDesc *column) STATUS_MUST_CHECK;
/* 42710 if, as far as the session can see, a constraint NOT NULL has the name. */
struct status *not_null_leaves_name(struct ddl *d, const Sherd__V1__TableDesc *t,
                                    const char *name) STATUS_MUST_CHECK;

/* ---- commands ---- */

/* The column whose constraint a statement means by this name, or NULL. A constraint that the session cannot see
 * is found only by a name that a user has chosen. */
const Sherd__V1__ColumnDesc *not_null_meant(struct ddl *d, const Sherd__V1__TableDesc *t,
                                            const char *name);
/* Runs a command of ALTER TABLE in t and below it, if it is about such a constraint. */
struct status *not_null_command(struct ddl *d, const Sherd__V1__TableDesc *t,
                                const PgQuery__AlterTableCmd *c, bool is_only,
                                bool *out_is_done) STATUS_MUST_CHECK;
struct status *not_null_rename(struct ddl *d, const Sherd__V1__TableDesc *t,
                               const Sherd__V1__ColumnDesc *column,
                               const PgQuery__RenameStmt *s) STATUS_MUST_CHECK;
/* As 18: 42710 if `old` has a constraint with the name that a new column gives its NOT NULL. */
struct status *not_null_check_added(struct ddl *d, const Sherd__V1__TableDesc *old,
                                    const Sherd__V1__ColumnDesc *column) STATUS_MUST_CHECK;

#endif
