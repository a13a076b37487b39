/*
 * The life of a replica and what follows every call of the library. States: group_impl.h.
 *
 * group_open():  LOG_LOAD -> finish an interrupted install -> raise the term of a sole voter (rule
 * 18) -> raft_start(). A re-load (rules 9 and 19) is the same without a fiber: freeze, drain,
 * raft_close(), LOG_LOAD, raft_start().
 *
 * Checksum: XXH3 over the running checksum, the index and the data of each applied entry. A
 * checkpoint stores it with its index, so it survives the log.
 */
#include "damage.h"
#include "directory.h"
#include "replication/damage.h"
#include "replication/pace.h"
#include "rules.h"
#include "siblings.h"

#include "base/buggify.h"
#include "base/log.h"
#include "base/store/holes.h"
#include "base/store/inspect.h"

#include <stdio.h>
#include <xxhash.h>

#define LOG_REFS_FIRST 32

uint64_t raft_log_term(const struct raft *r, uint64_t index)
{
    const struct raft_log *l = &r->log;
    if (index != 0 && index == l->snapshot.last_index) {
        return l->snapshot.last_term;
    }
    if (index <= l->offset || index > raft_log_last(r)) {
        return 0;
    }
    return raft_log_entry(r, index)->term;
}

/* ---- applying ---- */

static void queue_entry(struct group *g, uint64_t index, const struct raft_buffer *buf)
{
    struct applied_entry *e;
    if (g->to_apply_count == g->to_apply_capacity) {
        g->to_apply_capacity = g->to_apply_capacity ? g->to_apply_capacity * 2 : 4;
        g->to_apply = mem_realloc(g->to_apply, g->to_apply_capacity * sizeof *g->to_apply);
    }
    e = &g->to_apply[g->to_apply_count++];
    e->index = index;
    e->term = raft_log_term(&g->raft, e->index);
    bool ok = entry_unwrap(slice_make(buf->base, buf->len), &e->data);
    ASSERT_MSG(ok, "an entry in the log is not what was checked");
    e->unpacked_len = entry_unpacked_len(buf->base);
}

static int fsm_apply(struct raft_fsm *fsm, const struct raft_buffer *buf, void **result)
{
    struct group *g = fsm->data;
    *result = NULL;
    if (g->raft.last_applied + 1 > g->kept_index) {
        queue_entry(g, g->raft.last_applied + 1, buf);
    }
    return 0;
}

static int fsm_snapshot(struct raft_fsm *fsm, struct raft_buffer *bufs[], unsigned *n_bufs)
{
    struct group *g = fsm->data;
    if (g->state != GROUP_RUNNING || !checkpoint_is_due(g)) {
        return RAFT_BUSY; /* asked again after the next entry */
    }
    g->raft.snapshot.trailing = checkpoint_trailing(g);
    *bufs = raft_malloc(sizeof **bufs);
    ASSERT(*bufs != NULL);
    (*bufs)[0].base = raft_calloc(1, 8);
    (*bufs)[0].len = 8;
    *n_bufs = 1;
    return 0;
}

static int fsm_restore(struct raft_fsm *fsm, struct raft_buffer *buf)
{
    (void)fsm; /* the state is in the store already */
    raft_free(buf->base);
    return 0;
}

static void apply_chunk(struct group *g, const struct applied_entry *from, size_t count)
{
    struct group_host *h = g->host;
    struct list done;
    uint8_t key[24];
    uint8_t value[8];
    size_t key_len;
    list_head_init(&done);
    for (size_t i = 0; i < count; i++) {
        struct group_entry *e = &h->entries[i];
        e->index = from[i].index;
        e->term = from[i].term;
        e->data = from[i].data;
        propose_match(g, e, &done);
        checkpoint_applying(g, e->index);
        g->checksum = XXH3_64bits_withSeed(e->data.data, e->data.len, g->checksum ^ e->index);
        if (g->round_index == 0 || __builtin_ctzll(e->index) >= __builtin_ctzll(g->round_index)) {
            g->round_index = e->index;
            g->round_checksum = g->checksum;
        }
    }
    if (bug_on(BUG_APPLY_OUT_OF_ORDER) && count > 1) {
        struct group_entry swap = h->entries[0];
        h->entries[0] = h->entries[1];
        h->entries[1] = swap;
    }
    if (g->fsm->lacks_state) {
        g->applied_index = from[count - 1].index;
        return;
    }
    store_batch_clear(h->batch);
    g->fsm->apply(g->fsm, h->entries, count, h->batch);
    struct status *st = g->fsm->failed;
    g->fsm->failed = NULL;
    if (store_is_hole_error(st)) {
        list_splice_back(&done, &g->inflight);
        list_splice_back(&g->inflight, &done);
        st = damage_excuse(g, st);
    }
    g->applied_index = from[count - 1].index;
    host_applied_key(key, &key_len, g->id);
    set_u64(value, g->applied_index);
    store_batch_put(h->batch, slice_make(key, key_len), slice_make(value, sizeof value));
    if (st == NULL) { /* also after a hole: the entries before it may have made the half of a split */
        st = store_write(h->opt.state, h->batch, false);
    }
    if (st != NULL) {
        host_fatal(h, status_wrap(st, "state of group %llu", (unsigned long long)g->id));
        g->state = GROUP_DAMAGED; /* a process ends there; a simulated one does nothing more */
        return;
    }
    if (g->fsm->applied != NULL) {
        g->fsm->applied(g->fsm, h->entries, count);
    }
    propose_complete(g, &done);
}

