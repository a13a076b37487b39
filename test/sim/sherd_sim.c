/*
 * What one seed does: the cluster's start, the workloads that it draws, clients, the nemesis, and
 * the checks at the end. See sherd_sim.h; the command line is in main.c.
 */
#include "sherd_sim.h"

#include "base/metrics.h"
#include "base/scoped.h"
#include "cache_check.h"
#include "ddl/copy/wipes.h"
#include "faults/atlas.h"
#include "faults/lost_disk.h"
#include "journal/record.h"
#include "loops_impl.h"
#include "metadata/bases.h"
#include "metadata/journals.h"
#include "nemesis.h"
#include "observer.h"
#include "partial.h"
#include "progress.h"
#include "readers.h"
#include "replicas.h"
#include "rescue.h"
#include "router_internal.h"
#include "rows.h"
#include "server_impl.h"
#include "txn/wide_commit.h"
#include "workload.h"

#include "base/buggify.h"
#include "base/check.h"
#include "base/log.h"
#include "base/mem.h"
#include "storage/mvcc.h"
#include "sql/codec.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define REPORTS_MAX 512
#define CUTS_MAX 16

struct world world;
static bool is_partial; /* Such runs last longer, so they have fewer and slower clients. */

/* ---- workloads ---- */

static const struct workload *const all_workloads[] = {
    &workload_txn,   &workload_list,    &workload_bank,   &workload_skew,  &workload_fork,
    &workload_count, &workload_unique,  &workload_refs,   &workload_index, &workload_insert,
    &workload_queue, &workload_gate,    &workload_schema, &workload_lock,  &workload_backup,
    &workload_view,  &workload_rules,   &workload_reshard, &workload_join, &workload_till,
    &workload_stored, &workload_table_locks, &workload_jobs, &workload_fences,
    &workload_journal, &workload_slots, &workload_subscription, &workload_rates,
    &workload_forward, &workload_holders, &workload_reports, &workload_branches,
    &workload_sequence,
};
enum { WORKLOADS = sizeof(all_workloads) / sizeof(all_workloads[0]) };
enum { WORKLOADS_MIXED = WORKLOADS - 17 }; /* the last ones run only when they are asked for */

static const struct workload *chosen[WORKLOADS];
static int chosen_count, weights;

static void choose(const struct workload *w)
{
    for (int i = 0; i < chosen_count; i++) {
        if (chosen[i] == w) {
            return;
        }
    }
    chosen[chosen_count++] = w;
    weights += w->weight;
}

/* wl_txn.c alone, or beside up to two others; or up to three others. */
static void draw_workloads(const char *only)
{
    if (only != NULL) {
        for (int i = 0; i < WORKLOADS; i++) {
            if (strcmp(all_workloads[i]->name, only) == 0) {
                choose(all_workloads[i]);
            }
        }
        return;
    }
    bool with_txn = below(2) == 0;
    if (with_txn) {
        choose(all_workloads[0]);
    }
    for (uint64_t i = with_txn ? below(3) : 1 + below(3); i > 0; i--) {
        choose(all_workloads[1 + below(WORKLOADS_MIXED - 1)]);
    }
}

bool sim_has_workload(const char *name)
{
    for (int i = 0; i < WORKLOADS; i++) {
        if (strcmp(all_workloads[i]->name, name) == 0) {
            return true;
        }
    }
    return false;
}

static const struct workload *draw_one(void)
{
    uint64_t at = below((uint64_t)weights);
    int i = 0;
    while (at >= (uint64_t)chosen[i]->weight) {
        at -= (uint64_t)chosen[i++]->weight;
    }
    return chosen[i];
}

/* ---- outcomes, keys ---- */

enum told world_outcome(struct status *st)
{
    enum told o;
    if (st == NULL) {
        o = TOLD_COMMITTED;
    } else if (st->code == STATUS_UNKNOWN_OUTCOME || st->code == STATUS_INTERNAL) {
        o = TOLD_UNKNOWN;
    } else {
        o = TOLD_ABORTED;
    }
    if (world.cluster.trace && st != NULL) {
        printf("  %s: %s\n", status_code_name(st->code), st->message);
    }
    world.committed += o == TOLD_COMMITTED;
    world.aborted += o == TOLD_ABORTED;
    world.unknown += o == TOLD_UNKNOWN;
    status_free(st);
    if (o == TOLD_COMMITTED && world.healed_ns != 0) {
        world.commits_after_heal++;
    }
    return o;
}

struct slice world_row_key(struct arena *a, char kind, uint32_t number)
{
    uint8_t rest[5] = {(uint8_t)kind};
    set_u32(rest + 1, number);
    return rows_key(a, (uint8_t)(number % WORLD_SHARDS), slice_make(rest, sizeof(rest)));
}

