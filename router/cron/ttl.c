/*
 * Row TTLs. A run works in *rounds*: one query finds the keys of a bounded number of expired rows,
 * and ordinary DELETE statements remove them in batches, each a transaction. A DELETE repeats the
 * condition, so a row that was renewed meanwhile stays. A batch that a constraint or a trigger
 * refuses is halved until the refused rows are alone.
 */
#include "cron_internal.h"

#include "catalog/inherit.h"
#include "catalog/names.h"
#include "catalog/row_ttl.h"
#include "session/identity.h"
#include "sql/datetime.h"

#include <stdlib.h>

#define ROUND_ROWS 50000
#define FAILED_ROWS_MAX 1000 /* end a run */
#define NOTE_MS 1000

/* ---- records ---- */

struct status *ttl_synchronize(struct fiber *f, struct router *r)
{
    SCOPED_CHANGE(d, f, r);
    struct table_list all = tables_of(d.catalog, 0, d.a);
    struct cron_records wanted = {.v = ARENA_ARRAY(d.a, Sherd__V1__Schedule *, all.n + 1)};
    for (int i = 0; i < all.n; i++) {
        struct row_ttl ttl;
        if (row_ttl_of(all.v[i], &ttl)) {
            Sherd__V1__Schedule *x = wanted.v[wanted.n++] = ARENA_NEW(d.a, Sherd__V1__Schedule);
            sherd__v1__schedule__init(x);
            x->kind = SHERD__V1__SCHEDULE_KIND__SCHEDULE_TTL;
            x->id = x->table_id = all.v[i]->id;
            x->pattern = arena_strdup(d.a, ttl.is_paused ? "" : ttl.schedule);
        }
    }
    bool is_whole = records_reconcile(&d, SHERD__V1__SCHEDULE_KIND__SCHEDULE_TTL, wanted);
    if (d.txn.n_compares > 0) {
        TRY(ddl_commit(&d));
    }
    return is_whole ? NULL : status_new(CONFLICT, "more row TTLs have changed");
}

/* ---- runs ---- */

struct sweep {
    struct cron_run *run;
    struct session *session;
    const char *condition, *owner;
    uint32_t batch_rows;
    uint64_t noted_ns;
    struct status *refusal; /* of the first row that could not be deleted */
    bool is_over;           /* before all rows are done */
    /* Of the table or partition at hand: */
    const Sherd__V1__TableDesc *table;
    const char *name, *key;
};

/* The statements name their table, so they must not go on once that name or the TTL has changed. */
static bool is_unchanged(struct fiber *f, const struct sweep *x)
{
    SCOPED_CHANGE(d, f, x->run->router);
    const Sherd__V1__TableDesc *t = catalog_table_by_id(d.catalog, x->run->record->table_id);
    const Sherd__V1__TableDesc *part = catalog_table_by_id(d.catalog, x->table->id);
    struct row_ttl ttl;
    return t != NULL && part != NULL && row_ttl_of(t, &ttl) && !ttl.is_paused &&
           strcmp(row_ttl_condition(&ttl, d.a), x->condition) == 0 &&
           strcmp(t->owner, x->owner) == 0 && part->parent_id == x->table->parent_id &&
           strcmp(qualified(&d, part->schema_id, part->name), x->name) == 0;
}

static const char *delete_text(const struct sweep *x, const struct script_result *keys, size_t from,
                               size_t count, struct arena *a)
{
    SCOPED_BUF(sql);
    size_t width = (size_t)keys->column_count;
    buf_printf(&sql, "DELETE FROM ONLY %s WHERE (%s) IN (", x->name, x->key);
    for (size_t i = from; i < from + count; i++) {
        for (size_t k = 0; k < width; k++) {
            buf_printf(&sql, "%s%s",
                       k > 0      ? ", "
                       : i > from ? "), ("
                                  : "(",
                       quote_literal(a, keys->values[i * width + k]));
        }
    }
    buf_printf(&sql, ")) AND %s", x->condition);
    return arena_strndup(a, sql.data, sql.len);
}

