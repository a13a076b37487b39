/*
 * Leaderships follow the load, slowly. A call within a process costs a fraction of one to another
 * node, but a move ends the shard's open transactions, which are then run again or get 40001.
 *
 * What pulls a leadership to a node:
 *  - a shard's, to the node that sends two thirds of its requests;
 *  - without such a node, that of the shard that is written most, to the metadata leader: its commit
 *    timestamps are then function calls;
 *  - the metadata group's, to the node whose shards serve two thirds of all requests.
 *
 * The brakes. A pull must have lasted follow_ms. It fades while there is no load, and ends when the
 * load speaks for another node. A node that has pulled its share of all requests gets no more. A
 * group that was moved rests, twice as long each time. Each metadata node remembers the rests of
 * its own moves, also over the terms of others.
 *
 * This file decides; leaders.c moves the shards. Neither that file nor load.c takes away one that is
 * pulled to where it is. A shard with load or with a pull is in every batch (sched_index.h).
 */
#include "place.h"
#include "rules.h"

#include "base/log.h"
#include "base/mem.h"
#include "members/disks.h"

#include <inttypes.h>

#define RATE_MIN 50   /* requests a second; fewer are no load */
#define FADE 4        /* a pull fades so many times slower than it grows */
#define REST_FIRST 10 /* times follow_ms */
#define REST_LONGEST 640
#define PASS_MS_MAX 2000 /* a report says nothing of a longer time */

struct node_load {   /* requests a second */
    uint64_t led;    /* of the shards that it leads */
    uint64_t pulled; /* of those that stay or come because of a pull */
    uint64_t future; /* of those that it will lead then */
};

struct pass {
    struct meta_sched *m;
    struct meta_server *s;
    uint64_t now_ns, elapsed_ms;
    uint64_t total_rate, share_rate;
    const struct sched_shard *most_written; /* or NULL */
    struct node_load *loads;                /* as view.nodes, and one for unknown nodes */
};

static bool is_most(uint64_t rate, uint64_t of)
{
    return of >= RATE_MIN && rate * 3 >= of * 2;
}

static struct node_load *load_of(const struct pass *p, uint64_t node_id)
{
    return &p->loads[sched_node_index(p->m->view, node_id)];
}

/* ---- pulls and rests ---- */

static void pull_note(const struct pass *p, struct follow_pull *x, uint64_t node_id)
{
    uint64_t full = p->s->options.follow_ms, fade = p->elapsed_ms / FADE;
    if (node_id != 0 && node_id == x->node) {
        x->strength_ms =
            x->strength_ms + p->elapsed_ms < full ? x->strength_ms + p->elapsed_ms : full;
    } else if (node_id == 0 && x->strength_ms > fade) {
        x->strength_ms -= fade;
    } else {
        *x = (struct follow_pull){.node = node_id};
    }
}

static bool is_ripe(const struct pass *p, const struct follow_pull *x)
{
    return x->strength_ms == p->s->options.follow_ms;
}

/* The group's, or the one whose place it would take. */
static struct follow_rest *rest_of(const struct pass *p, uint64_t group_id)
{
    struct follow_rest *oldest = p->s->rests;
    for (struct follow_rest *r = p->s->rests; r < p->s->rests + FOLLOW_RESTS; r++) {
        if (r->group_id == group_id) {
            return r;
        }
        oldest = r->until_ns < oldest->until_ns ? r : oldest;
    }
    return oldest;
}

static bool is_resting(const struct pass *p, uint64_t group_id)
{
    return p->now_ns < rest_of(p, group_id)->until_ns;
}

static void rest_begin(const struct pass *p, uint64_t group_id)
{
    struct follow_rest *r = rest_of(p, group_id);
    uint64_t unit = ms_to_ns(p->s->options.follow_ms), length = REST_FIRST * unit;
    if (r->group_id == group_id && p->now_ns < r->until_ns + r->length_ns) {
        length = r->length_ns < REST_LONGEST * unit ? r->length_ns * 2 : r->length_ns;
    }
    *r = (struct follow_rest){group_id, p->now_ns + length, length};
}

/* ---- shards ---- */

static void add_up(struct pass *p)
{
    const struct sched_view *v = p->m->view;
    uint64_t most = RATE_MIN - 1, nodes = 0;
    for (size_t i = 0; i < p->m->batch_count; i++) {
        struct sched_shard *ss = p->m->batch[i];
        if (ss->desc == NULL || ss->leader_node == 0) {
            ss->load = (struct follow_load){0};
        }
        struct node_load *at = load_of(p, ss->leader_node);
        at->future = at->led += ss->load.request_rate;
        p->total_rate += ss->load.request_rate;
        if (ss->load.write_rate > most) {
            most = ss->load.write_rate;
            p->most_written = ss;
        }
    }
    for (size_t i = 0; i < v->node_count; i++) {
        nodes += v->nodes[i]->role_shard && meta_node_alive(p->s, v->nodes[i]->address->node_id);
    }
    p->share_rate = p->total_rate / (nodes > 0 ? nodes : 1);
}

