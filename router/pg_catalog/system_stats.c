/* pg_stats, pg_stats_ext, and what other system relations show of statistics. */
#include "system_stats.h"

#include "catalog/acl.h"
#include "base/scoped.h"
#include "base/turn.h"
#include "catalog/partition.h"
#include "ddl/table/statistics.h"
#include "session/identity.h"
#include "sql/array.h"
#include "stats/stats.h"
#include "system_sizes.h"

#include <math.h>

#define PAGE_BYTES 8192.0

static struct stats_view shown(const struct row_maker *m, const Sherd__V1__TableDesc *t)
{
    struct stats_view v = stats_of(m->x->env.router, t, m->a);
    if (v.is_glance ||
        (v.writer != 0 && (m->x->txn == NULL || v.writer != txn_counter(m->x->txn)))) {
        v.stats = NULL;
    }
    return v;
}

/* Tools take for bloat whatever relpages has beyond the rows as pg_stats describes them. A stored row is
 * longer than that if its key is long, because the key repeats its columns. So the pages of a sampled
 * table count no more than a packed row of PostgreSQL. Restored statistics keep their pages. */
static double shown_row_bytes(const Sherd__V1__TableDesc *t, const struct table_stats *s)
{
    enum { TUPLE_OVERHEAD = 28 }; /* a tuple's header and its line pointer */
    bool is_described = s->stored->by_hand_count + s->stored->by_itself_count > 0;
    double packed = TUPLE_OVERHEAD;
    for (size_t i = 0; i < t->n_columns; i++) {
        const Sherd__V1__ColumnDesc *c = t->columns[i];
        const struct column_stats *known = table_stats_column(s, c->ordinal, c->type);
        if (column_is_visible(t, c)) {
            is_described &= known != NULL;
            packed += known != NULL ? (1.0 - known->stored->nulls) * known->stored->width : 0;
        }
    }
    return is_described ? fmin(packed, s->stored->row_bytes) : s->stored->row_bytes;
}

void put_class_size(struct row_maker *m, const Sherd__V1__TableDesc *t,
                    const Sherd__V1__IndexDesc *ix)
{
    const struct table_stats *s =
        t != NULL && (ix == NULL || ix->where_sql[0] == '\0') ? shown(m, t).stats : NULL;
    enum { ENTRY_OVERHEAD = 12 }; /* the header of PostgreSQL's index tuple and its line pointer */
    double bytes = 0;
    if (s != NULL && (ix == NULL || !ix->inverted)) {
        bytes = s->stored->rows *
                (ix == NULL ? shown_row_bytes(t, s) : ENTRY_OVERHEAD + index_key_bytes(s, t, ix));
    }
    put_int(m, (int64_t)fmin(ceil(bytes / PAGE_BYTES), INT32_MAX));
    put_float(m, s != NULL ? (float)s->stored->rows : -1);
}

void put_analyzed(struct row_maker *m, const Sherd__V1__TableDesc *t, int64_t counted)
{
    static const Sherd__V1__TableStats none = SHERD__V1__TABLE_STATS__INIT;
    struct stats_view v = shown(m, t);
    const Sherd__V1__TableStats *s = v.stats != NULL ? v.stats->stored : &none;
    put_int(m, table_is_partitioned(t) ? 0
               : v.stats != NULL       ? (int64_t)v.rows
               : counted > 0           ? counted
                                       : 0);
    put_null(m);
    put_int(m, (int64_t)v.changes);
    put_nulls(m, 3);
    put_datum(m, s->by_hand_count > 0 ? datum_int(s->by_hand_us) : DATUM_NULL);
    put_datum(m, s->by_itself_count > 0 ? datum_int(s->by_itself_us) : DATUM_NULL);
    put_nulls(m, 2);
    put_int(m, (int64_t)s->by_hand_count);
    put_int(m, (int64_t)s->by_itself_count);
}

/* As the text of an array. */
static void put_values(struct row_maker *m, type_oid type, const struct datum *values, int n)
{
    if (n == 0) {
        put_null(m);
        return;
    }
    SCOPED_ARENA(a);
    SCOPED_BUF(text);
    struct datum *texts = ARENA_ARRAY(a, struct datum, n);
    for (int i = 0; i < n; i++) {
        type_output(m->x->env.io, type, &values[i], &text);
        texts[i] = datum_bytes(arena_copy(a, buf_slice(&text)));
        buf_clear(&text);
    }
    struct datum array = array_build(a, TYPE_TEXT, texts, n);
    type_output(m->x->env.io, TYPE_TEXT_ARRAY, &array, &text);
    put_datum(m, datum_bytes(arena_copy(m->a, buf_slice(&text))));
}

