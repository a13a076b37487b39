/*
 * The rpc link of loop 0, as its rpc node sees it. The calls of one node to another, and their
 * answers, take one path at a time: the direct gRPC stream, or a reliable stream over a route.
 *
 *             the probe with the new epoch is answered
 *   LEAVING ------------------------------------------> DETOUR
 *      ^                                                  | the link has recovered
 *      | the link is bad           END comes back         v
 *   DIRECT <------------------------------------------ RETURNING
 *      ^
 *      | the probe with the new epoch is answered         cut() leads from any state to DETOUR or CUT
 *     CUT
 *
 * The caller numbers its paths with *epochs*, which are odd for a detour. An orderly change adds
 * one. It is announced at the end of the old path, and new calls wait for the reply, so no call is
 * lost or overtaken. A cut adds more: the calls in flight end as on a broken connection, and the
 * callee cancels their handlers.
 *
 * The callee draws a *token* whenever it forgets the caller's path. Its replies to probes and scouts
 * name the token, and a segment must have it.
 *
 * Invariants:
 * 1. No call of an earlier epoch starts after a call of a later one, and no segment is taken twice.
 * 2. If the callee drops calls or answers, the caller cuts: the direct link, the epoch or the token
 *    tells it so.
 * 3. Nothing is called back from inside send() and is_connected().
 */
#include "links_impl.h"

#include "api/channels.h"
#include "api/frames.h"
#include "base/log.h"
#include "base/scoped.h"

#include <inttypes.h>

/* In rounds. */
#define LEAVE_WITHIN 5
#define RETURN_WITHIN 10
#define SHOW_LIFE_EVERY 5
#define CALLER_GONE_AFTER 50

static const struct slice end_of_path = {NULL, 0}; /* END: no envelope is empty */

static bool is_detour(uint64_t epoch)
{
    return epoch % 2 == 1;
}

static struct links *links_of(struct rpc_link *base)
{
    return CONTAINER_OF(base, struct links, for_calls);
}

static struct link_peer *peer_of(struct links *l, uint64_t node_id)
{
    return links_peer(l, &l->index, node_id);
}

static bool is_directly_connected(const struct link_peer *p)
{
    struct rpc_link *direct = p->owner->o.direct;
    return direct != NULL && direct->is_connected(direct, p->node_id);
}

/* False: the envelope is damaged. */
static bool deliver(struct link_peer *p, struct slice envelope)
{
    struct rpc_link *up = &p->owner->for_calls;
    return up->on_envelope == NULL || up->on_envelope(up->ctx, p->node_id, envelope);
}

static void pump_later(struct link_peer *p)
{
    loop_defer(p->owner->o.loop, &p->pump);
}

void calls_pump(struct task *t)
{
    struct link_peer *p = CONTAINER_OF(t, struct link_peer, pump);
    struct caller *out = &p->caller;
    struct callee *in = &p->callee;
    struct frame f = {.kind = FRAME_CALLS, .token = out->token, .epoch = out->epoch};
    while ((out->state == PATH_DETOUR || out->state == PATH_RETURNING) && p->has_route &&
           stream_next_frame(out->stream, &f)) {
        (void)links_send(p, p->route, &f);
    }
    /* After END, the stream still belongs to the odd epoch before. */
    f = (struct frame){.kind = FRAME_ANSWERS, .token = in->token, .epoch = (in->epoch - 1) | 1};
    while (in->stream != NULL && in->has_route && stream_next_frame(in->stream, &f)) {
        (void)links_send(p, in->route, &f);
    }
}

/* ---- the caller ---- */

static void enter(struct link_peer *p, enum path_state state, uint64_t epoch)
{
    struct caller *c = &p->caller;
    if (epoch != c->epoch) {
        stream_destroy(c->stream);
        c->stream = is_detour(epoch) ? stream_create() : NULL;
        buf_deinit(&c->held);
    }
    c->state = state;
    c->epoch = epoch;
    c->since = p->owner->round;
    if (state == PATH_DETOUR) {
        stream_show_life(c->stream);
        pump_later(p);
    } else if (state != PATH_RETURNING) {
        probe_send(p, PORT_GRPC);
    }
}

static void tell_broken(struct link_peer *p)
{
    struct rpc_link *up = &p->owner->for_calls;
    if (up->on_broken != NULL) {
        up->on_broken(up->ctx, p->node_id);
    }
}

static void cut(struct link_peer *p)
{
    bool wants_detour = p->links[PORT_GRPC].is_detoured;
    uint64_t epoch = p->caller.epoch + 3; /* The callee may be one ahead. */
    enter(p, wants_detour ? PATH_DETOUR : PATH_CUT, epoch + (is_detour(epoch) != wants_detour));
    tell_broken(p);
    rpc_channels_close(p->owner->rpc, p->node_id, true);
}

