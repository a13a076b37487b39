/* The store of base/store.h in memory, on a simulated disk that fails on demand. */
#ifndef SIMULATED_MEM_DISK_H
#define SIMULATED_MEM_DISK_H

#include "base/store.h"

/* A simulated disk outlives the store opened on it, as a disk outlives a process. */
struct mem_disk;
struct mem_disk *mem_disk_create(uint64_t seed);
void mem_disk_destroy(struct mem_disk *d);
/* Power cut: each batch that was neither synced nor flushed survives with the probability
 * keep_percent, drawn from the seed, independently of the others. 100 = a process crash (kill -9):
 * nothing is lost, and nothing becomes durable by it. A write that failed may turn out written.
 * Handles open before are dead: they answer IO, and may be closed or forgotten. */
void mem_disk_crash(struct mem_disk *d, int keep_percent);
/* The next writes fail with IO (or LIMIT 53100) until cleared. */
void mem_disk_fail_writes(struct mem_disk *d, enum status_code code);
/* Keys that begin so cannot be read (IO), as if their table file did not open; an empty prefix ends
 * it. */
void mem_disk_fail_reads(struct mem_disk *d, struct slice prefix);
/* What store_is_behind() answers. */
void mem_disk_set_behind(struct mem_disk *d, bool on);
/* Sets what store_pressure() answers for the stores of a simulated disk. */
void mem_disk_set_pressure(struct mem_disk *d, unsigned pressure);
/* Planted fault for the simulator: pretends to sync and does not. */
void mem_disk_skip_sync(struct mem_disk *d, bool on);
struct status *store_mem_open(struct mem_disk *d, const char *name,
                              struct store **out_store) STATUS_MUST_CHECK;

#endif
