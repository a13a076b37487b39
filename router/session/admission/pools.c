/* The policy of sherd.max_active_statements. A *pool* counts the running statements of a role, of a
 * database, of a role in a database, or of the node. */
#include "policy.h"

#include "base/check.h"
#include "base/mem.h"

#include <uthash.h>

struct statement_pool {
    struct admission_limit limit;
    uint64_t key;
    uint32_t places; /* It is freed with its last place. */
    UT_hash_handle hh;
};

struct admission_limit *pool_join(struct admission_node *n, struct pool_limit limit)
{
    uint64_t key = (uint64_t)limit.role << 32U | limit.database;
    struct statement_pool *pool = NULL;
    HASH_FIND(hh, n->pools, &key, sizeof(key), pool);
    if (pool == NULL) {
        pool = MEM_NEW(struct statement_pool);
        pool->key = key;
        pool->limit.policy = POLICY_POOLS;
        HASH_ADD(hh, n->pools, key, sizeof(key), pool);
    }
    pool->limit.most = limit.most;
    pool->places++;
    return &pool->limit;
}

void pool_leave(struct admission_node *n, struct admission_limit *l)
{
    struct statement_pool *pool = CONTAINER_OF(l, struct statement_pool, limit);
    if (--pool->places == 0) {
        ASSERT(n->pools != NULL && l->running == 0);
        HASH_DEL(n->pools, pool);
        mem_free(pool);
    }
}

void pools_renew(struct admission_node *n, pool_most_fn most_of, void *ctx)
{
    for (struct statement_pool *pool = n->pools; pool != NULL; pool = pool->hh.next) {
        uint32_t most = most_of(ctx, (uint32_t)(pool->key >> 32U), (uint32_t)pool->key);
        pool->limit.most = most != 0 ? most : UINT32_MAX;
    }
}