static void caller_round(struct link_peer *p, bool is_silent)
{
    struct caller *c = &p->caller;
    bool wants_detour = p->links[PORT_GRPC].is_detoured;
    uint64_t age = p->owner->round - c->since;
    bool must_cut = false;
    switch (c->state) {
    case PATH_DIRECT:
        if ((wants_detour || is_silent) && !is_directly_connected(p)) {
            must_cut = wants_detour;
        } else if (wants_detour) {
            enter(p, PATH_LEAVING, c->epoch + 1);
            rpc_channels_close(p->owner->rpc, p->node_id, false);
        } else if (is_silent) {
            LOGI("link", "node %" PRIu64 " is silent, so the calls to it are given up", p->node_id);
            must_cut = true;
        }
        break;
    case PATH_LEAVING:
        must_cut = age >= LEAVE_WITHIN + probe_slack(p, PORT_GRPC);
        break;
    case PATH_DETOUR:
        must_cut = !wants_detour && !p->has_route;
        if (!wants_detour && !must_cut && stream_write(c->stream, end_of_path)) {
            enter(p, PATH_RETURNING, c->epoch);
        }
        break;
    case PATH_RETURNING:
        must_cut = age >= RETURN_WITHIN + probe_slack(p, PORT_GRPC);
        break;
    case PATH_CUT:
        must_cut = wants_detour;
        break;
    }
    if (must_cut) {
        cut(p);
    }
    if (c->stream != NULL) {
        stream_tick(c->stream);
        if (p->owner->round % SHOW_LIFE_EVERY == 0) {
            stream_show_life(c->stream);
        }
        pump_later(p);
    }
}

void calls_reroute(struct link_peer *p)
{
    if (p->caller.stream != NULL) {
        stream_repeat(p->caller.stream);
        pump_later(p);
    }
}

void calls_take_reply(struct link_peer *p, const struct frame *reply)
{
    struct caller *c = &p->caller;
    if (reply->token != c->token) {
        if (reply->number < c->token_round) {
            return;
        }
        bool has_dropped = (reply->flags & FRAME_HAS_DROPPED) != 0;
        c->token = reply->token;
        c->token_round = reply->number;
        if (!has_dropped) {
            p->started = reply->number;
        }
        if (c->state != PATH_CUT && (c->state != PATH_DIRECT || has_dropped)) {
            cut(p);
            return;
        }
    }
    c->token_round = reply->number > c->token_round ? reply->number : c->token_round;
    if (reply->kind != FRAME_PROBE_REPLY || reply->epoch != c->epoch) {
        return;
    }
    if (c->state == PATH_LEAVING) {
        enter(p, PATH_DETOUR, c->epoch);
    } else if (c->state == PATH_CUT) {
        c->state = PATH_DIRECT;
    }
}

static void finish_return(struct link_peer *p)
{
    struct rpc_link *direct = p->owner->o.direct;
    struct buf held = p->caller.held;
    buf_init(&p->caller.held);
    enter(p, PATH_DIRECT, p->caller.epoch + 1);
    if (held.len > 0 && (direct == NULL || !direct->send(direct, p->node_id, buf_slice(&held)))) {
        cut(p);
    }
    buf_deinit(&held);
}

static void take_answers(struct link_peer *p, const struct frame *f)
{
    struct caller *c = &p->caller;
    if (c->stream == NULL || f->token != c->token || f->epoch != c->epoch) {
        return;
    }
    if (stream_take_frame(c->stream, f) && c->state == PATH_RETURNING) {
        c->since = p->owner->round;
    }
    pump_later(p);
    for (struct slice record; stream_read(c->stream, &record);) {
        if (record.len == 0 && c->state == PATH_RETURNING) {
            finish_return(p);
            return;
        }
        if (!deliver(p, record)) {
            cut(p);
            return;
        }
    }
}

/* ---- the callee ---- */

static void tell_caller_gone(struct link_peer *p)
{
    struct rpc_link *up = &p->owner->for_calls;
    if (up->on_caller_gone != NULL) {
        up->on_caller_gone(up->ctx, p->node_id);
    }
}

static void callee_enter(struct link_peer *p, uint64_t epoch, bool has_stream)
{
    struct callee *c = &p->callee;
    stream_destroy(c->stream);
    c->stream = has_stream ? stream_create() : NULL;
    c->epoch = epoch;
    c->has_route = c->has_overflowed = c->is_epoch_unsure = false;
    c->heard = p->owner->round;
}

