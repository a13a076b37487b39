/*
 * The values that an analysis has given the literals of a statement's own text.
 *
 * Some types read a literal by the session's formats, the clock or the catalog: times, enums, rows, regrole
 * and its kin. PostgreSQL reads it once, and keeps the analyzed tree. Here each plan has an analysis of its
 * own, so it notes these values, and takes those of an earlier plan (plan/formats.h).
 *
 * A *late* literal is a name that the plan looks up when it runs, so that sessions can share the plan. It
 * becomes a constant once the name means something else than it did.
 */
#ifndef ROUTER_ANALYZE_EXPR_LITERAL_VALUES_H
#define ROUTER_ANALYZE_EXPR_LITERAL_VALUES_H

#include "analyze/analyze.h"
#include "row_layouts.h"

/* Makes the plan depend on the type, and on every user's type that is nested in it. */
void depend_on_nested_types(struct analyzer *z, type_oid type);

/* Converts the literal `e`, which has no type yet and is not NULL. */
struct status *literal_cast(struct analyzer *z, const struct type_io *io, struct expr *e,
                            type_oid to, int32_t typmod, enum cast_context cc,
                            struct expr **out) STATUS_MUST_CHECK;

/* An empty list for an analysis, which takes the values of `earlier` unless that is nullptr. */
struct literal_values *literal_values_create(struct arena *a, const struct literal_values *earlier);
bool literal_values_are_empty(const struct literal_values *v);
/* Whether a session with `io` would now give all of them, or the late ones, the same values. */
bool literal_values_hold(const struct literal_values *v, const struct type_io *io);
bool literal_values_late_hold(const struct literal_values *v, const struct type_io *io);

/* The notes on row types, which the next plan gets with the values. nullptr for nullptr. */
struct row_layouts *literal_values_rows(const struct literal_values *v);

#endif
