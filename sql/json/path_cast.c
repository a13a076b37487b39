/* The methods of a jsonpath that convert an item to an SQL type, from .bigint() to .timestamp_tz(). */
#include "path.h"

#include "../scalars/timetz.h"
#include "base/scoped.h"
#include "datetime/datetime_internal.h"
#include "datetime/datetime_picture.h"
#include "sql/numeric.h"

/* ---- numbers, booleans and strings ---- */

/* A string without its quotes, and the JSON text of another scalar. */
static struct status *text_of(struct arena *a, const struct path_item *x, struct slice *out)
{
    struct datum text = {0};
    TRY(json_as_text(a, (struct json){.bytes = x->v}, &text));
    *out = datum_slice(&text);
    return NULL;
}

/* Replaces an error of the data. */
static struct status *invalid_for(struct status *st, const struct path *p, struct slice text,
                                  const char *type)
{
    if (!status_is(st, STATUS_INVALID)) {
        return st;
    }
    status_free(st);
    return status_sql(
        INVALID, "22036", "argument \"%.*s\" of jsonpath item method .%s() is invalid for type %s",
        (int)utf8_prefix(text, 500), (const char *)text.data, path_spelling(p->kind), type);
}

static struct status *to_integer(struct arena *a, const struct path *p, const struct path_item *x,
                                 struct slice text, struct datum *out)
{
    bool is_big = p->kind == PATH_BIGINT;
    int64_t most = is_big ? INT64_MAX : INT32_MAX;
    int64_t value = 0;
    struct datum number = jsonb_number(x->v);
    struct status *st = path_item_is(x, JSON_NUMBER)
                            ? numeric_to_int(&number, -most - 1, most, "integer", &value)
                            : int_input(is_big ? TYPE_INT8 : TYPE_INT4, text, &value);
    TRY(invalid_for(st, p, text, path_spelling(p->kind)));
    *out = numeric_from_int8(a, value);
    return NULL;
}

static struct status *to_decimal(struct arena *a, const struct path *p, struct slice text,
                                 struct datum *out)
{
    struct datum number = {0};
    int32_t typmod = -1;
    TRY(invalid_for(numeric_parse(a, text, &number), p, text, "numeric"));
    if (numeric_is_nan(&number) || numeric_is_inf(&number)) {
        return status_sql(INVALID, "22036",
                          "NaN or Infinity is not allowed for jsonpath item method .%s()",
                          path_spelling(p->kind));
    }
    struct status *st = p->nmods > 0 ? type_typmod(TYPE_NUMERIC, p->mods, p->nmods, &typmod) : NULL;
    if (st != NULL) {
        st->code = STATUS_UNSUPPORTED; /* See path_is_data_error(). */
        return st;
    }
    return invalid_for(numeric_apply_typmod(a, &number, typmod, out), p, text, "numeric");
}

static struct status *to_number(struct arena *a, const struct path *p, const struct path_item *x,
                                struct path_item *out)
{
    struct slice text = {0};
    struct datum number = {0};
    if (!path_item_is(x, JSON_NUMBER) && !path_item_is(x, JSON_STRING)) {
        return path_misapplied(p, "22036", "a string or numeric value");
    }
    TRY(text_of(a, x, &text));
    if (p->kind == PATH_BIGINT || p->kind == PATH_INTEGER) {
        TRY(to_integer(a, p, x, text, &number));
    } else {
        TRY(to_decimal(a, p, text, &number));
    }
    *out = path_scalar(a, JSON_NUMBER, datum_slice(&number));
    return NULL;
}

static bool is_value(const struct path_item *x)
{
    return jsonb_is_scalar(x->v) && jsonb_kind(x->v) != JSON_NULL;
}

static struct status *to_boolean(struct arena *a, const struct path *p, const struct path_item *x,
                                 struct path_item *out)
{
    struct slice text = {0};
    int64_t value = 0;
    if (!is_value(x) || x->time_type != 0) {
        return path_misapplied(p, "22036", "a boolean, string, or numeric value");
    }
    TRY(text_of(a, x, &text));
    struct status *st = NULL;
    if (path_item_is(x, JSON_NUMBER)) {
        st = int_input(TYPE_INT4, text, &value);
    } else if (slice_trim(text).len != text.len) {
        st = input_syntax_error("boolean", text);
    } else {
        st = bool_input(text, &value);
    }
    TRY(invalid_for(st, p, text, "boolean"));
    *out = (struct path_item){.v = jsonb_constant(value != 0 ? JSON_TRUE : JSON_FALSE)};
    return NULL;
}

static struct status *to_string(struct arena *a, const struct path *p, const struct path_item *x,
                                struct path_item *out)
{
    struct slice text = {0};
    if (!is_value(x)) {
        return path_misapplied(p, "22036", "a boolean, string, numeric, or datetime value");
    }
    TRY(text_of(a, x, &text));
    TRY(arena_reserve(a, text.len));
    *out = path_scalar(a, JSON_STRING, text);
    return NULL;
}

