/*
 * libpg_query builds its result as protobuf-c messages, and then packs them. Packing and unpacking cost
 * three times as much as parsing, so its two calls for packing are renamed to the functions here, which
 * show the messages to the caller instead.
 */
#include "pg_query/handover.h"

#include "pg_query/token_filter.h"

/* The parse that runs on this thread. It never yields to another fiber. */
static __thread struct {
    handover_fn take; /* NULL: the caller wants the packed form */
    void *ctx;
} current;

size_t handover_packed_size(const PgQuery__ParseResult *tree)
{
    if (current.take == NULL) {
        return pg_query__parse_result__get_packed_size(tree);
    }
    current.take(current.ctx, tree);
    return 0;
}

size_t handover_pack(const PgQuery__ParseResult *tree, uint8_t *out)
{
    return current.take == NULL ? pg_query__parse_result__pack(tree, out) : 0;
}

PgQueryProtobufParseResult handover_parse(const char *text, bool is_17, handover_fn take, void *ctx)
{
    current.take = take;
    current.ctx = ctx;
    PgQueryProtobufParseResult result = token_filter_parse(text, is_17);
    current.take = NULL;
    return result;
}