static bool is_key_there(void *ctx, struct slice key, struct slice value, uint64_t revision)
{
    (void)value;
    (void)revision;
    *(bool *)ctx |= !slice_eq(key, slice_str("archive/cluster")) &&
                    !slice_eq(key, slice_str("archive/expected"));
    return true;
}

void world_await_none(struct fiber *f, const struct client *c, const char *prefix)
{
    for (bool is_any = true; is_any; status_free(fiber_sleep(f, SECOND / 10))) {
        is_any = status_consume(meta_refresh(f, c->node->meta));
        meta_scan(c->node->meta, slice_str(prefix), is_key_there, &is_any);
    }
}

struct slice world_table_key(struct arena *a, uint32_t table_id, int id)
{
    struct buf b = {0};
    struct key_column column = {.type = TYPE_INT4};
    struct datum d = datum_int(id);
    key_prefix(&b, table_id, 1);
    key_put_datum(&b, &column, &d);
    struct slice s = arena_copy(a, buf_slice(&b));
    buf_deinit(&b);
    return s;
}

/* ---- clients ---- */

static struct { /* what each one does, for messages */
    uint64_t node, since_ns;
    int boots;
    const char *what;
} doing[512];
static int doing_count;

static void act(struct fiber *f, struct client *c, const struct workload *w)
{
    int count = 0, total = 0;
    for (; w->actions[count].run != NULL; count++) {
        total += w->actions[count].weight;
    }
    uint64_t at = count > 1 ? below((uint64_t)total) : 0;
    const struct workload_action *a = w->actions;
    while (at >= (uint64_t)a->weight) {
        at -= (uint64_t)(a++)->weight;
    }
    a->run(f, c);
}

static void start_clients(struct cluster_node *n, void *ctx);

static void restart_client(void *ctx)
{
    struct cluster_node *n = ctx;
    if (n->is_booted) {
        start_clients(n, NULL);
    }
}

static void client_fiber(struct fiber *f, struct cluster_node *n, void *arg)
{
    bool is_reader = arg != NULL;
    uint64_t pause_ms = is_reader ? READERS_PAUSE_MS : is_partial ? 500 : 30;
    struct client c;
    client_init(&c, n);
    int me = doing_count < 511 ? doing_count++ : 511;
    doing[me].node = n->id;
    doing[me].boots = n->boots;
    while (!world.is_ending) {
        doing[me].since_ns = now();
        if (is_reader) {
            doing[me].what = "read";
            readers_act(f, &c);
        } else {
            const struct workload *w = draw_one();
            doing[me].what = w->name;
            act(f, &c, w);
        }
        doing[me].what = "sleep";
        if (status_consume(fiber_sleep(f, 1000000 + below(pause_ms) * 1000000))) {
            /* The end of its session has cancelled this fiber. The node's only client comes back. */
            if (is_partial && world.cluster.nodes[n->id].is_booted) {
                sim_at(world.cluster.sim, now(), restart_client, &world.cluster.nodes[n->id]);
            }
            break;
        }
    }
    doing[me].what = NULL;
    client_deinit(f, &c);
    world.clients[n->id]--;
}

static void place_client(struct fiber *f, struct cluster_node *n, void *arg)
{
    unsigned index = n->loop_count > 1 ? (unsigned)below(n->loop_count) : 0;
    cluster_run_on(f, n, index, client_fiber, arg);
}

static void start_clients(struct cluster_node *n, void *ctx)
{
    (void)ctx;
    int ordinary = is_partial ? 1 : WORLD_CLIENTS - world.has_readers;
    for (int i = 0; i < ordinary + (world.has_readers ? READERS_A_NODE : 0) && !world.is_ending; i++) {
        world.clients[n->id]++;
        cluster_spawn(n, place_client, i < ordinary ? NULL : &world.has_readers);
    }
}

/* ---- before and after the clients ---- */

static bool no_clients(void *ctx)
{
    (void)ctx;
    int count = 0;
    for (int i = 1; i <= world.cluster.node_count; i++) {
        count += world.clients[i];
    }
    return count == 0;
}

static bool has_progress(void *ctx)
{
    (void)ctx;
    return world.commits_after_heal >= 10;
}

static void setup_fiber(struct fiber *f, struct cluster_node *n, void *arg)
{
    struct client c;
    client_init(&c, n);
    for (int i = 0; i < chosen_count; i++) {
        chosen[i]->setup(f, &c);
    }
    client_deinit(f, &c);
    *(bool *)arg = true;
}

static void finish_fiber(struct fiber *f, struct cluster_node *n, void *arg)
{
    struct client c;
    client_init(&c, n);
    for (int i = 0; i < chosen_count; i++) {
        client_begin(f, &c);
        chosen[i]->finish(f, &c);
    }
    client_deinit(f, &c);
    *(bool *)arg = true;
}

