/* See sql/array_index.h. */
#include "sql/array_index.h"

#include "base/mem.h"

enum {
    PINS = 64,
    STRIDE = 16, /* elements from one remembered offset to the next */
};

struct pin {
    const uint8_t *bytes; /* NULL: the place is free */
    uint32_t len;
    int known;         /* the number of offsets found so far */
    uint32_t *offsets; /* of the elements STRIDE, 2 * STRIDE and so on, from the first element */
};

static _Thread_local struct pin pins[PINS];

static struct pin *pin_of(const uint8_t *bytes)
{
    return &pins[((uintptr_t)bytes * UINT64_C(0x9e3779b97f4a7c15) >> 32) % PINS];
}

bool array_pin(const struct datum *d)
{
    if (d->is_null || d->len < ARRAY_PINNED_BYTES_MIN || pin_of(d->p)->bytes == d->p) {
        return false;
    }
    struct pin *pin = pin_of(d->p);
    mem_free(pin->offsets);
    *pin = (struct pin){.bytes = d->p, .len = d->len};
    return true;
}

void array_unpin(const uint8_t *bytes)
{
    struct pin *pin = pin_of(bytes);
    if (pin->bytes == bytes) {
        mem_free(pin->offsets);
        *pin = (struct pin){0};
    }
}

void array_seek(struct array_iter *it, const struct datum *d, int index)
{
    struct pin *pin = pin_of(d->p);
    int wanted = index / STRIDE;
    if (wanted == 0 || pin->bytes != d->p || pin->len != d->len) {
        return;
    }
    if (pin->offsets == NULL) {
        pin->offsets = mem_alloc(sizeof(*pin->offsets) * (size_t)(it->count / STRIDE));
    }
    size_t all = reader_left(&it->r);
    int start = wanted < pin->known ? wanted : pin->known;
    if (start > 0) {
        (void)read_raw(&it->r, pin->offsets[start - 1]);
        it->index = start * STRIDE;
    }
    struct datum skipped;
    while (pin->known < wanted && array_next(it, &skipped)) {
        if (it->index % STRIDE == 0) {
            pin->offsets[pin->known++] = (uint32_t)(all - reader_left(&it->r));
        }
    }
}
