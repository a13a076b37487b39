/* The arithmetic of vectors: the same bits on every processor, and stored forms that stay. */
#include "vector/kernels.h"
#include "vector/tree.h"
#include "vector/value.h"

#include "base/scoped.h"

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static float draw(uint32_t *seed)
{
    *seed = *seed * 1664525U + 1013904223U;
    return (float)(*seed >> 8) / (float)(1 << 23) - 1;
}

static struct datum random_value(struct arena *a, type_oid type, int dims, uint32_t *seed)
{
    struct elements e;
    struct datum d;
    assert_null(elements_create(a, dims, false, &e));
    for (int i = 0; i < dims; i++) {
        e.v[i] = draw(seed);
    }
    assert_null(elements_pack(a, type, dims, &e, &d));
    return d;
}

static void every_half_converts_exactly(void **state)
{
    (void)state;
    for (uint32_t half = 0; half < 0x7C00; half++) {
        uint32_t exponent = half >> 10;
        float v = exponent == 0 ? ldexpf((float)half, -24)
                                : ldexpf((float)(1024 + (half & 1023)), (int)exponent - 25);
        float between = v + ldexpf(1, exponent == 0 ? -25 : (int)exponent - 26);
        assert_true(float_of_half(half) == v && float_of_half(half | 0x8000) == -v);
        assert_int_equal(half_of_float(v), half);
        assert_int_equal(half_of_float(between), half + (half & 1));
        assert_int_equal(half_of_float(nextafterf(between, 0)), half);
    }
}

static void all_instruction_sets_give_the_same_bits(void **state)
{
    (void)state;
    uint32_t seed = 1;
    const struct vector_kernels *best = vector_kernels();
    for (int dims = 1; dims < 300; dims += 7) {
        SCOPED_ARENA(a);
        size_t n = (size_t)dims;
        struct datum x[2] = {random_value(a, TYPE_HALFVEC, dims, &seed),
                             random_value(a, TYPE_VECTOR, dims, &seed)};
        struct datum y[2] = {random_value(a, TYPE_HALFVEC, dims, &seed),
                             random_value(a, TYPE_VECTOR, dims, &seed)};
        float *floats = ARENA_ARRAY(a, float, 2 * n);
        for (size_t i = 0; i < 2 * n; i++) {
            floats[i] = draw(&seed);
        }
        const struct vector_kernels *k;
        for (int set = 1; (k = vector_kernels_at(set)) != NULL; set++) {
            for (int i = SUM_SQUARED_DIFFERENCE; i <= SUM_ABSOLUTE_DIFFERENCE; i++) {
                enum kernel_sum sum = (enum kernel_sum)i;
                const uint8_t *target = (const uint8_t *)floats;
                assert_true(k->stored(sum, 2, x[0].p, y[0].p, n) ==
                            best->stored(sum, 2, x[0].p, y[0].p, n));
                assert_true(k->stored(sum, 4, x[1].p, y[1].p, n) ==
                            best->stored(sum, 4, x[1].p, y[1].p, n));
                assert_true(k->coded(sum, target, x[1].p, n, -0.7F, 0.1F) ==
                            best->coded(sum, target, x[1].p, n, -0.7F, 0.1F));
            }
        }
    }
}

/* A tree without training, so that better training does not change it. */
static const struct vector_tree *fixed_tree(struct arena *a, const struct vector_space *s,
                                            struct buf *bytes)
{
    enum { GROUPS = 20, LISTS = 1200 };
    struct vector_tree tree;
    const struct vector_tree *decoded = NULL;
    uint32_t seed = 2;
    tree_init(a, s, &tree);
    centroids_init(a, &tree, LISTS, &tree.lists);
    centroids_init(a, &tree, GROUPS, &tree.groups);
    tree.group_starts = ARENA_ARRAY(a, int, GROUPS + 1);
    for (int i = 0; i < LISTS + GROUPS; i++) {
        for (int k = 0; k < tree.dims; k++) {
            tree.origin[k] = draw(&seed) / 4;
        }
        centroids_set(&tree, i < LISTS ? &tree.lists : &tree.groups, i % LISTS, tree.origin);
    }
    for (int g = 0; g <= GROUPS; g++) {
        tree.group_starts[g] = g * LISTS / GROUPS;
    }
    tree_encode(&tree, bytes);
    assert_null(vector_tree_decode(a, s, buf_slice(bytes), &decoded));
    return decoded;
}

