/*
 * The Raft link of a loop, as its group_host sees it.
 *
 * Raft tolerates lost, repeated and overtaken messages, and its leases count from the time at which
 * the leader sent a message. So an envelope simply takes the way that is current. Frames, and
 * envelopes on a detour, are the business of loop 0, whose host passes items on to the other loops.
 */
#include "links_impl.h"

#include "base/log.h"
#include "base/loops.h"

#define POSTED_BYTES_MAX ((size_t)64 << 20)

struct raft_side {
    struct peer_link base;
    struct peer_link *direct;
    struct links *owner;
    struct loop *loop;
    struct peer_index *index;
};

/* A frame that has arrived, or an envelope that is to take the detour. */
struct posted {
    struct link_peer *peer;
    bool is_outgoing, is_bulk;
    size_t len;
    uint8_t bytes[];
};

static struct raft_side *side_of(struct peer_link *base)
{
    return CONTAINER_OF(base, struct raft_side, base);
}

static bool send_by_detour(struct link_peer *p, bool is_bulk, struct slice message)
{
    struct frame f = {.kind = FRAME_RAFT, .flags = is_bulk ? FRAME_BULK : 0, .payload = message};
    if (p->has_route && p->route.via != 0) {
        struct link_peer *relay = links_peer(p->owner, &p->owner->index, p->route.via);
        probe_note_size(p->owner, &relay->links[p->route.port], message.len);
    }
    return p->has_route && links_send(p, p->route, &f);
}

static void take_frame(struct link_peer *p, struct slice bytes)
{
    if (!links_receive(p->owner, (struct route){p->node_id, PORT_RAFT}, bytes)) {
        LOGW("link", "node %llu sent an invalid frame", (unsigned long long)p->node_id);
        metric_add(
            metric_counter("sherd_raft_malformed_total", NULL, "Damaged messages from other nodes"),
            1);
    }
}

static void posted_run(struct loop *loop, void *arg)
{
    (void)loop;
    struct posted *x = arg;
    x->peer->owner->posted_bytes -= sizeof(*x) + x->len;
    if (x->is_outgoing) {
        (void)send_by_detour(x->peer, x->is_bulk, slice_make(x->bytes, x->len));
    } else {
        take_frame(x->peer, slice_make(x->bytes, x->len));
    }
    mem_free(x);
}

static bool post_to_first(struct raft_side *s, const struct posted *head, struct slice bytes)
{
    if (s->owner->posted_bytes > POSTED_BYTES_MAX) {
        return false;
    }
    s->owner->posted_bytes += sizeof(*head) + bytes.len;
    struct posted *x = mem_alloc(sizeof(*head) + bytes.len);
    *x = *head;
    x->len = bytes.len;
    slice_copy(x->bytes, bytes);
    loops_send(s->loop, 0, posted_run, x);
    return true;
}

static bool side_send(struct peer_link *base, uint64_t to_node, bool bulk, struct slice message)
{
    struct raft_side *s = side_of(base);
    struct link_peer *p = links_peer(s->owner, &s->index, to_node);
    struct link *k = &p->links[PORT_RAFT];
    uint64_t own_bit = UINT64_C(1) << loop_index(s->loop);
    if ((k->stale_loops & own_bit) != 0) {
        k->stale_loops &= ~own_bit;
        if (s->direct->reset != NULL) {
            s->direct->reset(s->direct, to_node);
        }
    }
    flag_raise(&k->was_used);
    probe_note_size(s->owner, k, message.len);
    if (!k->is_detoured) {
        return s->direct->send(s->direct, to_node, bulk, message);
    }
    if (loop_index(s->loop) == 0) {
        return send_by_detour(p, bulk, message);
    }
    return post_to_first(s, &(struct posted){.peer = p, .is_outgoing = true, .is_bulk = bulk},
                         message);
}

static bool side_is_connected(struct peer_link *base, uint64_t to_node)
{
    struct raft_side *s = side_of(base);
    struct link *k = &links_peer(s->owner, &s->index, to_node)->links[PORT_RAFT];
    flag_raise(&k->was_used);
    return k->is_detoured || s->direct->is_connected(s->direct, to_node);
}

static void on_message(void *ctx, uint64_t from_node, struct slice message)
{
    struct raft_side *s = ctx;
    struct link_peer *p = links_peer(s->owner, &s->index, from_node);
    flag_raise(&p->links[PORT_RAFT].was_heard);
    if (!frame_is_marked(message)) {
        if (s->base.on_message != NULL) {
            s->base.on_message(s->base.ctx, from_node, message);
        }
    } else if (loop_index(s->loop) == 0) {
        take_frame(p, message);
    } else {
        (void)post_to_first(s, &(struct posted){.peer = p}, message);
    }
}

struct peer_link *links_raft_open(struct links *l, struct loop *loop, struct peer_link *direct)
{
    struct raft_side *s = MEM_NEW(struct raft_side);
    s->base = (struct peer_link){.send = side_send, .is_connected = side_is_connected};
    s->direct = direct;
    s->owner = l;
    s->loop = loop;
    direct->on_message = on_message;
    direct->ctx = s;
    if (loop_index(loop) == 0) {
        l->raft = direct;
        l->for_raft = &s->base;
    }
    return &s->base;
}

void links_raft_close(struct peer_link *link)
{
    if (link == NULL) {
        return;
    }
    struct raft_side *s = side_of(link);
    s->direct->on_message = NULL;
    if (loop_index(s->loop) == 0) {
        s->owner->raft = s->owner->for_raft = NULL;
    }
    links_index_free(&s->index);
    mem_free(s);
}
