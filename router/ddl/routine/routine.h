/*
 * Statements about functions and procedures. Private to ddl/.
 *
 * A routine is not locked. A change compares its descriptor, and a new name must not exist. Whoever
 * stores a use of it notes that, so that a DROP beside it fails at its commit, as with types.
 */
#ifndef ROUTER_DDL_ROUTINE_ROUTINE_H
#define ROUTER_DDL_ROUTINE_ROUTINE_H

#include "ddl/ddl.h"

#include "catalog/routine.h"

/* ---- store.c ---- */

/* A descriptor with the defaults of CREATE FUNCTION, owned by the current user. It has no id yet. */
struct status *routine_begin(struct ddl *d, PgQuery__Node *const *names, size_t n,
                             Sherd__V1__RoutineDesc **out) STATUS_MUST_CHECK;
/* The routine in r's schema that has its name and inputs; or NULL. */
const Sherd__V1__RoutineDesc *routine_namesake(struct ddl *d, const Sherd__V1__RoutineDesc *r);
/* The key that reserves its name and inputs. */
struct slice routine_signature_key(struct ddl *d, const Sherd__V1__RoutineDesc *r);
/* These add to the change. `old` is the descriptor that r replaces, or NULL. r gets a new version. */
void routine_put(struct ddl *d, const Sherd__V1__RoutineDesc *old, Sherd__V1__RoutineDesc *r);
void routine_delete(struct ddl *d, const Sherd__V1__RoutineDesc *r);
/* The change stores something that calls the routine. */
void routine_note_use(struct ddl *d, uint32_t id);

/* ---- lookup.c ---- */

/* FUNCTION, PROCEDURE, ROUTINE, AGGREGATE or OPERATOR. */
bool object_type_is_routine(PgQuery__ObjectType type);
/* The type of a parameter or a result, which may be a pseudo-type or table.column%TYPE. */
struct status *routine_type(struct ddl *d, const PgQuery__TypeName *name, type_oid *out_type,
                            type_oid *out_domain) STATUS_MUST_CHECK;

/* Exactly one of the two is set. */
struct named_routine {
    const Sherd__V1__RoutineDesc *desc;
    const struct func_def *built_in;
};

/* The routine that `name` or `name(types)` means. 42883 if there is none. */
struct status *routine_find(struct ddl *d, PgQuery__ObjectType type,
                            const PgQuery__ObjectWithArgs *name,
                            struct named_routine *out) STATUS_MUST_CHECK;
/* open_object() with NEED_OWNER or NEED_DROP, whose error calls the routine what the statement does. */
struct status *routine_open(struct ddl *d, PgQuery__ObjectType type, uint32_t oid,
                            uint32_t need) STATUS_MUST_CHECK;
/* routine_find() for a statement that changes it: it must be a user's, and the current user its owner. */
struct status *routine_find_own(struct ddl *d, PgQuery__ObjectType type,
                                const PgQuery__ObjectWithArgs *name,
                                const Sherd__V1__RoutineDesc **out) STATUS_MUST_CHECK;

/* ---- options.c ---- */

/* Applies the clauses of CREATE or ALTER other than AS and LANGUAGE to the descriptor. */
struct status *routine_options(struct ddl *d, Sherd__V1__RoutineDesc *r,
                               PgQuery__Node *const *options, size_t n) STATUS_MUST_CHECK;
/* Sets the position of the error to a location in the statement that runs. */
struct status *routine_error_at(struct ddl *d, struct status *st, int location);

/* ---- create.c, body.c ---- */

struct status *ddl_create_function(struct ddl *d,
                                   const PgQuery__CreateFunctionStmt *s) STATUS_MUST_CHECK;
/* The steps of it that CREATE AGGREGATE shares. */
struct status *routine_use_type(struct ddl *d, const PgQuery__TypeName *name, type_oid *out_type,
                                type_oid *out_domain) STATUS_MUST_CHECK;
struct status *routine_add_param(struct ddl *d, Sherd__V1__RoutineDesc *r,
                                 const PgQuery__FunctionParameter *written) STATUS_MUST_CHECK;
struct status *routine_check_determined(struct ddl *d, const Sherd__V1__RoutineDesc *r,
                                        type_oid result) STATUS_MUST_CHECK;
struct status *routine_take_place_of(struct ddl *d, bool may_replace,
                                     const Sherd__V1__RoutineDesc *old,
                                     Sherd__V1__RoutineDesc *r) STATUS_MUST_CHECK;
/* Binds a body that is written as RETURN or BEGIN ATOMIC into r->statements. */
struct status *routine_bind_body(struct ddl *d, Sherd__V1__RoutineDesc *r,
                                 PgQuery__Node *body) STATUS_MUST_CHECK;
/* Checks the default of a parameter, and binds it into p->default_sql. */
struct status *routine_bind_default(struct ddl *d, Sherd__V1__RoutineParam *p,
                                    PgQuery__Node *value) STATUS_MUST_CHECK;

/* ---- alter.c ---- */

struct status *ddl_alter_function(struct ddl *d,
                                  const PgQuery__AlterFunctionStmt *s) STATUS_MUST_CHECK;
struct status *routine_rename(struct ddl *d, const PgQuery__RenameStmt *s) STATUS_MUST_CHECK;
struct status *routine_set_schema(struct ddl *d,
                                  const PgQuery__AlterObjectSchemaStmt *s) STATUS_MUST_CHECK;
struct status *routine_set_owner(struct ddl *d, const PgQuery__AlterOwnerStmt *s) STATUS_MUST_CHECK;
struct status *routine_drop(struct ddl *d, const PgQuery__DropStmt *s) STATUS_MUST_CHECK;

#endif
