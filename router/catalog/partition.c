/* See partition.h. */
#include "partition.h"

#include "base/check.h"
#include "base/scoped.h"
#include "collation.h"
#include "inherit.h"
#include "sql/collator.h"
#include "sql/partition_hash.h"
#include "permitted.h"
#include "table.h"

#include <stdlib.h>

/* ---- relatives ---- */

const Sherd__V1__TableDesc *partition_parent(const struct catalog *c, const Sherd__V1__TableDesc *t)
{
    return t->parent_id != 0 ? catalog_table_by_id(c, t->parent_id) : NULL;
}

size_t partition_family_size(const struct catalog *c, const Sherd__V1__TableDesc *t)
{
    size_t n = 1;
    for (size_t i = 0; t != NULL && i < t->n_partitions; i++) {
        n += partition_family_size(c, catalog_table_by_id(c, t->partitions[i]));
    }
    return n;
}

const Sherd__V1__TableDesc **partition_family(const struct catalog *c, struct arena *a,
                                              const Sherd__V1__TableDesc *t, int *out_n)
{
    size_t size = partition_family_size(c, t);
    const Sherd__V1__TableDesc **all = ARENA_ARRAY(a, const Sherd__V1__TableDesc *, size);
    int n = 0;
    all[n++] = t;
    for (int i = 0; i < n; i++) {
        for (size_t k = 0; k < all[i]->n_partitions; k++) {
            all[n] = catalog_table_by_id(c, all[i]->partitions[k]);
            n += all[n] != NULL;
        }
    }
    *out_n = n;
    return all;
}

bool partition_is_within(const struct catalog *c, const Sherd__V1__TableDesc *t, uint32_t table_id)
{
    while (t != NULL && t->id != table_id) {
        t = partition_parent(c, t);
    }
    return t != NULL;
}

const Sherd__V1__IndexDesc *partition_index(const struct catalog *c, const Sherd__V1__TableDesc *t,
                                            uint32_t oid)
{
    const Sherd__V1__TableDesc *parent = partition_parent(c, t);
    const Sherd__V1__IndexDesc *above = parent != NULL ? partition_index(c, parent, oid) : NULL;
    for (size_t i = 0; i < t->n_indexes; i++) {
        if (above != NULL ? t->indexes[i]->parent_oid == above->oid : t->indexes[i]->oid == oid) {
            return t->indexes[i];
        }
    }
    return NULL;
}

uint32_t *partition_ordinals(struct arena *a, const Sherd__V1__TableDesc *from,
                             const Sherd__V1__TableDesc *to, size_t n, const uint32_t *ordinals)
{
    uint32_t *out = ARENA_ARRAY(a, uint32_t, n + 1);
    for (size_t i = 0; i < n; i++) {
        const Sherd__V1__ColumnDesc *c = table_column(to, from->columns[ordinals[i]]->name);
        ASSERT(c != NULL);
        out[i] = c->ordinal;
    }
    return out;
}

/* ---- bounds ---- */

struct status *bound_read(struct arena *a, const Sherd__V1__PartitionKey *key,
                          const Sherd__V1__PartitionBound *b, struct bound_value **out)
{
    bool is_whole = key->strategy == STRATEGY(RANGE)  ? b->n_values == 2 * key->n_columns
                    : key->strategy == STRATEGY(HASH) ? b->remainder < b->modulus
                                                      : b->n_values > 0;
    if (key->n_columns == 0 || key->n_columns > PARTITION_KEYS_MAX ||
        !(is_whole || b->is_default)) {
        return status_new(CORRUPT, "a partition bound does not fit its key");
    }
    struct bound_value *v = ARENA_ARRAY(a, struct bound_value, b->n_values + 1);
    for (size_t i = 0; i < b->n_values; i++) {
        const Sherd__V1__PartitionValue *stored = b->values[i];
        struct row_column one = {.type = key->columns[i % key->n_columns]->type, .typmod = -1};
        int wanted = 0;
        v[i].infinity = (stored->infinity > 0) - (stored->infinity < 0);
        if (v[i].infinity == 0) {
            TRY(row_decode(slice_make(stored->row.data, stored->row.len), &one, 1, &wanted, 1,
                           &v[i].d));
        }
    }
    *out = v;
    return NULL;
}

int bound_order(const Sherd__V1__PartitionKey *key, const struct bound_value *x,
                const struct bound_value *y)
{
    int order = 0;
    for (size_t i = 0; i < key->n_columns && order == 0; i++) {
        if (x[i].infinity != 0 || y[i].infinity != 0) {
            return x[i].infinity - y[i].infinity;
        }
        const Sherd__V1__PartitionColumn *c = key->columns[i];
        order = c->locale[0] != '\0' ? collator_compare(c->locale, c->type, &x[i].d, &y[i].d)
                                     : type_compare(c->type, &x[i].d, &y[i].d);
    }
    return order;
}

