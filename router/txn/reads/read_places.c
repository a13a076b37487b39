/* See read_places.h. */
#include "read_places.h"

#include "base/metrics.h"

#include <stdio.h>

const char *const read_place_names[READ_PLACES] = {
    [REMOTE_NO_LEASE] = "no_lease", [REMOTE_WRITTEN] = "being_written",
    [REMOTE_LOCKING] = "locking",   [REMOTE_OWN_WORK] = "same_transaction",
    [REMOTE_OTHER] = "other",       [READ_NO_REPLICA] = "no_replica",
    [READ_FORWARDED] = "forwarded", [READ_LOCAL] = "local",
};

static struct metric *metric_of(enum read_place place)
{
    static thread_local struct metric *metrics[READ_PLACES];
    if (metrics[place] != nullptr) {
        return metrics[place];
    }
    char label[32];
    (void)snprintf(label, sizeof(label), "reason=\"%s\"", read_place_names[place]);
    metrics[place] =
        place == READ_LOCAL
            ? metric_counter("sherd_txn_local_reads_total", nullptr,
                             "Reads of this node's transactions that it has served itself")
            : metric_counter("sherd_txn_remote_reads_total", label,
                             "Reads of this node's transactions that went to another node");
    return metrics[place];
}

void read_places_register_metrics(void)
{
    for (int i = 0; i < READ_PLACES; i++) {
        (void)metric_of((enum read_place)i);
    }
}

void read_places_count(struct txn_stats *stats, enum read_place place)
{
    metric_add(metric_of(place), 1);
    if (stats == nullptr) {
        return;
    }
    stats->reads++;
    stats->local_reads += place == READ_LOCAL;
    if (place < READ_NO_REPLICA) {
        stats->remote_reads[place]++;
    }
}

struct read_places read_places_of(const struct txn_stats *stats)
{
    struct read_places p = {.counts = {[READ_NO_REPLICA] = stats->reads - stats->local_reads,
                                       [READ_LOCAL] = stats->local_reads}};
    for (int i = 0; i < REMOTE_REASONS; i++) {
        p.counts[i] = stats->remote_reads[i];
        p.counts[READ_NO_REPLICA] -= stats->remote_reads[i];
    }
    return p;
}

void read_places_add(struct read_places *sum, const struct read_places *more)
{
    for (int i = 0; i < READ_PLACES; i++) {
        sum->counts[i] += more->counts[i];
    }
}
