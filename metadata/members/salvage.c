/* See metadata/salvage.h. */
#include "metadata/salvage.h"

#include "api/archive.h"
#include "base/scoped.h"
#include "forced.h"
#include "keys.h"
#include "metadata/cluster_time.h"
#include "metadata/holds.h"
#include "sherd/v1/subscription.pb-c.h"

#define PREFIX_ARCHIVE "archive/desc/"
#define PREFIX_JOB "archive/job/"
#define PREFIX_SUBSCRIPTION "subscription/"

static struct status *read_catalog(struct meta_fsm *fsm, struct arena *a,
                                   struct salvaged_catalog *out)
{
    TRY(meta_fsm_load(fsm));
    out->shard_count = meta_read_all(&fsm->map, META_PREFIX_SHARD,
                                     &sherd__v1__shard_desc__descriptor, a, &out->shards);
    if (out->shard_count == 0) {
        return status_new(NOT_FOUND, "this node has no replica of the metadata group");
    }
    const struct omap_entry *clock = omap_get(&fsm->map, slice_str(META_KEY_CLOCK));
    out->clock_log = clock != NULL ? arena_copy(a, omap_entry_value(clock)) : (struct slice){};
    struct rescue_tables tables = rescue_tables_read(&fsm->map, a);
    out->branches = tables.branches;
    out->branch_count = tables.branch_count;
    out->tables = tables.all;
    out->table_count = tables.count;
    out->table_names = ARENA_ARRAY(a, char *, tables.count + 1);
    for (size_t i = 0; i < tables.count; i++) {
        out->table_names[i] = rescue_table_name(&fsm->map, tables.all[i], a);
    }
    return NULL;
}

struct status *salvage_read_catalog(struct store *state, struct arena *a,
                                    struct salvaged_catalog *out)
{
    struct meta_fsm fsm;
    meta_fsm_init(&fsm, state);
    struct status *st = read_catalog(&fsm, a, out);
    meta_fsm_deinit(&fsm);
    return st;
}

/* The record has its revision, the id and the name (fsm.c). Loading the metadata reports any error. */
uint64_t salvage_stored_cluster_id(struct store *state)
{
    SCOPED_BUF(value);
    bool is_found = false;
    struct status *st =
        store_get(state, NULL, slice_str("mk" META_PREFIX_CLUSTER), &value, &is_found);
    return !status_consume(st) && is_found && value.len >= 2 * sizeof(uint64_t)
               ? get_u64(value.data + sizeof(uint64_t))
               : 0;
}

static const Sherd__V1__ShardDesc *as_shard(struct arena *a, uint64_t shard_id, struct slice start,
                                            struct slice end)
{
    Sherd__V1__ShardDesc *d = ARENA_NEW(a, Sherd__V1__ShardDesc);
    sherd__v1__shard_desc__init(d);
    d->shard_id = shard_id;
    d->range = ARENA_NEW(a, Sherd__V1__KeyRange);
    sherd__v1__key_range__init(d->range);
    d->range->start = pb_bytes(start);
    d->range->end = pb_bytes(end);
    return d;
}

bool salvage_is_shared(const struct salvaged_catalog *c, const Sherd__V1__TableDesc *t,
                       struct slice start, struct slice end)
{
    SCOPED_ARENA(a);
    struct rescue_tables tables = {.branches = c->branches, .branch_count = c->branch_count};
    return rescue_has_layer_of(&tables, as_shard(a, 0, start, end), t);
}

struct amendment {
    uint64_t node_id, wall_ms;
    uint64_t new_cluster_id, *cluster_id;
    bool may_lack_changes;
    struct salvage_loss *losses;
    size_t count;
    struct arena *arena;
};

static void put_losses(struct meta_batch *b, const struct amendment *x)
{
    struct rescue_tables tables = rescue_tables_read(&b->work, x->arena);
    for (struct salvage_loss *loss = x->losses; loss < x->losses + x->count; loss++) {
        loss->record = rescue_loss(
            &tables, as_shard(x->arena, loss->shard_id, loss->start, loss->end), x->arena);
        loss->record->node_id = x->node_id;
        loss->record->last_commit = loss->last_commit;
        loss->record->rescued_at_ms = x->wall_ms;
        rescue_put_loss(b, loss->record);
    }
}

