/* Partitions and heirs in the system catalogs, and the functions that tell about them. */
#include "ddl/partition/partition.h"

#include "analyze/analyze.h"
#include "catalog/collation.h"
#include "catalog/opclass.h"
#include "catalog/table_set.h"
#include "print/print.h"
#include "sql/array.h"
#include "system_internal.h"

enum { PARTKEYDEF = 3352, CONSTRAINTDEF = 3408, TREE = 3423, ROOT = 3424 };

static const char *const strategies[] = {"RANGE", "LIST", "HASH"};

/* ---- definitions ---- */

struct status *partition_bound_text(const struct plan_env *env, struct arena *a,
                                    const Sherd__V1__TableDesc *t, const char **out)
{
    const Sherd__V1__TableDesc *parent = partition_parent(env->catalog, t);
    const Sherd__V1__PartitionBound *b = t->partition_bound;
    if (parent == NULL || b->is_default) {
        *out = parent != NULL ? "DEFAULT" : NULL;
        return NULL;
    }
    const Sherd__V1__PartitionKey *key = parent->partition_key;
    size_t n = key->n_columns;
    struct bound_value *v;
    TRY(bound_read(a, key, b, &v));
    if (key->strategy == STRATEGY(HASH)) {
        *out =
            arena_printf(a, "FOR VALUES WITH (modulus %u, remainder %u)", b->modulus, b->remainder);
    } else if (key->strategy == STRATEGY(LIST)) {
        *out =
            arena_printf(a, "FOR VALUES IN %s", bound_values_text(a, env->io, key, v, b->n_values));
    } else {
        *out = arena_printf(a, "FOR VALUES FROM %s TO %s", bound_values_text(a, env->io, key, v, n),
                            bound_values_text(a, env->io, key, v + n, n));
    }
    return NULL;
}

static const char *key_definition(const struct plan_env *env, struct arena *a,
                                  const Sherd__V1__TableDesc *t)
{
    const char *text = strategies[t->partition_key->strategy];
    for (size_t i = 0; i < t->partition_key->n_columns; i++) {
        const Sherd__V1__PartitionColumn *c = t->partition_key->columns[i];
        text = arena_printf(
            a, "%s%s%s", text, i == 0 ? " (" : ", ",
            print_expr(env, a, t, c->sql, (struct print_form){.is_key = true}));
        if (c->collation != 0) {
            text = arena_printf(a, "%s COLLATE %s", text, collation_shown(env, a, c->collation));
        }
        if (c->opclass[0] != '\0') {
            text = arena_printf(a, "%s %s", text, c->opclass);
        }
    }
    return arena_printf(a, "%s)", text);
}

/* ---- relations ---- */

static void inherits_row(struct row_maker *m, uint32_t oid, uint32_t parent, size_t place)
{
    if (parent != 0) {
        put_oid(m, oid);
        put_oid(m, parent);
        put_int(m, (int64_t)place);
        put_bool(m, false);
        row_end(m);
    }
}

static void inherits_rows(struct row_maker *m, const Sherd__V1__TableDesc *t)
{
    inherits_row(m, t->id, t->parent_id, 1);
    for (size_t i = 0; i < t->n_inherits; i++) {
        inherits_row(m, t->id, t->inherits[i], i + 1);
    }
    for (size_t i = 0; i < t->n_indexes; i++) {
        inherits_row(m, t->indexes[i]->oid, t->indexes[i]->parent_oid, 1);
    }
}

FILL(pg_inherits)
{
    FILL_UNUSED(f);
    struct row_maker m;
    struct table_set all = {0};
    rows_begin(&m, x, rows, "pg_catalog", "pg_inherits");
    struct table_list l = tables_wanted(&m);
    for (int i = 0; i < l.n; i++) { /* each may be wanted as the child or as the parent */
        if (l.v[i]->parent_id != 0 || l.v[i]->n_inherits > 0) {
            table_set_add(&all, m.a, l.v[i]);
        }
        for (size_t k = 0; k < l.v[i]->n_heirs; k++) {
            table_set_add(&all, m.a, catalog_table_by_id(m.c, l.v[i]->heirs[k]));
        }
        for (size_t k = 0; k < l.v[i]->n_partitions; k++) {
            table_set_add(&all, m.a, catalog_table_by_id(m.c, l.v[i]->partitions[k]));
        }
    }
    for (int i = 0; i < all.count; i++) {
        inherits_rows(&m, all.tables[i]);
    }
    return NULL;
}

