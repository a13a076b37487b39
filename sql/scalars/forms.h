/* How the types of this folder declare their text and binary forms (struct type_ops). */
#ifndef SQL_SCALARS_FORMS_H
#define SQL_SCALARS_FORMS_H

#include "functions/funcs.h"
#include "types/type_ops.h"
#include "types/value.h"

/* From the text or the binary form s. */
#define FORM_READ(name)                                                                            \
    static struct status *name(UNUSED struct arena *a, UNUSED const struct type_io *io,            \
                               UNUSED const struct type_info *t, UNUSED int32_t typmod,            \
                               struct slice s, struct datum *out)
#define FORM_WRITE(name)                                                                           \
    static void name(UNUSED const struct type_io *io, UNUSED const struct type_info *t,            \
                     const struct datum *d, struct buf *out)

/* Up to eight bytes as a big-endian number, and back. */
static inline uint64_t form_number(struct slice s)
{
    uint64_t v = 0;
    for (size_t i = 0; i < s.len; i++) {
        v = v << 8 | s.data[i];
    }
    return v;
}

static inline struct datum form_number_bytes(struct arena *a, uint64_t v, size_t size)
{
    uint8_t *p = arena_alloc(a, 8);
    set_u64(p, v);
    return datum_bytes(slice_make(p + 8 - size, size));
}

/* Text is read by cutting its front off. The next byte, 0 at the end. */
static inline uint8_t form_peek(struct slice s)
{
    return s.len > 0 ? s.data[0] : 0;
}

static inline uint8_t form_next(struct slice *s)
{
    s->len--;
    return *s->data++;
}

static inline bool form_take(struct slice *s, char c)
{
    return s->len > 0 && s->data[0] == (uint8_t)c && form_next(s) != 0;
}

static inline void form_skip_blanks(struct slice *s)
{
    while (is_blank(form_peek(*s))) {
        form_next(s);
    }
}

static inline uint64_t form_number_of(const struct datum *d)
{
    return form_number(datum_slice(d));
}

#endif
