/* See map_sync.h. */
#include "map_sync.h"

#include "base/log.h"
#include "base/scoped.h"
#include "loops_impl.h"
#include "merge.h"
#include "metadata/replica_check.h"
#include "metadata/rescue.h"
#include "storage/checksum.h"
#include "storage/quarantine.h"

#include <inttypes.h>

enum { STEPS_MAX = 64 }; /* replicas that are made, and removed, between two looks at the map */
enum { STRAY_STEP_MS = 10000, STRAY_PAUSE_MS = 500 };

struct unsettled_shard {
    UT_hash_handle hh;
    uint64_t shard_id;
};

struct map_work { /* what the map asks for: found in one turn, done on the fiber */
    struct {
        uint64_t shard_id, replica_id;
    } create[STEPS_MAX];
    size_t create_count;
    uint64_t destroy[STEPS_MAX];
    size_t destroy_count;
    bool destroys_empty; /* an empty replica whose shard is not in the map */
};

void map_sync_note(struct shard_server *s, uint64_t shard_id)
{
    struct unsettled_shard *u = NULL;
    HASH_FIND(hh, s->unsettled, &shard_id, sizeof(shard_id), u);
    if (u == NULL && !s->is_stopping) {
        u = MEM_NEW(struct unsettled_shard);
        u->shard_id = shard_id;
        HASH_ADD(hh, s->unsettled, shard_id, sizeof(u->shard_id), u);
    }
}

static void settle(struct shard_server *s, struct unsettled_shard *u)
{
    HASH_DEL(s->unsettled, u);
    mem_free(u);
}

/* ---- deciding ---- */

/* The id of the replica that the map has on this node, or 0. */
static uint64_t named_replica(const struct shard_server *s, const struct shard_info *info)
{
    for (size_t i = 0; i < info->replica_count; i++) {
        if (info->replicas[i].node_id == s->o.node_id) {
            return info->replicas[i].replica_id;
        }
    }
    return 0;
}

/* The next three return true if the shard is settled. */
static bool look_at_missing(struct shard_server *s, const struct shard_info *info,
                            struct map_work *m)
{
    uint64_t named = named_replica(s, info);
    unsigned home = group_home(s->o.host, info->shard_id);
    if (named != 0 && home == GROUP_NO_HOME) {
        server_tell_first(s, info->shard_id);
    }
    if (s->index != (home != GROUP_NO_HOME ? home : 0)) {
        return true; /* Another loop sees to it. */
    }
    if (named != 0 && m->create_count < STEPS_MAX && s->destroying + s->forcing == 0 &&
        !server_holds(s, info->shard_id, info->start, info->end) &&
        !split_is_pending(s, info->shard_id)) {
        /* A new replica enters the map as a learner. A voter that is not here comes from a split:
         * from the left half's entry while that is under way (an empty replica would be in its
         * way), but from the leader when the left half has got over the split by a snapshot. */
        m->create[m->create_count].shard_id = info->shard_id;
        m->create[m->create_count++].replica_id = named;
    }
    return named == 0;
}

static bool look_at_replica(struct replica *r, const struct shard_info *info, struct map_work *m)
{
    if (info == NULL) {
        if (m->destroy_count < STEPS_MAX && merge_is_over(r)) {
            m->destroy[m->destroy_count++] = r->shard_id;
            m->destroys_empty |= r->state->epoch == 0;
        }
        return false;
    }
    quarantine_consider(r);
    if (r->state->epoch == 0 &&
        !r->is_expected) { /* It was made before a restart or on another loop. */
        replica_expect(r, info->start, info->end);
    }
    if (named_replica(r->server, info) == group_replica_id(r->group)) {
        r->named_epoch = info->epoch > r->named_epoch ? info->epoch : r->named_epoch;
        return true;
    }
    if (info->epoch > r->named_epoch && m->destroy_count < STEPS_MAX) {
        m->destroy[m->destroy_count++] = r->shard_id;
        m->destroys_empty |= replica_lacks_range(r);
    }
    return false;
}

static bool look_at_shard(struct shard_server *s, uint64_t shard_id, struct map_work *m)
{
    const struct shard_info *info = shard_map_by_id(s->o.meta, shard_id);
    struct replica *r = server_replica(s, shard_id);
    if (r == NULL) {
        return info == NULL || look_at_missing(s, info, m);
    }
    return r->group != NULL && look_at_replica(r, info, m);
}

static void find_work(struct shard_server *s, struct map_work *m)
{
    for (const struct replica *r = s->replicas; s->may_have_strays && r != NULL; r = r->hh.next) {
        if (shard_map_by_id(s->o.meta, r->shard_id) == NULL) {
            map_sync_note(s, r->shard_id);
        }
    }
    s->may_have_strays = false;
    for (struct unsettled_shard *u = s->unsettled, *next = NULL; u != NULL; u = next) {
        next = u->hh.next;
        if (look_at_shard(s, u->shard_id, m)) {
            settle(s, u);
        }
    }
}

