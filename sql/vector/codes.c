/*
 * The codes in the entries of a vector index, and the bounds that shards compute from them.
 *
 * A vector or halfvec is coded by its *residual*, the point less the centroid of its list:
 *   low | step | error, a float each | a 4-bit number for each dimension (kernels.h)
 * Element i is about low + step * number i, and `error` is the length of what that misses. The errors
 * of the dimensions are nearly independent, so only about 1 / sqrt(dims) of that length lies in the
 * direction of a query. A bound is the estimated distance less DEVIATIONS times that part.
 *
 * A query as it is sent:
 *   metric u8 | type u32 | of a sparsevec or a bit string: the value
 *                        | otherwise: slack, a float | count u16 | the lists, u16 each | a target each
 *   target = base, a float | a little-endian float for each dimension of a code
 * For the inner product a target is the query, and its base the product with the centroid. Otherwise
 * it is the query less the centroid.
 */
#include "distance.h"
#include "func_rows_vector.h"
#include "kernels.h"
#include "tree.h"
#include "value.h"

#include "base/check.h"
#include "base/order.h"

#include <math.h>
#include <stdlib.h>

enum {
    CODE_HEAD = 12,
    CODE_MAX = 15,
    INDEXED_ELEMENTS_MAX = 1000, /* of a sparsevec, as in pgvector */
    WIDTH_MAX = POINT_DIMS_MAX + KERNEL_LANES,
};

#define DEVIATIONS 2.5F

static bool is_dense(type_oid type)
{
    return type == TYPE_VECTOR || type == TYPE_HALFVEC;
}

bool vector_is_comparable(const struct vector_space *s, const struct datum *value)
{
    if (value->is_null || vector_dims(s->type, value) != s->dims) {
        return false;
    }
    if (s->metric != METRIC_COSINE) {
        return true;
    }
    if (s->type == TYPE_SPARSEVEC) {
        return sparse_count(value) > 0;
    }
    for (size_t i = 0; i < (size_t)s->dims; i++) {
        if ((s->type == TYPE_HALFVEC ? stored_half(value->p + 2 * i)
                                     : stored_float(value->p + 4 * i)) != 0) {
            return true;
        }
    }
    return false;
}

struct status *vector_check_indexable(type_oid type, const struct datum *value)
{
    if (type == TYPE_SPARSEVEC && !value->is_null && sparse_count(value) > INDEXED_ELEMENTS_MAX) {
        return status_sql(LIMIT, "54000",
                          "sparsevec cannot have more than %d non-zero elements for hnsw index",
                          INDEXED_ELEMENTS_MAX);
    }
    return NULL;
}

/* ---- entries ---- */

static size_t code_bytes(const struct vector_tree *tree)
{
    return ((size_t)tree->dims + 1) / 2;
}

/* Fills 2 * code_bytes() floats, the last of which may be a zero behind the dimensions. */
static void residual_of(const struct vector_tree *tree, const float *point, int list, float *out)
{
    const int16_t *centroid = tree->lists.v + (size_t)list * tree->width;
    float scale = tree->lists.scales[list];
    out[2 * code_bytes(tree) - 1] = 0;
    for (int i = 0; i < tree->dims; i++) {
        out[i] = (point[i] - tree->origin[i]) - scale * (float)centroid[i];
    }
}

static void put_code(const float *residual, size_t bytes, struct buf *out)
{
    float low = residual[0];
    float high = low;
    for (size_t i = 1; i < 2 * bytes; i++) {
        low = residual[i] < low ? residual[i] : low;
        high = residual[i] > high ? residual[i] : high;
    }
    float step = (high - low) / CODE_MAX;
    float factor = step > 1e-30F ? 1 / step : 0;
    uint8_t *code = buf_extend(out, CODE_HEAD + bytes);
    for (size_t i = 0; i < bytes; i++) {
        int first = (int)((residual[i] - low) * factor + 0.5F);
        int second = (int)((residual[bytes + i] - low) * factor + 0.5F);
        code[CODE_HEAD + i] = (uint8_t)(first | second << 4);
    }
    float error = sqrtf(vector_kernels()->coded(SUM_SQUARED_DIFFERENCE, (const uint8_t *)residual,
                                                code + CODE_HEAD, bytes, low, step));
    set_u32(code, bits_of_float(low));
    set_u32(code + 4, bits_of_float(step));
    set_u32(code + 8, bits_of_float(error));
}

