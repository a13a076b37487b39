/* What sherd adds to libpg_query. token_filter.c explains it. */
#ifndef PG_QUERY_TOKEN_FILTER_H
#define PG_QUERY_TOKEN_FILTER_H

#include <pg_query.h>

#include <stdbool.h>

/* Like pg_query_parse_protobuf(). If `is_17`, system_user is a reserved word; otherwise it is a name. */
PgQueryProtobufParseResult token_filter_parse(const char *text, bool is_17);

#endif
