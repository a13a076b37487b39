/*
 * Which keys of an index have changed, and when last: so that an export of changes needs no scan.
 *
 * Notes are kept in memory, by a replica that was asked for them, as it applies versions. They are
 * only a short cut. Whatever would leave a gap (a restart, another range, no more room) drops them,
 * and the export scans. Pieces are not noted: their records tell where they lie.
 *
 * Invariant: a key of the index with any other version above the floor is noted with at least that
 * version's timestamp.
 */
#ifndef SHARD_NOTES_H
#define SHARD_NOTES_H

#include "base/buf.h"

/* A replica's table of them, by the first eight bytes of a key. NULL is an empty one. */
struct notes;

/* Begins those of the key's index, unless they are kept already. Nothing above `newest` has been
 * applied. They end when the watermark passes `asked`. *node_bytes counts all of the node. */
void notes_watch(struct notes **all, struct slice key, uint64_t newest, uint64_t asked,
                 size_t *node_bytes);
void notes_drop(struct notes **all);
void notes_collect(struct notes **all, uint64_t watermark);

void notes_add(struct notes **all, struct slice key, uint64_t ts);

/* Those that know all changes of [start, end) above `from`, or NULL. Valid for one turn. */
struct notes *notes_covering(struct notes *all, struct slice start, struct slice end,
                             uint64_t from);
enum notes_found { NOTES_KEY, NOTES_PAUSE, NOTES_END };
/* Moves *io_key up to the first key below `end` that has changed above `from`, or a part of the way.
 * Forgets those on the way that have not changed above `needed`. */
enum notes_found notes_next(struct notes *n, struct buf *io_key, struct slice end, uint64_t from,
                            uint64_t needed);

#endif
