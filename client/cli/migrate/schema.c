/*
 * Creates the source's schema in the cluster, and notices when a schema changes.
 *
 * A schema is described by a JSON object with a member for each object. There are two descriptions:
 * - `tables` has what a stream depends on. Both servers must give the same.
 * - `objects` has all else too, and only the source is compared with its own earlier one. A value
 *   "A/B" counts as changed only if both parts have.
 */
#include "migrate.h"

#define CHANGES_SHOWN_MAX 20

#define COLUMNS                                                                                    \
    RELATIONS " JOIN pg_attribute a ON a.attrelid = r.oid AND attnum > 0 AND NOT attisdropped"
#define COLUMN_NAME "'column ' || name || '.' || quote_ident(attname)"
#define TYPES "pg_type t JOIN pg_namespace n ON n.oid = typnamespace AND " IS_USER_SCHEMA

#define TABLES_QUERY                                                                               \
    "SELECT 'table ' || name AS key, relkind::text AS value FROM " RELATIONS                       \
    " WHERE relkind IN ('r', 'p')"                                                                 \
    " UNION ALL SELECT 'sequence ' || name, '' FROM " RELATIONS " WHERE relkind = 'S'"             \
    " UNION ALL SELECT " COLUMN_NAME ", md5(format_type(atttypid, atttypmod))"                     \
    " || attgenerated::text FROM " COLUMNS " WHERE relkind IN ('r', 'p')"                          \
    " UNION ALL SELECT 'label ' || t.oid::regtype::text || '.' || enumlabel, ''"                   \
    " FROM " TYPES " JOIN pg_enum ON enumtypid = t.oid"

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
    "r.oid))::text"
    " FROM " RELATIONS " WHERE relkind NOT IN ('i', 'I')"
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
    " UNION ALL SELECT 'large objects', '' WHERE EXISTS (SELECT FROM pg_largeobject_metadata)"
    ") o GROUP BY key"
    " UNION ALL SELECT 'values of ' || " COLUMN_NAME ", relfilenode || '/' || a.xmin FROM " COLUMNS
    " WHERE " IS_STREAMED;

/* ---- descriptions ---- */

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
                    " FROM (%s) ours FULL JOIN json_each_text(%s) theirs USING (key)"
                    " WHERE key ~ '%s' AND CASE WHEN key ~ '^values of ' THEN"
                    " split_part(ours.value, '/', 1) <> split_part(theirs.value, '/', 1)"
                    " AND split_part(ours.value, '/', 2) <> split_part(theirs.value, '/', 2)"
                    " ELSE ours.value IS DISTINCT FROM theirs.value END"
                    " ORDER BY key ~ '^column ', key LIMIT %d",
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
    return check_unchanged(m, "",
                           "Undo the change, or run \"sherd migrate abort\" and start again.");
}

struct status *schema_check_source_rows(struct migration *m)
{
    return check_unchanged(m, "^(column|values of|label) ",
                           "Such a change can alter rows. \"sherd migrate verify\" accepts it if "
                           "both servers still have the same rows.");
}

struct status *schema_check_tables(struct migration *m, struct server *from)
{
    SCOPED_ROWS(changes);
    const char *streamed;
    TRY(compare_tables(m, &changes));
    if (changes.count == 0) {
        TRY(sql_text(&m->source, &streamed,
                     "SELECT array_agg(name) FROM " RELATIONS " WHERE " IS_STREAMED));
        /* One statement has made the publication, so another xmin means that it was altered. */
        TRY(sql_rows(from, &changes,
                     "SELECT 'table ' || t || ' has not been published all the time'"
                     " FROM unnest(%s::text[]) t"
                     " WHERE t::regclass::oid NOT IN (SELECT prrelid FROM pg_publication_rel r"
                     " JOIN pg_publication p ON p.oid = prpubid WHERE pubname = '%s'%s) LIMIT %d",
                     sql_literal(m->a, streamed), m->name,
                     from->is_sherd ? "" : " AND r.xmin = p.xmin", CHANGES_SHOWN_MAX));
    }
    if (changes.count == 0) {
        return NULL;
    }
    return status_hint(
        with_lines(status_new(INVALID, "the source and the cluster have different tables"),
                   &changes),
        "A stream needs the tables that it began with. Undo the change, or %s.",
        from->is_sherd ? "give up the way back with \"sherd migrate finish\""
                       : "run \"sherd migrate abort\" and start again");
}

/* ---- loading ---- */

static struct status *try_step(struct migration *m, struct step *step, struct findings *f)
{
    TRY(sql_run(&m->cluster, "SAVEPOINT step")); /* A syntax error would keep it from running. */
    struct status *st = sql_run(&m->cluster, "%s; RELEASE step", step->sql);
    if (!status_is(st, STATUS_INVALID)) {
        return st;
    }
    const char *message = st->message + strlen(m->cluster.title) + strlen(": ");
    findings_add(f, step->is_optional ? SEVERITY_NOTE : SEVERITY_LEFT_OUT,
                 arena_printf(m->a, "sherd refuses %s: %s.", step->label, message), NULL,
                 st->hint != NULL ? st->hint
                                  : "Replace or remove it on the source, or go on without it.");
    status_free(st);
    step->sql = NULL;
    return sql_run(&m->cluster, "ROLLBACK TO step; RELEASE step");
}

static struct status *try_steps(struct migration *m, struct steps *steps, struct findings *f)
{
    struct progress progress = {.label = "Schema"};
    int done = 0;
    for (int is_late = 0; is_late <= 1; is_late++) {
        for (struct step *step = steps->v; step < steps->v + steps->n; step++) {
            if (step->is_late == is_late) {
                progress_show(&progress, (double)done++ / steps->n, step->label);
                TRY(try_step(m, step, f));
            }
        }
        TRY(sql_run(&m->cluster, is_late ? "ROLLBACK TO late" : "SAVEPOINT late"));
    }
    return NULL;
}

struct status *schema_load(struct migration *m, struct findings *f)
{
    struct steps steps = {0};
    TRY(schema_describe(m)); /* It comes first, so that a change during pg_dump is noticed. */
    TRY(roles_add_steps(m, &steps, f));
    struct status *st = dump_add_steps(m, &steps);
    if (st != NULL) {
        findings_add_error(f, status_wrap(st, "The schema could not be read"),
                           arena_printf(m->a,
                                        "Install the client programs of PostgreSQL %d or later, or "
                                        "name their pg_dump with --pg-dump. If it has run, see its "
                                        "message above.",
                                        server_major(&m->source)));
        return NULL;
    }
    TRY(settings_add_steps(m, &steps));
    if (server_major(&m->source) >= 16) {
        TRY(sql_run(&m->cluster, "SET sherd.postgres_version = 17"));
    }
    TRY(state_create(m));
    TRY(try_steps(m, &steps, f));
    for (int i = 0; i < steps.n; i++) {
        if (steps.v[i].is_late && steps.v[i].sql != NULL) {
            TRY(sql_run(&m->cluster, "INSERT INTO sherd_migrate.steps VALUES (%d, %s, %s)", i,
                        sql_literal(m->a, steps.v[i].label), sql_literal(m->a, steps.v[i].sql)));
        }
    }
    SCOPED_ROWS(missing);
    TRY(compare_tables(m, &missing));
    if (missing.count > 0) {
        findings_add(f, SEVERITY_BLOCKS, "The cluster's tables would not be those of the source.",
                     &missing, "Every table must move. Change or drop what sherd refuses.");
    }
    return NULL;
}
