/*
 * Carries the changes of the source's schema into the cluster, in one transaction.
 *
 * No change is translated into an ALTER. What has changed or is gone is dropped with CASCADE. Then
 * the source's whole schema is loaded as at the start, and a step whose object exists is skipped. A
 * table that was dropped is thereby copied again. Three things let a table keep its rows:
 * - A new column is added with the value that PostgreSQL shows in the older rows. That value stays
 *   its default until the stream has passed the change, because older inserts lack the column.
 * - A new label is added to its enum.
 * - align.c aligns what pg_dump writes into CREATE TABLE, and the owners and privileges.
 *
 * The stream still has changes from before, so whatever restricts rows is a late step. If the stream
 * stops at a table nevertheless, that table is copied again.
 *
 * The catalogs do not tell whether new columns or labels have exchanged their names meanwhile, and
 * the stream goes by names. So after either the cutover needs a `verify`.
 */
#include "migrate.h"

#include "cli.h"

/* Only ALTER EXTENSION changes these, because the dump could not create their parts again. */
#define MEMBER_TYPES                                                                               \
    "(SELECT objid FROM pg_depend WHERE classid = 'pg_type'::regclass AND deptype = 'e')"
/* A relation of an extension is dropped with the whole extension, so that the script runs again. */
#define WITH_EXTENSION " LEFT JOIN " CARRIED_RELATIONS " ON member = r.oid"
#define DROP_EXTENSION "'DROP EXTENSION IF EXISTS ' || quote_ident(extname)"
#define ENUM_LABELS                                                                                \
    "SELECT enumtypid::regtype::text AS type, enumlabel::text AS label, enumsortorder FROM "       \
    "pg_enum WHERE enumtypid NOT IN " MEMBER_TYPES

/* ---- dropping ---- */

/* These ask the cluster how to drop its objects. The keys are those of schema.c. A table comes
 * before its parts, because a part of a partition can only be dropped with that of its parent. */
