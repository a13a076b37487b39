/*
 * One replica: the state machine of its group, and the part of the term while it leads. The group
 * tells what has happened; whoever must wait does so on a fiber of its own.
 */
#include "base/buggify.h"
#include "base/check.h"
#include "base/log.h"
#include "base/scoped.h"
#include "base/store/holes.h"
#include "loops_impl.h"
#include "migrations/staged_commits.h"
#include "participant/kept.h"
#include "placement/drain.h"
#include "placement/map_sync.h"
#include "placement/merge.h"
#include "placement/report.h"
#include "placement/split_origin.h"
#include "read/ahead.h"
#include "read/leases.h"
#include "replication/damage.h"
#include "replication/homes.h"
#include "replication/pace.h"
#include "replication/space.h"
#include "storage/checksum.h"
#include "storage/patch.h"
#include "storage/quarantine.h"

#define OPEN_WAVE 128u /* groups whose logs are read, and written, in one job of the log writer */

static struct replica *replica_of(struct group_fsm *fsm)
{
    return CONTAINER_OF(fsm, struct replica, fsm);
}

/* ---- what a part needs ---- */

static struct status *env_propose(void *ctx, struct slice data, struct group_proposal *p)
{
    struct replica *r = ctx;
    bool has_ended = r->ending == ENDING_LOGS || r->state->ends_into != 0;
    return r->group == NULL || has_ended ? rpc_not_leader(0) : group_propose(r->group, data, p);
}

static bool env_lease_valid(void *ctx)
{
    struct replica *r = ctx;
    return r->group != NULL && group_lease_valid(r->group);
}

static struct status *env_confirm(struct fiber *f, void *ctx)
{
    struct replica *r = ctx;
    return r->group == NULL ? rpc_not_leader(0) : group_read_barrier(f, r->group);
}

static struct status *env_timestamp(struct fiber *f, void *ctx, uint64_t *out)
{
    struct replica *r = ctx;
    return meta_timestamp(f, r->server->o.meta, out);
}

struct status *replica_not_leader(const struct replica *r)
{
    return rpc_not_leader(r->group != NULL ? group_leader_node(r->group) : 0);
}

static struct status *env_not_leader(void *ctx)
{
    return replica_not_leader(ctx);
}

static void env_orphan(void *ctx, struct work *w)
{
    recovery_orphan(ctx, w);
}

static void env_idle(void *ctx, struct work *w)
{
    recovery_idle(ctx, w);
}

static void env_waiting(void *ctx)
{
    struct replica *r = ctx;
    waits_begun(r->server);
}

static struct status *env_pace(struct fiber *f, void *ctx)
{
    struct replica *r = ctx;
    return r->group == NULL ? rpc_not_leader(0) : group_pace(f, r->group);
}

static struct status *env_check_space(void *ctx, bool adds_rows, uint64_t stored_bytes)
{
    const struct replica *r = ctx;
    return r->group != NULL ? group_check_space(r->group, adds_rows, stored_bytes) : NULL;
}

static void env_tidy(void *ctx)
{
    undo_start(ctx);
}

/* ---- the state machine ---- */

/* The entry that is being applied writes all records of the new group, so a hole over them hides nothing. */
static struct status *clear_for_right(struct replica *r, uint64_t group_id)
{
    uint8_t start[1 + sizeof(group_id)] = {'g'};
    uint8_t end[sizeof(start)] = {'g'};
    set_u64(start + 1, group_id);
    set_u64(end + 1, group_id + 1);
    struct store *store = r->state->store;
    if (!store_has_hole(store, slice_make(start, sizeof(start)), slice_make(end, sizeof(end))) ||
        group_home(r->server->o.host, group_id) != GROUP_NO_HOME) {
        return NULL;
    }
    struct store_batch *none = store_batch_create(store);
    struct status *st =
        store_patch(store, slice_make(start, sizeof(start)), slice_make(end, sizeof(end)), none);
    store_batch_destroy(none);
    return st;
}

