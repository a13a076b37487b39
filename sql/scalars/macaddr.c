/*
 * macaddr and macaddr8: hardware addresses of 6 and 8 bytes. A datum is those bytes, which are also
 * the binary form. Functions work on them as one number.
 */
#include "forms.h"

static struct status *mac_put(struct arena *a, type_oid type, uint64_t v, struct datum *out)
{
    *out = form_number_bytes(a, v, type == TYPE_MACADDR ? 6 : 8);
    return NULL;
}

/* EUI-48 as EUI-64: FF FE in its middle. */
static uint64_t widened(uint64_t v)
{
    return v >> 24 << 40 | UINT64_C(0xfffe) << 24 | (v & 0xffffff);
}

/* In a layout x is an octet of one or two digits, X one of any number of them. */
static bool match_layout(struct slice s, const char *layout, uint64_t *out, bool *out_fits)
{
    *out = 0;
    *out_fits = true;
    for (; *layout != '\0'; layout++) {
        if (*layout != 'x' && *layout != 'X') {
            if (!form_take(&s, *layout)) {
                return false;
            }
            continue;
        }
        form_skip_blanks(&s);
        unsigned octet = 0, digits = 0;
        for (; hex_digit(form_peek(s)) >= 0 && (digits < 2 || *layout == 'X'); digits++) {
            octet = octet * 16 + (unsigned)hex_digit(form_next(&s));
            *out_fits &= octet <= 255;
        }
        if (digits == 0) {
            return false;
        }
        *out = *out << 8 | octet;
    }
    return s.len == 0;
}

FORM_READ(input6)
{
    static const char *const layouts[] = {"X:X:X:X:X:X", "X-X-X-X-X-X", "xxx:xxx", "xxx-xxx",
                                          "xx.xx.xx",    "xx-xx-xx",    "xxxxxx"};
    for (size_t i = 0; i < sizeof(layouts) / sizeof(*layouts); i++) {
        uint64_t v;
        bool fits;
        if (match_layout(slice_trim(s), layouts[i], &v, &fits)) {
            return fits ? mac_put(a, t->oid, v, out)
                        : status_sql(INVALID, "22003",
                                     "invalid octet value in \"macaddr\" value: \"%.*s\"",
                                     (int)s.len, (const char *)s.data);
        }
    }
    return input_syntax_error(t->name, s);
}

/* Six or eight pairs of digits; one kind of separator may follow any of them. */
FORM_READ(input8)
{
    struct slice rest = slice_trim(s);
    uint64_t v = 0;
    int octets = 0;
    char separator = 0;
    for (; octets < 8 && rest.len >= 2; octets++) {
        int high = hex_digit(form_next(&rest)), low = hex_digit(form_next(&rest));
        if (high < 0 || low < 0) {
            return input_syntax_error(t->name, s);
        }
        v = v << 8 | (unsigned)(high * 16 + low);
        char c = (char)form_peek(rest);
        if ((c == ':' || c == '-' || c == '.') && (separator == 0 || separator == c)) {
            separator = (char)form_next(&rest);
        }
    }
    if (rest.len > 0 || (octets != 6 && octets != 8)) {
        return input_syntax_error(t->name, s);
    }
    return mac_put(a, t->oid, octets == 6 ? widened(v) : v, out);
}

FORM_WRITE(output)
{
    for (uint32_t i = 0; i < d->len; i++) {
        buf_printf(out, "%s%02x", i > 0 ? ":" : "", d->p[i]);
    }
}

FORM_READ(receive)
{
    struct datum d = datum_bytes(s);
    if (s.len != 6 && s.len != (size_t)t->len) {
        return form_bad_size(t);
    }
    return mac_put(a, t->oid,
                   s.len < (size_t)t->len ? widened(form_number_of(&d)) : form_number_of(&d), out);
}

const struct type_ops type_ops_macaddr = {.input = input6, .output = output, .recv = receive};
const struct type_ops type_ops_macaddr8 = {.input = input8, .output = output, .recv = receive};

#define MAC(name, result)                                                                          \
    FUNC(name)                                                                                     \
    {                                                                                              \
        return mac_put(ctx->arena, ctx->call->type, (result), out);                                \
    }

MAC(fn_mac_and, form_number_of(&args[0]) & form_number_of(&args[1]))
MAC(fn_mac_or, form_number_of(&args[0]) | form_number_of(&args[1]))
MAC(fn_mac_not, ~form_number_of(args))
MAC(fn_mac_trunc, form_number_of(args) >> 24 << 24)
MAC(fn_mac8_trunc, form_number_of(args) >> 40 << 40)
MAC(fn_mac8_set7bit, form_number_of(args) | UINT64_C(2) << 56)
MAC(fn_mac_widen, widened(form_number_of(args)))

FUNC(fn_mac_narrow)
{
    uint64_t wide = form_number_of(args), v = wide >> 40 << 24 | (wide & 0xffffff);
    if (widened(v) != wide) {
        return status_hint(
            status_sql(INVALID, "22003", "macaddr8 data out of range to convert to macaddr"),
            "Only addresses that have FF and FE as values in the 4th and 5th bytes from the left, "
            "for example xx:xx:xx:ff:fe:xx:xx:xx, are eligible to be converted from macaddr8 to "
            "macaddr.");
    }
    return mac_put(ctx->arena, TYPE_MACADDR, v, out);
}