static const char *const drop_queries[] = {
    "SELECT 'extension ' || extname, " DROP_EXTENSION " FROM pg_extension",

    "SELECT unnest(ARRAY['table ' || name, 'layout of table ' || name, 'layout of ' || " COLUMN_NAME
    ", 'values of ' || " COLUMN_NAME "]), coalesce(" DROP_EXTENSION ","
    " 'DROP TABLE IF EXISTS ' || name) FROM " RELATIONS WITH_EXTENSION
    " LEFT JOIN pg_attribute ON attrelid = r.oid AND attnum > 0 WHERE relkind IN ('r', 'p')",

    "SELECT unnest(ARRAY['relation ', 'layout of relation ']) || name,"
    " coalesce(" DROP_EXTENSION ", (SELECT format('ALTER TABLE IF EXISTS %s ALTER %I"
    " DROP IDENTITY IF EXISTS; DROP SEQUENCE IF EXISTS %s', attrelid::regclass, attname, name)"
    " FROM pg_depend JOIN pg_attribute ON attrelid = refobjid AND attnum = refobjsubid"
    " WHERE classid = 'pg_class'::regclass AND objid = r.oid AND deptype = 'i'),"
    " format('DROP %s IF EXISTS %s', CASE relkind WHEN 'v' THEN 'VIEW' WHEN 'c' THEN 'TYPE'"
    " WHEN 'm' THEN 'MATERIALIZED VIEW' ELSE 'SEQUENCE' END, name))"
    " FROM " RELATIONS WITH_EXTENSION " WHERE relkind IN ('v', 'c', 'm', 'S')"
    " UNION ALL SELECT unnest(ARRAY['index ', 'layout of index ']) || name,"
    " coalesce((SELECT format('ALTER TABLE IF EXISTS %s"
    " DROP CONSTRAINT IF EXISTS %I', conrelid::regclass, conname) FROM pg_constraint"
    " WHERE conindid = root AND contype IN ('p', 'u', 'x')),"
    " 'DROP INDEX IF EXISTS ' || root::regclass::text) FROM (SELECT name,"
    " coalesce(pg_partition_root(r.oid)::oid, r.oid) AS root FROM " RELATIONS
    " JOIN pg_index ON indexrelid = r.oid AND indrelid IN (SELECT oid FROM " RELATIONS ")) i"
    " UNION ALL SELECT 'layout of constraint ' || conname || ' on ' || name,"
    " format('ALTER TABLE IF EXISTS %s DROP CONSTRAINT IF EXISTS %I', name, conname)"
    " FROM " RELATIONS " JOIN pg_constraint ON conrelid = r.oid"
    " WHERE coninhcount = 0 AND conparentid = 0"
    " UNION ALL SELECT 'trigger ' || name || '.' || tgname, format('DROP TRIGGER IF EXISTS %I"
    " ON %s', tgname, CASE tgparentid WHEN 0 THEN name ELSE pg_partition_root(r.oid)::text END)"
    " FROM " RELATIONS " JOIN pg_trigger ON tgrelid = r.oid"
    " UNION ALL SELECT 'policy ' || name || '.' || polname, format('DROP POLICY IF EXISTS %I"
    " ON %s', polname, name) FROM " RELATIONS " JOIN pg_policy ON polrelid = r.oid"
    " UNION ALL SELECT unnest(ARRAY['type ', 'layout of type ']) || t.oid::regtype::text,"
    " 'DROP TYPE IF EXISTS ' || t.oid::regtype::text FROM " OWN_TYPES
    " UNION ALL SELECT 'layout of constraint ' || conname || ' on ' || contypid::regtype::text,"
    " format('ALTER DOMAIN %s DROP CONSTRAINT %I', contypid::regtype, conname)"
    " FROM pg_constraint WHERE contypid <> 0 AND contypid NOT IN " MEMBER_TYPES
    " UNION ALL SELECT 'label ' || type || '.' || label, 'DROP TYPE IF EXISTS ' || type"
    " FROM (" ENUM_LABELS ") e"
    " UNION ALL SELECT " COLUMN_NAME ", 'DROP TYPE IF EXISTS ' || name FROM " COLUMNS
    " WHERE relkind = 'c' UNION ALL SELECT 'layout of schema ' || nspname, format('DROP SCHEMA IF"
    " EXISTS %I', nspname) FROM pg_namespace WHERE nspname <> 'public' UNION ALL SELECT 'layout of"
    " collation ' || name, 'DROP COLLATION IF EXISTS ' || name"
    " FROM " COLLATIONS " UNION ALL SELECT 'layout of ' || kind || ' ' || name,"
    " format('DROP %s IF EXISTS %s', kind, name) FROM " TEXT_SEARCH_OBJECTS,
};

static struct status *run_all(struct server *s, const struct rows *statements)
{
    for (int i = 0; i < statements->count; i++) {
        const char *sql = rows_text(statements, i, 0);
        TRY(status_wrap(sql_run(s, "%s", sql), "%s", sql));
    }
    return NULL;
}

/* The catalogs do not record which routines and text search objects a body uses, so this goes by
 * names. An immutable user counts as changed too, because indexes, generated columns and partitions
 * hold its results. It takes one statement, or the cluster would rebuild such an index without the
 * routine that was dropped first. */
static struct status *drop_routines(struct migration *m, const char *keys)
{
    SCOPED_ROWS(drop);
    TRY(sql_rows(
        &m->cluster, &drop,
        "WITH RECURSIVE keys AS (SELECT unnest(%s::text[]) AS key),"
        " routines AS (SELECT p.oid::regprocedure::text AS id, lower(proname) AS name, provolatile,"
        " CASE prosrc WHEN '' THEN pg_get_functiondef(p.oid) ELSE prosrc END AS body"
        " FROM " ROUTINES "), uses AS (SELECT id, name, provolatile, lower(word[1]) AS used FROM"
        " routines, regexp_matches(body, '([[:alnum:]_$]+)\"?(?:[[:space:]]*[(]|'')', 'g') word),"
        " changed AS (SELECT id, name, true AS is_dropped FROM routines"
        " WHERE 'routine ' || id IN (TABLE keys) OR 'layout of routine ' || id IN (TABLE keys)"
        " UNION SELECT NULL, lower((parse_ident(name))[2]), false FROM (%s) t"
        " WHERE EXISTS (SELECT FROM keys WHERE key ~ '^layout of text search ')"
        " UNION SELECT u.id, u.name, provolatile = 'i' FROM uses u JOIN changed c ON used = c.name)"
        " SELECT 'DROP ROUTINE ' || string_agg(DISTINCT id, ', ') || ' CASCADE' FROM changed"
        " WHERE is_dropped HAVING count(*) > 0",
        sql_literal(m->a, keys), "SELECT name FROM " TEXT_SEARCH_OBJECTS));
    return run_all(&m->cluster, &drop);
}

