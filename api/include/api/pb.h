/*
 * Protobuf messages to bytes and back, in an arena. The generated structs are the interface between
 * the parts; this is the edge where they meet a wire or a disk.
 *
 * Unpacking never trusts: sizes are bounded by the caller's arena budget, a message that does not
 * parse is CORRUPT, one that would not fit is LIMIT. Nothing that was unpacked is ever freed by
 * itself: it goes with the arena.
 *
 * Thread rule: as the arena's.
 */
#ifndef API_PB_H
#define API_PB_H

#include "base/arena.h"
#include "base/buf.h"
#include "base/slice.h"
#include "base/status.h"

#include <protobuf-c/protobuf-c.h>

/* *out_message is of the type that d describes. The bytes are copied, not kept. */
struct status *pb_unpack(const ProtobufCMessageDescriptor *d, struct arena *a, struct slice bytes,
                         void **out_message) STATUS_MUST_CHECK;
/* The same. If a field fills most of `room` (or NULL), the arena takes that memory for it. */
struct status *pb_unpack_into(const ProtobufCMessageDescriptor *d, struct arena *a,
                              struct buf *room, struct slice bytes,
                              void **out_message) STATUS_MUST_CHECK;

/* Refuses (INVALID, 22021) a message with a zero byte in a string: unpacked strings end at one, so
 * what follows would be lost without a word. For what clients send. */
struct status *pb_check_strings(const ProtobufCMessageDescriptor *d,
                                struct slice bytes) STATUS_MUST_CHECK;

/* Reads up to the end of the next length-delimited field. False at the end of the message, and if
 * the bytes are no message. */
bool pb_next_bytes(struct reader *r, uint64_t *out_field, struct slice *out);

/* Appends. `message` is any generated struct. */
void pb_pack(const void *message, struct buf *out);
size_t pb_packed_size(const void *message);
struct slice pb_pack_in(const void *message, struct arena *a);
/* A deep copy in the arena, through the wire form. */
struct status *pb_copy(const void *message, struct arena *a, void **out_message) STATUS_MUST_CHECK;

/* A field of bytes as a slice, and back. Both borrow. */
static inline struct slice pb_slice(ProtobufCBinaryData b)
{
    return slice_make(b.data, b.len);
}

static inline ProtobufCBinaryData pb_bytes(struct slice s)
{
    return (ProtobufCBinaryData){.len = s.len, .data = (uint8_t *)(uintptr_t)s.data};
}

static inline ProtobufCBinaryData pb_bytes_in(struct arena *a, struct slice s)
{
    return pb_bytes(arena_copy(a, s));
}

/* The `free` of a ProtobufCAllocator whose memory goes with an arena. */
static inline void pb_free_nothing(void *data, void *p)
{
    (void)data;
    (void)p;
}

#endif
