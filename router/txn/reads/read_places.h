/* Where reads were served: on this node, or for some reason on another. A read is a request for one page of one shard. */
#ifndef ROUTER_TXN_READS_READ_PLACES_H
#define ROUTER_TXN_READS_READ_PLACES_H

#include "router/txn.h"

/* It begins with the values of enum remote_reason. Nodes send each other these numbers. */
enum read_place : uint8_t {
    READ_NO_REPLICA = REMOTE_REASONS,
    READ_FORWARDED, /* A whole query counts as one read. */
    READ_LOCAL,
    READ_PLACES
};
extern const char *const read_place_names[READ_PLACES];

struct read_places {
    uint64_t counts[READ_PLACES];
};

void read_places_register_metrics(void);
/* Counts a read in the metrics, and in the statistics of its transaction unless these are NULL. */
void read_places_count(struct txn_stats *stats, enum read_place place);
struct read_places read_places_of(const struct txn_stats *stats);
void read_places_add(struct read_places *sum, const struct read_places *more);

#endif
