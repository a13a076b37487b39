/* Inverted indexes (sql/terms.h) of tsvector, by its lexemes, and of text, by its trigrams. */
#include "../extension/trigram.h"
#include "letters.h"
#include "sql/terms.h"
#include "text_search.h"

#include <math.h>

/* ---- tsvector ---- */

static struct status *lexemes_of(UNUSED type_oid type, const struct datum *d, struct terms *out)
{
    struct ts_vector v;
    TRY(ts_vector_read(out->arena, d, &v));
    for (int i = 0; i < v.n; i++) {
        TRY(terms_add(out, v.v[i].text));
    }
    return NULL;
}

static bool lexemes_serve(const struct term_condition *c)
{
    return c->value_type == TYPE_TSQUERY &&
           (term_condition_is(c, "@@", "@@") || term_condition_is(c, "@@@", "@@@"));
}

static struct status *ask_node(const struct ts_node *n, struct term_query *q)
{
    if (n->kind == TS_WORD) {
        return n->is_prefix ? term_query_between(q, n->text, n->text) : term_query_one(q, n->text);
    }
    if (n->kind == TS_NOT) { /* any row may lack a word */
        term_query_all(q);
        return NULL;
    }
    if ((n->kind == TS_OR) != (q->kind == TERMS_SOME)) {
        q = n->kind == TS_OR ? term_query_some(q, 1) : term_query_all(q);
    }
    TRY(ask_node(n->left, q));
    return ask_node(n->right, q);
}

static struct status *lexemes_asked(UNUSED const struct type_io *io,
                                    UNUSED const struct term_condition *c,
                                    const struct datum *value, struct term_query *q)
{
    const struct ts_node *n;
    TRY(ts_query_read(q->arena, value, &n));
    if (n == NULL) {
        term_query_some(q, 1);
        return NULL;
    }
    return ask_node(n, q);
}

const struct term_class terms_of_tsvector = {lexemes_of, lexemes_serve, lexemes_asked};

/* ---- trigrams ---- */

static struct slice as_term(const struct trigram *t, uint8_t space[4])
{
    set_u32(space, t->bytes);
    return slice_make(space + 1, 3);
}

static struct status *trigrams_of(UNUSED type_oid type, const struct datum *d, struct terms *out)
{
    SCOPED_ARENA(a);
    struct trigrams set = {0};
    uint8_t space[4];
    TRY(trigrams_add(a, datum_slice(d), false, false, &set));
    trigrams_unique(&set);
    for (int i = 0; i < set.n; i++) {
        TRY(terms_add(out, as_term(&set.v[i], space)));
    }
    return NULL;
}

static bool is_like(const struct term_condition *c)
{
    return term_condition_is(c, "~~", NULL) || term_condition_is(c, "~~*", NULL);
}

static bool is_regex(const struct term_condition *c)
{
    return term_condition_is(c, "~", NULL) || term_condition_is(c, "~*", NULL);
}

static enum similarity similarity_of(const struct term_condition *c)
{
    return term_condition_is(c, "%", "%")       ? SIMILARITY_WHOLE
           : term_condition_is(c, "%>", "<%")   ? SIMILARITY_WORD
           : term_condition_is(c, "%>>", "<<%") ? SIMILARITY_STRICT_WORD
                                                : SIMILARITY_KINDS;
}

static bool trigrams_serve(const struct term_condition *c)
{
    return is_like(c) || is_regex(c) || term_condition_is(c, "=", "=") ||
           similarity_of(c) != SIMILARITY_KINDS;
}

/* Those of the pieces between the wildcards. */
static struct status *of_like(struct arena *a, struct slice pattern, struct trigrams *out)
{
    SCOPED_BUF(piece);
    bool is_open = false;
    for (size_t i = 0; i < pattern.len; i++) {
        if (pattern.data[i] == '%' || pattern.data[i] == '_') {
            TRY(trigrams_add(a, buf_slice(&piece), is_open, true, out));
            buf_clear(&piece);
            is_open = true;
        } else {
            i += pattern.data[i] == '\\' && i + 1 < pattern.len;
            buf_put_u8(&piece, pattern.data[i]);
        }
    }
    return trigrams_add(a, buf_slice(&piece), is_open, false, out);
}

/* Those of the plain ASCII pieces before the first group, class or escape; none when there are
 * alternatives. */
static struct status *of_regex(struct arena *a, struct slice pattern, struct trigrams *out)
{
    if (pattern.len == 0 || memchr(pattern.data, '|', pattern.len) != NULL) {
        return NULL;
    }
    for (size_t from = 0, i = 0;; i++) {
        uint8_t c = i < pattern.len ? pattern.data[i] : '(';
        if (c == ' ' || (c < 0x80 && letter_is_alnum(c))) {
            continue;
        }
        bool may_lack_last = i > from && i < pattern.len && strchr("*?{(", c) != NULL;
        TRY(trigrams_add(a, slice_make(pattern.data + from, i - from - may_lack_last), true, true,
                         out));
        if (strchr("([{\\", c) != NULL) {
            return NULL;
        }
        from = i + 1;
    }
}

static struct status *trigrams_asked(const struct type_io *io, const struct term_condition *c,
                                     const struct datum *value, struct term_query *q)
{
    struct trigrams set = {0};
    struct slice text = datum_slice(value);
    enum similarity kind = similarity_of(c);
    uint8_t space[4];
    TRY(is_like(c)    ? of_like(q->arena, text, &set)
        : is_regex(c) ? of_regex(q->arena, text, &set)
                      : trigrams_add(q->arena, text, false, false, &set));
    trigrams_unique(&set);
    if (kind != SIMILARITY_KINDS) {
        /* No similarity is above the share of these that a row has; it is rounded to a float. */
        double threshold = search_settings(io)->thresholds[kind];
        if (threshold <= 0) {
            return NULL;
        }
        q = term_query_some(q, (int)fmax(1, ceil(threshold * set.n * (1 - 1e-6))));
    }
    for (int i = 0; i < set.n; i++) {
        TRY(term_query_one(q, as_term(&set.v[i], space)));
    }
    return NULL;
}

const struct term_class terms_of_trigrams = {trigrams_of, trigrams_serve, trigrams_asked};
