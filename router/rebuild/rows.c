/* See rows.h. */
#include "rebuild/rows.h"

#include "catalog/acl.h"
#include "catalog/names.h"
#include "catalog/partition.h"
#include "jobs/retry.h"
#include "session/internal.h"

enum { UPDATE_ROWS = 500 };

struct own_session {
    struct fiber *f;
    struct internal *in;
};

static void own_session_close(struct own_session *s)
{
    internal_close(s->f, s->in);
}

static struct status *own_session_open(struct ddl *d, const Sherd__V1__TableDesc *t,
                                       struct own_session *out)
{
    const Sherd__V1__DatabaseDesc *db = catalog_database_by_id(d->catalog, t->database_id);
    if (db == NULL) {
        return status_new(CONFLICT, "the database has been dropped");
    }
    out->f = d->f;
    TRY(internal_open(d->f, d->router,
                      (struct internal_login){ROLE_FIRST, db->name, "sherd rebuild", true},
                      &out->in));
    internal_set_subject(out->in, t->id);
    internal_skip_triggers(out->in);
    return NULL;
}

/* The bodies of users' functions find their names in the table's schema and in public. */
static struct status *use_path_of(struct ddl *d, const struct own_session *s,
                                  const Sherd__V1__TableDesc *t)
{
    return internal_script(d->f, s->in,
                           arena_printf(d->a, "SET search_path = pg_catalog, %s, public",
                                        quoted(d, schema_name(d->catalog, t->schema_id))));
}

/* ---- generated columns ---- */

struct column_pass {
    struct ddl *d;
    struct own_session session;
    uint32_t owner;
    size_t width;       /* of the primary key, in columns */
    const char *update; /* Its parameters are the first and the last key of a batch. */
    bool has_failed;
};

static const char *parameters(struct arena *a, size_t first, size_t count)
{
    const char *list = arena_printf(a, "$%zu", first);
    for (size_t i = 1; i < count; i++) {
        list = arena_printf(a, "%s, $%zu", list, first + i);
    }
    return list;
}

/* A batch that fails is halved until the failing rows are alone. */
static struct status *update_batch(struct column_pass *p, const struct internal_value *keys,
                                   size_t count)
{
    SCOPED_ARENA(a);
    struct internal_value *ends = ARENA_ARRAY(a, struct internal_value, 2 * p->width);
    for (size_t i = 0; i < p->width; i++) {
        ends[i] = keys[i];
        ends[p->width + i] = keys[((count - 1) * p->width) + i];
    }
    struct internal_statement update = {.sql = p->update,
                                        .params = ends,
                                        .param_count = 2 * p->width,
                                        .role = p->owner,
                                        .skips_statement_triggers = true};
    struct internal_result none;
    struct status *st = internal_run(p->d->f, p->session.in, update, a, &none);
    bool is_of_rows = st != NULL && (strncmp(st->sqlstate, "22", 2) == 0 ||
                                     strncmp(st->sqlstate, "23", 2) == 0 || st->sqlstate[0] == 'P');
    if (!is_of_rows) {
        return st;
    }
    status_free(st);
    p->has_failed |= count == 1;
    TRY(count > 1 ? update_batch(p, keys, count / 2) : NULL);
    return count > 1 ? update_batch(p, keys + (count / 2 * p->width), count - (count / 2)) : NULL;
}

/* Texts are compared, since not every type has an equality, and equal values may still differ. */
static struct status *differs_sql(const struct column_pass *p, const Sherd__V1__TableDesc *t,
                                  const Sherd__V1__ColumnDesc *c, const char **out)
{
    struct internal_result found;
    TRY(internal_run(
        p->d->f, p->session.in,
        INTERNAL_SQL(
            "SELECT format('%I::text COLLATE \"C\" IS DISTINCT FROM (%s)::%s::text COLLATE \"C\"', "
            "attname, pg_get_expr(adbin, adrelid), format_type(atttypid, atttypmod)) "
            "FROM pg_attrdef JOIN pg_attribute ON (attrelid, attnum) = (adrelid, adnum) "
            "WHERE adrelid = $1 AND adnum = $2",
            {TYPE_OID, datum_int(t->id)}, internal_int(c->attnum)),
        p->d->a, &found));
    if (found.row_count != 1) {
        return status_new(CONFLICT, "the column has been changed");
    }
    struct slice text = datum_slice(&found.values[0].datum);
    *out = arena_strndup(p->d->a, text.data, text.len);
    return NULL;
}

