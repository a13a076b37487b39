/*
 * ts_headline(): the part of a text that shows best why it was found, with the query's words
 * marked. A cover is a run of tokens that fulfils the query; an excerpt is a cover brought to the
 * wanted length, with ends that read well.
 */
#include "types/value.h"
#include "text_search.h"

struct style {
    struct ts_lexer *lexer;
    const struct ts_node *query;
    struct ts_words words;
    int64_t max_words, min_words, short_word, max_fragments;
    bool shows_all;
    struct slice start, stop, between;
};

struct piece {
    struct token token;
    bool is_hit;
    bool is_repeat; /* of the one before, for another word of the query */
    bool is_shown;
};

struct text {
    const struct style *style;
    struct arena *a;
    struct piece *v;
    int n, cap;
    struct ts_hits hits; /* index: of the piece */
};

struct excerpt {
    int from, to; /* pieces */
    int words, hits;
};

struct excerpts {
    struct excerpt *v;
    int n, cap;
};

/* ---- options ---- */

static struct status *set_option(struct style *s, struct slice name, struct slice value)
{
    const struct {
        const char *name;
        int64_t *number;
        struct slice *text;
    } all[] = {{"maxwords", &s->max_words, NULL},       {"minwords", &s->min_words, NULL},
               {"shortword", &s->short_word, NULL},     {"maxfragments", &s->max_fragments, NULL},
               {"startsel", NULL, &s->start},           {"stopsel", NULL, &s->stop},
               {"fragmentdelimiter", NULL, &s->between}};
    for (size_t i = 0; i < sizeof(all) / sizeof(*all); i++) {
        if (!slice_is_word(name, all[i].name)) {
            continue;
        }
        if (all[i].number != NULL) {
            return int_input(TYPE_INT4, value, all[i].number);
        }
        *all[i].text = value;
        return NULL;
    }
    if (!slice_is_word(name, "highlightall")) {
        return status_new(INVALID, "unrecognized headline parameter: \"%.*s\"", (int)name.len,
                          (const char *)name.data);
    }
    int64_t yes; /* whatever is no boolean means no */
    s->shows_all = !status_consume(bool_input(value, &yes)) && yes != 0;
    return NULL;
}

/* In quotes of either kind, or up to a blank or `stop`. */
static bool take_word(struct arena *a, struct ts_input *in, char stop, struct slice *out)
{
    SCOPED_BUF(text);
    ts_skip_blanks(in);
    in->at += slice_has_prefix(slice_make(in->text.data + in->at, in->text.len - in->at),
                               slice_str("E'"));
    char quote = (char)(ts_take(in, '"') ? '"' : ts_take(in, '\'') ? '\'' : 0);
    while (quote != 0 ? !ts_take(in, quote) || ts_peek(in) == (uint8_t)quote
                      : text.len == 0 || (ts_peek(in) > ' ' && ts_peek(in) != (uint8_t)stop)) {
        uint8_t c = ts_peek(in);
        if (c == 0) {
            return false;
        }
        buf_put_u8(&text, c);
        in->at++;
        in->at += quote == '\'' && c == '\\' && ts_peek(in) == c;
    }
    ts_skip_blanks(in);
    *out = arena_copy(a, buf_slice(&text));
    return true;
}

static struct status *read_options(struct arena *a, struct slice list, struct style *s)
{
    for (struct ts_input in = {.text = list}; ts_peek(&in) != 0;) {
        struct slice name, value;
        if (ts_skip_blanks(&in) || ts_take(&in, ',')) {
            continue;
        }
        if (!take_word(a, &in, '=', &name) || !ts_take(&in, '=') ||
            !take_word(a, &in, ',', &value)) {
            return status_sql(INVALID, "42601", "invalid parameter list format: \"%.*s\"",
                              (int)list.len, (const char *)list.data);
        }
        TRY(set_option(s, name, value));
    }
    const char *wrong = s->min_words >= s->max_words ? "MinWords should be less than MaxWords"
                        : s->min_words <= 0          ? "MinWords should be positive"
                        : s->short_word < 0          ? "ShortWord should be >= 0"
                        : s->max_fragments < 0       ? "MaxFragments should be >= 0"
                                                     : NULL;
    return wrong == NULL || s->shows_all ? NULL : status_new(INVALID, "%s", wrong);
}

/* ---- pieces and covers ---- */

static struct status *add_token(struct text *t, const struct ts_lexer *x)
{
    const struct ts_words *words = &t->style->words;
    int first = t->n;
    TRY(ARENA_ROOM(t->a, t));
    t->v[t->n++] = (struct piece){.token = x->token};
    for (int i = 0; i < words->n && x->lexeme.len > 0; i++) {
        if (!ts_word_is(words->v[i], x->lexeme)) {
            continue;
        }
        if (t->v[first].is_hit) {
            TRY(ARENA_ROOM(t->a, t));
            t->v[t->n++] = (struct piece){.token = x->token, .is_repeat = true};
        }
        t->v[first].is_hit = true;
        TRY(ARENA_ROOM(t->a, &t->hits));
        t->hits.v[t->hits.n++] = (struct ts_hit){words->v[i], x->position, 0, t->n - 1};
    }
    return NULL;
}

