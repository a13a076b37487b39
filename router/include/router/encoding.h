/* Converts the text inside values between UTF-8 and a client's encoding. */
#ifndef ROUTER_ENCODING_H
#define ROUTER_ENCODING_H

#include "base/arena.h"
#include "base/encoding.h"

/* A value of the type in its binary form, which for text is the text form of any type: *io becomes
 * its form in UTF-8, and what is in `out` from there on the client's. e NULL: nothing changes. */
struct status *encoding_read_value(struct encoding *e, struct arena *a, uint32_t type,
                                   struct slice *io) STATUS_MUST_CHECK;
struct status *encoding_write_value(struct encoding *e, uint32_t type, struct buf *out,
                                    size_t from) STATUS_MUST_CHECK;

#endif