/* The transaction holds the table's lock when it looks whether the TTL is still the same. */
static struct status *delete_once(struct fiber *f, struct sweep *x,
                                  const struct script_result *keys, size_t from, size_t count)
{
    SCOPED_ARENA(a);
    struct script_result deleted = {0}, none;
    x->is_over |= !is_unchanged(f, x); /* A new owner's triggers must not run as the old owner. */
    if (x->is_over) {
        return NULL;
    }
    struct status *st = script_run(
        f, x->session, arena_printf(a, "BEGIN; %s", delete_text(x, keys, from, count, a)), false, a,
        &deleted);
    x->is_over |= !is_unchanged(f, x);
    if (st != NULL || x->is_over) {
        status_free(script_run(f, x->session, "ROLLBACK", false, a, &none));
        return x->is_over && status_consume(st) ? NULL : st;
    }
    TRY(script_run(f, x->session, "COMMIT", false, a, &none));
    run_count_deleted(x->run, strtoull(deleted.tag + strlen("DELETE"), NULL, 10));
    return NULL;
}

/* Integrity constraints, data exceptions and errors of PL/pgSQL come from single rows. */
static bool is_about_rows(const struct status *st)
{
    return st != NULL &&
           (strncmp(st->sqlstate, "23", 2) == 0 || strncmp(st->sqlstate, "22", 2) == 0 ||
            strncmp(st->sqlstate, "P0", 2) == 0 || strncmp(st->sqlstate, "40", 2) == 0);
}

static struct status *delete_batch(struct fiber *f, struct sweep *x,
                                   const struct script_result *keys, size_t from, size_t count)
{
    struct status *st = x->is_over ? NULL : delete_once(f, x, keys, from, count);
    if (!is_about_rows(st)) {
        return st;
    }
    if (count > 1) {
        status_free(st);
        TRY(delete_batch(f, x, keys, from, count / 2));
        return delete_batch(f, x, keys, from + count / 2, count - count / 2);
    }
    x->is_over |= ++x->run->record->rows_failed >= FAILED_ROWS_MAX;
    if (x->refusal != NULL) {
        status_free(st);
    } else {
        x->refusal = st;
        run_set_error(x->run, st->message);
    }
    return NULL;
}

static struct status *note_progress(struct fiber *f, struct sweep *x)
{
    uint64_t now_ns = loop_clock_ns(x->run->router->loop);
    if (x->noted_ns != 0 && now_ns < x->noted_ns + ms_to_ns(NOTE_MS)) {
        return NULL;
    }
    x->noted_ns = now_ns;
    return run_note(f, x->run);
}

static struct status *sweep_round(struct fiber *f, struct sweep *x, bool *out_has_more)
{
    SCOPED_ARENA(a);
    struct script_result keys;
    uint64_t before = x->run->record->rows_deleted;
    x->is_over |= !is_unchanged(f, x);
    if (x->is_over) {
        return NULL;
    }
    const char *sql = arena_printf(a, "SELECT %s FROM ONLY %s WHERE %s LIMIT %d", x->key, x->name,
                                   x->condition, ROUND_ROWS);
    TRY(script_run(f, x->session, sql, true, a, &keys));
    for (size_t i = 0; i < keys.row_count && !x->is_over; i += x->batch_rows) {
        size_t left = keys.row_count - i;
        if (i > 0) {
            TRY(note_progress(f, x));
        }
        TRY(delete_batch(f, x, &keys, i, left < x->batch_rows ? left : x->batch_rows));
    }
    *out_has_more =
        (keys.is_cut || keys.row_count == ROUND_ROWS) && x->run->record->rows_deleted > before;
    return NULL;
}

static struct status *sweep_table(struct ddl *d, struct sweep *x, const Sherd__V1__TableDesc *t)
{
    const Sherd__V1__IndexDesc *primary = t->indexes[0];
    x->table = t;
    x->name = qualified(d, t->schema_id, t->name);
    x->key = "";
    for (size_t i = 0; i < primary->n_columns; i++) {
        x->key = arena_printf(d->a, "%s%s%s", x->key, i > 0 ? ", " : "",
                              quoted(d, t->columns[primary->columns[i]->ordinal]->name));
    }
    for (bool has_more = true; has_more && !x->is_over;) {
        TRY(sweep_round(d->f, x, &has_more));
    }
    return NULL;
}

static struct status *sweep_tree(struct ddl *d, struct sweep *x, const Sherd__V1__TableDesc *t)
{
    if (t->partition_key == NULL) {
        return sweep_table(d, x, t);
    }
    for (size_t i = 0; i < t->n_partitions && !x->is_over; i++) {
        TRY(sweep_tree(d, x, catalog_table_by_id(d->catalog, t->partitions[i])));
    }
    return NULL;
}

