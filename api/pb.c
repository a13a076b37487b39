/*
 * protobuf-c over arenas, api/pb.h. The one trap closed here: a hostile message may ask for many
 * times its own size (a struct for every two-byte unknown field), so every allocation is checked
 * against the arena's budget and a refusal ends the unpacking.
 */
#include "api/pb.h"

#include "base/check.h"
#include "base/long_bytes.h"

#include <string.h>

static void *pb_alloc(void *data, size_t size)
{
    struct arena *a = data;
    struct status *st = arena_reserve(a, size);
    if (status_consume(st)) {
        return NULL;
    }
    return arena_alloc(a, size);
}

struct checked_arena {
    struct arena *arena;
    struct buf *room;
    bool is_over_budget;
};

static void *checked_alloc(void *data, size_t size)
{
    struct checked_arena *c = data;
    if (c->room != NULL && size > c->room->cap / 2 && size <= c->room->cap &&
        !status_consume(arena_reserve(c->arena, size))) {
        void *taken = c->room->data;
        buf_init(c->room);
        arena_take(c->arena, taken, size);
        return taken;
    }
    void *p = pb_alloc(c->arena, size);
    c->is_over_budget = c->is_over_budget || p == NULL;
    return p;
}

struct status *pb_unpack(const ProtobufCMessageDescriptor *d, struct arena *a, struct slice bytes,
                         void **out_message)
{
    return pb_unpack_into(d, a, NULL, bytes, out_message);
}

struct status *pb_unpack_into(const ProtobufCMessageDescriptor *d, struct arena *a,
                              struct buf *room, struct slice bytes, void **out_message)
{
    struct checked_arena c = {.arena = a, .room = room};
    ProtobufCAllocator allocator = {
        .alloc = checked_alloc, .free = pb_free_nothing, .allocator_data = &c};
    /* protobuf-c wants a non-NULL pointer even for no bytes. */
    const uint8_t *data = bytes.data == NULL ? (const uint8_t *)"" : bytes.data;
    ProtobufCMessage *m = protobuf_c_message_unpack(d, &allocator, bytes.len, data);
    if (m != NULL) {
        *out_message = m;
        return NULL;
    }
    if (c.is_over_budget) {
        return status_sql(LIMIT, "53200", "message %s of %zu bytes does not fit the memory budget",
                          d->name, bytes.len);
    }
    return status_new(CORRUPT, "message %s of %zu bytes does not parse", d->name, bytes.len);
}

#define NESTING_MAX 100 /* messages in messages that are looked into */

bool pb_next_bytes(struct reader *r, uint64_t *out_field, struct slice *out)
{
    while (reader_left(r) > 0 && reader_ok(r)) {
        uint64_t tag = read_varint(r);
        switch (tag & 7) {
        case 0:
            (void)read_varint(r);
            break;
        case 1:
            (void)read_raw(r, 8);
            break;
        case 2:
            *out_field = tag >> 3;
            *out = read_bytes(r);
            return reader_ok(r);
        case 5:
            (void)read_raw(r, 4);
            break;
        default:
            return false;
        }
    }
    return false;
}

static struct status *check_strings(const ProtobufCMessageDescriptor *d, struct slice bytes,
                                    int depth)
{
    struct reader r;
    reader_init(&r, bytes);
    uint64_t number;
    struct slice value;
    while (pb_next_bytes(&r, &number, &value)) { /* If it is no message, unpacking says so. */
        const ProtobufCFieldDescriptor *field =
            protobuf_c_message_descriptor_get_field(d, (unsigned)number);
        if (field == NULL || value.len == 0 || memchr(value.data, 0, value.len) == NULL) {
            continue;
        }
        if (field->type == PROTOBUF_C_TYPE_STRING) {
            return status_detail(
                status_sql(INVALID, "22021", "invalid byte sequence for encoding \"UTF8\": 0x00"),
                "The field \"%s\" of %s has a zero byte.", field->name, d->name);
        }
        if (field->type == PROTOBUF_C_TYPE_MESSAGE && depth < NESTING_MAX) {
            TRY(check_strings(field->descriptor, value, depth + 1));
        }
    }
    return NULL;
}

struct status *pb_check_strings(const ProtobufCMessageDescriptor *d, struct slice bytes)
{
    return check_strings(d, bytes, 0);
}

size_t pb_packed_size(const void *message)
{
    return protobuf_c_message_get_packed_size(message);
}

void pb_pack(const void *message, struct buf *out)
{
    size_t size = pb_packed_size(message);
    if (size == 0) {
        return;
    }
    uint8_t *p = buf_extend(out, size);
    size_t written = protobuf_c_message_pack(message, p);
    ASSERT(written == size);
}

struct slice pb_pack_in(const void *message, struct arena *a)
{
    size_t size = pb_packed_size(message);
    uint8_t *p = arena_alloc(a, size + 1);
    size_t written = protobuf_c_message_pack(message, p);
    ASSERT(written == size);
    return slice_make(p, size);
}

struct status *pb_copy(const void *message, struct arena *a, void **out_message)
{
    const ProtobufCMessage *m = message;
    TRY(arena_reserve(a, pb_packed_size(message) + 1));
    return pb_unpack(m->descriptor, a, pb_pack_in(message, a), out_message);
}
