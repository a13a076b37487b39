/* See quorum.h. */
#include "quorum.h"

#include "api/clock_log.h"
#include "api/pb.h"
#include "base/log.h"
#include "base/loop/host_clock.h"
#include "base/scoped.h"
#include "links/links.h"

#include <inttypes.h>
#include <stdio.h>

#define LOST_AFTER_MS 5000 /* without an answer to a heartbeat; an election takes less */
#define LOG_EVERY_MS 60000
#define NAMES_MAX 20

struct census {
    struct node *node;
    const Sherd__V1__MetaMembers *members; /* NULL: every node with the role metadata votes */
    int missing, voters, missing_voters;
    struct buf names; /* "2, 3" */
};

static bool votes(const struct census *c, const Sherd__V1__NodeDesc *d)
{
    for (size_t i = 0; c->members != NULL && i < c->members->n_replicas; i++) {
        if (c->members->replicas[i]->node_id == d->address->node_id) {
            return c->members->replicas[i]->role == SHERD__V1__REPLICA_ROLE__REPLICA_VOTER;
        }
    }
    return c->members == NULL && d->role_metadata;
}

static bool count_node(void *ctx, struct slice key, struct slice value, uint64_t revision)
{
    (void)key;
    (void)revision;
    struct census *c = ctx;
    SCOPED_ARENA(a);
    Sherd__V1__NodeDesc *d = NULL;
    if (status_consume(pb_unpack(&sherd__v1__node_desc__descriptor, a, value, (void **)&d)) ||
        d->address == NULL || d->state == SHERD__V1__NODE_STATE__NODE_GONE) {
        return true;
    }
    uint64_t id = d->address->node_id;
    c->voters += votes(c, d);
    if (id == c->node->identity.node_id || c->node->link->is_connected(c->node->link, id)) {
        return true;
    }
    if (c->missing < NAMES_MAX) {
        buf_printf(&c->names, "%s%" PRIu64, c->missing > 0 ? ", " : "", id);
    } else if (c->missing == NAMES_MAX) {
        buf_printf(&c->names, " and more");
    }
    c->missing++;
    c->missing_voters += votes(c, d);
    return true;
}

/* NULL if they are not known. */
static const Sherd__V1__MetaMembers *read_members(struct node *n, struct arena *a)
{
    struct slice value;
    void *members = NULL;
    return meta_get(n->meta, slice_str("members"), &value, NULL) &&
                   !status_consume(
                       pb_unpack(&sherd__v1__meta_members__descriptor, a, value, &members))
               ? members
               : NULL;
}

bool quorum_excludes(struct node *n, uint64_t node_id)
{
    SCOPED_ARENA(a);
    const Sherd__V1__NodeDesc *d = NULL;
    struct census c = {.node = n, .members = read_members(n, a)};
    if (c.members != NULL) {
        return meta_get_node(n->meta, a, node_id, &d) && d != NULL && d->address != NULL &&
               !votes(&c, d);
    }
    /* The list is stored at the group's first change. Until then the founders vote, and only they know who they are. */
    const struct identity *id = &n->identity;
    for (int i = 0; i < id->formed_count; i++) {
        if (id->formed[i].node_id == node_id) {
            return false;
        }
    }
    return id->formed_count > 0 || node_id == id->node_id;
}

/* Asking for a connection also opens it. The caller frees `names`. */
static struct census take_census(struct node *n)
{
    SCOPED_ARENA(a);
    struct census c = {.node = n, .members = read_members(n, a)};
    meta_scan(n->meta, slice_str("node/"), count_node, &c);
    c.members = NULL;
    return c;
}

static bool has_majority(const struct census *c)
{
    return 2 * c->missing_voters < c->voters;
}

bool quorum_is_in_reach(struct node *n)
{
    struct census c = take_census(n);
    buf_deinit(&c.names);
    return has_majority(&c);
}

static uint64_t silence_ms(const struct node *n)
{
    return n->is_up && !n->is_stopping ? n->unheard_ms : 0;
}

/* Other nodes take this one for dead, so nobody else can tell these two causes. */
static struct status *add_cause(const struct node *n, struct status *st)
{
    SCOPED_ARENA(a);
    Sherd__V1__LinkStatus **links = NULL;
    size_t count = st != NULL ? links_view(n->links, a, &links) : 0;
    for (size_t i = 0; i < count; i++) {
        if (links[i]->cause == SHERD__V1__LINK_CAUSE__LINK_CAUSE_CERTIFICATE) {
            return status_detail(st, "The TLS handshake with node %" PRIu64 " fails.",
                                 links[i]->to_node);
        }
        if (links[i]->cause == SHERD__V1__LINK_CAUSE__LINK_CAUSE_NAME_LOOKUP) {
            return status_detail(st, "The host name of node %" PRIu64 " cannot be resolved.",
                                 links[i]->to_node);
        }
    }
    return st;
}