/* Keys must come back from their text unchanged, and a batch should wait instead of failing. Names
 * must mean what they meant when the TTL was checked: whoever owns the database, or may create in a
 * schema of the usual search path, could otherwise have a function called as the table's owner. */
static struct status *prepare_session(struct session *s)
{
    TRY(session_set(s, slice_str("role"), slice_str("none")));
    TRY(session_set(s, slice_str("search_path"), slice_str("pg_catalog, pg_temp")));
    TRY(session_set(s, slice_str("DateStyle"), slice_str("ISO")));
    TRY(session_set(s, slice_str("extra_float_digits"), slice_str("3")));
    return session_set(s, slice_str("default_transaction_isolation"), slice_str("read committed"));
}

struct status *ttl_run(struct fiber *f, struct cron_run *run)
{
    SCOPED_CHANGE(d, f, run->router);
    const Sherd__V1__TableDesc *t = catalog_table_by_id(d.catalog, run->record->table_id);
    const Sherd__V1__DatabaseDesc *db =
        t != NULL ? catalog_database_by_id(d.catalog, t->database_id) : NULL;
    struct row_ttl ttl;
    if (db == NULL || db->no_connections || !row_ttl_of(t, &ttl) || ttl.is_paused) {
        run->has_begun = true;
        return NULL;
    }
    struct sweep x = {.run = run,
                      .condition = row_ttl_condition(&ttl, d.a),
                      .owner = t->owner,
                      .batch_rows = ttl.batch_rows};
    TRY(script_open(f, run->router, t->owner, db->name, "row TTL", true, &x.session));
    struct status *st = prepare_session(x.session);
    st = st != NULL ? st : sweep_tree(&d, &x, t);
    script_close(f, x.session);
    run->has_begun = !cron_error_passes(st); /* After an election it goes on soon. */
    if (st == NULL) {
        return x.refusal;
    }
    status_free(x.refusal);
    return st;
}

/* ---- the view ---- */

static void put_time(struct row_maker *m, int64_t wall_ms)
{
    put_datum(m, wall_ms != 0 ? datum_int(wall_ms * 1000 - EPOCH_2000_US) : DATUM_NULL);
}

static void put_ttl(struct row_maker *m, const Sherd__V1__TableDesc *t, const struct row_ttl *ttl,
                    const Sherd__V1__Schedule *x)
{
    bool has_error = x->error[0] != '\0';
    put_text(m, schema_name(m->c, t->schema_id));
    put_text(m, t->name);
    put_text(m, row_ttl_condition(ttl, m->a));
    put_text(m, ttl->schedule);
    put_text(m, x->incarnation != 0 ? "running"
                : ttl->is_paused    ? "paused"
                : has_error         ? "failed"
                                    : "waiting");
    put_time(m, ttl->is_paused ? 0 : x->due_ms);
    put_datum(m, x->node_id != 0 ? datum_int((int64_t)x->node_id) : DATUM_NULL);
    put_time(m, x->started_ms);
    put_time(m, x->ended_ms);
    put_int(m, (int64_t)x->rows_deleted);
    put_int(m, (int64_t)x->rows_failed);
    put_text(m, has_error ? x->error : NULL);
    row_end(m);
}

FILL(sherd_row_ttl)
{
    static const Sherd__V1__Schedule not_yet = SHERD__V1__SCHEDULE__INIT;
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "sherd_row_ttl");
    TRY(meta_refresh(f, x->env.router->meta));
    struct cron_records records = cron_records(x->env.router, m.a);
    struct table_list tables = tables_of(m.c, m.db, m.a);
    bool sees_all = identity_is(x->env.session, ROLE_READ_ALL_STATS, MEMBER_INHERITS);
    for (int i = 0; i < tables.n; i++) {
        const Sherd__V1__TableDesc *t = tables.v[i];
        const Sherd__V1__Schedule *found = &not_yet;
        struct row_ttl ttl;
        if (!row_ttl_of(t, &ttl) ||
            !(sees_all || identity_is(x->env.session, role_oid(m.c, t->owner), MEMBER_INHERITS))) {
            continue;
        }
        for (int k = 0; k < records.n; k++) {
            if (records.v[k]->kind == SHERD__V1__SCHEDULE_KIND__SCHEDULE_TTL &&
                records.v[k]->id == t->id) {
                found = records.v[k];
            }
        }
        put_ttl(&m, t, &ttl, found);
    }
    return NULL;
}
