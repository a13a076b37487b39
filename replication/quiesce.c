/*
 * Idle groups sleep behind a heartbeat between nodes.
 *
 * A leader whose group has been idle for quiesce_after_ms, with every member caught up, tells the
 * members to sleep and stops ticking. A member that is as far as the leader says stops ticking too;
 * what stands in for the leader's heartbeats are the beats of its node (any envelope counts). When
 * they stay away for an election timeout, or the node's process is another one than before, all
 * groups that it led wake up and count their own time again. Any message of the group, and any
 * proposal or read barrier, wakes it at once on both sides.
 *
 * Sleeping groups cost nothing in a tick: each peer is checked once for all groups that depend on
 * it, and the groups are kept in the order in which their time is up. A leader repeats its message
 * about once a minute, without waking. A member that misses it wakes up.
 *
 * A sleeping leader has no lease (nothing renews it): the first read after a sleep confirms by a
 * ping. Waking restarts the library's timers, or it would take the sleep for a loss of contact.
 */
#include "replication/homes.h"
#include "rules.h"

/* A member looks around after this long, in case its leader is no longer a leader. */
#define SLEEP_NS_MAX ((uint64_t)60000000000)
/* One that still is tells them so before: they would take its silence for its end. */
#define LEADER_SLEEP_NS_MAX (SLEEP_NS_MAX / 20 * 19)

static void sleep_on(struct group *g, struct peer *p)
{
    ASSERT(g->sleeps_on_count < ROSTER_MEMBERS_MAX);
    g->sleeps_on[g->sleeps_on_count++] = p;
    p->sleepers++;
}

/* Begins a sleep or prolongs it. */
static void sleep_in(struct group *g, struct list *sleepers)
{
    struct group_host *h = g->host;
    if (!g->is_quiet) {
        g->is_quiet = true;
        h->asleep.count++;
        h->asleep.log_bytes += g->slept_log_bytes = g->log_bytes;
        h->asleep.trailing_bytes += g->slept_trailing_bytes = g->trailing_bytes;
    }
    g->slept_ns = loop_now_ns(h->loop);
    list_unlink(&g->tick_link);
    list_push_back(sleepers, &g->tick_link);
}

void quiesce_recount(struct group *g)
{
    struct group_host *h = g->host;
    if (g->is_quiet) {
        h->asleep.log_bytes += g->log_bytes - g->slept_log_bytes;
        h->asleep.trailing_bytes += g->trailing_bytes - g->slept_trailing_bytes;
        g->slept_log_bytes = g->log_bytes;
        g->slept_trailing_bytes = g->trailing_bytes;
    }
}

void quiesce_end(struct group *g)
{
    struct group_host *h = g->host;
    if (!g->is_quiet) {
        return;
    }
    g->is_quiet = false;
    h->asleep.count--;
    h->asleep.log_bytes -= g->slept_log_bytes;
    h->asleep.trailing_bytes -= g->slept_trailing_bytes;
    while (g->sleeps_on_count > 0) {
        g->sleeps_on[--g->sleeps_on_count]->sleepers--;
    }
    list_unlink(&g->tick_link);
    list_push_back(&h->awake, &g->tick_link);
    g->idle_since_ns = loop_now_ns(h->loop);
    if (g->state == GROUP_RUNNING) {
        g->raft.election_timer_start = g->io.time(&g->io);
    }
    if (g->fsm->woke != NULL) {
        g->fsm->woke(g->fsm);
    }
}

bool group_is_asleep(const struct group *g)
{
    return g->is_quiet;
}

static void wake_dependents(struct list *sleepers, const struct peer *p)
{
    for (struct list *it = sleepers->next; it != sleepers && p->sleepers > 0;) {
        struct group *g = LIST_ITEM(it, struct group, tick_link);
        it = it->next;
        for (unsigned i = 0; i < g->sleeps_on_count; i++) {
            if (g->sleeps_on[i] == p) {
                quiesce_end(g);
            }
        }
    }
}

void quiesce_wake_for_peer(struct group_host *h, const struct peer *p)
{
    wake_dependents(&h->leaders_asleep, p);
    wake_dependents(&h->followers_asleep, p);
}

void quiesce_wake_for_loops(struct group_host *h, const struct peer *p, uint64_t loops)
{
    LIST_FOREACH_SAFE(it, next, &h->followers_asleep)
    {
        struct group *g = LIST_ITEM(it, struct group, tick_link);
        if (g->sleeps_on[0] == p && (loops >> g->leader_loop & 1) != 0) {
            quiesce_end(g);
        }
    }
}

void quiesce_wake_leaders(struct group_host *h)
{
    while (!list_is_empty(&h->leaders_asleep)) {
        quiesce_end(LIST_ITEM(h->leaders_asleep.next, struct group, tick_link));
    }
}

void quiesce_wake_followers(struct group_host *h)
{
    while (!list_is_empty(&h->followers_asleep)) {
        struct group *g = LIST_ITEM(h->followers_asleep.next, struct group, tick_link);
        quiesce_end(g);
        group_wake_members(g);
    }
}

/* By the library's clock: a stall of this loop must not wake all groups, which would add to it. */
bool quiesce_is_silent(const struct group_host *h, const struct peer *p)
{
    return h->raft_ns - p->heard_raft_ns > ms_to_ns(h->opt.election_ms);
}

