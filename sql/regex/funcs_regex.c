/* The SQL functions of regular expressions: ~ and regexp_*(). The engine is in regex/. */
#include "functions/funcs.h"

#include "regex.h"
#include "sql/array.h"
#include "text/pace.h"
#include "sql/text/regex_rules.h"

#include <inttypes.h>

/* What the flags argument says. */
struct regex_flags {
    struct regex_options options;
    bool is_global;
};

static struct regex_options options_of(const struct eval_ctx *ctx, bool ignores_case)
{
    bool is_ascii = ctx->call != NULL && func_has_ascii_regex(ctx->call->func);
    return (struct regex_options){.ignores_case = ignores_case, .is_ascii = is_ascii};
}

/* The flags are argument i, if the call has that many. */
static struct status *parse_flags(const struct eval_ctx *ctx, const struct datum *args, int nargs,
                                  int i, struct regex_flags *out)
{
    struct slice s = i < nargs ? datum_slice(&args[i]) : slice_str("");
    struct pace pace = {0};
    *out = (struct regex_flags){.options = options_of(ctx, false)};
    for (size_t k = 0; k < s.len; k++) {
        if (s.data[k] == 'g') {
            out->is_global = true;
        } else if (!regex_set_option(&out->options, s.data[k])) {
            return status_sql(INVALID, "22023", "invalid regular expression option: \"%.*s\"",
                              (int)utf8_char_len(s.data + k, s.len - k), (const char *)s.data + k);
        }
        TRY(pace_add(&pace, 4));
    }
    return NULL;
}

static struct status *no_global(const struct regex_flags *flags, const char *name)
{
    if (!flags->is_global) {
        return NULL;
    }
    return status_sql(INVALID, "22023", "%s does not support the \"global\" option", name);
}

/* The text and the pattern are the first two arguments of all these functions. */
static struct status *open_search(struct regex_search *search, const struct datum *args,
                                  const struct regex_flags *flags)
{
    return regex_open(search, datum_slice(&args[1]), flags->options, datum_slice(&args[0]));
}

/* For the functions that refuse the flag g. */
static struct status *open_once(struct regex_search *search, const struct eval_ctx *ctx,
                                const struct datum *args, int nargs, int flags_at, const char *name)
{
    struct regex_flags flags;
    TRY(parse_flags(ctx, args, nargs, flags_at, &flags));
    TRY(no_global(&flags, name));
    return open_search(search, args, &flags);
}

/* Goes through the matches of a text, which do not overlap. */
struct matches {
    struct regex_search *search;
    bool wants_groups;
    size_t at; /* where the next one is looked for */
    bool found;
    struct regex_span span;
};

static struct status *next_match(struct matches *m)
{
    struct slice s = m->search->text;
    TRY(regex_find(m->search, m->at, m->wants_groups, &m->found));
    m->found = m->found && regex_group(m->search, 0, &m->span);
    if (m->found) {
        m->at = m->span.to;
        if (m->span.to == m->span.from) { /* an empty match moves on by a character */
            m->at += m->at < s.len ? utf8_char_len(s.data + m->at, s.len - m->at) : 1;
        }
    }
    return NULL;
}

static struct status *nth_match(struct matches *m, int64_t n)
{
    do {
        TRY(next_match(m));
    } while (m->found && --n > 0);
    return NULL;
}

static struct slice span_text(const struct regex_search *search, struct regex_span span)
{
    return slice_make(search->text.data + span.from, span.to - span.from);
}

/* NULL if the group took no part in the match. */
static struct datum group_text(const struct regex_search *search, uint64_t group)
{
    struct regex_span span;
    return regex_group(search, group, &span) ? datum_bytes(span_text(search, span)) : DATUM_NULL;
}

static struct status *test(const struct eval_ctx *ctx, const struct datum *args, bool fold,
                           bool negate, struct datum *out)
{
    SCOPED_REGEX(search);
    struct regex_flags flags = {.options = options_of(ctx, fold)};
    bool found;
    TRY(open_search(&search, args, &flags));
    TRY(regex_test(&search, &found));
    *out = datum_bool(found != negate);
    return NULL;
}

