/* The text form of arrays: '{{1,2},{3,NULL}}', '[0:1]={"a b",c}'. */
#include "sql/array.h"

#include "types/quoted.h"
#include "types/value.h"
#include "base/stack.h"

struct array_text {
    struct arena *a;
    const struct type_io *io;
    type_oid element;
    int32_t typmod;
    struct slice whole;
    const uint8_t *p;
    const uint8_t *end;
    struct datum *elems;
    int count;
    int cap;
    int ndim; /* of the elements; 0: none has come */
    int32_t len[ARRAY_DIMS_MAX];
};

static struct status *malformed(struct array_text *t, const char *detail)
{
    TRY(utf8_check(t->whole));
    return status_detail(status_sql(INVALID, "22P02", "malformed array literal: \"%.*s\"",
                                    (int)(t->whole.len > 1000 ? 1000 : t->whole.len),
                                    (const char *)t->whole.data),
                         "%s", detail);
}

static struct status *too_many_dimensions(int n)
{
    return status_sql(LIMIT, "54000",
                      "number of array dimensions (%d) exceeds the maximum allowed (%d)", n,
                      ARRAY_DIMS_MAX);
}

static void skip_blanks(struct array_text *t)
{
    while (t->p < t->end && is_blank(*t->p)) {
        t->p++;
    }
}

static struct status *add_element(struct array_text *t, struct datum d)
{
    if (t->count >= ARRAY_ELEMENTS_MAX) {
        return array_too_large();
    }
    if (t->count == t->cap) {
        int cap = t->cap ? t->cap * 2 : 8;
        TRY(arena_reserve(t->a, sizeof d * (size_t)cap));
        t->elems = arena_grow(t->a, t->elems, sizeof d * (size_t)t->cap, sizeof d * (size_t)cap);
        t->cap = cap;
    }
    t->elems[t->count++] = d;
    return NULL;
}

/* One element, quoted or not, up to the delimiter (not consumed). */
static struct status *parse_element(struct array_text *t)
{
    struct buf text = {0};
    struct status *st = NULL;
    bool quoted = false, escaped = false;
    size_t keep = 0; /* length up to the last character that is not a trailing blank */
    if (t->p < t->end && *t->p == '"') {
        quoted = true;
        t->p++;
        while (t->p < t->end && *t->p != '"') {
            if (*t->p == '\\' && t->p + 1 < t->end) {
                t->p++;
            }
            buf_put_u8(&text, *t->p++);
        }
        if (t->p == t->end) {
            st = malformed(t, "Unexpected end of input.");
            goto out;
        }
        t->p++;
        keep = text.len;
        skip_blanks(t);
        if (t->p < t->end && *t->p != type_delimiter(t->element) && *t->p != '}') {
            st = malformed(t, "Unexpected array element.");
            goto out;
        }
    } else {
        while (t->p < t->end && *t->p != type_delimiter(t->element) && *t->p != '}') {
            bool is_escape = *t->p == '\\';
            if (*t->p == '"' || *t->p == '{') {
                st = malformed(t, *t->p == '"' ? "Unexpected array element."
                                               : "Unexpected \"{\" character.");
                goto out;
            }
            t->p += is_escape;
            if (t->p == t->end) {
                break;
            }
            escaped = escaped || is_escape;
            buf_put_u8(&text, *t->p);
            if (is_escape || !is_blank(*t->p)) {
                keep = text.len;
            }
            t->p++;
        }
        if (t->p >= t->end) {
            st = malformed(t, "Unexpected end of input.");
            goto out;
        }
        if (keep == 0) {
            st = malformed(t, *t->p == ',' ? "Unexpected \",\" character."
                                           : "Unexpected \"}\" character.");
            goto out;
        }
    }
    struct slice s = slice_make(text.data, keep);
    struct datum d = DATUM_NULL;
    if (quoted || escaped || !slice_is_word(s, "null")) {
        TRY_GOTO(type_input(t->a, t->io, t->element, t->typmod, s, &d), out);
    }
    st = add_element(t, d);
out:
    buf_deinit(&text);
    return st;
}

/* What stands between braces, from behind the first: depth is 1 for the outermost. */
static struct status *parse_level(struct array_text *t, int depth)
{
    int32_t n = 0;
    if (depth > ARRAY_DIMS_MAX) {
        return too_many_dimensions(depth);
    }
    for (;; n++) {
        skip_blanks(t);
        if (t->p < t->end && *t->p == '}' && n == 0 && depth == 1) {
            t->p++;
            return NULL;
        }
        if (t->p < t->end && *t->p == '{') {
            if (t->ndim != 0 && depth >= t->ndim) {
                return malformed(t, "Unexpected \"{\" character.");
            }
            t->p++;
            TRY(parse_level(t, depth + 1));
        } else {
            if (t->ndim != 0 && depth != t->ndim) {
                return malformed(t, "Unexpected array element.");
            }
            TRY(parse_element(t));
            t->ndim = depth;
        }
        skip_blanks(t);
        if (t->p == t->end) {
            return malformed(t, "Unexpected end of input.");
        }
        uint8_t c = *t->p++;
        if (c == '}') {
            break;
        }
        if (c != type_delimiter(t->element)) {
            return malformed(t, "Unexpected array element.");
        }
    }
    n++;
    if (t->len[depth - 1] != 0 && t->len[depth - 1] != n) {
        return malformed(t,
                         "Multidimensional arrays must have sub-arrays with matching dimensions.");
    }
    t->len[depth - 1] = n;
    return NULL;
}