static bool is_word(const struct text *t, int i)
{
    enum token_kind kind = t->v[i].token.kind;
    return kind != TOKEN_BLANK && kind != TOKEN_TAG && !token_has_parts(kind);
}

static bool is_good_end(const struct text *t, int i)
{
    const uint32_t dull = 1 << TOKEN_SFLOAT | 1 << TOKEN_VERSION | 1 << TOKEN_FLOAT |
                          1 << TOKEN_INT | 1 << TOKEN_UINT | 1 << TOKEN_PROTOCOL |
                          1 << TOKEN_ENTITY;
    const struct piece *p = &t->v[i];
    return p->is_hit || (is_word(t, i) && (dull >> p->token.kind & 1) == 0 &&
                         (int64_t)p->token.text.len > t->style->short_word);
}

/* sign: 1 when the piece comes to it, -1 when it leaves. */
static void count(const struct text *t, struct excerpt *e, int i, int sign)
{
    e->words += sign * is_word(t, i);
    e->hits += sign * t->v[i].is_hit;
}

/* The beginning of from..to, with up to so many words. */
static struct excerpt first_words(const struct text *t, int from, int to, int64_t words)
{
    struct excerpt e = {.from = from, .to = from - 1};
    while (e.to < to && e.words < words) {
        count(t, &e, ++e.to, 1);
    }
    return e;
}

/* For each hit the shortest cover that begins with it, unless that is far too long. */
static struct status *find_covers(const struct text *t, struct excerpts *out)
{
    const struct style *s = t->style;
    const struct ts_hit *h = t->hits.v;
    double longest = 10 * (double)(s->max_words > 10 ? s->max_words : 10) *
                     (double)(s->max_fragments > 0 ? s->max_fragments : 1);
    for (int from = 0; from < t->hits.n; from++) {
        bool is_match = false;
        for (int to = from; !is_match && to < t->hits.n && h[to].index - h[from].index < longest;
             to++) {
            TRY(ts_hits_match(&t->hits, from, to, s->query, &is_match));
            TRY(ARENA_ROOM(t->a, out));
            out->v[out->n] = (struct excerpt){.from = h[from].index, .to = h[to].index};
        }
        out->n += is_match;
    }
    return NULL;
}

static void show(struct text *t, struct excerpt e)
{
    for (int i = e.from; i <= e.to; i++) {
        t->v[i].is_shown = !t->v[i].is_repeat;
    }
}

/* ---- one excerpt ---- */

static bool wants_more(const struct text *t, const struct excerpt *e, int end)
{
    return e->words < t->style->max_words &&
           (e->words < t->style->min_words || !is_good_end(t, end));
}

static struct excerpt around(const struct text *t, struct excerpt cover)
{
    const struct style *s = t->style;
    struct excerpt e = first_words(t, cover.from, cover.to, s->max_words);
    if (e.words >= s->max_words) {
        for (int i = e.to + (e.to < cover.to); e.words > s->min_words && !is_good_end(t, i);
             e.to = --i) {
            count(t, &e, i, -1);
        }
        return e;
    }
    while (e.to + 1 < t->n && wants_more(t, &e, e.to)) {
        count(t, &e, ++e.to, 1);
    }
    bool is_short = e.words < s->min_words;
    while (is_short && e.from > 0 && wants_more(t, &e, e.from)) {
        count(t, &e, --e.from, 1);
    }
    return e;
}

/* A whole cover counts most, then the number of hits, then a good end. */
static struct status *show_best(struct text *t, const struct excerpts *covers)
{
    struct excerpt best = {0};
    int64_t best_score = -1;
    for (int i = 0; i < covers->n; i++) {
        struct excerpt e = around(t, covers->v[i]);
        int64_t score =
            (int64_t)(e.to >= covers->v[i].to) << 40 | (int64_t)e.hits << 1 | is_good_end(t, e.to);
        if (score > best_score) {
            best = e;
            best_score = score;
        }
        TRY(turn_share_here());
    }
    show(t, best);
    return NULL;
}

/* ---- several fragments ---- */

/* Into runs of the allowed length, each from a hit to a hit. */
static struct status *cut_cover(const struct text *t, struct excerpt cover, struct excerpts *out)
{
    for (int from = cover.from; from <= cover.to; from++) {
        if (from < cover.to && !t->v[from].is_hit) {
            continue;
        }
        struct excerpt e = first_words(t, from, cover.to, t->style->max_words);
        e.to += e.to < cover.to;
        for (; e.to < cover.to && e.to > from && !t->v[e.to].is_hit; e.to--) {
            e.words -= is_word(t, e.to);
        }
        TRY(ARENA_ROOM(t->a, out));
        out->v[out->n++] = e;
        from = e.to;
    }
    return turn_share_here();
}