int vector_encode(const struct vector_tree *tree, const struct datum *value, struct buf *out)
{
    float point[WIDTH_MAX];
    _Alignas(64) int16_t integers[WIDTH_MAX];
    struct rounded_point rounded = {.v = integers};
    size_t start = out->len;
    point_of_value(tree, value, point);
    point_round(tree, point, tree->origin, &rounded);
    int list = tree_find_list(tree, &rounded);
    if (is_dense(tree->space.type)) {
        float residual[WIDTH_MAX];
        residual_of(tree, point, list, residual);
        put_code(residual, code_bytes(tree), out);
    } else {
        buf_put_slice(out, datum_slice(value));
    }
    ASSERT(out->len - start <= UINT16_MAX);
    buf_put_u16(out, (uint16_t)(out->len - start));
    return list;
}

/* It is empty if the key is damaged. */
static struct slice code_of(struct slice key)
{
    size_t size = key.len >= 2 ? get_u16(key.data + key.len - 2) : 0;
    return VECTOR_KEY_HEAD + size + 2 < key.len ? slice_make(key.data + key.len - 2 - size, size)
                                                : slice_str("");
}

struct slice vector_entry_row_key(struct slice key)
{
    struct slice code = code_of(key);
    return code.len == 0
               ? code
               : slice_make(key.data + VECTOR_KEY_HEAD, key.len - VECTOR_KEY_HEAD - code.len - 2);
}

/* ---- queries ---- */

struct ranked_list {
    float score;
    int list;
};

struct vector_query {
    const struct vector_tree *tree;
    struct datum value;
    float *point;             /* with a zero behind it */
    struct ranked_list *heap; /* the lists that have not been taken, the best first */
    int nheap;                /* those that have been are behind them, the best last */
};

static void sift_down(struct ranked_list *heap, int n, int at)
{
    struct ranked_list moved = heap[at];
    for (int child = 2 * at + 1; child < n; at = child, child = 2 * at + 1) {
        child += child + 1 < n && heap[child + 1].score < heap[child].score;
        if (!(heap[child].score < moved.score)) {
            break;
        }
        heap[at] = heap[child];
    }
    heap[at] = moved;
}

struct vector_query *vector_query_create(struct arena *a, const struct vector_tree *tree,
                                         const struct datum *value)
{
    _Alignas(64) int16_t integers[WIDTH_MAX];
    struct rounded_point rounded = {.v = integers};
    bool is_product = tree->space.metric == METRIC_INNER_PRODUCT;
    int n = tree->lists.n;
    float *scores = arena_alloc(a, sizeof(float) * (size_t)n);
    struct vector_query *q = ARENA_NEW(a, struct vector_query);
    *q = (struct vector_query){.tree = tree,
                               .value = *value,
                               .point = ARENA_ARRAY(a, float, tree->dims + 1),
                               .heap = arena_alloc(a, sizeof(struct ranked_list) * (size_t)n),
                               .nheap = n};
    point_of_value(tree, value, q->point);
    point_round(tree, q->point, is_product ? NULL : tree->origin, &rounded);
    centroids_score(tree, &tree->lists, 0, n, &rounded, is_product, scores);
    for (int i = n - 1; i >= 0; i--) {
        q->heap[i] = (struct ranked_list){scores[i], i};
        sift_down(q->heap, n, i);
    }
    return q;
}

void vector_query_lists(struct vector_query *q, int n, int *out)
{
    int all = q->tree->lists.n;
    ASSERT(n <= all);
    while (all - q->nheap < n) {
        struct ranked_list best = q->heap[0];
        q->heap[0] = q->heap[--q->nheap];
        sift_down(q->heap, q->nheap, 0);
        q->heap[q->nheap] = best;
    }
    for (int i = 0; i < n; i++) {
        out[i] = q->heap[all - 1 - i].list;
    }
    qsort(out, (size_t)n, sizeof(*out), compare_int);
}

/* What a code's error is multiplied by to get the margin of its bound. */
static float slack_of(const struct vector_query *q)
{
    const struct vector_tree *tree = q->tree;
    float share = fminf(DEVIATIONS / sqrtf((float)tree->dims), 1);
    if (tree->space.metric == METRIC_L1) {
        return DEVIATIONS;
    }
    if (tree->space.metric != METRIC_INNER_PRODUCT) {
        return share;
    }
    float square = 0;
    for (int i = 0; i < tree->dims; i++) {
        square += q->point[i] * q->point[i];
    }
    return share * sqrtf(square);
}