static uint64_t hash_rank(const struct partition_entry *e)
{
    return (uint64_t)e->table->partition_bound->modulus << 32 |
           e->table->partition_bound->remainder;
}

static int entry_order(const void *a, const void *b)
{
    const struct partition_entry *x = a, *y = b;
    if (x->key->strategy == STRATEGY(HASH)) {
        return (hash_rank(x) > hash_rank(y)) - (hash_rank(x) < hash_rank(y));
    }
    return x->locale != NULL && x->key->strategy == STRATEGY(LIST)
               ? collator_compare(x->locale, x->key->columns[0]->type, &x->lower->d, &y->lower->d)
               : bound_order(x->key, x->lower, y->lower);
}

static struct status *add_entries(struct arena *a, struct partition *p,
                                  const Sherd__V1__TableDesc *t, int child)
{
    struct bound_value *v;
    TRY(bound_read(a, p->key, t->partition_bound, &v));
    if (t->partition_bound->is_default) {
        p->default_child = child;
        return NULL;
    }
    size_t n = p->key->strategy == STRATEGY(LIST) ? t->partition_bound->n_values : 1;
    const struct bound_value *upper =
        p->key->strategy == STRATEGY(RANGE) ? v + p->key->n_columns : NULL;
    for (size_t i = 0; i < n; i++) {
        if (v[i].d.is_null) {
            p->null_child = child;
        } else {
            p->entries[p->nentries++] =
                (struct partition_entry){p->key, t, &v[i], upper, child, p->locales[0]};
        }
    }
    return NULL;
}

/* Turns a place in `tables` into one in p->children, which are in the order of these calls. */
static void place_child(struct partition *p, const Sherd__V1__TableDesc **tables, int *places,
                        int *io_child)
{
    if (*io_child < 0) {
        return;
    }
    if (places[*io_child] == 0) {
        p->children[p->nchildren++].table = tables[*io_child];
        places[*io_child] = p->nchildren;
    }
    *io_child = places[*io_child] - 1;
}

/* Of texts, only a plain column of a list or a hash can have one: ddl/partition/partition_bound.c. */
static const char **key_locales(const struct catalog *c, struct arena *a,
                                const Sherd__V1__TableDesc *t)
{
    const Sherd__V1__PartitionKey *key = t->partition_key;
    const char **locales = ARENA_ARRAY(a, const char *, key->n_columns + 1);
    for (size_t k = 0; k < t->n_columns; k++) {
        const Sherd__V1__ColumnDesc *column = t->columns[k];
        for (size_t i = 0; i < key->n_columns && column->collation != 0; i++) {
            if (key->columns[i]->attnum == column->attnum && !column->is_virtual) {
                locales[i] = collation_equates_by(c, column->type, column->collation);
            }
        }
    }
    for (size_t i = 0; i < key->n_columns; i++) {
        locales[i] = key->columns[i]->locale[0] != '\0' ? key->columns[i]->locale : locales[i];
    }
    return locales;
}

struct status *partition_level(const struct catalog *c, struct arena *a,
                               const Sherd__V1__TableDesc *t, struct partition *out)
{
    struct partition p = {
        .table = t, .key = t->partition_key, .null_child = -1, .default_child = -1};
    size_t n = t->n_partitions, most = n + 1;
    p.locales = p.key != NULL ? key_locales(c, a, t) : NULL;
    const Sherd__V1__TableDesc **tables = ARENA_ARRAY(a, const Sherd__V1__TableDesc *, n + 1);
    for (size_t i = 0; i < n; i++) {
        tables[i] = catalog_table_by_id(c, t->partitions[i]);
        if (tables[i] == NULL || tables[i]->partition_bound == NULL) {
            return status_new(CORRUPT, "a partition of table \"%s\" is missing", t->name);
        }
        most += tables[i]->partition_bound->n_values;
    }
    TRY(arena_reserve(a, most * (sizeof(*p.entries) + sizeof(struct bound_value) + sizeof(p))));
    p.entries = ARENA_ARRAY(a, struct partition_entry, most);
    for (size_t i = 0; i < n; i++) {
        TRY(add_entries(a, &p, tables[i], (int)i));
    }
    qsort(p.entries, (size_t)p.nentries, sizeof(*p.entries), entry_order);
    int *places = ARENA_ARRAY(a, int, n + 1);
    p.children = ARENA_ARRAY(a, struct partition, n + 1);
    for (int i = 0; i < p.nentries; i++) {
        place_child(&p, tables, places, &p.entries[i].child);
    }
    place_child(&p, tables, places, &p.null_child);
    place_child(&p, tables, places, &p.default_child);
    *out = p;
    return NULL;
}

