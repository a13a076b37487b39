/*
 * A file of a fixed number of slots, each with one record. Record n goes into slot n modulo the
 * number of slots, so the file never grows beyond its size and needs no header.
 *
 *   slot: checksum u32 (XXH32 of the record) | length u16 | record | zeros
 *
 * Writes are not synced. A slot that a crash has torn fails its checksum and counts as empty.
 * All functions block, so they belong on a worker.
 */
#ifndef SERVER_CONSOLE_RING_FILE_H
#define SERVER_CONSOLE_RING_FILE_H

#include "base/slice.h"
#include "base/status.h"

#define RING_SLOT_BYTES_MAX 512
#define RING_HEAD_BYTES 6

struct ring_file {
    char *path; /* the file is opened for each use, and made by the first write */
    size_t slot_bytes;
    uint64_t slot_count;
};

struct status *ring_put(const struct ring_file *r, uint64_t number,
                        struct slice record) STATUS_MUST_CHECK;
/* Calls fn with the records in the slots of `count` numbers from `first` on, each slot at most once.
 * A slot may still hold a record of an earlier round. */
struct status *ring_each(const struct ring_file *r, uint64_t first, uint64_t count,
                         void (*fn)(void *ctx, struct slice record), void *ctx) STATUS_MUST_CHECK;

#endif
