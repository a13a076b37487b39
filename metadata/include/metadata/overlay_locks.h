/* For the overlay of a transaction that has locked very many tables, such as DROP DATABASE. */
#ifndef METADATA_OVERLAY_LOCKS_H
#define METADATA_OVERLAY_LOCKS_H

#include "metadata/catalog.h"

/* Shows the table with this version and without its changing_job. The rest of the descriptor is shared. */
void catalog_overlay_lock(struct catalog *c, uint32_t table_id, uint64_t version);
/* In how many descriptors the snapshot differs from the one that it follows. */
size_t catalog_change_count(const struct catalog *c);

#endif
