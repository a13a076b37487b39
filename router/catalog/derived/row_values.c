/* See row_values.h. */
#include "row_values.h"

#include "catalog/names.h"
#include "catalog/partition.h"
#include "metadata/cleared_field.h"
#include "sql/array.h"
#include "sql/composite.h"

const Sherd__V1__TypeDesc *row_type_in(const struct catalog *c, type_oid type)
{
    return type_is_row(type) || type_is_row(type_element(type))
               ? catalog_type_by_id(c, type_user_id(type))
               : nullptr;
}

// NOLINTNEXTLINE(misc-no-recursion): a type cannot contain itself
bool row_has_dropped_field(const struct catalog *c, type_oid type)
{
    const Sherd__V1__TypeDesc *row = row_type_in(c, type);
    bool has = false;
    for (size_t i = 0; row != nullptr && i < row->n_fields && !has; i++) {
        has = row->fields[i]->dropped || row_has_dropped_field(c, row->fields[i]->type);
    }
    return has;
}

static struct status *stale_field(int ordinal, const char *change)
{
    return status_hint(
        status_sql(INVALID, "42804", "attribute %d of the row has wrong type", ordinal + 1),
        "The row was made before %s. Make it again.", change);
}

// NOLINTNEXTLINE(misc-no-recursion): a type cannot contain itself
static struct status *renew(const struct catalog *c, struct arena *a, type_oid type, bool reads_all,
                            struct datum *io, bool *io_is_changed)
{
    const Sherd__V1__TypeDesc *row = io->is_null ? nullptr : row_type_in(c, type);
    if (row == nullptr) {
        return nullptr;
    }
    bool is_changed = false;
    if (type_element(type) != 0 && !reads_all && !row_has_dropped_field(c, type)) {
        /* An array that a loop passes to each statement must not be read whole each time. */
        struct datum first = DATUM_NULL;
        struct array_iter it;
        array_iter_init(&it, io);
        if (array_next(&it, &first)) {
            TRY(renew(c, a, type_element(type), reads_all, &first, &is_changed));
        }
    } else if (type_element(type) != 0) {
        int count = array_count(io);
        TRY(arena_reserve(a, io->len + ((size_t)count * sizeof(*io))));
        struct datum *elements = array_elements(a, io, &count);
        for (int i = 0; i < count; i++) {
            TRY(renew(c, a, type_element(type), reads_all, &elements[i], &is_changed));
        }
        struct array_shape shape;
        array_shape(io, &shape);
        *io = is_changed ? array_build_shape(a, type_element(type), elements, &shape) : *io;
    } else {
        struct composite value;
        TRY(composite_read(a, io, &value));
        for (int i = 0; i < value.n; i++) {
            if (value.v[i].is_null) {
                continue;
            }
            if ((size_t)i >= row->n_fields) {
                return stale_field(i, "the addition of the attribute was rolled back");
            }
            if (row->fields[i]->dropped) {
                is_changed = true;
                value.v[i] = DATUM_NULL;
            } else if (value.types[i] != row->fields[i]->type) {
                return stale_field(i, "the attribute's type was changed");
            }
            TRY(renew(c, a, value.types[i], reads_all, &value.v[i], &is_changed));
        }
        TRY(is_changed ? composite_build(a, &value, io) : nullptr);
    }
    *io_is_changed |= is_changed;
    return nullptr;
}

struct status *row_clear_dropped(const struct catalog *c, struct arena *a, type_oid type,
                                 struct datum *io, bool *io_is_changed)
{
    return renew(c, a, type, false, io, io_is_changed);
}

struct status *row_renew(const struct catalog *c, struct arena *a, type_oid type, struct datum *io)
{
    return renew(c, a, type, true, io, &(bool){false});
}

// NOLINTNEXTLINE(misc-no-recursion): a type cannot contain itself
bool row_has_lost_field(const struct catalog *then, const struct catalog *now, type_oid type)
{
    const Sherd__V1__TypeDesc *was = row_type_in(then, type);
    const Sherd__V1__TypeDesc *is = row_type_in(now, type);
    bool has = false;
    for (size_t i = 0;
         was != nullptr && is != nullptr && i < was->n_fields && i < is->n_fields && !has; i++) {
        const Sherd__V1__TypeField *f = was->fields[i];
        has = (field_is_cleared(is->fields[i]) && !field_is_cleared(f)) ||
              (!f->dropped && row_has_lost_field(then, now, f->type));
    }
    return has;
}

/* ---- fields that earlier releases have dropped ---- */

// NOLINTNEXTLINE(misc-no-recursion): a type cannot contain itself
const Sherd__V1__TypeDesc *type_find_uncleared(const struct catalog *c, type_oid type)
{
    const Sherd__V1__TypeDesc *row = row_type_in(c, type);
    const Sherd__V1__TypeDesc *found = nullptr;
    for (size_t i = 0; row != nullptr && i < row->n_fields && found == nullptr; i++) {
        const Sherd__V1__TypeField *f = row->fields[i];
        if (!field_is_cleared(f)) {
            found = f->dropped ? row : type_find_uncleared(c, f->type);
        }
    }
    return found;
}

const Sherd__V1__TypeDesc *table_find_uncleared(const struct catalog *c,
                                                const Sherd__V1__TableDesc *t)
{
    const Sherd__V1__TypeDesc *found = nullptr;
    for (size_t i = 0; i < t->n_columns && found == nullptr && !table_is_view(t); i++) {
        found = t->columns[i]->dropped ? nullptr : type_find_uncleared(c, t->columns[i]->type);
    }
    return found;
}

const Sherd__V1__TableDesc *partition_key_find_uncleared(const struct catalog *c,
                                                         const Sherd__V1__TableDesc *t)
{
    for (; t != nullptr; t = partition_parent(c, t)) {
        for (size_t i = 0; t->partition_key != nullptr && i < t->partition_key->n_columns; i++) {
            if (type_find_uncleared(c, t->partition_key->columns[i]->type) != nullptr) {
                return t;
            }
        }
    }
    return nullptr;
}
