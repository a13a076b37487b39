/* The cache of centroids: its limit, and searches over more partitions than fit. */
#include "catalog/centroid_cache.h"

#include "base/loop_uv.h"
#include "base/mem.h"
#include "base/scoped.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { TREE_BYTES = 100000, LIMIT = (8 * TREE_BYTES) + (TREE_BYTES / 2), SEARCHES = 200 };

struct vector_tree {
    uint64_t hash;
};

/* Returns whether the tree had to be read. */
static bool use_tree(struct cached_tree **cache, struct loop *l, uint64_t hash, struct arena *user)
{
    const struct vector_tree *found = centroid_cache_find(cache, hash, user);
    if (found != NULL) {
        assert_int_equal(found->hash, hash);
        return false;
    }
    struct arena *memory = arena_create(0);
    struct vector_tree *tree = arena_alloc(memory, TREE_BYTES);
    tree->hash = hash;
    centroid_cache_add(cache, l, LIMIT, hash, memory, tree);
    assert_ptr_equal(centroid_cache_find(cache, hash, user), tree);
    return true;
}

static int count_reads(int partitions)
{
    struct loop *l = loop_uv_create();
    struct cached_tree *cache = NULL;
    int reads = 0;
    for (int search = 0; search < SEARCHES; search++) {
        SCOPED_ARENA(statement);
        for (int i = 1; i <= partitions; i++) {
            reads += use_tree(&cache, l, (uint64_t)i, statement);
        }
    }
    centroid_cache_clear(&cache);
    loop_uv_destroy(l);
    return reads;
}

static void test_trees_that_fit_are_read_once(void **state)
{
    (void)state;
    assert_int_equal(count_reads(7), 7);
}

static void test_one_tree_too_many_does_not_evict_all(void **state)
{
    (void)state;
    assert_in_range(count_reads(9), SEARCHES, SEARCHES * 9 / 2);
}

static void test_an_evicted_tree_lasts_for_its_user(void **state)
{
    (void)state;
    SCOPED_ARENA(statement);
    struct loop *l = loop_uv_create();
    struct cached_tree *cache = NULL;
    assert_true(use_tree(&cache, l, 1, statement));
    const struct vector_tree *tree = centroid_cache_find(&cache, 1, statement);
    centroid_cache_clear(&cache);
    assert_int_equal(tree->hash, 1);
    loop_uv_destroy(l);
}

static void test_the_limit_grows_with_the_memory(void **state)
{
    (void)state;
    struct loop *l = loop_uv_create();
    mem_set_limit((size_t)128 << 20);
    assert_int_equal(centroid_cache_limit(l), 32 << 20);
    mem_set_limit((size_t)4096 << 20);
    assert_int_equal(centroid_cache_limit(l), 512 << 20);
    loop_uv_destroy(l);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_trees_that_fit_are_read_once),
        cmocka_unit_test(test_one_tree_too_many_does_not_evict_all),
        cmocka_unit_test(test_an_evicted_tree_lasts_for_its_user),
        cmocka_unit_test(test_the_limit_grows_with_the_memory),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
