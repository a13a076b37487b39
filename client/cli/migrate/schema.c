/*
 * Creates the source's schema in the cluster, and notices when a schema changes.
 *
 * A schema is described by a JSON object with a member for each object. There are two descriptions:
 * - `tables` has what a stream depends on. Both servers must give the same.
 * - `objects` has all else too, and only the source is compared with its own earlier one. A value
 *   "A/B" counts as changed only if both parts have. A key "layout of ..." tells carry.c what it
 *   cannot keep. A new one is no change by itself, and release 0.9.1 stored none.
 */
#include "migrate.h"

#include "base/release.h"
#include "cli.h"

#define CHANGES_SHOWN_MAX 20
#define ATTACH_REMEDY                                                                              \
    "Its parent would lack its rows. Change or detach the partition on the source."

#define TYPES "pg_type t JOIN pg_namespace n ON n.oid = typnamespace AND " IS_USER_SCHEMA

#define TABLES_QUERY                                                                               \
    "SELECT 'table ' || name AS key, relkind::text AS value FROM " RELATIONS                       \
    " WHERE relkind IN ('r', 'p')"                                                                 \
    " UNION ALL SELECT 'sequence ' || name, '' FROM " RELATIONS " WHERE relkind = 'S'"             \
    " UNION ALL SELECT " COLUMN_NAME ", md5(format_type(atttypid, atttypmod))"                     \
    " || attgenerated::text FROM " COLUMNS " WHERE relkind IN ('r', 'p')"                          \
    " UNION ALL SELECT 'label ' || t.oid::regtype::text || '.' || enumlabel, ''"                   \
    " FROM " OWN_TYPES " JOIN pg_enum ON enumtypid = t.oid"

static const char tables_query[] = TABLES_QUERY;

/* ALTER COLUMN TYPE ... USING can change every row and leave the definition as it was. It alone
 * both replaces the table's file and updates the column's row. */