struct cuts {
    struct arena *arena;
    struct slice keys[CUTS_MAX];
    int count;
};

static bool cut_table(void *ctx, const Sherd__V1__TableDesc *d)
{
    struct cuts *x = ctx;
    if (x->count < CUTS_MAX && d->n_indexes > 0 &&
        d->columns[d->indexes[0]->columns[0]->ordinal]->type == TYPE_INT4 &&
        below(2) == 0) {
        static const int where[] = {2, 5, 100, 500000};
        x->keys[x->count++] = world_table_key(x->arena, d->id, where[below(4)]);
    }
    return true;
}

/* The keys of wl_txn.c in three, every other table in two. */
static void cut_shards(void)
{
    struct cluster *c = &world.cluster;
    struct cuts x = {.arena = arena_create(0)};
    struct catalog *cat = catalog_current(router_catalog(c->nodes[1].router));
    catalog_each_table(cat, cut_table, &x);
    catalog_unref(cat);
    bool has_own_keys = chosen[0] == &workload_txn || chosen[0] == &workload_view ||
                        chosen[0] == &workload_journal;
    for (int i = 1; i < WORLD_SHARDS && has_own_keys; i++) {
        x.keys[x.count++] = rows_key(x.arena, (uint8_t)i, slice_str(""));
    }
    world.shards = 1 + (uint64_t)x.count;
    if (!cluster_split(c, x.keys, x.count, 30 * SECOND)) {
        cluster_stuck(c, "the shards were not split");
    }
    arena_destroy(x.arena);
}

/* ---- replicas ---- */

static void print_key(int node, bool is_there, const struct store_iter *it)
{
    if (!is_there || !world.cluster.trace) {
        return;
    }
    struct slice k = store_iter_key(it), v = store_iter_value(it);
    printf("node %d has ", node);
    for (size_t i = 0; i < k.len; i++) {
        printf("%02x", k.data[i]);
    }
    printf(": ");
    for (size_t i = 0; i < v.len && i < 24; i++) {
        printf("%02x", v.data[i]);
    }
    printf("\n");
}

static struct store *store_of(const struct shard_info *s, uint64_t node_id)
{
    return cluster_home(&world.cluster.nodes[node_id], s->shard_id)->state;
}

/* No store but that of its home has a record of the shard's group. */
static void look_for_old_copies(const struct shard_info *s, uint64_t node_id)
{
    const struct cluster_node *n = &world.cluster.nodes[node_id];
    SCOPED_BUF(key);
    state_key(&key, s->shard_id, 0);
    key.len--;
    for (unsigned i = 0; i < n->thread_count; i++) {
        struct store *store = n->loops.at[i].state;
        if (store == NULL || store == store_of(s, node_id)) {
            continue;
        }
        struct store_iter *it = store_iter_create(store, NULL);
        store_iter_seek(it, buf_slice(&key));
        bool is_there = store_iter_valid(it) && slice_has_prefix(store_iter_key(it), buf_slice(&key));
        if (status_consume(store_iter_close(it, NULL)) || is_there) {
            cluster_fail(n->cluster, "store %u of node %d has an old copy of shard %d", i,
                         (int)node_id, (int)s->shard_id);
        }
    }
}

/* The data of a shard's replicas, byte for byte: in one of MVCC_SPACES. */
static void compare_two(const struct shard_info *s, uint64_t first_node, uint64_t other_node,
                        uint8_t space)
{
    struct cluster *c = &world.cluster;
    struct store_iter *first = store_iter_create(store_of(s, first_node), NULL);
    struct store_iter *other = store_iter_create(store_of(s, other_node), NULL);
    struct buf start = {0}, end = {0};
    mvcc_bound(&start, space, s->start, false);
    mvcc_bound(&end, space, s->end, true);
    store_iter_seek(first, buf_slice(&start));
    store_iter_seek(other, buf_slice(&start));
    for (;;) {
        bool a = store_iter_valid(first) && slice_cmp(store_iter_key(first), buf_slice(&end)) < 0;
        bool b = store_iter_valid(other) && slice_cmp(store_iter_key(other), buf_slice(&end)) < 0;
        if (!a && !b) {
            break;
        }
        if (a != b || !slice_eq(store_iter_key(first), store_iter_key(other)) ||
            !slice_eq(store_iter_value(first), store_iter_value(other))) {
            print_key((int)first_node, a, first);
            print_key((int)other_node, b, other);
            cluster_fail(c, "replicas of shard %d on nodes %d and %d differ in '%c'",
                         (int)s->shard_id, (int)first_node, (int)other_node, space);
        }
        store_iter_next(first);
        store_iter_next(other);
    }
    buf_deinit(&start);
    buf_deinit(&end);
    if (status_consume(store_iter_close(first, NULL))) {
        cluster_fail(c, "a store cannot be read");
    }
    if (status_consume(store_iter_close(other, NULL))) {
        cluster_fail(c, "a store cannot be read");
    }
}

