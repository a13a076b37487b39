/* See rpc_gather.h. */
#include "rpc_gather.h"

enum {
    FRACTIONS = 64, /* and so many answers are averaged */
    CROWD_MIN = 4,
    CROWD_MAX = 32, /* larger envelopes save nothing */
    REST_WAITS = 16,
};

uint32_t rpc_gather_begin(struct rpc_gather *g)
{
    return ++g->begun;
}

void rpc_gather_answered(struct rpc_gather *g, uint32_t number)
{
    uint32_t others = g->begun - number;
    g->crowd += (others < CROWD_MAX ? others : CROWD_MAX) - g->crowd / FRACTIONS;
    g->answered = number;
}

static bool has_crowd(const struct rpc_gather *g)
{
    return g->crowd / FRACTIONS >= CROWD_MIN;
}

bool rpc_gather_is_full(const struct rpc_gather *g)
{
    return has_crowd(g) && g->begun - g->sent > g->crowd / FRACTIONS / 2;
}

bool rpc_gather_waits(const struct rpc_gather *g, uint64_t now_ns)
{
    return has_crowd(g) && !rpc_gather_is_full(g) && now_ns >= g->rest_until_ns;
}

void rpc_gather_late(struct rpc_gather *g, uint64_t now_ns)
{
    if (g->answered == g->sent) { /* else the other node was busy anyway */
        g->rest_until_ns = now_ns + (uint64_t)REST_WAITS * RPC_GATHER_NS;
    }
}

void rpc_gather_sent(struct rpc_gather *g)
{
    g->sent = g->begun;
}
