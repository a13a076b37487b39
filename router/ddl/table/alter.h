/* What the files of ALTER TABLE share. */
#ifndef ROUTER_DDL_ALTER_H
#define ROUTER_DDL_ALTER_H

#include "ddl/ddl.h"

#define TABLE_COLUMNS_MAX 1600

struct relation;

/* Puts the new form of a table that the statement has changed. */
struct status *commit_table(struct ddl *d, Sherd__V1__TableDesc *t) STATUS_MUST_CHECK;
const char *table_ref(struct ddl *d, const Sherd__V1__TableDesc *t);
/* For a statement of our own that must not reach its heirs: with ONLY, unless it is partitioned. */
const char *table_alone(struct ddl *d, const Sherd__V1__TableDesc *t);
/* The present form of a table that cannot have gone: it is locked, or its parent is. */
const Sherd__V1__TableDesc *table_now(const struct ddl *d, uint32_t id);
bool table_is_temporary(const struct ddl *d, const Sherd__V1__TableDesc *t);
/* "a, b", to be parsed or shown. */
const char *column_list(struct ddl *d, const Sherd__V1__TableDesc *t, size_t n,
                        const uint32_t *ordinals);
/* ctid, xmin and their kin. */
bool is_system_column(const char *name);
/* 42701 for the name of a system column. */
struct status *check_column_name(const char *name) STATUS_MUST_CHECK;
/* Before t takes part in partitioning or inheritance: no column of it may hide tableoid. */
struct status *check_keeps_tableoid(const Sherd__V1__TableDesc *t) STATUS_MUST_CHECK;
struct status *check_column_options(struct ddl *d, size_t n,
                                    PgQuery__Node **options) STATUS_MUST_CHECK;
PgQuery__Node *name_node(struct ddl *d, const char *s);
/* 0A000 for what no default may have in it. */
struct status *check_default(PgQuery__Node *n) STATUS_MUST_CHECK;
/* Appends the keys, checks and foreign keys of a definition as constraints of the table; out has
 * room for all of its constraints. */
struct status *column_table_constraints(struct ddl *d, const PgQuery__ColumnDef *def,
                                        PgQuery__Constraint *out, size_t *io_n) STATUS_MUST_CHECK;
/* A definition without a type, of a column that the new table has from elsewhere. */
struct status *column_with_options(struct ddl *d, Sherd__V1__TableDesc *t,
                                   const PgQuery__CreateStmt *s, size_t element) STATUS_MUST_CHECK;
/* Puts t with its new index, and fills that under the lock. */
struct status *index_add_locked(struct ddl *d, Sherd__V1__TableDesc *t,
                                Sherd__V1__IndexDesc *ix) STATUS_MUST_CHECK;
/* like.c: a new partition gets the columns and the primary key of its parent; a table that is there
 * gets an index like one of src. */
struct status *like_parent(struct ddl *d, Sherd__V1__TableDesc *t,
                           const Sherd__V1__TableDesc *src) STATUS_MUST_CHECK;
struct status *like_index(struct ddl *d, const Sherd__V1__TableDesc *old,
                          const Sherd__V1__TableDesc *src, const Sherd__V1__IndexDesc *from,
                          uint32_t *out_oid) STATUS_MUST_CHECK;
/* Appends to t what an heir has of the column. not_null_name: that of its constraint, or NULL. */
Sherd__V1__ColumnDesc *like_inherited(struct ddl *d, Sherd__V1__TableDesc *t,
                                      const Sherd__V1__ColumnDesc *from, const char *not_null_name);
/* The PRIMARY KEY or UNIQUE that would make such an index. */
PgQuery__Constraint like_key(struct ddl *d, const Sherd__V1__TableDesc *src,
                             const Sherd__V1__IndexDesc *ix);
/* CREATE INDEX for a constraint, but for its columns. */
PgQuery__IndexStmt index_of_constraint(struct ddl *d, const Sherd__V1__TableDesc *t,
                                       const PgQuery__Constraint *c);
/* exclude.c: a PRIMARY KEY or UNIQUE that is WITHOUT OVERLAPS, and the type that its last column needs. */
struct status *exclusion_add_key(struct ddl *d, const Sherd__V1__TableDesc *t,
                                 const PgQuery__Constraint *c) STATUS_MUST_CHECK;