/* ---- making and removing ---- */

static void destroy_replica(struct fiber *f, struct shard_server *s, uint64_t shard_id)
{
    struct replica *r = server_replica(s, shard_id);
    /* The rows of a right half that is not made yet would stay behind with no owner. Another round
     * follows when the halves are made. */
    if (r == NULL || r->is_splitting) {
        return;
    }
    LOGI("shard", "shard %" PRIu64 " is not on this node any more", shard_id);
    struct status *st = replica_close(f, r, true);
    if (st != NULL) {
        LOGW("shard", "removing shard %" PRIu64 ": %s", shard_id, st->message);
        status_free(st);
    }
}

static void create_replica(struct fiber *f, struct shard_server *s, uint64_t shard_id,
                           uint64_t replica_id)
{
    SCOPED_ARENA(a);
    const struct shard_info *info = shard_map_by_id(s->o.meta, shard_id);
    if (info == NULL || named_replica(s, info) != replica_id) {
        return; /* The map has changed meanwhile, and there will be another round. */
    }
    struct new_replica x = {.shard_id = shard_id,
                            .replica_id = replica_id,
                            .start = arena_copy(a, info->start),
                            .end = arena_copy(a, info->end)};
    struct status *st = server_create_replica(f, s, &x);
    struct unsettled_shard *u = NULL;
    HASH_FIND(hh, s->unsettled, &shard_id, sizeof(shard_id), u);
    if (st == NULL) {
        s->sync_again = true; /* more may be waiting than one round takes */
    } else if (st->code == STATUS_CONFLICT && u != NULL) { /* It waits behind the others. */
        settle(s, u);
        map_sync_note(s, shard_id);
    } else if (st->code != STATUS_ALREADY_EXISTS && !s->loops->is_halted && !s->is_stopping) {
        LOGW("shard", "making a replica of shard %" PRIu64 ": %s", shard_id, st->message);
    }
    status_free(st);
}

/* An empty replica has no epoch that would show that this copy of the map is behind. */
static bool is_map_current(struct fiber *f, struct shard_server *s)
{
    uint64_t revision = meta_revision(s->o.meta);
    return !status_consume(meta_refresh(f, s->o.meta)) && meta_revision(s->o.meta) == revision;
}

static void sync_map(struct fiber *f, struct shard_server *s, void *arg)
{
    (void)arg;
    /* The end of a rescue changes the map, which starts this again. */
    while (s->sync_again && !s->is_stopping && !rescue_is_pending(s->o.meta)) {
        s->sync_again = false;
        struct map_work m = {0};
        find_work(s, &m);
        if (m.destroys_empty) {
            if (!is_map_current(f, s)) {
                m.destroy_count = 0;
                s->sync_again = true;
            }
            if (rescue_is_pending(s->o.meta)) {
                break;
            }
            struct map_work now = {0}; /* during that wait, other replicas may have taken keys */
            find_work(s, &now);
            memcpy(m.create, now.create, sizeof(m.create));
            m.create_count = now.create_count;
            s->sync_again |= now.destroy_count > m.destroy_count;
        }
        for (size_t i = 0; i < m.destroy_count; i++) {
            destroy_replica(f, s, m.destroy[i]);
        }
        for (size_t i = 0; i < m.create_count; i++) {
            create_replica(f, s, m.create[i].shard_id, m.create[i].replica_id);
        }
    }
    s->is_syncing = false;
}

void server_sync_map(struct shard_server *s)
{
    server_tell_first(s, 0);
    s->sync_again = true;
    if (!s->is_syncing && s->is_listening && !s->is_stopping &&
        (s->unsettled != NULL || s->may_have_strays)) {
        s->is_syncing = true;
        server_spawn(s, sync_map, NULL);
    }
}

void map_sync_check(struct replica *r)
{
    if (shard_map_by_id(r->server->o.meta, r->shard_id) == NULL) {
        map_sync_note(r->server, r->shard_id);
        server_sync_map(r->server);
    }
}

/* ---- a replica that has lost its range, and is not in the map ---- */

static bool find_split(void *ctx, struct slice key, struct slice value, uint64_t mod_revision)
{
    (void)key;
    (void)mod_revision;
    uint64_t *shard_id = ctx;
    SCOPED_ARENA(a);
    Sherd__V1__JobDesc *job = NULL;
    if (status_consume(pb_unpack(&sherd__v1__job_desc__descriptor, a, value, (void **)&job)) ||
        (job->right != NULL && job->right->shard_id == *shard_id)) {
        *shard_id = 0;
    }
    return *shard_id != 0;
}

/* The shard may be the new half of a split. Otherwise it was merged, into any of the other replicas,
 * and that one must have grown durably first (invariant 3 of merge.c). */
