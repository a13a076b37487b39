/*
 * Sequences, which no stream carries and no trigger guards.
 *
 * The source's fence saves their values in the table sherd_migrate.sequences, and sets each to its
 * limit, so that nextval() fails for every role. One that cycles, or that the role may not set, stays
 * open. While the fence stands, only that table is read and written. Lifting the fence sets the
 * sequences from it, and empties it. It is not dropped, because many sources forbid DROP TABLE.
 *
 * A sequence that is not at its limit is newer than its saved value: it has stayed open, somebody has
 * set it, or release 0.9.1 has lifted the fence and left the values.
 */
#include "migrate.h"

/* For pg_sequence. */
#define LIMIT_VALUE "CASE WHEN seqincrement > 0 THEN seqmax ELSE seqmin END"
/* For sherd_migrate.sequences. It is NULL until the sequence is used. */
#define PRESENT_VALUE "pg_sequence_last_value(name)"

static struct status *has_table(struct migration *m, bool *out)
{
    return sql_any(&m->source, out,
                   "SELECT WHERE to_regclass('sherd_migrate.sequences') IS NOT NULL");
}

/* The column has the position at which the fence has left the sequence. Earlier releases lack it. */
static struct status *has_fenced_at(struct migration *m, bool *out)
{
    return sql_any(&m->source, out,
                   "SELECT FROM pg_attribute JOIN pg_class c ON c.oid = attrelid"
                   " JOIN pg_namespace n ON n.oid = relnamespace WHERE nspname = 'sherd_migrate'"
                   " AND relname = 'sequences' AND attname = 'fenced_at'"
                   " AND has_table_privilege(c.oid, 'SELECT')");
}

static struct status *make_table(struct migration *m)
{
    bool exists;
    const char *hand_over;
    TRY(has_table(m, &exists));
    if (exists) {
        return NULL;
    }
    TRY(identity_hand_over_sql(m, "TABLE sherd_migrate.sequences", &hand_over));
    return sql_run(&m->source,
                   "CREATE TABLE sherd_migrate.sequences (name regclass PRIMARY KEY,"
                   " last_value bigint, is_called bool, fenced_at bigint); %s",
                   hand_over);
}

struct status *sequences_are_saved(struct migration *m, bool *out)
{
    TRY(has_table(m, out));
    return *out ? sql_any(&m->source, out, "TABLE sherd_migrate.sequences LIMIT 1") : NULL;
}

/* As the elements of a JSON array. A router of the cluster reports a value that no node has passed. */
static struct status *read_sequences(struct migration *m, struct server *from, bool is_fenced,
                                     struct buf *out)
{
    SCOPED_ROWS(queries);
    TRY(sql_rows(
        &m->source, &queries, "%s",
        is_fenced && !from->is_sherd
            ? "SELECT 'SELECT name, last_value, is_called FROM sherd_migrate.sequences', ''"
            : "SELECT string_agg(format('SELECT %L AS name, last_value, is_called FROM %s',"
              " name, name), ' UNION ALL '), string_agg(quote_literal(name), ', ')"
              " FROM (SELECT name, row_number() OVER () / 100 AS batch FROM " RELATIONS
              " WHERE relkind = 'S') s GROUP BY batch"));
    for (int i = 0; i < queries.count; i++) {
        const char *batch;
        struct owner o = {.server = from, .tables = rows_text(&queries, i, 1)};
        TRY(owner_text(&o, &batch,
                       "SELECT coalesce(string_agg(to_json(s)::text, ','), '') FROM (%s) s",
                       rows_text(&queries, i, 0)));
        buf_printf(out, "%s%s", i > 0 ? "," : "", batch);
    }
    buf_put_u8(out, 0);
    return NULL;
}

/* The source takes the values only when it is opened, and then `back` can no longer be undone. */
static struct status *check_bounds(struct migration *m, const char *values)
{
    const char *name;
    TRY(sql_text(&m->source, &name,
                 "SELECT name FROM (%s) v JOIN pg_sequence ON seqrelid = name"
                 " WHERE last_value NOT BETWEEN seqmin AND seqmax",
                 values));
    if (name == NULL) {
        return NULL;
    }
    return status_hint(
        status_new(INVALID, "the sequence %s has passed the limit that it has on the source", name),
        "Give it the cluster's type and limits there, in a session with "
        "default_transaction_read_only off.");
}

struct status *sequences_copy(struct migration *m, struct server *from, bool is_fenced,
                              const char **copied)
{
    SCOPED_BUF(all);
    TRY(read_sequences(m, from, is_fenced, &all));
    const char *values = sql_literal(m->a, arena_printf(m->a, "[%s]", (const char *)all.data));
    const char *changed = arena_printf(
        m->a,
        "SELECT (s ->> 'name')::regclass AS name, (s ->> 'last_value')::bigint AS last_value,"
        " (s ->> 'is_called')::bool AS is_called FROM (SELECT jsonb_array_elements(%s) AS s"
        " EXCEPT SELECT jsonb_array_elements(%s)) s",
        values, *copied != NULL ? *copied : "'[]'");
    *copied = values;
    if (!from->is_sherd) {
        /* A node that has hung may run this after a later cutover. */
        return sql_run(&m->cluster,
                       "SELECT setval(name, last_value, is_called) FROM (%s) v"
                       " WHERE EXISTS (SELECT FROM sherd_migrate.state WHERE turn = %s)",
                       changed, m->turn);
    }
    TRY(check_bounds(m, changed));
    TRY(make_table(m));
    return sql_run(&m->source,
                   "INSERT INTO sherd_migrate.sequences SELECT * FROM (%s) v"
                   " ON CONFLICT (name) DO UPDATE SET last_value = excluded.last_value,"
                   " is_called = excluded.is_called",
                   changed);
}