struct status *check_period_type(const Sherd__V1__ColumnDesc *c) STATUS_MUST_CHECK;
/* ADD EXCLUDE; and its last step before the index is put, which orders the columns. */
struct status *exclusion_add(struct ddl *d, const Sherd__V1__TableDesc *t,
                             const PgQuery__Constraint *c) STATUS_MUST_CHECK;
struct status *exclusion_define(struct ddl *d, const Sherd__V1__TableDesc *t,
                                const PgQuery__IndexStmt *s,
                                Sherd__V1__IndexDesc *ix) STATUS_MUST_CHECK;
/* Adds to the change: tables that `old` referred to, and its new form t does not, forget it. */
struct status *unreference_lost(struct ddl *d, const Sherd__V1__TableDesc *old,
                                const Sherd__V1__TableDesc *t) STATUS_MUST_CHECK;
/* Only makes the index of a PRIMARY KEY (columns) that is not deferrable, and claims its name. */
struct status *primary_key_from_def(struct ddl *d, const Sherd__V1__TableDesc *t,
                                    const PgQuery__Constraint *c,
                                    Sherd__V1__IndexDesc **out) STATUS_MUST_CHECK;
/* 42P16 when it has one. */
struct status *check_no_primary_key(const Sherd__V1__TableDesc *t) STATUS_MUST_CHECK;
/* The relation of the statement is not there: 42P01, or a notice. */
struct status *missing_relation(struct ddl *d, const char *name, bool is_ok) STATUS_MUST_CHECK;
/* Of the descriptor's constraints: not the keys, which are indexes. NULL: none. */
Sherd__V1__ConstraintDesc *find_constraint(const Sherd__V1__TableDesc *t, const char *name);
struct status *constraint_exists(const Sherd__V1__TableDesc *t, const char *name) STATUS_MUST_CHECK;
struct status *no_constraint(const Sherd__V1__TableDesc *t, const char *name) STATUS_MUST_CHECK;
struct status *no_column(const Sherd__V1__TableDesc *t, const char *name) STATUS_MUST_CHECK;
struct status *has_nulls(const Sherd__V1__TableDesc *t, const char *column) STATUS_MUST_CHECK;
/* Whether all rows that are there keep it: 23503, 23514. */
struct status *validate_constraint(struct ddl *d, const Sherd__V1__TableDesc *t,
                                   const Sherd__V1__ConstraintDesc *k) STATUS_MUST_CHECK;

/* ---- commands (alter_column.c, alter_type.c) ---- */
/* Any of them, on this one table. */
struct status *alter_command(struct ddl *d, const Sherd__V1__TableDesc *t,
                             const PgQuery__AlterTableCmd *c) STATUS_MUST_CHECK;
struct status *alter_add_column(struct ddl *d, const Sherd__V1__TableDesc *old,
                                const PgQuery__AlterTableCmd *c) STATUS_MUST_CHECK;
/* Columns that are added between these calls get their values at the end, together and row by row.
 * awaits_types: changes of types will follow them before the end. */
void alter_begin_columns(struct ddl *d, bool awaits_types);
bool alter_awaits_types(const struct ddl *d);
bool alter_is_column_pending(const struct ddl *d, uint32_t table_id, uint32_t ordinal);
/* Hands the table's pending values to a caller that rewrites it. Returns their number. */
int alter_take_values(struct ddl *d, uint32_t table_id, struct new_value *out);
struct status *alter_end_columns(struct ddl *d, uint32_t table_id) STATUS_MUST_CHECK;
/* Gives a partition or an heir the column that its parent has just got. */
struct status *alter_repeat_column(struct ddl *d, const Sherd__V1__TableDesc *old,
                                   const Sherd__V1__ColumnDesc *column) STATUS_MUST_CHECK;
struct status *alter_drop_column(struct ddl *d, const Sherd__V1__TableDesc *old,
                                 const PgQuery__AlterTableCmd *c) STATUS_MUST_CHECK;
/* Drops the column from all of these tables at once; each of them has it. */
struct status *drop_column_in(struct ddl *d, const Sherd__V1__TableDesc *const *tables, int n,
                              const PgQuery__AlterTableCmd *c) STATUS_MUST_CHECK;
struct status *alter_column_name(struct ddl *d, const Sherd__V1__TableDesc *t,
                                 const PgQuery__RenameStmt *s) STATUS_MUST_CHECK;
