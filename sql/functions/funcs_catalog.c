/* Functions that tools describe a schema with, as far as they need no catalog. */
#include "sql/type_measures.h"

#include "sql/composite.h"
#include "funcs.h"
#include "sql/array.h"

#include <ctype.h>

static struct datum int_if(bool has, int64_t v)
{
    return has ? datum_int(v) : DATUM_NULL;
}

static struct datum interval_fields(struct arena *a, int32_t typmod)
{
    char *fields = strchr(arena_strdup(a, type_format(a, TYPE_INTERVAL, typmod)), ' ');
    for (char *p = fields; p != NULL && *p != '\0'; p++) {
        *p = (char)toupper((unsigned char)*p);
    }
    return fields != NULL ? datum_bytes(slice_str(fields + 1)) : DATUM_NULL;
}

struct type_measures type_measures(struct arena *a, type_oid t, int32_t typmod)
{
    bool is_text = t == TYPE_TEXT || t == TYPE_VARCHAR || t == TYPE_BPCHAR;
    bool is_bits = t == TYPE_BIT || t == TYPE_VARBIT, is_decimal = t == TYPE_NUMERIC && typmod >= 4;
    bool has_seconds = t == TYPE_TIME || t == TYPE_TIMETZ || t == TYPE_TIMESTAMP ||
                       t == TYPE_TIMESTAMPTZ || t == TYPE_INTERVAL;
    int int_bits = t == TYPE_INT2 ? 16 : t == TYPE_INT4 ? 32 : t == TYPE_INT8 ? 64 : 0;
    int bits = t == TYPE_FLOAT4 ? 24 : t == TYPE_FLOAT8 ? 53 : int_bits;
    int32_t given = typmod >= 4 ? typmod - 4 : 0, octets_max = 1 << 30;
    int32_t decimals = typmod < 0 || (typmod & 0xffff) == 0xffff ? 6 : typmod & 0xffff;
    return (struct type_measures){
        .characters = int_if((is_text || is_bits) && typmod >= 0, is_bits ? typmod : given),
        .octets = int_if(is_text, given > 0 && given < octets_max / 4 ? given * 4 : octets_max),
        .precision = int_if(bits > 0 || is_decimal, is_decimal ? given >> 16 : bits),
        .radix = int_if(bits > 0 || t == TYPE_NUMERIC, bits > 0 ? 2 : 10),
        .scale = int_if(int_bits > 0 || is_decimal, is_decimal ? given & 0xffff : 0),
        .datetime_precision = int_if(has_seconds || t == TYPE_DATE, has_seconds ? decimals : 0),
        .interval_fields = t == TYPE_INTERVAL ? interval_fields(a, typmod) : DATUM_NULL};
}

#define MEASURE(field)                                                                             \
    FUNC(fn_measure_##field)                                                                       \
    {                                                                                              \
        *out = type_measures(ctx->arena, (type_oid)args[0].i, (int32_t)args[1].i).field;           \
        return NULL;                                                                               \
    }
MEASURE(characters)
MEASURE(octets)
MEASURE(precision)
MEASURE(radix)
MEASURE(scale)
MEASURE(datetime_precision)
MEASURE(interval_fields)

static struct status *field_of(struct eval_ctx *ctx, const struct datum *args, int arg,
                               const char *name, type_oid type, struct datum *out)
{
    struct composite row;
    TRY(composite_open(ctx->arena, ctx->io, func_call_arg_type(ctx, arg), &args[arg], &row));
    for (int i = 0; i < row.n; i++) {
        if (row.types[i] == type && strcmp(row.names[i], name) == 0) {
            *out = row.v[i];
            return NULL;
        }
    }
    return status_sql(INVALID, "42804", "%s() takes rows of pg_attribute and pg_type",
                      ctx->call->func->name);
}

/* A column's type or its modifier; of a domain, those that it is over. */
FUNC(fn_true_type)
{
    type_oid result = ctx->call->func->result;
    TRY(field_of(ctx, args, 1, "typtype", TYPE_CHAR, out));
    return !out->is_null && out->i == 'd'
               ? field_of(ctx, args, 1, result == TYPE_OID ? "typbasetype" : "typtypmod", result,
                          out)
               : field_of(ctx, args, 0, result == TYPE_OID ? "atttypid" : "atttypmod", result, out);
}

FUNC(fn_oidvectortypes)
{
    struct buf b = {0};
    int n;
    const struct datum *types = array_elements(ctx->arena, &args[0], &n);
    TRY(arena_reserve(ctx->arena, (size_t)n * 256));
    for (int i = 0; i < n; i++) {
        buf_printf(&b, "%s%s", i > 0 ? ", " : "",
                   type_shown(ctx->arena, ctx->io, (type_oid)types[i].i, -1));
    }
    return func_buf(ctx, &b, out);
}