/* With as many words on both sides as are allowed, and not yet shown. */
static struct excerpt widened(const struct text *t, struct excerpt core)
{
    struct excerpt e = core;
    int64_t most = t->style->max_words;
    while (e.from > 0 && e.words - core.words < (most - core.words) / 2 &&
           !t->v[e.from - 1].is_shown) {
        count(t, &e, --e.from, 1);
    }
    while (e.from < core.from && !is_good_end(t, e.from)) {
        count(t, &e, e.from++, -1);
    }
    while (e.to + 1 < t->n && e.words < most && !t->v[e.to + 1].is_shown) {
        count(t, &e, ++e.to, 1);
    }
    while (e.to > core.to && !is_good_end(t, e.to)) {
        e.to--;
    }
    return e;
}

static struct status *show_fragments(struct text *t, const struct excerpts *covers)
{
    struct excerpts left = {0};
    for (int i = 0; i < covers->n; i++) {
        TRY(cut_cover(t, covers->v[i], &left));
    }
    for (int shown = 0; shown < t->style->max_fragments && left.n > 0; shown++) {
        struct excerpt best = left.v[0];
        for (int i = 1; i < left.n; i++) {
            struct excerpt e = left.v[i];
            best = e.hits > best.hits || (e.hits == best.hits && e.words < best.words) ? e : best;
        }
        best = widened(t, best);
        show(t, best);
        int kept = 0;
        for (int i = 0; i < left.n; i++) {
            if (left.v[i].to < best.from || left.v[i].from > best.to) {
                left.v[kept++] = left.v[i];
            }
        }
        left.n = kept;
        TRY(turn_share_here());
    }
    return NULL;
}

/* ---- the function ---- */

static struct status *put_shown(const struct text *t, struct buf *out)
{
    const struct style *s = t->style;
    bool has_begun = false, has_gap = false;
    for (int i = 0; i < t->n; i++) {
        const struct piece *p = &t->v[i];
        if (p->is_repeat || !p->is_shown) {
            has_gap |= has_begun && !p->is_repeat;
            continue;
        }
        buf_put(out, s->between.data, has_gap ? s->between.len : 0);
        has_begun = true;
        has_gap = false;
        if (p->token.kind == TOKEN_TAG && !s->shows_all) {
            buf_put_u8(out, ' ');
        } else if (!token_has_parts(p->token.kind)) {
            buf_put(out, s->start.data, p->is_hit ? s->start.len : 0);
            buf_put_slice(out, p->token.text);
            buf_put(out, s->stop.data, p->is_hit ? s->stop.len : 0);
        }
        TRY(arena_reserve(t->a, out->len));
        TRY(p->is_hit ? turn_share_here() : NULL);
    }
    return NULL;
}

static struct status *put_headline(void *style, struct slice document, struct buf *out)
{
    SCOPED_ARENA(a);
    const struct style *s = style;
    struct text t = {.style = s, .a = a};
    struct excerpts covers = {0};
    bool is_whole = s->shows_all && s->max_fragments <= 0;
    ts_lexer_begin(s->lexer, document);
    TRY(ts_lexer_next(s->lexer));
    while (s->lexer->token.kind != 0) {
        TRY(add_token(&t, s->lexer));
        TRY(ts_lexer_next(s->lexer));
    }
    TRY(is_whole ? NULL : find_covers(&t, &covers));
    if (covers.n == 0) {
        show(&t, first_words(&t, 0, t.n - 1, is_whole ? INT64_MAX : s->min_words));
    } else {
        TRY(s->max_fragments > 0 ? show_fragments(&t, &covers) : show_best(&t, &covers));
    }
    return put_shown(&t, out);
}

/* ([configuration,] document, query [, options]) */
FUNC(fn_ts_headline)
{
    SCOPED_ARENA(a);
    SCOPED_BUF(result);
    const struct datum *end = args + nargs;
    struct style s = {.max_words = 35,
                      .min_words = 15,
                      .short_word = 3,
                      .start = slice_str("<b>"),
                      .stop = slice_str("</b>"),
                      .between = slice_str(" ... ")};
    TRY(ts_lexer_open(ctx, a, &args, &s.lexer));
    TRY(ts_query_read(a, &args[1], &s.query));
    TRY(ts_query_words(a, s.query, &s.words));
    TRY(args + 2 < end ? read_options(a, datum_slice(&args[2]), &s) : NULL);
    if (ctx->call->func->result != TYPE_TEXT) {
        return ts_json_map(ctx, ctx->call->func->result, &args[0], put_headline, &s, out);
    }
    TRY(put_headline(&s, datum_slice(&args[0]), &result));
    return func_bytes(ctx, buf_slice(&result), out);
}
