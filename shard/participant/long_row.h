/*
 * Rows that are longer than a piece. Their bytes are written once, in chunks; the version
 * (MVCC_LONG) holds a reference, which is all that moves into the history.
 *
 *   'b' key | stamp | number u32 | length of the stamp u8       a chunk
 *   length of the row u32 | count of chunks u32 | stamp         a reference
 *
 * Chunks go with their version when it is collected, or by their stamp when it is dead.
 */
#ifndef SHARD_LONG_ROW_H
#define SHARD_LONG_ROW_H

#include "base/store.h"

struct arena;
struct fiber;
struct part;

/* Clears `out` first. */
void long_row_chunk_key(struct buf *out, struct slice key, struct slice stamp, uint32_t number);
/* The parts of a whole 'b' key. False: damaged. */
bool long_row_parse_key(struct slice chunk_key, struct slice *out_key, struct slice *out_stamp);
void long_row_put_ref(struct buf *out, size_t len, uint32_t count, struct slice stamp);
/* Replaces what `out` holds with the row; the reference may lie there. */
struct status *long_row_load(struct store *s, struct slice key, struct slice ref,
                             struct buf *out) STATUS_MUST_CHECK;
size_t long_row_size(struct slice ref);
/* Replaces a reference with its row, and gives way between chunks. These never change, but may go
 * meanwhile: CORRUPT means damage only if the version can be neither collected nor undone yet. */
struct status *long_row_read(struct fiber *f, const struct part *p, struct arena *a,
                             struct slice key, struct slice *io_row) STATUS_MUST_CHECK;
/* Adds the deletion of its chunks to a log entry. */
struct status *long_row_delete(struct buf *entry, struct slice key,
                               struct slice ref) STATUS_MUST_CHECK;

#endif