static const char objects_query[] =
    "SELECT key, md5(string_agg(value, ' ' ORDER BY value)) AS value FROM (" TABLES_QUERY
    " UNION ALL SELECT 'relation ' || name, ROW(r.oid, relowner, relacl, relpersistence,"
    " relreplident, relrowsecurity, relforcerowsecurity, pg_get_expr(relpartbound, r.oid),"
    " (SELECT array_agg(inhparent ORDER BY inhseqno) FROM pg_inherits WHERE inhrelid = r.oid),"
    " (SELECT s::text FROM pg_sequence s WHERE seqrelid = r.oid),"
    " (SELECT array_agg(ev_action::text ORDER BY oid) FROM pg_rewrite WHERE ev_class = "
    "r.oid))::text FROM " RELATIONS " WHERE relkind NOT IN ('i', 'I')"
    " UNION ALL SELECT " COLUMN_NAME ", ROW(attnum, atttypid, attnotnull, attidentity, attacl,"
    " attcollation, pg_get_expr(adbin, adrelid))::text FROM " COLUMNS
    " LEFT JOIN pg_attrdef ON adrelid = r.oid AND adnum = attnum WHERE relkind IN ('r', 'p', 'c')"
    " UNION ALL SELECT 'index ' || name, pg_get_indexdef(r.oid) FROM " RELATIONS
    " JOIN pg_index ON indexrelid = r.oid AND indisvalid"
    " UNION ALL SELECT 'constraint ' || n.nspname || '.' || conname, pg_get_constraintdef(c.oid)"
    " FROM pg_constraint c JOIN pg_namespace n ON n.oid = connamespace WHERE " IS_USER_SCHEMA
    " UNION ALL SELECT 'trigger ' || name || '.' || tgname, pg_get_triggerdef(g.oid)"
    " || tgenabled::text FROM " RELATIONS " JOIN pg_trigger g ON tgrelid = r.oid"
    " WHERE NOT tgisinternal AND tgname <> 'sherd_migrate_fence'"
    " UNION ALL SELECT 'policy ' || name || '.' || polname, p::text FROM " RELATIONS
    " JOIN pg_policy p ON polrelid = r.oid"
    " UNION ALL SELECT 'routine ' || p.oid::regprocedure, p::text FROM pg_proc p"
    " JOIN pg_namespace n ON n.oid = pronamespace WHERE " IS_USER_SCHEMA
    " UNION ALL SELECT 'type ' || t.oid::regtype, ROW(typnotnull, typdefault)::text FROM " TYPES
    " WHERE typtype IN ('d', 'e', 'r')"
    " UNION ALL SELECT 'label ' || t.oid::regtype::text || '.' || enumlabel, e.xmin::text"
    " FROM " TYPES " JOIN pg_enum e ON enumtypid = t.oid"
    " UNION ALL SELECT 'schema ' || nspname, n::text FROM pg_namespace n WHERE " IS_USER_SCHEMA
    " UNION ALL SELECT 'layout of table ' || name, ROW(r.oid, relpersistence, relreplident,"
    " pg_get_expr(relpartbound, r.oid), ARRAY(SELECT ROW(inhparent, xmin) FROM pg_inherits"
    " WHERE inhrelid = r.oid ORDER BY inhseqno), ARRAY(SELECT pg_get_indexdef(indexrelid)"
    " || indimmediate::text FROM pg_index WHERE indrelid = r.oid AND (indisprimary OR "
    "indisreplident) ORDER BY 1))::text FROM " RELATIONS " WHERE relkind IN ('r', 'p')"
    " UNION ALL SELECT 'layout of ' || " COLUMN_NAME ", ROW(attnum, atttypid, atttypmod,"
    " attcollation, attidentity, pg_get_expr(adbin, adrelid))::text FROM " COLUMNS
    " LEFT JOIN pg_attrdef ON adrelid = r.oid AND adnum = attnum AND attgenerated <> '' WHERE"
    " relkind IN ('r', 'p') UNION ALL SELECT 'layout of relation ' || name, ROW(reloptions,"
    " ARRAY(SELECT ROW(attname, atttypmod, pg_get_expr(adbin, adrelid)) FROM pg_attribute LEFT JOIN"
    " pg_attrdef ON adrelid = attrelid AND adnum = attnum WHERE attrelid = r.oid AND attnum > 0"
    " ORDER BY attnum), ARRAY(SELECT ROW(refobjid, refobjsubid) FROM pg_depend WHERE classid ="
    " 'pg_class'::regclass AND objid = r.oid AND deptype = 'a'))::text"
    " FROM " RELATIONS " WHERE relkind IN ('v', 'm', 'c', 'S')"
    " UNION ALL SELECT 'layout of index ' || name, concat(contype) FROM " RELATIONS
    " LEFT JOIN pg_constraint ON conindid = r.oid AND contype IN ('p', 'u', 'x')"
    " WHERE relkind IN ('i', 'I')"
    " UNION ALL SELECT 'layout of routine ' || p.oid::regprocedure, g::text FROM " ROUTINES
    " JOIN pg_aggregate g ON aggfnoid = p.oid"
    " UNION ALL SELECT 'layout of constraint ' || conname || ' on ' || CASE conrelid WHEN 0"
    " THEN contypid::regtype::text ELSE conrelid::regclass::text END, pg_get_constraintdef(c.oid)"
    " FROM pg_constraint c JOIN pg_namespace n ON n.oid = connamespace WHERE " IS_USER_SCHEMA
    " AND contype NOT IN ('n', 't')"
    " UNION ALL SELECT 'layout of NOT NULL of ' || " COLUMN_NAME ", ROW(conname, convalidated,"
    " connoinherit, conislocal, obj_description(c.oid, 'pg_constraint'))::text FROM " COLUMNS
    " JOIN pg_constraint c ON conrelid = r.oid AND contype = 'n' AND conkey[1] = attnum"
    " UNION ALL SELECT 'layout of type ' || t.oid::regtype, t.oid::text FROM " OWN_TYPES
    " UNION ALL SELECT 'layout of collation ' || name, oid::text FROM " COLLATIONS
    " UNION ALL SELECT 'layout of ' || kind || ' ' || name, definition FROM " TEXT_SEARCH_OBJECTS
    " UNION ALL SELECT 'layout of schema ' || nspname, '' FROM pg_namespace n WHERE " IS_USER_SCHEMA
    " UNION ALL SELECT 'extension ' || extname, extversion FROM pg_extension WHERE " IS_CARRIED
    " UNION ALL SELECT 'large objects', '' WHERE EXISTS (SELECT FROM pg_largeobject_metadata)"
    ") o GROUP BY key"
    " UNION ALL SELECT 'values of ' || " COLUMN_NAME
    ", concat(relfilenode, '/', a.xmin) FROM " COLUMNS " WHERE " IS_STREAMED;

