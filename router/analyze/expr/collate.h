/* Which collation an expression has. */
#ifndef ROUTER_ANALYZE_COLLATE_H
#define ROUTER_ANALYZE_COLLATE_H

#include "analyze/analyze.h"
#include "catalog/collation.h"

/* Its oid, with EXPR_COLLATE_EXPLICIT where a COLLATE gave it; 0: its type has none. */
uint32_t collation_of(const struct query *q, const struct expr *e);
/* Refuses an explicit collation that differs from the domain's own. In PostgreSQL the one or the other wins,
 * depending on where the COLLATE stands, and folding does not preserve that. */
struct status *collation_may_enter(struct analyzer *z, uint32_t collation,
                                   type_oid domain) STATUS_MUST_CHECK;
/* collation_merge() without its error. */
uint32_t collation_stronger(uint32_t x, uint32_t y);
/* What two values of these collations have together. 42P21 of two explicit ones. */
struct status *collation_merge(struct analyzer *z, uint32_t x, uint32_t y,
                               uint32_t *out) STATUS_MUST_CHECK;
/* Gives the routine the collation of its inputs, which its body then uses for its parameters. */
struct status *collate_routine(struct analyzer *z, struct routine *r,
                               struct expr *const *args) STATUS_MUST_CHECK;
/* collation_merge() for a column of a set operation. compares: it is not UNION ALL. */
struct status *collate_set_column(struct analyzer *z, int left, int right, bool compares,
                                  int var) STATUS_MUST_CHECK;
/* The locale by which such values sort, or NULL. 42P22 of COLLATION_CONFLICT. */
struct status *collation_sorts_by(const struct plan_env *env, struct arena *a, type_oid type,
                                  uint32_t collation, const char **out) STATUS_MUST_CHECK;
/* The same value with that collation. */
struct expr *collate_as(struct analyzer *z, struct expr *e, uint32_t collation);
/* The collation of a domain, and that of a field of a composite type; 0: that of the type. */
uint32_t collation_of_domain(const struct catalog *c, type_oid domain);
uint32_t collation_of_field(const struct catalog *c, const Sherd__V1__TypeDesc *t, size_t ordinal);
/* Gives a field, or the value of a domain, the collation that it was declared with; 0 changes nothing. */
struct expr *collate_declared(struct analyzer *z, struct expr *e, uint32_t collation);
/* Gives the value of a routine's parameter or variable its collation; 0: that of the type. That may
 * come from a field, so the second rule above applies too. */
struct expr *collate_variable(struct analyzer *z, struct expr *e, uint32_t collation);
struct status *collate_clause(struct analyzer *z, struct scope *sc, const PgQuery__CollateClause *c,
                              struct expr **out) STATUS_MUST_CHECK;
/* Gives a new node the collation of its arguments, and replaces it where that changes its result. */
struct status *collate_node(struct analyzer *z, struct expr **io) STATUS_MUST_CHECK;
/* The same for an aggregate or a window function; *out is of its result. */
struct status *collate_aggregate(struct analyzer *z, struct agg_call *call,
                                 uint32_t *out) STATUS_MUST_CHECK;
/* func(x, locale) */
struct expr *collated_call(struct analyzer *z, const char *locale, uint32_t func, type_oid result,
                           struct expr *x);
/* 0A000 if the call searches in a text that has a nondeterministic collation. */
struct status *collate_check_search(struct analyzer *z, const struct expr *e) STATUS_MUST_CHECK;
/* If e is x < y, x = ANY (y) or their like in the order of the locale: gives x and y. */
bool collated_operands(const struct expr *e, const char *locale, struct expr **out);

/* The collation of an expression over the table's columns (analyze_table_node()). */
uint32_t collation_over_table(struct arena *a, const Sherd__V1__TableDesc *t, const struct expr *e);
/* Refuses that form in the expression of a key, unless the collation is the default. */
struct status *collation_outside_key(struct analyzer *z, uint32_t collation,
                                     const char *form) STATUS_MUST_CHECK;

#endif
