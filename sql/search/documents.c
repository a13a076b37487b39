/* From texts and JSON to tsvector. Both JSON types are read in their text form, piece by piece:
 * only the order of the scalars matters here, not how they nest. */
#include "../json/json.h"
#include "types/value.h"
#include "text_search.h"

FUNC(fn_to_tsvector)
{
    SCOPED_ARENA(a);
    struct ts_builder b = {.a = a};
    struct ts_lexer *x;
    bool any;
    TRY(ts_lexer_open(ctx, a, &args, &x));
    TRY(ts_builder_add_text(&b, x, datum_slice(&args[0]), &any));
    return ts_builder_finish(&b, ctx->arena, out);
}

enum piece {
    PIECE_STRING = 1,
    PIECE_NUMERIC = 2,
    PIECE_BOOLEAN = 4,
    PIECE_KEY = 8,
    PIECE_OTHER = 16
};

static struct ts_input open_json(type_oid type, const struct datum *d, struct buf *space)
{
    type_output(NULL, type, d, space);
    return (struct ts_input){.text = slice_trim(buf_slice(space))};
}

/* A scalar, a key or a sign; strings without quotes and escapes. */
static struct status *take_piece(struct ts_input *in, enum piece *out_kind, struct buf *out)
{
    size_t from = in->at;
    uint8_t first = in->text.data[in->at++];
    buf_clear(out);
    if (first == '"') {
        while (ts_peek(in) != 0 && ts_peek(in) != '"') {
            ts_take(in, '\\');
            in->at += ts_peek(in) != 0;
        }
        TRY(json_unescape(slice_make(in->text.data + from + 1, in->at - from - 1), out));
        ts_take(in, '"');
    } else {
        while (strchr("[]{},:", first) == NULL && ts_peek(in) > ' ' &&
               strchr("]},", ts_peek(in)) == NULL) {
            in->at++;
        }
        buf_put(out, in->text.data + from, in->at - from);
    }
    ts_skip_blanks(in);
    *out_kind = first == '"'                      ? (ts_peek(in) == ':' ? PIECE_KEY : PIECE_STRING)
                : first == 't' || first == 'f'    ? PIECE_BOOLEAN
                : first == '-' || is_digit(first) ? PIECE_NUMERIC
                                                  : PIECE_OTHER;
    return turn_share_here();
}

static struct status *add_flag(struct json flag, int *wanted)
{
    static const char *const names[] = {"string", "numeric", "boolean", "key", "all"};
    static const char hint[] =
        "Possible values are: \"string\", \"numeric\", \"boolean\", \"key\", and \"all\".";
    if (json_kind(flag) != JSON_STRING) {
        return status_hint(status_new(INVALID, "flag array element is not a string"), hint);
    }
    struct slice name = jsonb_string(flag.bytes);
    for (int i = 0; 1 << i <= PIECE_OTHER; i++) {
        if (slice_is_word(name, names[i])) {
            *wanted |= 1 << i == PIECE_OTHER ? PIECE_OTHER - 1 : 1 << i;
            return NULL;
        }
    }
    return status_hint(status_new(INVALID, "wrong flag in flag array: \"%.*s\"", (int)name.len,
                                  (const char *)name.data),
                       hint);
}

static struct status *read_flags(struct json flags, int *out)
{
    *out = 0;
    if (json_kind(flags) == JSON_OBJECT) {
        return status_new(INVALID, "wrong flag type, only arrays and scalars are allowed");
    }
    if (json_kind(flags) != JSON_ARRAY) {
        return add_flag(flags, out);
    }
    for (struct json_iter it = {.of = flags}; json_next(&it);) {
        TRY(add_flag(it.value, out));
    }
    return NULL;
}

/* ([configuration,] document [, flags]) */
FUNC(fn_json_to_tsvector)
{
    SCOPED_ARENA(a);
    SCOPED_BUF(space);
    SCOPED_BUF(text);
    const struct datum *document = args;
    struct ts_builder b = {.a = a};
    struct ts_lexer *x;
    int wanted = PIECE_STRING;
    TRY(ts_lexer_open(ctx, a, &document, &x));
    if (document + 1 < args + nargs) {
        TRY(read_flags(json_of(TYPE_JSONB, document + 1), &wanted));
    }
    for (struct ts_input in = open_json(ctx->call->func->args[document - args], document, &space);
         ts_peek(&in) != 0;) {
        enum piece kind;
        bool any = false;
        TRY(take_piece(&in, &kind, &text));
        TRY(((int)kind & wanted) != 0 ? ts_builder_add_text(&b, x, buf_slice(&text), &any) : NULL);
        x->position += any; /* no phrase reaches from one value into the next */
    }
    return ts_builder_finish(&b, ctx->arena, out);
}

struct status *ts_json_map(struct eval_ctx *ctx, type_oid type, const struct datum *d,
                           struct status *(*fn)(void *arg, struct slice text, struct buf *out),
                           void *arg, struct datum *out)
{
    SCOPED_BUF(space);
    SCOPED_BUF(text);
    SCOPED_BUF(mapped);
    SCOPED_BUF(result);
    for (struct ts_input in = open_json(type, d, &space); ts_peek(&in) != 0;) {
        enum piece kind;
        TRY(take_piece(&in, &kind, &text));
        if (kind == PIECE_STRING) {
            buf_clear(&mapped);
            /* cppcheck-suppress returnDanglingLifetime ; a status holds no argument */
            TRY(fn(arg, buf_slice(&text), &mapped));
            TRY(arena_reserve(ctx->arena, result.len + mapped.len));
            json_put_string(&result, buf_slice(&mapped));
        } else if (kind == PIECE_KEY) {
            json_put_string(&result, buf_slice(&text));
        } else {
            buf_put_slice(&result, buf_slice(&text));
        }
    }
    return type_input(ctx->arena, ctx->io, type, -1, buf_slice(&result), out);
}
