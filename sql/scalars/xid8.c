/* xid8: an unsigned 64-bit transaction id. A datum is the binary form, which sorts as the values do. */
#include "forms.h"

FORM_READ(xid8_input)
{
    enum { BASE = 10 };
    struct slice rest = slice_trim(s);
    uint64_t id = 0;
    bool is_negative = form_peek(rest) == '-'; /* It wraps around, as in PostgreSQL. */
    if (is_negative || form_peek(rest) == '+') {
        (void)form_next(&rest);
    }
    bool has_digits = is_digit(form_peek(rest));
    while (is_digit(form_peek(rest))) {
        if (__builtin_mul_overflow(id, BASE, &id) ||
            __builtin_add_overflow(id, form_next(&rest) - '0', &id)) {
            return status_sql(INVALID, "22003", "value \"%.*s\" is out of range for type xid8",
                              (int)s.len, (const char *)s.data);
        }
    }
    *out = form_number_bytes(a, is_negative ? 0 - id : id, sizeof(id));
    return has_digits && rest.len == 0 ? NULL : input_syntax_error(t->name, s);
}

FORM_WRITE(xid8_output)
{
    buf_printf(out, "%llu", (unsigned long long)form_number(datum_slice(d)));
}

FORM_READ(xid8_receive)
{
    return s.len == (size_t)t->len ? type_ops_bytea.recv(a, io, t, typmod, s, out)
                                   : form_bad_size(t);
}

const struct type_ops type_ops_xid8 = {
    .input = xid8_input, .output = xid8_output, .recv = xid8_receive};

FUNC(fn_xid_of_xid8)
{
    *out = datum_int((uint32_t)form_number(datum_slice(&args[0])));
    return NULL;
}
