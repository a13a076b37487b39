/* The functions that take the text of a query. Analysis has put an array of its rows in the place of
 * that argument (router/analyze/expr/query_argument.c). */
#include "sql/composite.h"
#include "types/datums.h"
#include "text_search.h"

/* The table lives in the arena `a`. */
#define uthash_malloc(size) arena_alloc(a, size)
#define uthash_free(p, size) ((void)0)
#include <uthash.h>

static struct status *open_rows(const struct eval_ctx *ctx, const struct datum *args, int i,
                                struct array_iter *out)
{
    *out = (struct array_iter){.count = 0};
    if (func_call_arg_type(ctx, i) != TYPE_RECORD_ARRAY) {
        return status_new(UNSUPPORTED, "%s() cannot be used in this place", ctx->call->func->name);
    }
    array_iter_init(out, &args[i]);
    return NULL;
}

FUNC(fn_ts_rewrite_by_rows)
{
    struct array_iter it;
    TRY(open_rows(ctx, args, 1, &it));
    *out = args[0];
    for (struct datum d; array_next(&it, &d);) {
        struct composite row;
        TRY(composite_read(ctx->arena, &d, &row));
        if (row.n != 2 || row.types[0] != TYPE_TSQUERY || row.types[1] != TYPE_TSQUERY) {
            return status_new(INVALID, "ts_rewrite query must return two tsquery columns");
        }
        if (!row.v[0].is_null && !row.v[1].is_null) {
            TRY(fn_ts_rewrite(ctx, (struct datum[]){*out, row.v[0], row.v[1]}, 3, out));
        }
    }
    return NULL;
}

struct tally {
    UT_hash_handle hh;
    struct datum columns[3]; /* the word, its documents, its occurrences */
};

/* weights: bits; 0 counts all. */
static struct status *tally_row(struct arena *a, const struct datum *d, int weights,
                                struct tally **all)
{
    SCOPED_ARENA(brief);
    struct composite row;
    struct ts_vector v = {0};
    TRY(composite_read(brief, d, &row));
    if (row.n != 1 || row.types[0] != TYPE_TSVECTOR) {
        return status_new(INVALID, "ts_stat query must return one tsvector column");
    }
    TRY(row.v[0].is_null ? NULL : ts_vector_read(brief, &row.v[0], &v));
    for (int i = 0; i < v.n; i++) {
        const struct ts_lexeme *l = &v.v[i];
        int count = weights == 0 && l->count == 0;
        for (int k = 0; k < l->count; k++) {
            count += weights == 0 || (weights >> ts_weight(l, k) & 1) != 0;
        }
        if (count == 0) {
            continue;
        }
        struct tally *t;
        HASH_FIND(hh, *all, l->text.data, (unsigned)l->text.len, t);
        if (t == NULL) {
            TRY(arena_reserve(a, sizeof(*t)));
            t = ARENA_NEW(a, struct tally);
            t->columns[0] = datum_bytes(l->text);
            HASH_ADD_KEYPTR(hh, *all, l->text.data, (unsigned)l->text.len, t);
        }
        t->columns[1].i++;
        t->columns[2].i += count;
    }
    return turn_share_here();
}

/* (rows [, weights], column) */
FUNC(fn_ts_stat)
{
    SCOPED_ARENA(a);
    struct tally *all = NULL;
    struct datums column = {0};
    struct array_iter it;
    int weights = 0;
    TRY(open_rows(ctx, args, 0, &it));
    for (uint32_t i = 0; nargs > 2 && i < args[1].len; i++) {
        int weight = ts_weight_of(args[1].p[i]);
        weights |= weight >= 0 ? 1 << weight : 0;
    }
    for (struct datum row; array_next(&it, &row);) {
        TRY(tally_row(a, &row, weights, &all));
    }
    for (const struct tally *t = all; t != NULL; t = t->hh.next) {
        TRY(datums_add(a, &column, t->columns[args[nargs - 1].i]));
    }
    return datums_array(ctx->arena, ctx->call->type, &column, out);
}
