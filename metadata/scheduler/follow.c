/*
 * Leaderships follow the load, slowly. A call within a process costs a fraction of one to another
 * node, but a move ends the shard's open transactions, which are then run again or get 40001.
 *
 * The node that sends two thirds of a shard's requests *pulls* its leadership. Gathered shards move together
 * with their lead node instead, which gather.c pulls in the same way.
 *
 * The brakes. A pull must have lasted follow_ms. It fades while there is no load, and ends when the
 * load speaks for another node, or when no node sends half of it. A node that has pulled its share of
 * all requests gets no more. A group that was moved rests, twice as long each time. Each metadata node
 * remembers the rests of its own moves, also over the terms of others.
 *
 * This file decides; leaders.c moves the shards. Neither that file nor load.c takes away one that is
 * pulled to where it is. A shard with load or with a pull is in every batch (sched_index.h).
 */
#include "gather.h"
#include "place.h"

#include "base/log.h"
#include "base/mem.h"

#include <inttypes.h>

#define RATE_MIN 50   /* requests a second; fewer are no load */
#define FADE 4        /* a pull fades so many times slower than it grows */
#define REST_FIRST 10 /* times follow_ms */
#define REST_LONGEST 640

struct pass {
    struct meta_sched *m;
    struct meta_server *s;
    uint64_t now_ns;
    uint64_t share_rate;
    /* As view.nodes, and one for unknown nodes: the requests of the shards that are gathered or pulled. */
    uint64_t *pulled;
};

bool follow_is_most(uint64_t rate, uint64_t of)
{
    return of >= RATE_MIN && rate * 3 >= of * 2;
}

static uint64_t *pulled_by(const struct pass *p, uint64_t node_id)
{
    return &p->pulled[sched_node_index(p->m->view, node_id)];
}

/* ---- pulls and rests ---- */

void follow_note(const struct meta_sched *m, struct follow_pull *x, uint64_t node_id)
{
    uint64_t full = m->server->options.follow_ms, fade = m->elapsed_ms / FADE;
    if (node_id != 0 && node_id == x->node) {
        x->strength_ms =
            x->strength_ms + m->elapsed_ms < full ? x->strength_ms + m->elapsed_ms : full;
    } else if (node_id == 0 && x->strength_ms > fade) {
        x->strength_ms -= fade;
    } else {
        *x = (struct follow_pull){.node = node_id};
    }
}

bool follow_is_ripe(const struct meta_sched *m, const struct follow_pull *x)
{
    return x->strength_ms == m->server->options.follow_ms;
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

bool follow_may_move(struct meta_sched *m, uint64_t group_id)
{
    struct pass p = {.m = m, .s = m->server, .now_ns = loop_now_ns(m->server->loop)};
    if (is_resting(&p, group_id)) {
        return false;
    }
    rest_begin(&p, group_id);
    return true;
}

/* ---- shards ---- */

static void add_up(struct pass *p)
{
    const struct sched_view *v = p->m->view;
    uint64_t total_rate = 0, nodes = 0;
    for (size_t i = 0; i < p->m->batch_count; i++) {
        struct sched_shard *ss = p->m->batch[i];
        if (ss->desc == NULL || ss->leader_node == 0) {
            ss->load = (struct follow_load){0};
        }
        total_rate += ss->load.request_rate;
        if (ss->is_gathered) {
            *pulled_by(p, gather_node(p->m, ss)) += ss->load.request_rate;
        }
    }
    for (size_t i = 0; i < v->node_count; i++) {
        nodes += v->nodes[i]->role_shard && meta_node_alive(p->s, v->nodes[i]->address->node_id);
    }
    p->share_rate = total_rate / (nodes > 0 ? nodes : 1);
}

static uint64_t puller_of(const struct pass *p, const Sherd__V1__ShardDesc *d,
                          const struct sched_shard *ss)
{
    if (follow_is_most(ss->load.caller_rate, ss->load.request_rate) &&
        sched_may_lead(p->m, d, ss->load.caller_node)) {
        return ss->load.caller_node;
    }
    return 0;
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
    if (ss->load.caller_node != 0 && ss->load.request_rate >= RATE_MIN &&
        ss->load.caller_rate * 2 < ss->load.request_rate) {
        ss->pull.strength_ms = 0;
    }
    follow_note(p->m, &ss->pull, puller_of(p, d, ss));
    if (ss->load.request_rate > 0 || ss->pull.node != 0) {
        sched_mark(p->m, ss);
    }
    ss->pulled_to = 0;
    uint64_t *pulled = pulled_by(p, ss->leader_node);
    bool is_held =
        ss->load.request_rate >= RATE_MIN || ss->pull.strength_ms * 2 > p->s->options.follow_ms;
    if (is_held && !ss->is_gathered && ss->pull.node == ss->leader_node &&
        *pulled <= p->share_rate * 3 / 2) {
        *pulled += ss->load.request_rate;
        ss->pulled_to = ss->leader_node;
    }
}

static void consider_moving(const struct pass *p, const Sherd__V1__ShardDesc *d)
{
    struct sched_shard *ss = sched_shard_get(p->m, d->shard_id);
    uint64_t node_id = ss->pull.node;
    if (node_id == 0 || node_id == ss->leader_node || ss->is_gathered ||
        is_resting(p, d->shard_id) || !sched_may_lead(p->m, d, node_id) ||
        *pulled_by(p, node_id) > p->share_rate) {
        return;
    }
    *pulled_by(p, node_id) += ss->load.request_rate;
    if (follow_is_ripe(p->m, &ss->pull) && leaders_has_caught_up(p->m, ss, node_id)) {
        ss->pull.asked_ns = p->now_ns;
        ss->pulled_to = node_id;
    }
}

struct status *sched_follow(struct fiber *f, struct meta_sched *m)
{
    (void)f;
    struct pass p = {.m = m, .s = m->server, .now_ns = loop_now_ns(m->server->loop)};
    if (p.s->options.follow_ms == 0 || !sched_may_balance(p.s)) {
        return NULL;
    }
    p.pulled = mem_zalloc((m->view->node_count + 1) * sizeof(*p.pulled));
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
    mem_free(p.pulled);
    return NULL;
}