/* Applies entries of which the compressed ones make so many bytes. */
static void unpack_and_apply(struct group *g, struct applied_entry *from, size_t count,
                             size_t bytes)
{
    uint8_t *plain = bytes != 0 ? mem_alloc(bytes) : NULL, *at = plain;
    for (struct applied_entry *e = from; e < from + count; e++) {
        if (e->unpacked_len == 0) {
            continue;
        }
        if (!entry_unpack(e->data, at, e->unpacked_len)) {
            host_fatal(g->host,
                       status_new(CORRUPT, "raft log of group %llu: damaged entry %llu",
                                  (unsigned long long)g->id, (unsigned long long)e->index));
            g->state = GROUP_DAMAGED;
            break;
        }
        e->data = slice_make(at, e->unpacked_len);
        at += e->unpacked_len;
    }
    if (g->state != GROUP_DAMAGED) {
        apply_chunk(g, from, count);
    }
    mem_free(plain);
}

void group_apply_pending(struct group *g)
{
    size_t at = 0;
    while (at < g->to_apply_count && g->state != GROUP_DAMAGED) {
        size_t n = 0;
        size_t bytes = 0, unpacked = 0;
        while (at + n < g->to_apply_count && n < APPLY_CHUNK_ENTRIES && bytes < APPLY_CHUNK_BYTES) {
            const struct applied_entry *e = &g->to_apply[at + n++];
            bytes += e->unpacked_len != 0 ? e->unpacked_len : e->data.len;
            unpacked += e->unpacked_len;
        }
        unpack_and_apply(g, g->to_apply + at, n, unpacked);
        if (bytes >= g->host->large_bytes && g->state != GROUP_DAMAGED) {
            group_host_tell_pace(g->host);
        }
        at += n;
    }
    g->to_apply_count = 0;
    if (g->raft.last_applied > g->kept_index) {
        g->applied_index = g->raft.last_applied;
    }
}

/* The checksum has those entries already. */
void group_apply_again(struct group *g, uint64_t first, uint64_t last)
{
    uint64_t checksum = g->checksum, round_index = g->round_index,
             round_checksum = g->round_checksum;
    ASSERT(g->to_apply_count == 0);
    for (uint64_t index = first; index <= last; index++) {
        const struct raft_entry *e = raft_log_entry(&g->raft, index);
        if (e->type == RAFT_COMMAND) {
            queue_entry(g, index, &e->buf);
        }
    }
    group_apply_pending(g);
    g->applied_index = last;
    g->checksum = checksum;
    g->round_index = round_index;
    g->round_checksum = round_checksum;
}

/* ---- after every call of the library ---- */

bool group_fire_sends(struct group *g)
{
    if (g->send_count == 0) {
        return false;
    }
    for (size_t i = 0; i < g->send_count; i++) {
        struct send_callback s = g->sends[i];
        s.cb(s.request, 0);
    }
    g->send_count = 0;
    return true;
}

static void followers_reset(struct group *g)
{
    struct raft *r = &g->raft;
    if (r->state != RAFT_LEADER) {
        g->is_ready = false;
        return;
    }
    if (g->followers_term == r->current_term) {
        return;
    }
    g->followers_term = r->current_term;
    g->follower_count = 0;
    g->is_ready = false;
    g->barrier_term = 0;
    g->barrier_index = UINT64_MAX;
    lease_begin_term(g);
    metric_add(g->host->m_elections, 1);
}

/* A successful result that may be delivered now, or one that nobody wants any more (rule 2). */
static bool release_held_result(struct group *g)
{
    while (!list_is_empty(&g->held_results)) {
        struct held_result *hr = LIST_ITEM(g->held_results.next, struct held_result, link);
        bool is_current = g->raft.state == RAFT_LEADER && g->raft.current_term == hr->m.term;
        if (is_current && rule_hold_result(g, &hr->m)) {
            return false;
        }
        list_unlink(&hr->link);
        if (is_current) {
            deliver_append_result_now(g, hr->node_id, hr->from, &hr->m);
        }
        mem_free(hr);
        if (is_current) {
            return true;
        }
    }
    return false;
}