static bool has_index(const Sherd__V1__TableDesc *t, uint32_t index_id)
{
    for (size_t i = 0; t != NULL && i < t->n_indexes; i++) {
        if (t->indexes[i]->index_id == index_id) {
            return true;
        }
    }
    return false;
}

struct kept_search {
    uint32_t table_id, index_id;
    bool is_found;
};

static bool see_truncation(void *ctx, struct slice key, struct slice value, uint64_t revision)
{
    (void)key;
    (void)revision;
    struct kept_search *k = ctx;
    Sherd__V1__SchemaChange *x = sherd__v1__schema_change__unpack(NULL, value.len, value.data);
    ASSERT(x != NULL);
    for (size_t i = 0; i < x->n_wipe_committed; i++) {
        const Sherd__V1__SchemaWipe *w = x->wipe_committed[i];
        k->is_found |=
            w->table_id == k->table_id && w->index_from <= k->index_id && k->index_id < w->index_to;
    }
    sherd__v1__schema_change__free_unpacked(x, NULL);
    return !k->is_found;
}

/* TRUNCATE keeps the old rows for gc_ttl, with a record that has them wiped then (kept_rows.h). */
static bool is_kept(uint32_t table_id, uint32_t index_id)
{
    struct kept_search k = {.table_id = table_id, .index_id = index_id};
    meta_scan(world.cluster.nodes[1].meta, slice_str("truncated/"), see_truncation, &k);
    return k.is_found;
}

/* Nothing is left of tables and indexes that were dropped, or that never came to be. */
static void look_for_leftovers(const struct shard_info *s, uint8_t space)
{
    struct cluster *c = &world.cluster;
    struct catalog *cat = catalog_current(router_catalog(c->nodes[1].router));
    struct store_iter *it = store_iter_create(store_of(s, s->replicas[0].node_id), NULL);
    struct buf start = {0}, end = {0};
    mvcc_bound(&start, space, s->start, false);
    mvcc_bound(&end, space, s->end, true);
    for (store_iter_seek(it, buf_slice(&start));
         store_iter_valid(it) && slice_cmp(store_iter_key(it), buf_slice(&end)) < 0;
         store_iter_next(it)) {
        struct slice k = store_iter_key(it);
        ASSERT(k.len >= 9);
        struct slice key = slice_make(k.data + 1, k.len - 1);
        struct key_parts owner = key_parts_of(cat, key);
        uint64_t ids =
            owner.index != NULL && owner.bucket < 0 ? get_u64(key.data) : row_key_ids(key);
        uint32_t table_id = (uint32_t)(ids >> 32U), index_id = (uint32_t)ids;
        const Sherd__V1__TableDesc *t = catalog_table_by_id(cat, table_id);
        if (table_id != ROWS_TABLE && table_id != world.emptied_table && !has_index(t, index_id) &&
            !(t != NULL && is_kept(table_id, index_id))) {
            print_key((int)s->replicas[0].node_id, true, it);
            cluster_fail(c, "shard %d has keys of index %u of table %u, which is not there",
                         (int)s->shard_id, index_id, table_id);
        }
    }
    buf_deinit(&start);
    buf_deinit(&end);
    if (status_consume(store_iter_close(it, NULL))) {
        cluster_fail(c, "a store cannot be read");
    }
    catalog_unref(cat);
}

/* K5: of a journal that has left the list, only the mark of its trimming stays. */
static void look_for_unlisted_journals(const struct shard_info *s, uint64_t node_id)
{
    SCOPED_BUF(prefix);
    state_key(&prefix, s->shard_id, STATE_JOURNALS);
    struct store_iter *it = store_iter_create(store_of(s, node_id), NULL);
    for (store_iter_seek(it, buf_slice(&prefix));
         store_iter_valid(it) && slice_has_prefix(store_iter_key(it), buf_slice(&prefix));
         store_iter_next(it)) {
        const uint8_t *rest = store_iter_key(it).data + prefix.len;
        if (rest[4] != JOURNAL_TRIM_MARK &&
            journals_find(world.cluster.nodes[1].meta, get_u32(rest), s->shard_id).revision == 0) {
            cluster_fail(&world.cluster, "shard %d has keys '%c' of a journal that is not listed",
                         (int)s->shard_id, rest[4]);
        }
    }
    if (status_consume(store_iter_close(it, NULL))) {
        cluster_fail(&world.cluster, "a store cannot be read");
    }
}

