/*
 * tid and pg_lsn: places in PostgreSQL's files and in its log. Nothing here has such places, but
 * schemas keep them in columns. A datum is the binary form, big-endian, which sorts as the values do.
 */
#include "forms.h"

#include "sql/numeric.h"

/* Digits of the base, up to max. */
static bool take_number(struct slice *s, int base, uint32_t max, uint64_t *out)
{
    size_t before = s->len;
    for (*out = 0;
         *out <= max && hex_digit(form_peek(*s)) >= 0 && hex_digit(form_peek(*s)) < base;) {
        *out = *out * (unsigned)base + (unsigned)hex_digit(form_next(s));
    }
    return s->len < before && *out <= max;
}

FORM_READ(tid_input)
{
    struct slice rest = slice_trim(s);
    uint64_t block = 0, item = 0;
    bool is_good = form_take(&rest, '(') && take_number(&rest, 10, UINT32_MAX, &block) &&
                   form_take(&rest, ',');
    form_skip_blanks(&rest);
    is_good = is_good && take_number(&rest, 10, UINT16_MAX, &item) && form_take(&rest, ')');
    *out = form_number_bytes(a, block << 16 | item, 6);
    return is_good ? NULL : input_syntax_error(t->name, s);
}

FORM_WRITE(tid_output)
{
    buf_printf(out, "(%u,%u)", (unsigned)(form_number_of(d) >> 16),
               (unsigned)(form_number_of(d) & 0xffff));
}

FORM_READ(lsn_input)
{
    struct slice rest = s;
    uint64_t high = 0, low = 0;
    bool is_good = take_number(&rest, 16, UINT32_MAX, &high) && form_take(&rest, '/') &&
                   take_number(&rest, 16, UINT32_MAX, &low);
    *out = form_number_bytes(a, high << 32 | low, 8);
    return is_good && rest.len == 0 ? NULL : input_syntax_error(t->name, s);
}

FORM_WRITE(lsn_output)
{
    buf_printf(out, "%X/%X", (unsigned)(form_number_of(d) >> 32), (unsigned)form_number_of(d));
}

FORM_READ(receive)
{
    return s.len == (size_t)t->len ? type_ops_bytea.recv(a, io, t, typmod, s, out)
                                   : form_bad_size(t);
}

const struct type_ops type_ops_tid = {.input = tid_input, .output = tid_output, .recv = receive};
const struct type_ops type_ops_lsn = {.input = lsn_input, .output = lsn_output, .recv = receive};

FUNC(fn_lsn_distance)
{
    *out = numeric_from_int128(ctx->arena, (__int128)form_number_of(&args[0]) - form_number_of(&args[1]), 0);
    return NULL;
}

/* pg_lsn + numeric, numeric + pg_lsn, pg_lsn - numeric: counted from 2^63, to fit signed integers. */
FUNC(fn_lsn_move)
{
    int place = ctx->call->func->args[0] == TYPE_NUMERIC;
    struct datum from =
        numeric_from_int128(ctx->arena, (__int128)form_number_of(&args[place]) + INT64_MIN, 0);
    struct datum by = numeric_round(ctx->arena, &args[!place], 0), sum;
    int64_t to = 0;
    TRY((ctx->call->func->op[0] == '+' ? numeric_add : numeric_sub)(ctx->arena, &from, &by, &sum));
    if (status_consume(numeric_to_int(&sum, INT64_MIN, INT64_MAX, "pg_lsn", &to))) {
        return status_sql(INVALID, "22023", "pg_lsn out of range");
    }
    *out = form_number_bytes(ctx->arena, (uint64_t)to - (uint64_t)INT64_MIN, 8);
    return NULL;
}