/* ---- descriptions ---- */

/* For a FROM clause: the keys in which a query, `ours`, and a description, `theirs`, differ. */
#define DIFFERENCES                                                                                \
    "(%s) ours FULL JOIN json_each_text(%s) theirs USING (key) WHERE CASE"                         \
    " WHEN key ~ '^values of ' THEN"                                                               \
    " split_part(ours.value, '/', 1) <> split_part(theirs.value, '/', 1)"                          \
    " AND split_part(ours.value, '/', 2) <> split_part(theirs.value, '/', 2)"                      \
    " WHEN key ~ '^layout of ' AND theirs.value IS NULL THEN false"                                \
    " ELSE ours.value IS DISTINCT FROM theirs.value END"

static struct status *describe(struct server *s, const char *query, const char **out)
{
    return sql_text(s, out, "SELECT coalesce(json_object_agg(key, value), '{}') FROM (%s) d",
                    query);
}

/* Lines that say how the source differs from the description, for the keys that match. */
static struct status *compare(struct migration *m, const char *query, const char *description,
                              const char *key_pattern, const char *const words[3], struct rows *out)
{
    SCOPED_ARENA(a);
    return sql_rows(&m->source, out,
                    "SELECT key || ' ' || CASE WHEN theirs.value IS NULL THEN '%s'"
                    " WHEN ours.value IS NULL THEN '%s' ELSE '%s' END"
                    " FROM " DIFFERENCES " AND key ~ '%s'"
                    " ORDER BY key !~ '^table ', key ~ '^layout ', key ~ '^column ', key LIMIT %d",
                    words[0], words[1], words[2], query, sql_literal(a, description), key_pattern,
                    CHANGES_SHOWN_MAX);
}

static struct status *compare_tables(struct migration *m, struct rows *out)
{
    static const char *const words[] = {"is only on the source", "is only in the cluster",
                                        "differs"};
    const char *description;
    TRY(describe(&m->cluster, tables_query, &description));
    return compare(m, tables_query, description, "", words, out);
}

static struct status *with_lines(struct status *st, const struct rows *lines)
{
    SCOPED_BUF(b);
    for (int i = 0; i < lines->count; i++) {
        buf_printf(&b, "\n  %s", rows_text(lines, i, 0));
    }
    return status_detail(st, "The differences are:%.*s", (int)b.len, (const char *)b.data);
}

struct status *schema_describe(struct migration *m)
{
    return describe(&m->source, objects_query, &m->objects);
}

static const char *as_query(struct arena *a, const char *description)
{
    return arena_printf(a, "SELECT * FROM json_each_text(%s)", sql_literal(a, description));
}

struct status *schema_changed_keys(struct migration *m, const char *old_objects, const char **out)
{
    SCOPED_ARENA(a);
    if (strstr(old_objects, "\"layout of ") == NULL) {
        return status_hint(
            status_new(INVALID, "the schema of the source has changed since release 0.9.1 read it"),
            "Undo the change, run \"sherd migrate start\", and make the change again. Or run "
            "\"sherd migrate abort\" and start again.");
    }
    return sql_text(&m->source, out,
                    "SELECT array_agg(key) FROM " DIFFERENCES " AND theirs.value IS NOT NULL",
                    as_query(a, m->objects), sql_literal(a, old_objects));
}

