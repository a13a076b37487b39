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

/* ---- extension.c ---- */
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
/* Those in a schema that is dropped, or with NULL in a database: 2BP01 without CASCADE. */
struct status *extensions_drop_with(struct ddl *d, uint32_t database,
                                    const Sherd__V1__SchemaDesc *schema,
                                    bool cascade) STATUS_MUST_CHECK;
/* The one that gives the access method its classes for plain types, or none. */
enum extension extension_of_method(const char *method);
/* Whose operator class a column of an index has. */
enum extension extension_of_class(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix,
                                  size_t column);
/* As type_note_use(); nothing for EXTENSION_NONE. */
void extension_note_use(struct ddl *d, enum extension e);
/* Whether a kept text of t (or NULL) uses an operator of it that no schema marks. */
bool extension_is_implied(struct ddl *d, enum extension e, const Sherd__V1__TableDesc *t,
                          const char *sql);
/* For each node of a tree whose text will be kept: a member gets the schema "#<extension>". */
void extension_settle(struct ddl *d, ProtobufCMessage *m);

/* ---- system_extension.c ---- */
struct row_maker;
/* What stands before the name of a function, type or operator class: "" or "public.". */
const char *extension_prefix(const struct plan_env *env, struct arena *a, uint32_t member);
/* The kept text with the schemas of extensions, where they are needed. */
const char *extensions_shown(const struct plan_env *env, struct arena *a, const char *sql);
/* False for a member of an extension that the database does not have. */
bool member_is_listed(const struct row_maker *m, uint32_t member);
uint32_t member_schema(const struct plan_env *env, uint32_t member);
/* Puts its schema and its owner, also of what is built in. */
void put_member_place(struct row_maker *m, uint32_t member);
/* pg_describe_object() of an extension, function, operator or operator class; NULL: it is none. */
const char *member_words(const struct plan_env *env, struct arena *a, uint32_t class_id,
                         uint32_t oid);
void extension_dependencies(struct row_maker *m);
void extension_descriptions(struct row_maker *m);

/* ---- system_search.c ---- */
/* The comment of a built-in object of full-text search, or NULL. */
const char *search_description(struct arena *a, uint32_t class_id, uint32_t oid);

#endif
