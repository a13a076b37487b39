/*
 * Partition bounds as SQL. One text of a partition's constraint serves three ends: it is checked
 * when a row is written to the partition directly, ATTACH looks for rows that break it, and psql
 * shows it. Its terms come in the order in which PostgreSQL shows them.
 */
#include "catalog/partition.h"

#include "analyze/analyze.h"
#include "base/scoped.h"
#include "catalog/collation.h"
#include "sql/collator.h"

struct text {
    struct buf b;
    const struct type_io *io;
    const Sherd__V1__PartitionKey *key;
    const struct plan_env *env; /* of the statement that will read a condition */
};

static const char *text_end(struct arena *a, struct buf *b)
{
    const char *s = b->len > 0 ? arena_strndup(a, b->data, b->len) : NULL;
    buf_deinit(b);
    return s;
}

/* In quotes, unless it would be read as its own type without them. */
static void put_value(struct text *x, size_t column, const struct bound_value *v)
{
    type_oid type = x->key->columns[column]->type;
    if (v->infinity != 0 || v->d.is_null) {
        buf_printf(&x->b, "%s", v->d.is_null ? "NULL" : v->infinity < 0 ? "MINVALUE" : "MAXVALUE");
        return;
    }
    if (type == TYPE_BOOL) {
        buf_printf(&x->b, "%s", v->d.i != 0 ? "true" : "false");
        return;
    }
    struct buf s = {0};
    type_output(x->io, type, &v->d, &s);
    bool is_bare =
        (type == TYPE_INT4 || (type == TYPE_NUMERIC && memchr(s.data, '.', s.len) != NULL)) &&
        s.data[0] != '-';
    buf_printf(&x->b, "%s", is_bare ? "" : "'");
    for (size_t i = 0; i < s.len; i++) {
        if (s.data[i] == '\'') {
            buf_put_u8(&x->b, '\'');
        }
        buf_put_u8(&x->b, s.data[i]);
    }
    buf_printf(&x->b, "%s", is_bare ? "" : "'");
    buf_deinit(&s);
}

const char *bound_values_text(struct arena *a, const struct type_io *io,
                              const Sherd__V1__PartitionKey *key, const struct bound_value *values,
                              size_t n)
{
    struct text x = {.io = io, .key = key};
    for (size_t i = 0; i < n; i++) {
        buf_printf(&x.b, "%s", i == 0 ? "(" : ", ");
        put_value(&x, i % key->n_columns, &values[i]);
    }
    buf_put_u8(&x.b, ')');
    return text_end(a, &x.b);
}

/* ---- conditions ---- */

/* A value that is compared with the key. Next to regclass and its relatives, a bare literal would be
 * read as an oid. The number also needs no privilege on a schema, and is never ambiguous. */
static void put_operand(struct text *x, size_t column, const struct bound_value *v)
{
    type_oid type = x->key->columns[column]->type;
    const struct type_info *info = type_is_user(type) ? NULL : type_find(type);
    if (info != NULL && type_element(type) == 0 && strncmp(info->name, "reg", 3) == 0) {
        buf_printf(&x->b, "'%u'::pg_catalog.%s", (uint32_t)v->d.i, info->name);
    } else if (type_element(type) == TYPE_REGROLE) { /* analyze/expr/role_constant.h */
        const struct type_io *io = x->io;
        x->io = NULL;
        put_value(x, column, v);
        x->io = io;
    } else {
        put_value(x, column, v);
    }
}

/* The connective, unless a list of terms begins here. */
static void put_joint(struct text *x, const char *word)
{
    if (x->b.len > 0 && x->b.data[x->b.len - 1] != '(') {
        buf_printf(&x->b, " %s ", word);
    }
}

static void put_key(struct text *x, size_t column)
{
    buf_printf(&x->b, "(%s)", x->key->columns[column]->sql);
}

static void put_term(struct text *x, size_t column, const char *op, const struct bound_value *v)
{
    put_joint(x, "AND");
    put_key(x, column);
    buf_printf(&x->b, " %s ", op);
    if (v != NULL) {
        put_operand(x, column, v);
        const Sherd__V1__PartitionColumn *c = x->key->columns[column];
        if (op[0] != '=' && c->collation != 0) { /* It overrides that of the column. */
            SCOPED_ARENA(a);
            buf_printf(&x->b, " COLLATE %s",
                       c->locale[0] != '\0' ? collation_shown(x->env, a, c->collation) : "\"C\"");
        }
    }
}

/* IS NULL of a row would test its fields. */
static void put_null_test(struct text *x, size_t column, bool is_null)
{
    static const char *const tests[2][2] = {{"IS NOT NULL", "IS NULL"},
                                            {"IS DISTINCT FROM NULL", "IS NOT DISTINCT FROM NULL"}};
    put_term(x, column, tests[type_is_row(x->key->columns[column]->type)][is_null], NULL);
}

static void put_not_nulls(struct text *x)
{
    for (size_t i = 0; i < x->key->n_columns; i++) {
        put_null_test(x, i, false);
    }
}

