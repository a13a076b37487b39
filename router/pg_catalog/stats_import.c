/*
 * pg_restore_relation_stats(), pg_restore_attribute_stats() and the two pg_clear_*_stats(): statistics
 * that come from a dump instead of a sample.
 *
 * The first two take pairs of a name and a value. As in PostgreSQL, a call that does not name its
 * table or column is an error, while a value that cannot be used gives a warning and the result
 * false, so that the rest of a dump is still restored. Statistics that sherd has no use for (of
 * indexes, of array elements, of ranges, over inheritance children) are accepted and left out.
 */
#include "system_call.h"

#include "base/scoped.h"
#include "catalog/acl.h"
#include "catalog/partition.h"
#include "session/identity.h"
#include "sql/array.h"
#include "stats/stats.h"

#include <math.h>
#include <strings.h>

#define PAGE_BYTES 8192.0
#define COUNT_MAX 1e18

enum argument {
    ARG_VERSION,
    ARG_SCHEMA,
    ARG_RELATION,
    ARG_PAGES, /* from here on: of a relation */
    ARG_ROWS,
    ARG_VISIBLE,
    ARG_FROZEN,
    ARG_NAME, /* from here on: of a column */
    ARG_NUMBER,
    ARG_INHERITED,
    ARG_NULLS,
    ARG_WIDTH,
    ARG_DISTINCT,
    ARG_COMMON,
    ARG_SHARES,
    ARG_BOUNDS,
    ARG_CORRELATION,
    ARG_COUNT = ARG_CORRELATION + 7,
};

static const struct system_column arguments[ARG_COUNT] = {
    {"version", TYPE_INT4},
    {"schemaname", TYPE_TEXT},
    {"relname", TYPE_TEXT},
    {"relpages", TYPE_INT4},
    {"reltuples", TYPE_FLOAT4},
    {"relallvisible", TYPE_INT4},
    {"relallfrozen", TYPE_INT4},
    {"attname", TYPE_TEXT},
    {"attnum", TYPE_INT2},
    {"inherited", TYPE_BOOL},
    {"null_frac", TYPE_FLOAT4},
    {"avg_width", TYPE_INT4},
    {"n_distinct", TYPE_FLOAT4},
    {"most_common_vals", TYPE_TEXT},
    {"most_common_freqs", TYPE_FLOAT4_ARRAY},
    {"histogram_bounds", TYPE_TEXT},
    {"correlation", TYPE_FLOAT4},
    {"most_common_elems", TYPE_TEXT},
    {"most_common_elem_freqs", TYPE_FLOAT4_ARRAY},
    {"elem_count_histogram", TYPE_FLOAT4_ARRAY},
    {"range_length_histogram", TYPE_TEXT},
    {"range_empty_frac", TYPE_FLOAT4},
    {"range_bounds_histogram", TYPE_TEXT},
};

struct import {
    struct call *q;
    const struct datum *given[ARG_COUNT]; /* NULL: left out, or a NULL */
    const Sherd__V1__TableDesc *table;    /* NULL: it is a relation without statistics here */
    const Sherd__V1__ColumnDesc *column;
    bool has_warned;
};

/* Takes st. */
static void warn(struct import *x, struct status *st)
{
    env_notice(&x->q->x->env, st, "WARNING");
    x->has_warned = true;
}

static const char *text_of(const struct import *x, enum argument i)
{
    const struct datum *d = x->given[i];
    return d != NULL ? arena_strndup(x->q->a, d->p, d->len) : "";
}

/* ---- arguments ---- */

static void take_pair(struct import *x, bool is_of_column, const char *name,
                      const struct datum *value, type_oid type)
{
    for (int i = 0; i < ARG_COUNT; i++) {
        if ((i >= ARG_PAGES && is_of_column != (i >= ARG_NAME)) ||
            strcasecmp(name, arguments[i].name) != 0) {
            continue;
        }
        if (type == arguments[i].type) {
            x->given[i] = value;
        } else if (i != ARG_VERSION) {
            const struct type_io *io = x->q->x->env.io;
            warn(x, status_sql(INVALID, "01000", "argument \"%s\" has type %s, expected type %s",
                               name, type_shown(x->q->a, io, type, -1),
                               type_shown(x->q->a, io, arguments[i].type, -1)));
        }
        return;
    }
    warn(x, status_sql(INVALID, "01000", "unrecognized argument name: \"%s\"", name));
}

