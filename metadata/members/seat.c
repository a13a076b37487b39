/*
 * A node's seat in the metadata group: its replica is made and destroyed as the key `members` says
 * (members.c). What the watch shows may be old. So a replica goes only by a list that came after it,
 * and the log store refuses an id that it has had before.
 */
#include "server_impl.h"

#include "base/log.h"
#include "base/mem.h"
#include "keys.h"
#include "timestamps/oracle_share.h"
#include "replication/repair.h"
#include "replication/space.h"

#define RETRY_MS 1000
#define HAND_OVER_MS 500

struct meta_seat {
    struct meta_server_options options;
    struct meta_client *client;
    struct meta_server *server; /* NULL: this node is no member */
    struct meta_listener listener;
    struct fiber *fiber; /* NULL: nothing is to be done */
    bool has_news;
    struct cond idle;
};

static struct status *open_if_there(struct fiber *f, struct meta_seat *x)
{
    uint64_t first;
    if (group_host_list(x->options.host, &first, 1) == 0 || first != META_GROUP_ID) {
        return NULL;
    }
    struct status *st = meta_server_start(f, &x->options, &x->server);
    if (status_is(st, STATUS_NOT_FOUND)) { /* its removal had begun, and is done now */
        status_free(st);
        return NULL;
    }
    if (st == NULL && x->client != NULL) {
        x->server->client = x->client;
        meta_oracle_share(x->server, x->client);
    }
    return st;
}

static struct status *follow(struct fiber *f, struct meta_seat *x, struct arena *a)
{
    struct slice value;
    uint64_t revision;
    Sherd__V1__MetaMembers *members;
    if (!meta_get(x->client, slice_str(META_KEY_MEMBERS), &value, &revision)) {
        return NULL;
    }
    TRY(pb_unpack(&sherd__v1__meta_members__descriptor, a, value, (void **)&members));
    const Sherd__V1__ReplicaDesc *own = members_on(members, x->options.node_id);
    if (x->server == NULL) {
        TRY(open_if_there(f, x));
    }
    if (x->server != NULL) {
        struct meta_server *s = x->server;
        uint64_t id = group_replica_id(s->group);
        if (id >= members->next_replica_id || (own != NULL && own->replica_id == id)) {
            return NULL;
        }
        x->server = NULL;
        TRY(meta_server_end(f, s, true));
    }
    if (own == NULL || own->role != SHERD__V1__REPLICA_ROLE__REPLICA_LEARNER) {
        return NULL;
    }
    TRY(group_bootstrap(f, x->options.host, META_GROUP_ID, own->replica_id, NULL, 0));
    return open_if_there(f, x);
}

static void run(struct fiber *f, void *arg)
{
    struct meta_seat *x = arg;
    while (x->has_news && !fiber_is_cancelled(f)) {
        struct arena *a = arena_create(0);
        x->has_news = false;
        fiber_mask(f);
        struct status *st = follow(f, x, a);
        fiber_unmask(f);
        arena_destroy(a);
        if (st != NULL) {
            LOGW("metadata", "this node's replica of the metadata group: %s", st->message);
            status_free(st);
            x->has_news = !status_consume(fiber_sleep(f, ms_to_ns(RETRY_MS)));
        }
    }
    x->fiber = NULL;
    cond_broadcast(&x->idle);
}

static void changed(struct meta_listener *l, struct slice key, struct slice value, bool deleted)
{
    (void)key;
    (void)value;
    (void)deleted;
    struct meta_seat *x = CONTAINER_OF(l, struct meta_seat, listener);
    x->has_news = true;
    if (x->fiber == NULL) {
        x->fiber = fiber_spawn(rpc_node_loop(x->options.rpc), FIBER_STACK_LARGE, run, x);
    }
}

struct status *meta_seat_open(struct fiber *f, const struct meta_server_options *options,
                              struct meta_seat **out)
{
    struct meta_seat *x = MEM_NEW(struct meta_seat);
    x->options = *options;
    cond_init(&x->idle);
    struct status *st = open_if_there(f, x);
    if (st != NULL) {
        mem_free(x);
        return st;
    }
    *out = x;
    return NULL;
}

void meta_seat_follow(struct meta_seat *x, struct meta_client *c)
{
    x->client = c;
    if (x->server != NULL) {
        x->server->client = c;
        meta_oracle_share(x->server, c);
    }
    x->listener = (struct meta_listener){.prefix = slice_str(META_KEY_MEMBERS), .changed = changed};
    meta_listen(c, &x->listener);
}

static void report_members(struct group *g, Sherd__V1__ReplicaStatus *x)
{
    struct group_replica members[GROUP_REPLICAS_MAX];
    size_t count = x->role == GROUP_LEADER_READY ? group_config(g, members, GROUP_REPLICAS_MAX) : 0;
    for (size_t i = 0; i < count && i < GROUP_REPLICAS_MAX; i++) {
        *(members[i].is_voter ? &x->voters : &x->learners) |= UINT64_C(1)
                                                              << (members[i].replica_id % 64);
    }
}

Sherd__V1__ReplicaStatus *meta_report_group(struct group *g, struct arena *a)
{
    Sherd__V1__ReplicaStatus *x = ARENA_NEW(a, Sherd__V1__ReplicaStatus);
    struct group_sum now, round;
    sherd__v1__replica_status__init(x);
    group_take_sums(g, &now, &round);
    x->shard_id = group_id(g);
    x->replica_id = group_replica_id(g);
    x->role = (uint32_t)group_role(g);
    x->term = group_term(g);
    x->applied = group_applied_index(g);
    x->last = group_last_index(g);
    x->lag = group_lag(g, false);
    x->behind = group_behind(g);
    report_members(g, x);
    x->snapshot_bytes = group_unfit_snapshot_bytes(g);
    x->stranded_bytes = group_stranded_bytes(g);
    x->is_stopped = group_is_stopped(g);
    x->checksum = now.checksum;
    x->checksum_index = now.index;
    x->round_checksum = round.index != 0 ? round.checksum : 0;
    x->round_index = round.index;
    return x;
}

Sherd__V1__ReplicaStatus *meta_seat_report(struct meta_seat *x, struct arena *a)
{
    return x->server != NULL ? meta_report_group(x->server->group, a) : NULL;
}

void meta_seat_close(struct fiber *f, struct meta_seat *x)
{
    if (x == NULL) {
        return;
    }
    if (x->client != NULL) {
        meta_unlisten(&x->listener);
    }
    fiber_mask(f);
    while (x->fiber != NULL) {
        fiber_cancel(x->fiber);
        status_consume(cond_wait(f, &x->idle));
    }
    fiber_unmask(f);
    if (x->server != NULL && meta_server_is_leader(x->server)) { /* or all wait for an election */
        uint64_t outer =
            fiber_set_deadline(f, loop_now_ns(x->server->loop) + ms_to_ns(HAND_OVER_MS));
        status_consume(group_transfer(f, x->server->group, 0));
        fiber_set_deadline(f, outer);
    }
    meta_server_stop(f, x->server);
    mem_free(x);
}