static void put_column(struct row_maker *m, const Sherd__V1__TableDesc *t,
                       const Sherd__V1__ColumnDesc *c, const struct column_stats *s)
{
    struct datum *shares = ARENA_ARRAY(m->a, struct datum, s->ncommon + 1);
    for (int i = 0; i < s->ncommon; i++) {
        shares[i] = datum_float(s->stored->shares[i]);
    }
    put_text(m, schema_name(m->c, t->schema_id));
    put_text(m, t->name);
    put_text(m, c->name);
    put_bool(m, table_is_partitioned(t));
    put_float(m, s->stored->nulls);
    put_int(m, s->stored->width);
    put_float(m, s->stored->distinct);
    put_values(m, c->type, s->values, s->ncommon);
    put_datum(m, s->ncommon > 0 ? array_build(m->a, TYPE_FLOAT4, shares, s->ncommon) : DATUM_NULL);
    put_values(m, c->type, s->values + s->ncommon, s->nbounds);
    put_datum(m, s->ncommon + s->nbounds > 0 ? datum_float(s->stored->correlation) : DATUM_NULL);
    put_nulls(m, 3);
    row_end(m);
}

/* They are values of rows: only for who may read the column, in all rows. */
FILL(pg_stats)
{
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "pg_stats");
    struct actor who = identity_actor(x->env.session, m.c);
    struct table_list l = tables_of(m.c, m.db, m.a);
    for (int i = 0; i < l.n; i++) {
        const Sherd__V1__TableDesc *t = l.v[i];
        const struct table_stats *all = acl_has_policies(who, t) ? NULL : shown(&m, t).stats;
        struct acl_object table = acl_of_table(m.c, t);
        for (size_t k = 0; k < t->n_columns; k++) {
            const Sherd__V1__ColumnDesc *c = t->columns[k];
            const struct column_stats *s = table_stats_column(all, c->ordinal, c->type);
            if (s != NULL && column_is_visible(t, c) &&
                (acl_held_on_column(who, &table, c->attnum).rights & RIGHT_SELECT) != 0) {
                put_column(&m, t, c, s);
            }
        }
        TRY(arena_reserve(m.a, 0));
        TRY(turn_share(f));
    }
    return NULL;
}

/* ---- pg_stats_ext ---- */

struct shown_group {
    const Sherd__V1__TableDesc *table;
    const Sherd__V1__StatisticsDesc *object;
    const struct table_stats *all;
    const struct group_stats *stats;
};

static double count_of(const struct shown_group *g, float stored)
{
    return fmax(round(stored < 0 ? -stored * g->all->stored->rows : stored), 1);
}

/* columns: by bit, their places in the group. */
static double combinations(const struct shown_group *g, unsigned columns)
{
    return count_of(g, g->stats->stored->distinct[columns - 1]);
}

static void print_attnums(const struct shown_group *g, unsigned columns, struct buf *out)
{
    for (size_t i = 0; columns >> i != 0; i++) {
        if ((columns >> i & 1) != 0) {
            buf_printf(out, "%d%s", (int)g->table->columns[g->object->ordinals[i]]->attnum,
                       columns >> (i + 1) != 0 ? ", " : "");
        }
    }
}

/* The entries of n_distinct or of dependencies for a subset of the columns. */
static void print_subset(const struct shown_group *g, char kind, unsigned columns, struct buf *out)
{
    if (kind == 'd') {
        buf_printf(out, "%s\"", out->len > 1 ? ", " : "");
        print_attnums(g, columns, out);
        buf_printf(out, "\": %.0f", combinations(g, columns));
        return;
    }
    for (unsigned one = 1U << (GROUP_COLUMNS_MAX - 1); one != 0; one >>= 1) {
        double degree =
            (columns & one) != 0 ? combinations(g, columns ^ one) / combinations(g, columns) : 0;
        if (degree > 0.5) { /* At a half, each value may have two of the other column. */
            buf_printf(out, "%s\"", out->len > 1 ? ", " : "");
            print_attnums(g, columns ^ one, out);
            buf_printf(out, " => ");
            print_attnums(g, one, out);
            buf_printf(out, "\": %f", fmin(2 - 1 / degree, 1));
        }
    }
}

static void put_subsets(struct row_maker *m, const struct shown_group *g, char kind)
{
    SCOPED_BUF(text);
    buf_put_u8(&text, '{');
    int n = strchr(g->object->kinds, kind) != NULL ? (int)g->object->n_ordinals : 0;
    for (int size = 2; size <= n; size++) {
        for (unsigned columns = 1; columns >> n == 0; columns++) {
            if (__builtin_popcount(columns) == size) {
                print_subset(g, kind, columns, &text);
            }
        }
    }
    buf_put_u8(&text, '}');
    put_datum(m, text.len > 2 ? datum_bytes(arena_copy(m->a, buf_slice(&text))) : DATUM_NULL);
}