static void take_right(void *ctx, uint64_t group_id, struct slice desc)
{
    struct replica *r = ctx;
    struct right_half *h = MEM_NEW(struct right_half);
    h->group_id = group_id;
    buf_put_slice(&h->desc, desc);
    list_push_back(&r->rights, &h->link);
}

/* Other replicas may have waited for its keys, or for it to take theirs. */
static void range_changed(struct replica *r)
{
    r->fsm.withholds_state = r->state->ends_into != 0 || r->is_diverged;
    r->bytes_at_ns = 0;
    shard_load_deinit(&r->load); /* its samples are of the former range */
    server_sync_map(r->server);
}

static void fsm_apply(struct group_fsm *fsm, const struct group_entry *entries, size_t count,
                      struct store_batch *batch)
{
    struct replica *r = replica_of(fsm);
    uint64_t epoch = r->state->epoch;
    shard_load_applying(r);
    for (size_t i = 0; i < count && fsm->failed == NULL; i++) {
        const struct list *last_right = r->rights.prev;
        if (entries[i].data.len != 0) {
            fsm->failed =
                state_apply(r->state, entries[i].index, entries[i].data, batch, take_right, r);
        }
        if (r->rights.prev != last_right) {
            split_origin_put(r->state, r->server->o.node_id, batch);
        }
        if (r->rights.prev != last_right && fsm->failed == NULL) {
            fsm->failed =
                clear_for_right(r, LIST_ITEM(r->rights.prev, struct right_half, link)->group_id);
        }
        if (fsm->failed == NULL) {
            fsm->failed = checksum_after_entry(r, &entries[i], batch);
        }
    }
    if (r->patching.recorded != NULL) {
        patch_record(r, batch);
    }
    if (r->state->epoch != epoch) {
        range_changed(r);
    }
}

static void fsm_applied(struct group_fsm *fsm, const struct group_entry *entries, size_t count)
{
    (void)entries;
    (void)count;
    struct replica *r = replica_of(fsm);
    shard_load_applied(r);
    cond_broadcast(&r->applied);
    sweep_consider(r);
    scout_consider(r);
    if (r->state->is_split_announced) {
        split_announced(r);
    }
    if (!list_is_empty(&r->rights)) {
        split_applied(r);
    }
}

/* L1: `low` from the oracle, asked for after the locks are back. */
struct low_task {
    struct replica *replica;
    struct part *part;
};

static void fetch_low(struct fiber *f, struct shard_server *s, void *arg)
{
    struct low_task *t = arg;
    uint64_t pause_ms = 5;
    while (!t->part->is_dead && !s->is_stopping) {
        uint64_t low = 0;
        struct status *st = staged_commits_finish(f, t->part);
        if (st == NULL) {
            st = rescue_check(f, t->replica);
        }
        if (st == NULL && t->part->state->ends_into == 0) { /* Or the left shard will need it. */
            st = kept_consume_record(f, t->part);
        }
        if (st == NULL) {
            st = meta_timestamp(f, s->o.meta, &low);
        }
        if (st == NULL && low < t->part->state->newest_commit && !bug_on(BUG_RESCUE_NO_JUMP) &&
            !bug_on(BUG_TSO_BACKWARD)) {
            /* After a rescue. The next heartbeat moves the timestamps. */
            st = status_new(UNAVAILABLE, "the oracle has not passed this shard's commits yet");
        }
        if (st == NULL) {
            part_serve(t->part, low);
            break;
        }
        status_free(st);
        if (status_consume(fiber_sleep(f, ms_to_ns(pause_ms)))) {
            break;
        }
        pause_ms = pause_ms < 200 ? pause_ms * 2 : pause_ms;
    }
    part_unref(t->part);
    replica_leave(t->replica);
    mem_free(t);
}

void replica_end_part(struct replica *r)
{
    struct part *p = r->part;
    if (p != NULL) {
        r->part = NULL;
        part_end(p);
        leases_end_term(r);
        part_unref(p);
    }
}

