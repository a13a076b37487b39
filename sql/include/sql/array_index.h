/*
 * Constant-time subscripts for large arrays.
 *
 * Elements vary in length, so array_get() has to walk an array from its beginning. The owner of a
 * large array may pin it, which promises that its bytes stay unchanged until it is unpinned. Then
 * array_get() remembers the offsets that it has passed, whichever statement or function asks.
 *
 * Each thread has a small table of pins. An array that loses its place to another is walked again.
 */
#ifndef SQL_ARRAY_INDEX_H
#define SQL_ARRAY_INDEX_H

#include "sql/array.h"

enum { ARRAY_PINNED_BYTES_MIN = 256 };

/* Returns false, and does nothing, if the value is small or already pinned. */
bool array_pin(const struct datum *d);
void array_unpin(const uint8_t *bytes);

/* If `d` is pinned, moves a new iterator close to the element with this index, but not past it. */
void array_seek(struct array_iter *it, const struct datum *d, int index);

#endif