void group_report_role(struct group *g)
{
    enum group_role role = GROUP_FOLLOWER;
    uint64_t term = g->raft.current_term;
    if (g->raft.state == RAFT_LEADER) {
        role = g->is_ready && !g->fsm->lacks_state ? GROUP_LEADER_READY : GROUP_LEADER;
    } else if (g->raft.state == RAFT_CANDIDATE) {
        role = GROUP_CANDIDATE;
    }
    if (role == g->role && term == g->role_term) {
        return;
    }
    bool was_leader = g->role == GROUP_LEADER || g->role == GROUP_LEADER_READY;
    bool is_same_reign =
        (role == GROUP_LEADER || role == GROUP_LEADER_READY) && was_leader && term == g->role_term;
    LOGD("raft", "group %llu replica %llu: role %d term %llu", (unsigned long long)g->id,
         (unsigned long long)g->replica_id, (int)role, (unsigned long long)term);
    /* Term 2 is that of a group's first leader, and a handover disrupts its leader on purpose. */
    if (role == GROUP_CANDIDATE && term != g->role_term && term > 2 &&
        !g->raft.candidate_state.in_pre_vote && !g->raft.candidate_state.disrupt_leader) {
        LOGI("raft", "group %llu: this node hears no leader, and stands for election in term %llu",
             (unsigned long long)g->id, (unsigned long long)term);
    }
    g->role = role;
    g->role_term = term;
    if (g->fsm->role_changed != NULL) {
        g->fsm->role_changed(g->fsm, role, term);
    }
    if (was_leader && !is_same_reign) {
        propose_fail_all(g);
    }
    cond_broadcast(&g->changed);
}

static void report_configuration(struct group *g)
{
    const struct roster_at *at = roster_history_at(&g->history, g->applied_index);
    if (at == NULL || at->index == g->conf_reported) {
        return;
    }
    g->conf_reported = at->index;
    struct group_replica replicas[ROSTER_MEMBERS_MAX];
    for (unsigned i = 0; i < at->conf.count; i++) {
        const struct roster_member *m = &at->conf.members[i];
        replicas[i] = (struct group_replica){m->replica_id, m->node_id, m->role == RAFT_VOTER};
    }
    if (g->fsm->config_changed != NULL) {
        g->fsm->config_changed(g->fsm, replicas, at->conf.count);
    }
    cond_broadcast(&g->changed);
}

void group_after(struct group *g)
{
    bool again = true;
    while (again && g->state == GROUP_RUNNING) {
        again = false;
        if (rule_on(20)) {
            again |= group_fire_sends(g);
        }
        if (g->host->probe.after != NULL) {
            g->host->probe.after(g->host->probe.ctx, g);
        }
        if (g->raft.state == RAFT_UNAVAILABLE) {
            group_fail_damaged(g, "the library stopped");
            return;
        }
        group_apply_pending(g);
        if (g->state != GROUP_RUNNING) {
            return;
        }
        followers_reset(g);
        again |= rule_own_term_barrier(g);
        again |= io_release_held(g, false);
        again |= release_held_result(g);
    }
    if (g->state != GROUP_RUNNING) {
        return;
    }
    checkpoint_applied(g);
    group_report_role(g);
    report_configuration(g);
    readers_check(g);
    commit_hint_consider(g);
}

struct follower *group_follower(struct group *g, uint64_t replica_id)
{
    followers_reset(g);
    for (unsigned i = 0; i < g->follower_count; i++) {
        if (g->followers[i].replica_id == replica_id) {
            return &g->followers[i];
        }
    }
    if (group_node_of(g, replica_id) == 0) {
        return NULL;
    }
    /* One term can see any number of members, so those that have left give up their places. */
    unsigned at = 0;
    while (at < g->follower_count && group_node_of(g, g->followers[at].replica_id) != 0) {
        at++;
    }
    ASSERT(at < ROSTER_MEMBERS_MAX);
    g->follower_count += at == g->follower_count;
    struct follower *f = &g->followers[at];
    *f = (struct follower){.replica_id = replica_id};
    return f;
}

uint64_t group_node_of(const struct group *g, uint64_t replica_id)
{
    const struct raft_configuration *c = &g->raft.configuration;
    uint64_t node_id = 0;
    for (unsigned i = 0; i < c->n; i++) {
        if (c->servers[i].id == replica_id &&
            roster_address_parse(c->servers[i].address, &node_id)) {
            return node_id;
        }
    }
    return 0;
}

