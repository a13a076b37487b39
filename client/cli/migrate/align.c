/*
 * Aligns the properties of objects that both servers have: owners, privileges, defaults, NOT NULL,
 * checks and row-level security. pg_dump's script sets them only for an object that is new.
 *
 * One query runs on both servers. For each property it returns the statement that gives it its
 * present value. Where the two statements differ, the cluster runs the source's.
 */
#include "migrate.h"

#include "cli.h"

/* `kind` is as in GRANT, and `letter` as in acldefault(). Parents have a lower depth than their
 * partitions. */
#define OBJECTS                                                                                    \
    "objects AS (SELECT CASE relkind WHEN 'S' THEN 'SEQUENCE' ELSE 'TABLE' END AS kind, name,"     \
    " r.oid AS relation, relowner AS owner, relacl AS acl,"                                        \
    " CASE relkind WHEN 'S' THEN 's' ELSE 'r' END::\"char\" AS letter FROM " RELATIONS             \
    " WHERE relkind IN ('r', 'p', 'v', 'm', 'S')"                                                  \
    " UNION ALL SELECT 'SCHEMA', quote_ident(nspname), 0, nspowner, nspacl, 'n'"                   \
    " FROM pg_namespace n WHERE " IS_USER_SCHEMA                                                   \
    " UNION ALL SELECT 'ROUTINE', p.oid::regprocedure::text, 0, proowner, proacl, 'f'"             \
    " FROM " ROUTINES                                                                              \
    " UNION ALL SELECT 'TYPE', t.oid::regtype::text, 0, typowner, typacl, 'T' FROM " OWN_TYPES ")"

/* A row for each GRANT, in an order in which they can be made. ALL stands for another list in each
 * version of PostgreSQL. */
#define GRANTS                                                                                     \
    "items AS (SELECT kind, name, owner, '' AS col, 0 AS attnum,"                                  \
    " coalesce(acl, acldefault(letter, owner)) AS acl, (SELECT count(*)"                           \
    " FROM aclexplode(acldefault(letter, owner)) WHERE grantee = owner) AS all_count FROM objects" \
    " UNION ALL SELECT kind, name, owner, format(' (%I)', attname), attnum, attacl, 0"             \
    " FROM objects JOIN pg_attribute ON attrelid = relation AND NOT attisdropped"                  \
    " WHERE cardinality(attacl) > 0),"                                                             \
    " grants AS (SELECT kind, name, attnum, min(n) AS n, who, format(CASE grantor WHEN owner"      \
    " THEN '%s' ELSE 'SET SESSION AUTHORIZATION %2$s; %1$s RESET SESSION AUTHORIZATION;' END,"     \
    " format('GRANT %s ON %s %s TO %s%s;', CASE count(*) WHEN all_count THEN 'ALL' ELSE"           \
    " string_agg(privilege_type || col, ', ' ORDER BY privilege_type COLLATE \"C\") END, kind,"    \
    " name, who, CASE WHEN is_grantable THEN ' WITH GRANT OPTION' END), grantor::regrole) AS sql"  \
    " FROM items, aclexplode(acl) WITH ORDINALITY x (grantor, grantee, privilege_type,"            \
    " is_grantable, n), coalesce(nullif(grantee, 0)::regrole::text, 'PUBLIC') who"                 \
    " GROUP BY kind, name, owner, attnum, all_count, grantor, who, is_grantable)"

#define DEPTH "(SELECT count(*) FROM pg_partition_ancestors(r.oid))"

/* The cluster runs its own `reset` before the source's `sql`. The NOT NULL of PostgreSQL 18 is
 * left to not_null.c. */
