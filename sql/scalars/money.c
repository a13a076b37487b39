/* money: cents in 64 bits, written as the locale C has it: -$1,234.50. */
#include "forms.h"

#include "sql/numeric.h"

#include <inttypes.h>
#include <math.h>

static uint64_t magnitude(int64_t cents)
{
    return cents < 0 ? 0 - (uint64_t)cents : (uint64_t)cents;
}

/* ---- forms ---- */

static void skip_currency(struct slice *s)
{
    form_skip_blanks(s);
    form_take(s, '$');
    form_skip_blanks(s);
}

/* Digits, commas and a point, rounded to cents. What passes 64 bits stops growing. */
static __int128 take_amount(struct slice *s)
{
    __int128 cents = 0;
    while (is_digit(form_peek(*s)) || form_peek(*s) == ',') {
        uint8_t c = form_next(s);
        cents = c == ',' || cents > UINT64_MAX ? cents : cents * 10 + (__int128)(c - '0') * 100;
    }
    if (form_take(s, '.')) {
        for (size_t place = 0; is_digit(form_peek(*s)) || (form_peek(*s) == ',' && place <= 2);) {
            int digit = form_next(s) - '0';
            if (digit >= 0) {
                cents += place == 0 ? digit * 10 : place == 1 ? digit : place == 2 && digit >= 5;
                place++;
            }
        }
    }
    return cents;
}

FORM_READ(input)
{
    struct slice rest = s;
    skip_currency(&rest);
    bool is_negative = !form_take(&rest, '+') && (form_take(&rest, '-') || form_take(&rest, '('));
    skip_currency(&rest);
    __int128 cents = take_amount(&rest);
    while (rest.len > 0) {
        uint8_t c = form_next(&rest);
        if (!is_blank(c) && c != ')' && c != '-' && c != '+' && c != '$') {
            return input_syntax_error(t->name, s);
        }
        is_negative |= c == '-';
    }
    if (cents - is_negative > INT64_MAX) {
        return status_sql(INVALID, "22003", "value \"%.*s\" is out of range for type money",
                          (int)s.len, (const char *)s.data);
    }
    *out = datum_int((int64_t)(is_negative ? -cents : cents));
    return NULL;
}

FORM_WRITE(output)
{
    char text[32], *end = text + sizeof(text), *at = end;
    uint64_t rest = magnitude(d->i);
    for (int digits = 0; rest > 0 || digits < 3; digits++, rest /= 10) {
        if (digits % 3 == 2) {
            *--at = digits == 2 ? '.' : ',';
        }
        *--at = (char)('0' + rest % 10);
    }
    *--at = '$';
    if (d->i < 0) {
        *--at = '-';
    }
    buf_put(out, at, (size_t)(end - at));
}

FORM_READ(receive)
{
    return type_ops_int.recv(a, io, t, typmod, s, out);
}

const struct type_ops type_ops_money = {.input = input, .output = output, .recv = receive};

/* ---- arithmetic ---- */

static struct status *exact(__int128 cents, struct datum *out)
{
    *out = datum_int((int64_t)cents);
    return out->i == cents ? NULL : status_sql(INVALID, "22003", "money out of range");
}

static struct status *rounded(double cents, struct datum *out)
{
    return exact(fabs(cents) < 1e19 ? (__int128)rint(cents) : UINT64_MAX, out);
}

FUNC(fn_money_plus)
{
    return exact((__int128)args[0].i + args[1].i, out);
}

FUNC(fn_money_minus)
{
    return exact((__int128)args[0].i - args[1].i, out);
}

FUNC(fn_money_times_int)
{
    return exact((__int128)args[0].i * args[1].i, out);
}

FUNC(fn_money_times_float)
{
    return rounded((double)args[0].i * args[1].f, out);
}

FUNC(fn_float_times_money)
{
    return rounded(args[0].f * (double)args[1].i, out);
}

FUNC(fn_money_by_int)
{
    return args[1].i == 0 ? division_by_zero() : exact((__int128)args[0].i / args[1].i, out);
}

FUNC(fn_money_by_float)
{
    return args[1].f == 0 ? division_by_zero() : rounded((double)args[0].i / args[1].f, out);
}

FUNC(fn_money_ratio)
{
    if (args[1].i == 0) {
        return division_by_zero();
    }
    *out = datum_float((double)args[0].i / (double)args[1].i);
    return NULL;
}

/* ---- casts ---- */

FUNC(fn_money_from_numeric)
{
    struct datum hundred = numeric_from_int8(ctx->arena, 100), cents;
    TRY(numeric_mul(ctx->arena, args, &hundred, &cents));
    return numeric_to_int(&cents, INT64_MIN, INT64_MAX, "bigint", &out->i);
}

FUNC(fn_money_from_int)
{
    struct datum whole = numeric_from_int8(ctx->arena, args->i);
    return fn_money_from_numeric(ctx, &whole, 1, out);
}

FUNC(fn_money_to_numeric)
{
    *out = numeric_from_int128(ctx->arena, args->i, 2);
    return NULL;
}

/* ---- in words ---- */

/* n < 1000 */
static void put_words(struct buf *b, uint64_t n)
{
    static const char *const ones[] = {"zero",    "one",     "two",       "three",    "four",
                                       "five",    "six",     "seven",     "eight",    "nine",
                                       "ten",     "eleven",  "twelve",    "thirteen", "fourteen",
                                       "fifteen", "sixteen", "seventeen", "eighteen", "nineteen"};
    static const char *const tens[] = {"twenty", "thirty",  "forty",  "fifty",
                                       "sixty",  "seventy", "eighty", "ninety"};
    uint64_t rest = n % 100;
    if (n >= 100) {
        buf_printf(b, "%s hundred%s", ones[n / 100], rest == 0 ? "" : rest < 20 ? " and " : " ");
    }
    if (rest >= 20) {
        buf_printf(b, "%s%s", tens[rest / 10 - 2], rest % 10 != 0 ? " " : "");
        rest %= 10;
    }
    if (rest != 0 || n == 0) {
        buf_put_slice(b, slice_str(ones[rest]));
    }
}

FUNC(fn_money_words)
{
    static const char *const units[] = {" quadrillion ", " trillion ", " billion ",
                                        " million ",     " thousand ", ""};
    uint64_t whole = magnitude(args->i) / 100, cents = magnitude(args->i) % 100;
    struct buf b = {0};
    buf_printf(&b, "%s%s", args->i < 0 ? "minus " : "", whole == 0 ? "zero" : "");
    for (uint64_t unit = UINT64_C(1000000000000000), i = 0; unit > 0; unit /= 1000, i++) {
        if (whole / unit % 1000 != 0) {
            put_words(&b, whole / unit % 1000);
            buf_put_slice(&b, slice_str(units[i]));
        }
    }
    buf_printf(&b, " dollar%s and ", whole == 1 ? "" : "s");
    put_words(&b, cents);
    buf_printf(&b, " cent%s", cents == 1 ? "" : "s");
    b.data[0] -= 'a' - 'A';
    return func_buf(ctx, &b, out);
}
