/* Compression of values that are written once and kept in memory. It is part of sherd::archive. */
#ifndef API_COMPRESS_H
#define API_COMPRESS_H

#include "base/buf.h"
#include "base/status.h"

/* Both append to `out`. */
struct status *compress_bytes(struct slice plain, struct buf *out) STATUS_MUST_CHECK;
struct status *decompress_bytes(struct slice packed, size_t bytes_max,
                                struct buf *out) STATUS_MUST_CHECK;
/* Decompresses the first of several concatenated values, and removes it from *io_packed. */
struct status *decompress_next(struct slice *io_packed, struct buf *out) STATUS_MUST_CHECK;

#endif