/* The rows of a table that was made in the cluster have not come from the source, so the copy that
 * replaces it may lack them. */
static struct status *save_own_rows(struct migration *m, const char *keys, struct findings *f)
{
    SCOPED_ROWS(own);
    TRY(sql_rows(&m->cluster, &own,
                 "SELECT name FROM " RELATIONS " WHERE relkind = 'r'"
                 " AND 'table ' || name IN (SELECT unnest(%s::text[])) AND r.oid NOT IN"
                 " (SELECT srrelid FROM pg_subscription_rel JOIN pg_subscription s"
                 " ON s.oid = srsubid WHERE subname = '%s') ORDER BY 1",
                 sql_literal(m->a, keys), m->name));
    for (int i = 0; i < own.count; i++) {
        const char *table = rows_text(&own, i, 0);
        bool has_rows;
        struct owner o = {.server = &m->cluster, .tables = sql_literal(m->a, table)};
        TRY(owner_any(&o, &has_rows, "SELECT FROM ONLY %s LIMIT 1", table));
        if (!has_rows) {
            continue;
        }
        TRY(owner_any(
            &o, &has_rows,
            "CREATE TABLE IF NOT EXISTS sherd_migrate.replaced_rows (name text, value text);"
            " INSERT INTO sherd_migrate.replaced_rows SELECT %s, ROW(t.*)::text FROM ONLY %s t",
            o.tables, table));
        findings_add(f, SEVERITY_NOTE,
                     arena_printf(m->a, "The cluster's own rows of %s are replaced.", table), NULL,
                     "If you need them, take them from sherd_migrate.replaced_rows in the cluster "
                     "before you end the migration.");
    }
    return NULL;
}

/* `keys` is an array of the keys of objects that have changed or are gone. */
static struct status *drop_changed(struct migration *m, const char *keys)
{
    static const char widths[] =
        "SELECT r.oid::text AS key, name, relkind, count(attnum)::text"
        " AS width, extname FROM " RELATIONS WITH_EXTENSION " LEFT JOIN pg_attribute"
        " ON attrelid = r.oid AND attnum > 0 AND NOT attisdropped"
        " WHERE relkind IN ('r', 'p', 'c') GROUP BY 1, 2, 3, 5";
    const char *widths_before;
    SCOPED_ROWS(drops);
    TRY(sql_text(&m->cluster, &widths_before, "SELECT json_object_agg(key, width) FROM (%s) w",
                 widths));
    TRY(drop_routines(m, keys));
    for (size_t i = 0; i < sizeof(drop_queries) / sizeof(drop_queries[0]); i++) {
        TRY(sql_rows(&m->cluster, &drops,
                     "SELECT DISTINCT sql || ' CASCADE' FROM (%s) d (key, sql)"
                     " WHERE key IN (SELECT unnest(%s::text[])) ORDER BY 1",
                     drop_queries[i], sql_literal(m->a, keys)));
        TRY(run_all(&m->cluster, &drops));
    }
    /* A table or type that has lost a column to a CASCADE must be made anew too. */
    do {
        TRY(sql_rows(&m->cluster, &drops,
                     "SELECT coalesce(" DROP_EXTENSION ", format('DROP %%s IF EXISTS %%s',"
                     " CASE relkind WHEN 'c' THEN 'TYPE' ELSE 'TABLE' END, name)) || ' CASCADE'"
                     " FROM (%s) w JOIN json_each_text(%s) USING (key) WHERE width <> value",
                     widths, sql_literal(m->a, widths_before)));
        TRY(run_all(&m->cluster, &drops));
    } while (drops.count > 0);
    return NULL;
}

/* Adds the tables whose rows the stream cannot bring up to date, although no column that they had has
 * changed. A rewrite loses the value that a new column has in the older rows. */
