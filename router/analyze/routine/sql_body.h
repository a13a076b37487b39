/*
 * The statements of a routine in the language SQL: what the names of its parameters mean in them, and how
 * the last one gives the result.
 *
 * A body that is written as a string is parsed and resolved when it runs. One that is written as RETURN
 * or BEGIN ATOMIC was bound when it was created: each statement is stored as the query of a view is.
 */
#ifndef ROUTER_ANALYZE_SQL_BODY_H
#define ROUTER_ANALYZE_SQL_BODY_H

#include "catalog/routine.h"
#include "variable.h"

/* The variables of one statement. Input i of the routine is parameter i of its plan. */
struct sql_variables {
    struct plan_variables base;
    const struct routine *routine;
    /* If one of these is not NULL, it stands for the inputs. */
    struct expr *const *args;   /* the body is being inlined */
    const struct datum *values; /* the statement takes no parameters */
};

struct sql_statement {
    struct parsed *parsed;
    int index; /* in `parsed` */
    struct sql_variables variables;
};

/* If the routine has a result, the plan of the last statement gives one column of that type. */
struct sql_body {
    int n;
    struct sql_statement *v;
};

/* The parse trees last as long as the arena. */
struct status *sql_body_parse(struct fiber *f, struct arena *a, const struct routine *r,
                              struct sql_body *out) STATUS_MUST_CHECK;
/* Refuses a body with a kind of statement that cannot stand where it does. */
struct status *sql_body_check(const struct type_io *io, const struct routine *r,
                              const struct sql_body *body) STATUS_MUST_CHECK;

/* For a statement that does not give the result. */
struct sql_variables sql_variables_of(const struct routine *r);

/* Casts the columns of the last statement to the result, or refuses them with 42P13. Afterwards `io`
 * has either the whole result, or one value for each live field of it: then *out_is_fields is set. */
struct status *sql_result_cast(struct analyzer *z, const struct routine *r, struct target_list *io,
                               bool *out_is_fields) STATUS_MUST_CHECK;
/* The same, but always as one value. */
struct status *sql_result_value(struct analyzer *z, const struct routine *r,
                                struct target_list columns, struct expr **out) STATUS_MUST_CHECK;
/* The result columns of the block. */
struct target_list block_columns(struct analyzer *z, const struct block *b);

/* Analyzes a stored statement: SELECT, INSERT, UPDATE, DELETE or MERGE. */
struct status *analyze_stored(struct analyzer *z, const PgQuery__Node *n) STATUS_MUST_CHECK;

#endif