static struct status *confirm_stray(struct fiber *f, struct shard_server *s, uint64_t shard_id)
{
    TRY(meta_refresh(f, s->o.meta));
    uint64_t unless_split = shard_id;
    meta_scan(s->o.meta, slice_str("job/"), find_split, &unless_split);
    if (unless_split == 0 || shard_map_by_id(s->o.meta, shard_id) != NULL) {
        return status_new(CONFLICT, "the shard exists");
    }
    SCOPED_BUF(ids);
    for (const struct replica *r = s->replicas; r != NULL; r = r->hh.next) {
        buf_put_u64(&ids, r->shard_id);
    }
    for (size_t at = 0; at < ids.len; at += sizeof(uint64_t)) {
        struct replica *r = server_replica(s, get_u64(ids.data + at));
        if (r != NULL && !r->fsm.lacks_state && r->state->epoch != 0 && r->state->ends_into == 0) {
            replica_enter(r);
            fiber_set_deadline(f, loop_now_ns(s->loop) + ms_to_ns(STRAY_STEP_MS));
            struct status *st = r->group != NULL ? merge_seal(f, r) : rpc_not_leader(0);
            replica_leave(r);
            TRY(st);
        }
    }
    return NULL;
}

static void ask_about_stray(struct fiber *f, struct shard_server *s, void *arg)
{
    struct replica *r = arg;
    fiber_set_deadline(f, loop_now_ns(s->loop) + ms_to_ns(STRAY_STEP_MS));
    bool is_stray = !status_consume(confirm_stray(f, s, r->shard_id));
    fiber_set_deadline(f, 0);
    if (!is_stray && !r->is_closing) {
        status_free(fiber_sleep(f, ms_to_ns(STRAY_PAUSE_MS)));
    }
    r->stray = is_stray ? STRAY_SURE : STRAY_UNKNOWN;
    map_sync_check(r);
    replica_leave(r);
}

void map_sync_check_stray(struct replica *r)
{
    struct shard_server *s = r->server;
    if (replica_lacks_range(r) && r->stray == STRAY_UNKNOWN && s->is_listening && !s->is_stopping &&
        !r->is_closing && shard_map_by_id(s->o.meta, r->shard_id) == NULL) {
        r->stray = STRAY_ASKING;
        replica_enter(r);
        server_spawn(s, ask_about_stray, r);
    }
}

/* ---- listening ---- */

static void map_changed(struct meta_listener *l, struct slice key, struct slice value, bool deleted)
{
    (void)key;
    struct shard_server *s = CONTAINER_OF(l, struct shard_server, listener);
    SCOPED_ARENA(a);
    Sherd__V1__ShardDesc *d = NULL;
    /* The shard map reports a damaged descriptor, and leaves it out. */
    if (deleted ||
        status_consume(pb_unpack(&sherd__v1__shard_desc__descriptor, a, value, (void **)&d))) {
        s->may_have_strays = true;
    } else {
        bool is_ours = server_replica(s, d->shard_id) != NULL;
        for (size_t i = 0; i < d->n_replicas; i++) {
            is_ours |= d->replicas[i]->node_id == s->o.node_id;
        }
        if (is_ours) {
            map_sync_note(s, d->shard_id);
        }
    }
    server_sync_map(s);
}

static void divergence_changed(struct meta_listener *l, struct slice key, struct slice value,
                               bool deleted)
{
    (void)value;
    struct shard_server *s = CONTAINER_OF(l, struct shard_server, diverged_listener);
    size_t id_at = strlen(META_PREFIX_DIVERGED);
    struct replica *r = key.len >= id_at + 8 ? server_replica(s, get_u64(key.data + id_at)) : NULL;
    if (r != NULL && !deleted) {
        checksum_check_again(r); /* a diverged leader may have filled one that was not compared */
        map_sync_note(s, r->shard_id);
    }
    server_sync_map(s);
}

static bool note_if_named(void *ctx, const struct shard_info *info)
{
    if (named_replica(ctx, info) != 0) {
        map_sync_note(ctx, info->shard_id);
    }
    return true;
}

void map_sync_start(struct shard_server *s)
{
    s->listener.prefix = slice_str("shard/");
    s->listener.changed = map_changed;
    meta_listen(s->o.meta, &s->listener);
    s->diverged_listener.prefix = slice_str(META_PREFIX_DIVERGED);
    s->diverged_listener.changed = divergence_changed;
    meta_listen(s->o.meta, &s->diverged_listener);
    s->is_listening = true;
    shard_map_scan(s->o.meta, slice_make(NULL, 0), slice_make(NULL, 0), note_if_named, s);
    server_sync_map(s);
}

void map_sync_stop(struct shard_server *s)
{
    if (s->is_listening) {
        meta_unlisten(&s->listener);
        meta_unlisten(&s->diverged_listener);
    }
    while (s->unsettled != NULL) {
        settle(s, s->unsettled);
    }
}
