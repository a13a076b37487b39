/* See table_changes.h. */
#include "table_changes.h"

#include "catalog/derived/row_values.h"
#include "catalog/derived/rule_marks.h"
#include "schema_txn_impl.h"

static bool is_same_column(const Sherd__V1__ColumnDesc *old, const Sherd__V1__ColumnDesc *c)
{
    return strcmp(old->name, c->name) == 0 && old->type == c->type && old->domain == c->domain &&
           old->dropped == c->dropped && (old->not_null || !c->not_null);
}

/* An old snapshot would see a new column without the values that its transaction has given it. */
static bool only_adds_columns(const Sherd__V1__TableDesc *old, const Sherd__V1__TableDesc *t,
                              bool has_written)
{
    bool only_adds = t->n_columns >= old->n_columns;
    for (size_t i = 0; i < t->n_columns && only_adds; i++) {
        const Sherd__V1__ColumnDesc *c = t->columns[i];
        only_adds = i < old->n_columns ? is_same_column(old->columns[i], c)
                                       : c->is_virtual || c->dropped ||
                                             (!has_written && (!c->not_null || c->has_missing));
    }
    return only_adds;
}

/* New members of these lists come last. */
static bool only_appends(const uint32_t *old, size_t nold, const uint32_t *ids, size_t n)
{
    return n >= nold && (nold == 0 || memcmp(old, ids, nold * sizeof(*ids)) == 0);
}

static bool keeps_rows_in_place(const Sherd__V1__TableDesc *old, const Sherd__V1__TableDesc *t)
{
    if (old->n_indexes == 0 || t->n_indexes == 0) {
        return old->n_indexes == t->n_indexes;
    }
    /* The end of a partition key's mark sets usable_from. That only stops pruning, unless rows were in the way. */
    bool is_verified = old->partition_key != NULL && ruled_is_marked(ruled_partition_key(old)) &&
                       ruled_problem(ruled_partition_key(old)) == NULL &&
                       t->indexes[0]->usable_from != INDEX_USABLE_BY_MAKER;
    return old->indexes[0]->index_id == t->indexes[0]->index_id &&
           (is_verified || old->indexes[0]->usable_from == t->indexes[0]->usable_from);
}

static bool only_adds(const Sherd__V1__TableDesc *old, const Sherd__V1__TableDesc *t,
                      bool has_written)
{
    return strcmp(old->name, t->name) == 0 && old->schema_id == t->schema_id &&
           strcmp(old->view_sql, t->view_sql) == 0 && old->materialized == t->materialized &&
           keeps_rows_in_place(old, t) && only_adds_columns(old, t, has_written) &&
           only_appends(old->partitions, old->n_partitions, t->partitions, t->n_partitions) &&
           old->n_heirs == t->n_heirs &&
           only_appends(old->heirs, old->n_heirs, t->heirs, t->n_heirs);
}

/* Older versions of its rows may still have a value for that field. */
static bool has_lost_field(struct schema_txn *s, const Sherd__V1__TableDesc *t)
{
    bool has = false;
    for (size_t i = 0; i < t->n_columns && !has; i++) {
        type_oid type = t->columns[i]->type;
        if (type_is_row(type) || type_is_row(type_element(type))) {
            struct catalog *now = schema_catalog(s);
            has = row_has_lost_field(s->base, now, type);
            catalog_unref(now);
        }
    }
    return has;
}

static uint64_t readable_since(struct schema_txn *s, const Sherd__V1__TableDesc *old,
                               const Sherd__V1__TableDesc *t)
{
    if (old == NULL) {
        return t->parent_id != 0 ? BORN_AS_PARTITION : 0; /* It is empty in any older snapshot. */
    }
    if (!only_adds(old, t, s->txn != NULL && txn_has_written(s->txn, t->id)) ||
        has_lost_field(s, t)) {
        return 0;
    }
    if (old->readable_since == BORN_AS_PARTITION && old->parent_id != t->parent_id) {
        return BORN_AS_PARTITION + 1; /* This too is below every snapshot. */
    }
    return old->readable_since != 0 ? old->readable_since : old->changed_at + 1;
}

void table_stamp_change(struct schema_txn *s, Sherd__V1__TableDesc *t, uint64_t commit)
{
    const Sherd__V1__TableDesc *old = catalog_table_by_id(s->base, t->id);
    t->form_stamp = old != NULL && !schema_owns(s, t->id) ? table_form_stamp(old) : 0;
    t->readable_since = readable_since(s, old, t);
    t->detached_at = t->detached_at == DETACHED_AT_COMMIT ? commit : t->detached_at;
    t->rekeyed_at = t->rekeyed_at == REKEYED_AT_COMMIT ? commit : t->rekeyed_at;
    t->changed_at = commit;
}

/* Both changes lock the partition in ACCESS EXCLUSIVE mode, which moves its form stamp. */
bool table_may_have_other_rows(const struct catalog *c, const Sherd__V1__TableDesc *t,
                               uint64_t snapshot)
{
    for (size_t i = 0; t->changed_at > snapshot && i < t->n_partitions; i++) {
        const Sherd__V1__TableDesc *part = catalog_table_by_id(c, t->partitions[i]);
        if (part != NULL && table_form_stamp(part) - 1 > snapshot &&
            (part->partition_bound->is_default || part->readable_since != BORN_AS_PARTITION)) {
            return true;
        }
    }
    return false;
}