void replica_stop_serving(struct replica *r)
{
    r->is_diverged = true;
    r->fsm.withholds_state = true;
    replica_end_part(r);
}

static void fsm_role_changed(struct group_fsm *fsm, enum group_role role, uint64_t term);

/* A hole may close by itself, and then nothing tells the replica. */
static void resume_leading(struct fiber *f, struct shard_server *s, void *arg)
{
    (void)s;
    enum { PAUSE_MS = 50 };
    struct replica *r = arg;
    if (!status_consume(fiber_sleep(f, ms_to_ns(PAUSE_MS))) && r->patching.is_leading_due &&
        !r->is_closing && r->group != NULL) {
        fsm_role_changed(&r->fsm, group_role(r->group), group_term(r->group));
    }
    replica_leave(r);
}

static void fsm_role_changed(struct group_fsm *fsm, enum group_role role, uint64_t term)
{
    struct replica *r = replica_of(fsm);
    if (r->part != NULL && (role != GROUP_LEADER_READY || r->part->term != term)) {
        replica_end_part(r);
    }
    r->patching.is_leading_due = false;
    if (role != GROUP_LEADER_READY || r->part != NULL || r->is_closing || r->is_diverged ||
        r->server->is_stopping) {
        return;
    }
    if (drain_is_due(r)) {
        drain_consider(r);
        return;
    }
    leases_begin_term(r);
    struct status *st = part_begin(&r->env, r->state, term, &r->part);
    if (store_is_hole_error(st)) {
        status_free(st);
        r->patching.is_leading_due = true;
        replica_enter(r);
        server_spawn(r->server, resume_leading, r);
        return;
    }
    if (st != NULL) {
        fatal("shard %llu cannot be led: %s", (unsigned long long)r->shard_id, st->message);
    }
    if (r->part->prepared_count > 0) { /* Reads under a lease may have packed undecided versions. */
        follower_deinit(r);
        segment_map_clear(&r->state->segments);
    }
    r->part->kept.previous_term = group_previous_term(r->group);
    LOGI("shard", "this node is the leader of shard %llu in term %llu, %u prepared",
         (unsigned long long)r->shard_id, (unsigned long long)term, r->part->prepared_count);
    struct low_task *t = MEM_NEW(struct low_task);
    t->replica = r;
    t->part = part_ref(r->part);
    replica_enter(r);
    server_spawn(r->server, fetch_low, t);
}

static struct status *load_state(struct replica *r)
{
    struct status *st = state_reload(r->state);
    st = st != NULL ? st : split_origin_check(r->state, r->server->o.node_id);
    return group_fsm_excuse_hole(&r->fsm, st);
}

static void fsm_damaged(struct group_fsm *fsm)
{
    struct replica *r = replica_of(fsm);
    if (fsm->lacks_state) {
        cond_broadcast(&r->applied); /* Those who wait for an entry must give up. */
        map_sync_check_stray(r);
    } else {
        patch_consider(r);
    }
}

static void fsm_reloaded(struct group_fsm *fsm)
{
    struct replica *r = replica_of(fsm);
    checksum_forget(r);
    struct status *st = load_state(r);
    if (st != NULL) {
        fatal("shard %llu after a snapshot: %s", (unsigned long long)r->shard_id, st->message);
    }
    cond_broadcast(&r->applied);
    range_changed(r); /* it may have got over a split: the right half is not here then */
}

static void fsm_woke(struct group_fsm *fsm)
{
    report_touch(replica_of(fsm));
}

static size_t fsm_ranges(struct group_fsm *fsm, struct key_range *out, size_t max)
{
    return state_ranges(replica_of(fsm)->state, out, max);
}

static size_t fsm_own_keys(struct group_fsm *fsm, struct key_range *out, size_t max)
{
    ASSERT(max > 0);
    state_ranges(replica_of(fsm)->state, out, 1);
    return 1;
}

/* ---- life ---- */