static struct status *add_outdated_tables(struct migration *m, const char *old_objects,
                                          const char **keys)
{
    const char *unpublished;
    TRY(stream_find_gaps(m, &unpublished));
    return sql_text(
        &m->source, keys,
        "WITH was AS (SELECT * FROM json_each_text(%s)), columns AS (SELECT name, relfilenode,"
        " attgenerated <> '' OR attidentity <> '' AS is_computed, l.key IS NULL AS is_new, v.value"
        " FROM " COLUMNS " LEFT JOIN was l ON l.key = " COLUMN_NAME
        " LEFT JOIN was v ON v.key = 'values of ' || " COLUMN_NAME " WHERE relkind IN ('r', 'p'))"
        " SELECT %s::text[] || array_agg('table ' || name) FROM (SELECT name FROM columns"
        " GROUP BY name HAVING bool_or(is_new AND is_computed) OR bool_or(is_new)"
        " AND bool_or(split_part(value, '/', 1) <> relfilenode::text)"
        " UNION SELECT unnest(%s::text[]) UNION SELECT unnest(ARRAY[%s NULL]::regclass[])::text) t",
        sql_literal(m->a, old_objects), sql_literal(m->a, *keys), sql_literal(m->a, unpublished),
        m->recopied);
}

/* Old rows may break a NOT VALID constraint that their table gets from a domain or a parent. So it is
 * dropped, and made again after the copy. */
static struct status *add_unvalidated_constraints(struct migration *m, const char **keys)
{
    return sql_text(&m->source, keys,
                    "SELECT %s::text[] || array_agg('layout of constraint ' || conname || ' on '"
                    " || coalesce(name, contypid::regtype::text)) FROM pg_constraint"
                    " LEFT JOIN " RELATIONS " ON r.oid = conrelid WHERE contype = 'c'"
                    " AND NOT convalidated AND (contypid <> 0 OR relkind = 'r' AND relhassubclass)",
                    sql_literal(m->a, *keys));
}

/* A value of a type such as regclass is an OID, and an object that is made anew gets another. */
static struct status *note_stored_oids(struct migration *m, const char *keys)
{
    bool has_any;
    TRY(sql_any(&m->source, &has_any,
                "SELECT FROM pg_type WHERE cardinality(%s::text[]) > 0 AND typname ~ '^_?reg'"
                " AND typnamespace = 'pg_catalog'::regnamespace AND oid IN (SELECT atttypid"
                " FROM " COLUMNS " WHERE relkind IN ('r', 'c')"
                " UNION ALL SELECT typbasetype FROM " OWN_TYPES ")",
                sql_literal(m->a, keys)));
    m->needs_verify |= has_any;
    return NULL;
}

/* ---- adding ---- */

/* The source is asked, because somebody may have made the same change in the cluster by hand. */
static struct status *note_additions(struct migration *m, const char *old_objects)
{
    bool has_any;
    TRY(sql_any(&m->source, &has_any,
                "SELECT FROM (SELECT 'type ' || type AS whole, 'label ' || type || '.' || label"
                " AS part FROM (" ENUM_LABELS ") e UNION ALL SELECT 'table ' || name, " COLUMN_NAME
                " FROM " COLUMNS ") p, CAST(%s AS jsonb) was WHERE was ? whole AND NOT was ? part",
                sql_literal(m->a, old_objects)));
    m->needs_verify |= has_any;
    return NULL;
}

/* Each is committed by itself, because a transaction cannot use a label that it has added. */
static struct status *add_labels(struct migration *m)
{
    const char *present;
    SCOPED_ROWS(added);
    TRY(sql_text(&m->cluster, &present,
                 "SELECT coalesce(json_agg(e), '[]') FROM (" ENUM_LABELS ") e"));
    TRY(sql_rows(
        &m->source, &added,
        "WITH present AS (SELECT * FROM json_to_recordset(%s) AS (type text, label text))"
        " SELECT format('ALTER TYPE %%s ADD VALUE %%L %%s', type, label,"
        " 'BEFORE ' || quote_literal(next)) FROM (SELECT *, lead(label) OVER (PARTITION BY"
        " type ORDER BY enumsortorder) AS next FROM (" ENUM_LABELS ") e) l"
        " WHERE type IN (SELECT type FROM present) AND (type, label) NOT IN (TABLE present)"
        " ORDER BY type, enumsortorder DESC",
        sql_literal(m->a, present)));
    return run_all(&m->cluster, &added);
}