static struct status *take_pairs(struct import *x, bool is_of_column)
{
    const struct call *q = x->q;
    const struct datum *types =
        q->args + q->nargs; /* call_row() in sql/expr/expr_eval.c puts them there */
    if (q->nargs % 2 != 0) {
        return status_hint(
            status_sql(INVALID, "22023", "variadic arguments must be name/value pairs"),
            "Provide an even number of variadic arguments that can be divided into pairs.");
    }
    for (int i = 0; i < q->nargs; i += 2) {
        if (q->args[i].is_null) {
            return status_sql(INVALID, "22023", "name at variadic position %d is null", i + 1);
        }
        if (types[i].i != TYPE_TEXT) {
            return status_sql(INVALID, "22023",
                              "name at variadic position %d has type %s, expected type text", i + 1,
                              type_shown(q->a, q->x->env.io, (type_oid)types[i].i, -1));
        }
        if (!q->args[i + 1].is_null) {
            take_pair(x, is_of_column, arena_strndup(q->a, q->args[i].p, q->args[i].len),
                      &q->args[i + 1], (type_oid)types[i + 1].i);
        }
    }
    return NULL;
}

static void take_positional(struct import *x)
{
    static const enum argument order[] = {ARG_SCHEMA, ARG_RELATION, ARG_NAME, ARG_INHERITED};
    for (int i = 0; i < x->q->nargs && i < (int)(sizeof(order) / sizeof(*order)); i++) {
        x->given[order[i]] = x->q->args[i].is_null ? NULL : &x->q->args[i];
    }
}

static struct status *require(const struct import *x, enum argument i)
{
    return x->given[i] != NULL ? NULL
                               : status_sql(INVALID, "22023", "argument \"%s\" must not be null",
                                            arguments[i].name);
}

/* Forgets a number that the planner could not use. */
static void check_range(struct import *x, enum argument i, double low, double high)
{
    const struct datum *d = x->given[i];
    double v = d == NULL ? low : arguments[i].type == TYPE_FLOAT4 ? d->f : (double)d->i;
    if (v >= low && v <= high) {
        return;
    }
    warn(x, v < low ? status_sql(INVALID, "22023", "argument \"%s\" must not be less than %.1f",
                                 arguments[i].name, low)
                    : status_sql(INVALID, "22023", "argument \"%s\" must be a number up to %g",
                                 arguments[i].name, high));
    x->given[i] = NULL;
}

/* ---- the table and the column ---- */

static struct status *find_table(struct import *x)
{
    const struct plan_env *env = &x->q->x->env;
    TRY(require(x, ARG_SCHEMA));
    TRY(require(x, ARG_RELATION));
    const char *schema = text_of(x, ARG_SCHEMA);
    const char *name = text_of(x, ARG_RELATION);
    struct relation r;
    if (!relation_by_name(env, schema, name, &r)) {
        return plan_env_find(env, slice_str(schema)) == NULL
                   ? status_sql(NOT_FOUND, "3F000", "schema \"%s\" does not exist", schema)
                   : status_sql(NOT_FOUND, "42P01", "relation \"%s.%s\" does not exist", schema,
                                name);
    }
    if (r.table == NULL || table_has_view(r.table)) {
        return status_sql(INVALID, "42809", "cannot modify statistics for relation \"%s\"", name);
    }
    struct actor who = identity_actor(env->session, env->catalog);
    struct acl_object object = acl_of_table(env->catalog, r.table);
    if (!actor_is(who, ROLE_DATABASE_OWNER, MEMBER_INHERITS) && !acl_may_maintain(who, r.table)) {
        return acl_denied(&object);
    }
    x->table = r.index == NULL ? r.table : NULL;
    return NULL;
}

static struct status *find_column(struct import *x)
{
    TRY(find_table(x));
    const struct datum *number = x->given[ARG_NUMBER];
    if ((x->given[ARG_NAME] == NULL) == (number == NULL)) {
        return status_sql(INVALID, "22023",
                          number != NULL ? "cannot specify both \"attname\" and \"attnum\""
                                         : "must specify either \"attname\" or \"attnum\"");
    }
    TRY(require(x, ARG_INHERITED));
    if (x->table == NULL) {
        return NULL;
    }
    const char *name = number == NULL ? text_of(x, ARG_NAME) : "";
    for (size_t i = 0; i < x->table->n_columns; i++) {
        const Sherd__V1__ColumnDesc *c = x->table->columns[i];
        if (column_is_visible(x->table, c) &&
            (number != NULL ? c->attnum == number->i : strcmp(c->name, name) == 0)) {
            x->column = c;
        }
    }
    if (x->column == NULL) {
        return status_sql(NOT_FOUND, "42703", "column %s of relation \"%s\" does not exist",
                          number != NULL ? arena_printf(x->q->a, "%d", (int)number->i)
                                         : arena_printf(x->q->a, "\"%s\"", name),
                          x->table->name);
    }
    if ((x->given[ARG_INHERITED]->i != 0) != table_is_partitioned(x->table)) {
        x->table = NULL;
    }
    return NULL;
}