void replica_enter(struct replica *r)
{
    r->users++;
    report_touch(r);
}

void replica_leave(struct replica *r)
{
    if ((--r->users == 0 && r->is_closing) || r->ending != ENDING_NONE) {
        cond_broadcast(&r->server->quiet);
    }
}

static void replica_free(struct replica *r)
{
    report_forget(r);
    while (!list_is_empty(&r->rights)) {
        struct right_half *h = LIST_ITEM(list_pop_front(&r->rights), struct right_half, link);
        buf_deinit(&h->desc);
        mem_free(h);
    }
    buf_deinit(&r->expected_start);
    buf_deinit(&r->expected_end);
    follower_deinit(r);
    leases_free_grants(r);
    leases_free_held(r);
    shard_load_deinit(&r->load);
    ahead_end_paused(r->server->ahead);
    state_free(r->state);
    mem_free(r);
}

/* The caller holds s->opening. */
static struct status *open_locked(struct fiber *f, struct shard_server *s, uint64_t shard_id,
                                  struct replica **out)
{
    if (server_replica(s, shard_id) != NULL) {
        return status_new(ALREADY_EXISTS, "shard %llu is open", (unsigned long long)shard_id);
    }
    unsigned home = bug_on(BUG_LOOPS_OPEN_TWICE) ? s->index : group_home(s->o.host, shard_id);
    if ((home != s->index && home != GROUP_NO_HOME) || local_move_forbids_open(s, shard_id)) {
        return status_new(ALREADY_EXISTS, "shard %llu is on another loop, or on its way there",
                          (unsigned long long)shard_id);
    }
    if (s->is_stopping) {
        return status_new(UNAVAILABLE, "the node stops");
    }
    struct replica *r = MEM_NEW(struct replica);
    r->server = s;
    r->shard_id = shard_id;
    list_head_init(&r->rights);
    list_head_init(&r->report_link);
    cond_init(&r->applied);
    cond_init(&r->grants.revoked);
    cond_init(&r->held.changed);
    follower_init(r);
    r->fsm = (struct group_fsm){.apply = fsm_apply,
                                .applied = fsm_applied,
                                .role_changed = fsm_role_changed,
                                .reloaded = fsm_reloaded,
                                .woke = fsm_woke,
                                .damaged = fsm_damaged,
                                .ranges = fsm_ranges};
    r->env = (struct part_env){.loop = s->loop,
                               .ahead = s->ahead,
                               .cache = s->cache,
                               .meta = s->o.meta,
                               .propose = env_propose,
                               .lease_valid = env_lease_valid,
                               .confirm = env_confirm,
                               .timestamp = env_timestamp,
                               .not_leader = env_not_leader,
                               .orphan = env_orphan,
                               .idle = env_idle,
                               .waiting = env_waiting,
                               .ask_holder = recovery_ask_holder,
                               .pace = env_pace,
                               .check_space = env_check_space,
                               .tidy = env_tidy,
                               .holders = &leases_holders,
                               .ctx = r,
                               .undo_queue = &s->undo_queue,
                               .piece_bytes = s->o.piece_bytes,
                               .turn_rows = s->o.turn_rows,
                               .shard_id = shard_id,
                               .gauges = &s->gauges,
                               .workspace_max = s->o.workspace_max_bytes,
                               .locks_max = s->o.locks_max};
    r->state = state_create(s->o.state, shard_id);
    struct status *st = load_state(r);
    if (st == NULL) {
        r->named_epoch = r->state->epoch;
        r->fsm.withholds_state = r->state->ends_into != 0;
        HASH_ADD(hh, s->replicas, shard_id, sizeof(r->shard_id), r);
        st = group_open(f, s->o.host, shard_id, &r->fsm, &r->group);
        if (st != NULL) {
            HASH_DEL(s->replicas, r);
            r->is_closing = true;
            replica_end_part(r);
        }
    }
    if (st != NULL) {
        replica_free(r);
        return status_wrap(st, "shard %llu", (unsigned long long)shard_id);
    }
    metric_add(s->m_replicas, 1);
    report_touch(r);
    map_sync_note(s, shard_id);
    quarantine_resume(r);
    if (out != NULL) {
        *out = r;
    }
    return NULL;
}

