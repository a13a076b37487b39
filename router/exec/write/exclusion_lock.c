/* The locks of EXCLUDE constraints: see exclusion.h. */
#include "exclusion.h"

#include "analyze/analyze.h"
#include "analyze/analyze_limits.h"

#include <stdlib.h>

enum {
    TREE_HEIGHT = 28,  /* eight years, in seconds; what is longer locks its group */
    FINE_KEYS_MAX = 8, /* at once, and in a transaction: each costs some dozen locks */
    FINE_CHECKS_MAX = 256,
};

struct locks {
    struct arena *a;
    struct slice group;
    struct txn_write *ops;
    int n;
};

static void add_lock(struct locks *l, int height, uint64_t node, enum lock_mode mode)
{
    uint8_t *key = arena_alloc(l->a, l->group.len + 9);
    memcpy(key, l->group.data, l->group.len);
    key[l->group.len] =
        (uint8_t)(0x80 - height); /* no value begins so; the higher ones sort first */
    set_u64(key + l->group.len + 1, node);
    l->ops[l->n++] = (struct txn_write){.kind = SHERD__V1__OP_KIND__OP_LOCK,
                                        .key = slice_make(key, l->group.len + 9),
                                        .lock = mode};
}

/* At most four nodes a level. */
static void lock_subtree(struct locks *l, int height, uint64_t node, uint64_t first, uint64_t last)
{
    uint64_t from = node << height, to = from + ((UINT64_C(1) << height) - 1);
    if (to < first || from > last) {
        return;
    }
    bool is_covered = first <= from && to <= last;
    add_lock(l, height, node, is_covered ? LOCK_UPDATE : LOCK_SHARE);
    if (!is_covered && height > 0) {
        lock_subtree(l, height - 1, 2 * node, first, last);
        lock_subtree(l, height - 1, 2 * node + 1, first, last);
    }
}

/* How many of the subtype's values make a leaf of the tree; 0: the type has no tree. */
static int64_t unit_of(type_oid range)
{
    if (range == TYPE_TSRANGE || range == TYPE_TSTZRANGE) {
        return 1000000;
    }
    return range == TYPE_INT4RANGE || range == TYPE_INT8RANGE || range == TYPE_DATERANGE;
}

static uint64_t leaf_of(int64_t v, int64_t unit)
{
    return (uint64_t)(v / unit - (v % unit < 0)) ^ UINT64_C(1) << 63;
}

static struct status *ask_range(struct run *r, const char *function, type_oid type,
                                struct datum range, struct datum *out)
{
    const struct func_def *f;
    type_oid wanted, result;
    struct expr *arg = expr_const(r->arena, type, range);
    TRY(func_resolve(slice_str(function), &type, 1, false, &f, &wanted, &result));
    return expr_eval_const(&r->eval, expr_call(r->arena, f, result, 1, &arg), out);
}

/* Adds nothing where the range is too long for the tree, or has no ends. */
static struct status *lock_range(struct run *r, struct locks *l, type_oid type, struct datum range)
{
    struct datum lower, upper, is_included;
    TRY(ask_range(r, "lower", type, range, &lower));
    TRY(ask_range(r, "upper", type, range, &upper));
    TRY(ask_range(r, "upper_inc", type, range, &is_included));
    if (lower.is_null || upper.is_null) {
        return NULL;
    }
    uint64_t first = leaf_of(lower.i, unit_of(type));
    uint64_t last = leaf_of(upper.i - (is_included.i == 0 && upper.i > lower.i), unit_of(type));
    for (uint64_t top = first >> TREE_HEIGHT;
         (last - first) >> TREE_HEIGHT == 0 && top <= last >> TREE_HEIGHT; top++) {
        lock_subtree(l, TREE_HEIGHT, top, first, last);
    }
    return NULL;
}

/* All take their locks in one order, and each at once in its strongest mode. */
static int lock_order(const void *a, const void *b)
{
    const struct txn_write *x = a, *y = b;
    int order = slice_cmp(x->key, y->key);
    return order != 0 ? order : (int)y->lock - (int)x->lock;
}

static struct status *send_locks(struct run *r, const Sherd__V1__TableDesc *t, struct locks *l)
{
    int n = 0;
    qsort(l->ops, (size_t)l->n, sizeof(*l->ops), lock_order);
    for (int i = 0; i < l->n; i++) {
        if (n == 0 || !slice_eq(l->ops[n - 1].key, l->ops[i].key)) {
            l->ops[n++] = l->ops[i];
        }
    }
    for (int i = 0; i < n; i += WRITE_OPS_MAX) {
        struct txn_write_result result = {0};
        TRY(txn_write(r->f, r->x->txn, l->a, l->ops + i,
                      n - i < WRITE_OPS_MAX ? n - i : WRITE_OPS_MAX, t->id, t->version, false,
                      &result));
    }
    return NULL;
}

struct status *exclusion_lock(struct run *r, const Sherd__V1__TableDesc *t,
                              const Sherd__V1__IndexDesc *ix, int neq, bool is_range, int n,
                              struct datum *const *keys)
{
    type_oid type = is_range ? t->columns[ix->columns[neq]->ordinal]->type : 0;
    bool is_fine = unit_of(type) != 0 && n <= FINE_KEYS_MAX &&
                   (r->x->deferred == NULL || r->x->deferred->n <= FINE_CHECKS_MAX);
    size_t most = (size_t)n * (is_fine ? 4 * (TREE_HEIGHT + 2) : 1) + 1;
    TRY(arena_reserve(r->arena, most * sizeof(struct txn_write)));
    struct locks l = {.a = r->arena, .ops = ARENA_ARRAY(r->arena, struct txn_write, most)};
    struct buf group = {0};
    struct status *st = NULL;
    for (int i = 0; i < n; i++) {
        int before = l.n;
        buf_clear(&group);
        TRY_GOTO(run_turn(r, i), out);
        TRY_GOTO(index_prefix_key(t, ix, neq, keys[i], &group), out);
        l.group = buf_slice(&group);
        TRY_GOTO(is_fine ? lock_range(r, &l, type, keys[i][neq]) : NULL, out);
        add_lock(&l, TREE_HEIGHT + 1, 0, l.n > before ? LOCK_SHARE : LOCK_UPDATE);
    }
    st = send_locks(r, t, &l);
out:
    buf_deinit(&group);
    return st;
}
