/*
 * Calls of users' routines in statements.
 *
 *   analyze_func()
 *     routine_resolve()       routine_resolve.c: chooses among routines and built-in functions
 *     routine_expr()          routine_expr.c: defaults, VARIADIC, casts; then the call,
 *       inline_routine()      inline.c: or the body in its place
 *
 * A stored text names a routine as "#<oid>".name(...), so that neither a rename nor a new overload
 * changes its meaning. Any other name in such a text was a built-in function when it was stored.
 */
#ifndef ROUTER_ANALYZE_ROUTINES_H
#define ROUTER_ANALYZE_ROUTINES_H

#include "analyze/analyze.h"
#include "catalog/routine.h"

/* ---- routine_resolve.c ---- */

/* The routine that a call means, and where its arguments go. */
struct routine_match {
    const Sherd__V1__RoutineDesc *desc; /* NULL: no routine is the best match */
    const int *param_of; /* for each argument, its index in desc->params; VARIADIC ones repeat it */
    bool is_packed;      /* the VARIADIC arguments are elements, not one array */
};

/* JDBC passes a parameter of the type void in the place of each output. */
static inline bool is_output_marker(const struct expr *e)
{
    return e->kind == EXPR_PARAM && e->type == TYPE_VOID;
}

/* The oid in the schema part of a stored call; else 0. */
uint32_t routine_token(const char *schema);

/* Whether the text was bound when it was stored, so that a plain name means what is built in. */
bool is_stored_text(const struct plan_env *env);

/* Leaves out->desc NULL if a built-in function is the best match, or if nothing matches. With
 * `with_outputs`, as in CALL, OUT parameters take an argument too. */
struct status *routine_resolve(struct analyzer *z, const struct call_args *c, bool with_outputs,
                               struct routine_match *out) STATUS_MUST_CHECK;
/* 42883 for the call; `noun` is "function" or "procedure". */
struct status *routine_unknown(struct analyzer *z, const struct call_args *c, const char *noun);
/* "s.f(integer, b => text)", for messages. */
const char *call_signature(struct analyzer *z, const struct call_args *c);

/* ---- routine_expr.c ---- */

/* Binds the routine. *out_args gets one expression of the right type for each of its inputs. */
struct status *routine_arguments(struct analyzer *z, const struct call_args *c,
                                 const struct routine_match *m, struct routine **out,
                                 struct expr ***out_args) STATUS_MUST_CHECK;
/* The call of a bound function. A function that returns a set is never inlined here, and its call
 * still has to pass through srf_call(). */
struct status *routine_expr(struct analyzer *z, const struct routine *r, struct expr **args,
                            int location, struct expr **out) STATUS_MUST_CHECK;
/* Both steps, for a function that is known by its id, such as that of an operator or a cast. */
struct status *routine_apply(struct analyzer *z, const Sherd__V1__RoutineDesc *d, int nargs,
                             struct expr **args, int location, struct expr **out) STATUS_MUST_CHECK;
/* If the text is about to be stored, notes that the name at call.location means call.routine. */
void note_binding(const struct analyzer *z, struct literal call);
/* The call as it was written, after routine_resolve() has found a routine. */
struct status *analyze_routine(struct analyzer *z, struct scope *sc, const PgQuery__FuncCall *fc,
                               const struct call_args *c, const struct routine_match *m,
                               struct expr **out) STATUS_MUST_CHECK;
/* t.f for f(t). Leaves *out NULL if there is no such routine. */
struct status *routine_attribute(struct analyzer *z, struct expr *row, const char *name,
                                 struct expr **out) STATUS_MUST_CHECK;
/* Gives a call that returns an unspecified record the fields of a column definition list. */
struct status *routine_define_columns(struct analyzer *z, struct expr *call,
                                      const PgQuery__List *defs) STATUS_MUST_CHECK;
/* CALL: fills q->block with the arguments, q->columns with the outputs, and q->procedure. */
struct status *analyze_call(struct analyzer *z, const PgQuery__CallStmt *s) STATUS_MUST_CHECK;

/* ---- inline.c ---- */

/* Leaves *out NULL if the function has to be called. */
struct status *inline_routine(struct analyzer *z, const struct routine *r, struct expr *const *args,
                              struct expr **out) STATUS_MUST_CHECK;
/* The value of an inlined body with the type modifier, domain and collation that the call would have.
 * With `hides`, its top node is never that of the body. */
struct expr *inline_result(struct analyzer *z, const struct expr *body,
                           const struct type_field *type, uint32_t collation, bool hides);
/* The query of a set-returning SQL function, to stand in FROM in place of the call. It has one column
 * for each live field of the result. Leaves out->rel NULL if the function has to be called. */
struct status *inline_query(struct analyzer *z, const struct expr *call,
                            struct block *out) STATUS_MUST_CHECK;

#endif
