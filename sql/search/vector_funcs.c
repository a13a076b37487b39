/* Functions that make one tsvector of another, or take it apart. */
#include "types/datums.h"
#include "text_search.h"

struct edit {
    int shift;         /* of all positions */
    uint8_t lost;      /* weights whose places go, as bits */
    bool needs_places; /* a lexeme without any goes */
    /* Of the chosen lexemes, which are all without a list: */
    const struct datum *list; /* text[] */
    bool deletes, weighs;
    int weight;
};

static struct status *choose(struct arena *a, const struct ts_vector *v, const struct datum *list,
                             bool **out)
{
    struct array_iter it;
    *out = ARENA_ARRAY(a, bool, v->n + 1);
    array_iter_init(&it, list);
    for (struct datum text; array_next(&it, &text);) {
        int i = text.is_null ? v->n : ts_vector_seek(v, datum_slice(&text));
        (*out)[i] |= i < v->n && slice_eq(v->v[i].text, datum_slice(&text));
        TRY(turn_share_here());
    }
    return NULL;
}

/* Adds the edited document; e->shift becomes its last position. */
static struct status *add_edited(struct ts_builder *b, const struct datum *d, struct edit *e)
{
    struct ts_vector v;
    bool *chosen = NULL;
    int shift = e->shift;
    TRY(ts_vector_read(b->a, d, &v));
    TRY(e->list != NULL ? choose(b->a, &v, e->list, &chosen) : NULL);
    for (int i = 0; i < v.n; i++) {
        const struct ts_lexeme *l = &v.v[i];
        bool is_chosen = chosen == NULL || chosen[i];
        if (is_chosen && e->deletes) {
            continue;
        }
        TRY(e->needs_places ? NULL : ts_builder_add(b, l->text, 0, 0));
        for (int k = 0; k < l->count; k++) {
            int position = ts_position(l, k) + shift;
            e->shift = position > e->shift ? position : e->shift;
            if ((e->lost >> ts_weight(l, k) & 1) == 0) {
                TRY(ts_builder_add(b, l->text, position,
                                   is_chosen && e->weighs ? e->weight : ts_weight(l, k)));
            }
        }
    }
    return NULL;
}

static struct status *edited(struct eval_ctx *ctx, const struct datum *documents, int count,
                             struct edit e, struct datum *out)
{
    SCOPED_ARENA(a);
    struct ts_builder b = {.a = a};
    for (int i = 0; i < count; i++) {
        TRY(add_edited(&b, &documents[i], &e));
    }
    return ts_builder_finish(&b, ctx->arena, out);
}

FUNC(fn_tsvector_concat)
{
    return edited(ctx, args, 2, (struct edit){0}, out);
}

FUNC(fn_tsvector_strip)
{
    return edited(ctx, args, 1, (struct edit){.lost = 15}, out);
}

static struct status *unrecognized_weight(int64_t letter)
{
    int byte = (uint8_t)letter;
    return byte >= ' ' && byte < 0x7f
               ? status_new(INVALID, "unrecognized weight: \"%c\"", byte)
               : status_new(INVALID, "unrecognized weight: \"\\%03o\"", (unsigned)byte);
}

FUNC(fn_setweight)
{
    struct edit e = {.weighs = true,
                     .weight = ts_weight_of((int)args[1].i),
                     .list = nargs > 2 ? &args[2] : NULL};
    return e.weight >= 0 ? edited(ctx, args, 1, e, out) : unrecognized_weight(args[1].i);
}

FUNC(fn_ts_delete)
{
    struct datum list = ctx->call->func->args[1] == TYPE_TEXT
                            ? array_build(ctx->arena, TYPE_TEXT, &args[1], 1)
                            : args[1];
    return edited(ctx, args, 1, (struct edit){.deletes = true, .list = &list}, out);
}

FUNC(fn_ts_filter)
{
    struct edit e = {.lost = 15, .needs_places = true};
    struct array_iter it;
    array_iter_init(&it, &args[1]);
    for (struct datum letter; array_next(&it, &letter);) {
        if (letter.is_null) {
            return status_sql(INVALID, "22004", "weight array may not contain nulls");
        }
        int weight = ts_weight_of((int)letter.i);
        if (weight < 0) {
            return unrecognized_weight(letter.i);
        }
        e.lost &= (uint8_t) ~(1 << weight);
    }
    return edited(ctx, args, 1, e, out);
}

FUNC(fn_array_to_tsvector)
{
    SCOPED_ARENA(a);
    struct ts_builder b = {.a = a};
    struct array_iter it;
    array_iter_init(&it, &args[0]);
    for (struct datum text; array_next(&it, &text);) {
        if (text.is_null || text.len == 0) {
            return status_sql(INVALID, text.is_null ? "22004" : "2200F",
                              "lexeme array may not contain %s",
                              text.is_null ? "nulls" : "empty strings");
        }
        TRY(ts_builder_add(&b, datum_slice(&text), 0, 0));
    }
    return ts_builder_finish(&b, ctx->arena, out);
}

FUNC(fn_tsvector_length)
{
    SCOPED_ARENA(a);
    struct ts_vector v;
    TRY(ts_vector_read(a, &args[0], &v));
    *out = datum_int(v.n);
    return NULL;
}

static struct datum places_of(struct arena *a, const struct ts_lexeme *l, bool as_weights)
{
    static const char letters[] = "DCBA";
    struct datum each[TS_PLACES_MAX];
    for (int i = 0; i < l->count; i++) {
        each[i] = as_weights ? datum_bytes(slice_make(&letters[ts_weight(l, i)], 1))
                             : datum_int(ts_position(l, i));
    }
    return l->count > 0 ? datums_in_set(a, as_weights ? TYPE_TEXT : TYPE_INT2, each, l->count)
                        : DATUM_NULL;
}

/* unnest(), whose first column is tsvector_to_array(). */
FUNC(fn_tsvector_unnest)
{
    SCOPED_ARENA(a);
    struct ts_vector v;
    struct datums rows = {0};
    int64_t column = nargs > 1 ? args[1].i : 0;
    TRY(ts_vector_read(a, &args[0], &v));
    for (int i = 0; i < v.n; i++) {
        TRY(datums_add(
            a, &rows, column == 0 ? datum_bytes(v.v[i].text) : places_of(a, &v.v[i], column == 2)));
    }
    return datums_array(ctx->arena, TYPE_TEXT, &rows, out);
}
