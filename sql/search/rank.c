/*
 * ts_rank(), by how often and how near to each other the query's words occur, and ts_rank_cd(), by
 * the shortest runs of the document that fulfil the query. Applications compare ranks with fixed
 * numbers, so constants and the precision of each step are those that give PostgreSQL's results.
 */
#include "sql/array.h"
#include "text_search.h"

#include <math.h>
#include <stdlib.h>

enum {
    BY_LOG_LENGTH = 1,
    BY_LENGTH = 2,
    BY_SPREAD = 4,
    BY_LEXEMES = 8,
    BY_LOG_LEXEMES = 16,
    BELOW_ONE = 32
};

struct ranking {
    float weights[4];
    struct ts_vector document;
    const struct ts_node *query;
    struct ts_words words;
    int64_t scaling;
};

static struct status *read_weights(const struct datum *array, float *out)
{
    struct array_shape shape;
    struct array_iter it;
    array_shape(array, &shape);
    if (shape.ndim != 1 || shape.len[0] < 4) {
        return status_sql(INVALID, "2202E", "array of weight %s",
                          shape.ndim != 1 ? "must be one-dimensional" : "is too short");
    }
    array_iter_init(&it, array);
    for (struct datum w; array_next(&it, &w);) {
        if (w.is_null) {
            return status_sql(INVALID, "22004", "array of weight must not contain nulls");
        }
        if (it.index <= 4 && w.f > 1) {
            return status_new(INVALID, "weight out of range");
        }
        if (it.index <= 4 && w.f >= 0) {
            out[it.index - 1] = (float)w.f;
        }
    }
    return NULL;
}

/* ([weights,] document, query [, scaling]) */
static struct status *read_arguments(const struct eval_ctx *ctx, struct arena *a,
                                     const struct datum *args, int nargs, struct ranking *out)
{
    int first = ctx->call->func->args[0] != TYPE_TSVECTOR;
    *out = (struct ranking){.weights = {0.1f, 0.2f, 0.4f, 1},
                            .scaling = nargs > first + 2 ? args[first + 2].i : 0};
    TRY(first > 0 ? read_weights(&args[0], out->weights) : NULL);
    TRY(ts_vector_read(a, &args[first], &out->document));
    TRY(ts_query_read(a, &args[first + 1], &out->query));
    return ts_query_words(a, out->query, &out->words);
}

/* The next lexeme of the document that the word stands for; `after` is NULL for the first. */
static const struct ts_lexeme *next_of(const struct ranking *r, const struct ts_node *word,
                                       const struct ts_lexeme *after)
{
    const struct ts_vector *v = &r->document;
    const struct ts_lexeme *l = after != NULL ? after + 1 : v->v + ts_vector_seek(v, word->text);
    return l < v->v + v->n && ts_word_is(word, l->text) ? l : NULL;
}

/* A stripped lexeme counts once, with the lowest weight, at the last position. */
static struct ts_lexeme placed(const struct ts_lexeme *l)
{
    static const uint8_t last[] = {0, 3};
    return l->count > 0 ? *l : (struct ts_lexeme){l->text, 1, last};
}

/* spread: of covers, for ts_rank_cd(); 0 for ts_rank(), which keeps single precision. */
static struct datum scaled(const struct ranking *r, double rank, double spread)
{
    double length = 0, lexemes = r->document.n;
    bool is_single = spread == 0;
    for (int i = 0; i < r->document.n && r->scaling != 0; i++) {
        length += placed(&r->document.v[i]).count;
    }
    const double divisors[] = {log(length + 1) / (is_single ? log(2) : 1), length, spread, lexemes,
                               log(lexemes + 1) / log(2)};
    for (int i = 0; 1 << i < BELOW_ONE; i++) {
        rank /= (r->scaling >> i & 1) != 0 && divisors[i] > 0 ? divisors[i] : 1;
        rank = is_single ? (double)(float)rank : rank;
    }
    if ((r->scaling & BELOW_ONE) != 0) {
        rank /= is_single ? (double)(float)(rank + 1) : rank + 1;
    }
    return datum_float((double)(float)rank);
}

/* ---- ts_rank ---- */

/* The n-th occurrence counts 1/n^2, whose sum tends to pi^2/6; the heaviest counts in full. */
static double frequency(const struct ranking *r, struct ts_lexeme l)
{
    float sum = 0, heaviest = -1, its_share = 0;
    for (int i = 0; i < l.count; i++) {
        float weight = r->weights[ts_weight(&l, i)], share = weight / (float)((i + 1) * (i + 1));
        sum += share;
        if (weight > heaviest) {
            heaviest = weight;
            its_share = share;
        }
    }
    return (double)(heaviest + sum - its_share) / 1.64493406685;
}

static float by_frequency(const struct ranking *r)
{
    float rank = 0;
    for (int i = 0; i < r->words.n; i++) {
        for (const struct ts_lexeme *l = NULL; (l = next_of(r, r->words.v[i], l)) != NULL;) {
            rank = (float)((double)rank + frequency(r, placed(l)));
        }
    }
    return rank / (float)r->words.n;
}