/* A caller in a detour's epoch is refused until it has cut. */
static void callee_forget(struct link_peer *p, uint64_t epoch, bool drops)
{
    struct callee *c = &p->callee;
    c->has_dropped = drops;
    c->token = loop_random(p->owner->o.loop) | 1;
    callee_enter(p, epoch, false);
    if (c->has_dropped) {
        tell_caller_gone(p);
    }
}

void calls_take_probe(struct link_peer *p, const struct frame *f, struct frame *reply)
{
    struct callee *c = &p->callee;
    if (f->incarnation != c->incarnation) {
        c->incarnation = f->incarnation;
        callee_forget(p, f->epoch, is_detour(c->epoch));
        c->is_epoch_unsure = f->kind == FRAME_SCOUT;
    } else if (f->kind == FRAME_PROBE && f->epoch > c->epoch && c->is_epoch_unsure) {
        callee_forget(p, f->epoch, true); /* The calls in flight may be of either epoch. */
    } else if (f->kind == FRAME_PROBE && f->epoch > c->epoch) {
        bool is_cut = f->epoch > c->epoch + 1;
        callee_enter(p, f->epoch, is_detour(f->epoch));
        if (is_cut) {
            tell_caller_gone(p);
        }
    } else if (f->kind == FRAME_PROBE && f->epoch == c->epoch && !is_detour(f->epoch)) {
        callee_enter(p, f->epoch, false); /* The caller has all of the detour's answers. */
    }
    reply->token = c->token;
    reply->flags |= c->has_dropped ? FRAME_HAS_DROPPED : 0;
}

static void take_calls(struct link_peer *p, struct route route, const struct frame *f)
{
    struct callee *c = &p->callee;
    if (c->token == 0 || f->token != c->token || !is_detour(f->epoch)) {
        return;
    }
    if (f->epoch > c->epoch) {
        callee_enter(p, f->epoch, true);
        tell_caller_gone(p);
    }
    if (c->stream == NULL || f->epoch + 1 < c->epoch) {
        return;
    }
    if (c->has_route && !route_eq(route, c->route)) {
        stream_repeat(c->stream);
    }
    c->route = route;
    c->has_route = true;
    c->heard = p->owner->round;
    (void)stream_take_frame(c->stream, f);
    pump_later(p);
    for (struct slice record; is_detour(c->epoch) && stream_read(c->stream, &record);) {
        if (record.len > 0 ? !deliver(p, record) : !stream_write(c->stream, end_of_path)) {
            callee_forget(p, c->epoch, true);
            return;
        }
        c->epoch += record.len == 0;
    }
}

void calls_take_segment(struct link_peer *p, struct route route, const struct frame *f)
{
    if (f->kind == FRAME_CALLS) {
        take_calls(p, route, f);
    } else {
        take_answers(p, f);
    }
}

void calls_round(struct link_peer *p, bool is_silent)
{
    struct callee *c = &p->callee;
    caller_round(p, is_silent);
    if (c->stream == NULL) {
        return;
    }
    if (!c->has_overflowed && p->owner->round - c->heard < CALLER_GONE_AFTER) {
        stream_tick(c->stream);
        pump_later(p);
    } else if (is_detour(c->epoch)) {
        callee_forget(p, c->epoch, true);
    } else {
        callee_enter(p, c->epoch, false);
    }
}

/* ---- struct rpc_link, upward ---- */

static bool send_aside(struct link_peer *p, bool is_answers, struct slice envelope)
{
    struct caller *out = &p->caller;
    struct callee *in = &p->callee;
    pump_later(p);
    if (is_answers) { /* No answer may be missing while later ones arrive. */
        in->has_overflowed =
            in->has_overflowed || (in->stream != NULL && !stream_write(in->stream, envelope));
        return in->stream != NULL && !in->has_overflowed;
    }
    if (out->state != PATH_RETURNING) {
        return out->state != PATH_CUT && stream_write(out->stream, envelope);
    }
    if (out->held.len > 0 && out->held.len + envelope.len > RPC_MESSAGE_MAX) {
        return false;
    }
    buf_put_slice(&out->held, envelope);
    return true;
}

/* own: the envelope's memory, which may be taken; or NULL. */
static bool send_to(struct links *l, uint64_t to_node, struct slice envelope, struct buf *own)
{
    struct link_peer *p = peer_of(l, to_node);
    struct link *k = &p->links[PORT_GRPC];
    struct rpc_link *direct = l->o.direct;
    bool is_answers = rpc_envelope_is_answers(envelope);
    if (is_answers ? is_detour(p->callee.epoch) : p->caller.state != PATH_DIRECT) {
        return send_aside(p, is_answers, envelope);
    }
    probe_note_size(l, k, envelope.len);
    if (!is_answers && k->owed == 0) {
        k->owed = l->round;
    }
    return own != NULL && direct->send_take != NULL ? direct->send_take(direct, to_node, own)
                                                    : direct->send(direct, to_node, envelope);
}

