/* Values collected one by one, for a function whose result is an array or a set. */
#ifndef SQL_DATUMS_H
#define SQL_DATUMS_H

#include "base/scoped.h"
#include "sql/array.h"

struct datums {
    struct datum *v;
    int n, cap;
    size_t bytes;
};

/* Its bytes are borrowed. */
static inline struct status *datums_add(struct arena *a, struct datums *l, struct datum d)
{
    TRY(l->n < ARRAY_ELEMENTS_MAX ? ARENA_ROOM(a, l) : array_too_large());
    l->v[l->n++] = d;
    l->bytes += d.len + sizeof(d);
    return NULL;
}

static inline struct status *datums_array(struct arena *a, type_oid element, const struct datums *l,
                                          struct datum *out)
{
    TRY(arena_reserve(a, l->bytes));
    *out = array_build(a, element, l->v, l->n);
    return NULL;
}

/* An array as a row of a set, which holds it in its text form (struct func_def). */
static inline struct datum datums_in_set(struct arena *a, type_oid element, const struct datum *v,
                                         int n)
{
    SCOPED_BUF(text);
    struct datum array = array_build(a, element, v, n);
    array_format(NULL, &array, &text);
    return datum_bytes(arena_copy(a, buf_slice(&text)));
}

#endif
