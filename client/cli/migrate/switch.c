/*
 * sherd migrate cutover, and back: writes move from one server, `from`, to the other, `to`.
 *
 *   FENCING   prepare the reverse stream, without its slot; catch up
 *             fence `from`; wait for a mark; copy the sequences; make the cluster log its tables
 *             disable the subscription
 *   OPENING   make the slot on `to`; lift its fence
 *             enable the reverse stream; drop the old one
 *
 * 1. `to` takes no writes before OPENING is stored, so until then everything can be undone. From
 *    then on the only way is forward.
 * 2. The slot is made when nothing can write to `to`. So the reverse stream has every later commit,
 *    and none that came from `from`.
 * 3. Disabling the subscription is a synchronous commit after the mark. So all that was applied is
 *    durable before OPENING, although PostgreSQL applies asynchronously.
 * 4. `to` gets no slot of any kind until the last mark has arrived. A slot makes the cluster log the
 *    published tables, and a subscription applies the changes of those row by row, which can be
 *    slower than the application writes.
 */
#include "migrate.h"

struct move {
    struct migration *m;
    struct server *from, *to;
    enum stage before, fencing, opening, after;
    const char *sequences; /* as they were last copied, in JSON */
    double lag_s;          /* the time that the last mark has taken */
    double fenced_s;       /* when this command began to raise the fence, or 0 */
    double lap_s;          /* when the last step of the pause ended */
    const char *laps;      /* the steps with their durations */
    bool is_fenced;
};

static void end_lap(struct move *v, const char *step)
{
    double now_s = clock_seconds();
    v->laps = arena_printf(v->m->a, "%s%s%s %.2f", v->laps, v->laps[0] != '\0' ? ", " : "", step,
                           now_s - v->lap_s);
    v->lap_s = now_s;
}

/* Copies those that have changed since the last call. A router of the cluster reports a value that
 * no node has passed. */
static struct status *copy_sequences(struct move *v)
{
    struct arena *a = v->m->a;
    SCOPED_ROWS(queries);
    SCOPED_BUF(all);
    TRY(sql_rows(&v->m->source, &queries, "%s",
                 "SELECT string_agg(format('SELECT %L AS name, last_value, is_called FROM %s',"
                 " name, name), ' UNION ALL ') FROM (SELECT name, row_number() OVER () / 100"
                 " AS batch FROM " RELATIONS " WHERE relkind = 'S') s GROUP BY batch"));
    for (int i = 0; i < queries.count; i++) {
        const char *batch;
        TRY(sql_text(v->from, &batch, "SELECT string_agg(to_json(s)::text, ',') FROM (%s) s",
                     rows_text(&queries, i, 0)));
        buf_printf(&all, "%s%s", i > 0 ? "," : "", batch);
    }
    buf_put_u8(&all, 0);
    const char *values = sql_literal(a, arena_printf(a, "[%s]", (const char *)all.data));
    TRY(sql_run(v->to,
                "SELECT setval((s ->> 'name')::regclass, (s ->> 'last_value')::bigint,"
                " (s ->> 'is_called')::bool) FROM (SELECT jsonb_array_elements(%s) AS s"
                " EXCEPT SELECT jsonb_array_elements(%s)) changed",
                values, v->sequences));
    v->sequences = values;
    return NULL;
}

/* Those that have rows on the source, each after the ones that it reads. */
static struct status *refresh_views(struct move *v)
{
    struct progress progress = {.label = "Materialized views"};
    SCOPED_ROWS(views);
    TRY(sql_rows(&v->m->source, &views,
                 "WITH RECURSIVE reads (view, relation, depth) AS (SELECT oid, oid, 0 FROM pg_class"
                 " WHERE relkind = 'm' UNION SELECT view, refobjid, depth + 1 FROM reads"
                 " JOIN pg_rewrite w ON ev_class = relation AND ev_type = '1' JOIN pg_depend"
                 " ON classid = 'pg_rewrite'::regclass AND objid = w.oid"
                 " AND refclassid = 'pg_class'::regclass AND refobjid <> relation AND depth < 100)"
                 " SELECT name FROM " RELATIONS " JOIN reads ON view = r.oid WHERE relispopulated"
                 " GROUP BY name ORDER BY max(depth), name"));
    for (int i = 0; i < views.count; i++) {
        const char *name = rows_text(&views, i, 0);
        bool exists;
        progress_show(&progress, (double)i / views.count, name);
        TRY(sql_any(v->to, &exists, "SELECT WHERE to_regclass(%s) IS NOT NULL",
                    sql_literal(v->m->a, name)));
        if (exists) { /* Its functions may rely on the application's settings. */
            TRY(sql_run(v->to,
                        "SET LOCAL search_path TO DEFAULT; SET LOCAL TimeZone TO DEFAULT;"
                        "SET LOCAL row_security = on; REFRESH MATERIALIZED VIEW %s",
                        name));
        }
    }
    return NULL;
}