static uint64_t puller_of(const struct pass *p, const Sherd__V1__ShardDesc *d,
                          const struct sched_shard *ss)
{
    if (is_most(ss->load.caller_rate, ss->load.request_rate) &&
        sched_may_lead(p->m, d, ss->load.caller_node)) {
        return ss->load.caller_node;
    }
    return ss == p->most_written ? p->s->options.node_id : 0;
}

/* A node may keep half as much again as it may get, so that no shard swings about the bound. */
static void consider_staying(const struct pass *p, const Sherd__V1__ShardDesc *d)
{
    struct sched_shard *ss = sched_shard_get(p->m, d->shard_id);
    if (ss->pull.asked_ns != 0 && ss->moved_ns >= ss->pull.asked_ns) { /* also a try in vain */
        rest_begin(p, d->shard_id);
        LOGI("scheduler", "the leadership of shard %" PRIu64 " follows its load to node %" PRIu64,
             d->shard_id, ss->pull.node);
    }
    ss->pull.asked_ns = 0;
    pull_note(p, &ss->pull, puller_of(p, d, ss));
    if (ss->load.request_rate > 0 || ss->pull.node != 0) {
        sched_mark(p->m, ss);
    }
    ss->pulled_to = 0;
    struct node_load *at = load_of(p, ss->leader_node);
    bool is_held =
        ss->load.request_rate >= RATE_MIN || ss->pull.strength_ms * 2 > p->s->options.follow_ms;
    if (is_held && ss->pull.node == ss->leader_node && at->pulled <= p->share_rate * 3 / 2) {
        at->pulled += ss->load.request_rate;
        ss->pulled_to = ss->leader_node;
    }
}

static void consider_moving(const struct pass *p, const Sherd__V1__ShardDesc *d)
{
    struct sched_shard *ss = sched_shard_get(p->m, d->shard_id);
    uint64_t node_id = ss->pull.node;
    if (node_id == 0 || node_id == ss->leader_node || is_resting(p, d->shard_id) ||
        !sched_may_lead(p->m, d, node_id) || load_of(p, node_id)->pulled > p->share_rate) {
        return;
    }
    load_of(p, node_id)->pulled += ss->load.request_rate;
    load_of(p, node_id)->future += ss->load.request_rate;
    load_of(p, ss->leader_node)->future -= ss->load.request_rate;
    if (is_ripe(p, &ss->pull) && leaders_has_caught_up(p->m, ss, node_id)) {
        ss->pull.asked_ns = p->now_ns;
        ss->pulled_to = node_id;
    }
}

/* ---- the metadata group ---- */

/* Its pull grows beside those of the shards, and it goes after them. The replica to lead; 0: this. */
static uint64_t choose_heir(const struct pass *p)
{
    const struct sched_view *v = p->m->view;
    size_t at = 0;
    while (at < v->node_count && !is_most(p->loads[at].future, p->total_rate)) {
        at++;
    }
    uint64_t node_id = at < v->node_count ? v->nodes[at]->address->node_id : 0;
    pull_note(p, &p->m->pull, node_id);
    if (node_id == 0 || node_id == p->s->options.node_id || !is_ripe(p, &p->m->pull) ||
        !is_most(p->loads[at].led, p->total_rate) || is_resting(p, META_GROUP_ID) ||
        !meta_node_heard(p->s, node_id) || meta_node_low(p->s, node_id) ||
        meta_node_is_lossy(p->s, node_id) || meta_disk_is_suspect(p->s, node_id) ||
        meta_node_drains(p->s, v->nodes[at]) || !rule_may_lead_metadata(p->m, node_id)) {
        return 0;
    }
    struct group_replica config[GROUP_REPLICAS_MAX];
    size_t count = group_config(p->s->group, config, GROUP_REPLICAS_MAX);
    for (size_t i = 0; i < count; i++) {
        if (config[i].node_id == node_id && config[i].is_voter) {
            return config[i].replica_id;
        }
    }
    return 0;
}

struct status *sched_follow(struct fiber *f, struct meta_sched *m)
{
    struct pass p = {.m = m, .s = m->server, .now_ns = loop_now_ns(m->server->loop)};
    if (p.s->options.follow_ms == 0 || !sched_may_balance(p.s)) {
        return NULL;
    }
    uint64_t elapsed_ms = (p.now_ns - m->followed_ns) / 1000000;
    p.elapsed_ms = elapsed_ms < PASS_MS_MAX ? elapsed_ms : PASS_MS_MAX;
    m->followed_ns = p.now_ns;
    p.loads = mem_zalloc((m->view->node_count + 1) * sizeof(*p.loads));
    add_up(&p);
    for (size_t i = 0; i < m->batch_count; i++) {
        if (m->batch[i]->desc != NULL) {
            consider_staying(&p, m->batch[i]->desc);
        }
    }
    for (size_t i = 0; i < m->batch_count; i++) {
        if (m->batch[i]->desc != NULL) {
            consider_moving(&p, m->batch[i]->desc);
        }
    }
    uint64_t heir = choose_heir(&p);
    mem_free(p.loads);
    if (heir == 0) {
        return NULL;
    }
    rest_begin(&p, META_GROUP_ID);
    LOGI("scheduler", "the leadership of the metadata group follows the load to node %" PRIu64,
         m->pull.node);
    return group_transfer(f, p.s->group, heir);
}
