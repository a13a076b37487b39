/*
 * Materialized views, which no stream carries: a switch refreshes them on the server that it opens.
 *
 * Each is refreshed after the views that it reads. The catalogs do not tell what a routine reads, so a
 * view that calls one is *opaque*. So is one that reads an opaque view, or a table with a policy. Those
 * come last, and are refreshed from one snapshot until a pass changes none of them.
 */
#include "migrate.h"

#define PASSES_MAX 8 /* A view with a volatile function changes in every pass. */

/* A view's functions may rely on the application's settings: those of the database, and in the cluster
 * also those of the migration's role on the source. */
#define DEFAULT_SETTINGS                                                                           \
    "SET LOCAL TimeZone TO DEFAULT;"                                                               \
    "SET LOCAL DateStyle TO DEFAULT; SET LOCAL IntervalStyle TO DEFAULT;"                          \
    "SET LOCAL extra_float_digits TO DEFAULT; SET LOCAL bytea_output TO DEFAULT;"                  \
    "SET LOCAL lc_monetary TO DEFAULT; SET LOCAL xmloption TO DEFAULT;"                            \
    "SET LOCAL quote_all_identifiers TO DEFAULT; SET LOCAL row_security = on;"

/* A row that a routine wrote in the cluster now would never reach the source. */
#define BEHIND_THE_FENCE                                                                           \
    "SET LOCAL event_triggers = off; SET LOCAL session_replication_role = origin"

/* The views that have rows on the source or are in the array %s, and whether each is opaque. Some
 * built-in functions run a query that they are given as text. */
#define VIEWS_IN_ORDER                                                                             \
    "WITH RECURSIVE reads (view, relation, depth) AS (SELECT oid, oid, 0 FROM pg_class"            \
    " WHERE relkind = 'm' UNION SELECT view, refobjid, depth + 1 FROM reads"                       \
    " JOIN pg_rewrite w ON ev_class = relation AND ev_type = '1' JOIN pg_depend"                   \
    " ON classid = 'pg_rewrite'::regclass AND objid = w.oid"                                       \
    " AND refclassid = 'pg_class'::regclass AND refobjid <> relation AND depth < 100),"            \
    " opaque AS (SELECT ev_class FROM pg_rewrite w WHERE ev_class IN (SELECT relation FROM reads)" \
    " AND (ev_action::text ~ (SELECT ':funcid (' || string_agg(oid::text, '|') || ') '"            \
    " FROM pg_proc WHERE proname ~ '^ts_(stat|rewrite)$|_to_xml') OR oid IN (SELECT objid"         \
    " FROM pg_depend WHERE classid = w.tableoid"                                                   \
    " AND refclassid IN ('pg_proc'::regclass, 'pg_operator'::regclass))))"                         \
    " SELECT name, bool_or(relation IN (TABLE opaque UNION SELECT polrelid FROM pg_policy))"       \
    " FROM " RELATIONS                                                                             \
    " JOIN reads ON view = r.oid WHERE relispopulated OR name = ANY (%s::text[])"                  \
    " GROUP BY name ORDER BY max(depth), name"

static bool is_error_of_view(const struct status *st)
{
    return st != NULL && st->code == STATUS_INVALID && strcmp(st->sqlstate, LOCK_TIMEOUT) != 0;
}

static struct status *about_view(struct status *st, const char *name)
{
    if (!is_error_of_view(st)) {
        return st;
    }
    return status_hint(
        status_wrap(st, "materialized view %s", name),
        "Remove the cause, or empty the view on both servers: SET "
        "default_transaction_read_only = off, and then REFRESH MATERIALIZED VIEW ... "
        "WITH NO DATA.");
}

struct opaque_view {
    const char *name;
    const char *digest; /* of its rows after its last refresh; NULL before the first */
};

