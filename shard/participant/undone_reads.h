/*
 * What writes have read, for the time after they are undone (docs/internals/protocol.md, W6).
 *
 * An insert that succeeds tells the client that its key was absent, and a foreign key check that the
 * parent exists. Locks keep that true, so nothing is recorded at first. But ROLLBACK TO releases the
 * locks, and the client still knows. At SERIALIZABLE such keys therefore become read spans, in which
 * only a key that appears or disappears is a change.
 */
#ifndef SHARD_UNDONE_READS_H
#define SHARD_UNDONE_READS_H

#include "work.h"

/* Records what the requests after to_seq have found. It must precede the undo of their writes. */
void undone_reads_record(struct work *w, uint64_t to_seq);

#endif