static void change_cluster_id(struct meta_batch *b, const struct amendment *x)
{
    struct slice key = slice_str(META_PREFIX_CLUSTER);
    const struct omap_entry *e = omap_get(&b->work, key);
    ASSERT(e != NULL && e->value_len >= sizeof(uint64_t));
    SCOPED_BUF(value);
    buf_put_slice(&value, omap_entry_value(e));
    set_u64(value.data, x->new_cluster_id);
    meta_batch_put(b, key, buf_slice(&value));
    *x->cluster_id = x->new_cluster_id;
}

static void drop_hold(struct meta_batch *b, struct arena *a, uint64_t id)
{
    meta_batch_delete(b, meta_key_in(a, META_PREFIX_HOLD, id, sizeof(id)));
}

/* An archive would take its location over, even a paused one at its next full backup. */
static void drop_archives(struct meta_batch *b, struct arena *a)
{
    Sherd__V1__ArchiveDesc **archives = NULL;
    size_t count =
        meta_read_all(&b->work, PREFIX_ARCHIVE, &sherd__v1__archive_desc__descriptor, a, &archives);
    for (size_t i = 0; i < count; i++) {
        drop_hold(b, a, archives[i]->id);
        meta_batch_put(b, slice_str(META_KEY_ARCHIVE_EXPECTED),
                       slice_str("the salvage has removed its archives"));
    }
    meta_batch_delete_prefix(b, slice_str(PREFIX_ARCHIVE));
    meta_batch_delete(b, slice_str("archive/cluster"));
    Sherd__V1__ArchiveJob **jobs = NULL;
    for (size_t i =
             meta_read_all(&b->work, PREFIX_JOB, &sherd__v1__archive_job__descriptor, a, &jobs);
         i-- > 0;) {
        if (!jobs[i]->is_restore && jobs[i]->move == NULL) {
            drop_hold(b, a, jobs[i]->id);
            meta_batch_delete(b, meta_key_in(a, PREFIX_JOB, jobs[i]->id, sizeof(uint64_t)));
        }
    }
}

static void disable_subscriptions(struct meta_batch *b, struct arena *a)
{
    Sherd__V1__Subscription **all = NULL;
    for (size_t i = meta_read_all(&b->work, PREFIX_SUBSCRIPTION,
                                  &sherd__v1__subscription__descriptor, a, &all);
         i-- > 0;) {
        all[i]->enabled = all[i]->is_due = false;
        all[i]->incarnation = all[i]->node_id = 0;
        all[i]->epoch++;
        meta_batch_put(b, meta_key_in(a, PREFIX_SUBSCRIPTION, all[i]->id, sizeof(uint64_t)),
                       pb_pack_in(all[i], a));
    }
}

static void amend(struct meta_batch *b, void *ctx)
{
    const struct amendment *x = ctx;
    SCOPED_ARENA(a);
    Sherd__V1__NodeDesc **nodes = NULL;
    size_t count =
        meta_read_all(&b->work, META_PREFIX_NODE, &sherd__v1__node_desc__descriptor, a, &nodes);
    bool has_peers = false;
    for (size_t i = 0; i < count; i++) {
        if (nodes[i]->address->node_id != x->node_id &&
            nodes[i]->state != SHERD__V1__NODE_STATE__NODE_GONE) {
            has_peers = true;
            rescue_declare_lost(b, nodes[i], x->wall_ms);
        }
    }
    if (has_peers) { /* They may go on, and then own all that lies outside the cluster. */
        change_cluster_id(b, x);
        drop_archives(b, a);
        disable_subscriptions(b, a);
    }
    put_losses(b, x);
    struct slice own_loss = meta_key_in(a, META_PREFIX_RESCUED, META_GROUP_ID, sizeof(uint64_t));
    bool is_complete = !has_peers && !x->may_lack_changes;
    if (is_complete && omap_get(&b->fsm->map, own_loss) == NULL) {
        meta_batch_delete(b, own_loss);
    }
    rescue_put_stage(b, is_complete ? RESCUE_SHARDS : RESCUE_ALL);
}

struct status *salvage_metadata(struct fiber *f, struct group_host_options node,
                                bool may_lack_changes, struct salvage_loss *losses, size_t count,
                                struct arena *a, uint64_t *io_cluster_id)
{
    struct amendment x = {.node_id = node.node_id,
                          .wall_ms = (uint64_t)loop_wall_ms(node.loop),
                          .new_cluster_id = loop_random(node.loop) | 1,
                          .cluster_id = io_cluster_id,
                          .may_lack_changes = may_lack_changes,
                          .losses = losses,
                          .count = count,
                          .arena = a};
    return rescue_force_with(f, node, amend, &x);
}