/* On the application's search path, its functions could take the place of the built-in ones. */
static struct status *read_digest(struct server *s, struct opaque_view *view)
{
    TRY(sql_run(s, "SET LOCAL search_path = " SAFE_PATH));
    struct owner o = {.server = s, .tables = sql_literal(s->a, view->name)};
    return owner_text(
        &o, &view->digest,
        "SELECT concat(count(*), ' ',"
        " coalesce(sum(('x' || left(md5(ROW(v.*)::text), 15))::bit(60)::bigint), 0)) FROM %s v",
        view->name);
}

/* A view that fails may have met an empty or outdated one, so it is moved behind the others. */
static struct status *refresh_pass(struct server *s, const char *settings,
                                   struct opaque_view *views, int count, bool *out_has_changed)
{
    *out_has_changed = false;
    for (int i = 0, put_off = 0; i < count;) {
        struct opaque_view view = views[i];
        struct status *st =
            sql_run(s, "SAVEPOINT refresh; %s REFRESH MATERIALIZED VIEW %s; RELEASE refresh",
                    settings, view.name);
        if (is_error_of_view(st) && ++put_off < count - i) {
            status_free(st);
            memmove(views + i, views + i + 1, (size_t)(count - i - 1) * sizeof(*views));
            views[count - 1] = view;
            TRY(sql_run(s, "ROLLBACK TO refresh; RELEASE refresh"));
            continue;
        }
        TRY(about_view(st, view.name));
        TRY(about_view(read_digest(s, &views[i]), view.name));
        *out_has_changed |= view.digest == NULL || strcmp(view.digest, views[i].digest) != 0;
        put_off = 0;
        i++;
    }
    return NULL;
}

/* Each pass makes at least one more view right, and the last one shows that all are. */
static struct status *refresh_opaque(struct server *s, const char *settings,
                                     struct opaque_view *views, int count)
{
    bool has_changed = false;
    TRY(sql_run(s, "BEGIN ISOLATION LEVEL REPEATABLE READ; %s",
                s->is_sherd ? BEHIND_THE_FENCE : ""));
    for (int pass = 0; pass == 0 || (has_changed && count > 1); pass++) {
        if (pass > count || pass == PASSES_MAX) {
            say("WARNING: materialized views that call routines still change after %d refreshes.\n"
                "If they read each other, refresh them in the right order afterwards.",
                pass);
            break;
        }
        TRY(refresh_pass(s, settings, views, count, &has_changed));
    }
    return sql_run(s, "COMMIT");
}

static struct status *choose_settings(struct migration *m, const struct server *to,
                                      const char **out)
{
    const char *path;
    TRY(sql_text(&m->source, &path,
                 "SELECT reset_val FROM pg_settings WHERE name = 'search_path'"));
    *out = arena_printf(m->a, DEFAULT_SETTINGS "%s SELECT set_config('search_path', %s, true);",
                        to->is_sherd ? m->formats : "", sql_literal(m->a, path));
    return NULL;
}

struct status *views_refresh(struct migration *m, struct server *to)
{
    struct progress progress = {.label = "Materialized views"};
    const char *filled, *settings;
    SCOPED_ROWS(views);
    TRY(choose_settings(m, to, &settings));
    TRY(sql_text(&m->cluster, &filled,
                 "SELECT array_agg(name) FROM " RELATIONS
                 " WHERE relkind = 'm' AND relispopulated"));
    TRY(sql_rows(&m->source, &views, VIEWS_IN_ORDER, sql_literal(m->a, filled)));
    struct opaque_view *opaque = ARENA_ARRAY(m->a, struct opaque_view, views.count + 1);
    int opaque_count = 0;
    for (int i = 0; i < views.count; i++) {
        const char *name = rows_text(&views, i, 0);
        bool exists;
        progress_show(&progress, (double)i / views.count, name);
        TRY(sql_any(to, &exists, "SELECT WHERE to_regclass(%s) IS NOT NULL",
                    sql_literal(m->a, name)));
        if (exists && rows_true(&views, i, 1)) {
            opaque[opaque_count++] = (struct opaque_view){.name = name};
        } else if (exists) {
            TRY(about_view(sql_run(to, "%s REFRESH MATERIALIZED VIEW %s", settings, name), name));
        }
    }
    return refresh_opaque(to, settings, opaque, opaque_count);
}