/* ---- start and stop of the library ---- */

static bool take_image(struct group *g)
{
    struct log_image *image = &g->image;
    g->first_index = image->first_index;
    g->next_index = image->first_index + image->count;
    g->log_bytes = image->bytes + image->count * ENTRY_OVERHEAD_BYTES;
    g->meta_term = image->term;
    if (bug_on(BUG_RAFT_VOTE_TWICE)) {
        image->vote = 0;
    }
    g->meta_vote = image->vote;
    roster_history_deinit(&g->history);
    if (image->has_snapshot) {
        roster_history_push(&g->history, image->snapshot.conf_index, &image->snapshot.conf);
    }
    for (size_t i = 0; i < image->count; i++) {
        const struct raft_entry *e = &image->entries[i];
        struct roster conf;
        if (e->type == RAFT_CHANGE &&
            image->first_index + i > roster_history_last_index(&g->history) &&
            roster_decode(slice_make(e->buf.base, e->buf.len), &conf)) {
            roster_history_push(&g->history, image->first_index + i, &conf);
        }
    }
    if (g->kept_index == 0) {
        g->checksum = image->has_snapshot ? image->snapshot.checksum : 0;
    }
    return rule_bump_sole_voter(g, image);
}

/* After an install by re-load (rule 19): the success that the library would have sent. */
static void answer_install(struct group *g)
{
    if (g->install_result.index == 0) {
        return;
    }
    struct wire_message m = {.kind = WIRE_APPEND_RESULT, .group = g->id, .from = g->replica_id};
    m.to = g->install_result.from;
    if (g->raft.current_term == g->install_result.term) {
        m.append_result.term = g->raft.current_term;
        m.append_result.last_index = g->install_result.index;
        io_post(g, g->install_result.node_id, &m, NULL);
    }
    m.kind = WIRE_INSTALL_ACK;
    m.install_ack = (struct wire_install_ack){
        .session = g->install_result.session, .sequence = 0, .verdict = WIRE_INSTALL_DONE};
    io_post(g, g->install_result.node_id, &m, NULL);
    g->install_result.index = 0;
}

void group_start_library(struct group *g)
{
    const struct group_host_options *o = &g->host->opt;
    char address[ROSTER_ADDRESS_SIZE];
    roster_address_format(address, o->node_id, g->replica_id);
    memset(&g->raft, 0, sizeof g->raft);
    io_setup(g);
    g->raft_fsm = (struct raft_fsm){.version = 1, .data = g};
    g->raft_fsm.apply = fsm_apply;
    g->raft_fsm.snapshot = fsm_snapshot;
    g->raft_fsm.restore = fsm_restore;
    g->call = (struct group_call){0};
    g->followers_term = g->barrier_term = 0;
    g->barrier_index = UINT64_MAX;
    g->is_ready = false;
    int rv = raft_init(&g->raft, &g->io, &g->raft_fsm, g->replica_id, address);
    ASSERT(rv == 0);
    /* The library would begin its table of entry references at 8 kB. It doubles the table as needed. */
    ASSERT(g->raft.log.refs == NULL);
    g->raft.log.refs_size = LOG_REFS_FIRST;
    g->raft.log.refs = raft_calloc(LOG_REFS_FIRST, sizeof(*g->raft.log.refs));
    ASSERT(g->raft.log.refs != NULL);
    raft_set_election_timeout(&g->raft, o->election_ms);
    raft_set_heartbeat_timeout(&g->raft, o->heartbeat_ms);
    raft_set_install_snapshot_timeout(&g->raft,
                                      3600u * 1000); /* install_send.c has its own clock */
    raft_set_snapshot_threshold(&g->raft, 1);        /* fsm_snapshot() decides */
    raft_set_snapshot_trailing(&g->raft, checkpoint_trailing(g));
    raft_set_pre_vote(&g->raft, true);
    raft_set_max_catch_up_round_duration(&g->raft, 8 * o->election_ms);
    int64_t memory_bytes = 0;
    for (size_t i = 0; i < g->image.count; i++) {
        memory_bytes += (int64_t)entry_memory(&g->image.entries[i]);
    }
    metric_set_share(g->host->m_log_memory, &g->memory_bytes, memory_bytes);
    bool is_fresh = g->image.term <= 1;
    g->state = GROUP_RUNNING;
    rv = raft_start(&g->raft);
    log_image_deinit(&g->image);
    if (rv != 0) {
        group_fail_damaged(g, raft_strerror(rv));
        return;
    }
    g->applied_index = g->raft.last_applied > g->kept_index ? g->raft.last_applied : g->kept_index;
    lease_at_start(g, is_fresh);
    group_tick_early(g);
    answer_install(g);
    group_after(g);
}

