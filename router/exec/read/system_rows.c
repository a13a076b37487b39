/* See system_rows.h. */
#include "system_rows.h"

#include "base/check.h"
#include "sql/array.h"
#include "sql/datetime.h"

void rows_begin(struct row_maker *m, struct exec *x, struct system_rows *out, const char *schema,
                const char *name)
{
    m->out = out;
    m->table = system_table_find(slice_str(schema), slice_str(name));
    ASSERT(m->table != NULL && m->table->ncols <= SYSTEM_COLUMNS_MAX);
    m->x = x;
    m->a = x->arena;
    m->c = x->env.catalog;
    m->db = x->env.database_id;
    m->n = 0;
}

static type_oid next_type(const struct row_maker *m)
{
    ASSERT(m->n < m->table->ncols);
    return m->table->cols[m->n].type;
}

static void put(struct row_maker *m, struct datum d)
{
    m->v[m->n++] = d;
}

void put_null(struct row_maker *m)
{
    (void)next_type(m);
    put(m, DATUM_NULL);
}

void put_datum(struct row_maker *m, struct datum d)
{
    (void)next_type(m);
    put(m, d);
}

void put_nulls(struct row_maker *m, int n)
{
    while (n-- > 0) {
        put_null(m);
    }
}

void put_int(struct row_maker *m, int64_t v)
{
    type_oid t = next_type(m);
    if (t == TYPE_NUMERIC || t == TYPE_FLOAT4 || t == TYPE_FLOAT8) {
        put_float(m, (double)v);
        return;
    }
    ASSERT(type_find(t)->is_inline && t != TYPE_BOOL && t != TYPE_CHAR);
    put(m, datum_int(v));
}

void put_oid(struct row_maker *m, uint32_t v)
{
    ASSERT(next_type(m) == TYPE_OID);
    put(m, datum_int(v));
}

void put_bool(struct row_maker *m, bool v)
{
    ASSERT(next_type(m) == TYPE_BOOL);
    put(m, datum_bool(v));
}

void put_char(struct row_maker *m, char v)
{
    ASSERT(next_type(m) == TYPE_CHAR);
    put(m, datum_int(v));
}

void put_float(struct row_maker *m, double v)
{
    type_oid t = next_type(m);
    ASSERT(t == TYPE_FLOAT4 || t == TYPE_FLOAT8);
    put(m, datum_float(v));
}

void put_text(struct row_maker *m, const char *s)
{
    type_oid t = next_type(m);
    ASSERT(t == TYPE_TEXT || t == TYPE_NAME || t == TYPE_VARCHAR);
    put(m, s == NULL ? DATUM_NULL : datum_bytes(slice_str(s)));
}

void put_bytes(struct row_maker *m, struct slice s)
{
    ASSERT(next_type(m) == TYPE_BYTEA);
    put(m, datum_bytes(s));
}

void put_yes_no(struct row_maker *m, bool v)
{
    put_text(m, v ? "YES" : "NO");
}

void put_ints(struct row_maker *m, const int64_t *v, int n)
{
    const struct type_info *t = type_find(next_type(m));
    ASSERT(t->element != 0 && type_find(t->element)->is_inline);
    struct datum *d = ARENA_ARRAY(m->a, struct datum, n + 1);
    for (int i = 0; i < n; i++) {
        d[i] = datum_int(v[i]);
    }
    put(m, array_build(m->a, t->element, d, n));
}

void put_unless_empty(struct row_maker *m, const char *text)
{
    put_text(m, text[0] != '\0' ? text : NULL);
}

void put_copy(struct row_maker *m, const char *text)
{
    put_text(m, text != NULL ? arena_strdup(m->a, text) : NULL);
}

void put_unless_zero(struct row_maker *m, uint64_t n)
{
    put_datum(m, n != 0 ? datum_int((int64_t)n) : DATUM_NULL);
}

void put_duration_ms(struct row_maker *m, int64_t ms)
{
    struct interval seconds = {.us = (ms + 999) / 1000 * 1000000};
    put_datum(m, ms >= 0 ? interval_datum(m->a, &seconds) : DATUM_NULL);
}

void put_wall_ms(struct row_maker *m, int64_t ms)
{
    put_datum(m, ms != 0 ? datum_int(ms * 1000 - EPOCH_2000_US) : DATUM_NULL);
}

void put_texts(struct row_maker *m, const char *const *v, int n)
{
    const struct type_info *t = type_find(next_type(m));
    ASSERT(t->element == TYPE_TEXT || t->element == TYPE_NAME);
    struct datum *d = ARENA_ARRAY(m->a, struct datum, n + 1);
    for (int i = 0; i < n; i++) {
        d[i] = datum_bytes(slice_str(v[i]));
    }
    put(m, array_build(m->a, t->element, d, n));
}

void row_end(struct row_maker *m)
{
    ASSERT(m->n == m->table->ncols);
    system_row(m->out, m->v);
    m->n = 0;
}
