/*
 * The words that PostgreSQL 16 and 17 made keywords, where the parser has left them as names
 * (cmake/pg_query/token_filter.c). A column or a user's function of such a name comes first. Otherwise the
 * word has its new meaning.
 */
#ifndef ROUTER_ANALYZE_NEW_WORDS_H
#define ROUTER_ANALYZE_NEW_WORDS_H

#include "analyze/analyze.h"

/* Analyzes merge_action(), and plain calls of SQL/JSON such as json_value(a, b). It leaves *out NULL if the
 * call is neither. */
struct status *new_word_call(struct analyzer *z, struct scope *sc, const PgQuery__FuncCall *fc,
                             struct expr **out) STATUS_MUST_CHECK;

/* In literal.routine: the bare word, which is stored as a call, so that no later column can take its place. */
#define LITERAL_SYSTEM_USER UINT32_MAX

bool is_system_user(const PgQuery__ColumnRef *ref);
/* Analyzes a column, a variable, or else SYSTEM_USER. */
struct status *column_or_new_word(struct analyzer *z, struct scope *sc,
                                  const PgQuery__ColumnRef *ref,
                                  struct expr **out) STATUS_MUST_CHECK;

#endif