void group_stop_library(struct group *g)
{
    if (g->io.impl == NULL) {
        return; /* never started */
    }
    g->call = (struct group_call){.swallow = true};
    group_fire_sends(g);
    io_drop_gated(g);
    g->to_apply_count = 0;
    raft_close(&g->raft, NULL);
    metric_set_share(g->host->m_log_memory, &g->memory_bytes, 0);
    group_fire_sends(g);
    memset(&g->io, 0, sizeof g->io);
    struct list *item;
    while ((item = list_pop_front(&g->held_results)) != NULL) {
        mem_free(LIST_ITEM(item, struct held_result, link));
    }
}

void group_fail_damaged(struct group *g, const char *why)
{
    LOGE("raft", "group %llu replica %llu stops: %s", (unsigned long long)g->id,
         (unsigned long long)g->replica_id, why);
    group_freeze(g);
    g->state = GROUP_DAMAGED;
    g->wants_reload = false;
}

/* ---- freeze, drain, re-load ---- */

void group_freeze(struct group *g)
{
    if (g->state != GROUP_RUNNING) {
        return;
    }
    g->state = GROUP_FROZEN;
    quiesce_end(g);
    checkpoint_stop(g);
    install_send_stop_all(g);
    install_recv_stop(g); /* not one that replaces the state already */
    propose_fail_all(g);
    if (g->role != GROUP_FOLLOWER) {
        g->role = GROUP_FOLLOWER;
        if (g->fsm->role_changed != NULL) {
            g->fsm->role_changed(g->fsm, GROUP_FOLLOWER, g->raft.current_term);
        }
    }
    cond_broadcast(&g->changed);
    readers_check(g);
}

static bool is_drained(struct group *g)
{
    return g->appends_in_flight == 0 && g->metas_in_flight == 0 &&
           g->checkpoint.step == CHECKPOINT_IDLE && install_send_is_idle(g);
}

static void reload_bumped(struct log_op *op)
{
    struct group *g = op->ctx;
    mem_free(op);
    if (g->is_closing) {
        g->state = GROUP_FROZEN;
        cond_broadcast(&g->changed);
        return;
    }
    group_start_library(g);
}

static void bump_term(struct group *g, void (*done)(struct log_op *op), void *ctx)
{
    struct log_op *op = MEM_NEW(struct log_op);
    g->image.term++;
    g->image.vote = 0;
    g->meta_term = g->image.term;
    g->meta_vote = 0;
    op->kind = LOG_META;
    op->group = g->id;
    op->term = g->meta_term;
    op->replica_id = g->replica_id;
    op->done = done;
    op->ctx = ctx;
    log_store_submit(g->host->log, op);
}

static void reload_loaded(struct log_op *op)
{
    struct group *g = CONTAINER_OF(op, struct group, load_op);
    if (status_is(op->st,
                  STATUS_IO)) { /* A failed read may pass. damage_tick_host() tries again. */
        status_free(op->st);
        log_image_deinit(&g->image);
        g->state = GROUP_FROZEN;
        g->wants_reload = g->host->damage.has_unread_logs = true;
        cond_broadcast(&g->changed);
        return;
    }
    if (op->st != NULL) {
        LOGE("raft", "%s", op->st->message);
        status_free(op->st);
        g->state = GROUP_DAMAGED;
        cond_broadcast(&g->changed);
        return;
    }
    if (g->is_closing) {
        log_image_deinit(&g->image);
        g->state = GROUP_FROZEN;
        cond_broadcast(&g->changed);
        return;
    }
    if (take_image(g)) {
        bump_term(g, reload_bumped, g);
    } else {
        group_start_library(g);
    }
}

/* Called whenever something of a frozen group came back. */
void group_drained(struct group *g)
{
    if (g->state != GROUP_FROZEN && g->state != GROUP_DAMAGED) {
        return;
    }
    io_release_held(g, true);
    group_fire_sends(g);
    if (!is_drained(g)) {
        return;
    }
    cond_broadcast(&g->changed);
    if (g->is_closing || g->state == GROUP_DAMAGED) {
        return; /* group_close() goes on */
    }
    if (g->wants_reload) {
        g->wants_reload = false;
        g->state = GROUP_STARTING;
        g->kept_index = g->install_result.index != 0 ? 0 : g->applied_index;
        group_stop_library(g);
        g->load_op = (struct log_op){.kind = LOG_LOAD, .group = g->id, .done = reload_loaded};
        g->load_op.image = &g->image;
        log_store_submit(g->host->log, &g->load_op);
    } else {
        install_recv_drained(g);
    }
}