/* A table's new columns take the place of its CREATE TABLE, which pg_dump has put after their types
 * and before what uses them. The partitions that the cluster has kept agree on the value. */
static struct status *add_columns(struct migration *m, struct steps *steps)
{
    const char *kept;
    SCOPED_ROWS(added);
    TRY(sql_text(&m->cluster, &kept,
                 "SELECT json_agg(t) FROM (SELECT name, r.oid IN (SELECT inhrelid FROM pg_inherits)"
                 " AS is_child, ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = r.oid)"
                 " AS columns FROM " RELATIONS " WHERE relkind IN ('r', 'p')) t"));
    TRY(sql_rows(
        &m->source, &added,
        "WITH kept AS (SELECT * FROM json_to_recordset(%s)"
        " AS (name text, is_child bool, columns name[]))"
        " SELECT translate('TABLE ' || nspname || '.' || relname, E'\\r\\n', '  '),"
        " format('ALTER TABLE %%s %%s;', name, string_agg(format('ADD %%I %%s %%s DEFAULT %%L',"
        " attname, format_type(atttypid, atttypmod),"
        " 'COLLATE ' || nullif(attcollation, typcollation)::regcollation,"
        " (SELECT min(array_to_string(o.attmissingval, '')) FROM pg_attribute o"
        " WHERE o.attname = a.attname AND o.atthasmissing AND o.attrelid::regclass::text IN"
        " (SELECT name FROM kept) AND o.attrelid IN (SELECT r.oid UNION SELECT relid FROM"
        " pg_partition_tree(r.oid)))), ', ' ORDER BY attnum)) FROM " COLUMNS
        " JOIN pg_namespace n ON n.oid = relnamespace JOIN pg_type t ON t.oid = atttypid"
        " JOIN kept USING (name) WHERE attname <> ALL (columns)"
        " AND (attinhcount = 0 OR NOT is_child) GROUP BY 1, name",
        sql_literal(m->a, kept)));
    for (int i = 0; i < added.count; i++) {
        for (struct step *step = steps->v; step < steps->v + steps->n; step++) {
            if (strcmp(step->label, rows_text(&added, i, 0)) == 0) {
                step->sql = arena_strdup(m->a, rows_text(&added, i, 1));
            }
        }
    }
    return NULL;
}

/* A partition is attached once it has its indexes, or it would get them under other names. By then
 * the stream has also taken its rows out of the default partition. A default is late, so that it does
 * not replace that of add_columns(). A comment waits for its constraint. */
static void delay_steps(struct steps *steps)
{
    int last_index = -1;
    for (int i = 0; i < steps->n; i++) {
        struct step *step = &steps->v[i];
        step->is_late |=
            text_has_prefix(step->label, "DEFAULT ") ||
            (step->sql != NULL && text_has_prefix(step->sql, "COMMENT ON CONSTRAINT "));
        if (text_has_prefix(step->label, "CONSTRAINT ") ||
            (text_has_prefix(step->label, "INDEX ") &&
             !text_has_prefix(step->label, "INDEX ATTACH "))) {
            last_index = i;
        }
    }
    for (int i = steps->n - 1; i >= 0; i--) {
        struct step step = steps->v[i];
        if (text_has_prefix(step.label, "TABLE ATTACH ")) {
            int to = i < last_index ? last_index-- : i;
            memmove(&steps->v[i], &steps->v[i + 1], (size_t)(to - i) * sizeof(step));
            step.is_late = true;
            steps->v[to] = step;
        }
    }
}

/* The statements that give the cluster's tables their present storage parameters, such as their
 * sharding and placement, in JSON. A TTL has its own, because its column may be gone. */
static struct status *read_parameters(struct migration *m, const char **out)
{
    return sql_text(&m->cluster, out,
                    "SELECT json_agg(t) FROM (SELECT name, r.oid AS id, format('ALTER TABLE %%s"
                    " SET (%%s)', name, string_agg(format('%%s = %%L', key,"
                    " substr(o, length(key) + 2)), ', ')) AS sql, array_agg(o) AS options"
                    " FROM " RELATIONS ", unnest(reloptions) o, split_part(o, '=', 1) key"
                    " WHERE relkind IN ('r', 'p', 'm') GROUP BY name, r.oid, key ~ '^ttl') t");
}