static struct status *change(struct import *x, stats_editor edit)
{
    struct exec own = *x->q->x;
    own.txn = session_txn(own.env.session);
    TRY(x->table != NULL ? stats_edit(x->q->f, &own, x->table, edit, x) : NULL);
    *x->q->out = x->q->fn->result == TYPE_BOOL ? datum_bool(!x->has_warned) : datum_int(0);
    return NULL;
}

/* ---- of a relation ---- */

static void edit_relation(void *ctx, const struct table_stats *old, Sherd__V1__TableStats *m)
{
    const struct import *x = ctx;
    (void)old;
    if (x->given[ARG_ROWS] != NULL) {
        m->rows = x->given[ARG_ROWS]->f;
    }
    if (x->given[ARG_PAGES] != NULL && x->given[ARG_PAGES]->i > 0 && m->rows >= 1) {
        /* The last page counts as half full, so that pg_class rounds up to the same number. */
        m->row_bytes = ((double)x->given[ARG_PAGES]->i - 0.5) * PAGE_BYTES / m->rows;
    }
}

struct status *call_restore_relation_stats(struct call *q)
{
    struct import x = {.q = q};
    TRY(take_pairs(&x, false));
    TRY(find_table(&x));
    check_range(&x, ARG_ROWS, -1, COUNT_MAX);
    bool is_unknown = x.given[ARG_ROWS] != NULL && x.given[ARG_ROWS]->f < 0;
    return change(&x, is_unknown ? NULL : edit_relation);
}

struct status *call_clear_relation_stats(struct call *q)
{
    struct import x = {.q = q};
    take_positional(&x);
    TRY(find_table(&x));
    return change(&x, NULL);
}

/* ---- of a column ---- */

struct values {
    struct datum *v;
    int n;
};

static struct status *parse_values(const struct import *x, enum argument i, struct values *out)
{
    struct arena *a = x->q->a;
    const struct type_io *io = x->q->x->env.io;
    struct datum texts;
    TRY(type_input(a, io, TYPE_TEXT_ARRAY, -1, datum_slice(x->given[i]), &texts));
    out->v = array_elements(a, &texts, &out->n);
    for (int k = 0; k < out->n; k++) {
        if (out->v[k].is_null) {
            return status_sql(INVALID, "22023", "\"%s\" array must not contain null values",
                              arguments[i].name);
        }
        TRY(type_input(a, io, x->column->type, -1, datum_slice(&out->v[k]), &out->v[k]));
    }
    return NULL;
}

static struct status *parse_common(const struct import *x, Sherd__V1__ColumnStats *m,
                                   struct values *out)
{
    if (x->given[ARG_COMMON] == NULL || x->given[ARG_SHARES] == NULL) {
        bool has_values = x->given[ARG_COMMON] != NULL;
        return status_sql(INVALID, "22023",
                          "argument \"%s\" must be specified when argument \"%s\" is specified",
                          arguments[has_values ? ARG_SHARES : ARG_COMMON].name,
                          arguments[has_values ? ARG_COMMON : ARG_SHARES].name);
    }
    struct values common = {0};
    int n = 0;
    TRY(parse_values(x, ARG_COMMON, &common));
    const struct datum *given = array_elements(x->q->a, x->given[ARG_SHARES], &n);
    float *shares = ARENA_ARRAY(x->q->a, float, n + 1);
    bool are_good = n == common.n;
    for (int k = 0; k < n && are_good; k++) {
        are_good = !given[k].is_null && given[k].f >= 0 && given[k].f <= 1;
        shares[k] = are_good ? (float)given[k].f : 0;
    }
    if (!are_good) {
        return status_sql(INVALID, "22023",
                          "\"most_common_freqs\" must have a number from 0 to 1 for each of "
                          "\"most_common_vals\"");
    }
    m->shares = shares;
    *out = common;
    return NULL;
}

