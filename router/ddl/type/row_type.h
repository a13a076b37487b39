/* What the values of a composite type, or of a table's row type, allow to be changed. Private to ddl/. */
#ifndef ROUTER_DDL_ROW_TYPE_H
#define ROUTER_DDL_ROW_TYPE_H

#include "catalog/table_set.h"
#include "ddl/ddl.h"

/* The change declares something of the type, which may be any. */
struct status *row_type_use(struct ddl *d, type_oid type) STATUS_MUST_CHECK;
/* 42P16 when a field or column of that type would make the type or table `id` a part of itself. */
struct status *row_type_check_member(struct ddl *d, uint32_t id, type_oid type) STATUS_MUST_CHECK;
/* 0A000 when a column has values of the type or table `id`, or row values with that domain in them:
 * nobody rewrites or checks those. */
struct status *row_type_refuse_stored(struct ddl *d, uint32_t id) STATUS_MUST_CHECK;
/* 2BP01 when a kept text spells out a value of it, which has to have as many fields as it has. */
struct status *row_type_refuse_spelled(struct ddl *d, uint32_t id) STATUS_MUST_CHECK;
/* The same for a text that names the field and does not follow a change of it. */
struct status *row_type_refuse_named(struct ddl *d, uint32_t id,
                                     const char *field) STATUS_MUST_CHECK;
/* The tables are dropped, and their types with them: 2BP01, or what uses those goes too. */
struct status *row_types_drop(struct ddl *d, const struct table_set *x,
                              bool cascade) STATUS_MUST_CHECK;

/* type_users.c: the same for one type. kind: "type", "table" ...; gone: these do not count. */
struct status *type_drop_dependents(struct ddl *d, const Sherd__V1__TypeDesc *t, const char *kind,
                                    const struct table_set *gone, bool cascade) STATUS_MUST_CHECK;

#endif