static bool compare_shard(void *ctx, const struct shard_info *s)
{
    (void)ctx;
    for (size_t i = 0; i < s->replica_count; i++) {
        look_for_old_copies(s, s->replicas[i].node_id);
        look_for_unlisted_journals(s, s->replicas[i].node_id);
    }
    for (const char *space = MVCC_SPACES; *space != '\0'; space++) {
        look_for_leftovers(s, (uint8_t)*space);
        for (size_t i = 1; i < s->replica_count; i++) {
            compare_two(s, s->replicas[0].node_id, s->replicas[i].node_id, (uint8_t)*space);
        }
    }
    return true;
}

static void compare_replicas(void)
{
    struct slice all = slice_make(NULL, 0);
    shard_map_scan(world.cluster.nodes[1].meta, all, all, compare_shard, NULL);
}

struct reports {
    struct {
        uint64_t node, shard, last, applied;
        uint64_t voters, learners; /* as in ReplicaStatus */
        bool is_prepared;
    } items[REPORTS_MAX];
    int count;
    uint64_t looked_ns;
    bool is_behind;
    char why[100]; /* the last thing that was found */
};

static void behind(struct reports *r, const char *what, uint64_t shard, uint64_t node)
{
    r->is_behind = true;
    snprintf(r->why, sizeof(r->why), "%s (shard %d, node %d)", what, (int)shard, (int)node);
}

/* The group of a shard has exactly the voters and the learners that the map names. */
static void compare_members(struct reports *r, const struct shard_info *s)
{
    uint64_t voters = 0, named = 0;
    for (size_t k = 0; k < s->replica_count; k++) {
        named |= UINT64_C(1) << (s->replicas[k].replica_id % 64);
        voters |= (uint64_t)s->replicas[k].is_voter << (s->replicas[k].replica_id % 64);
    }
    for (int i = 0; i < r->count; i++) {
        if (r->items[i].shard == s->shard_id && r->items[i].voters != 0 &&
            (r->items[i].voters != voters || (voters | r->items[i].learners) != named)) {
            behind(r, "a leader has other members than the map", s->shard_id, r->items[i].node);
        }
    }
}

/* Every replica that the map names is there and has applied all that any has. Only reference shards keep learners. */
static bool is_settled(void *ctx, const struct shard_info *s)
{
    struct reports *r = ctx;
    bool is_reference = s->placement == SHERD__V1__PLACEMENT__PLACEMENT_REFERENCE;
    uint64_t last = 0;
    for (int i = 0; i < r->count; i++) {
        if (r->items[i].shard == s->shard_id && r->items[i].last > last) {
            last = r->items[i].last;
        }
    }
    for (size_t k = 0; k < s->replica_count; k++) {
        const char *what = "a replica is not there";
        for (int i = 0; i < r->count; i++) {
            if (r->items[i].node == s->replicas[k].node_id && r->items[i].shard == s->shard_id) {
                what = r->items[i].applied != last ? "a replica has not applied all"
                       : r->items[i].is_prepared   ? "a transaction stays prepared"
                                                   : NULL;
            }
        }
        what = what == NULL && !s->replicas[k].is_voter && !is_reference ? "a learner stays" : what;
        if (what != NULL) {
            behind(r, what, s->shard_id, s->replicas[k].node_id);
        }
    }
    compare_members(r, s);
    return !r->is_behind;
}

static bool has_job(void *ctx, struct slice key, struct slice value, uint64_t mod_revision)
{
    (void)key;
    (void)value;
    (void)mod_revision;
    behind(ctx, "a job is not done", 0, 0);
    return false;
}

/* A removal comes to its end. */
static bool has_left(void *ctx, struct slice key, struct slice value, uint64_t mod_revision)
{
    (void)key;
    (void)mod_revision;
    SCOPED_ARENA(a);
    struct cluster *c = &world.cluster;
    Sherd__V1__NodeDesc *d;
    if (status_consume(pb_unpack(&sherd__v1__node_desc__descriptor, a, value, (void **)&d))) {
        cluster_fail(c, "a node's descriptor is damaged");
    }
    bool is_gone = d->state == SHERD__V1__NODE_STATE__NODE_GONE;
    if (is_gone != c->nodes[d->address->node_id].is_gone || (is_gone && d->incarnation != 0) ||
        d->state == SHERD__V1__NODE_STATE__NODE_DRAINING) {
        behind(ctx, "a node has not left, or is not fenced", 0, d->address->node_id);
    }
    return true;
}

struct tables {
    const struct catalog *other;
    int count;
    bool is_equal;
};