/* ALTER SEQUENCE changes nothing here. But it waits for the sequence's users, discards the values
 * that sessions have cached, and writes a new file, so that setval() is undone by a rollback. */
struct status *sequences_fence_sql(struct migration *m, const char **out)
{
    TRY(make_table(m));
    TRY(sql_text(&m->source, out, "%s",
                 "SELECT coalesce(string_agg(format('ALTER SEQUENCE %1$s CACHE %2$s;"
                 " INSERT INTO sherd_migrate.sequences SELECT %1$L, last_value, is_called FROM %1$s"
                 " ON CONFLICT (name) DO UPDATE SET last_value = excluded.last_value,"
                 " is_called = excluded.is_called WHERE excluded.last_value <> %3$L OR %5$L;"
                 " SELECT setval(%1$L, %3$L) WHERE NOT %4$L::bool;', name, seqcache, " LIMIT_VALUE
                 ", seqcycle OR NOT has_sequence_privilege(r.oid, 'UPDATE'), seqcycle), ''), '')"
                 " FROM " RELATIONS " JOIN pg_sequence ON seqrelid = r.oid"));
    bool is_watched;
    TRY(has_fenced_at(m, &is_watched));
    if (is_watched) {
        *out = arena_printf(m->a,
                            "%s UPDATE sherd_migrate.sequences SET fenced_at = " PRESENT_VALUE
                            " WHERE name IN (SELECT seqrelid FROM pg_sequence);",
                            *out);
    }
    return NULL;
}

struct status *sequences_check_fence(struct migration *m)
{
    bool is_watched;
    const char *used = NULL;
    TRY(has_fenced_at(m, &is_watched));
    if (is_watched) {
        TRY(sql_text(
            &m->source, &used,
            "SELECT array_agg(name) FROM (SELECT r.oid::regclass AS name FROM " RELATIONS
            " WHERE relkind = 'S' OFFSET 0) q LEFT JOIN sherd_migrate.sequences USING (name)"
            " WHERE CASE WHEN has_table_privilege(name, 'SELECT')"
            " THEN coalesce(" PRESENT_VALUE " <> fenced_at, " PRESENT_VALUE " IS NOT NULL) END"));
    }
    if (used == NULL) {
        return NULL;
    }
    return status_hint(
        status_new(INVALID, "these sequences have been used on the source since the cutover: %s",
                   used),
        "The cluster can give out the same values, so stop that client, and advance them in the "
        "cluster. Then run on the source, with default_transaction_read_only off: "
        "INSERT INTO sherd_migrate.sequences SELECT name, v, true, v FROM unnest(%s::regclass[]) "
        "name, " PRESENT_VALUE
        " v ON CONFLICT (name) DO UPDATE SET fenced_at = excluded.fenced_at;",
        sql_literal(m->a, used));
}

/* A fence of release 0.9.1 has no such table. At the end of `back`, the saved values are the
 * cluster's, and count for every sequence. */
struct status *sequences_lift_sql(struct migration *m, const char **out)
{
    TRY(make_table(m));
    *out = arena_printf(m->a,
                        "SELECT CASE WHEN '%d' OR NOT seqcycle"
                        " AND pg_sequence_last_value(name) = " LIMIT_VALUE
                        " THEN setval(name, last_value, is_called) END"
                        " FROM sherd_migrate.sequences JOIN pg_sequence"
                        " ON seqrelid = name; DELETE FROM sherd_migrate.sequences",
                        m->stage == STAGE_BACK_OPENING);
    return NULL;
}

/* For each sequence, and each numeric column that it is the identity or the default of, a query for
 * the saved value, raised by whole increments, since an application may use each as a block of ids.
 * The query is NULL if there is no such column, for any other use, and for a sequence that stays open. */