static const char properties_query[] =
    "WITH " OBJECTS ", " GRANTS " SELECT 'the owner of ' || kind || ' ' || name AS label,"
    " 0 AS depth, false AS is_late, format('ALTER %s %s OWNER TO %s', kind, name, owner::regrole)"
    " AS sql, '' AS reset FROM objects"
    " UNION ALL SELECT 'the privileges on ' || kind || ' ' || name, 0, false,"
    " coalesce(string_agg(sql, ' ' ORDER BY attnum, n), ''), format('REVOKE ALL ON %s %s FROM %s"
    " CASCADE;', kind, name, coalesce(string_agg(DISTINCT who, ', '), 'PUBLIC'))"
    " FROM objects LEFT JOIN grants USING (kind, name) GROUP BY kind, name"
    " UNION ALL SELECT 'the row-level security of ' || name, 0, false, format('ALTER TABLE ONLY %s"
    " %s ROW LEVEL SECURITY, %s FORCE ROW LEVEL SECURITY', name, CASE WHEN relrowsecurity THEN"
    " 'ENABLE' ELSE 'DISABLE' END, CASE WHEN NOT relforcerowsecurity THEN 'NO' END), ''"
    " FROM " RELATIONS " WHERE relkind IN ('r', 'p')"
    " UNION ALL SELECT 'the replica identity of ' || name, 0, false, format('ALTER TABLE ONLY %s"
    " REPLICA IDENTITY %s', name, CASE relreplident WHEN 'f' THEN 'FULL' WHEN 'n' THEN 'NOTHING'"
    " ELSE coalesce('USING INDEX ' || quote_ident(index), 'DEFAULT') END), '' FROM " RELATIONS
    " JOIN " CARRIED_RELATIONS " ON member = r.oid LEFT JOIN (SELECT indrelid, relname AS index"
    " FROM pg_index JOIN pg_class c ON c.oid = indexrelid WHERE indisreplident) i"
    " ON indrelid = r.oid WHERE relkind = 'r'"
    " UNION ALL SELECT 'NOT NULL of ' || " COLUMN_NAME ", " DEPTH ", is_set,"
    " format('ALTER TABLE %s ALTER %I %s NOT NULL', name, attname,"
    " CASE WHEN is_set THEN 'SET' ELSE 'DROP' END), '' FROM " COLUMNS
    ", LATERAL (SELECT attnotnull AND (r.oid, attnum) NOT IN (SELECT conrelid, conkey[1]"
    " FROM pg_constraint WHERE contype = 'n' AND NOT convalidated) AS is_set) n"
    " WHERE relkind IN ('r', 'p')"
    " UNION ALL SELECT 'the default of ' || " COLUMN_NAME ", 0, true, format('ALTER TABLE ONLY %s"
    " ALTER %I %s', name, attname, coalesce('SET DEFAULT ' || pg_get_expr(adbin, adrelid),"
    " 'DROP DEFAULT')), '' FROM " COLUMNS
    " LEFT JOIN pg_attrdef ON adrelid = r.oid AND adnum = attnum"
    " WHERE relkind IN ('r', 'p', 'v') AND attgenerated = '' AND attidentity = ''";

/* Like the steps of pg_dump, one that exists is skipped. A partition may not be attached yet.
 * Enforced ones come first, because a partition cannot tighten a check that it has inherited. */
static const char checks_query[] =
    "SELECT format('CHECK CONSTRAINT %s %s', name, conname), true, format('ALTER %s %s"
    " ADD CONSTRAINT %I %s', kind, name, conname, pg_get_constraintdef(c.oid))"
    " FROM (SELECT 'TABLE' AS kind, name, r.oid AS relation, 0::oid AS type,"
    " relispartition AS is_partition FROM " RELATIONS
    " UNION ALL SELECT 'DOMAIN', t.oid::regtype::text, 0, t.oid, false FROM " OWN_TYPES ") o"
    " JOIN pg_constraint c ON conrelid = relation AND contypid = type"
    " WHERE contype = 'c' AND (coninhcount = 0 OR is_partition OR " IS_STRICTER_THAN_PARENTS ")"
    " ORDER BY to_jsonb(c) ->> 'conenforced' DESC, coninhcount, 1";

static struct status *add_steps(struct migration *m, const struct rows *r, struct steps *steps)
{
    for (int i = 0; i < r->count; i++) {
        TRY(ARENA_ROOM(m->a, steps));
        steps->v[steps->n++] = (struct step){.label = arena_strdup(m->a, rows_text(r, i, 0)),
                                             .is_late = rows_true(r, i, 1),
                                             .sql = arena_strdup(m->a, rows_text(r, i, 2))};
    }
    return NULL;
}

struct status *align_properties(struct migration *m, struct steps *late, struct findings *f)
{
    SCOPED_ARENA(a);
    SCOPED_ROWS(r);
    struct steps first = {0}, *steps = late != NULL ? late : &first;
    TRY(sql_rows(&m->cluster, &r, "SELECT json_agg(p) FROM (%s) p", properties_query));
    TRY(sql_rows(&m->source, &r,
                 "SELECT label, is_late, theirs.reset || ours.sql FROM (%s) ours"
                 " JOIN json_to_recordset(%s) AS theirs (label text, sql text, reset text)"
                 " USING (label) WHERE ours.sql <> theirs.sql AND label ~ '%s'"
                 " AND (%d = 0 OR label !~ '^NOT NULL of ')"
                 " ORDER BY depth, label COLLATE \"C\"",
                 properties_query, sql_literal(a, rows_text(&r, 0, 0)),
                 late != NULL ? "" : "^(the owner|NOT NULL) of ", m->cluster.postgres_version));
    TRY(not_null_loosen(m));
    TRY(add_steps(m, &r, steps));
    if (late != NULL) {
        TRY(sql_rows(&m->source, &r, "%s", checks_query));
        TRY(add_steps(m, &r, steps));
    }
    return schema_run_early(m, steps, f);
}