static bool compare_table(void *ctx, const Sherd__V1__TableDesc *d)
{
    struct tables *x = ctx;
    const Sherd__V1__TableDesc *o = x->other != NULL ? catalog_table_by_id(x->other, d->id) : NULL;
    x->count++;
    x->is_equal &= x->other == NULL || (o != NULL && o->version == d->version);
    return x->is_equal;
}

/* Every router knows the same tables. */
static bool are_catalogs_equal(const struct cluster *c)
{
    struct catalog *first = catalog_current(router_catalog(c->nodes[1].router));
    struct tables all = {.is_equal = true};
    catalog_each_table(first, compare_table, &all);
    bool is_equal = true;
    for (int i = 2; i <= c->node_count && is_equal; i++) {
        if (c->nodes[i].is_gone) {
            continue;
        }
        struct catalog *other = catalog_current(router_catalog(c->nodes[i].router));
        struct tables x = {.other = first, .is_equal = true};
        catalog_each_table(other, compare_table, &x);
        is_equal = x.is_equal && x.count == all.count;
        catalog_unref(other);
    }
    catalog_unref(first);
    return is_equal;
}

static bool are_loops_changing(const struct cluster_node *n)
{
    bool is_changing = n->all_shards.loops->moves > 0;
    for (unsigned i = n->loop_count; i < n->thread_count; i++) {
        is_changing |= n->stores[i].exists;
    }
    return is_changing;
}

/* ctx: struct reports, what is found. */
static bool are_applied(void *ctx)
{
    struct cluster *c = &world.cluster;
    struct meta_client *meta = c->nodes[1].meta;
    struct reports *all = ctx;
    if (now() < all->looked_ns + ms_to_ns(10)) {
        return false; /* Looking after every event would take a fifth of a run's time. */
    }
    *all = (struct reports){.looked_ns = now()};
    meta_scan(meta, slice_str("job/"), has_job, all);
    meta_scan(meta, slice_str(KEY_WIPE), has_job, all);
    if (!all->is_behind) {
        meta_scan(meta, slice_str("node/"), has_left, all);
    }
    if (!are_catalogs_equal(c)) {
        behind(all, "routers know different tables", 0, 0);
    }
    for (int i = 1; i <= c->node_count && !all->is_behind; i++) {
        struct arena *a = arena_create(0);
        Sherd__V1__ReplicaStatus **r;
        size_t n = c->nodes[i].is_gone ? 0 : cluster_report(&c->nodes[i], a, &r);
        if (!c->nodes[i].is_gone && are_loops_changing(&c->nodes[i])) {
            behind(all, "a local move does not end, or a store is not emptied", 0, (uint64_t)i);
        }
        if (!c->nodes[i].is_gone && atlas_is_damaged(&c->nodes[i])) {
            behind(all, "a hole does not heal", 0, (uint64_t)i);
        }
        for (size_t k = 0; k < n && all->count < REPORTS_MAX; k++) {
            all->items[all->count].node = (uint64_t)i;
            all->items[all->count].shard = r[k]->shard_id;
            all->items[all->count].last = r[k]->last;
            all->items[all->count].applied = r[k]->applied;
            all->items[all->count].voters = r[k]->voters;
            all->items[all->count].learners = r[k]->learners;
            all->items[all->count++].is_prepared = r[k]->prepared > 0;
            const struct replica *own =
                server_replica(cluster_home(&c->nodes[i], r[k]->shard_id)->shards, r[k]->shard_id);
            /* Each comparison is a log entry. With many shards, some follower would always lag. */
            own->server->o.replica_check_ms = 0;
            for (const struct pieces *x = own->state->pieces; x != NULL; x = x->hh.next) {
                if (x->commit == 0 || x->undone.count != 0) {
                    behind(all, "dead pieces are left", r[k]->shard_id, (uint64_t)i);
                }
            }
            if (shard_map_by_id(meta, r[k]->shard_id) == NULL) {
                behind(all, "a replica of no shard is left", r[k]->shard_id, (uint64_t)i);
            }
        }
        arena_destroy(a);
    }
    struct slice none = slice_make(NULL, 0);
    if (!all->is_behind) {
        shard_map_scan(meta, none, none, is_settled, all);
    }
    return !all->is_behind;
}