/* ---- the front door: life ---- */

struct group *group_new(struct group_host *h, uint64_t id, struct group_fsm *fsm)
{
    struct group *g = MEM_NEW(struct group);
    g->host = h;
    g->id = id;
    g->fsm = fsm;
    g->state = GROUP_STARTING;
    cond_init(&g->changed);
    list_head_init(&g->link);
    list_head_init(&g->held);
    list_head_init(&g->gated);
    list_head_init(&g->held_results);
    list_head_init(&g->readers);
    list_head_init(&g->dirty_link);
    list_head_init(&g->proposed);
    list_head_init(&g->inflight);
    list_head_init(&g->gets);
    list_head_init(&g->installs_out);
    list_head_init(&g->checkpoint.link);
    return g;
}

void group_free(struct group *g)
{
    timer_stop(&g->early_tick);
    list_unlink(&g->dirty_link);
    list_unlink(&g->checkpoint.link);
    io_drop_gated(g);
    install_recv_stop(g);
    log_image_deinit(&g->image);
    roster_history_deinit(&g->history);
    mem_free(g->sends);
    mem_free(g->to_apply);
    mem_free(g->proposed_bufs);
    mem_free(g);
}

bool group_enter(struct group *g)
{
    if (g->is_closing) {
        return false;
    }
    g->users++;
    return true;
}

void group_leave(struct group *g)
{
    ASSERT(g->users > 0);
    if (--g->users == 0 && g->is_closing) {
        cond_broadcast(&g->changed);
    }
}

/* Runs a log operation from a fiber. */
struct op_wait {
    struct log_op op;
    struct fiber *fiber;
    bool is_done;
};

static void op_wait_done(struct log_op *op)
{
    struct op_wait *w = CONTAINER_OF(op, struct op_wait, op);
    w->is_done = true;
    fiber_wake(w->fiber);
}

static void op_wait_run(struct fiber *f, struct group_host *h, struct op_wait *w)
{
    w->fiber = f;
    w->op.done = op_wait_done;
    log_store_submit(h->log, &w->op);
    while (!w->is_done) {
        fiber_park_hard(f);
    }
}

struct status *host_run_op(struct fiber *f, struct group_host *h, struct log_op op)
{
    struct op_wait w = {.op = op};
    op_wait_run(f, h, &w);
    return w.op.st;
}

static struct status *on_another_loop(uint64_t group_id)
{
    return status_new(ALREADY_EXISTS, "group %llu is on another loop of this node",
                      (unsigned long long)group_id);
}

struct status *group_bootstrap(struct fiber *f, struct group_host *h, uint64_t group_id,
                               uint64_t replica_id, const struct group_replica *replicas,
                               size_t count)
{
    if (replica_id == 0 || count > GROUP_REPLICAS_MAX) {
        return status_new(INVALID, "a group has 1 to %d replicas with ids above 0",
                          GROUP_REPLICAS_MAX);
    }
    struct roster conf = {.count = (unsigned)count};
    for (size_t i = 0; i < count; i++) {
        conf.members[i] = (struct roster_member){replicas[i].replica_id, replicas[i].node_id,
                                                 replicas[i].is_voter ? RAFT_VOTER : RAFT_STANDBY};
    }
    struct buf encoded = {NULL, 0, 0};
    roster_encode(&conf, &encoded);
    struct roster check;
    if (count > 0 &&
        (!roster_decode(buf_slice(&encoded), &check) || roster_voter_count(&check) == 0)) {
        buf_deinit(&encoded);
        return status_new(INVALID, "the initial configuration of group %llu is invalid",
                          (unsigned long long)group_id);
    }
    struct raft_entry first = {.term = 1, .type = RAFT_CHANGE};
    first.buf.base = encoded.data;
    first.buf.len = encoded.len;
    struct op_wait w = {.op = {.kind = LOG_CREATE, .group = group_id, .replica_id = replica_id}};
    w.op.term = count > 0 ? 1 : 0;
    w.op.index = 1;
    w.op.entries = &first;
    w.op.count = count > 0 ? 1 : 0;
    w.op.home = h->home;
    w.op.flush_number = count > 0 ? store_flush_number(h->opt.state) : 0;
    bool is_new = directory_find(siblings_directory(h), group_id) == GROUP_NO_HOME;
    if (directory_create_begin(siblings_directory(h), group_id, h->home)) {
        w.op.st = is_new ? damage_clear_for_new(f, h, group_id) : NULL;
        if (w.op.st == NULL) {
            op_wait_run(f, h, &w);
        }
        directory_create_end(siblings_directory(h), group_id, w.op.st == NULL);
    } else {
        w.op.st = on_another_loop(group_id);
    }
    buf_deinit(&encoded);
    return w.op.st;
}

