/*
 * A run: new keys with their values as one field of a Write request, for piece_put_rows().
 *
 *   (key bytes | value bytes) ...      "bytes" is a varint length and that many; the keys rise
 */
#ifndef SHARD_RUN_H
#define SHARD_RUN_H

#include "participant/piece.h"

/* The rows borrow from `run`. CORRUPT when it is none; 54000 for a key that is too long. */
struct status *run_decode(struct arena *a, struct slice run, struct piece_row **out,
                          size_t *out_count) STATUS_MUST_CHECK;

#endif
