/* ltree: the text and binary forms of its three types, and their terms in an inverted index. */
#include "ltree.h"

#include "../search/letters.h"
#include "logic_query.h"
#include "sql/array.h"
#include "sql/extension_terms.h"
#include "types/type_ops.h"
#include "types/value.h"

enum { LABEL_CHARS_MAX = 1000 };

/* ---- labels ---- */

int64_t ltree_levels(struct slice path)
{
    int64_t n = path.len > 0;
    for (size_t i = 0; i < path.len; i++) {
        n += path.data[i] == LTREE_SEPARATOR;
    }
    return n;
}

struct status *ltree_check_levels(const char *what, int64_t count)
{
    if (count > LTREE_LEVELS_MAX) {
        return status_sql(LIMIT, "54000", "number of %s (%lld) exceeds the maximum allowed (%d)",
                          what, (long long)count, LTREE_LEVELS_MAX);
    }
    return NULL;
}

static size_t character_number(const struct ts_input *in)
{
    return utf8_count(slice_make(in->text.data, in->at)) + 1;
}

struct status *ltree_syntax_error(const struct ts_input *in)
{
    if (in->at == in->text.len) {
        return status_detail(status_sql(INVALID, "42601", "%s syntax error", in->type),
                             "Unexpected end of input.");
    }
    return status_sql(INVALID, "42601", "%s syntax error at character %zu", in->type,
                      character_number(in));
}

/* The size of the character at in->at if a label may have it, and otherwise 0. */
static size_t label_character(const struct ts_input *in)
{
    size_t len = 0;
    if (in->at == in->text.len) {
        return 0;
    }
    uint32_t c = utf8_decode(in->text.data + in->at, in->text.len - in->at, &len);
    return c == '_' || c == '-' || letter_is_alnum(c) ? len : 0;
}

bool ltree_is_at_label(const struct ts_input *in)
{
    return label_character(in) > 0;
}

struct status *ltree_take_label(struct ts_input *in, struct buf *out)
{
    size_t from = in->at;
    size_t count = 0;
    for (size_t len; (len = label_character(in)) > 0; count++) {
        in->at += len;
    }
    if (count == 0) {
        return ltree_syntax_error(in);
    }
    if (count > LABEL_CHARS_MAX) {
        return status_detail(status_sql(INVALID, "42622", "label string is too long"),
                             "Label length is %zu, must be at most %d, at character %zu.", count,
                             LABEL_CHARS_MAX, character_number(in));
    }
    buf_put(out, in->text.data + from, in->at - from);
    return NULL;
}

/* ---- text and binary forms ---- */

static struct status *path_parse(struct arena *a, struct slice text, struct datum *out)
{
    SCOPED_BUF(path);
    struct ts_input in = {.text = text, .type = "ltree"};
    int64_t levels = 1;
    for (size_t i = 0; i < text.len; i++) {
        levels += text.data[i] == '.';
    }
    TRY(ltree_check_levels("ltree labels", levels));
    for (bool has_more = text.len > 0; has_more;) {
        TRY(ltree_take_label(&in, &path));
        has_more = ts_take(&in, '.');
        if (has_more) {
            buf_put_u8(&path, LTREE_SEPARATOR);
        }
    }
    if (in.at < text.len) {
        return ltree_syntax_error(&in);
    }
    return func_bytes(&(struct eval_ctx){.arena = a}, buf_slice(&path), out);
}

static struct status *ltree_input(struct arena *a, UNUSED const struct type_io *io,
                                  const struct type_info *t, UNUSED int32_t typmod, struct slice s,
                                  struct datum *out)
{
    TRY(utf8_check(s));
    TRY(arena_reserve(a, s.len));
    switch (t->oid) {
    case TYPE_LQUERY:
        return lquery_parse(a, s, out);
    case TYPE_LTXTQUERY:
        return ltxtquery_parse(a, s, out);
    default:
        return path_parse(a, s, out);
    }
}

static void ltree_output(UNUSED const struct type_io *io, const struct type_info *t,
                         const struct datum *d, struct buf *out)
{
    if (t->oid == TYPE_LTXTQUERY) {
        logic_format(d, out);
        return;
    }
    for (uint32_t i = 0; i < d->len; i++) {
        buf_put_u8(out, d->p[i] == LTREE_SEPARATOR ? '.' : d->p[i]);
    }
}