static const char raises_query[] =
    "WITH texts (source) AS (SELECT e FROM " ROUTINES ","
    " coalesce(nullif(prosrc, ''), pg_get_functiondef(p.oid)) e WHERE e ~* 'nextval'"
    " UNION SELECT prosrc FROM pg_proc JOIN " CARRIED_ROUTINES
    " ON member = oid WHERE prosrc ~* 'nextval'"
    " UNION SELECT encode(tgargs, 'escape') FROM pg_trigger UNION SELECT e FROM pg_attrdef,"
    " pg_get_expr(adbin, adrelid) e WHERE e ~ 'nextval[(][(]'),"
    " uses (sequence, relid, number) AS (SELECT objid, refobjid, refobjsubid FROM pg_depend"
    " WHERE classid = 'pg_class'::regclass AND refclassid = classid AND deptype = 'i'"
    " UNION SELECT refobjid, adrelid, CASE WHEN pg_get_expr(adbin, adrelid)"
    " ~ '^[(]?nextval[(][^()]*[)]+(::\\w+)?$' THEN adnum END FROM pg_attrdef d JOIN pg_depend"
    " ON classid = d.tableoid AND objid = d.oid AND refclassid = 'pg_class'::regclass"
    " UNION SELECT refobjid, NULL, NULL FROM pg_depend WHERE classid = 'pg_type'::regclass"
    " AND refclassid = 'pg_class'::regclass AND deptype = 'n'"
    " UNION SELECT refobjid, NULL, NULL FROM pg_depend WHERE refclassid = 'pg_class'::regclass"
    " AND classid IN ('pg_proc'::regclass, 'pg_rewrite'::regclass)"
    " UNION SELECT q.oid, NULL, NULL FROM texts JOIN pg_class q"
    " ON q.relkind = 'S' AND strpos(lower(source), lower(q.relname)) > 0"
    " UNION SELECT q.objid, NULL, NULL FROM texts, pg_depend q JOIN pg_class t ON t.oid = refobjid"
    " WHERE classid = t.tableoid AND deptype IN ('a', 'i') AND source ~* 'pg_get_serial_sequence'"
    " AND strpos(lower(source), lower(t.relname)) > 0)"
    " SELECT name, CASE WHEN attname IS NOT NULL THEN format('SELECT"
    " greatest(%9$s, least(%10$s, used::numeric"
    " + (%8$s - (used::numeric - last_value) %% %8$s) %% %8$s))"
    " FROM sherd_migrate.sequences, (SELECT %1$s(%2$I)::bigint AS used FROM %3$s"
    " WHERE %2$I BETWEEN %4$s AND %5$s) u WHERE name = %6$L::regclass AND used %7$s last_value',"
    " CASE WHEN seqincrement > 0 THEN 'max' ELSE 'min' END, attname,"
    /* Row security that is forced on a partitioned table does not count for its partitions. */
    " CASE c.relkind WHEN 'r' THEN attrelid::regclass::text ELSE format('(SELECT (NULL::%s).%I%s)"
    " l', attrelid::regclass, attname, (SELECT string_agg(format(' UNION ALL SELECT %I FROM %s',"
    " attname, l.relid), '') FROM pg_partition_tree(attrelid) l WHERE isleaf)) END, seqmin +"
    " (seqincrement < 0)::int, seqmax - (seqincrement > 0)::int, name, CASE WHEN seqincrement > 0"
    " THEN '>=' ELSE '<=' END, seqincrement, seqmin, seqmax) END, attrelid"
    " FROM " RELATIONS " JOIN pg_sequence ON seqrelid = r.oid"
    " LEFT JOIN uses ON sequence = r.oid AND NOT seqcycle"
    " AND has_table_privilege(r.oid, 'UPDATE') LEFT JOIN (pg_attribute"
    " JOIN pg_class c ON c.oid = attrelid AND c.relkind IN ('r', 'p') AND c.relpersistence <> 't'"
    " JOIN pg_type t ON t.oid = atttypid AND typcategory = 'N' AND typname <> 'money')"
    " ON attrelid = relid AND attnum = number ORDER BY name";

static struct status *raise_saved_value(struct migration *m, const char *sequence,
                                        const char *query, const char *table)
{
    const char *value;
    struct owner o = {.server = &m->source, .tables = table};
    TRY(owner_text(&o, &value, "%s", query));
    if (value == NULL) {
        return NULL;
    }
    return sql_run(&m->source,
                   "UPDATE sherd_migrate.sequences SET last_value = %s::numeric, is_called = true"
                   " WHERE name = %s::regclass",
                   sql_literal(m->a, value), sql_literal(m->a, sequence));
}

struct status *sequences_raise(struct migration *m)
{
    SCOPED_ROWS(r);
    TRY(sql_rows(&m->source, &r, "%s", raises_query));
    for (int i = 0; i < r.count; i++) {
        if (rows_text(&r, i, 1) != NULL) {
            TRY(raise_saved_value(m, rows_text(&r, i, 0), rows_text(&r, i, 1),
                                  rows_text(&r, i, 2)));
        } else {
            say("The columns may not show how far the cluster has advanced the sequence %s. Raise "
                "it with setval().",
                rows_text(&r, i, 0));
        }
    }
    const char *exhausted;
    TRY(sql_text(&m->source, &exhausted,
                 "SELECT string_agg(name::text, ', ') FROM sherd_migrate.sequences JOIN pg_sequence"
                 " ON seqrelid = name WHERE NOT seqcycle AND last_value = " LIMIT_VALUE));
    if (exhausted != NULL) {
        say("WARNING: these sequences are at their limits until you use setval(): %s.", exhausted);
    }
    return NULL;
}
