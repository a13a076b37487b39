/* A node's row of the matrix of links, for its own use and for the metadata leader. */
#include "links_impl.h"

#include <string.h>

#define REPORT_EVERY 10 /* heartbeats, for the delays of good links */

/* Both transports give the words of the operating system or of a library. */
static Sherd__V1__LinkCause reported_cause(const struct link_peer *p, unsigned port)
{
    static const struct {
        const char *words;
        Sherd__V1__LinkCause cause;
    } causes[] = {
        {"resol", SHERD__V1__LINK_CAUSE__LINK_CAUSE_NAME_LOOKUP},
        {"service not known", SHERD__V1__LINK_CAUSE__LINK_CAUSE_NAME_LOOKUP},
        {"no address associated", SHERD__V1__LINK_CAUSE__LINK_CAUSE_NAME_LOOKUP},
        {"temporary failure", SHERD__V1__LINK_CAUSE__LINK_CAUSE_NAME_LOOKUP},
        {"timed out", SHERD__V1__LINK_CAUSE__LINK_CAUSE_SILENT},
        {"TLS with", SHERD__V1__LINK_CAUSE__LINK_CAUSE_CERTIFICATE},
        {"certificate", SHERD__V1__LINK_CAUSE__LINK_CAUSE_CERTIFICATE},
        {"ssl handshake", SHERD__V1__LINK_CAUSE__LINK_CAUSE_CERTIFICATE},
        {"refused", SHERD__V1__LINK_CAUSE__LINK_CAUSE_REFUSED},
    };
    struct rpc_link *grpc = p->owner->o.direct;
    struct peer_link *raft = p->owner->raft;
    const char *error = "";
    if (port == PORT_GRPC && grpc != NULL && grpc->last_error != NULL) {
        error = grpc->last_error(grpc, p->node_id);
    } else if (port == PORT_RAFT && raft != NULL && raft->last_error != NULL) {
        error = raft->last_error(raft, p->node_id);
    }
    for (size_t i = 0; i < sizeof(causes) / sizeof(causes[0]); i++) {
        if (strcasestr(error, causes[i].words) != NULL) {
            return causes[i].cause;
        }
    }
    return SHERD__V1__LINK_CAUSE__LINK_CAUSE_SILENT;
}

/* Both ports have the same host name, and gRPC's own resolver can take long to give up. */
static Sherd__V1__LinkCause cause_of(const struct link_peer *p, unsigned port)
{
    Sherd__V1__LinkCause of_raft = reported_cause(p, PORT_RAFT);
    return of_raft == SHERD__V1__LINK_CAUSE__LINK_CAUSE_NAME_LOOKUP ? of_raft
                                                                    : reported_cause(p, port);
}

static bool is_bad(const Sherd__V1__LinkStatus *x)
{
    return x->state != SHERD__V1__LINK_STATE__LINK_STATE_GOOD || x->is_detoured;
}

static Sherd__V1__LinkStatus describe(const struct link_peer *p, unsigned port)
{
    const struct links *l = p->owner;
    const struct link *k = &p->links[port];
    Sherd__V1__LinkStatus x = SHERD__V1__LINK_STATUS__INIT;
    x.from_node = l->o.node_id;
    x.to_node = p->node_id;
    x.port = (Sherd__V1__LinkPort)port;
    x.state = probe_state(p, port);
    x.loss_percent = (uint32_t)__builtin_popcount(k->losses) * 100 / 32;
    if (x.state == SHERD__V1__LINK_STATE__LINK_STATE_BROKEN) {
        x.cause = cause_of(p, port);
        x.loss_percent = 100;
    }
    x.round_trip_us = (uint32_t)(k->delay_ns / 1000);
    x.bad_for_ms = k->bad_since != 0 ? (l->round - k->bad_since) * (l->round_ns / 1000000) : 0;
    x.is_reachable = probe_is_reachable(p);
    x.is_detoured = k->is_detoured;
    x.via_node = x.is_detoured ? p->route.via : 0;
    return x;
}

size_t links_view(const struct links *l, struct arena *a, Sherd__V1__LinkStatus ***out)
{
    const struct link_peer *first = l != NULL ? l->peers : NULL;
    size_t count = 0;
    for (const struct link_peer *p = first; p != NULL; p = p->next) {
        count += PORTS;
    }
    *out = ARENA_ARRAY(a, Sherd__V1__LinkStatus *, count + 1);
    count = 0;
    for (const struct link_peer *p = first; p != NULL; p = p->next) {
        for (unsigned port = 0; port < PORTS; port++) {
            if (!probe_is_watched(p, port)) {
                continue;
            }
            Sherd__V1__LinkStatus x = describe(p, port);
            if (is_bad(&x) ||
                (l->member_count < SMALL_CLUSTER_MAX && p->links[port].probes.answered != 0)) {
                (*out)[count] = ARENA_NEW(a, Sherd__V1__LinkStatus);
                *(*out)[count++] = x;
            }
        }
    }
    return count;
}

void links_report(struct links *l, struct arena *a, Sherd__V1__MetaHeartbeatRequest *q)
{
    Sherd__V1__LinkReport *report = ARENA_NEW(a, Sherd__V1__LinkReport);
    sherd__v1__link_report__init(report);
    report->n_links = links_view(l, a, &report->links);
    bool has_bad = false;
    for (size_t i = 0; i < report->n_links; i++) {
        has_bad |= is_bad(report->links[i]);
    }
    /* After a failed heartbeat, and for a new leader, changes_since is 0. */
    if (has_bad || l->has_reported_bad || report->n_links != l->reported_count ||
        q->changes_since == 0 || ++l->quiet_reports >= REPORT_EVERY) {
        q->links = report;
        l->has_reported_bad = has_bad;
        l->reported_count = report->n_links;
        l->quiet_reports = 0;
    }
}
