/*
 * What planner, executor, COPY and DDL share about a table descriptor: its row layout,
 * index keys, and the errors of its constraints.
 *
 * Key of a row in an index: table id, index id, [bucket], the index's columns, then the primary
 * key's columns when other rows may have the same values (index_excludes()). The primary index of a
 * hash-sharded table has a bucket, and so has a hash-sharded secondary index: the hash of its leading
 * key columns. Other indexes are sharded by range, unless they lie in shared buckets (colocation.h).
 */
#include "table.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "catalog/definition.h"
#include "catalog/derived/rule_marks.h"
#include "collation.h"
#include "sql/codec.h"

#include <stdlib.h>

bool table_is_hidden(const Sherd__V1__TableDesc *t, const Sherd__V1__ColumnDesc *c)
{
    if (t->partition_key != NULL) { /* where a row is stored: plan/partition.h */
        return strcmp(c->name, "sherd_rowid") == 0 || strcmp(c->name, "tableoid") == 0 ||
               (t->n_heirs > 0 && c->name[0] == '\0'); /* carried: plan/inherit.h */
    }
    return t->hidden_primary_key && strcmp(c->name, "sherd_rowid") == 0;
}

const Sherd__V1__ColumnDesc *table_column(const Sherd__V1__TableDesc *t, const char *name)
{
    for (size_t i = 0; i < t->n_columns; i++) {
        if (!t->columns[i]->dropped && strcmp(t->columns[i]->name, name) == 0) {
            return t->columns[i];
        }
    }
    return NULL;
}

const Sherd__V1__ColumnDesc *table_ordinal(const Sherd__V1__TableDesc *t, uint32_t ordinal)
{
    return ordinal < t->n_columns ? t->columns[ordinal] : NULL;
}

bool index_has_column(const Sherd__V1__IndexDesc *ix, uint32_t ordinal)
{
    for (size_t i = 0; i < ix->n_columns; i++) {
        if (ix->columns[i]->ordinal == ordinal) {
            return true;
        }
    }
    return false;
}

const Sherd__V1__IndexDesc *table_index(const Sherd__V1__TableDesc *t, uint32_t index_id)
{
    for (size_t i = 0; i < t->n_indexes; i++) {
        if (t->indexes[i]->index_id == index_id) {
            return t->indexes[i];
        }
    }
    return NULL;
}

struct row_column *table_row_columns(struct arena *a, const Sherd__V1__TableDesc *t, int *out_n)
{
    int n = (int)t->n_columns;
    struct row_column *cols = ARENA_ARRAY(a, struct row_column, n + 1);
    for (int i = 0; i < n; i++) {
        const Sherd__V1__ColumnDesc *c = t->columns[i];
        cols[i].type = c->type;
        cols[i].typmod = c->typmod;
        if (c->has_missing) {
            /* One-column row bytes of the value that older rows take. */
            struct row_column one = {.type = c->type, .typmod = c->typmod};
            int want = 0;
            struct datum d;
            if (!status_consume(row_decode(slice_make(c->missing.data, c->missing.len), &one, 1,
                                           &want, 1, &d))) {
                cols[i].has_missing = true;
                cols[i].missing = datum_copy(a, c->type, &d);
            }
        }
    }
    *out_n = n;
    return cols;
}

/* ---- keys ---- */

struct key_column index_key_column(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexColumn *ic)
{
    return (struct key_column){.type = t->columns[ic->ordinal]->type,
                               .is_desc = ic->desc,
                               .nulls_first = ic->nulls_first,
                               .locale = ic->locale[0] != '\0' ? ic->locale : NULL};
}

bool index_has_expr(const Sherd__V1__TableDesc *t, uint32_t ordinal)
{
    for (size_t i = 0; t->columns[ordinal]->is_virtual && i < t->n_indexes; i++) {
        for (size_t k = 0; k < t->indexes[i]->n_columns; k++) {
            if (t->indexes[i]->columns[k]->ordinal == ordinal) {
                return true;
            }
        }
    }
    return false;
}

