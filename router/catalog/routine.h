/*
 * Routines: the functions and procedures that users create.
 *
 * A RoutineDesc is the stored definition. A `struct routine` is that definition *bound* to the types
 * of one call, so that none of its types is polymorphic any more. In an expression, a call of a
 * routine is an EXPR_CALL whose `func` is the first member of such a struct.
 *
 * The *inputs* are the parameters that a call passes a value for: IN, INOUT and VARIADIC. The
 * *outputs* are those that make up the result: OUT, INOUT and the columns of RETURNS TABLE.
 */
#ifndef ROUTER_CATALOG_ROUTINE_H
#define ROUTER_CATALOG_ROUTINE_H

#include "router/env.h"
#include "sql/signature.h"

#define CLASS_PG_PROC 1255

enum { ROUTINE_ARGS_MAX = 100 };

/* RoutineDesc.language */
enum { LANGUAGE_INTERNAL = 12, LANGUAGE_C = 13, LANGUAGE_SQL = 14, LANGUAGE_PLPGSQL = 13563 };

/* RoutineParam.mode */
enum {
    PARAM_IN = 'i',
    PARAM_OUT = 'o',
    PARAM_INOUT = 'b',
    PARAM_VARIADIC = 'v',
    PARAM_TABLE = 't',
};

/* RoutineDesc.body_form */
enum { BODY_TEXT, BODY_RETURN, BODY_ATOMIC };

/* Such a function has a body in SQL that calls the built-in one (ddl/routine/built_in.h). */
static inline bool routine_names_built_in(const Sherd__V1__RoutineDesc *d)
{
    return d->aggregate == NULL && (d->language == LANGUAGE_C || d->language == LANGUAGE_INTERNAL);
}

/* ---- descriptors ---- */

static inline bool param_is_input(const Sherd__V1__RoutineParam *p)
{
    return p->mode != PARAM_OUT && p->mode != PARAM_TABLE;
}

static inline bool param_is_output(const Sherd__V1__RoutineParam *p)
{
    return p->mode != PARAM_IN && p->mode != PARAM_VARIADIC;
}

/* The type as it was written: the domain, if it is one. */
static inline type_oid param_declared_type(const Sherd__V1__RoutineParam *p)
{
    return p->domain != 0 ? p->domain : p->type;
}

/* The type of the arguments that a VARIADIC parameter of this type takes; 0 if it is no array. */
static inline type_oid variadic_element(type_oid type)
{
    if (type == TYPE_ANYARRAY) {
        return TYPE_ANYELEMENT;
    }
    return type == TYPE_ANYCOMPATIBLEARRAY ? TYPE_ANYCOMPATIBLE : type_element(type);
}

static inline bool routine_is_procedure(const Sherd__V1__RoutineDesc *d)
{
    return d->kind == SHERD__V1__ROUTINE_KIND__ROUTINE_PROCEDURE;
}

/* Whether pg_proc lists it. Operators and casts are only stored as routines. */
static inline bool routine_is_in_pg_proc(const Sherd__V1__RoutineDesc *d)
{
    return d->kind <= SHERD__V1__ROUTINE_KIND__ROUTINE_AGGREGATE;
}

enum func_volatility routine_volatility(const Sherd__V1__RoutineDesc *d);
/* "function", "procedure", "aggregate", "operator" or "cast". */
const char *routine_noun(const Sherd__V1__RoutineDesc *d);
/* The declared types of the inputs, which identify it among the routines of its name and schema.
 * Returns how many there are. */
int routine_input_types(const Sherd__V1__RoutineDesc *d, type_oid out[ROUTINE_ARGS_MAX]);
bool routine_has_same_inputs(const Sherd__V1__RoutineDesc *x, const Sherd__V1__RoutineDesc *y);
bool routine_is_polymorphic(const Sherd__V1__RoutineDesc *d);

/* ---- names ---- */

struct routine_list {
    int n;
    const Sherd__V1__RoutineDesc **v;
};

/* All kinds, in order of id. Database 0 means all databases. */
struct routine_list routines_of(const struct catalog *c, uint32_t database, struct arena *a);
/* Those with this name in any schema. */
struct routine_list routines_called(const struct catalog *c, uint32_t database, struct arena *a,
                                    const char *name);
/* The routines of all kinds with this name in the schema. With schema 0, those that the search path
 * leads to, in its order. As in PostgreSQL, that never includes the temporary schema. */
struct routine_list routines_named(const struct plan_env *env, struct arena *a, uint32_t schema,
                                   const char *name);
/* Where the schema stands in the search path of routines; -1 if it does not. */
int routine_path_position(const struct plan_env *env, uint32_t schema);
/* Whether its name and input types find it without a schema. */
bool routine_is_visible(const struct plan_env *env, const Sherd__V1__RoutineDesc *d);
/* The quoted name, with its schema unless it is visible. */
const char *routine_name_text(const struct plan_env *env, struct arena *a,
                              const Sherd__V1__RoutineDesc *d);
/* "f(integer,text)", as regprocedure and CONTEXT lines have it. */
const char *routine_signature(const struct plan_env *env, struct arena *a,
                              const Sherd__V1__RoutineDesc *d);

/* ---- bound routines ---- */

/* What a language keeps for a call site, such as a reference to compiled code. `release` is called
 * when the arena of the routine ends. Sessions that share a plan share this too. */
struct routine_cache {
    void *data;
    void (*release)(void *data);
    /* The session layer's: this role had EXECUTE in the catalog of this revision. */
    uint64_t allowed_role;
    uint64_t allowed_revision;
};

/* It is valid as long as its arena and the catalog snapshot of `desc` are. */
struct routine {
    struct func_def func;
    const Sherd__V1__RoutineDesc *desc;
    const struct type_field *params; /* one for each of desc->params; the name may be empty */
    int ninputs;
    const int *inputs; /* for each argument of a call, its index in `params` */
    int noutputs;
    const int *outputs;       /* likewise */
    struct type_field result; /* of the value, or of each value of the set */
    /* The fields of a result that is a row, by ordinal and with the dropped ones. They come from the
     * outputs, the composite type, or the column definition list of the call. NULL: the result is a
     * scalar, or a record whose fields only the body knows. */
    const struct type_field *columns;
    int ncolumns;
    uint32_t collation; /* of the arguments, which the parameters take on; 0: the default */
    struct routine_cache *cache;
};

/* Whether a call of a routine is anywhere in it, sub-selects apart. */
bool expr_calls_routine(const struct expr *e);

/* NULL for a built-in function. */
static inline const struct routine *routine_of(const struct func_def *f)
{
    return f != NULL && f->routine_id != 0 ? (const struct routine *)(const void *)f : NULL;
}

/* Binds the routine to the types of its inputs; TYPE_UNKNOWN stands for an untyped literal, and a
 * VARIADIC input is an array. Only polymorphic parameters look at them, so `inputs` may be NULL if
 * there is none. 42804 if they do not determine the polymorphic types. */
struct status *routine_bind(const struct plan_env *env, struct arena *a,
                            const Sherd__V1__RoutineDesc *d, const type_oid *inputs,
                            struct routine **out) STATUS_MUST_CHECK;

#endif
