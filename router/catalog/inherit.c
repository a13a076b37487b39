/* See inherit.h. */
#include "inherit.h"

#include "partition.h"
#include "table.h"
#include "table_set.h"

/* ---- relatives ---- */

const Sherd__V1__TableDesc **table_and_below(const struct catalog *c, struct arena *a,
                                             const Sherd__V1__TableDesc *t, int *out_n)
{
    if (t->n_heirs == 0) {
        return partition_family(c, a, t, out_n);
    }
    struct table_set all = {0};
    table_set_add(&all, a, t);
    for (int i = 0; i < all.count; i++) {
        for (size_t k = 0; k < all.tables[i]->n_heirs; k++) {
            const Sherd__V1__TableDesc *heir = catalog_table_by_id(c, all.tables[i]->heirs[k]);
            if (heir != NULL) {
                table_set_add(&all, a, heir);
            }
        }
    }
    *out_n = all.count;
    return all.tables;
}

bool table_is_of_others(const struct plan_env *env, const Sherd__V1__TableDesc *t)
{
    const Sherd__V1__SchemaDesc *s = catalog_schema_by_id(env->catalog, t->schema_id);
    return s != NULL && s->temp_node != 0 && s->id != env->temp_schema;
}

const Sherd__V1__ColumnDesc *heritable_column(const Sherd__V1__TableDesc *t, const char *name)
{
    const Sherd__V1__ColumnDesc *c = table_column(t, name);
    return c != NULL && !table_is_hidden(t, c) ? c : NULL;
}

const Sherd__V1__ConstraintDesc *heritable_check(const Sherd__V1__TableDesc *t, const char *name)
{
    for (size_t i = 0; i < t->n_constraints; i++) {
        const Sherd__V1__ConstraintDesc *k = t->constraints[i];
        if (k->ref_table_id == 0 && !k->no_inherit && strcmp(k->name, name) == 0) {
            return k;
        }
    }
    return NULL;
}

int column_parents(const struct catalog *c, const Sherd__V1__TableDesc *t, const char *name)
{
    int n = 0;
    for (size_t i = 0; i < t->n_inherits; i++) {
        const Sherd__V1__TableDesc *parent = catalog_table_by_id(c, t->inherits[i]);
        n += parent != NULL && heritable_column(parent, name) != NULL;
    }
    return n;
}

int check_parents(const struct catalog *c, const Sherd__V1__TableDesc *t, const char *name)
{
    int n = 0;
    for (size_t i = 0; i < t->n_inherits; i++) {
        const Sherd__V1__TableDesc *parent = catalog_table_by_id(c, t->inherits[i]);
        n += parent != NULL && heritable_check(parent, name) != NULL;
    }
    return n;
}

void inherit_keep_orphans(Sherd__V1__TableDesc *t, const Sherd__V1__TableDesc *const *parents,
                          size_t n)
{
    for (size_t i = 0; i < t->n_columns; i++) {
        bool is_passed = false;
        for (size_t k = 0; k < n && !is_passed; k++) {
            is_passed = heritable_column(parents[k], t->columns[i]->name) != NULL;
        }
        t->columns[i]->is_only_inherited &= is_passed;
    }
    for (size_t i = 0; i < t->n_constraints; i++) {
        bool is_passed = false;
        for (size_t k = 0; k < n && !is_passed; k++) {
            is_passed = heritable_check(parents[k], t->constraints[i]->name) != NULL;
        }
        t->constraints[i]->is_only_inherited &= is_passed;
    }
}

/* ---- families ---- */

struct layout {
    struct arena *a;
    Sherd__V1__TableDesc *t;
    size_t cap;     /* of t->columns */
    size_t carried; /* the first such ordinal */
};

static void add_hidden(struct layout *l, const char *name, type_oid type)
{
    Sherd__V1__TableDesc *t = l->t;
    if (t->n_columns == l->cap) {
        l->cap = 2 * l->cap + 2;
        Sherd__V1__ColumnDesc **grown = ARENA_ARRAY(l->a, Sherd__V1__ColumnDesc *, l->cap);
        for (size_t i = 0; i < t->n_columns; i++) {
            grown[i] = t->columns[i];
        }
        t->columns = grown;
    }
    Sherd__V1__ColumnDesc *c = ARENA_NEW(l->a, Sherd__V1__ColumnDesc);
    sherd__v1__column_desc__init(c);
    c->ordinal = (uint32_t)t->n_columns;
    c->name = arena_strdup(l->a, name);
    c->type = type;
    c->typmod = -1;
    t->columns[t->n_columns++] = c;
}