/* Runs those of the tables that were made anew, which are still empty, and those that a CASCADE has
 * undone. A placement rule is kept even if the present nodes cannot meet it, and no rows are copied into
 * a table that has lost its regions. */
static struct status *restore_parameters(struct migration *m, const char *parameters,
                                         struct findings *f)
{
    struct steps steps = {0};
    SCOPED_ROWS(r);
    TRY(sql_rows(
        &m->cluster, &r,
        "SET LOCAL sherd.check_placement = off;"
        " SELECT sql, EXISTS (SELECT FROM unnest(options) o WHERE o ~ '^regions=') FROM " RELATIONS
        " JOIN json_to_recordset(%s) AS was (name text, id oid, sql text, options text[])"
        " USING (name) WHERE relkind IN ('r', 'p', 'm')"
        " AND (r.oid <> id OR NOT options <@ coalesce(reloptions, '{}'))",
        sql_literal(m->a, parameters)));
    for (int i = 0; i < r.count; i++) {
        TRY(ARENA_ROOM(m->a, &steps));
        steps.v[steps.n++] = (struct step){.label = rows_text(&r, i, 0),
                                           .sql = rows_text(&r, i, 0),
                                           .is_optional = !rows_true(&r, i, 1)};
    }
    return schema_run_early(m, &steps, f);
}

/* A partition is attached only after its copy. Until then, it has its ancestor's regions as a rule of its own. */
static struct status *lend_regions(struct migration *m, struct findings *f)
{
    const char *ancestors = NULL;
    SCOPED_ROWS(r);
    TRY(sql_text(&m->source, &ancestors,
                 "SELECT json_agg(t) FROM (SELECT name, relid::text AS ancestor, depth, translate("
                 "'TABLE ATTACH ' || nspname || '.' || relname, E'\\r\\n', '  ') AS label"
                 " FROM " RELATIONS " JOIN pg_namespace n ON n.oid = relnamespace,"
                 " pg_partition_ancestors(r.oid) WITH ORDINALITY a (relid, depth)"
                 " WHERE relispartition AND relkind IN ('r', 'p')) t"));
    TRY(sql_rows(
        &m->cluster, &r,
        "SELECT format('ALTER TABLE %%s SET (regions = %%L)', name, regions), label,"
        " format(E'\\n; SET LOCAL sherd.check_placement = off;"
        " ALTER TABLE %%s RESET (regions);', name) FROM (SELECT DISTINCT ON (name) a.*,"
        " substr(o, length('regions=') + 1) AS regions"
        " FROM json_to_recordset(%s) AS a (name text, ancestor text, depth int, label text)"
        " JOIN pg_class c ON c.oid = to_regclass(ancestor), unnest(reloptions) o"
        " WHERE o ~ '^regions=' ORDER BY name, depth) nearest"
        " JOIN " RELATIONS " USING (name) WHERE depth > 1 AND NOT relispartition",
        sql_literal(m->a, ancestors)));
    for (int i = 0; i < r.count; i++) {
        struct step step = {.label = rows_text(&r, i, 0), .sql = rows_text(&r, i, 0)};
        TRY(schema_run_early(m, &(struct steps){.v = &step, .n = 1}, f));
        TRY(sql_run(&m->cluster, "UPDATE sherd_migrate.steps SET sql = sql || %s WHERE label = %s",
                    sql_literal(m->a, step.sql != NULL ? rows_text(&r, i, 2) : ""),
                    sql_literal(m->a, rows_text(&r, i, 1))));
    }
    return NULL;
}