static struct status *check_schemas(struct move *v)
{
    if (v->from->is_sherd) {
        TRY(schema_check_tables(v->m, v->from));
        return schema_check_source_rows(v->m);
    }
    TRY(schema_check_source(v->m));
    return schema_check_tables(v->m, v->from);
}

/* What could write past the source's fence, or would block it. */
static struct status *check_source_writers(struct migration *m)
{
    const char *writer;
    TRY(sql_text(&m->source, &writer,
                 "SELECT 'the prepared transaction ' || quote_literal(gid) FROM pg_prepared_xacts"
                 " WHERE database = current_database() UNION ALL"
                 " SELECT 'the subscription ' || subname FROM pg_subscription"
                 " JOIN pg_database d ON d.oid = subdbid"
                 " WHERE datname = current_database() AND subenabled AND subname <> '%s'",
                 m->name));
    if (writer != NULL) {
        return status_hint(status_new(INVALID, "%s could still write to the source", writer),
                           "End or disable it, and run the command again.");
    }
    return NULL;
}

/* The pause of writes would last as long as the lag, so it begins only when that is short. */
static struct status *catch_up(struct move *v)
{
    struct migration *m = v->m;
    for (double end_s = clock_seconds() + (double)m->timeout_s;;) {
        double start_s = clock_seconds();
        TRY(stream_drain(m, v->from, m->timeout_s));
        v->lag_s = clock_seconds() - start_s;
        if (v->lag_s <= (double)m->lag_max_s) {
            return NULL;
        }
        if (clock_seconds() > end_s) {
            return status_hint(
                status_new(TIMEOUT, "%s is still %.1f s behind", v->to->title, v->lag_s),
                "Try again under less load, or raise --timeout, or accept a pause "
                "of that length with --max-lag.");
        }
    }
}

static struct status *prepare(struct move *v)
{
    struct migration *m = v->m;
    TRY(stream_resume(m, v->from));
    TRY(catch_up(v));
    TRY(refresh_views(v));
    if (m->has_way_back) {
        TRY(stream_publish(m, v->to));
        TRY(stream_subscribe(m, v->to, "copy_data = false, enabled = false"));
    }
    TRY(copy_sequences(v));
    return catch_up(v);
}

/* A database's first slot waits for the open writers and schema changes of its tables. A temporary
 * slot takes that wait while the switch can still be undone. It ends with the session, so no later
 * command can take it for the slot of the way back. */
static struct status *start_logging(struct migration *m)
{
    return sql_run(&m->cluster,
                   "SET LOCAL lock_timeout = '%lds';"
                   "SELECT pg_create_logical_replication_slot('%s_%s', 'pgoutput', true)",
                   m->timeout_s, m->name, m->turn);
}

static struct status *close_old_side(struct move *v)
{
    struct migration *m = v->m;
    say("Stopping writes to %s. The lag is %.2f s.", v->from->title, v->lag_s);
    v->fenced_s = v->lap_s = clock_seconds();
    v->is_fenced = true;
    TRY(fence_raise(m, v->from));
    TRY(fence_end_sessions(v->from));
    end_lap(v, "fence");
    if (!v->from->is_sherd) {
        TRY(check_source_writers(m));
    }
    TRY(check_schemas(v));
    if (v->from->is_sherd) {
        TRY(schema_describe(m));
    }
    end_lap(v, "schema");
    TRY(stream_drain(m, v->from, m->timeout_s));
    end_lap(v, "last commits");
    TRY(copy_sequences(v));
    end_lap(v, "sequences");
    if (m->has_way_back && v->to->is_sherd) {
        TRY(start_logging(m));
        end_lap(v, "logging");
    }
    return stream_disable(m, v->from);
}

