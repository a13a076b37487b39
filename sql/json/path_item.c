/* What a jsonpath does with single items: comparisons, and the methods that convert them. */
#include "path.h"

#include "datetime/datetime_picture.h"
#include "sql/numeric.h"

#include <math.h>
#include <stdlib.h>

struct path_item path_scalar(struct arena *a, enum json_kind kind, struct slice bytes)
{
    uint8_t *p = arena_alloc(a, 1 + bytes.len);
    p[0] = (uint8_t)kind;
    memcpy(p + 1, bytes.data, bytes.len);
    return (struct path_item){.v = slice_make(p, 1 + bytes.len)};
}

/* ---- predicates ---- */

struct status *path_regex_test(const struct eval_ctx *ctx, const struct path *p, struct slice text,
                               bool *out)
{
    /* XQuery's s and m, as the four ways of regexp_like() to treat newlines. */
    const char *newlines = (p->flags & PATH_FLAG_M) != 0 ? "nw" : "ps";
    char flags[2] = {'c', newlines[(p->flags & PATH_FLAG_S) != 0]};
    if ((p->flags & PATH_FLAG_I) != 0) {
        flags[0] = 'i';
    }
    if ((p->flags & PATH_FLAG_Q) != 0) {
        flags[1] = 'q';
    }
    const struct datum args[] = {datum_bytes(text), datum_bytes(p->bytes),
                                 datum_bytes(slice_make(flags, 2))};
    struct datum found;
    TRY(fn_regexp_like(&(struct eval_ctx){.call = ctx != NULL ? ctx->call : NULL}, args, 3, &found));
    *out = found.i != 0;
    return NULL;
}

static bool has_zone(type_oid type)
{
    return type == TYPE_TIMESTAMPTZ || type == TYPE_TIMETZ;
}

struct status *path_check_zone(const struct eval_ctx *ctx, type_oid from, type_oid to)
{
    if (has_zone(from) == has_zone(to) || ctx->call->func->volatility != FUNC_IMMUTABLE) {
        return NULL;
    }
    return status_hint(status_new(UNSUPPORTED,
                                  "cannot convert value from %s to %s without time zone usage",
                                  type_find(from)->name, type_find(to)->name),
                       "Use *_tz() function for time zone support.");
}

/* Both have a date, or neither. */
static struct status *compare_times(struct eval_ctx *ctx, const struct path_item *x,
                                    const struct path_item *y, int *out)
{
    bool is_x_wider = has_zone(x->time_type) || y->time_type == TYPE_DATE;
    const struct path_item *wide = is_x_wider ? x : y, *narrow = is_x_wider ? y : x;
    TRY(path_check_zone(ctx, narrow->time_type, wide->time_type));
    struct datum a = datum_int(wide->time), b = datum_int(narrow->time);
    int order = -1; /* a date behind all timestamps */
    if (narrow->time_type != TYPE_DATE || wide->time_type == TYPE_DATE ||
        b.i < TIMESTAMP_END / USECS_PER_DAY) {
        TRY(cast_value(ctx, narrow->time_type, wide->time_type, -1, &b, &b));
        order = type_compare(wide->time_type, &a, &b);
    }
    *out = is_x_wider ? order : -order;
    return NULL;
}

static bool are_comparable(const struct path_item *x, const struct path_item *y)
{
    if (x->time_type != 0 || y->time_type != 0) {
        return x->time_type != 0 && y->time_type != 0 &&
               path_type_has_date(x->time_type) == path_type_has_date(y->time_type);
    }
    enum json_kind a = jsonb_kind(x->v), b = jsonb_kind(y->v);
    return a < JSON_ARRAY && (a == JSON_TRUE ? JSON_FALSE : a) == (b == JSON_TRUE ? JSON_FALSE : b);
}

static bool order_fulfils(enum path_kind op, int order)
{
    return order == 0  ? op == PATH_EQUAL || op == PATH_LESS_EQUAL || op == PATH_GREATER_EQUAL
           : order < 0 ? op == PATH_NOT_EQUAL || op == PATH_LESS_EQUAL || op == PATH_LESS
                       : op == PATH_NOT_EQUAL || op == PATH_GREATER_EQUAL || op == PATH_GREATER;
}

