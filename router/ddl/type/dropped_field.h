/* Removes dropped fields from the stored values of composite types and of tables' row types
 * (catalog/derived/row_values.h). A table is rewritten only if one of its values has such a field. */
#ifndef ROUTER_DDL_DROPPED_FIELD_H
#define ROUTER_DDL_DROPPED_FIELD_H

#include "ddl/ddl.h"

/* Before a drop: 0A000 if the field is a part of a partition key's values. */
struct status *field_check_unused(struct ddl *d, uint32_t id, uint32_t ordinal) STATUS_MUST_CHECK;
/* Whether this new form of a table drops a field of its row type. */
bool table_drops_field(const struct ddl *d, const Sherd__V1__TableDesc *t);
/* After a drop has been applied: locks the tables that store the type `id`, clears their values, and
 * marks its dropped fields as cleared. It too fails for a partition key. Before the upgrade is finished,
 * it fails if a table stores the type, and otherwise leaves the fields uncleared. */
struct status *dropped_fields_clear(struct ddl *d, uint32_t id) STATUS_MUST_CHECK;
/* The same for each type in the table's columns that an earlier release has left uncleared. The
 * statement's role must own those types. */
struct status *dropped_fields_clear_in_table(struct ddl *d, uint32_t table_id) STATUS_MUST_CHECK;
/* For a table that has just been created empty: marks the types that no other table stores. 55000 if it
 * still has a key on an uncleared field. */
struct status *dropped_fields_admit_table(struct ddl *d, uint32_t table_id) STATUS_MUST_CHECK;
/* Refuses a new form of a table that would give it its first key on an uncleared field. */
struct status *dropped_fields_refuse_keys(const struct ddl *d,
                                          const Sherd__V1__TableDesc *t) STATUS_MUST_CHECK;

#endif