/* The tables of the user's publications in the cluster, with their columns and row filters, in JSON. */
static struct status *read_publications(struct migration *m, const char **out)
{
    return sql_text(
        &m->cluster, out,
        "SELECT json_agg(t) FROM (SELECT name, r.oid AS id, pubname,"
        " format('ALTER PUBLICATION %%I ADD TABLE ONLY %%s', pubname, name) || concat("
        "(SELECT ' (' || string_agg(quote_ident(attname), ', ') || ')' FROM pg_attribute"
        " WHERE attrelid = r.oid AND attnum = ANY (prattrs::int2[])),"
        " ' WHERE (' || pg_get_expr(prqual, prrelid) || ')') AS sql FROM " RELATIONS
        " JOIN pg_publication_rel ON prrelid = r.oid JOIN pg_publication p ON p.oid = prpubid"
        " UNION ALL SELECT name, r.oid, pubname, NULL FROM pg_publication_tables"
        " JOIN pg_publication p USING (pubname) JOIN " RELATIONS
        " ON r.oid = format('%%I.%%I', schemaname, tablename)::regclass"
        " WHERE (p.oid, r.oid) NOT IN (SELECT prpubid, prrelid FROM pg_publication_rel)) t"
        " WHERE pubname <> '%s'",
        m->name);
}

/* Before the copy, so that consumers miss no change. */
static struct status *restore_publications(struct migration *m, const char *publications,
                                           struct findings *f)
{
    struct steps steps = {0};
    SCOPED_ROWS(r);
    TRY(sql_rows(&m->cluster, &r,
                 "SELECT format('The table %%s of the publication %%I is %%s.', name, pubname,"
                 " CASE WHEN r.oid IS NULL THEN 'dropped' ELSE 'made anew' END),"
                 " CASE WHEN r.oid IS NOT NULL THEN sql END, r.oid IS NOT NULL"
                 " FROM json_to_recordset(%s) AS was (name text, id oid, pubname text, sql text)"
                 " LEFT JOIN " RELATIONS " USING (name) WHERE r.oid IS DISTINCT FROM id ORDER BY 1",
                 sql_literal(m->a, publications)));
    for (int i = 0; i < r.count; i++) {
        const char *sql = rows_text(&r, i, 1);
        findings_add(
            f, SEVERITY_NOTE, rows_text(&r, i, 0), NULL,
            rows_true(&r, i, 2)
                ? "Prepare its consumers, which get all its rows again, after a TRUNCATE if that "
                  "is published."
                : "If it has a new name, see that it is published, and prepare the consumers.");
        if (sql != NULL) {
            TRY(ARENA_ROOM(m->a, &steps));
            steps.v[steps.n++] = (struct step){.label = sql, .sql = sql, .is_optional = true};
        }
    }
    TRY(schema_run_early(m, &steps, f));
    /* The new tables are empty, but their consumers still have the old rows. */
    const char *renewed;
    TRY(sql_text(&m->cluster, &renewed,
                 "SELECT string_agg(DISTINCT 'ONLY ' || name,"
                 " ', ') FROM json_to_recordset(%s) AS was (name text, id oid)"
                 " JOIN " RELATIONS " USING (name) WHERE r.oid <> id AND relkind = 'r'",
                 sql_literal(m->a, publications)));
    return renewed != NULL ? sql_run(&m->cluster, "TRUNCATE %s", renewed) : NULL;
}

/* CASCADE also reaches the objects that only the cluster has. `tables` and `properties` are what it had
 * before. */
static struct status *find_losses(struct migration *m, const char *old_objects, const char *tables,
                                  const char *properties, struct findings *f)
{
    const char *ours, *theirs;
    SCOPED_ROWS(r);
    TRY(sql_rows(&m->cluster, &r,
                 "SELECT key FROM json_each_text(%s), CAST(%s AS jsonb) was"
                 " WHERE to_regclass(key) IS NULL AND NOT was ? ('table ' || key) ORDER BY 1",
                 sql_literal(m->a, tables), sql_literal(m->a, old_objects)));
    findings_add(f, SEVERITY_BLOCKS,
                 "These tables, which only the cluster has, depend on an object that must be "
                 "replaced, and would be dropped with their rows.",
                 &r, "Save their rows, and drop them.");
    TRY(properties_describe(&m->cluster, &ours));
    TRY(properties_describe(&m->source, &theirs));
    TRY(sql_rows(
        &m->source, &r,
        "SELECT substr(key, length('definition of ') + 1) FROM (SELECT json_object_keys(%s)"
        " EXCEPT SELECT json_object_keys(%s) EXCEPT SELECT json_object_keys(%s)) k (key)"
        " WHERE key ~ '^definition of (?!column |partition )' ORDER BY 1",
        sql_literal(m->a, properties), sql_literal(m->a, ours), sql_literal(m->a, theirs)));
    findings_add(f, SEVERITY_NOTE,
                 "These objects are dropped in the cluster, and the source does not have them.", &r,
                 "If you have made one in the cluster and still need it, make it again.");
    return NULL;
}