uint32_t index_buckets(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix)
{
    if (!ix->primary && !ix->is_colocated) {
        return ix->hash_buckets;
    }
    return t->sharding == SHERD__V1__SHARDING__SHARDING_HASH ? t->hash_buckets : 0;
}

bool index_has_bucket(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix)
{
    return index_buckets(t, ix) > 0;
}

int index_hash_columns(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix)
{
    if (!index_has_bucket(t, ix)) {
        return 0;
    }
    ix = ix->is_colocated ? t->indexes[0] : ix;
    uint32_t stated = ix->primary ? t->hash_columns : ix->hash_columns;
    return stated != 0 ? (int)stated : (int)ix->n_columns;
}

static void put_bucket_head(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix,
                            uint32_t bucket, struct buf *out)
{
    bool is_colocated = index_is_colocated(t, ix);
    buf_put_u64(out, is_colocated ? table_home(t) : (uint64_t)t->id << 32U | ix->index_id);
    key_put_bucket(out, (uint16_t)bucket);
    if (is_colocated) {
        key_put_colocated(out, t->id, ix->index_id);
    }
}

void index_head(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix, struct slice hashed,
                struct buf *out)
{
    if (index_has_bucket(t, ix)) {
        put_bucket_head(t, ix, key_hash_bucket(hashed, (uint16_t)index_buckets(t, ix)), out);
    } else {
        key_prefix(out, t->id, ix->index_id);
    }
}

struct key_span *index_spans(struct arena *a, const Sherd__V1__TableDesc *t,
                             const Sherd__V1__IndexDesc *ix, int *out_n)
{
    struct buf b = {0};
    bool has_bucket = index_has_bucket(t, ix);
    int n = has_bucket ? (int)index_buckets(t, ix) : 1;
    struct key_span *spans = ARENA_ARRAY(a, struct key_span, n);
    for (int i = 0; i < n; i++) {
        if (!has_bucket) {
            key_prefix(&b, t->id, ix->index_id);
            spans[i].start = arena_drain(a, &b);
            key_prefix(&b, t->id, ix->index_id + 1);
        } else {
            put_bucket_head(t, ix, (uint32_t)i, &b);
            spans[i].start = arena_copy(a, buf_slice(&b));
            if (index_is_colocated(t, ix)) {
                bool has_end = key_prefix_end(&b);
                ASSERT(has_end); /* ids are not all 0xFF */
            } else {
                buf_put_u8(&b, KEY_COLOCATED); /* behind it are others' rows */
            }
        }
        spans[i].end = arena_drain(a, &b);
    }
    buf_deinit(&b);
    *out_n = n;
    return spans;
}

struct status *index_prefix_key(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix,
                                int n, const struct datum *values, struct buf *out)
{
    int nhashed = index_hash_columns(t, ix);
    if (n < nhashed) {
        return status_new(INTERNAL, "part of a hashed key has no bucket");
    }
    TRY(index_keys_check(ix));
    struct buf hashed = {0};
    for (int i = 0; i < nhashed; i++) {
        struct key_column kc = index_key_column(t, ix->columns[i]);
        key_put_datum(&hashed, &kc, &values[i]);
    }
    index_head(t, ix, buf_slice(&hashed), out);
    if (nhashed > 0) {
        buf_put_slice(out, buf_slice(&hashed));
        buf_deinit(&hashed);
    }
    for (int i = nhashed; i < n; i++) {
        struct key_column kc = index_key_column(t, ix->columns[i]);
        key_put_datum(out, &kc, &values[i]);
    }
    return NULL;
}

bool index_excludes(const Sherd__V1__IndexDesc *ix, const struct datum *row)
{
    for (size_t i = 0; i < ix->n_columns && !ix->nulls_not_distinct; i++) {
        if (row[ix->columns[i]->ordinal].is_null) {
            return false;
        }
    }
    return ix->unique;
}

