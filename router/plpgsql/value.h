/*
 * The values of variables.
 *
 * A *cell* holds one value and owns its bytes, which grow geometrically so that appending is cheap.
 * An array that is used by subscripts is also kept as a vector of elements. After an element is
 * assigned the bytes are stale, and are made again only when the whole array is needed. A record is
 * a *shape*, which tells its fields, and one cell for each of them.
 *
 * A cell pins the bytes of an array that it hands out (sql/array_index.h), so that the statements and
 * functions that receive them find an element without walking the array.
 *
 * All memory is charged to the account of the running statement.
 */
#ifndef ROUTER_PLPGSQL_VALUE_H
#define ROUTER_PLPGSQL_VALUE_H

#include "program.h"

#include "sql/array_index.h"

/* ---- shapes ---- */

struct pl_field {
    const char *name;
    struct pl_type type;
    int ordinal; /* in a value of the composite type, which may have dropped fields between */
};

/* Immutable, and counted by references. */
struct pl_shape {
    int refs;
    type_oid type; /* a composite type, or record */
    int n;
    struct pl_field *fields;
    int nstored;      /* the fields of a value of the type, with the dropped ones */
    type_oid *stored; /* and their types */
};

/* Fields without a name are dropped ones. The ordinals are those in the list. */
struct pl_shape *pl_shape_create(type_oid type, int n, const struct pl_field *fields);
struct pl_shape *pl_shape_of_columns(const struct plan_column *columns, int n);
static inline struct pl_shape *pl_shape_ref(struct pl_shape *s)
{
    if (s != NULL) {
        s->refs++;
    }
    return s;
}
void pl_shape_unref(struct pl_shape *s);                              /* NULL is fine */
bool pl_shape_is(const struct pl_shape *x, const struct pl_shape *y); /* either may be NULL */
int pl_shape_find(const struct pl_shape *s, const char *name);        /* -1: there is none */

/* ---- cells ---- */

struct pl_array {
    struct array_shape shape;
    int count, capacity;
    struct datum *elements;
    type_oid element;
    struct arena *arena; /* of the elements' bytes; NULL if they have none */
    size_t live_bytes;
};

struct pl_cell {
    struct datum value; /* of a record only is_null counts */
    uint8_t *bytes;
    uint32_t capacity;
    bool is_stale;          /* `array` is newer than `value` */
    bool is_pinned;         /* the bytes of `value` */
    uint16_t subscripts;    /* read from the bytes since they were set */
    struct pl_array *array; /* or NULL */
    /* Of a record. One that has never had a value has no shape. */
    struct pl_shape *shape;
    struct pl_cell *fields;
};

static inline bool pl_is_inline(type_oid type)
{
    const struct type_info *t = type_find(type);
    return t == NULL || t->is_inline;
}

/* Frees everything. The cell is NULL afterwards. */
void pl_cell_clear(struct pl_cell *c);
/* The bytes must stay until the cell is set again or cleared. */
void pl_cell_borrow(struct pl_cell *c, struct datum value);
/* Copies the bytes, which may be a part of the cell's own value. */
struct status *pl_cell_set_bytes(struct pl_cell *c, struct datum value) STATUS_MUST_CHECK;
static inline STATUS_MUST_CHECK struct status *pl_cell_set(struct pl_cell *c, bool is_inline,
                                                           struct datum value)
{
    if (is_inline) {
        c->value = value;
        return NULL;
    }
    return pl_cell_set_bytes(c, value);
}
/* To a string that is not NULL. */
struct status *pl_cell_append(struct pl_cell *c, struct slice more) STATUS_MUST_CHECK;
struct status *pl_cell_flatten(struct pl_cell *c) STATUS_MUST_CHECK;
/* The cell must not be stale. Pinning a value that is no array has no effect but the cost. */
static inline void pl_cell_pin(struct pl_cell *c)
{
    c->is_pinned |= array_pin(&c->value);
}
/* The value of a cell that is no record. It is valid until the cell is changed. */
static inline STATUS_MUST_CHECK struct status *pl_cell_get(struct pl_cell *c, struct datum *out)
{
    if (c->is_stale) {
        TRY(pl_cell_flatten(c));
    }
    if (c->capacity >= ARRAY_PINNED_BYTES_MIN) {
        pl_cell_pin(c);
    }
    *out = c->value;
    return NULL;
}
/* `to` must be clear, and must be cleared also after an error. It borrows the bytes of `from`, which
 * must stay unchanged until `to` is cleared or pl_cell_inherit() is called. */
struct status *pl_cell_copy(struct pl_cell *to, struct pl_cell *from,
                            type_oid type) STATUS_MUST_CHECK;
/* Before `from` is cleared: `to` becomes the owner of the bytes that it still borrows from it. */
void pl_cell_inherit(struct pl_cell *to, struct pl_cell *from);

/* ---- arrays; the cell is not NULL ---- */

void pl_array_shape(const struct pl_cell *c, struct array_shape *out);
struct status *pl_array_get(struct pl_cell *c, const struct datum *subscripts, int n,
                            struct datum *out) STATUS_MUST_CHECK;
/* Sets *out_done to false, and changes nothing, in all unusual cases: SQL's function then decides
 * what happens. */
struct status *pl_array_set(struct pl_cell *c, const struct datum *subscripts, int n,
                            struct datum value, bool *out_done) STATUS_MUST_CHECK;

/* ---- records ---- */

/* Gives the record this shape, with all fields NULL. */
void pl_record_reshape(struct pl_cell *c, struct pl_shape *shape);
/* Copies one value for each field of the shape. */
struct status *pl_record_set(struct pl_cell *c, struct pl_shape *shape,
                             const struct datum *values) STATUS_MUST_CHECK;
/* One value for each field, in the arena. Their bytes are the cell's. */
struct status *pl_record_values(struct pl_cell *c, struct arena *a,
                                struct datum **out) STATUS_MUST_CHECK;
/* The values of the fields as one value of the shape's type. */
struct status *pl_row_build(struct arena *a, const struct pl_shape *shape,
                            const struct datum *values, struct datum *out) STATUS_MUST_CHECK;

#endif