/* Every node keeps the values in memory. If they take too much, the less common ones and every
 * other bound are left out, again and again. */
static void put_values(const struct import *x, struct values common, struct values bounds,
                       Sherd__V1__ColumnStats *m)
{
    size_t most = STATS_VALUE_BYTES / x->table->n_columns;
    struct batch *b = batch_create(x->q->a, 1, &m->type, common.n + bounds.n + 1);
    SCOPED_BUF(encoded);
    int kept = bounds.n;
    do {
        b->nrows = 0;
        for (int k = 0; k < common.n; k++) {
            b->cols[0][b->nrows++] = common.v[k];
        }
        for (int64_t k = 0; kept > 1 && k < kept; k++) {
            b->cols[0][b->nrows++] = bounds.v[k * (bounds.n - 1) / (kept - 1)];
        }
        buf_clear(&encoded);
        batch_encode(&encoded, b);
        m->n_shares = (size_t)common.n;
        common.n /= 2;
        kept /= 2;
    } while (encoded.len > most && b->nrows > 0);
    m->values.len = encoded.len;
    m->values.data = (uint8_t *)(uintptr_t)arena_copy(x->q->a, buf_slice(&encoded)).data;
}

static void edit_values(struct import *x, const struct column_stats *old, Sherd__V1__ColumnStats *m)
{
    struct values common = {0};
    struct values bounds = {0};
    if (old != NULL) {
        common = (struct values){old->values, old->ncommon};
        bounds = (struct values){old->values + old->ncommon, old->nbounds};
    }
    if (stats_keep_values(m->type)) {
        struct status *st = x->given[ARG_COMMON] != NULL || x->given[ARG_SHARES] != NULL
                                ? parse_common(x, m, &common)
                                : NULL;
        if (st != NULL) {
            warn(x, st);
        }
        struct values given = bounds;
        st = x->given[ARG_BOUNDS] != NULL ? parse_values(x, ARG_BOUNDS, &given) : NULL;
        if (st != NULL) {
            warn(x, st);
        } else {
            bounds = given;
        }
    }
    put_values(x, common, bounds, m);
}

static void drop_column(void *ctx, const struct table_stats *old, Sherd__V1__TableStats *m)
{
    const struct import *x = ctx;
    size_t kept = 0;
    (void)old;
    for (size_t i = 0; i < m->n_columns; i++) {
        if (m->columns[i]->ordinal != x->column->ordinal) {
            m->columns[kept++] = m->columns[i];
        }
    }
    m->n_columns = kept;
}

/* What the call does not give stays as it was. */
static void edit_column(void *ctx, const struct table_stats *old, Sherd__V1__TableStats *table)
{
    struct import *x = ctx;
    const struct column_stats *was = table_stats_column(old, x->column->ordinal, x->column->type);
    Sherd__V1__ColumnStats *m = ARENA_NEW(x->q->a, Sherd__V1__ColumnStats);
    sherd__v1__column_stats__init(m);
    if (was != NULL) {
        *m = *was->stored;
    }
    const struct datum *const *given = x->given;
    m->ordinal = x->column->ordinal;
    m->type = x->column->type;
    m->nulls = given[ARG_NULLS] != NULL ? (float)given[ARG_NULLS]->f : m->nulls;
    m->width = given[ARG_WIDTH] != NULL ? (uint32_t)given[ARG_WIDTH]->i : m->width;
    m->distinct = given[ARG_DISTINCT] != NULL ? (float)given[ARG_DISTINCT]->f : m->distinct;
    m->correlation =
        given[ARG_CORRELATION] != NULL ? (float)given[ARG_CORRELATION]->f : m->correlation;
    edit_values(x, was, m);
    drop_column(x, old, table);
    table->columns[table->n_columns++] = m;
}

struct status *call_restore_attribute_stats(struct call *q)
{
    struct import x = {.q = q};
    TRY(take_pairs(&x, true));
    TRY(find_column(&x));
    check_range(&x, ARG_NULLS, 0, 1);
    check_range(&x, ARG_WIDTH, 0, INT32_MAX);
    check_range(&x, ARG_DISTINCT, -1, COUNT_MAX);
    check_range(&x, ARG_CORRELATION, -1, 1);
    return change(&x, edit_column);
}

struct status *call_clear_attribute_stats(struct call *q)
{
    struct import x = {.q = q};
    take_positional(&x);
    TRY(require(&x, ARG_NAME));
    TRY(find_column(&x));
    return change(&x, drop_column);
}