static struct status *update_all(struct column_pass *p, const char *table, const char *key)
{
    SCOPED_ARENA(behind); /* holds the last key of the batch before */
    struct internal_statement find = {.role = p->owner};
    const char *select = arena_printf(p->d->a, "SELECT %s FROM ONLY %s", key, table);
    for (;;) {
        SCOPED_ARENA(a);
        struct internal_result found;
        find.sql = arena_printf(
            a, "%s WHERE %s ORDER BY %s LIMIT %d", select,
            find.params != NULL ? arena_printf(a, "(%s) > (%s)", key, parameters(a, 1, p->width))
                                : "true",
            key, UPDATE_ROWS);
        TRY(internal_run(p->d->f, p->session.in, find, a, &found));
        if (found.row_count == 0) {
            return NULL;
        }
        TRY(update_batch(p, found.values, found.row_count));
        arena_reset(behind);
        struct internal_value *last = ARENA_ARRAY(behind, struct internal_value, p->width);
        for (size_t i = 0; i < p->width; i++) {
            const struct internal_value *v = &found.values[((found.row_count - 1) * p->width) + i];
            last[i] = (struct internal_value){v->type, datum_copy(behind, v->type, &v->datum)};
        }
        find.params = last;
        find.param_count = p->width;
    }
}

struct status *rebuild_column(struct ddl *d, const Sherd__V1__TableDesc *t,
                              const Sherd__V1__ColumnDesc *c, bool *out_has_failed)
{
    const Sherd__V1__IndexDesc *primary = t->indexes[0];
    struct own_session s SCOPED(own_session_close) = {0};
    TRY(own_session_open(d, t, &s));
    struct column_pass p = {
        .d = d, .session = s, .owner = OWNER_OF(d->catalog, t), .width = primary->n_columns};
    const char *differs = NULL;
    TRY(differs_sql(&p, t, c, &differs));
    TRY(use_path_of(d, &s, t));
    const char *table = qualified(d, t->schema_id, t->name), *key = "";
    for (size_t i = 0; i < p.width; i++) {
        key = arena_printf(d->a, "%s%s%s", key, i > 0 ? ", " : "",
                           quoted(d, t->columns[primary->columns[i]->ordinal]->name));
    }
    p.update = arena_printf(
        d->a, "UPDATE ONLY %s SET %s = DEFAULT WHERE (%s) >= (%s) AND (%s) <= (%s) AND %s", table,
        quoted(d, c->name), key, parameters(d->a, 1, p.width), key,
        parameters(d->a, 1 + p.width, p.width), differs);
    TRY(update_all(&p, table, key));
    *out_has_failed = p.has_failed;
    /* The statements went by names, which another table or column may have taken. */
    SCOPED_CATALOG(now, d->router);
    const Sherd__V1__TableDesc *is = catalog_table_by_id(now, t->id);
    return is != NULL && is->schema_id == t->schema_id && strcmp(is->name, t->name) == 0 &&
                   strcmp(is->columns[c->ordinal]->name, c->name) == 0
               ? NULL
               : status_new(CONFLICT, "the table has been renamed");
}

/* ---- verifying ---- */

static struct status *verify_table(struct ddl *d, const struct own_session *s, uint32_t table_id,
                                   struct ruled o, bool *io_is_violated)
{
    SCOPED_ARENA(a);
    struct internal_result found;
    TRY(internal_run(
        d->f, s->in,
        INTERNAL_SQL(
            "SELECT problem = 'not checked' FROM pg_catalog.sherd_check($1::pg_catalog.regclass) "
            "WHERE problem IN ('not checked', 'invalid definition', 'unreadable data') "
            "OR CASE WHEN $2 = '' THEN problem = 'wrong partition' "
            "ELSE object_name = $2 AND problem IN ('duplicate key', 'exclusion violation', "
            "'index expression fails', 'check violation') END ORDER BY 1 LIMIT 1",
            (struct internal_value){TYPE_OID, datum_int(table_id)},
            internal_text(o.kind == RULED_PARTITION_KEY ? "" : o.name)),
        a, &found));
    if (found.row_count > 0 && found.values[0].datum.i != 0) {
        return status_new(CONFLICT, "the table has changed while it was checked");
    }
    *io_is_violated |= found.row_count > 0;
    return NULL;
}

struct status *rebuild_verify(struct ddl *d, const Sherd__V1__TableDesc *t, struct ruled o,
                              bool *out_is_violated)
{
    struct own_session s SCOPED(own_session_close) = {0};
    int count = 0;
    const Sherd__V1__TableDesc **family = partition_family(d->catalog, d->a, t, &count);
    *out_is_violated = false;
    TRY(own_session_open(d, t, &s));
    TRY(use_path_of(d, &s, t));
    for (int i = 0; i < count && !*out_is_violated; i++) {
        TRY(table_is_partitioned(family[i])
                ? NULL
                : verify_table(d, &s, family[i]->id, o, out_is_violated));
    }
    return NULL;
}

/* ---- primary keys ---- */

struct status *rebuild_primary_key(struct ddl *d, const Sherd__V1__TableDesc *t)
{
    struct own_session s SCOPED(own_session_close) = {0};
    TRY(own_session_open(d, t, &s));
    TRY(internal_script(d->f, s.in, "SET lock_timeout = '1s'"));
    return internal_script(
        d->f, s.in,
        arena_printf(d->a, "REINDEX INDEX %s", qualified(d, t->schema_id, t->indexes[0]->name)));
}