/* ---- dates and times ---- */

struct path_item path_datetime(struct arena *a, type_oid type, int64_t time, int32_t east_s)
{
    SCOPED_BUF(text);
    struct zone zone;
    struct datum value = datum_int(time);
    zone_fixed(east_s, &zone);
    json_put_datetime(&zone, type, &value, &text);
    if (type == TYPE_TIMETZ && timetz_east_s(time) % 3600 == 0) {
        buf_put_slice(&text, slice_str(":00")); /* an offset always has its minutes */
    }
    struct path_item x = path_scalar(a, JSON_STRING, buf_slice(&text));
    x.time_type = type;
    x.time = time;
    return x;
}

static struct status *read_iso(struct eval_ctx *ctx, const struct path *p, struct slice text,
                               struct pictured *out)
{
    static const char *const dates[] = {"yyyy-mm-dd\"T\"", "yyyy-mm-dd ", ""};
    static const char *const zones[] = {"", "TZH", "TZH:TZM", "TZ"};
    const char *fraction = memchr(text.data, '.', text.len) != NULL ? ".US" : "";
    const struct zone_set *set = io_zones(ctx->io);
    bool is_read = !status_consume(datetime_from_picture(set, text, slice_str("yyyy-mm-dd"), out));
    for (int i = 0; i < 3 * 4 && !is_read; i++) {
        const char *picture =
            arena_printf(ctx->arena, "%sHH24:MI:SS%s%s", dates[i / 4], fraction, zones[i % 4]);
        is_read = !status_consume(datetime_from_picture(set, text, slice_str(picture), out));
    }
    if (is_read) {
        return NULL;
    }
    struct status *st = path_unrecognized(p, text);
    if (p->kind != PATH_DATETIME) {
        return st;
    }
    return status_hint(st, "Use a datetime template argument to specify the input data format.");
}

static type_oid type_of_method(enum path_kind kind, type_oid read)
{
    static const type_oid types[] = {TYPE_DATE, TYPE_TIME, TYPE_TIMETZ, TYPE_TIMESTAMP,
                                     TYPE_TIMESTAMPTZ};
    return kind == PATH_DATETIME ? read : types[kind - PATH_DATE];
}

static bool converts(type_oid from, type_oid to)
{
    if (from == TYPE_TIMESTAMP) {
        return to != TYPE_TIMETZ;
    }
    return from == TYPE_TIMESTAMPTZ || path_type_has_date(from) == path_type_has_date(to);
}

static struct status *to_datetime(struct eval_ctx *ctx, const struct path *p,
                                  const struct path_item *x, struct path_item *out)
{
    if (!path_item_is(x, JSON_STRING)) {
        return path_misapplied(p, "22031", "a string");
    }
    struct slice text = jsonb_string(x->v);
    struct pictured t = {0};
    if (p->bytes.data != NULL) {
        TRY(datetime_from_picture(io_zones(ctx->io), text, p->bytes, &t));
    } else {
        TRY(read_iso(ctx, p, text, &t));
    }
    type_oid from = !t.has_zone ? t.type : t.type == TYPE_TIME ? TYPE_TIMETZ : TYPE_TIMESTAMPTZ;
    type_oid to = type_of_method(p->kind, from);
    struct datum read = datum_int(from == TYPE_TIMETZ ? timetz_make(t.local, t.east_s)
                                                      : t.local - t.east_s * USECS_PER_SEC);
    if (!converts(from, to) || (from == TYPE_TIMESTAMPTZ && !timestamp_in_range(read.i))) {
        return path_unrecognized(p, text);
    }
    TRY(path_check_zone(ctx, from, to));
    struct datum time = {0};
    int32_t digits = p->nmods > 0 && p->mods[0] < 6 ? p->mods[0] : -1;
    TRY(cast_value(ctx, from, to, digits, &read, &time));
    if (to == TYPE_TIMESTAMPTZ && from != to) {
        t.east_s =
            (int32_t)((timestamp_to_local(func_zone(ctx), time.i, NULL) - time.i) / USECS_PER_SEC);
    }
    *out = path_datetime(ctx->arena, to, time.i, t.east_s);
    return NULL;
}

struct status *path_cast(struct eval_ctx *ctx, const struct path *p, const struct path_item *x,
                         struct path_item *out)
{
    if (p->kind >= PATH_DATETIME) {
        return to_datetime(ctx, p, x, out);
    }
    if (p->kind == PATH_BOOLEAN) {
        return to_boolean(ctx->arena, p, x, out);
    }
    if (p->kind == PATH_STRING) {
        return to_string(ctx->arena, p, x, out);
    }
    return to_number(ctx->arena, p, x, out);
}