/* A change of these hashes is a change of what is on disks. */
static void entries_keep_their_bytes(void **state)
{
    (void)state;
    static const struct {
        struct vector_space space;
        uint32_t hash;
    } cases[] = {
        {{TYPE_VECTOR, 71, METRIC_L2}, 0x1BB93496},
        {{TYPE_HALFVEC, 5, METRIC_COSINE}, 0x6F69B265},
        {{TYPE_SPARSEVEC, 1100, METRIC_INNER_PRODUCT}, 0x347D4760},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
        SCOPED_ARENA(a);
        SCOPED_BUF(bytes);
        const struct vector_space *s = &cases[i].space;
        const struct vector_tree *tree = fixed_tree(a, s, &bytes);
        uint32_t seed = 3;
        uint32_t hash = 2166136261U;
        for (int k = 0; k < 40; k++) {
            struct datum value = random_value(a, s->type, s->dims, &seed);
            int list = vector_encode(tree, &value, &bytes);
            buf_put_u16(&bytes, (uint16_t)list);
        }
        for (size_t k = 0; k < bytes.len; k++) {
            hash = (hash ^ bytes.data[k]) * 16777619U;
        }
        assert_int_equal(hash, cases[i].hash);
    }
}

static void a_cut_tree_is_refused(void **state)
{
    (void)state;
    SCOPED_ARENA(a);
    SCOPED_BUF(bytes);
    const struct vector_space s = {TYPE_VECTOR, 3, METRIC_L2};
    const struct vector_tree *tree = fixed_tree(a, &s, &bytes);
    for (size_t len = 0; len < bytes.len; len += 1 + len / 2) {
        assert_true(status_consume(vector_tree_decode(a, &s, slice_make(bytes.data, len), &tree)));
    }
}

/* Equal values, and the largest and smallest that there are. */
static void extreme_values_are_trained_and_encoded(void **state)
{
    (void)state;
    static const char *const texts[] = {"[3e38,-3e38,3e38]", "[1e-45,0,0]", "[1,1,1]"};
    for (int kinds = 1; kinds <= 3; kinds++) {
        SCOPED_ARENA(a);
        SCOPED_BUF(code);
        const struct vector_space s = {TYPE_VECTOR, 3, kinds == 2 ? METRIC_COSINE : METRIC_L2};
        struct vector_sample *sample = vector_sample_create(a, &s);
        struct vector_training trained;
        const struct vector_tree *tree = NULL;
        struct datum values[3];
        for (int i = 0; i < 3; i++) {
            assert_null(type_input(a, NULL, s.type, 3, slice_str(texts[i]), &values[i]));
        }
        for (int i = 0; i < 300; i++) {
            assert_null(vector_sample_add(sample, &values[i % kinds]));
        }
        assert_null(vector_train(NULL, sample, 10, &trained));
        assert_null(vector_tree_decode(a, &s, trained.tree, &tree));
        for (int i = 0; i < 3; i++) {
            assert_in_range(vector_encode(tree, &values[i], &code), 0, 9);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_half_converts_exactly),
        cmocka_unit_test(all_instruction_sets_give_the_same_bits),
        cmocka_unit_test(entries_keep_their_bytes),
        cmocka_unit_test(a_cut_tree_is_refused),
        cmocka_unit_test(extreme_values_are_trained_and_encoded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