struct status *group_read_applied(struct group *g)
{
    uint8_t key[24];
    size_t key_len;
    struct buf value = {NULL, 0, 0};
    bool found = false;
    host_applied_key(key, &key_len, g->id);
    struct status *st =
        store_get(g->host->opt.state, NULL, slice_make(key, key_len), &value, &found);
    g->stored_applied = st == NULL && found && value.len == 8 ? get_u64(value.data) : 0;
    buf_deinit(&value);
    if (st == NULL && !found && g->image.has_moved) {
        st = status_hint(status_new(CORRUPT, "damaged state: group %llu is not in state store %u",
                                    (unsigned long long)g->id, g->host->home),
                         "The state store is older than the log store: restore the newest. Without "
                         "other nodes, see sherdd --salvage.");
    }
    return st;
}

/* The state first: what is left of a replica without its log could be taken for a new one's. */
static struct status *destroy_doomed(struct fiber *f, struct group *g)
{
    TRY(install_wipe_replica(f, g));
    struct op_wait w = {.op = {.kind = LOG_DESTROY, .group = g->id}};
    w.op.replica_id = g->replica_id;
    w.op.home = g->host->home;
    w.op.flush_number = store_flush_number(g->host->opt.state);
    op_wait_run(f, g->host, &w);
    directory_set(siblings_directory(g->host), g->id, GROUP_NO_HOME);
    return w.op.st;
}

static struct status *open_image(struct fiber *f, struct group *g)
{
    struct group_host *h = g->host;
    struct op_wait load = {.op = {.kind = LOG_LOAD, .group = g->id, .image = &g->image}};
    op_wait_run(f, h, &load);
    TRY(load.op.st);
    if (!g->image.exists) {
        return status_new(NOT_FOUND, "group %llu is not on this node", (unsigned long long)g->id);
    }
    if (g->image.home != h->home && !bug_on(BUG_LOOPS_OPEN_TWICE)) {
        return on_another_loop(g->id);
    }
    g->replica_id = g->image.replica_id;
    if (g->image.dead_replica_id >= g->replica_id) {
        TRY(destroy_doomed(f, g));
        return status_new(NOT_FOUND, "group %llu was removed from this node",
                          (unsigned long long)g->id);
    }
    if (g->image.has_mark) {
        TRY(install_recover(f, g));     /* reads the image again */
        g->fsm->lacks_state = false;
        if (g->fsm->reloaded != NULL) { /* it has read a state that was in pieces */
            g->fsm->reloaded(g->fsm);
        }
    }
    TRY(install_clean(f, g));
    TRY(group_fsm_excuse_hole(g->fsm, group_read_applied(g)));
    if (g->fsm->lacks_state) {
        return NULL;
    }
    if (g->image.has_snapshot && g->stored_applied < g->image.snapshot.index) {
        struct status *st = status_new(
            CORRUPT,
            "damaged state: that of group %llu ends at entry %llu, before its checkpoint %llu",
            (unsigned long long)g->id, (unsigned long long)g->stored_applied,
            (unsigned long long)g->image.snapshot.index);
        return status_hint(st,
                           "The state store is older than the log store: restore the newest. Without "
                           "other nodes, see sherdd --salvage.");
    }
    /* An entry is durable before it is committed, and committed before it is applied. */
    uint64_t last = g->image.first_index + g->image.count - 1;
    if (g->stored_applied > last) {
        struct status *st = status_new(
            CORRUPT,
            "damaged raft log: that of group %llu ends at entry %llu, its state has entry %llu",
            (unsigned long long)g->id, (unsigned long long)last,
            (unsigned long long)g->stored_applied);
        return status_hint(
            st, "The log store is stale, and has lost votes and entries. Restore the newest one. "
                "Without other nodes, see sherdd --salvage.");
    }
    return NULL;
}

