/*
 * The types of parameters. Within a statement a parameter of a domain has the type below the domain, like
 * every other value of it, but the client is told the domain.
 */
#ifndef ROUTER_ANALYZE_PARAMETERS_H
#define ROUTER_ANALYZE_PARAMETERS_H

#include "analyze/analyze.h"

/* Replaces the domains among the types that the client has declared. */
struct status *params_resolve_domains(struct analyzer *z) STATUS_MUST_CHECK;
/* Call it before e is coerced to what the domain is over. Nothing happens if `domain` is 0, or unless
 * e is a parameter that has no type yet. */
void param_takes_domain(struct analyzer *z, const struct expr *e, type_oid domain);
/* The type of a parameter as the client sees it. */
type_oid param_described_type(const struct query *q, int index);
/* Whether a clause has to be analyzed in PostgreSQL's order, because it decides the type of a parameter.
 * That is not so if it has "$1 IS NULL", which PostgreSQL refuses and which would make it a text. */
bool decides_param_types(const struct analyzer *z, const PgQuery__Node *n);

#endif
