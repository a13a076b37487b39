/*
 * Whether a document fulfils a query. Outside of phrases that is plain logic. Inside of one, each
 * operand stands for the set of positions where it ends, and operators combine such sets.
 */
#include "text_search.h"

#include "base/order.h"

#include <stdlib.h>

enum { POSITIONS_A_STEP = 256 };

struct document {
    struct arena *a;
    const struct ts_vector *vector; /* or: */
    const struct ts_hit *hits;
    int nhits;
};

struct ends {
    int *v; /* rising */
    int n, cap;
    bool is_inverse;  /* all positions but these */
    bool is_unplaced; /* a stripped lexeme is in it: it may be anywhere */
    int width;        /* from where it begins to where it ends */
};

static bool is_any(const struct ends *e)
{
    return e->n > 0 || e->is_inverse || e->is_unplaced;
}

static struct status *add(struct arena *a, struct ends *e, int position)
{
    TRY(ARENA_ROOM(a, e));
    e->v[e->n++] = position;
    return NULL;
}

/* Stops at the first unless `all` are needed. A position may repeat. */
static struct status *word_ends(const struct document *d, const struct ts_node *word, bool all,
                                struct ends *out)
{
    const struct ts_vector *v = d->vector;
    if (v == NULL) {
        for (int i = 0; i < d->nhits && (all || out->n == 0); i++) {
            TRY(d->hits[i].word == word ? add(d->a, out, d->hits[i].position) : NULL);
        }
        return NULL;
    }
    for (int i = ts_vector_seek(v, word->text);
         i < v->n && ts_word_is(word, v->v[i].text) && (all || out->n == 0); i++) {
        const struct ts_lexeme *l = &v->v[i];
        out->is_unplaced |= l->count == 0;
        for (int k = 0; k < l->count && (all || out->n == 0); k++) {
            TRY(ts_word_takes(word, ts_weight(l, k)) ? add(d->a, out, ts_position(l, k)) : NULL);
        }
    }
    if (word->is_prefix && out->n > 1) {
        qsort(out->v, (size_t)out->n, sizeof(*out->v), compare_int);
    }
    return NULL;
}

/* Whether the set, moved by `shift`, has the position; passes over it. */
static bool take(struct ends *e, int shift, int position)
{
    bool is_listed = false;
    for (; e->n > 0 && e->v[0] + shift == position; e->v++, e->n--) {
        is_listed = true;
    }
    return is_listed != e->is_inverse;
}

static struct status *combine(struct arena *a, const struct ts_node *q, struct ends *l,
                              struct ends *r, struct ends *out)
{
    bool is_or = q->kind == TS_OR;
    int left = is_any(l) ? l->width : 0, right = is_any(r) ? r->width : 0;
    out->width = q->kind == TS_PHRASE ? left + q->distance + right : left > right ? left : right;
    out->width = out->width < TS_SIZE_MAX ? out->width : TS_SIZE_MAX;
    out->is_inverse = is_or ? l->is_inverse || r->is_inverse : l->is_inverse && r->is_inverse;
    out->is_unplaced = l->is_unplaced || r->is_unplaced;
    int l_shift = out->width - left, r_shift = q->kind == TS_PHRASE ? 0 : out->width - right;
    while (l->n > 0 || r->n > 0) {
        int x = l->n > 0 ? l->v[0] + l_shift : INT32_MAX,
            y = r->n > 0 ? r->v[0] + r_shift : INT32_MAX;
        int position = x < y ? x : y;
        bool in_left = take(l, l_shift, position), in_right = take(r, r_shift, position);
        if ((is_or ? in_left || in_right : in_left && in_right) != out->is_inverse) {
            TRY(add(a, out, position));
        }
    }
    return NULL;
}

static struct status *ends_of(const struct document *d, const struct ts_node *q, struct ends *out)
{
    struct ends sides[2] = {{0}};
    TRY(ts_check_depth(0));
    if (q->kind == TS_WORD) {
        TRY(word_ends(d, q, true, out));
        return out->n > POSITIONS_A_STEP ? turn_share_here() : NULL;
    }
    if (q->kind == TS_NOT) {
        TRY(ends_of(d, q->right, out));
        out->is_inverse = !out->is_inverse;
        return NULL;
    }
    for (int i = 0; i < 2; i++) {
        TRY(ends_of(d, i == 0 ? q->left : q->right, &sides[i]));
        if (q->kind != TS_OR && !is_any(&sides[i])) {
            return NULL;
        }
    }
    return combine(d->a, q, &sides[0], &sides[1], out);
}

static struct status *fulfils(const struct document *d, const struct ts_node *q, bool *out)
{
    struct ends e = {0};
    TRY(ts_check_depth(0));
    switch (q->kind) {
    case TS_WORD:
        TRY(word_ends(d, q, false, &e));
        *out = is_any(&e);
        return NULL;
    case TS_PHRASE:
        TRY(ends_of(d, q, &e));
        *out = is_any(&e) && !e.is_unplaced;
        return NULL;
    case TS_NOT:
        TRY(fulfils(d, q->right, out));
        *out = !*out;
        return NULL;
    default:
        TRY(fulfils(d, q->left, out));
        return *out == (q->kind == TS_OR) ? NULL : fulfils(d, q->right, out);
    }
}

struct status *ts_hits_match(const struct ts_hits *h, int from, int to, const struct ts_node *q,
                             bool *out)
{
    SCOPED_ARENA(a);
    TRY(turn_share_here());
    return fulfils(&(struct document){.a = a, .hits = h->v + from, .nhits = to - from + 1}, q, out);
}

FUNC(fn_ts_match)
{
    SCOPED_ARENA(a);
    struct ts_vector v;
    const struct ts_node *q;
    bool is_match = false;
    TRY(ts_vector_read(a, &args[0], &v));
    TRY(ts_query_read(a, &args[1], &q));
    TRY(q != NULL ? fulfils(&(struct document){.a = a, .vector = &v}, q, &is_match) : NULL);
    *out = datum_bool(is_match);
    return NULL;
}

FUNC(fn_ts_match_mirrored)
{
    return fn_ts_match(ctx, (struct datum[]){args[1], args[0]}, 2, out);
}

FUNC(fn_ts_match_text)
{
    struct datum made[2] = {args[0], args[1]};
    TRY(fn_to_tsvector(ctx, &args[0], 1, &made[0]));
    TRY(ctx->call->func->args[1] == TYPE_TEXT ? fn_plainto_tsquery(ctx, &args[1], 1, &made[1])
                                              : NULL);
    return fn_ts_match(ctx, made, 2, out);
}