/* ---- the transaction ---- */

static struct status *load(struct migration *m, struct steps *roles, struct steps *dump,
                           struct findings *f)
{
    struct steps late = {0};
    TRY(schema_run_early(m, roles, f));
    TRY(align_properties(m, NULL, f));
    TRY(add_columns(m, dump));
    delay_steps(dump);
    TRY(schema_run_early(m, dump, f));
    TRY(extensions_empty_tables(m));
    TRY(align_properties(m, &late, f));
    TRY(sql_run(&m->cluster, "DELETE FROM sherd_migrate.steps"));
    TRY(schema_store_late(m, &late));
    TRY(schema_store_late(m, dump));
    return schema_find_missing(m, f);
}

/* `tables` has the names and OIDs that the cluster had before. */
static struct status *report_copies(struct migration *m, const char *tables)
{
    SCOPED_ROWS(lines);
    TRY(sql_rows(&m->cluster, &lines,
                 "SELECT format(CASE WHEN value IS NULL THEN 'The new table %%s will be copied.'"
                 " ELSE 'The table %%s will be copied again.' END, name) FROM " RELATIONS
                 " LEFT JOIN json_each_text(%s) ON key = name"
                 " WHERE " IS_STREAMED " AND value IS DISTINCT FROM r.oid::text ORDER BY name",
                 sql_literal(m->a, tables)));
    say("The cluster's schema now follows that of the source.");
    for (int i = 0; i < lines.count; i++) {
        say("%s", rows_text(&lines, i, 0));
    }
    return NULL;
}

struct status *carry_changes(struct migration *m)
{
    SCOPED_FINDINGS(f);
    struct steps roles = {0}, dump = {0};
    const char *old_objects = m->objects, *keys, *parameters, *publications, *properties;
    const char *tables = NULL;
    if (m->stage != STAGE_PREPARING) { /* A table that the source has lost must not be dropped. */
        TRY(stream_check_history(m));
    }
    TRY(schema_describe(m));
    TRY(schema_changed_keys(m, old_objects, &keys));
    TRY(add_outdated_tables(m, old_objects, &keys));
    TRY(note_stored_oids(m, keys));
    TRY(add_unvalidated_constraints(m, &keys));
    TRY(note_additions(m, old_objects));
    TRY(check_catalog(m, SEVERITY_BLOCKS, &f));
    TRY(check_catalog(m, SEVERITY_LEFT_OUT, &f));
    TRY(roles_add_steps(m, &roles, &f));
    TRY(dump_add_steps(m, &dump));
    TRY(extensions_check(m, &dump, &f));
    if (f.count[SEVERITY_BLOCKS] == 0) {
        TRY(add_labels(m));
        TRY(stream_pause(m)); /* It could deadlock with the transaction. */
        TRY(sql_text(&m->cluster, &tables,
                     "BEGIN; SELECT json_object_agg(name, r.oid) FROM " RELATIONS
                     " WHERE relkind IN ('r', 'p')"));
        TRY(properties_describe(&m->cluster, &properties));
        TRY(read_parameters(m, &parameters));
        TRY(read_publications(m, &publications));
        TRY(save_own_rows(m, keys, &f));
        TRY(drop_changed(m, keys));
        TRY(load(m, &roles, &dump, &f));
        TRY(restore_parameters(m, parameters, &f));
        TRY(lend_regions(m, &f));
        TRY(restore_publications(m, publications, &f));
        TRY(find_losses(m, old_objects, tables, properties, &f));
    }
    TRY(schema_check_steady(m));
    findings_print(&f);
    TRY(findings_verdict(&f, m->is_partial));
    TRY(report_copies(m, tables));
    TRY(state_save(m, m->stage == STAGE_PREPARING ? STAGE_PREPARING : STAGE_CARRYING));
    TRY(sql_run(&m->cluster, "COMMIT"));
    m->recopied = "";
    return NULL;
}