/* The key from column `first` on is at or above the lower bound, or below the upper one. */
static void put_range_end(struct text *x, size_t first, const struct bound_value *v, bool is_lower)
{
    size_t n = x->key->n_columns;
    if (v[first].infinity != 0) {
        return;
    }
    put_joint(x, "AND");
    buf_put_u8(&x->b, '(');
    for (size_t last = first; last < n && v[last].infinity == 0; last++) {
        int next = last + 1 < n ? v[last + 1].infinity : -1;
        put_joint(x, "OR");
        buf_put_u8(&x->b, '(');
        for (size_t i = first; i < last; i++) {
            put_term(x, i, "=", &v[i]);
        }
        put_term(x, last, is_lower ? (next < 0 ? ">=" : ">") : (next > 0 ? "<=" : "<"), &v[last]);
        buf_put_u8(&x->b, ')');
    }
    buf_put_u8(&x->b, ')');
}

static void put_range(struct text *x, const struct bound_value *lower)
{
    const struct bound_value *upper = lower + x->key->n_columns;
    size_t i = 0;
    for (; i + 1 < x->key->n_columns && lower[i].infinity == 0 && upper[i].infinity == 0 &&
           type_compare(x->key->columns[i]->type, &lower[i].d, &upper[i].d) == 0;
         i++) {
        put_term(x, i, "=", &lower[i]);
    }
    put_range_end(x, i, lower, true);
    put_range_end(x, i, upper, false);
}

static void put_list(struct text *x, const struct bound_value *v, size_t n)
{
    size_t nulls = 0, done = 0;
    for (size_t i = 0; i < n; i++) {
        nulls += v[i].d.is_null;
    }
    buf_printf(&x->b, "%s", nulls > 0 ? "(" : "");
    put_null_test(x, 0, nulls > 0);
    if (n > nulls) {
        buf_printf(&x->b, "%s ", nulls > 0 ? "OR" : "AND");
        put_key(x, 0);
        buf_printf(&x->b, " %s (", n - nulls > 1 ? "IN" : "=");
    }
    for (size_t i = 0; i < n; i++) {
        if (!v[i].d.is_null) {
            put_operand(x, 0, &v[i]);
            buf_printf(&x->b, "%s", ++done < n - nulls ? ", " : ")");
        }
    }
    buf_printf(&x->b, "%s", nulls > 0 ? ")" : "");
}

/* What no other partition takes. */
static void put_default(struct text *x, struct arena *a, const struct partition *p)
{
    size_t n = (size_t)p->nentries;
    if (n == 0 && p->null_child < 0) {
        return;
    }
    buf_printf(&x->b, "NOT (");
    if (x->key->strategy == STRATEGY(LIST)) {
        struct bound_value *all = ARENA_ARRAY(a, struct bound_value, n + 1);
        for (size_t i = 0; i < n; i++) {
            all[i] = *p->entries[i].lower;
        }
        all[n].d = DATUM_NULL;
        put_list(x, all, n + (p->null_child >= 0));
    } else {
        put_not_nulls(x);
        buf_printf(&x->b, "AND (");
        for (size_t i = 0; i < n; i++) {
            buf_printf(&x->b, "%s(", i > 0 ? " OR " : "");
            size_t before = x->b.len;
            put_range(x, p->entries[i].lower);
            buf_printf(&x->b, "%s)", x->b.len == before ? "true" : "");
        }
        buf_put_u8(&x->b, ')');
    }
    buf_put_u8(&x->b, ')');
}

struct status *bound_condition(const struct plan_env *env, struct arena *a,
                               const Sherd__V1__TableDesc *parent,
                               const Sherd__V1__PartitionBound *b, const char **out)
{
    struct type_io io = catalog_io(env);
    struct text x = {.io = &io, .key = parent->partition_key, .env = env};
    struct bound_value *v;
    TRY(bound_read(a, x.key, b, &v));
    if (b->is_default) {
        struct partition level;
        TRY(partition_level(env->catalog, a, parent, &level));
        put_default(&x, a, &level);
    } else if (x.key->strategy == STRATEGY(LIST)) {
        put_list(&x, v, b->n_values);
    } else if (x.key->strategy == STRATEGY(RANGE)) {
        put_not_nulls(&x);
        put_range(&x, v);
    } else {
        buf_printf(&x.b, "satisfies_hash_partition('%u'::oid, %u, %u", parent->id, b->modulus,
                   b->remainder);
        for (size_t i = 0; i < x.key->n_columns; i++) {
            buf_printf(&x.b, ", ");
            put_key(&x, i);
        }
        buf_put_u8(&x.b, ')');
    }
    *out = text_end(a, &x.b);
    return NULL;
}

struct status *partition_constraint(const struct plan_env *env, struct arena *a,
                                    const Sherd__V1__TableDesc *t, const char **out)
{
    const Sherd__V1__TableDesc *parent;
    *out = NULL;
    for (; (parent = partition_parent(env->catalog, t)) != NULL; t = parent) {
        const char *own;
        TRY(bound_condition(env, a, parent, t->partition_bound, &own));
        if (own != NULL) {
            *out = *out == NULL ? own : arena_printf(a, "%s AND %s", own, *out);
        }
    }
    return NULL;
}