struct status *index_own_key(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix,
                             const struct datum *row, struct buf *out)
{
    struct datum values[32];
    int n = (int)ix->n_columns;
    if (n > 32) {
        return status_sql(LIMIT, "54011", "cannot use more than 32 columns in an index");
    }
    for (int i = 0; i < n; i++) {
        values[i] = row[ix->columns[i]->ordinal];
    }
    return index_prefix_key(t, ix, n, values, out);
}

struct status *table_index_key(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix,
                               const struct datum *row, struct buf *out)
{
    TRY(index_own_key(t, ix, row, out));
    if (ix->primary || index_excludes(ix, row)) {
        return NULL;
    }
    const Sherd__V1__IndexDesc *pk = t->indexes[0];
    for (size_t i = 0; i < pk->n_columns; i++) {
        struct key_column kc = index_key_column(t, pk->columns[i]);
        key_put_datum(out, &kc, &row[pk->columns[i]->ordinal]);
    }
    return NULL;
}

/* PostgreSQL puts what is an operator's result into parentheses, not a call or a constant: so does
 * a space outside of both. */
bool has_operator(const char *s)
{
    int depth = 0;
    bool is_quoted = false;
    for (; *s != '\0'; s++) {
        is_quoted ^= *s == '\'';
        depth += is_quoted ? 0 : (*s == '(') - (*s == ')');
        if (*s == ' ' && !is_quoted && depth == 0) {
            return true;
        }
    }
    return false;
}

void index_put_key(struct buf *out, const struct type_io *io, const Sherd__V1__TableDesc *t,
                   const Sherd__V1__IndexDesc *ix, const struct datum *row)
{
    SCOPED_ARENA(a);
    struct buf names = {0}, values = {0};
    for (size_t i = 0; i < ix->n_columns; i++) {
        const Sherd__V1__ColumnDesc *c = t->columns[ix->columns[i]->ordinal];
        const struct datum *d = &row[c->ordinal];
        buf_printf(&names, c->is_virtual && has_operator(c->generated_sql) ? "%s(%s)" : "%s%s",
                   i > 0 ? ", " : "",
                   c->is_virtual ? definition_shown(a, c->generated_sql) : c->name);
        if (i > 0) {
            buf_put(&values, ", ", 2);
        }
        if (d->is_null) {
            buf_put(&values, "null", 4);
        } else {
            type_output(io, c->type, d, &values);
        }
    }
    buf_printf(out, "(%.*s)=(", (int)names.len, (const char *)names.data);
    buf_put_slice(out, buf_slice(&values));
    buf_put_u8(out, ')');
    buf_deinit(&names);
    buf_deinit(&values);
}

struct status *status_about_table(struct status *st, const Sherd__V1__TableDesc *t,
                                  const char *column, const char *constraint)
{
    return status_in_schema(status_about(st, t->name, column, constraint), t->schema_id);
}

void status_name_schema(const struct catalog *c, struct status *st)
{
    char *end = NULL;
    unsigned long id = st->schema[0] == '#' ? strtoul(st->schema + 1, &end, 10) : 0;
    if (id != 0 && *end == '\0') {
        const Sherd__V1__SchemaDesc *s = catalog_schema_by_id(c, (uint32_t)id);
        mem_free(st->schema);
        st->schema = s != NULL ? mem_strdup(s->name) : NULL;
    }
}

struct status *unique_violation(const struct type_io *io, const Sherd__V1__TableDesc *t,
                                const Sherd__V1__IndexDesc *ix, const struct datum *row)
{
    struct buf key = {0};
    ix = index_original(t, ix);
    index_put_key(&key, io, t, ix, row);
    struct status *st = status_sql(
        CONSTRAINT, "23505", "duplicate key value violates unique constraint \"%s\"", ix->name);
    st = status_detail(st, "Key %.*s already exists.", (int)key.len, (const char *)key.data);
    buf_deinit(&key);
    return status_about_table(st, t, NULL, ix->name);
}
