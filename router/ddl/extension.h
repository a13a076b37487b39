/* Statements on extensions, and their rows in the system catalogs. Private to ddl/. */
#ifndef ROUTER_DDL_EXTENSION_H
#define ROUTER_DDL_EXTENSION_H

#include "ddl.h"

#include "catalog/extension.h"

#define CLASS_PG_EXTENSION 3079

/* Every PostgreSQL database has it, and dumps and migrations name it: so it is listed here too,
 * without a descriptor. */
#define PLPGSQL_NAME "plpgsql"
#define PLPGSQL_COMMENT "PL/pgSQL procedural language"

/* What CREATE EXTENSION asks for. The schema and the version may be NULL. */
struct extension_request {
    const char *name, *schema, *version;
    bool cascades;
    const struct extension_request *required_by; /* or NULL */
};

/* ---- extension.c ---- */
/* Gives the id of an extension that another one requires. With CASCADE, it creates a missing one. */
struct status *extension_require(struct ddl *d, const char *name, const struct extension_request *by,
                                 uint32_t *out_id) STATUS_MUST_CHECK;
struct status *extension_not_available(const char *name);
struct status *ddl_alter_members(struct ddl *d,
                                 const PgQuery__AlterExtensionContentsStmt *s) STATUS_MUST_CHECK;
struct status *ddl_create_extension(struct ddl *d,
                                    const PgQuery__CreateExtensionStmt *s) STATUS_MUST_CHECK;
struct status *ddl_update_extension(struct ddl *d,
                                    const PgQuery__AlterExtensionStmt *s) STATUS_MUST_CHECK;
struct status *extension_set_schema(struct ddl *d,
                                    const PgQuery__AlterObjectSchemaStmt *s) STATUS_MUST_CHECK;
struct status *extension_drop(struct ddl *d, const PgQuery__DropStmt *s) STATUS_MUST_CHECK;
/* Of COMMENT ON; 0: there is nothing to change. */
struct status *extension_commented(struct ddl *d, const PgQuery__CommentStmt *s,
                                   uint32_t *out_oid) STATUS_MUST_CHECK;
struct slice extension_key(struct ddl *d, const Sherd__V1__ExtensionDesc *x);
/* Whether the type with this id belongs to an extension. Only its extension may change or drop it. */
bool extension_has_row_type(struct ddl *d, uint32_t id);
/* 2BP01 for such a type. The verb is "drop" or "alter". */
struct status *extension_guard_type(struct ddl *d, const Sherd__V1__TypeDesc *t,
                                    const char *verb) STATUS_MUST_CHECK;
/* As type_note_use(); nothing for EXTENSION_NONE. */
void extension_note_use(struct ddl *d, enum extension e);
/* The same for each built-in extension that a permanent object of the change may depend on. */
struct status *extensions_note_mentioned(struct ddl *d) STATUS_MUST_CHECK;
/* For each node of a tree whose text will be kept: a member gets the schema "#<extension>". */
void extension_settle(struct ddl *d, ProtobufCMessage *m);

#endif
