/* See foreign_group.h. */
#include "foreign_group.h"

#include "backlog.h"
#include "base/check.h"
#include "catalog/derived/not_null.h"
#include "catalog/partition.h"
#include "plan/effects.h"
#include "sql/array.h"

#include <stdlib.h>

struct key_member {
    struct key_check key;
    uint64_t cause;
    type_oid type; /* this and `value` are of the varying column, once the group is closed */
    struct datum value;
};

static type_oid type_at(const struct key_check *key, size_t column)
{
    return key->t->table->columns[key->fk->desc->ref_ordinals[column]]->type;
}

static const struct datum *value_at(const struct key_check *key, size_t column)
{
    return &key->row[key->fk->desc->ref_ordinals[column]];
}

static type_oid widest_type(type_oid type)
{
    if (type == TYPE_INT2 || type == TYPE_INT4) {
        return TYPE_INT8;
    }
    return type == TYPE_VARCHAR ? TYPE_TEXT : type;
}

bool foreign_has_plain_types(const struct foreign_key *fk)
{
    for (size_t k = 0; k < fk->desc->n_ordinals; k++) {
        type_oid child = fk->child->columns[fk->desc->ordinals[k]]->type;
        type_oid parent = fk->parent->columns[fk->desc->ref_ordinals[k]]->type;
        enum value_class value = type_find(parent)->value;
        if (widest_type(child) != widest_type(parent) || type_array(parent) == 0 ||
            value == VALUE_ARRAY || value == VALUE_RECORD) {
            return false;
        }
    }
    return true;
}

/* ---- the order of actions ---- */

/* Whether a NULL in this column of the child can neither fail nor hide the row from another key. */
static bool is_free_column(const struct foreign_key *fk, uint32_t ordinal)
{
    const Sherd__V1__TableDesc *t = fk->child;
    if (column_refuses_null(t->columns[ordinal])) {
        return false;
    }
    for (size_t i = 0; i < t->n_constraints; i++) {
        const Sherd__V1__ConstraintDesc *c = t->constraints[i];
        if (c->kind == SHERD__V1__CONSTRAINT_KIND__CONSTRAINT_CHECK) {
            return false;
        }
        for (size_t k = 0; k < c->n_ordinals && c->oid != fk->desc->oid; k++) {
            if (c->ordinals[k] == ordinal) {
                return false;
            }
        }
    }
    for (size_t i = 1; i < t->n_indexes; i++) {
        const Sherd__V1__IndexDesc *ix = t->indexes[i];
        for (size_t k = 0; k < ix->n_columns && (ix->unique || ix->constraint); k++) {
            if (ix->columns[k]->ordinal == ordinal) {
                return false;
            }
        }
    }
    return true;
}

static bool is_independent(const struct foreign_key *fk, uint32_t action)
{
    if (action == 'c') {
        return true;
    }
    for (size_t k = 0; k < fk->desc->n_ordinals; k++) {
        if (!is_free_column(fk, fk->desc->ordinals[k])) {
            return false;
        }
    }
    return !table_is_partitioned(fk->child); /* its partitions may have rules of their own */
}

bool foreign_actions_commute(const struct foreign_key *x, uint32_t x_action,
                             const struct foreign_key *y, uint32_t y_action)
{
    return !is_kin(x->child, y->child) ||
           (is_independent(x, x_action) && is_independent(y, y_action));
}

/* ---- groups ---- */

static void add_member(struct key_group *g, const struct key_check *key, uint64_t cause)
{
    size_t n = (size_t)g->n;
    if ((n & (n - 1)) == 0) {
        g->members = arena_grow(g->arena, g->members, sizeof(*g->members) * n,
                                sizeof(*g->members) * (n * 2 + 1));
    }
    g->members[g->n++] = (struct key_member){.key = *key, .cause = cause};
}

void key_group_init(struct key_group *g, struct arena *a, const struct key_check *key,
                    uint64_t cause)
{
    *g = (struct key_group){.first = *key, .varying = -1, .arena = a};
    add_member(g, key, cause);
}

bool key_group_add(struct key_group *g, const struct key_check *key, uint64_t cause)
{
    int varying = g->varying;
    if (!foreign_has_plain_types(key->fk)) {
        return false;
    }
    for (size_t k = 0; k < key->fk->desc->n_ref_ordinals; k++) {
        if ((int)k == varying ||
            type_compare(type_at(key, k), value_at(key, k), value_at(&g->first, k)) == 0) {
            continue;
        }
        if (varying >= 0) {
            return false;
        }
        varying = (int)k;
    }
    g->varying = varying;
    add_member(g, key, cause);
    return true;
}

static int member_order(const void *left, const void *right)
{
    const struct key_member *x = left;
    const struct key_member *y = right;
    return type_compare(x->type, &x->value, &y->value);
}

struct datum key_group_close(struct key_group *g)
{
    ASSERT(g->varying >= 0);
    type_oid type = type_at(&g->first, (size_t)g->varying);
    struct datum *values = ARENA_ARRAY(g->arena, struct datum, g->n);
    for (int i = 0; i < g->n; i++) {
        struct key_member *m = &g->members[i];
        m->type = type;
        m->value = *value_at(&m->key, (size_t)g->varying);
        values[i] = m->value;
    }
    qsort(g->members, (size_t)g->n, sizeof(*g->members), member_order);
    return array_build(g->arena, type, values, g->n);
}

uint64_t key_group_cause(struct key_group *g, struct stored_row child)
{
    const struct foreign_key *fk = g->first.fk;
    if (g->leaf != child.t->table) {
        g->leaf = child.t->table;
        g->leaf_ordinal =
            *partition_ordinals(g->arena, fk->child, g->leaf, 1, &fk->desc->ordinals[g->varying]);
    }
    struct key_member wanted = {.type = g->members->type, .value = child.values[g->leaf_ordinal]};
    const struct key_member *found =
        wanted.value.is_null
            ? NULL
            : bsearch(&wanted, g->members, (size_t)g->n, sizeof(*g->members), member_order);
    return (found != NULL ? found : g->members)->cause; /* it decides an order, and no more */
}