/* Each pair of occurrences takes its share of what the rank still lacks to 1. */
static float add_pairs(const struct ranking *r, const struct ts_lexeme *one,
                       const struct ts_lexeme *other, float rank)
{
    struct ts_lexeme x = placed(one), y = placed(other);
    for (int i = 0; i < x.count; i++) {
        for (int k = 0; k < y.count; k++) {
            int apart = abs(ts_position(&x, i) - ts_position(&y, k));
            if (apart == 0 && one->count > 0 && other->count > 0) {
                continue;
            }
            float near = apart == 0 || apart > 100
                             ? 1e-30f
                             : (float)(1 / (1.005 + 0.05 * exp(apart / 1.5 - 2)));
            float share = sqrtf(r->weights[ts_weight(&x, i)] * r->weights[ts_weight(&y, k)] * near);
            rank = rank < 0 ? share : (float)(1 - (1 - (double)rank) * (1 - (double)share));
        }
    }
    return rank;
}

static struct status *by_nearness(struct arena *a, const struct ranking *r, float *out)
{
    const struct ts_lexeme **earlier = ARENA_ARRAY(a, const struct ts_lexeme *, r->words.n);
    float rank = -1;
    for (int i = 0, n = 0; i < r->words.n; i++) {
        for (const struct ts_lexeme *l = NULL; (l = next_of(r, r->words.v[i], l)) != NULL;) {
            earlier[n] = l;
            for (int k = 0; k < n; k++) {
                rank = add_pairs(r, l, earlier[k], rank);
                TRY(turn_share_here());
            }
        }
        n += earlier[n] != NULL;
    }
    *out = rank < 0 ? 1e-20f : rank;
    return NULL;
}

FUNC(fn_ts_rank)
{
    SCOPED_ARENA(a);
    struct ranking r;
    float rank = 0;
    TRY(read_arguments(ctx, a, args, nargs, &r));
    ts_words_unique(&r.words);
    if (r.document.n > 0 && r.words.n > 1 &&
        (r.query->kind == TS_AND || r.query->kind == TS_PHRASE)) {
        TRY(by_nearness(a, &r, &rank));
    } else if (r.words.n > 0) {
        rank = by_frequency(&r);
    }
    *out = scaled(&r, (double)rank, 0);
    return NULL;
}

/* ---- ts_rank_cd ---- */

static int by_place(const void *p, const void *q)
{
    const struct ts_hit *x = p, *y = q;
    return x->position != y->position ? x->position - y->position
           : x->weight != y->weight   ? x->weight - y->weight
                                      : x->index - y->index;
}

static struct status *find_hits(struct arena *a, const struct ranking *r, struct ts_hits *out)
{
    for (int i = 0; i < r->words.n; i++) {
        const struct ts_node *word = r->words.v[i];
        for (const struct ts_lexeme *l = NULL; (l = next_of(r, word, l)) != NULL;) {
            for (int k = 0; k < l->count; k++) {
                TRY(ARENA_ROOM(a, out));
                out->v[out->n] = (struct ts_hit){word, ts_position(l, k), ts_weight(l, k),
                                                 (int)(l - r->document.v)};
                out->n += ts_word_takes(word, ts_weight(l, k));
            }
        }
    }
    if (out->n > 1) {
        qsort(out->v, (size_t)out->n, sizeof(*out->v), by_place);
    }
    return NULL;
}

/* Several words of the query may hit one occurrence: no cover ends between them. */
static bool begins_occurrence(const struct ts_hits *h, int i)
{
    return i == 0 || i == h->n || by_place(&h->v[i - 1], &h->v[i]) != 0;
}

/* The first cover from *from on, as short as can be; *out_to is h->n when there is none. */
static struct status *next_cover(const struct ts_hits *h, const struct ts_node *q, int *from,
                                 int *out_to)
{
    bool is_match = false;
    while (!begins_occurrence(h, *from)) {
        ++*from;
    }
    for (*out_to = *from; *out_to < h->n && !is_match; *out_to += !is_match) {
        TRY(begins_occurrence(h, *out_to + 1) ? ts_hits_match(h, *from, *out_to, q, &is_match)
                                              : NULL);
    }
    for (int i = *out_to; i > *from && is_match; i--) {
        bool is_enough = false;
        TRY(begins_occurrence(h, i) ? ts_hits_match(h, i, *out_to, q, &is_enough) : NULL);
        *from = is_enough ? i : *from;
    }
    return NULL;
}

/* The harmonic mean of its weights, less for each other word in between. */
static double density(const struct ranking *r, const struct ts_hits *h, int from, int to)
{
    double inverses = 0;
    int count = 0;
    for (int i = from; i <= to; i++) {
        if (begins_occurrence(h, i)) {
            inverses += 1 / (double)r->weights[h->v[i].weight];
            count++;
        }
    }
    int others = h->v[to].position - h->v[from].position - (count - 1);
    others = others >= 0 ? others : (count - 1) / 2;
    return count / inverses / (1 + others);
}

FUNC(fn_ts_rank_cd)
{
    SCOPED_ARENA(a);
    struct ranking r;
    struct ts_hits h = {0};
    double rank = 0, closeness = 0, last = 0;
    int covers = 0;
    TRY(read_arguments(ctx, a, args, nargs, &r));
    TRY(find_hits(a, &r, &h));
    for (int from = 0, to; from < h.n; from++, covers++) {
        TRY(next_cover(&h, r.query, &from, &to));
        if (to == h.n) {
            break;
        }
        double middle = (h.v[from].position + h.v[to].position) / 2.0;
        rank += density(&r, &h, from, to);
        closeness += covers > 0 && middle > last ? 1 / (middle - last) : 0;
        last = middle;
    }
    *out = scaled(&r, rank, closeness > 0 ? covers / closeness : 1);
    return NULL;
}
