/* See dropped_field.h. */
#include "dropped_field.h"

#include "analyze/uncleared_keys.h"
#include "base/scoped.h"
#include "catalog/derived/row_values.h"
#include "catalog/mentions.h"
#include "catalog/partition.h"
#include "ddl/access/handles.h"
#include "ddl/rows.h"
#include "ddl/table/alter.h"
#include "metadata/cleared_field.h"
#include "router_internal.h"
#include "row_type.h"
#include "txn/exempt_reads.h"
#include "type.h"

struct storing_tables {
    struct ddl *d;
    const Sherd__V1__TypeDesc *type;
    struct table_set tables;
};

static bool see_table(void *ctx, const Sherd__V1__TableDesc *t)
{
    struct storing_tables *s = ctx;
    for (size_t i = 0; i < t->n_columns && !table_is_view(t); i++) {
        const Sherd__V1__ColumnDesc *c = t->columns[i];
        if (!c->dropped && row_type_contains(s->d, c->type, s->type)) {
            table_set_add(&s->tables, s->d->a, t);
            break;
        }
    }
    return true;
}

/* The bounds of the partitions are stored values too, and decide where the rows lie. */
static struct status *check_partition_key(struct ddl *d, const Sherd__V1__TableDesc *t,
                                          const Sherd__V1__TypeDesc *type)
{
    for (size_t i = 0; t->partition_key != nullptr && i < t->partition_key->n_columns; i++) {
        if (row_type_contains(d, t->partition_key->columns[i]->type, type)) {
            return status_hint(
                status_new(
                    UNSUPPORTED,
                    "cannot remove a field of \"%s\" because table \"%s\" is partitioned by it",
                    type->name, t->name),
                "Copy the rows into a table with another partition key, and drop this one.");
        }
    }
    return nullptr;
}

static struct status *find_tables(struct ddl *d, uint32_t id, struct table_set *out)
{
    struct storing_tables s = {.d = d, .type = catalog_type_by_id(d->catalog, id)};
    each_table_mentioning(d->catalog, id, true, see_table, &s);
    for (int i = 0; i < s.tables.count; i++) {
        TRY(check_partition_key(d, s.tables.tables[i], s.type));
    }
    *out = s.tables;
    return nullptr;
}

struct status *field_check_unused(struct ddl *d, uint32_t id, uint32_t ordinal)
{
    const Sherd__V1__TypeDesc *type = catalog_type_by_id(d->catalog, id);
    struct table_set tables = {};
    return type != nullptr && ordinal < type->n_fields && !type->fields[ordinal]->dropped
               ? find_tables(d, id, &tables)
               : nullptr;
}

bool table_drops_field(const struct ddl *d, const Sherd__V1__TableDesc *t)
{
    const Sherd__V1__TableDesc *old = catalog_table_by_id(d->catalog, t->id);
    bool drops = false;
    for (size_t i = 0; old != nullptr && i < old->n_columns && i < t->n_columns; i++) {
        drops |= t->columns[i]->dropped && !old->columns[i]->dropped;
    }
    return drops;
}

static struct status *batch_has_dropped(const struct ddl *d, const struct batch *b, bool *out)
{
    SCOPED_ARENA(a);
    for (int c = 0; c < b->ncols; c++) {
        for (int row = 0; row < b->nrows && !*out; row++) {
            struct datum value = b->cols[c][row];
            TRY(row_clear_dropped(d->catalog, a, b->types[c], &value, out));
        }
    }
    return nullptr;
}