struct status *schema_has_changed(struct migration *m, bool *out)
{
    SCOPED_ARENA(a);
    const char *objects;
    TRY(describe(&m->source, objects_query, &objects));
    TRY(sql_any(&m->source, out, "SELECT FROM " DIFFERENCES " LIMIT 1", as_query(a, objects),
                sql_literal(a, m->objects)));
    m->objects = *out ? m->objects : objects;
    return NULL;
}

struct status *schema_check_steady(struct migration *m)
{
    bool has_changed;
    TRY(schema_has_changed(m, &has_changed));
    return has_changed
               ? status_new(UNAVAILABLE, "the source's schema has changed while it was read")
               : NULL;
}

static struct status *check_unchanged(struct migration *m, const char *key_pattern,
                                      const char *remedy)
{
    static const char *const words[] = {"is new", "is gone", "has changed"};
    SCOPED_ROWS(changes);
    TRY(compare(m, objects_query, m->objects, key_pattern, words, &changes));
    if (changes.count == 0) {
        return NULL;
    }
    return status_hint(
        with_lines(status_new(INVALID, "the schema of the source has changed during the migration"),
                   &changes),
        "%s", remedy);
}

struct status *schema_check_source(struct migration *m)
{
    return check_unchanged(m, "", "Run \"sherd migrate start\", which carries the change.");
}

struct status *schema_check_source_rows(struct migration *m)
{
    return check_unchanged(m, "^(column|values of|label|layout of table) ",
                           "Such a change can alter rows. \"sherd migrate verify\" accepts it if "
                           "both servers still have the same rows.");
}

struct status *schema_check_tables(struct migration *m, struct server *from)
{
    SCOPED_ROWS(changes);
    const char *streamed, *unpublished = NULL;
    TRY(compare_tables(m, &changes));
    if (changes.count == 0 && from->is_sherd) {
        TRY(sql_text(&m->source, &streamed,
                     "SELECT array_agg(name) FROM " RELATIONS " WHERE " IS_STREAMED
                     " AND r.oid IN (SELECT srrelid FROM " SUBSCRIBED ")",
                     m->name));
        TRY(sql_text(from, &unpublished,
                     "SELECT array_agg(t) FROM unnest(%s::text[]) t"
                     " WHERE t::regclass::oid NOT IN (SELECT prrelid FROM pg_publication_rel r"
                     " JOIN pg_publication p ON p.oid = prpubid WHERE pubname = '%s' AND pubinsert"
                     " AND pubupdate AND pubdelete AND pubtruncate AND prqual IS NULL"
                     " AND prattrs IS NULL)",
                     sql_literal(m->a, streamed), m->name));
    } else if (changes.count == 0) {
        TRY(stream_find_gaps(m, &unpublished));
    }
    if (unpublished != NULL) {
        TRY(sql_rows(from, &changes,
                     "SELECT 'table ' || t || ' has not been in the stream all the time'"
                     " FROM unnest(%s::text[]) t LIMIT %d",
                     sql_literal(m->a, unpublished), CHANGES_SHOWN_MAX));
    }
    if (changes.count == 0) {
        return NULL;
    }
    return status_hint(
        with_lines(status_new(INVALID, "the source and the cluster have different tables"),
                   &changes),
        "%s",
        from->is_sherd
            ? "Make the same change on both servers, on the source after SET "
              "default_transaction_read_only = off, or undo it. Then run \"sherd migrate verify\". "
              "Or give up the way back with \"sherd migrate finish\"."
            : "A stream needs the tables that it began with. Undo the change, or copy a table "
              "again with \"sherd migrate start --recopy TABLE\".");
}

/* ---- loading ---- */

static bool says_object_exists(const struct status *st, const char *label)
{
    /* The last is about a second primary key. */
    return strstr("42P06 42P07 42710 42723 42P16", st->sqlstate) != NULL ||
           (text_has_prefix(label, "TABLE ATTACH ") && strcmp(st->sqlstate, "42809") == 0) ||
           (text_has_prefix(label, "TEXT SEARCH ") && strcmp(st->sqlstate, "23505") == 0) ||
           (text_has_prefix(label, "SEQUENCE ") && strcmp(st->sqlstate, "55000") == 0);
}

