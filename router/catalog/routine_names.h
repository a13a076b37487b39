/*
 * Functions and operators by their oids and by the texts of regproc, regprocedure and regoperator.
 *
 * The function table of sql/ knows the built-in ones that a statement can call. This file adds those
 * of users, and the *support functions*, which a catalog may name but no statement can call.
 */
#ifndef ROUTER_CATALOG_ROUTINE_NAMES_H
#define ROUTER_CATALOG_ROUTINE_NAMES_H

#include "routine.h"
#include "triggers.h"

#define CLASS_PG_CAST 2605
#define CLASS_PG_LANGUAGE 2612
#define CLASS_PG_OPERATOR 2617

/* The name under which all casts are stored. */
#define ROUTINE_CAST_NAME "(cast)"

enum support_kind { SUPPORT_TRIGGER, SUPPORT_RESTRICT, SUPPORT_JOIN };

/* A built-in trigger function, or a selectivity estimator that CREATE OPERATOR may name. */
struct support_function {
    uint32_t oid;
    enum support_kind kind;
    const char *name;
};

/* Each returns NULL if there is none. */
const struct support_function *support_function_at(size_t index);
const struct support_function *support_function_named(const char *name);

/* The oid of the system relation that lists it: pg_proc, pg_operator or pg_cast. */
uint32_t routine_class(const Sherd__V1__RoutineDesc *d);
/* The routine of that class in the database, or NULL. */
const Sherd__V1__RoutineDesc *routine_in_class(const struct plan_env *env, uint32_t class_id,
                                               uint32_t oid);
/* As pg_describe_object() has it: "function f(integer)", "cast from a to b". */
const char *routine_description(const struct plan_env *env, struct arena *a,
                                const Sherd__V1__RoutineDesc *d);
/* The name by which a statement calls the function, built in or not; NULL if there is none. */
const char *function_name_text(const struct plan_env *env, struct arena *a, uint32_t oid);

/* Appends the text of a value of `type`. Returns false if the oid is none of this file's. */
bool routine_name_put(const struct plan_env *env, type_oid type, uint32_t oid, struct buf *out);
/* The reverse. *out is 0 if nothing has that name, and 42725 is raised if several have. */
struct status *routine_name_find(const struct plan_env *env, type_oid type, struct slice text,
                                 uint32_t *out) STATUS_MUST_CHECK;

#endif