static struct status *partitioned_row(struct row_maker *m, const Sherd__V1__TableDesc *t)
{
    struct partition level;
    TRY(partition_level(m->c, m->a, t, &level));
    int n = (int)level.key->n_columns;
    int64_t *attnums = ARENA_ARRAY(m->a, int64_t, 3 * n), *classes = attnums + n,
            *collations = classes + n;
    const char *exprs = NULL;
    for (int i = 0; i < n; i++) {
        const Sherd__V1__PartitionColumn *c = level.key->columns[i];
        attnums[i] = c->attnum;
        classes[i] = partition_opclass_oid(level.key, (size_t)i);
        collations[i] = c->collation != 0 ? c->collation : type_collation(c->type);
        if (c->attnum == 0) {
            const char *text = print_expr(&m->x->env, m->a, t, c->sql, (struct print_form){0});
            exprs = exprs == NULL ? text : arena_printf(m->a, "%s, %s", exprs, text);
        }
    }
    put_oid(m, t->id);
    put_char(m, "rlh"[level.key->strategy]);
    put_int(m, n);
    put_oid(m, level.default_child >= 0 ? level.children[level.default_child].table->id : 0);
    put_ints(m, attnums, n);
    put_ints(m, classes, n);
    put_ints(m, collations, n);
    put_text(m, exprs);
    row_end(m);
    return NULL;
}

FILL(pg_partitioned_table)
{
    FILL_UNUSED(f);
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "pg_partitioned_table");
    struct table_list l = tables_wanted(&m);
    for (int i = 0; i < l.n; i++) {
        TRY(table_is_partitioned(l.v[i]) ? partitioned_row(&m, l.v[i]) : NULL);
    }
    return NULL;
}

/* ---- functions; each takes a table or an index ---- */

static uint32_t oid_above(const struct relation *r)
{
    return r->index != NULL ? r->index->parent_oid : r->table->parent_id;
}

/* r, then those above it. */
static int ancestors(const struct catalog *c, struct relation r,
                     struct datum out[PARTITION_DEPTH_MAX + 1])
{
    int n = 0;
    out[n++] = datum_int(relation_oid(&r));
    while (oid_above(&r) != 0 && n <= PARTITION_DEPTH_MAX) {
        out[n++] = datum_int(oid_above(&r));
        r.index = r.index != NULL ? parent_index(c, r.table, r.index->parent_oid) : NULL;
        r.table = partition_parent(c, r.table);
    }
    return n;
}

/* One of relid, parentrelid, isleaf and level. */
static struct datum *tree_column(struct exec *x, const struct relation *top, int64_t column,
                                 int *out_n)
{
    const struct catalog *c = x->env.catalog;
    struct datum path[PARTITION_DEPTH_MAX + 1];
    int n, depth = ancestors(c, *top, path);
    const Sherd__V1__TableDesc **all = partition_family(c, x->arena, top->table, &n);
    struct datum *values = ARENA_ARRAY(x->arena, struct datum, n);
    *out_n = 0;
    for (int i = 0; i < n; i++) {
        struct relation r = {.table = all[i]};
        if (top->index == NULL || (r.index = partition_index(c, all[i], top->index->oid)) != NULL) {
            int own = ancestors(c, r, path);
            struct datum row[] = {path[0], own > 1 ? path[1] : DATUM_NULL,
                                  datum_bool(!table_is_partitioned(all[i])),
                                  datum_int(own - depth)};
            values[(*out_n)++] = row[column];
        }
    }
    return values;
}

struct status *partition_function(struct exec *x, const struct func_def *fn,
                                  const struct datum *args, int nargs, struct datum *out)
{

    struct arena *a = x->arena;
    struct relation r;
    struct datum path[PARTITION_DEPTH_MAX + 1];
    const char *text = NULL;
    bool is_member =
        relation_by_oid(x->env.catalog, x->env.database_id, (uint32_t)args[0].i, a, &r) &&
        r.table != NULL && (table_is_partitioned(r.table) || oid_above(&r) != 0);
    bool is_table = is_member && r.index == NULL;
    int n = is_member ? ancestors(x->env.catalog, r, path) : 0;
    switch (fn->id) {
    case PARTKEYDEF:
        text =
            is_table && table_is_partitioned(r.table) ? key_definition(&x->env, a, r.table) : NULL;
        break;
    case CONSTRAINTDEF: {
        TRY(is_table ? partition_constraint(&x->env, a, r.table, &text) : NULL);
        text = text != NULL ? print_test(&x->env, a, r.table, text, false) : NULL;
        break;
    }
    case ROOT:
        *out = n > 0 ? path[n - 1] : DATUM_NULL;
        return NULL;
    case TREE: {
        int64_t column = args[nargs - 1].i;
        const struct datum *values = is_member ? tree_column(x, &r, column, &n) : NULL;
        *out = array_build(a, func_columns(fn)[column].type, values, n);
        return NULL;
    }
    default:
        *out = array_build(a, TYPE_REGCLASS, n > 0 ? path : NULL, n);
        return NULL;
    }
    *out = text != NULL ? datum_bytes(slice_str(text)) : DATUM_NULL;
    return NULL;
}
