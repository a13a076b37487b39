/* Damage to the stores of a simulated disk (mem_disk.h). */
#ifndef SIMULATED_MEM_DAMAGE_H
#define SIMULATED_MEM_DAMAGE_H

#include "simulated/mem_disk.h"

/* After one in so many flushes and synced writes, a store replaces the one copy that it keeps of itself. */
void mem_disk_keep_copies(struct mem_disk *disk, unsigned one_in, uint64_t seed);
/* For a store that is not open. Returns false if it has no copy. */
bool mem_disk_put_copy_back(struct mem_disk *disk, const char *name);
/* What an inspection would find (base/store/inspect.h). */
uint64_t mem_disk_flush_number(struct mem_disk *disk, const char *name);

/* Each key of the range vanishes or gets a wrong value, and the range durably becomes a hole
 * (base/store/holes.h). It does nothing unless the store allows holes. */
void store_mem_damage(struct store *s, struct slice start, struct slice end);
/* The range becomes a hole, as after failed reads, but its keys stay as they are. */
void store_mem_fail_reads(struct store *s, struct slice start, struct slice end);
/* Closes all such holes, as reading their blocks again would. */
void store_mem_read_again(struct store *s);

#endif