/* It reads the newest rows, which the lock keeps as they are. It would not see the transaction's own. */
static struct status *may_have_dropped(struct ddl *d, const Sherd__V1__TableDesc *t, bool *out)
{
    *out = !table_is_partitioned(t) && txn_has_written(d->x->txn, t->id);
    if (*out || table_is_partitioned(t) || is_empty_new(d, t)) {
        return nullptr;
    }
    SCOPED_ARENA(a);
    struct fragment fr = rows_fragment(a, t, t->version);
    fr.ncolumns = 0;
    for (int c = 0; c < fr.nrow_columns; c++) {
        fr.columns[fr.ncolumns] = c;
        fr.ncolumns +=
            !t->columns[c]->dropped && row_type_in(d->catalog, t->columns[c]->type) != nullptr;
    }
    struct txn_options o = {.isolation = TXN_REPEATABLE_READ, .read_only = true};
    struct txn *look = txn_begin_apart(d->router, READ_TABLE_LOCKED, &o);
    struct op *scan = txn_scan(a, look, &fr, false);
    struct batch *b = nullptr;
    struct status *st = op_next(d->f, scan, &b);
    while (st == nullptr && b != nullptr && !*out) {
        st = batch_has_dropped(d, b, out);
        st = st == nullptr && !*out ? op_next(d->f, scan, &b) : st;
    }
    op_close(scan);
    txn_rollback(d->f, look);
    return st;
}

/* The owner of a type need not be allowed to read the tables that store it. */
static struct status *without_values(struct status *st, const Sherd__V1__TableDesc *t)
{
    bool is_of_constraint = strncmp(st->sqlstate, "23", 2) == 0;
    if (!is_of_constraint && strncmp(st->sqlstate, "22", 2) != 0 && st->sqlstate[0] != 'P') {
        return st;
    }
    struct status *bare =
        is_of_constraint
            ? status_sql(CONSTRAINT, st->sqlstate, "%s", st->message)
            : status_sql(INVALID, st->sqlstate,
                         "an expression of \"%s\" fails for a row without the dropped field",
                         t->name);
    status_free(st);
    return bare;
}

/* Every rewrite clears the rows. */
static struct status *clear_table(struct ddl *d, const Sherd__V1__TableDesc *t)
{
    bool has_dropped = false;
    TRY(may_have_dropped(d, t, &has_dropped));
    if (!has_dropped) {
        return nullptr;
    }
    Sherd__V1__TableDesc *old = nullptr;
    Sherd__V1__TableDesc *fresh = nullptr;
    TRY(copy_table(d, t, &old));
    TRY(copy_table(d, t, &fresh));
    struct status *st = rewrite_table(d, old, fresh, nullptr, 0);
    st = st != nullptr ? without_values(st, old) : nullptr;
    return st == nullptr || strcmp(st->sqlstate, "23505") != 0
               ? st
               : status_hint(st,
                             "Two rows of \"%s\" differ only in a dropped field. Delete one of "
                             "them, or drop this key first.",
                             old->name);
}

static struct status *mark_cleared(struct ddl *d, uint32_t id)
{
    const Sherd__V1__TableDesc *old = catalog_table_by_id(d->catalog, id);
    if (old != nullptr) {
        Sherd__V1__TableDesc *t = nullptr;
        TRY(copy_table(d, old, &t));
        for (size_t i = 0; i < t->n_columns; i++) {
            if (t->columns[i]->dropped && !t->columns[i]->is_virtual) {
                t->columns[i]->typmod = TYPMOD_CLEARED;
            }
        }
        return commit_table(d, t);
    }
    Sherd__V1__TypeDesc *type = nullptr;
    TRY(pb_copy(catalog_type_by_id(d->catalog, id), d->a, (void **)&type));
    for (size_t i = 0; i < type->n_fields; i++) {
        if (type->fields[i]->dropped) {
            type->fields[i]->typmod = TYPMOD_CLEARED;
        }
    }
    type_put(d, type);
    return ddl_apply(d);
}

static bool has_own_uncleared(const Sherd__V1__TypeDesc *type)
{
    bool has = false;
    for (size_t i = 0; type != nullptr && i < type->n_fields; i++) {
        has |= type->fields[i]->dropped && !field_is_cleared(type->fields[i]);
    }
    return has;
}

/* Until the upgrade is finished, the previous release can store uncleared values whatever the mark says. */
static bool may_mark(const struct ddl *d)
{
    return version_has(meta_version(d->router->meta), FEATURE_CLEARED_FIELDS);
}