static bool parse_bound(struct array_text *t, int32_t *out)
{
    const uint8_t *from = t->p;
    int64_t v = 0;
    bool is_negative = t->p < t->end && *t->p == '-';
    t->p += t->p < t->end && (*t->p == '-' || *t->p == '+');
    const uint8_t *digits = t->p;
    while (t->p < t->end && is_digit(*t->p) && v <= INT32_MAX) {
        v = v * 10 + (*t->p++ - '0');
    }
    v = is_negative ? -v : v;
    *out = (int32_t)v;
    if (t->p == digits || v > INT32_MAX || v < INT32_MIN) {
        t->p = from;
        return false;
    }
    return true;
}

/* "[0:2][5]=" */
static struct status *parse_bounds(struct array_text *t, struct array_shape *s)
{
    while (t->p < t->end && *t->p == '[') {
        int32_t low = 1, high;
        t->p++;
        if (s->ndim == ARRAY_DIMS_MAX) {
            return too_many_dimensions(ARRAY_DIMS_MAX + 1);
        }
        if (!parse_bound(t, &high)) {
            return malformed(t, "\"[\" must introduce explicitly-specified array dimensions.");
        }
        if (t->p < t->end && *t->p == ':') {
            t->p++;
            low = high;
            if (!parse_bound(t, &high)) {
                return malformed(t, "Missing array dimension value.");
            }
        }
        if (t->p == t->end || *t->p != ']') {
            return malformed(t, "Missing \"]\" after array dimensions.");
        }
        t->p++;
        if (high < low) {
            return status_sql(INVALID, "2202E", "upper bound cannot be less than lower bound");
        }
        if ((int64_t)high - low >= ARRAY_ELEMENTS_MAX || high == INT32_MAX) {
            return array_too_large();
        }
        s->lower[s->ndim] = low;
        s->len[s->ndim++] = high - low + 1;
        skip_blanks(t);
    }
    if (s->ndim > 0) {
        if (t->p == t->end || *t->p != '=') {
            return malformed(t, "Missing \"=\" after array dimensions.");
        }
        t->p++;
        skip_blanks(t);
        if (t->p == t->end || *t->p != '{') {
            return malformed(t, "Array contents must start with \"{\".");
        }
    }
    return NULL;
}

struct status *array_parse(struct arena *a, const struct type_io *io, type_oid element,
                           int32_t typmod, struct slice text, struct datum *out)
{
    struct array_text t = {.a = a,
                           .io = io,
                           .element = element,
                           .typmod = typmod,
                           .whole = text,
                           .p = text.data,
                           .end = text.data + text.len};
    struct array_shape given = {0}, s = {0};
    skip_blanks(&t);
    TRY(parse_bounds(&t, &given));
    if (t.p == t.end || *t.p != '{') {
        return malformed(&t, "Array value must start with \"{\" or dimension information.");
    }
    t.p++;
    TRY(parse_level(&t, 1));
    skip_blanks(&t);
    if (t.p != t.end) {
        return malformed(&t, "Junk after closing right brace.");
    }
    s.ndim = t.ndim;
    for (int i = 0; i < s.ndim; i++) {
        s.len[i] = t.len[i];
        s.lower[i] = given.ndim > 0 ? given.lower[i] : 1;
    }
    if (given.ndim > 0 && !array_shape_is(&given, &s)) {
        return malformed(&t, "Specified array dimensions do not match array contents.");
    }
    *out = array_build_shape(a, element, t.elems, &s);
    return NULL;
}

/* ---- out ---- */

/* Whether an element's text has to be quoted. */
static bool needs_quotes(type_oid element, struct slice s)
{
    if (s.len == 0 || slice_is_word(s, "null")) {
        return true;
    }
    for (size_t i = 0; i < s.len; i++) {
        uint8_t c = s.data[i];
        if (c == '"' || c == '\\' || c == '{' || c == '}' || c == type_delimiter(element) ||
            is_blank(c)) {
            return true;
        }
    }
    return false;
}

static void put_element(struct buf *out, type_oid element, struct slice text)
{
    if (!needs_quotes(element, text)) {
        buf_put_slice(out, text);
        return;
    }
    quoted_put(out, text, QUOTED_BACKSLASH);
}

int array_opens(const struct array_shape *s, int i)
{
    int n = 0;
    for (int k = s->ndim - 1, size = 1; k >= 0; k--) {
        size *= s->len[k];
        n += i % size == 0;
    }
    return n;
}

void array_format(const struct type_io *io, const struct datum *d, struct buf *out)
{
    struct array_iter it;
    struct array_shape s;
    struct datum e;
    struct buf text = {0};
    bool has_bounds = false;
    array_shape(d, &s);
    for (int i = 0; i < s.ndim; i++) {
        has_bounds |= s.lower[i] != 1;
    }
    for (int i = 0; i < s.ndim && has_bounds; i++) {
        buf_printf(out, "[%d:%d]%s", s.lower[i], s.lower[i] + s.len[i] - 1,
                   i == s.ndim - 1 ? "=" : "");
    }
    array_iter_init(&it, d);
    if (it.count == 0) {
        buf_put_slice(out, slice_str("{}"));
    }
    while (array_next(&it, &e) && !stack_cuts_output(out->len)) {
        int at = it.index - 1, opens = array_opens(&s, at);
        if (at > 0) {
            buf_put_u8(out, (uint8_t)type_delimiter(it.element));
        }
        for (int i = 0; i < opens; i++) {
            buf_put_u8(out, '{');
        }
        if (e.is_null) {
            buf_put(out, "NULL", 4);
        } else {
            buf_clear(&text);
            type_output(io, it.element, &e, &text);
            if (stack_cuts_output(text.len)) {
                break;
            }
            put_element(out, it.element, buf_slice(&text));
        }
        for (int i = array_opens(&s, at + 1); i > 0; i--) {
            buf_put_u8(out, '}');
        }
    }
    buf_deinit(&text);
}