/* A dump shows only the foreign key of the topmost table, which may be NOT VALID while a partition's
 * copy is valid. A copy can have another name on each server, so it is known by that key. */
struct status *align_validation(struct migration *m)
{
    static const char copies[] =
        "WITH RECURSIVE keys AS (SELECT c.oid, conrelid, conname, convalidated, 0 AS depth,"
        " name AS top, conname AS top_key FROM " RELATIONS " JOIN pg_constraint c"
        " ON conrelid = r.oid WHERE contype = 'f' AND conparentid = 0 AND NOT convalidated"
        " UNION ALL SELECT c.oid, c.conrelid, c.conname, c.convalidated, depth + 1, top, top_key"
        " FROM keys k JOIN pg_constraint c ON c.conparentid = k.oid AND c.conrelid <> k.conrelid)"
        " SELECT name, top, top_key, conname, convalidated, depth FROM " RELATIONS
        " JOIN keys ON conrelid = r.oid";
    SCOPED_ARENA(a);
    SCOPED_ROWS(valid);
    SCOPED_ROWS(r);
    TRY(sql_rows(&m->source, &valid, "SELECT json_agg(c) FROM (%s) c WHERE convalidated", copies));
    if (rows_text(&valid, 0, 0) == NULL) {
        return NULL;
    }
    TRY(sql_rows(&m->cluster, &r,
                 "SELECT format('ALTER TABLE %%s VALIDATE CONSTRAINT %%I', name, conname)"
                 " FROM (%s) c JOIN json_to_recordset(%s) AS s (name text, top text, top_key name)"
                 " USING (name, top, top_key) WHERE NOT convalidated ORDER BY depth DESC, 1",
                 copies, sql_literal(a, rows_text(&valid, 0, 0))));
    for (int i = 0; i < r.count; i++) {
        const char *sql = rows_text(&r, i, 0);
        TRY(status_wrap(sql_run(&m->cluster, "%s", sql), "%s", sql));
    }
    return NULL;
}

/* A dump does not show all inherited constraints, and a step is skipped if a partition has got its
 * parent's foreign key under the step's name. So this asks the catalogs. */
struct status *align_check_enforcement(struct migration *m)
{
    static const char constraints[] =
        "SELECT name, conname, to_jsonb(c) ->> 'conenforced' AS enforced, conparentid <> 0"
        " AS is_copy, CASE contype WHEN 'f' THEN pg_get_constraintdef(c.oid) END AS definition"
        " FROM " RELATIONS " JOIN pg_constraint c ON conrelid = r.oid WHERE contype IN ('c', 'f')";
    SCOPED_ARENA(a);
    SCOPED_ROWS(theirs);
    SCOPED_ROWS(r);
    TRY(sql_rows(&m->cluster, &theirs, "SELECT json_agg(c) FROM (%s) c", constraints));
    TRY(sql_rows(
        &m->source, &r,
        "SELECT string_agg(format('%%I on %%s', conname, name), ', ' ORDER BY name, conname),"
        " string_agg(DISTINCT ' --recopy ' || quote_literal(name), '') FILTER (WHERE NOT"
        " c.is_copy), bool_or(c.is_copy) FROM (%s) s JOIN json_to_recordset(%s) AS c (name text,"
        " conname name, enforced text, is_copy bool, definition text) USING (name, conname)"
        " WHERE NOT s.is_copy AND (s.enforced <> c.enforced OR c.is_copy"
        " AND s.definition IS DISTINCT FROM c.definition)",
        constraints, sql_literal(a, rows_text(&theirs, 0, 0))));
    if (rows_text(&r, 0, 0) == NULL) {
        return NULL;
    }
    const char *options = rows_text(&r, 0, 1);
    struct status *st = status_hint(
        status_new(INVALID, "the servers would not enforce these constraints alike: %s",
                   rows_text(&r, 0, 0)),
        "%sRun \"sherd migrate start%s\", or accept this with --partial.",
        rows_true(&r, 0, 2) ? "On the source, rename each constraint of a partition that has the "
                              "name of a parent's foreign key. "
                            : "",
        options != NULL ? options : "");
    return m->is_partial ? say_as_warning(st) : st;
}