struct status *path_test(struct eval_ctx *ctx, const struct path *p, const struct path_item *x,
                         const struct path_item *y, enum path_truth *out)
{
    bool holds = false, is_known = true;
    if (p->kind == PATH_LIKE_REGEX) {
        is_known = path_item_is(x, JSON_STRING);
        TRY(is_known ? path_regex_test(ctx, p, jsonb_string(x->v), &holds) : NULL);
    } else if (p->kind == PATH_STARTS_WITH) {
        is_known = path_item_is(x, JSON_STRING) && path_item_is(y, JSON_STRING);
        holds = slice_has_prefix(x->v, y->v);
    } else if (are_comparable(x, y)) {
        int order = jsonb_scalar_compare(x->v, y->v);
        TRY(x->time_type != 0 ? compare_times(ctx, x, y, &order) : NULL);
        holds = order_fulfils(p->kind, order);
    } else {
        is_known = path_item_is(x, JSON_NULL) || path_item_is(y, JSON_NULL);
        holds = p->kind == PATH_NOT_EQUAL;
    }
    *out = !is_known ? PATH_UNKNOWN : holds ? PATH_TRUE : PATH_FALSE;
    return NULL;
}

/* ---- methods ---- */

struct status *path_unrecognized(const struct path *p, struct slice text)
{
    return status_sql(INVALID, "22031", "%s format is not recognized: \"%.*s\"",
                      path_spelling(p->kind), (int)utf8_prefix(text, 500), (const char *)text.data);
}

struct status *path_misapplied(const struct path *p, const char *sqlstate, const char *wanted)
{
    return status_sql(INVALID, sqlstate, "jsonpath item method .%s() can only be applied to %s",
                      path_spelling(p->kind), wanted);
}

static struct status *to_double(struct arena *a, const struct path *p, const struct path_item *x,
                                struct datum *out)
{
    double v = 0;
    if (path_item_is(x, JSON_NUMBER)) {
        *out = jsonb_number(x->v);
        return !status_consume(numeric_to_float8(out, &v))
                   ? NULL
                   : status_sql(INVALID, "22036",
                                "numeric argument of jsonpath item method .double() is out of "
                                "range for type double precision");
    }
    if (!path_item_is(x, JSON_STRING)) {
        return path_misapplied(p, "22036", "a string or numeric value");
    }
    if (status_consume(float_input(TYPE_FLOAT8, jsonb_string(x->v), &v)) || !isfinite(v)) {
        return status_sql(INVALID, "22036",
                          "string argument of jsonpath item method .double() is not a valid "
                          "representation of a double precision number");
    }
    *out = numeric_from_float8(a, v);
    return NULL;
}

struct status *path_convert(struct arena *a, const struct path *p, const struct path_item *x,
                            struct path_item *out)
{
    if (p->kind == PATH_TYPE) {
        const char *name = x->time_type != 0 ? type_find(x->time_type)->sql_name
                                             : json_kind_name(jsonb_kind(x->v));
        *out = path_scalar(a, JSON_STRING, slice_str(name));
        return NULL;
    }
    struct datum d = jsonb_number(x->v);
    if (p->kind == PATH_DOUBLE) {
        TRY(to_double(a, p, x, &d));
    } else if (!path_item_is(x, JSON_NUMBER)) {
        return p->kind >= PATH_TYPE
                   ? path_misapplied(p, "22036", "a numeric value")
                   : status_sql(INVALID, "2203B",
                                "operand of unary jsonpath operator %s is not a numeric value",
                                path_spelling(p->kind));
    } else if (p->kind != PATH_PLUS) {
        d = p->kind == PATH_MINUS   ? numeric_neg(a, &d)
            : p->kind == PATH_ABS   ? numeric_abs(a, &d)
            : p->kind == PATH_FLOOR ? numeric_floor(a, &d)
                                    : numeric_ceil(a, &d);
    }
    *out = path_scalar(a, JSON_NUMBER, datum_slice(&d));
    return NULL;
}