/* NULL if all voters can be reached. *out_missing is 0 while a majority can. */
static struct status *diagnose(struct node *n, int *out_missing)
{
    struct census c = take_census(n);
    struct status *st = NULL;
    if (c.missing_voters > 0 && has_majority(&c)) {
        st = status_new(UNAVAILABLE,
                        "node %" PRIu64 " reaches a majority of the metadata group, but gets no "
                        "answer from a leader: cannot reach node%s %.*s",
                        n->identity.node_id, c.missing > 1 ? "s" : "", (int)c.names.len,
                        (const char *)c.names.data);
        st = status_hint(st, "The other nodes may be serving. Run \"sherd status\" against one of "
                             "them, and check this node's links on the gRPC and Raft ports.");
    } else if (c.missing_voters > 0) {
        st = status_new(UNAVAILABLE,
                        "the metadata group has lost its majority, or node %" PRIu64
                        " is cut off from it: cannot reach node%s %.*s",
                        n->identity.node_id, c.missing > 1 ? "s" : "", (int)c.names.len,
                        (const char *)c.names.data);
        st = status_hint(
            st,
            "Start those nodes or repair the network, and the cluster recovers automatically. If "
            "their disks are lost for good, see docs/operating/rescue.md (\"sherd help rescue\").");
    }
    *out_missing = has_majority(&c) ? 0 : c.missing;
    buf_deinit(&c.names);
    return add_cause(n, st);
}

static struct status *why_no_time(const struct node *n)
{
    SCOPED_ARENA(a);
    return status_hint(
        status_new(UNAVAILABLE,
                   "this node waits until a majority of the nodes' clocks agree. Its own shows %s",
                   time_text(a, loop_host_wall_us(n->loop) / 1000)),
        "Correct the clock that is wrong, or start the nodes that are down.");
}

void quorum_tell_of_wait(const struct node *n)
{
    struct status *st = why_no_time(n);
    LOGW("server", "%s. %s", st->message, st->hint);
    (void)fprintf(stderr, "sherdd: %s. %s\n", st->message, st->hint);
    status_free(st);
}

/* A node that has not heard from the metadata group knows its peers only from its identity or its configuration. */
static struct status *why_not_up(struct node *n)
{
    if (n->awaits_time) {
        return why_no_time(n);
    }
    const struct identity *id = &n->identity;
    int count = id->peer_count > 0 ? id->peer_count : n->config->peer_count, missing = 0;
    SCOPED_BUF(names);
    for (int i = 0; i < count && n->rpc != NULL; i++) {
        uint64_t peer = id->peer_count > 0 ? id->peers[i].node_id : n->config->peers[i].node_id;
        if (peer != id->node_id && !n->link->is_connected(n->link, peer)) {
            buf_printf(&names, "%s%" PRIu64, missing++ > 0 ? ", " : " ", peer);
        }
    }
    struct status *st =
        status_new(UNAVAILABLE, "this node is starting and waits for the metadata group%s%s%.*s",
                   missing > 0 ? ": cannot reach node" : "", missing > 1 ? "s" : "", (int)names.len,
                   missing > 0 ? (const char *)names.data : "");
    return status_hint(st, "A majority of the metadata nodes must be up, and all nodes of "
                           "cluster.initial for the first start. If their disks are permanently "
                           "lost, follow docs/operating/rescue.md (\"sherd help rescue\").");
}

struct status *quorum_check(struct node *n)
{
    if (!n->is_up) {
        return why_not_up(n);
    }
    int missing = 0;
    return silence_ms(n) >= LOST_AFTER_MS ? diagnose(n, &missing) : NULL;
}

struct status *quorum_explain(struct node *n, struct status *st)
{
    int missing = 0;
    bool is_silence = status_is(st, STATUS_TIMEOUT) || status_is(st, STATUS_UNAVAILABLE);
    if (!is_silence || n->is_stopping) {
        return st;
    }
    struct status *why = n->is_up ? diagnose(n, &missing) : why_not_up(n);
    if (why == NULL) {
        return st;
    }
    status_free(st);
    return why;
}

void quorum_watch(struct node *n)
{
    int missing = 0;
    uint64_t silent = silence_ms(n), now = loop_clock_ns(n->loop);
    /* The first unanswered heartbeat opens the connections, so that later ones can judge by them. */
    struct status *st = silent >= LOST_AFTER_MS / 2 ? diagnose(n, &missing) : NULL;
    bool is_lost = st != NULL && silent >= LOST_AFTER_MS;
    metric_set(metric_gauge("sherd_majority_lost", NULL,
                            "1: this node cannot reach a majority of the metadata group"),
               is_lost && missing > 0);
    metric_set(metric_gauge("sherd_nodes_unreachable", NULL,
                            "Nodes that this node cannot reach while the majority is lost"),
               is_lost ? missing : 0);
    if (is_lost && (n->lost_logged_ns == 0 || now - n->lost_logged_ns >= ms_to_ns(LOG_EVERY_MS))) {
        LOGE("server", "%s. %s", st->message, st->hint);
        n->lost_logged_ns = now;
    } else if (n->lost_logged_ns != 0 && n->unheard_ms == 0) {
        LOGI("server", "the metadata group has a majority again, and its leader answers");
        n->lost_logged_ns = 0;
    }
    status_free(st);
}
