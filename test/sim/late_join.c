/*
 * Rule W7 where the router cannot know: a join is on its way to a shard while that takes in its
 * neighbour, in which the transaction has written an inner row.
 */
#include "client.h"

#include "base/check.h"
#include "server_impl.h"
#include "sherd/v1/repair.pb-c.h"
#include "sql/codec.h"

#include <unistd.h>

struct world world;

enum told world_outcome(struct status *st)
{
    return status_consume(st) ? TOLD_ABORTED : TOLD_COMMITTED;
}

struct staging {
    struct cluster_node *node;
    struct buf border;
    bool has_last_map; /* the router's was the last before the merge, which tells of the intent */
    int merges;
    bool is_done;
};

static const struct shard_info *await_border(struct fiber *f, struct staging *s, bool is_wanted)
{
    for (;;) {
        const struct shard_info *info = shard_map_find(s->node->meta, buf_slice(&s->border));
        if (slice_eq(info->start, buf_slice(&s->border)) == is_wanted) {
            return info;
        }
        status_free(fiber_sleep(f, ms_to_ns(10))); /* of simulated time; nobody cancels it */
    }
}

static struct status *read_after_merge(struct fiber *f, struct rpc_context *ctx,
                                       const void *request, void **out_reply, void *arg)
{
    struct staging *s = arg;
    Sherd__V1__ReadRequest q = *(const Sherd__V1__ReadRequest *)request;
    Sherd__V1__MetaMergeRequest merge = SHERD__V1__META_MERGE_REQUEST__INIT;
    void *reply;
    ASSERT(q.txn != NULL); /* not one of the background */
    service_register(s->node->shards);
    merge.shard_id = q.shard_id;
    TRY(meta_call(f, s->node->meta, RPC_META_MERGE, &merge, ctx->arena, &reply));
    uint64_t epoch = await_border(f, s, false)->epoch;
    q.epoch = s->has_last_map ? epoch - 1 : q.epoch;
    s->merges++;
    return rpc_call(f, s->node->rpc, s->node->id, RPC_SHARD_READ, &q, ctx->arena, out_reply);
}

/* One bucket, with a row on either side of the border. */
static void make_table(struct fiber *f, struct client *c, struct buf *out_border)
{
    struct sql_result r;
    struct datum id = datum_int(5);
    sql_must(f, c, NULL,
             "CREATE TABLE t (id int PRIMARY KEY, v int) WITH (sharding = 'hash', shards = 1)");
    sql_must(f, c, NULL, "INSERT INTO t VALUES (1, 0), (9, 0)");
    sql_must(f, c, &r, "SELECT 't'::regclass::oid");
    key_prefix(out_border, (uint32_t)sql_int(&r, 0, 0), 1);
    key_put_bucket(out_border, 0);
    key_put_datum(out_border, &(struct key_column){.type = TYPE_INT4}, &id);
}

static void join_across_merge(struct fiber *f, struct client *c, struct staging *s)
{
    struct sql_result r;
    cluster_split_later(s->node, buf_slice(&s->border));
    await_border(f, s, true);
    sql_must(f, c, NULL, "BEGIN; UPDATE t SET v = 1 WHERE id = 9");
    rpc_register(s->node->rpc, RPC_SHARD_READ, read_after_merge, s, false);
    sql_must(f, c, &r, "SELECT count(*) FROM t a JOIN t b USING (v) WHERE a.id = 1 AND b.id = 9");
    if (sql_int(&r, 0, 0) != 0) {
        cluster_fail(&world.cluster, "merge %d: a join has missed an own write", s->merges);
    }
    sql_must(f, c, NULL, "ROLLBACK");
}

static void run(struct fiber *f, struct cluster_node *n, void *arg)
{
    struct staging *s = arg;
    struct client c;
    client_init(&c, n);
    make_table(f, &c, &s->border);
    join_across_merge(f, &c, s);
    s->has_last_map = true;
    join_across_merge(f, &c, s);
    client_deinit(f, &c);
    s->is_done = true;
}

static bool is_done(void *ctx)
{
    return ((struct staging *)ctx)->is_done;
}

int main(void)
{
    struct cluster *c = &world.cluster;
    struct staging s = {.node = &c->nodes[1]};
    cluster_init(c, 1, 1);
    cluster_boot(c, 1);
    if (!cluster_wait_booted(c, 60 * SECOND)) {
        cluster_stuck(c, "no cluster");
    }
    cluster_spawn(s.node, run, &s);
    if (!sim_run(c->sim, now() + 120 * SECOND, is_done, &s) || s.merges != 2) {
        cluster_stuck(c, "%d of 2 merges", s.merges);
    }
    _exit(0); /* the cluster is the process's to reclaim */
}