struct status *schema_read_formats(struct migration *m)
{
    TRY(sql_text(&m->source, &m->formats,
                 "SELECT string_agg(format('SET LOCAL %%s = %%L;', name, reset_val), '')"
                 " FROM pg_settings WHERE name IN ('TimeZone', 'DateStyle', 'IntervalStyle',"
                 " 'extra_float_digits', 'bytea_output')"));
    struct status *st = sql_run(&m->cluster, "%s SELECT", m->formats);
    if (!status_is(st, STATUS_INVALID)) {
        return st;
    }
    status_free(st); /* The step that carries the setting reports it. */
    m->formats = "";
    return NULL;
}

static struct status *run_step(struct migration *m, const char *sql, const char *end)
{
    return sql_run(&m->cluster, "%s %s;" SESSION_FORMATS "%s", m->formats, sql, end);
}

static struct status *try_step(struct migration *m, struct step *step, struct findings *f)
{
    TRY(sql_run(&m->cluster, "SAVEPOINT step")); /* A syntax error would keep it from running. */
    struct status *st = run_step(m, step->sql, "RELEASE step");
    if (!status_is(st, STATUS_INVALID)) {
        return st;
    }
    /* Roles belong to the whole cluster. The stage runs again, and finds that this one exists. */
    if (strcmp(st->sqlstate, "42710") == 0 && strncmp(step->label, "ROLE ", 5) == 0) {
        status_free(st);
        return status_new(UNAVAILABLE, "another session has created the %s", step->label);
    }
    if ((m->stage != STAGE_NONE || step->may_exist) && says_object_exists(st, step->label)) {
        status_free(st);
        return sql_run(&m->cluster, "ROLLBACK TO step; RELEASE step");
    }
    const char *message = st->message + strlen(m->cluster.title) + strlen(": ");
    if (text_has_prefix(step->label, "TABLE ATTACH ") && strcmp(st->sqlstate, "42P01") != 0) {
        findings_add(f, SEVERITY_BLOCKS,
                     arena_printf(m->a, "sherd refuses %s: %s.", step->label, message), NULL,
                     ATTACH_REMEDY);
    } else {
        findings_add(f, step->is_optional ? SEVERITY_NOTE : SEVERITY_LEFT_OUT,
                     arena_printf(m->a, "sherd refuses %s: %s.", step->label, message), NULL,
                     st->hint != NULL ? st->hint
                                      : "Replace or remove it on the source, or go on without it.");
    }
    status_free(st);
    step->sql = NULL;
    return sql_run(&m->cluster, "ROLLBACK TO step; RELEASE step");
}

static struct status *try_steps(struct migration *m, struct steps *steps, bool is_late,
                                struct findings *f)
{
    struct progress progress = {.label = "Schema"};
    for (int i = 0; i < steps->n; i++) {
        if (steps->v[i].is_late == is_late && steps->v[i].sql != NULL) {
            progress_show(&progress, (double)i / steps->n, steps->v[i].label);
            TRY(try_step(m, &steps->v[i], f));
        }
    }
    return NULL;
}

struct status *schema_run_early(struct migration *m, struct steps *steps, struct findings *f)
{
    return try_steps(m, steps, false, f);
}

/* The user has been told of it, so compare.c does not name it again. */
static struct status *note_left_out(struct migration *m, const char *label)
{
    const char *literal = sql_literal(m->a, label);
    return sql_run(&m->cluster,
                   "UPDATE sherd_migrate.state"
                   " SET left_out = array_append(array_remove(left_out, %s), %s)",
                   literal, literal);
}

struct status *schema_store_late(struct migration *m, const struct steps *steps)
{
    SCOPED_ARENA(a);
    SCOPED_BUF(values);
    for (int i = 0; i < steps->n; i++) {
        if (steps->v[i].sql == NULL) {
            TRY(note_left_out(m, steps->v[i].label));
        } else if (steps->v[i].is_late) {
            buf_printf(&values, "%s(%d, %s, %s)", values.len > 0 ? ", " : "", i,
                       sql_literal(a, steps->v[i].label), sql_literal(a, steps->v[i].sql));
        }
    }
    if (values.len == 0) {
        return NULL;
    }
    return sql_run(
        &m->cluster,
        "INSERT INTO sherd_migrate.steps SELECT i + (SELECT coalesce(max(position) + 1, 0)"
        " FROM sherd_migrate.steps), label, sql FROM (VALUES %.*s) v (i, label, sql)",
        (int)values.len, (const char *)values.data);
}

