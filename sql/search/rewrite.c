/*
 * ts_rewrite(): puts one query in the place of another inside of a third. The order and grouping of
 * the operands of & and | do not count, so it works on trees in which those are sorted lists.
 */
#include "letters.h"
#include "text_search.h"

#include <stdlib.h>

struct flat {
    const struct ts_node *node; /* for all but its operands; NULL: empty */
    struct flat *v;             /* operands, from right to left */
    int n, cap;
};

static bool is_list(const struct flat *f)
{
    return f->node->kind == TS_AND || f->node->kind == TS_OR;
}

/* The order of tsquery's bytes. */
static int compare(const void *p, const void *q)
{
    const struct flat *x = p, *y = q;
    int order =
        x->node->kind != y->node->kind ? (int)x->node->kind - (int)y->node->kind : y->n - x->n;
    for (int i = 0; i < x->n && order == 0; i++) {
        order = compare(&x->v[i], &y->v[i]);
    }
    if (order != 0 || x->node->kind != TS_WORD) {
        return order != 0 ? order : y->node->distance - x->node->distance;
    }
    uint32_t one = letters_checksum(x->node->text) ^ INT32_MAX,
             other = letters_checksum(y->node->text) ^ INT32_MAX;
    return one != other ? (one > other) - (one < other) : slice_cmp(x->node->text, y->node->text);
}

static void sort(struct flat *f)
{
    if (f->n > 1 && is_list(f)) {
        qsort(f->v, (size_t)f->n, sizeof(*f->v), compare);
    }
}

/* Adds q's operands to f; into sorted lists when `normal`, else as they stand. */
static struct status *add_operands(struct arena *a, const struct ts_node *q, bool normal,
                                   struct flat *f)
{
    const struct ts_node *sides[] = {q->right, q->left};
    TRY(ts_check_depth(q->depth));
    for (int i = 0; i < 2 && sides[i] != NULL; i++) {
        struct flat *into = f;
        if (!normal || !is_list(f) || sides[i]->kind != q->kind) {
            TRY(ARENA_ROOM(a, f));
            into = &f->v[f->n++];
            *into = (struct flat){.node = sides[i]};
        }
        TRY(add_operands(a, sides[i], normal, into));
    }
    if (normal && f->node == q) {
        sort(f);
    }
    return turn_share_here();
}

static struct status *flat_read(struct arena *a, const struct datum *d, bool normal,
                                struct flat *out)
{
    *out = (struct flat){0};
    TRY(ts_query_read(a, d, &out->node));
    return out->node != NULL ? add_operands(a, out->node, normal, out) : NULL;
}

/* The first two operands, then the others from the end: as PostgreSQL prints the result. */
static struct status *flat_tree(struct arena *a, const struct flat *f, const struct ts_node **out)
{
    *out = f->node != NULL && f->node->kind == TS_WORD ? f->node : NULL;
    TRY(ts_check_depth(0));
    for (int i = 0; f->node != NULL && i < f->n; i++) {
        struct ts_node n = {.kind = f->node->kind, .distance = f->node->distance, .right = *out};
        TRY(flat_tree(a, &f->v[i < 2 ? i : f->n + 1 - i], i == 0 ? &n.right : &n.left));
        TRY(ts_node_make(a, n, out));
    }
    return NULL;
}

/* Whether the list has all of the target's operands; `removes` takes them out. */
static bool has_operands(struct flat *f, const struct flat *target, bool removes)
{
    int found = 0, kept = 0;
    for (int i = 0; i < f->n; i++) {
        bool is_one = found < target->n && compare(&f->v[i], &target->v[found]) == 0;
        found += is_one;
        if (!is_one || !removes) {
            f->v[kept++] = f->v[i];
        }
    }
    f->n = kept;
    return found == target->n;
}

static void sort_all(struct flat *f)
{
    for (int i = 0; i < f->n; i++) {
        sort_all(&f->v[i]);
    }
    sort(f);
}

static void replace(struct flat *f, const struct flat *target, const struct flat *substitute)
{
    if (compare(f, target) == 0) {
        *f = *substitute;
        return;
    }
    if (is_list(f) && f->node->kind == target->node->kind && has_operands(f, target, false)) {
        has_operands(f, target, true);
        f->v[f->n] = *substitute;
        f->n += substitute->node != NULL;
        sort_all(f);
    }
    int kept = 0;
    for (int i = 0; i < f->n; i++) {
        if (f->v[i].node != substitute->node) {
            replace(&f->v[i], target, substitute);
        }
        if (f->v[i].node != NULL) {
            f->v[kept++] = f->v[i];
        }
    }
    f->n = kept;
}

FUNC(fn_ts_rewrite)
{
    SCOPED_ARENA(a);
    struct flat query, target, substitute;
    const struct ts_node *result;
    TRY(flat_read(a, &args[0], true, &query));
    TRY(flat_read(a, &args[1], true, &target));
    TRY(flat_read(a, &args[2], false, &substitute));
    if (query.node == NULL || target.node == NULL) {
        *out = args[0];
        return NULL;
    }
    replace(&query, &target, &substitute);
    TRY(flat_tree(a, &query, &result));
    return ts_query_write(ctx->arena, result, out);
}
