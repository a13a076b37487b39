/* See api/link_faults.h. */
#include "api/link_faults.h"

#include <inttypes.h>

#define HEARD_MS 3000U
#define SETTLED_MS 5000U /* A node that died this long ago has not been heard since. */

#define STATE(x) SHERD__V1__LINK_STATE__LINK_STATE_##x
#define CAUSE(x) SHERD__V1__LINK_CAUSE__LINK_CAUSE_##x

bool link_is_bad(const Sherd__V1__LinkStatus *x)
{
    return x->state != STATE(GOOD) || x->is_detoured;
}

bool link_is_fault(const Sherd__V1__LinkStatus *x, uint64_t from_silent_ms, uint64_t to_silent_ms)
{
    if (!link_is_bad(x) || from_silent_ms >= HEARD_MS) {
        return false;
    }
    return x->is_reachable || x->cause == CAUSE(CERTIFICATE) || x->cause == CAUSE(NAME_LOOKUP) ||
           (to_silent_ms < HEARD_MS && x->bad_for_ms >= SETTLED_MS);
}

/* NULL unless it is a member. */
static const Sherd__V1__NodeStatus *find_node(const Sherd__V1__MetaStatusReply *r, uint64_t id)
{
    for (size_t i = 0; i < r->n_nodes; i++) {
        const Sherd__V1__NodeDesc *d = r->nodes[i]->node;
        if (d != NULL && d->address != NULL && d->address->node_id == id &&
            d->state != SHERD__V1__NODE_STATE__NODE_GONE) {
            return r->nodes[i];
        }
    }
    return NULL;
}

static size_t count_broken_ports(const Sherd__V1__MetaStatusReply *r, uint64_t from, uint64_t to)
{
    size_t count = 0;
    for (size_t i = 0; i < r->n_links; i++) {
        const Sherd__V1__LinkStatus *x = r->links[i];
        count += x->from_node == from && x->to_node == to && x->state == STATE(BROKEN);
    }
    return count;
}

static void blame(struct link_fault *fault, const char *cause, const char *hint)
{
    fault->cause = cause;
    fault->hint = hint;
}

static void find_cause(const Sherd__V1__MetaStatusReply *r, const Sherd__V1__NodeStatus *to,
                       struct link_fault *fault)
{
    const Sherd__V1__LinkStatus *x = fault->link;
    if (x->state == STATE(GOOD)) {
        blame(fault, "flapping", "The link is used again when it has stayed up for a while.");
    } else if (x->state == STATE(LOSSY)) {
        blame(fault, "loss", "Packet loss or congestion is likely. Check interfaces and switches.");
    } else if (x->cause == CAUSE(REFUSED)) {
        blame(fault, "refused",
              "Connections are refused. Check the address, and firewall rules that reject them.");
    } else if (x->cause == CAUSE(CERTIFICATE)) {
        blame(fault, "certificate",
              "The TLS handshake fails. Check the certificates and clocks of both nodes.");
    } else if (x->cause == CAUSE(NAME_LOOKUP)) {
        blame(fault, "name lookup", "The host name cannot be resolved. Check DNS.");
    } else if (count_broken_ports(r, x->from_node, x->to_node) == 1) {
        blame(fault, "firewall", "The other port answers, so a firewall rule is the likely cause.");
    } else if (to->alive && to->silent_ms < HEARD_MS &&
               count_broken_ports(r, x->to_node, x->from_node) == 0) {
        blame(fault, "one direction",
              "Connections in the other direction work. Check firewall rules and NAT.");
    } else {
        blame(fault, "no answer",
              "Packets vanish in one or both directions. Check routes and firewall rules.");
    }
}

static const char *what_fails(const Sherd__V1__LinkStatus *x, struct arena *a)
{
    if (x->state == STATE(LOSSY)) {
        return arena_printf(a, "loses or delays %u %% of its probes to", x->loss_percent);
    }
    return x->state == STATE(BROKEN) ? "cannot reach" : "has recently failed to reach";
}

static const char *detour_text(const Sherd__V1__LinkStatus *x, struct arena *a)
{
    if (!x->is_detoured) {
        return "";
    }
    return x->via_node == 0
               ? "; the traffic takes the other port"
               : arena_printf(a, "; the traffic goes through node %" PRIu64, x->via_node);
}

static struct link_fault explain(const Sherd__V1__MetaStatusReply *r,
                                 const Sherd__V1__LinkStatus *x, const Sherd__V1__NodeStatus *to,
                                 struct arena *a)
{
    const Sherd__V1__NodeAddress *address = to->node->address;
    bool is_raft = x->port == SHERD__V1__LINK_PORT__LINK_PORT_RAFT;
    struct link_fault fault = {.link = x,
                               .port = is_raft ? "raft" : "grpc",
                               .port_number = is_raft ? address->raft_port : address->grpc_port,
                               .state = x->state == STATE(LOSSY) ? "lossy" : "broken"};
    if (x->state == STATE(GOOD)) {
        fault.state = "unstable";
    }
    fault.message = arena_printf(a, "node %" PRIu64 " %s node %" PRIu64 " (%s) on the %s port %u%s",
                                 x->from_node, what_fails(x, a), x->to_node, address->host,
                                 is_raft ? "Raft" : "gRPC", fault.port_number, detour_text(x, a));
    find_cause(r, to, &fault);
    return fault;
}

size_t link_faults(const Sherd__V1__MetaStatusReply *r, struct arena *a, struct link_fault **out)
{
    size_t count = 0;
    *out = ARENA_ARRAY(a, struct link_fault, r->n_links + 1);
    for (size_t i = 0; i < r->n_links; i++) {
        const Sherd__V1__LinkStatus *x = r->links[i];
        if (!link_is_bad(x)) {
            continue;
        }
        const Sherd__V1__NodeStatus *from = find_node(r, x->from_node);
        const Sherd__V1__NodeStatus *to = find_node(r, x->to_node);
        if (from != NULL && to != NULL && link_is_fault(x, from->silent_ms, to->silent_ms)) {
            (*out)[count++] = explain(r, x, to, a);
        }
    }
    return count;
}