const struct type_ops type_ops_ltree = {.input = ltree_input,
                                        .output = ltree_output,
                                        .recv = type_recv_versioned,
                                        .send = type_send_versioned};

/*
 * ---- terms ----
 *
 * The term of a path is the byte 01 and then each label with the separator after it. So the terms
 * of its descendants are those that begin with its own, and those of its ancestors are prefixes of
 * it. An array has the terms of its elements.
 */

static void put_term(struct buf *out, struct slice path)
{
    buf_clear(out);
    buf_put_u8(out, LTREE_SEPARATOR);
    if (path.len > 0) {
        buf_put_slice(out, path);
        buf_put_u8(out, LTREE_SEPARATOR);
    }
}

static struct status *path_terms(type_oid type, const struct datum *d, struct terms *out)
{
    if (type == TYPE_LTREE) {
        SCOPED_BUF(term);
        put_term(&term, datum_slice(d));
        return terms_add(out, buf_slice(&term));
    }
    struct array_iter it;
    array_iter_init(&it, d);
    for (struct datum path; array_next(&it, &path);) {
        if (!path.is_null) {
            TRY(path_terms(TYPE_LTREE, &path, out));
        }
    }
    return NULL;
}

static bool asks_for_lower(const struct term_condition *c)
{
    return term_condition_is(c, "<", ">") || term_condition_is(c, "<=", ">=");
}

static bool asks_for_higher(const struct term_condition *c)
{
    return term_condition_is(c, ">", "<") || term_condition_is(c, ">=", "<=");
}

static bool path_serves(const struct term_condition *c)
{
    if (c->value_type != TYPE_LTREE) {
        return term_condition_is(c, "~", "~") || term_condition_is(c, "?", "?");
    }
    return term_condition_is(c, "@>", "<@") || term_condition_is(c, "<@", "@>") ||
           term_condition_is(c, "=", "=") || asks_for_lower(c) || asks_for_higher(c);
}

static struct status *pattern_query(struct slice pattern, struct term_query *q)
{
    SCOPED_BUF(prefix);
    buf_put_u8(&prefix, LTREE_SEPARATOR);
    lquery_put_prefix(pattern, &prefix);
    if (prefix.len == 1) {
        term_query_all(q); /* The index cannot narrow the search. */
        return NULL;
    }
    return term_query_between(q, buf_slice(&prefix), buf_slice(&prefix));
}

static struct status *ancestors_query(struct slice term, struct term_query *q)
{
    q = term_query_some(q, 1);
    for (size_t i = 0; i < term.len && i < TERM_SIZE_MAX; i++) {
        if (term.data[i] == LTREE_SEPARATOR) {
            TRY(term_query_one(q, slice_make(term.data, i + 1)));
        }
    }
    /* All longer ancestors have the same shortened term before their hash. */
    return term.len > TERM_SIZE_MAX ? term_query_between(q, term, term) : NULL;
}

static struct status *path_query(UNUSED const struct type_io *io, const struct term_condition *c,
                                 const struct datum *value, struct term_query *q)
{
    if (c->value_type == TYPE_LQUERY) {
        return pattern_query(datum_slice(value), q);
    }
    if (c->value_type == TYPE_LQUERY_ARRAY) {
        struct array_iter it;
        array_iter_init(&it, value);
        q = term_query_some(q, 1);
        for (struct datum pattern; array_next(&it, &pattern);) {
            TRY(pattern_query(datum_slice(&pattern), q));
        }
        return NULL;
    }
    SCOPED_BUF(bytes);
    put_term(&bytes, datum_slice(value));
    struct slice term = buf_slice(&bytes);
    struct slice root = slice_make(term.data, 1);
    if (term_condition_is(c, "@>", "<@")) {
        return ancestors_query(term, q);
    }
    if (term_condition_is(c, "=", "=")) {
        return term_query_one(q, term);
    }
    return term_query_between(q, asks_for_lower(c) ? root : term, asks_for_higher(c) ? root : term);
}

const struct term_class terms_of_ltree = {path_terms, path_serves, path_query};