struct status *group_open(struct fiber *f, struct group_host *h, uint64_t group_id,
                          struct group_fsm *fsm, struct group **out_group)
{
    if (host_find(h, group_id) != NULL) {
        return status_new(ALREADY_EXISTS, "group %llu is open already",
                          (unsigned long long)group_id);
    }
    struct group *g = group_new(h, group_id, fsm);
    host_add(h, g);
    struct status *st = open_image(f, g);
    bool must_bump = st == NULL && take_image(g);
    st = st != NULL ? st : damage_open(g);
    if (st != NULL) {
        host_remove(h, g);
        group_free(g);
        return st;
    }
    if (must_bump) {
        struct op_wait bump = {.op = {.kind = LOG_META, .group = g->id}};
        bump.op.term = g->meta_term = ++g->image.term;
        bump.op.vote = g->meta_vote = g->image.vote = 0;
        bump.op.replica_id = g->replica_id;
        op_wait_run(f, h, &bump);
    }
    directory_note_open(siblings_directory(h), group_id, h->home, true);
    *out_group = g; /* the state machine may be called from here on */
    group_start_library(g);
    if (g->state == GROUP_DAMAGED) {
        *out_group = NULL;
        directory_note_open(siblings_directory(h), group_id, h->home, false);
        group_stop_library(g);
        host_remove(h, g);
        group_free(g);
        return status_new(CORRUPT, "raft log of group %llu does not start",
                          (unsigned long long)group_id);
    }
    return NULL;
}

static void close_wait(struct fiber *f, struct group *g)
{
    g->is_closing = true;
    group_freeze(g);
    install_recv_stop(g);
    cond_broadcast(&g->changed);
    group_drained(g);
    uint64_t deadline = fiber_set_deadline(f, 0);
    bool was_cancelled = fiber_is_cancelled(f);
    fiber_cancel_clear(f); /* a close is not left half done */
    while (g->users > 0 || g->state == GROUP_STARTING || !is_drained(g) ||
           install_is_replacing(g)) {
        bool stopped = status_consume(cond_wait(f, &g->changed));
        was_cancelled |= stopped;
        fiber_cancel_clear(f);
    }
    (void)fiber_set_deadline(f, deadline);
    if (was_cancelled) {
        fiber_cancel(f);
    }
    directory_note_open(siblings_directory(g->host), g->id, g->host->home, false);
}

void group_close(struct fiber *f, struct group *g)
{
    close_wait(f, g);
    group_stop_library(g);
    host_remove(g->host, g);
    group_free(g);
}

struct status *group_destroy_replica(struct fiber *f, struct group *g)
{
    struct group_host *h = g->host;
    close_wait(f, g);
    group_stop_library(g);
    struct op_wait doom = {.op = {.kind = LOG_DOOM, .group = g->id}};
    doom.op.replica_id = g->replica_id;
    op_wait_run(f, h, &doom); /* from here on a crash goes on with the removal */
    struct status *st = destroy_doomed(f, g);
    host_remove(h, g);
    group_free(g);
    return st;
}

/* ---- the front door: looking ---- */

uint64_t group_id(const struct group *g)
{
    return g->id;
}

uint64_t group_replica_id(const struct group *g)
{
    return g->replica_id;
}

enum group_role group_role(const struct group *g)
{
    return g->role;
}

uint64_t group_term(const struct group *g)
{
    return g->raft.current_term;
}

uint64_t group_leader_node(const struct group *g)
{
    uint64_t node_id = 0;
    if (g->state != GROUP_RUNNING) {
        return 0;
    }
    if (g->raft.state == RAFT_LEADER) {
        return g->host->opt.node_id;
    }
    if (g->raft.state == RAFT_FOLLOWER && g->raft.follower_state.current_leader.id != 0 &&
        roster_address_parse(g->raft.follower_state.current_leader.address, &node_id)) {
        return node_id;
    }
    return 0;
}

bool group_is_replacing(const struct group *g)
{
    return install_is_replacing(g);
}

uint64_t group_applied_index(const struct group *g)
{
    return g->fsm->lacks_state ? g->damage.applied_index : g->applied_index;
}

uint64_t group_commit_index(const struct group *g)
{
    return g->raft.commit_index;
}

uint64_t group_last_index(const struct group *g)
{
    return g->state == GROUP_RUNNING ? raft_log_last(&g->raft) : g->next_index - 1;
}

size_t group_config(const struct group *g, struct group_replica *out, size_t max)
{
    const struct raft_configuration *c = &g->raft.configuration;
    size_t n = 0;
    for (unsigned i = 0; g->state == GROUP_RUNNING && i < c->n; i++) {
        if (n < max) {
            out[n].replica_id = c->servers[i].id;
            out[n].node_id = group_node_of(g, c->servers[i].id);
            out[n].is_voter = c->servers[i].role == RAFT_VOTER;
        }
        n++;
    }
    return n;
}

uint64_t group_match_index(const struct group *g, uint64_t replica_id)
{
    if (!group_is_leader(g)) {
        return 0;
    }
    for (unsigned i = 0; i < g->raft.configuration.n; i++) {
        if (g->raft.configuration.servers[i].id == replica_id) {
            return g->raft.leader_state.progress[i].match_index;
        }
    }
    return 0;
}

uint64_t group_checksum(const struct group *g)
{
    return g->checksum;
}