struct status *replica_open(struct fiber *f, struct shard_server *s, uint64_t shard_id,
                            struct replica **out)
{
    TRY(fmutex_lock(f, &s->opening));
    struct status *st = open_locked(f, s, shard_id, out);
    fmutex_unlock(&s->opening);
    return st;
}

struct open_wave {
    const uint64_t *shard_ids;
    size_t next, count;
    size_t fibers;
    struct status *st; /* the first failure */
};

static void open_some(struct fiber *f, struct shard_server *s, void *arg)
{
    struct open_wave *w = arg;
    while (w->st == NULL && w->next < w->count) {
        struct status *st = open_locked(f, s, w->shard_ids[w->next++], NULL);
        if (w->st == NULL && !status_is(st, STATUS_NOT_FOUND)) {
            w->st = st;
        } else {
            status_free(st);
        }
    }
    w->fibers--;
}

struct status *replica_open_all(struct fiber *f, struct shard_server *s, const uint64_t *shard_ids,
                                size_t count)
{
    struct open_wave w = {.shard_ids = shard_ids, .count = count};
    TRY(fmutex_lock(f, &s->opening));
    for (; w.fibers < count && w.fibers < OPEN_WAVE; w.fibers++) {
        server_spawn(s, open_some, &w);
    }
    fiber_mask(f);
    while (w.fibers > 0) {
        status_consume(cond_wait(f, &s->quiet));
    }
    fiber_unmask(f);
    fmutex_unlock(&s->opening);
    return w.st;
}

void replica_expect(struct replica *r, struct slice start, struct slice end)
{
    r->is_expected = true;
    buf_clear(&r->expected_start);
    buf_put_slice(&r->expected_start, start);
    buf_clear(&r->expected_end);
    buf_put_slice(&r->expected_end, end);
}

/* Its rows are another replica's, or will be. Without a descriptor it has none, also when a crash
 * interrupts its removal. */
static struct status *give_up_rows(struct fiber *f, struct replica *r)
{
    struct shard_state *state = r->state;
    if (state->epoch == 0 ||
        (state->ends_into == 0 &&
         !server_holds(r->server, r->shard_id, buf_slice(&state->start), buf_slice(&state->end)))) {
        return NULL;
    }
    SCOPED_BUF(key);
    struct store_batch *batch = store_batch_create(state->store);
    state_key(&key, r->shard_id, 'D');
    store_batch_delete(batch, buf_slice(&key));
    struct status *st = server_flush(f, r->server, batch);
    store_batch_destroy(batch);
    r->fsm.ranges = fsm_own_keys;
    return st;
}

struct status *replica_close(struct fiber *f, struct replica *r, bool destroy)
{
    struct shard_server *s = r->server;
    if (r->is_closing) {
        return NULL;
    }
    r->is_closing = true;
    checksum_forget(r);
    s->destroying += destroy;
    HASH_DEL(s->replicas, r);
    report_forget(r);
    map_sync_note(s, r->shard_id);
    replica_end_part(r);
    cond_broadcast(&r->applied);
    cond_broadcast(&r->closed.answered);
    cond_broadcast(&r->held.changed);
    fiber_mask(f);
    while (r->users != 0) {
        status_consume(cond_wait(f, &s->quiet));
    }
    struct status *st = destroy ? give_up_rows(f, r) : NULL;
    if (destroy && st == NULL) {
        st = group_destroy_replica(f, r->group);
    } else {
        group_close(f, r->group);
    }
    fiber_unmask(f);
    if (destroy) {
        s->destroying--;
        cond_broadcast(&s->quiet);
        server_sync_map(s);
    }
    metric_add(s->m_replicas, -1);
    replica_free(r);
    return st;
}