/* What the seed makes rare or common. */
static void draw_bounds(void)
{
    if (below(4) == 0) {
        world.cluster.piece_bytes = 4000 + below(300); /* few transactions are large */
    } else if (below(3) != 0) {                        /* all transactions are large, or some */
        world.cluster.piece_bytes = below(3) == 0 ? 1 : 1 + below(600);
    }
    world.cluster.run_keys = below(3) == 0 ? 1 + (int)below(2) : 0; /* all writes are in bulk */
    if (world.cluster.seed % 11 >= 8) {
        world.cluster.turn_rows = (int)(world.cluster.seed % 11) - 7; /* scans have many pages */
    }
    world.cluster.is_cold = world.cluster.seed % 13 >= 9;
    bool is_still = world.calm || is_partial; /* a leader that moves ends transactions */
    if (is_still || world.cluster.seed % 17 >= 14) { /* Without a lead node, leaders are spread. */
        world.cluster.follow_ms = 0;
    }
    if (world.cluster.seed % 17 < 12 && !is_still) { /* shards are split and moved by load */
        sim_set_cpu_step(world.cluster.sim, 800000 * (1 + world.cluster.seed % 17));
        world.cluster.is_eager = world.cluster.seed % 17 % 3 != 0;
    }
    if (world.cluster.seed % 5 < 2 && !is_still) {
        world.cluster.merge_after_ms = 1000;
    }
    if (world.cluster.seed % 7 < 3) {
        txn_wide_commit_shards = 2; /* every commit over several shards has an anchor */
    }
    if (world.cluster.seed % 3 == 1) {
        world.cluster.replica_check_ms = 500; /* replicas are compared during the faults */
    }
    meta_advisory_times = (struct meta_advisory_times){
        .lease_ms = 600, .renew_ms = 60, .dead_ms = 800}; /* a pause may be longer */
    if (below(3) == 0) {
        shard_commit_call_ms = 20 + below(300); /* messages of a commit are repeated soon */
    }
    if (below(2) == 0) {
        world.cluster.gc_ttl_s = 1 + (uint32_t)below(3); /* versions are collected during the run */
    }
}

static void print_waiting(void)
{
    for (int i = 0; i < doing_count; i++) {
        const struct cluster_node *n = &world.cluster.nodes[doing[i].node];
        if (doing[i].what != NULL && n->boots == doing[i].boots) {
            printf("node %d: a client is in \"%s\" since %.3f s\n", (int)n->id, doing[i].what,
                   (double)doing[i].since_ns / 1e9);
        }
    }
}

static void run_clients(const struct sim_options *options)
{
    struct cluster *c = &world.cluster;
    world.started_ns = now();
    world.has_readers = world.has_readers && readers_prepare();
    c->on_booted = start_clients;
    c->on_failed = nemesis_disk_failed;
    for (int i = 1; i <= c->node_count; i++) {
        start_clients(&c->nodes[i], NULL);
    }
    if (is_partial) {
        progress_start();
        partial_run(options->fault);
    } else {
        if (!world.calm) {
            nemesis_start();
        }
        bool is_ordinary = !world.calm && !options->equal_settings;
        if (is_ordinary && c->seed % 29 < 7) {
            atlas_start_outages();
        }
        if (options->damage || (is_ordinary && c->seed % 23 < 10)) {
            atlas_start();
        }
        if (options->lost_disk || (is_ordinary && c->seed % 19 < 4)) {
            lost_disk_start();
        }
        sim_run(c->sim, now() + WORLD_RUN_NS, NULL, NULL);
    }
    if (world.has_readers) {
        readers_report();
    }
    nemesis_heal();
    atlas_end_outages();
    if (!cluster_wait_booted(c, 20 * SECOND)) {
        cluster_stuck(c, "not all nodes serve 20 s after the faults");
    }
    if (!sim_run(c->sim, now() + 20 * SECOND, has_progress, NULL)) {
        print_waiting();
        cluster_stuck(c, "no progress in the 20 s after the faults: %d commits",
                      world.commits_after_heal);
    }
    world.is_ending = true;
    if (!sim_run(c->sim, now() + 60 * SECOND, no_clients, NULL)) {
        print_waiting();
        cluster_stuck(c, "clients still wait 60 s after the faults");
    }
}

/* Dropped tables wait for gc_ttl, which is longer than most runs. */
static void wipe_dropped_fiber(struct fiber *f, struct cluster_node *n, void *arg)
{
    while (status_consume(wipes_give_up(f, n->router))) {
        status_free(fiber_sleep(f, SECOND / 10));
    }
    *(bool *)arg = true;
}

static bool count_shard(void *ctx, const struct shard_info *s)
{
    (void)s;
    ++*(int *)ctx;
    return true;
}

static int shard_total(void)
{
    int count = 0;
    struct slice all = slice_make(NULL, 0);
    shard_map_scan(world.cluster.nodes[1].meta, all, all, count_shard, &count);
    return count;
}

/* Shards are merged one after the other, each after moves of its own. That is no stall. */
static void await_applied(void)
{
    static struct reports found;
    int before = shard_total();
    while (!sim_run(world.cluster.sim, now() + 30 * SECOND, are_applied, &found)) {
        int left = shard_total();
        if (left >= before) {
            cluster_stuck(&world.cluster, "30 s later: %s", found.why);
        }
        before = left;
    }
}