/* Those of a carried change could not be tried beforehand, because their tables have rows. */
static struct status *run_late_step(struct migration *m, const char *label, const char *sql)
{
    struct status *st = run_step(m, sql, "");
    if (!status_is(st, STATUS_INVALID)) {
        return st;
    }
    bool exists = says_object_exists(st, label);
    if (!exists) {
        bool is_refused = text_has_prefix(st->sqlstate, "0A") ||
                          text_has_prefix(st->sqlstate, "42") || strcmp(st->sqlstate, "22023") == 0;
        if (!is_refused) {
            return st;
        }
        if (text_has_prefix(label, "TABLE ATTACH ")) {
            return status_hint(st, ATTACH_REMEDY " Then run \"sherd migrate start\" again.");
        }
        if (!m->is_partial) {
            return status_hint(st, "Replace or remove it on the source, and run \"sherd migrate "
                                   "start\" again. With --partial, it is left out.");
        }
        say("%s is left out (%s).", label, st->message);
    }
    status_free(st);
    TRY(sql_run(&m->cluster, "ROLLBACK TO step"));
    return exists ? NULL : note_left_out(m, label);
}

/* A step is deleted by the transaction that runs it. */
struct status *schema_run_late(struct migration *m)
{
    struct progress progress = {.label = "Indexes and constraints"};
    SCOPED_ROWS(steps);
    TRY(sql_rows(&m->cluster, &steps, "SELECT * FROM sherd_migrate.steps ORDER BY position"));
    for (int i = 0; i < steps.count; i++) {
        bool is_due;
        const char *label = rows_text(&steps, i, 1);
        progress_show(&progress, (double)i / steps.count, label);
        TRY(sql_any(&m->cluster, &is_due,
                    "BEGIN; DELETE FROM sherd_migrate.steps WHERE position = %s AND sql = %s"
                    " RETURNING 1; SAVEPOINT step",
                    rows_text(&steps, i, 0), sql_literal(m->a, rows_text(&steps, i, 2))));
        if (is_due) {
            TRY(status_wrap(run_late_step(m, label, rows_text(&steps, i, 2)), "%s", label));
        }
        TRY(sql_run(&m->cluster, "COMMIT"));
    }
    return NULL;
}

/* A child that pg_dump's script creates has the inherited columns first. On the source, one that its
 * parent has got later comes last. */
static struct status *find_reordered(struct migration *m, struct findings *f)
{
    static const char orders[] =
        "SELECT name AS key, string_agg(quote_ident(attname), ', ' ORDER BY attnum) AS value"
        " FROM " COLUMNS " WHERE relkind = 'r' AND NOT relispartition"
        " AND r.oid IN (SELECT inhrelid FROM pg_inherits) GROUP BY name";
    const char *description;
    SCOPED_ROWS(r);
    TRY(describe(&m->cluster, orders, &description));
    TRY(sql_rows(&m->source, &r,
                 "SELECT format('%%s (%%s)', key, theirs.value) FROM (%s) ours"
                 " JOIN json_each_text(%s) theirs USING (key) WHERE ours.value <> theirs.value"
                 " ORDER BY 1",
                 orders, sql_literal(m->a, description)));
    findings_add(f, SEVERITY_LEFT_OUT,
                 "These child tables get their columns in another order, as from any dump.", &r,
                 "Name the columns in each INSERT, COPY and SELECT on them, and use --partial. Or "
                 "create them anew on the source.");
    return NULL;
}