struct status *dropped_fields_clear(struct ddl *d, uint32_t id)
{
    if (!has_own_uncleared(catalog_type_by_id(d->catalog, id))) {
        return nullptr;
    }
    struct table_set tables = {};
    TRY(find_tables(d, id, &tables));
    if (!may_mark(d)) {
        return tables.count == 0
                   ? nullptr
                   : status_hint(status_new(UNSUPPORTED,
                                            "cannot remove a field from the values in \"%s\" "
                                            "during an upgrade",
                                            tables.tables[0]->name),
                                 "Once all nodes run the new release, finish the upgrade with "
                                 "\"sherd upgrade finish\".");
    }
    TRY(mark_cleared(d, id));
    for (int i = 0; i < tables.count; i++) {
        TRY(ddl_touch(d, table_now(d, tables.ids[i])));
    }
    if (tables.count > 0) {
        TRY(ddl_apply(d));
    }
    for (int i = 0; i < tables.count; i++) {
        TRY(clear_table(d, table_now(d, tables.ids[i])));
    }
    return nullptr;
}

struct status *dropped_fields_clear_in_table(struct ddl *d, uint32_t table_id)
{
    for (;;) {
        const Sherd__V1__TypeDesc *type = table_find_uncleared(d->catalog, table_now(d, table_id));
        if (type == nullptr) {
            return nullptr;
        }
        uint32_t id = type->id;
        TRY(open_object(d, ACL_TYPE, id, NEED_OWNER));
        TRY(dropped_fields_clear(d, id));
    }
}

static bool is_uncleared_key(const struct status *st)
{
    return st != nullptr && strcmp(st->sqlstate, "55000") == 0;
}

static struct status *has_uncleared_key(const struct ddl *d, const Sherd__V1__TableDesc *t,
                                        bool *out)
{
    struct status *st = table_check_cleared_keys(&d->x->env, t);
    *out = is_uncleared_key(st);
    if (!*out) {
        return st;
    }
    status_free(st);
    return nullptr;
}

/* A table's row type is marked only for a key, and only by its owner, because that locks the table. */
static struct status *may_mark_for(struct ddl *d, const Sherd__V1__TableDesc *t,
                                   const Sherd__V1__TypeDesc *type, bool *out)
{
    struct storing_tables s = {.d = d, .type = type};
    each_table_mentioning(d->catalog, type->id, true, see_table, &s);
    *out = s.tables.count <= 1 && may_mark(d);
    if (*out && catalog_table_by_id(d->catalog, type->id) != nullptr) {
        TRY(has_uncleared_key(d, t, out));
        *out = *out && !status_consume(open_object(d, ACL_TYPE, type->id, NEED_OWNER));
    }
    return nullptr;
}

struct status *dropped_fields_admit_table(struct ddl *d, uint32_t table_id)
{
    const Sherd__V1__TypeDesc *type = table_find_uncleared(d->catalog, table_now(d, table_id));
    while (type != nullptr) {
        bool may = false;
        TRY(may_mark_for(d, table_now(d, table_id), type, &may));
        if (!may) {
            break;
        }
        open_dependent(d, type->id);
        TRY(mark_cleared(d, type->id));
        type = table_find_uncleared(d->catalog, table_now(d, table_id));
    }
    if (type == nullptr) {
        return nullptr;
    }
    struct status *st = table_check_cleared_keys(&d->x->env, table_now(d, table_id));
    return !is_uncleared_key(st)
               ? st
               : status_hint(st,
                             "Once the upgrade is finished, the owner of type \"%s\" must run "
                             "REINDEX TABLE on a table that stores it. An empty one will do.",
                             type->name);
}

struct status *dropped_fields_refuse_keys(const struct ddl *d, const Sherd__V1__TableDesc *t)
{
    const Sherd__V1__TableDesc *old = catalog_table_by_id(d->catalog, t->id);
    if (old == nullptr || d->x == nullptr) {
        return nullptr;
    }
    bool had_one = false;
    TRY(has_uncleared_key(d, old, &had_one));
    return had_one ? nullptr : table_check_cleared_keys(&d->x->env, t);
}
