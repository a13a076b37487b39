/* What a migration does for PostGIS: the users' rows of spatial_ref_sys, and calls that would fail. */
#include "migrate.h"

/* No stream carries the table, because both servers have thousands of its rows from the start. */
struct status *spatial_copy_systems(struct server *from, struct server *to)
{
    SCOPED_ARENA(a);
    SCOPED_ROWS(own);
    const char *rows;
    bool differs;
    TRY(sql_rows(from, &own,
                 "SELECT extconfig[1]::regclass, extcondition[1] FROM pg_extension"
                 " WHERE extname = 'postgis'"));
    if (own.count == 0) {
        return NULL;
    }
    const char *table = rows_text(&own, 0, 0);
    struct owner o = {.server = from, .tables = sql_literal(a, table)};
    TRY(owner_text(&o, &rows, "SELECT json_agg(s) FROM %s s %s" OR_IS_REDEFINED, table,
                   rows_text(&own, 0, 1)));
    if (rows == NULL) {
        return NULL;
    }
    const char *changed =
        arena_printf(a, "SELECT * FROM json_populate_recordset(NULL::%s, %s) EXCEPT TABLE %s",
                     table, sql_literal(a, rows), table);
    o.server = to;
    TRY(owner_any(&o, &differs, "%s", changed)); /* Only then does the role need to write. */
    if (!differs) {
        return NULL;
    }
    o.writes = true;
    return owner_text(
        &o, &rows,
        "INSERT INTO %s %s ON CONFLICT (srid) DO UPDATE SET auth_name ="
        " excluded.auth_name, auth_srid = excluded.auth_srid, srtext = excluded.srtext,"
        " proj4text = excluded.proj4text RETURNING '', ''",
        table, changed);
}

/* The cluster refuses a view or an index with such a call, but a routine's body only when it runs. */
struct status *spatial_check_routines(struct migration *m, struct findings *f)
{
    SCOPED_ROWS(calls);
    const char *names;
    TRY(sql_text(&m->cluster, &names,
                 "SELECT string_agg(name, '|') FROM sherd_unsupported"
                 " WHERE kind = 'postgis function'"));
    TRY(sql_rows(&m->source, &calls,
                 "SELECT DISTINCT format('%%s calls %%s()', p.oid::regprocedure, lower(call[1]))"
                 " FROM " ROUTINES ", regexp_matches(prosrc, '\\m(' || %s || ')\\s*[(]', 'gi') call"
                 " WHERE EXISTS (SELECT FROM pg_extension WHERE extname = 'postgis') ORDER BY 1",
                 sql_literal(m->a, names)));
    findings_add(f, SEVERITY_NOTE,
                 "These routines seem to call functions of PostGIS that sherd lacks.", &calls,
                 "Change them before the cutover. The view sherd_unsupported has advice.");
    return NULL;
}