/* The share of rows that have the value in column k of the group, by that column's own statistics. */
static double share_alone(const struct shown_group *g, int k, const struct datum *value)
{
    type_oid type = g->stats->values->types[k];
    const struct column_stats *c = table_stats_column(g->all, g->object->ordinals[k], type);
    if (c == NULL || value->is_null) {
        return c != NULL ? c->stored->nulls : 1 / combinations(g, 1U << k);
    }
    for (int i = 0; i < c->ncommon; i++) {
        if (type_compare(type, &c->values[i], value) == 0) {
            return c->stored->shares[i];
        }
    }
    return c->others / fmax(count_of(g, c->stored->distinct) - c->ncommon, 1);
}

static void put_combinations(struct row_maker *m, const struct shown_group *g)
{
    const struct batch *b = g->stats->values;
    int n = g->stats->ncommon;
    if (n == 0 || strchr(g->object->kinds, 'm') == NULL) {
        put_nulls(m, 4);
        return;
    }
    SCOPED_ARENA(a);
    SCOPED_BUF(text);
    struct datum *texts = ARENA_ARRAY(a, struct datum, n * b->ncols);
    struct datum *nulls = ARENA_ARRAY(a, struct datum, n * b->ncols);
    struct datum *shares = ARENA_ARRAY(a, struct datum, n), *bases = ARENA_ARRAY(a, struct datum, n);
    for (int i = 0; i < n; i++) {
        double base = 1;
        for (int k = 0; k < b->ncols; k++) {
            const struct datum *d = &b->cols[k][i];
            buf_clear(&text);
            if (!d->is_null) {
                type_output(m->x->env.io, b->types[k], d, &text);
            }
            texts[i * b->ncols + k] =
                d->is_null ? DATUM_NULL : datum_bytes(arena_copy(a, buf_slice(&text)));
            nulls[i * b->ncols + k] = datum_bool(d->is_null);
            base *= share_alone(g, k, d);
        }
        shares[i] = datum_float(g->stats->stored->shares[i]);
        bases[i] = datum_float(base);
    }
    struct array_shape shape = {.ndim = 2, .len = {n, b->ncols}, .lower = {1, 1}};
    put_datum(m, array_build_shape(m->a, TYPE_TEXT, texts, &shape));
    put_datum(m, array_build_shape(m->a, TYPE_BOOL, nulls, &shape));
    put_datum(m, array_build(m->a, TYPE_FLOAT8, shares, n));
    put_datum(m, array_build(m->a, TYPE_FLOAT8, bases, n));
}

static void put_group(struct row_maker *m, const struct shown_group *g)
{
    const Sherd__V1__StatisticsDesc *object = g->object;
    const Sherd__V1__RoleDesc *owner = catalog_role_by_id(m->c, acl_of_table(m->c, g->table).owner);
    const char *names[GROUP_COLUMNS_MAX];
    for (size_t i = 0; i < object->n_ordinals; i++) {
        names[i] = g->table->columns[object->ordinals[i]]->name;
    }
    int64_t kinds[4];
    int nkinds = 0;
    for (; nkinds < 3 && object->kinds[nkinds] != '\0'; nkinds++) {
        kinds[nkinds] = (uint8_t)object->kinds[nkinds];
    }
    if (object->n_expression_sql > 0) {
        kinds[nkinds++] = 'e';
    }
    put_text(m, schema_name(m->c, g->table->schema_id));
    put_text(m, g->table->name);
    put_text(m, schema_name(m->c, object->schema_id));
    put_text(m, object->name);
    put_text(m, owner != NULL ? owner->name : NULL);
    put_texts(m, names, (int)object->n_ordinals);
    put_datum(m, statistics_expressions(&m->x->env, m->a, object->oid));
    put_ints(m, kinds, nkinds);
    put_bool(m, table_is_partitioned(g->table));
    put_subsets(m, g, 'd');
    put_subsets(m, g, 'f');
    put_combinations(m, g);
    row_end(m);
}

/* Only for the table's owner, and not if policies hide rows from that role. */
FILL(pg_stats_ext)
{
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "pg_stats_ext");
    struct actor who = identity_actor(x->env.session, m.c);
    struct table_list l = tables_of(m.c, m.db, m.a);
    for (int i = 0; i < l.n; i++) {
        const Sherd__V1__TableDesc *t = l.v[i];
        if (t->n_statistics == 0 || acl_has_policies(who, t) ||
            !actor_is(who, acl_of_table(m.c, t).owner, MEMBER_INHERITS)) {
            continue;
        }
        struct shown_group g = {.table = t, .all = shown(&m, t).stats};
        for (size_t k = 0; k < t->n_statistics; k++) {
            g.object = t->statistics[k];
            g.stats = table_stats_group(g.all, t, g.object);
            if (g.stats != NULL && catalog_schema_by_id(m.c, g.object->schema_id) != NULL) {
                put_group(&m, &g);
            }
        }
        TRY(arena_reserve(m.a, 0));
        TRY(turn_share(f));
    }
    return NULL;
}
