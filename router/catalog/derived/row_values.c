/* See row_values.h. */
#include "row_values.h"

#include "base/scoped.h"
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

// NOLINTNEXTLINE(misc-no-recursion): a type cannot contain itself
struct status *row_clear_dropped(const struct catalog *c, struct arena *a, type_oid type,
                                 struct datum *io, bool *io_is_changed)
{
    const Sherd__V1__TypeDesc *row = io->is_null ? nullptr : row_type_in(c, type);
    if (row == nullptr) {
        return nullptr;
    }
    bool is_changed = false;
    if (type_element(type) != 0 && !row_has_dropped_field(c, type)) {
        /* An array that a loop passes to each statement must not be read whole each time. */
        struct datum first = DATUM_NULL;
        struct array_iter it;
        array_iter_init(&it, io);
        if (array_next(&it, &first)) {
            TRY(row_clear_dropped(c, a, type_element(type), &first, &is_changed));
        }
    } else if (type_element(type) != 0) {
        int count = array_count(io);
        TRY(arena_reserve(a, io->len + ((size_t)count * sizeof(*io))));
        struct datum *elements = array_elements(a, io, &count);
        for (int i = 0; i < count; i++) {
            TRY(row_clear_dropped(c, a, type_element(type), &elements[i], &is_changed));
        }
        struct array_shape shape;
        array_shape(io, &shape);
        *io = is_changed ? array_build_shape(a, type_element(type), elements, &shape) : *io;
    } else {
        struct composite value;
        TRY(composite_read(a, io, &value));
        for (int i = 0; i < value.n && (size_t)i < row->n_fields; i++) {
            if (row->fields[i]->dropped) {
                is_changed |= !value.v[i].is_null;
                value.v[i] = DATUM_NULL;
            } else if (!value.v[i].is_null && value.types[i] != row->fields[i]->type) {
                return status_hint(
                    status_sql(INVALID, "42804", "attribute %d of the row has wrong type", i + 1),
                    "The row was made before the attribute's type was changed. Make it again.");
            }
            TRY(row_clear_dropped(c, a, value.types[i], &value.v[i], &is_changed));
        }
        TRY(is_changed ? composite_build(a, &value, io) : nullptr);
    }
    *io_is_changed |= is_changed;
    return nullptr;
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

/* It errs on the safe side: any occurrence of a name counts, and so does what may be the whole row. */
static bool text_has_uncleared(const struct catalog *c, const Sherd__V1__TableDesc *t,
                               const char *sql)
{
    bool has = false;
    for (size_t i = 0; i < t->n_columns && !has; i++) {
        const Sherd__V1__ColumnDesc *column = t->columns[i];
        has = !column->dropped && type_find_uncleared(c, column->type) != nullptr &&
              (strstr(sql, column->name) != nullptr || strstr(sql, "\"\"") != nullptr ||
               strstr(sql, ".*") != nullptr);
    }
    return has;
}

bool index_has_uncleared(const struct catalog *c, const Sherd__V1__TableDesc *t,
                         const Sherd__V1__IndexDesc *ix)
{
    bool has = text_has_uncleared(c, t, ix->where_sql);
    for (size_t i = 0; i < ix->n_columns && !has; i++) {
        const Sherd__V1__ColumnDesc *column = t->columns[ix->columns[i]->ordinal];
        has = column->is_virtual ? text_has_uncleared(c, t, column->generated_sql)
                                 : type_find_uncleared(c, column->type) != nullptr;
    }
    return has;
}

static struct status *refuse_key(const struct catalog *c, const Sherd__V1__TableDesc *t,
                                 const char *kind, const char *name)
{
    SCOPED_ARENA(a);
    return status_hint(
        status_sql(CONSTRAINT, "55000",
                   "%s \"%s\" may depend on a field that an earlier release has dropped", kind,
                   name),
        "Run REINDEX TABLE %s.%s first.", quote_name(a, schema_name(c, t->schema_id)),
        quote_name(a, t->name));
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

struct status *table_check_cleared_keys(const struct catalog *c, const Sherd__V1__TableDesc *t)
{
    if (table_find_uncleared(c, t) == nullptr) {
        return nullptr;
    }
    const Sherd__V1__TableDesc *parent = partition_key_find_uncleared(c, t);
    if (parent != nullptr) {
        return status_hint(status_sql(CONSTRAINT, "55000",
                                      "the partition key of \"%s\" may depend on a field that an "
                                      "earlier release has dropped",
                                      parent->name),
                           "Copy its rows into a table without partitions, and drop it. Then run "
                           "REINDEX TABLE on the copy.");
    }
    for (size_t i = 0; i < t->n_indexes; i++) {
        if (index_has_uncleared(c, t, t->indexes[i])) {
            return refuse_key(c, t, "index", t->indexes[i]->name);
        }
    }
    for (size_t i = 0; i < t->n_constraints; i++) {
        const Sherd__V1__ConstraintDesc *key = t->constraints[i];
        for (size_t k = 0; key->ref_table_id != 0 && k < key->n_ordinals; k++) {
            if (type_find_uncleared(c, t->columns[key->ordinals[k]]->type) != nullptr) {
                return refuse_key(c, t, "foreign key", key->name);
            }
        }
    }
    return nullptr;
}