FUNC(fn_regexeq)
{
    return test(ctx, args, false, false, out);
}

FUNC(fn_regexne)
{
    return test(ctx, args, false, true, out);
}

FUNC(fn_iregexeq)
{
    return test(ctx, args, true, false, out);
}

FUNC(fn_iregexne)
{
    return test(ctx, args, true, true, out);
}

FUNC(fn_regexp_like)
{
    SCOPED_REGEX(search);
    bool found;
    TRY(open_once(&search, ctx, args, nargs, 2, "regexp_like()"));
    TRY(regex_test(&search, &found));
    *out = datum_bool(found);
    return NULL;
}

/* The first group, or the whole match when the pattern has none. */
FUNC(fn_regexp_substring)
{
    SCOPED_REGEX(search);
    bool found;
    TRY(open_once(&search, ctx, args, 2, 2, "substring()"));
    TRY(regex_find(&search, 0, true, &found));
    *out = found ? group_text(&search, regex_group_count(&search) > 0 ? 1 : 0) : DATUM_NULL;
    return NULL;
}

/* The elements of a text[] that is being collected. */
struct texts {
    struct datum *v;
    int n, cap;
    size_t size; /* bytes that the array will need */
};

static struct status *texts_add(struct arena *a, struct texts *t, struct datum text)
{
    TRY(ARENA_ROOM(a, t));
    t->v[t->n++] = text;
    t->size += (text.is_null ? 0 : text.len) + 10u;
    return NULL;
}

static struct status *texts_finish(struct arena *a, const struct texts *t, struct datum *out)
{
    TRY(arena_reserve(a, t->size + 64));
    *out = array_build(a, TYPE_TEXT, t->v, t->n);
    return NULL;
}

/* The groups of the match found last, or all of it when there are none, as text[]. */
static struct status *match_array(struct arena *a, const struct regex_search *search,
                                  struct datum *out)
{
    struct texts groups = {0};
    uint32_t count = regex_group_count(search);
    for (uint32_t group = count > 0 ? 1 : 0; group <= count; group++) {
        TRY(texts_add(a, &groups, group_text(search, group)));
    }
    return texts_finish(a, &groups, out);
}

FUNC(fn_regexp_match)
{
    SCOPED_REGEX(search);
    struct regex_flags flags;
    bool found;
    TRY(parse_flags(ctx, args, nargs, 2, &flags));
    struct status *st = no_global(&flags, "regexp_match()");
    if (st != NULL) {
        return status_hint(st, "Use the regexp_matches function instead.");
    }
    TRY(open_search(&search, args, &flags));
    TRY(regex_find(&search, 0, true, &found));
    *out = DATUM_NULL;
    return found ? match_array(ctx->arena, &search, out) : NULL;
}

/* One row per match; the rows are arrays, so they come in their text form (func_def.scalar). */
FUNC(fn_regexp_matches)
{
    SCOPED_REGEX(search);
    SCOPED_ARENA(scratch);
    struct regex_flags flags;
    struct matches m = {.search = &search, .wants_groups = true};
    struct texts rows = {0};
    struct pace pace = {0};
    TRY(parse_flags(ctx, args, nargs, 2, &flags));
    TRY(open_search(&search, args, &flags));
    do {
        struct datum match, row;
        struct buf b = {0};
        TRY(next_match(&m));
        if (!m.found) {
            break;
        }
        arena_reset(scratch);
        TRY(match_array(scratch, &search, &match));
        array_format(ctx->io, &match, &b);
        TRY(func_buf(ctx, &b, &row));
        TRY(texts_add(ctx->arena, &rows, row));
        TRY(pace_add(&pace, 64 + (size_t)row.len));
    } while (flags.is_global);
    return texts_finish(ctx->arena, &rows, out);
}