struct status *alter_default(struct ddl *d, const Sherd__V1__TableDesc *old,
                             const PgQuery__AlterTableCmd *c) STATUS_MUST_CHECK;
struct status *alter_not_null(struct ddl *d, const Sherd__V1__TableDesc *old,
                              const PgQuery__AlterTableCmd *c, bool on) STATUS_MUST_CHECK;
/* Whether a USING clause may change or read what the default of a new column changes or reads. */
bool alter_types_are_stateful(struct ddl *d, const Sherd__V1__TableDesc *t,
                              const PgQuery__AlterTableCmd *const *cmds, size_t ncmds);
/* All of a statement at once, in the partitions and heirs too. first: the catalog at its start. */
struct status *alter_column_types(struct ddl *d, const Sherd__V1__TableDesc *t,
                                  const struct catalog *first,
                                  const PgQuery__AlterTableCmd *const *cmds,
                                  size_t ncmds) STATUS_MUST_CHECK;
struct status *alter_drop_expression(struct ddl *d, const Sherd__V1__TableDesc *old,
                                     const PgQuery__AlterTableCmd *c) STATUS_MUST_CHECK;
struct status *alter_set_expression(struct ddl *d, const Sherd__V1__TableDesc *t,
                                    const PgQuery__AlterTableCmd *c,
                                    bool is_only) STATUS_MUST_CHECK;
struct status *check_may_add_identity(const Sherd__V1__TableDesc *t,
                                      const char *column) STATUS_MUST_CHECK;
struct status *alter_add_identity(struct ddl *d, const Sherd__V1__TableDesc *old,
                                  const PgQuery__AlterTableCmd *c) STATUS_MUST_CHECK;
struct status *alter_set_identity(struct ddl *d, const Sherd__V1__TableDesc *old,
                                  const PgQuery__AlterTableCmd *c) STATUS_MUST_CHECK;
struct status *alter_drop_identity(struct ddl *d, const Sherd__V1__TableDesc *old,
                                   const PgQuery__AlterTableCmd *c) STATUS_MUST_CHECK;
struct status *alter_constraint(struct ddl *d, const Sherd__V1__TableDesc *old,
                                const PgQuery__AlterTableCmd *c) STATUS_MUST_CHECK;
/* What changes no answer, or is refused (alter_option.c). */
struct status *alter_option(struct ddl *d, const Sherd__V1__TableDesc *t,
                            const PgQuery__AlterTableCmd *c) STATUS_MUST_CHECK;
struct status *alter_other_relation(struct ddl *d, const struct relation *r,
                                    const PgQuery__AlterTableCmd *c) STATUS_MUST_CHECK;
struct status *alter_relation_owner(struct ddl *d, const struct relation *r,
                                    const PgQuery__RoleSpec *to) STATUS_MUST_CHECK;

struct status *alter_add_constraint(struct ddl *d, const Sherd__V1__TableDesc *old,
                                    const PgQuery__Constraint *c) STATUS_MUST_CHECK;

/* Whether the expression (NULL or empty: none) reads the column. */
struct status *reads_column(struct ddl *d, const Sherd__V1__TableDesc *t, const char *sql,
                            const Sherd__V1__ColumnDesc *col, bool *out) STATUS_MUST_CHECK;

/* ---- typed_table.c ---- */
/* CREATE TABLE ... OF; ALTER TABLE ... OF and NOT OF. */
struct status *typed_columns(struct ddl *d, Sherd__V1__TableDesc *t,
                             const PgQuery__TypeName *name) STATUS_MUST_CHECK;
struct status *typed_alter(struct ddl *d, const Sherd__V1__TableDesc *old,
                           const PgQuery__AlterTableCmd *c) STATUS_MUST_CHECK;
/* 42809 when the command would change the columns of a typed table. */
struct status *typed_refuse(const Sherd__V1__TableDesc *t,
                            const PgQuery__AlterTableCmd *c) STATUS_MUST_CHECK;
/* The tables of a type follow a command of ALTER TYPE, or (c NULL) the renaming of a field. */
struct status *typed_follow(struct ddl *d, const Sherd__V1__TypeDesc *type,
                            const PgQuery__AlterTableCmd *c,
                            const PgQuery__RenameStmt *rename) STATUS_MUST_CHECK;

#endif
