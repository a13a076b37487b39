/* See ring_file.h. */
#include "ring_file.h"

#include "base/buf.h"
#include "base/check.h"
#include "base/scoped.h"

#include <xxhash.h>

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#define SLOTS_A_READ 256

struct status *ring_put(const struct ring_file *r, uint64_t number, struct slice record)
{
    ASSERT(r->slot_bytes <= RING_SLOT_BYTES_MAX);
    if (record.len > r->slot_bytes - RING_HEAD_BYTES) {
        return status_new(LIMIT, "a record of %zu bytes does not fit \"%s\"", record.len, r->path);
    }
    uint8_t slot[RING_SLOT_BYTES_MAX] = {0};
    set_u32(slot, XXH32(record.data, record.len, 0));
    set_u16(slot + 4, (uint16_t)record.len);
    slice_copy(slot + RING_HEAD_BYTES, record);
    off_t at = (off_t)(number % r->slot_count * r->slot_bytes);
    int fd = open(r->path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    ssize_t written = fd >= 0 ? pwrite(fd, slot, r->slot_bytes, at) : -1;
    int error = written < 0 ? errno : ENOSPC;
    if (fd >= 0) {
        close(fd);
    }
    return written == (ssize_t)r->slot_bytes
               ? NULL
               : status_new(IO, "cannot write \"%s\": %s", r->path, strerror(error));
}

static void visit_slots(const struct ring_file *r, struct slice slots,
                        void (*fn)(void *ctx, struct slice record), void *ctx)
{
    for (size_t at = 0; at + r->slot_bytes <= slots.len; at += r->slot_bytes) {
        const uint8_t *slot = slots.data + at;
        struct slice record = slice_make(slot + RING_HEAD_BYTES, get_u16(slot + 4));
        if (record.len > 0 && record.len <= r->slot_bytes - RING_HEAD_BYTES &&
            get_u32(slot) == XXH32(record.data, record.len, 0)) {
            fn(ctx, record);
        }
    }
}

struct status *ring_each(const struct ring_file *r, uint64_t first, uint64_t count,
                         void (*fn)(void *ctx, struct slice record), void *ctx)
{
    int fd = open(r->path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return errno == ENOENT ? NULL
                               : status_new(IO, "cannot open \"%s\": %s", r->path, strerror(errno));
    }
    SCOPED_BUF(chunk);
    uint8_t *slots = buf_extend(&chunk, SLOTS_A_READ * r->slot_bytes);
    struct status *st = NULL;
    uint64_t slot = first % r->slot_count;
    for (uint64_t left = count < r->slot_count ? count : r->slot_count; left > 0 && st == NULL;) {
        uint64_t n = left < SLOTS_A_READ ? left : SLOTS_A_READ;
        n = n < r->slot_count - slot ? n : r->slot_count - slot;
        ssize_t got = pread(fd, slots, n * r->slot_bytes, (off_t)(slot * r->slot_bytes));
        if (got < 0) {
            st = status_new(IO, "cannot read \"%s\": %s", r->path, strerror(errno));
        } else {
            visit_slots(r, slice_make(slots, (size_t)got), fn, ctx);
        }
        left -= n;
        slot = (slot + n) % r->slot_count;
    }
    close(fd);
    return st;
}