static void check_all(void)
{
    struct cluster *c = &world.cluster;
    bool is_done = false;
    cluster_spawn(&c->nodes[1], finish_fiber, &is_done);
    if (!sim_run(c->sim, now() + 120 * SECOND, sim_flag_is_set, &is_done)) {
        cluster_stuck(c, "the last reads do not end");
    }
    await_applied();
    if (wipes_are_waiting(c->nodes[1].router)) {
        is_done = false;
        cluster_spawn(&c->nodes[1], wipe_dropped_fiber, &is_done);
        if (!sim_run(c->sim, now() + 120 * SECOND, sim_flag_is_set, &is_done)) {
            cluster_stuck(c, "the dropped tables are not wiped");
        }
        await_applied();
    }
    compare_replicas();
    cache_check_finish(c);
    replicas_check_all();
    observer_finish();
}

int sim_run_seed(uint64_t seed, const struct sim_options *options)
{
    struct cluster *c = &world.cluster;
    world.isolation = options->isolation;
    world.reserves = seed % 13 < 6;
    world.calm = options->calm;
    is_partial = options->partial;
    bool are_readers_drawn = !options->calm && !options->equal_settings &&
                             (seed * UINT64_C(0x9E3779B97F4A7C15) >> 48) % 3 == 0;
    world.has_readers = (options->readers || are_readers_drawn) && !is_partial;
    rng_seed(&world.rng, seed ^ 0x5eed);
    /* Calm with three: where there are more, replicas move and leaders with them, which ends
     * transactions. */
    int nodes = options->nodes != 0 ? options->nodes : seed % 4 == 3 && !options->calm ? 5 : 3;
    draw_workloads(options->workload);
    cluster_init(c, seed, nodes);
    draw_bounds();
    c->piece_bytes = options->pieces != 0 ? options->pieces : c->piece_bytes;
    /* Half of the seeds have one loop. The factor keeps this apart from all else that a seed decides. */
    static const unsigned loops[] = {1, 1, 1, 2, 3, 4};
    c->loops = options->loops != 0 ? options->loops
                                   : loops[(seed * UINT64_C(0x9E3779B97F4A7C15) >> 32) % 6];
    c->trace = options->trace;
    c->version_max = options->cluster_version;
    c->config.detours &= !options->no_detours;
    if (is_partial) {
        c->version_max = c->version_max != 0 ? c->version_max : VERSION_TO;
        partial_prepare();
    } else if (!options->calm && !options->equal_settings) {
        nemesis_vary_settings();
    }
    if (chosen[0] == &workload_branches) {
        branches_configure(c);
    }
    observer_start(c);
    if (chosen[0] == &workload_reports || (!options->equal_settings && seed % 19 < 10)) {
        cache_check_start(c);
    }
    for (int i = 1; i <= nodes; i++) {
        cluster_boot(c, (uint64_t)i);
    }
    if (!cluster_wait_booted(c, 20 * SECOND)) {
        cluster_stuck(c, "the cluster did not start");
    }
    bool is_done = false;
    cluster_spawn(&c->nodes[1], setup_fiber, &is_done);
    if (!sim_run(c->sim, now() + 60 * SECOND, sim_flag_is_set, &is_done)) {
        cluster_stuck(c, "the tables are not there after 60 s");
    }
    cut_shards();
    run_clients(options);
    check_all();
    bool ends_here = is_partial || chosen[0] == &workload_branches; /* to keep its seeds cheap */
    if (seed % 7 == 0 && nodes >= 3 && !options->calm && !ends_here) {
        rescue_run();
    } else if (seed % 7 < 3 && nodes >= 3 && !ends_here) {
        replicas_plant_and_repair();
    }
    if (options->trace || options->calm) {
        const struct observer_stats *o = observer_stats();
        printf("seed %llu:", (unsigned long long)seed);
        for (int i = 0; i < chosen_count; i++) {
            printf(" %s", chosen[i]->name);
        }
        printf(
            ": %d committed, %d aborted, %d unknown, %llu entries, %llu versions, %llu prepares, "
            "%llu reads, %llu events, %llu messages, %lld splits and %lld moves by load, "
            "%lld moves between loops\n",
            world.committed, world.aborted, world.unknown, (unsigned long long)o->entries,
            (unsigned long long)o->versions, (unsigned long long)o->prepares,
            (unsigned long long)o->reads, (unsigned long long)sim_event_count(c->sim),
            (unsigned long long)sim_net_message_count(c->net),
            (long long)metric_value(metric_counter("sherd_shard_load_splits_total", NULL, "")),
            (long long)metric_value(metric_counter("sherd_shard_load_moves_total", NULL, "")),
            (long long)metric_value(metric_counter("sherd_shard_local_moves_total", NULL, "")));
    }
    return 0;
}
