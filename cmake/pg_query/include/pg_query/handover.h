/* libpg_query's parse tree without its packed form. handover.c explains it. */
#ifndef PG_QUERY_HANDOVER_H
#define PG_QUERY_HANDOVER_H

#include <pg_query.h>
#include <pg_query/pg_query.pb-c.h>

#include <stdbool.h>

/* The tree lasts only for the call. After a syntax error it has no statement. */
typedef void (*handover_fn)(void *ctx, const PgQuery__ParseResult *tree);
/* Like token_filter_parse(), but calls `take` once and leaves parse_tree of the result empty. */
PgQueryProtobufParseResult handover_parse(const char *text, bool is_17, handover_fn take,
                                          void *ctx);

#endif