/* The fence is lifted first, which needs only `from`. */
static struct status *undo(struct move *v)
{
    struct migration *m = v->m;
    TRY(server_recover(v->from));
    TRY(fence_lift(m, v->from));
    v->is_fenced = false;
    TRY(server_recover(v->to));
    TRY(stream_unsubscribe(m, v->to));
    TRY(stream_unpublish(m, v->to));
    TRY(state_save(m, v->before));
    return stream_resume(m, v->from);
}

static struct status *fence(struct move *v)
{
    struct migration *m = v->m;
    TRY(stream_check(m, v->from));
    TRY(check_schemas(v));
    if (!v->from->is_sherd) {
        TRY(check_source_writers(m));
    }
    TRY(state_save(m, v->fencing));
    struct status *st = prepare(v);
    st = st != NULL ? st : close_old_side(v);
    if (st == NULL) {
        return NULL;
    }
    struct status *undo_st = undo(v);
    if (undo_st == NULL || !v->is_fenced) {
        say("Nothing was switched: writes still go to %s.", v->from->title);
    } else {
        say("Writes may be stopped until this command is run again (%s).", undo_st->message);
    }
    status_free(undo_st);
    return st;
}

static struct status *open_new_side(struct move *v)
{
    struct migration *m = v->m;
    if (m->has_way_back) {
        TRY(stream_create_slot(m, v->to));
    }
    end_lap(v, "streams");
    TRY(fence_lift(m, v->to));
    end_lap(v, "opening");
    if (v->fenced_s > 0) {
        say("Writes were paused for %.2f s (%s).", v->lap_s - v->fenced_s, v->laps);
    }
    say("Writes go to %s.", v->to->title);
    if (m->has_way_back) {
        TRY(stream_resume(m, v->to));
    }
    TRY(stream_unsubscribe(m, v->from));
    TRY(stream_unpublish(m, v->from));
    return state_save(m, v->after);
}

static struct status *run(struct move *v, bool has_way_back)
{
    struct migration *m = v->m;
    v->sequences = "'[]'";
    v->laps = "";
    if (m->stage == v->fencing) {
        TRY(undo(v));
    }
    if (m->stage == v->before) {
        m->has_way_back = has_way_back;
        TRY(fence(v));
        interrupts_hold(true);
        TRY(state_save(m, v->opening));
    }
    if (m->stage == v->opening) {
        TRY(open_new_side(v));
    } else if (m->stage == v->after) {
        say("Writes go to %s.", v->to->title);
    } else {
        return state_refusal(m);
    }
    state_print_next(m);
    return NULL;
}

struct status *migrate_cutover(struct migration *m)
{
    struct move v = {.m = m,
                     .from = &m->source,
                     .to = &m->cluster,
                     .before = STAGE_FOLLOWING,
                     .fencing = STAGE_CUTOVER_FENCING,
                     .opening = STAGE_CUTOVER_OPENING,
                     .after = STAGE_MOVED};
    bool may_subscribe;
    TRY(check_may_subscribe(m, &may_subscribe));
    if (m->stage == STAGE_FOLLOWING && !m->is_one_way && !may_subscribe) {
        return status_hint(
            status_new(DENIED, "the role may not create the subscription of the way back"),
            "Grant it pg_create_subscription on the source; before PostgreSQL 16, connect as a "
            "superuser. Or cut over with --one-way.");
    }
    return run(&v, !m->is_one_way);
}

struct status *migrate_back(struct migration *m)
{
    struct move v = {.m = m,
                     .from = &m->cluster,
                     .to = &m->source,
                     .before = STAGE_MOVED,
                     .fencing = STAGE_BACK_FENCING,
                     .opening = STAGE_BACK_OPENING,
                     .after = STAGE_FOLLOWING};
    if (m->stage == STAGE_MOVED && !m->has_way_back) {
        return state_refusal(m);
    }
    return run(&v, true);
}