static void put_target(const struct vector_query *q, int list, struct buf *out)
{
    const struct vector_tree *tree = q->tree;
    float residual[WIDTH_MAX];
    bool is_product = tree->space.metric == METRIC_INNER_PRODUCT;
    double base = 0;
    residual_of(tree, q->point, list, residual);
    for (int i = 0; i < tree->dims && is_product; i++) {
        base += (double)q->point[i] * (double)(q->point[i] - residual[i]);
    }
    buf_put_u32(out, bits_of_float((float)base));
    buf_put(out, is_product ? q->point : residual, 2 * code_bytes(tree) * sizeof(float));
}

void vector_query_encode(const struct vector_query *q, const int *lists, int n, struct buf *out)
{
    const struct vector_space *s = &q->tree->space;
    buf_put_u8(out, (uint8_t)s->metric);
    buf_put_u32(out, s->type);
    if (!is_dense(s->type)) {
        buf_put_slice(out, datum_slice(&q->value));
        return;
    }
    buf_put_u32(out, bits_of_float(slack_of(q)));
    buf_put_u16(out, (uint16_t)n);
    for (int i = 0; i < n; i++) {
        buf_put_u16(out, (uint16_t)lists[i]);
    }
    for (int i = 0; i < n; i++) {
        put_target(q, lists[i], out);
    }
}

/* ---- bounds ---- */

static struct status *misfit(void)
{
    return status_new(INVALID, "an entry of a vector index does not fit the search");
}

/* The position of the list among those of a query, or -1. */
static int find_list(struct slice lists, int list)
{
    size_t low = 0;
    size_t high = lists.len / 2;
    while (low < high) {
        size_t middle = (low + high) / 2;
        int found = get_u16(lists.data + 2 * middle);
        if (found == list) {
            return (int)middle;
        }
        low = found < list ? middle + 1 : low;
        high = found < list ? high : middle;
    }
    return -1;
}

static float bound_of(enum vector_metric metric, float slack, const uint8_t *target,
                      struct slice code)
{
    enum kernel_sum sum = metric == METRIC_INNER_PRODUCT ? SUM_PRODUCT
                          : metric == METRIC_L1          ? SUM_ABSOLUTE_DIFFERENCE
                                                         : SUM_SQUARED_DIFFERENCE;
    float total = vector_kernels()->coded(sum, target + 4, code.data + CODE_HEAD,
                                          code.len - CODE_HEAD, float_of_bits(get_u32(code.data)),
                                          float_of_bits(get_u32(code.data + 4)));
    float error = float_of_bits(get_u32(code.data + 8));
    if (metric == METRIC_INNER_PRODUCT) {
        return -(float_of_bits(get_u32(target)) + total) - slack * error;
    }
    if (metric == METRIC_L1) {
        return total - slack * error;
    }
    float square = total - error * error;
    float distance = sqrtf(square > 0 ? square : 0) - slack * error;
    distance = distance > 0 ? distance : 0;
    return metric == METRIC_COSINE ? distance * distance / 2 : distance;
}

FUNC(fn_vector_bound)
{
    struct slice code = code_of(datum_slice(&args[0]));
    struct reader r = {args[1].p, args[1].p + args[1].len, false};
    enum vector_metric metric = (enum vector_metric)read_u8(&r);
    type_oid type = read_u32(&r);
    *out = datum_float(0);
    if (code.len == 0) {
        return misfit();
    }
    if (type == TYPE_SPARSEVEC || (type == TYPE_BIT && metric >= METRIC_HAMMING)) {
        struct datum value = datum_bytes(code);
        struct datum query = datum_bytes(read_raw(&r, reader_left(&r)));
        return vector_distance(metric, type, &value, &query, &out->f);
    }
    float slack = float_of_bits(read_u32(&r));
    size_t count = read_u16(&r);
    int place = find_list(read_raw(&r, 2 * count), get_u16(args[0].p + VECTOR_KEY_HEAD - 2) - 1);
    size_t target_size = sizeof(float) * (1 + 2 * (code.len - CODE_HEAD));
    if (place < 0 || code.len <= CODE_HEAD || reader_left(&r) != count * target_size) {
        return misfit();
    }
    out->f = (double)bound_of(metric, slack, r.pos + (size_t)place * target_size, code);
    return NULL;
}