/* Appends a part of a result, within the limit of a text's size and the memory budget. */
static struct status *put_part(struct eval_ctx *ctx, struct buf *b, struct slice part)
{
    if (b->len + part.len > TEXT_SIZE_MAX) {
        return status_sql(LIMIT, "54000", "requested length too large");
    }
    if (part.len > b->cap - b->len) {
        TRY(arena_reserve(ctx->arena, b->len + part.len));
    }
    return turn_copy(buf_extend(b, part.len), part.data, part.len);
}

/* \1..\9, \& and \\ in a replacement. */
static struct status *put_replacement(struct eval_ctx *ctx, struct buf *b, struct slice r,
                                      const struct regex_search *search, struct pace *pace)
{
    while (r.len > 0) {
        const uint8_t *escape = memchr(r.data, '\\', r.len - 1);
        size_t used = escape == NULL ? r.len : escape > r.data ? (size_t)(escape - r.data) : 2;
        struct slice part = slice_make(r.data, used);
        uint8_t c = escape == r.data ? r.data[1] : 0;
        if (c == '&' || (c >= '1' && c <= '9')) {
            struct regex_span span = {0, 0};
            (void)regex_group(search, c == '&' ? 0 : (uint64_t)(c - '0'), &span);
            part = span_text(search, span);
        } else if (c == '\\') {
            part.len = 1;
        }
        TRY(put_part(ctx, b, part));
        TRY(pace_add(pace, 8 + part.len));
        r = slice_make(r.data + used, r.len - used);
    }
    return NULL;
}

/* Replaces the n-th match, or all (n 0), from byte `start` on. */
static struct status *replace(struct eval_ctx *ctx, const struct datum *args,
                              const struct regex_flags *flags, size_t start, int64_t n,
                              struct datum *out)
{
    SCOPED_REGEX(search);
    SCOPED_BUF(b);
    struct slice r = datum_slice(&args[2]);
    struct matches m = {.search = &search,
                        .wants_groups = r.len > 0 && memchr(r.data, '\\', r.len) != NULL,
                        .at = start};
    struct pace pace = {0};
    size_t done = 0;
    TRY(open_search(&search, args, flags));
    do {
        TRY(nth_match(&m, n));
        if (m.found) {
            TRY(put_part(ctx, &b, span_text(&search, (struct regex_span){done, m.span.from})));
            TRY(put_replacement(ctx, &b, r, &search, &pace));
            done = m.span.to;
        }
    } while (m.found && n == 0);
    TRY(put_part(ctx, &b, span_text(&search, (struct regex_span){done, search.text.len})));
    return func_bytes(ctx, buf_slice(&b), out);
}

static struct status *bad_parameter(const char *name, int64_t v)
{
    return status_sql(INVALID, "22023", "invalid value for parameter \"%s\": %" PRId64, name, v);
}

/* A 1-based character position as a byte offset; beyond the end: len + 1, which finds nothing. */
static struct status *start_arg(const struct datum *args, int nargs, int i, struct slice s,
                                size_t *out)
{
    *out = 0;
    if (i >= nargs) {
        return NULL;
    }
    if (args[i].i <= 0) {
        return bad_parameter("start", args[i].i);
    }
    size_t skip = (size_t)args[i].i - 1;
    *out = skip > s.len || skip > text_char_count(s) ? s.len + 1 : utf8_offset(s, skip);
    return NULL;
}

FUNC(fn_regexp_replace)
{
    struct slice s = datum_slice(&args[0]);
    struct regex_flags flags;
    size_t start = 0;
    int64_t n = 1;
    if (nargs >= 4 && func_call_arg_type(ctx, 3) == TYPE_INT4) {
        TRY(start_arg(args, nargs, 3, s, &start));
        if (nargs >= 5 && args[4].i < 0) {
            return bad_parameter("n", args[4].i);
        }
        TRY(parse_flags(ctx, args, nargs, 5, &flags));
        n = nargs >= 5 ? args[4].i : flags.is_global ? 0 : 1;
    } else {
        struct slice f = nargs > 3 ? datum_slice(&args[3]) : slice_str("");
        if (f.len > 0 && f.data[0] >= '0' && f.data[0] <= '9') {
            return status_hint(
                status_sql(INVALID, "22023", "invalid regular expression option: \"%.*s\"",
                           (int)f.len, (const char *)f.data),
                "If you meant to use regexp_replace() with a start parameter, cast the fourth "
                "argument to integer explicitly.");
        }
        TRY(parse_flags(ctx, args, nargs, 3, &flags));
        n = flags.is_global ? 0 : 1;
    }
    return replace(ctx, args, &flags, start, n, out);
}

