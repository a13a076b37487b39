/* The clauses of PostgreSQL 18 that cmake/pg_query/table_syntax.c has kept from the grammar. */
#ifndef ROUTER_ANALYZE_PARSE_TABLE_MARKS_H
#define ROUTER_ANALYZE_PARSE_TABLE_MARKS_H

#include "base/status.h"

#include <pg_query/pg_query.pb-c.h>

/* Puts the marks of the running parse into the copy of its tree. Fails with 42601 unless each mark
 * belongs to exactly one constraint, and that constraint is of a kind that can have it. */
struct status *table_marks_apply(PgQuery__ParseResult *tree) STATUS_MUST_CHECK;

#endif
