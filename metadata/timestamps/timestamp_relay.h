/*
 * Relays for timestamps, in clusters with so many nodes that the oracle cannot answer each at once.
 *
 * The nodes of one locality form teams of eight, in the order of their ids. The first node of a
 * team is its *relay*. A node that finds the oracle slow sends its requests to its relay for a while,
 * and the relay queues them with its own callers. T2 holds, because the relay's request is sent after
 * the node's. A relay has a lower id than its callers, so no request goes round in a circle.
 */
#ifndef METADATA_TIMESTAMP_RELAY_H
#define METADATA_TIMESTAMP_RELAY_H

#include <stddef.h>
#include <stdint.h>

struct meta_client;

struct timestamp_relay {    /* begins zeroed */
    uint64_t node_id;       /* 0: this node has no relay */
    uint64_t chosen_ns;     /* when node_id was last looked up */
    uint64_t used_until_ns; /* 0: the oracle is asked */
    uint64_t rest_until_ns; /* The relay has failed, and is not used before. */
};

/* The simulator lowers these before it starts a node, so that small clusters use relays. */
extern struct timestamp_relay_limits {
    size_t nodes_min; /* The oracle answers so many nodes in less time than a further hop takes. */
    size_t team;
    uint64_t slow_ms;
} timestamp_relay_limits;

/* The node to ask instead of the oracle, or 0. */
uint64_t timestamp_relay_now(const struct meta_client *c);
/* The oracle has taken so long to answer, not counting the distance to another region. */
void timestamp_relay_note_delay(struct meta_client *c, uint64_t delay_ns);
void timestamp_relay_note_failure(struct meta_client *c);

#endif
