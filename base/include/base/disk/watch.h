/*
 * Judges the disk of the process by how long its syncs take. It times the synced writes of the stores,
 * and syncs a small file of its own while there are none.
 *
 * It has its own threads, so that its metrics and log lines appear even if the disk blocks every event
 * loop. Time in which the whole process was stopped does not count against the disk.
 */
#ifndef BASE_DISK_WATCH_H
#define BASE_DISK_WATCH_H

#include "base/list.h"

#include <stdint.h>

enum disk_state { DISK_GOOD, DISK_SLOW, DISK_STALLED, DISK_RECOVERING };

struct disk_health {
    enum disk_state state;
    bool is_starved;      /* as last noted: the times of syncs then tell little about the disk */
    uint64_t sync_ms;     /* how long the last slow sync took, or has taken so far */
    uint64_t bad_for_ms;  /* since the state was last good */
    uint64_t fast_ago_ms; /* since a sync showed that the disk is fast; UINT64_MAX: never */
};

/* All limits are multiples of the election timeout. */
void disk_watch_start(const char *data_dir, uint32_t election_ms);
/* When no store is open any more. It does nothing without a start. */
void disk_watch_stop(void);
/* For any thread. */
struct disk_health disk_watch_health(void);
/* Whether a CPU quota starves the process (base/cores.h), so that its syncs only seem slow. */
void disk_watch_note_starved(bool is_starved);

struct disk_wait {
    struct list link;
    uint64_t began_ms;
    size_t bytes;
};

/* Around a synced write, on any thread. */
void disk_wait_begin(struct disk_wait *w, size_t bytes);
void disk_wait_end(struct disk_wait *w);

#endif