static bool is_calm(const struct group *g)
{
    return g->state == GROUP_RUNNING && !g->is_closing && !g->fsm->lacks_state && g->appends_in_flight == 0 &&
           g->metas_in_flight == 0 && g->proposed_count == 0 && list_is_empty(&g->inflight) &&
           list_is_empty(&g->readers) && list_is_empty(&g->held_results) &&
           list_is_empty(&g->installs_out) && g->install_in == NULL &&
           (g->checkpoint.step == CHECKPOINT_IDLE || g->checkpoint.flush_mark != 0) &&
           !g->is_changing && !g->checkpoint_wanted &&
           g->raft.transfer == NULL && g->raft.configuration_uncommitted_index == 0 &&
           g->raft.commit_index == raft_log_last(&g->raft);
}

static bool all_matched(const struct group *g)
{
    const struct raft *r = &g->raft;
    for (unsigned i = 0; i < r->configuration.n; i++) {
        const struct raft_server *s = &r->configuration.servers[i];
        if (s->id == r->id) {
            continue;
        }
        uint64_t node_id;
        if (s->role == RAFT_SPARE || !roster_address_parse(s->address, &node_id) ||
            r->leader_state.progress[i].match_index != raft_log_last(r) ||
            !g->host->opt.link->is_connected(g->host->opt.link, node_id) ||
            quiesce_is_silent(g->host, host_peer(g->host, node_id))) {
            return false;
        }
    }
    return true;
}

static void send_to_sleep(struct group *g)
{
    const struct raft *r = &g->raft;
    struct wire_message m = {.kind = WIRE_QUIESCE, .group = g->id, .from = g->replica_id};
    m.quiesce.term = r->current_term;
    m.quiesce.last_index = raft_log_last(r);
    m.quiesce.commit = r->commit_index;
    m.quiesce.loop = (uint8_t)g->host->home;
    for (unsigned i = 0; i < r->configuration.n; i++) {
        const struct raft_server *s = &r->configuration.servers[i];
        uint64_t node_id;
        if (s->id != r->id && roster_address_parse(s->address, &node_id)) {
            m.to = s->id;
            io_post(g, node_id, &m, NULL);
            if (!g->is_quiet) {
                sleep_on(g, host_peer(g->host, node_id));
            }
        }
    }
    sleep_in(g, &g->host->leaders_asleep);
}

/* Any message wakes. This one confirms no read, because no ping has the sequence number 0. */
void group_wake_members(struct group *g)
{
    const struct raft *r = &g->raft;
    struct wire_message m = {.kind = WIRE_PONG, .group = g->id, .from = g->replica_id};
    m.ping.term = r->current_term;
    for (unsigned i = 0; g->state == GROUP_RUNNING && i < r->configuration.n; i++) {
        const struct raft_server *s = &r->configuration.servers[i];
        uint64_t node_id;
        if (s->id != r->id && roster_address_parse(s->address, &node_id)) {
            m.to = s->id;
            io_post(g, node_id, &m, NULL);
        }
    }
}

/* The group that has slept for longest, if that is at least this long. */
static struct group *overdue(const struct group_host *h, struct list *sleepers, uint64_t ns)
{
    if (list_is_empty(sleepers)) {
        return NULL;
    }
    struct group *g = LIST_ITEM(sleepers->next, struct group, tick_link);
    return loop_now_ns(h->loop) - g->slept_ns >= ns ? g : NULL;
}

void quiesce_tick_sleepers(struct group_host *h)
{
    LIST_FOREACH(it, &h->peers)
    {
        const struct peer *p = LIST_ITEM(it, struct peer, link);
        if (p->sleepers > 0 && (quiesce_is_silent(h, p) ||
                                early_gives_up(h, p->node_id, h->raft_ns - p->heard_raft_ns))) {
            quiesce_wake_for_peer(h, p);
        }
    }
    struct group *g;
    while ((g = overdue(h, &h->leaders_asleep, LEADER_SLEEP_NS_MAX)) != NULL) {
        send_to_sleep(g);
    }
    while ((g = overdue(h, &h->followers_asleep, SLEEP_NS_MAX)) != NULL) {
        quiesce_end(g);
    }
}

void quiesce_tick(struct group *g)
{
    uint64_t now = loop_now_ns(g->host->loop);
    if (g->state != GROUP_RUNNING || g->raft.state != RAFT_LEADER || !g->is_ready || !is_calm(g) ||
        raft_log_last(&g->raft) != g->idle_last_index) {
        g->idle_since_ns = now;
        g->idle_last_index = g->state == GROUP_RUNNING ? raft_log_last(&g->raft) : 0;
        return;
    }
    if (now - g->idle_since_ns < ms_to_ns(g->host->opt.quiesce_after_ms)) {
        return;
    }
    if (!all_matched(g)) {
        checkpoint_for_stranded(g);
    } else if (!checkpoint_before_rest(g)) {
        send_to_sleep(g);
    }
}

void quiesce_receive(struct group *g, uint64_t node_id, const struct wire_message *m)
{
    const struct raft *r = &g->raft;
    if (r->state == RAFT_FOLLOWER && r->current_term == m->quiesce.term &&
        r->follower_state.current_leader.id == m->from && is_calm(g) &&
        raft_log_last(r) == m->quiesce.last_index && r->commit_index == m->quiesce.commit) {
        if (!g->is_quiet) {
            sleep_on(g, host_peer(g->host, node_id));
        }
        g->leader_loop = m->quiesce.loop;
        sleep_in(g, &g->host->followers_asleep);
    }
}