/* A carried column of the type that no column of the member before `ordinal` has taken. */
static int carry(struct layout *l, const struct family_member *m, size_t ordinal, type_oid type)
{
    size_t at = l->carried;
    for (size_t i = 0; i < ordinal; i++) {
        if (m->table->columns[i]->type == type && m->from_root[i] >= (int)at) {
            at = (size_t)m->from_root[i] + 1;
        }
    }
    while (at < l->t->n_columns && l->t->columns[at]->type != type) {
        at++;
    }
    if (at == l->t->n_columns) {
        add_hidden(l, "", type);
    }
    return (int)at;
}

struct status *child_mismatch(const struct plan_env *env, const char *parent, const char *child)
{
    struct catalog *changed = env->hooks != NULL && env->hooks->changed_catalog != NULL
                                  ? env->hooks->changed_catalog(env->session)
                                  : NULL;
    if (changed == NULL) {
        return status_new(CORRUPT, "table \"%s\" does not match its parent \"%s\"", child, parent);
    }
    catalog_unref(changed);
    return status_hint(
        status_sql(INVALID, "55006",
                   "cannot use table \"%s\" while the columns of its child \"%s\" are being altered",
                   parent, child),
        "Copy what the function reads to a temporary table before the ALTER TABLE.");
}

static struct status *place_member(const struct plan_env *env, struct layout *l,
                                   struct family_member *m)
{
    const Sherd__V1__TableDesc *t = m->table;
    size_t lacking = 0;
    TRY(arena_reserve(l->a, t->n_columns * (sizeof(int) + sizeof(Sherd__V1__ColumnDesc))));
    for (size_t i = 0; i < l->carried; i++) {
        lacking += !l->t->columns[i]->dropped && !table_is_hidden(l->t, l->t->columns[i]);
    }
    m->from_root = ARENA_ARRAY(l->a, int, t->n_columns + 1);
    for (size_t i = 0; i < t->n_columns; i++) {
        const Sherd__V1__ColumnDesc *c = t->columns[i];
        const Sherd__V1__ColumnDesc *same = c->dropped ? NULL : table_column(l->t, c->name);
        if (same == NULL) {
            m->from_root[i] = c->dropped ? -1 : carry(l, m, i, c->type);
        } else {
            m->from_root[i] = (int)same->ordinal;
            lacking -= same->type == c->type && !table_is_hidden(t, c);
        }
    }
    return lacking == 0 ? NULL : child_mismatch(env, l->t->name, t->name);
}

struct status *family_make(const struct plan_env *env, struct arena *a,
                           const Sherd__V1__TableDesc **io)
{
    const Sherd__V1__TableDesc *parent = *io;
    if (parent->n_heirs == 0 || env->is_definition) { /* a view rests on the parent alone */
        return NULL;
    }
    int n;
    const Sherd__V1__TableDesc **all = table_and_below(env->catalog, a, parent, &n);
    struct family *f = ARENA_NEW(a, struct family);
    struct layout l = {a, ARENA_NEW(a, Sherd__V1__TableDesc), parent->n_columns, 0};
    sherd__v1__partition_key__init(&f->key);
    *l.t = *parent;
    l.t->partition_key = &f->key;
    l.t->n_constraints = l.t->n_referenced_by = 0; /* each member sees to its own */
    add_hidden(&l, "tableoid", TYPE_OID);
    if (!parent->hidden_primary_key) {
        add_hidden(&l, "sherd_rowid", TYPE_INT8);
    }
    l.carried = l.t->n_columns;
    f->members = ARENA_ARRAY(a, struct family_member, n);
    for (int i = 0; i < n; i++) {
        if (i == 0 || !table_is_of_others(env, all[i])) {
            f->members[f->nmembers].table = all[i];
            TRY(place_member(env, &l, &f->members[f->nmembers++]));
        }
    }
    *io = l.t;
    return NULL;
}

const struct family *family_of(const Sherd__V1__TableDesc *t)
{
    return t->n_heirs > 0 && t->partition_key != NULL
               ? CONTAINER_OF(t->partition_key, struct family, key)
               : NULL;
}

uint32_t table_witness(const Sherd__V1__TableDesc *t)
{
    return t->partition_key != NULL ? table_column(t, "tableoid")->ordinal
                                    : t->indexes[0]->columns[0]->ordinal;
}
