/*
 * JSON as text, and one way to read values of both types: json, which is the text as it was written,
 * and jsonb. Private to sql/.
 */
#ifndef SQL_JSON_JSON_H
#define SQL_JSON_JSON_H

#include "functions/funcs.h"
#include "base/turn.h"
#include "func_rows_json.h"
#include "func_rows_sql_json.h"
#include "jsonb.h"
#include "sql/sql_json.h"

FUNC_ROWS_JSON(FUNC_DECLARE)
FUNC_ROWS_JSON_AGG(AGG_DECLARE)
FUNC_ROWS_SQL_JSON(FUNC_DECLARE)
FUNC_ROWS_JSON_AGG_SINCE(AGG_DECLARE_SINCE)

/* For loops over the parts of a value: now and then others have a turn. */
static inline struct status *json_step(uint32_t *steps)
{
    return ++*steps % 1024 == 0 ? turn_share_here() : NULL;
}

/* ---- text (json_parse.c) ---- */

/* Fails with 22P02 unless the text is one JSON value. */
void jsonb_add_text(struct jsonb_builder *b, struct slice text);
struct status *jsonb_parse(struct arena *a, struct slice text, struct datum *out) STATUS_MUST_CHECK;
/* Appends what stands between the quotes of a string, without its escapes. */
struct status *json_unescape(struct slice inner, struct buf *out) STATUS_MUST_CHECK;
/* Appends the character of a \u escape. *high: the first half of a surrogate pair, or 0. */
struct status *json_put_escaped(const char *type, uint32_t c, uint32_t *high,
                                struct buf *out) STATUS_MUST_CHECK;
struct status *json_lone_surrogate(const char *type);

/* ---- values of either type (json_read.c); safe on any text ---- */

struct json {
    struct slice bytes;
    bool is_text;
};

struct json json_of(type_oid type, const struct datum *d);
static inline struct json json_arg(const struct eval_ctx *ctx, const struct datum *args, int i)
{
    return json_of(ctx->call->func->args[i], &args[i]);
}
enum json_kind json_kind(struct json v);
/* As ->> gives it: a string without quotes, null as NULL, all else as JSON text. */
struct status *json_as_text(struct arena *a, struct json v, struct datum *out) STATUS_MUST_CHECK;

/* The members of an array or object: for (struct json_iter it = {.of = v}; json_next(&it);) */
struct json_iter {
    struct json of;
    size_t at;
    struct json value;
    struct slice key; /* as stored: see json_iter_key() */
};
bool json_next(struct json_iter *it);
struct status *json_iter_key(struct arena *a, const struct json_iter *it,
                             struct slice *out) STATUS_MUST_CHECK;
size_t json_count(struct json v);
/* out->bytes.data is NULL when v is no object or has no such key. */
struct status *json_field(struct arena *a, struct json v, struct slice key,
                          struct json *out) STATUS_MUST_CHECK;
/* An element of a path, as the index of an array. */
bool json_index_parse(struct slice text, int64_t *out);

/* Room for the rows of a set-returning function, and its result from them. */
struct status *json_rows_new(struct arena *a, size_t n, struct datum **out) STATUS_MUST_CHECK;
struct status *json_rows_done(struct arena *a, type_oid type, const struct datum *rows, size_t n,
                              struct datum *out) STATUS_MUST_CHECK;

/* An array or a row, as jsonb_populate_record() makes a field of one (json_record.c). */
struct status *json_to_container(struct eval_ctx *ctx, const struct type_field *field,
                                 struct json v, struct datum *out) STATUS_MUST_CHECK;

/* ---- from SQL values (json_make.c) ---- */

/* As to_jsonb(). */
struct status *json_from_value(struct eval_ctx *ctx, type_oid type, const struct datum *d,
                               struct datum *out) STATUS_MUST_CHECK;
/* A date or time in ISO 8601, without quotes. */
void json_put_datetime(const struct zone *zone, type_oid type, const struct datum *d,
                       struct buf *out);

#endif