static int first_of_rank(const struct partition *p, uint64_t rank)
{
    int low = 0, high = p->nentries;
    while (low < high) {
        int middle = (low + high) / 2;
        if (hash_rank(&p->entries[middle]) < rank) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static int hash_slot(const struct partition *p, const struct datum *values)
{
    uint64_t hash = 0;
    for (size_t i = 0; i < p->key->n_columns; i++) {
        if (p->locales[i] != NULL && !values[i].is_null) {
            SCOPED_BUF(key);
            collator_put_key(p->locales[i], p->key->columns[i]->type, &values[i], &key);
            struct datum bytes = datum_bytes(buf_slice(&key));
            hash = partition_hash_add(hash, TYPE_BYTEA, &bytes);
        } else {
            hash = partition_hash_add(hash, p->key->columns[i]->type, &values[i]);
        }
    }
    for (int i = 0; i < p->nentries;) { /* once for each modulus */
        uint64_t modulus = hash_rank(&p->entries[i]) >> 32, rank = modulus << 32 | hash % modulus;
        int found = first_of_rank(p, rank);
        if (found < p->nentries && hash_rank(&p->entries[found]) == rank) {
            return 2 * found + 1;
        }
        i = first_of_rank(p, modulus << 32 | modulus);
    }
    return 0;
}

/* Where a bound lies from the place that partition_slot() is asked about. */
static int bound_from(const struct partition *p, const struct bound_value *b,
                      const struct datum *values, int n, int side)
{
    for (int i = 0; i < n; i++) {
        type_oid type = p->key->columns[i]->type;
        int order = b[i].infinity != 0      ? b[i].infinity
                    : p->locales[i] != NULL ? collator_compare(p->locales[i], type, &b[i].d, &values[i])
                                            : type_compare(type, &b[i].d, &values[i]);
        if (order != 0) {
            return order;
        }
    }
    return -side;
}

int partition_slot(const struct partition *p, const struct datum *values, int n, int side)
{
    if (p->key->strategy == STRATEGY(HASH)) {
        return hash_slot(p, values);
    }
    for (int i = 0; i < n; i++) {
        if (values[i].is_null) {
            return partition_null_slot(p);
        }
    }
    int low = 0, high = p->nentries;
    while (low < high) {
        int middle = (low + high) / 2;
        if (bound_from(p, p->entries[middle].lower, values, n, side) <= 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    if (low == 0) {
        return 0;
    }
    const struct partition_entry *e = &p->entries[low - 1];
    bool is_inside = e->upper != NULL ? bound_from(p, e->upper, values, n, side) > 0
                                      : bound_from(p, e->lower, values, n, side) == 0;
    return 2 * low - is_inside;
}

static bool gap_is_empty(const struct partition *p, int gap)
{
    if (p->key->strategy != STRATEGY(RANGE) || p->nentries == 0) {
        return false;
    }
    return gap == 0 ? p->entries[0].lower->infinity < 0
           : gap == p->nentries
               ? p->entries[gap - 1].upper->infinity > 0
               : bound_order(p->key, p->entries[gap - 1].upper, p->entries[gap].lower) == 0;
}

int partition_of_slot(const struct partition *p, int slot)
{
    if (slot == partition_null_slot(p)) {
        return p->null_child >= 0 ? p->null_child : p->default_child;
    }
    if (slot % 2 == 1) {
        return p->entries[slot / 2].child;
    }
    return p->default_child < 0 || gap_is_empty(p, slot / 2) ? -1 : p->default_child;
}

/* ---- trees ---- */

struct status *partition_route(const struct partition_tree *tree, const struct eval_ctx *caller,
                               struct arena *a, const struct batch *rows, int i, struct datum *key,
                               const struct partition **out)
{
    const struct partition *p = &tree->root;
    struct eval_ctx ctx = {.arena = a, .session_call = caller->session_call, .ctx = caller->ctx};
    while (p->key != NULL) {
        int n = (int)p->key->n_columns;
        for (int k = 0; k < n; k++) {
            TRY(permitted_eval(&ctx, p->permitted[k], rows, &i, 1, &key[k]));
        }
        int child = partition_of_slot(p, partition_slot(p, key, n, 0));
        if (child < 0) {
            break;
        }
        p = &p->children[child];
    }
    *out = p;
    return NULL;
}
