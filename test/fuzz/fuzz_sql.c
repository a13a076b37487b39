/*
 * Statement text on its way to the parser: the scanner that bounds nesting, the parser behind it
 * (which would overrun its stack without that bound), and the lifting of literals.
 *
 * A shape with its literals put back in is the statement again, and it parses when that does.
 */
#include "fuzz.h"
#include "analyze/analyze.h"
#include "analyze/parse/parse_depth.h"
#include "router/plan.h"
#include "session/shape.h"

#include "api/pb.h"
#include "base/scoped.h"

#include <pg_query/pg_query.pb-c.h>
#include <pg_query/token_filter.h>

#include <ctype.h>

enum { NESTING = 500, CHAIN = 2000, TEXT_MAX = 4096 };

/* The tree that was copied from the library equals the one that the library packs. */
static void compare_with_packed(const struct parsed *p)
{
    SCOPED_ARENA(a);
    PgQueryProtobufParseResult r = token_filter_parse((const char *)parsed_sql(p).data, false);
    PgQuery__ParseResult *packed =
        pg_query__parse_result__unpack(NULL, r.parse_tree.len, (const uint8_t *)r.parse_tree.data);
    ASSERT(r.error != NULL || (int)packed->n_stmts == parsed_count(p)); /* BACKUP is an error there. */
    for (size_t i = 0; i < packed->n_stmts; i++) {
        ASSERT(slice_eq(pb_pack_in(packed->stmts[i]->stmt, a), pb_pack_in(parsed_node(p, (int)i), a)));
    }
    pg_query__parse_result__free_unpacked(packed, NULL);
    pg_query_free_protobuf_parse_result(r);
}

static bool parses(struct slice sql)
{
    struct parsed *p;
    if (fuzz_refused(parse_sql(NULL, sql, &p))) {
        return false;
    }
    compare_with_packed(p);
    parsed_free(p);
    return true;
}

/* Two slices of SQL text with the parameters of the one replaced by their values. */
static void put_back(const struct shape *s, struct buf *out)
{
    for (size_t i = 0; i < s->text.len; i++) {
        uint8_t c = s->text.data[i];
        if (c != '$') {
            buf_put_u8(out, c);
            continue;
        }
        int n = 0;
        while (i + 1 < s->text.len && s->text.data[i + 1] >= '0' && s->text.data[i + 1] <= '9') {
            n = n * 10 + (s->text.data[++i] - '0');
        }
        ASSERT(n >= 1 && n <= s->count);
        struct slice v = s->values[n - 1];
        if (s->types[n - 1] != TYPE_UNKNOWN) {
            buf_put_slice(out, v);
            continue;
        }
        buf_put_u8(out, '\'');
        for (size_t k = 0; k < v.len; k++) {
            if (v.data[k] == '\'') {
                buf_put_u8(out, '\'');
            }
            buf_put_u8(out, v.data[k]);
        }
        buf_put_u8(out, '\'');
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct slice sql = slice_make(data, size);
    struct shape shape;
    int nesting, chain, n2, c2;
    parse_depth(sql, NESTING, CHAIN, &nesting, &chain);
    parse_depth(sql, INT32_MAX, INT32_MAX, &n2, &c2);
    ASSERT(nesting >= 0 && chain >= 0 && (nesting > NESTING || chain > CHAIN || n2 == nesting));
    bool is_sound = size <= TEXT_MAX && parses(sql);
    if (shape_of(sql, &shape)) {
        struct buf again = {0};
        put_back(&shape, &again);
        struct slice expected = sql; /* blanks before the first word are dropped */
        while (expected.len > 0 && isspace(expected.data[0])) {
            expected = slice_make(expected.data + 1, expected.len - 1);
        }
        ASSERT(slice_eq(buf_slice(&again), expected));
        ASSERT(!is_sound || parses(buf_slice(&shape.text)));
        buf_deinit(&again);
    }
    shape_deinit(&shape);
    return 0;
}