static bool link_send(struct rpc_link *base, uint64_t to_node, struct slice envelope)
{
    return send_to(links_of(base), to_node, envelope, NULL);
}

static bool link_send_take(struct rpc_link *base, uint64_t to_node, struct buf *envelope)
{
    return send_to(links_of(base), to_node, buf_slice(envelope), envelope);
}

static bool link_is_connected(struct rpc_link *base, uint64_t to_node)
{
    struct link_peer *p = peer_of(links_of(base), to_node);
    flag_raise(&p->links[PORT_GRPC].was_used);
    return p->caller.state == PATH_DIRECT ? is_directly_connected(p) : p->caller.state != PATH_CUT;
}

/* Further channels are direct connections, so none is opened beside another path. */
static unsigned link_loops_of(struct rpc_link *base, uint64_t node_id)
{
    struct links *l = links_of(base);
    struct link_peer *p = peer_of(l, node_id);
    flag_raise(&p->links[PORT_GRPC].was_used);
    return p->caller.state == PATH_DIRECT ? l->o.direct->loops_of(l->o.direct, node_id) : 0;
}

/* ---- struct rpc_link, downward ---- */

static bool take_items(struct link_peer *p, struct slice items)
{
    struct links *l = p->owner;
    if (rpc_envelope_is_answers(items)) {
        p->links[PORT_GRPC].owed = 0;
    } else if (is_detour(p->callee.epoch)) { /* These were stuck in the link before the cut. */
        SCOPED_BUF(refusals);
        bool is_sound = rpc_envelope_refuse(items, l->o.node_id, &refusals);
        if (refusals.len > 0) {
            (void)l->o.direct->send(l->o.direct, p->node_id, buf_slice(&refusals));
        }
        return is_sound;
    }
    l->for_calls.room = l->o.direct->room;
    bool is_sound = deliver(p, items);
    l->for_calls.room = NULL;
    return is_sound;
}

static bool on_envelope(void *ctx, uint64_t from_node, struct slice envelope)
{
    struct link_peer *p = peer_of(ctx, from_node);
    flag_raise(&p->links[PORT_GRPC].was_heard);
    while (envelope.len > 0) {
        struct slice frame;
        struct slice items = rpc_envelope_split(&envelope, &frame);
        if ((items.len > 0 && !take_items(p, items)) ||
            (frame.len > 0 && !links_receive(ctx, (struct route){from_node, PORT_GRPC}, frame))) {
            return false;
        }
    }
    return true;
}

static void on_broken(void *ctx, uint64_t node_id)
{
    struct link_peer *p = peer_of(ctx, node_id);
    if (p->caller.state == PATH_DIRECT) {
        tell_broken(p);
    } else if (p->caller.state == PATH_LEAVING || p->caller.state == PATH_RETURNING) {
        cut(p);
    }
}

static void on_caller_gone(void *ctx, uint64_t node_id)
{
    struct link_peer *p = peer_of(ctx, node_id);
    if (!is_detour(p->callee.epoch)) {
        tell_caller_gone(p);
    }
}

static void on_gone(void *ctx)
{
    struct links *l = ctx;
    l->o.direct = NULL;
    timer_stop(&l->timer);
    if (l->for_calls.on_gone != NULL) {
        l->for_calls.on_gone(l->for_calls.ctx);
    }
}

static bool is_answer_due(void *ctx, uint64_t node_id)
{
    struct links *l = ctx;
    const struct link_peer *p = peer_of(l, node_id);
    struct rpc_link *up = &l->for_calls;
    return p->links[PORT_GRPC].probes.waiting != 0 || p->links[PORT_RAFT].probes.waiting != 0 ||
           up->is_answer_due == NULL || up->is_answer_due(up->ctx, node_id);
}

void calls_init(struct links *l)
{
    struct rpc_link *direct = l->o.direct;
    l->for_calls = (struct rpc_link){.send = link_send,
                                     .send_take = link_send_take,
                                     .is_connected = link_is_connected,
                                     .loops_of = direct->loops_of != NULL ? link_loops_of : NULL};
    direct->on_envelope = on_envelope;
    direct->on_broken = on_broken;
    direct->on_caller_gone = on_caller_gone;
    direct->on_gone = on_gone;
    direct->is_answer_due = is_answer_due;
    direct->ctx = l;
}
