/* See sort_prefix.h. A lower prefix means an earlier row; equal ones say nothing. */
#include "sort_prefix.h"

#include "base/mem.h"
#include "types/value_equal.h"

#include <stdlib.h>

enum { ROWS_MIN = 8 };

struct entry {
    uint64_t prefix;
    struct row *row;
};

static uint64_t prefix_of(const struct sort_key *k, enum value_class c, const struct datum *d)
{
    if (d->is_null) {
        return k->nulls_first ? 0 : UINT64_MAX;
    }
    uint64_t prefix = 0;
    if (value_class_is_integer(c)) {
        prefix = (uint64_t)d->i ^ UINT64_C(1) << 63;
    } else {
        size_t len = c == VALUE_PADDED ? bpchar_len(d) : d->len;
        for (size_t i = 0; i < 8; i++) {
            prefix = prefix << 8 | (i < len ? d->p[i] : 0u);
        }
    }
    return k->is_desc ? ~prefix : prefix;
}

static void merge(const struct entry *in, size_t middle, size_t n, struct entry *out)
{
    size_t a = 0, b = middle;
    bool is_in_order = middle == n || in[middle - 1].prefix <= in[middle].prefix;
    while (!is_in_order && a < middle && b < n) {
        size_t is_right = in[b].prefix < in[a].prefix;
        *out++ = in[a + (b - a) * is_right];
        a += 1 - is_right;
        b += is_right;
    }
    while (a < middle) {
        *out++ = in[a++];
    }
    while (b < n) {
        *out++ = in[b++];
    }
}

/* Returns the one of the two arrays that has them in the end. */
static struct entry *sort_entries(struct entry *from, struct entry *to, size_t n)
{
    for (size_t width = 1; width < n; width *= 2) {
        for (size_t i = 0; i < n; i += 2 * width) {
            size_t left = n - i;
            merge(from + i, left < width ? left : width, left < 2 * width ? left : 2 * width,
                  to + i);
        }
        struct entry *sorted = to;
        to = from;
        from = sorted;
    }
    return from;
}

void sort_by_prefix(struct row **rows, size_t n, const struct sort_key *first,
                    int (*compare)(const void *, const void *, void *), void *ctx)
{
    enum value_class c =
        first != NULL && first->locale == NULL ? value_class_of(first->type) : VALUE_NOTHING;
    if (n < ROWS_MIN || !(value_class_is_integer(c) || c == VALUE_BYTES || c == VALUE_PADDED)) {
        qsort_r(rows, n, sizeof(struct row *), compare, ctx);
        return;
    }
    struct entry *room = mem_alloc(2 * n * sizeof(*room));
    for (size_t i = 0; i < n; i++) {
        room[i] = (struct entry){prefix_of(first, c, &rows[i]->v[first->column]), rows[i]};
    }
    const struct entry *sorted = sort_entries(room, room + n, n);
    for (size_t begin = 0, end = 0; begin < n; begin = end) {
        for (; end < n && sorted[end].prefix == sorted[begin].prefix; end++) {
            rows[end] = sorted[end].row;
        }
        if (end - begin > 1) {
            qsort_r(rows + begin, end - begin, sizeof(struct row *), compare, ctx);
        }
    }
    mem_free(room);
}