FUNC(fn_regexp_count)
{
    SCOPED_REGEX(search);
    struct matches m = {.search = &search};
    int64_t count = 0;
    TRY(start_arg(args, nargs, 2, datum_slice(&args[0]), &m.at));
    TRY(open_once(&search, ctx, args, nargs, 3, "regexp_count()"));
    do {
        TRY(next_match(&m));
        count += m.found;
    } while (m.found);
    *out = datum_int(count);
    return NULL;
}

/* The argument subexpr. In a pattern without groups, 1 stands for the whole match. */
static uint64_t chosen_group(const struct regex_search *search, int64_t group)
{
    bool is_whole = group == 1 && regex_group_count(search) == 0;
    return is_whole ? 0 : (uint64_t)group;
}

/* regexp_instr(text, pattern, start, N, endoption, flags, subexpr) */
FUNC(fn_regexp_instr)
{
    SCOPED_REGEX(search);
    struct slice s = datum_slice(&args[0]);
    struct matches m = {.search = &search};
    struct regex_span span;
    TRY(start_arg(args, nargs, 2, s, &m.at));
    int64_t n = nargs > 3 ? args[3].i : 1, end = nargs > 4 ? args[4].i : 0,
            group = nargs > 6 ? args[6].i : 0;
    if (n <= 0) {
        return bad_parameter("n", n);
    }
    if (end != 0 && end != 1) {
        return bad_parameter("endoption", end);
    }
    if (group < 0) {
        return bad_parameter("subexpr", group);
    }
    m.wants_groups = group > 0;
    TRY(open_once(&search, ctx, args, nargs, 5, "regexp_instr()"));
    TRY(nth_match(&m, n));
    if (!m.found || !regex_group(&search, chosen_group(&search, group), &span)) {
        *out = datum_int(0);
        return NULL;
    }
    *out = datum_int((int64_t)text_char_count(slice_make(s.data, end ? span.to : span.from)) + 1);
    return NULL;
}

/* regexp_substr(text, pattern, start, N, flags, subexpr) */
FUNC(fn_regexp_substr)
{
    SCOPED_REGEX(search);
    struct matches m = {.search = &search};
    TRY(start_arg(args, nargs, 2, datum_slice(&args[0]), &m.at));
    int64_t n = nargs > 3 ? args[3].i : 1, group = nargs > 5 ? args[5].i : 0;
    if (n <= 0) {
        return bad_parameter("n", n);
    }
    if (group < 0) {
        return bad_parameter("subexpr", group);
    }
    m.wants_groups = group > 0;
    TRY(open_once(&search, ctx, args, nargs, 4, "regexp_substr()"));
    TRY(nth_match(&m, n));
    *out = m.found ? group_text(&search, chosen_group(&search, group)) : DATUM_NULL;
    return NULL;
}

/* Also regexp_split_to_table(), whose rows are the elements. */
FUNC(fn_regexp_split_to_array)
{
    SCOPED_REGEX(search);
    struct matches m = {.search = &search};
    struct texts pieces = {0};
    size_t done = 0, len = args[0].len;
    TRY(open_once(&search, ctx, args, nargs, 2, "regexp_split_to_array()"));
    do {
        TRY(next_match(&m));
        if (m.found && m.span.to == m.span.from && (m.span.from == done || m.span.from >= len)) {
            continue; /* an empty match at the start of a piece or at the end splits nothing */
        }
        struct regex_span piece = {done, m.found ? m.span.from : len};
        TRY(texts_add(ctx->arena, &pieces, datum_bytes(span_text(&search, piece))));
        done = m.span.to;
    } while (m.found);
    return texts_finish(ctx->arena, &pieces, out);
}