struct status *schema_find_missing(struct migration *m, struct findings *f)
{
    SCOPED_ROWS(missing);
    TRY(compare_tables(m, &missing));
    findings_add(f, SEVERITY_BLOCKS, "The cluster's tables would not be those of the source.",
                 &missing,
                 "Every table must move. Change or drop what sherd refuses. If an extension "
                 "has moved to another schema, move it in the cluster too. "
                 "The tables that its script creates must still have their names and columns.");
    return missing.count == 0 ? find_reordered(m, f) : NULL;
}

/* The subscription is the cluster's fence, so it is committed with the tables. Creating it also
 * shows that the cluster can reach the source. */
static struct status *try_subscription(struct migration *m, struct findings *f)
{
    TRY(sql_run(&m->cluster, "SAVEPOINT step"));
    struct status *st = stream_subscribe(m, &m->source, "read_only = true");
    if (!status_is(st, STATUS_INVALID)) {
        return st;
    }
    findings_add_error(f, SEVERITY_BLOCKS, status_wrap(st, "The cluster cannot subscribe"), NULL);
    return sql_run(&m->cluster, "ROLLBACK TO step");
}

/* CREATE EXTENSION gives its tables the rows, owners and other properties of a new installation. */
static struct status *adjust_members(struct migration *m, struct findings *f)
{
    bool has_any = false;
    struct steps late = {0};
    TRY(sql_any(&m->source, &has_any,
                "SELECT FROM " RELATIONS " JOIN " CARRIED_RELATIONS " ON member = r.oid"));
    if (!has_any) {
        return NULL;
    }
    TRY(extensions_empty_tables(m));
    TRY(align_properties(m, NULL, f));
    TRY(align_properties(m, &late, f));
    return schema_store_late(m, &late);
}

struct status *schema_load(struct migration *m, struct findings *f)
{
    struct steps steps = {0};
    const char *source_properties, *cluster_properties;
    TRY(schema_describe(m)); /* These come first, so that a change during pg_dump is noticed. */
    TRY(properties_describe(&m->source, &source_properties));
    TRY(roles_add_steps(m, &steps, f));
    struct status *st = dump_add_steps(m, &steps);
    if (st != NULL) {
        findings_add_error(f, SEVERITY_BLOCKS, status_wrap(st, "The schema could not be read"),
                           arena_printf(m->a,
                                        "Install the client programs of PostgreSQL %d or later, or "
                                        "name their pg_dump with --pg-dump. If it has run, see its "
                                        "message above.",
                                        server_major(&m->source)));
        return NULL;
    }
    TRY(extensions_check(m, &steps, f));
    TRY(settings_add_steps(m, &steps, f));
    int version = matching_version(m);
    say("The source is PostgreSQL %d, which matches sherd.postgres_version = %d. %s",
        server_major(&m->source), version,
        version > POSTGRES_OLDEST ? "The migration sets it for the database."
                                  : "That is the default.");
    if (version > POSTGRES_OLDEST) {
        TRY(sql_run(&m->cluster, "SET sherd.postgres_version = %d", version));
    }
    TRY(state_create(m));
    TRY(schema_run_early(m, &steps, f));
    TRY(adjust_members(m, f));
    TRY(sql_run(&m->cluster, "SAVEPOINT late"));
    TRY(try_steps(m, &steps, true, f));
    TRY(properties_describe(&m->cluster, &cluster_properties));
    st = compare_members(m, true);
    if (status_is(st, STATUS_INVALID)) {
        findings_add_error(f, SEVERITY_LEFT_OUT, status_wrap(st, "Access rules are not carried"),
                           "Start with --partial. Before other roles connect to the cluster, alter "
                           "the objects named above as on the source.");
    } else {
        TRY(st);
    }
    TRY(sql_run(&m->cluster, "ROLLBACK TO late"));
    TRY(schema_check_steady(m));
    TRY(schema_store_late(m, &steps));
    TRY(schema_find_missing(m, f));
    TRY(sql_run(&m->cluster,
                "UPDATE sherd_migrate.%s SET source_properties = %s, cluster_properties = %s",
                m->description, sql_literal(m->a, source_properties),
                sql_literal(m->a, cluster_properties)));
    return try_subscription(m, f);
}
