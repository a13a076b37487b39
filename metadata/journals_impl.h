/* The list of journals (metadata/journals.h), on the metadata leader. */
#ifndef METADATA_JOURNALS_IMPL_H
#define METADATA_JOURNALS_IMPL_H

#include "fsm.h"

/* K5: whether the shard has a listed journal. */
bool journals_in_map(const struct omap *map, uint64_t shard_id);
/* Journals may have lost commits: no stream goes on from a position below the timestamp. */
void journals_give_up(struct meta_batch *b, uint64_t ts);

#endif
