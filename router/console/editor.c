/*
 * SQL from the console. Each text runs in a session of its own, so a closed browser tab cannot keep
 * locks. The answer is bounded: rows beyond the limits are counted and dropped, and the statement
 * still runs to its end.
 */
#include "console_internal.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "frontend/login.h"
#include "router/session.h"
#include "session/services.h"

#define ROWS_SHOWN 1000
#define RESULTS_SHOWN 100
#define NOTICES_SHOWN 100
#define VALUE_SHOWN_BYTES 4096
#define ANSWER_BYTES ((size_t)4 << 20)

struct json_sink {
    struct sink sink;
    struct session *session;
    struct json_writer *w; /* inside the array "results" */
    struct buf value, notices;
    uint64_t results, rows, notice_count;
    bool is_in_rows; /* a result and its array "rows" are open */
};

static bool has_room(const struct json_sink *j)
{
    return j->w->out->len < ANSWER_BYTES;
}

static struct status *on_columns(struct fiber *f, struct sink *s, const struct plan_column *cols,
                                 int ncols)
{
    (void)f;
    struct json_sink *j = CONTAINER_OF(s, struct json_sink, sink);
    if (j->results >= RESULTS_SHOWN || j->is_in_rows) {
        return NULL;
    }
    jw_object(j->w, NULL);
    jw_array(j->w, "columns");
    for (int i = 0; i < ncols; i++) {
        jw_text(j->w, NULL, cols[i].name);
    }
    jw_array_end(j->w);
    jw_array(j->w, "rows");
    j->is_in_rows = true;
    return NULL;
}

static void put_value(struct json_sink *j, type_oid type, const struct datum *d)
{
    if (d->is_null) {
        jw_text(j->w, NULL, NULL);
        return;
    }
    buf_clear(&j->value);
    session_output(j->session, type, d, &j->value);
    if (j->value.len > VALUE_SHOWN_BYTES) {
        size_t len = VALUE_SHOWN_BYTES;
        while (len > 0 && (j->value.data[len] & 0xC0) == 0x80) {
            len--;
        }
        j->value.len = len;
        buf_printf(&j->value, "\xE2\x80\xA6"); /* an ellipsis */
    }
    jw_slice(j->w, NULL, buf_slice(&j->value));
}

static struct status *on_rows(struct fiber *f, struct sink *s, const struct batch *b)
{
    struct json_sink *j = CONTAINER_OF(s, struct json_sink, sink);
    for (int r = 0; r < b->nrows && j->is_in_rows && j->rows + r < ROWS_SHOWN && has_room(j); r++) {
        jw_array(j->w, NULL);
        for (int c = 0; c < b->ncols; c++) {
            put_value(j, b->types[c], &b->cols[c][r]);
        }
        jw_array_end(j->w);
    }
    j->rows += (uint64_t)b->nrows;
    return fiber_check(f);
}

/* tag NULL: the statement has failed. */
static void end_result(struct json_sink *j, const char *tag)
{
    if (j->is_in_rows) {
        jw_array_end(j->w);
    } else if (tag != NULL && j->results < RESULTS_SHOWN) {
        jw_object(j->w, NULL);
    } else {
        j->results += tag != NULL;
        j->rows = 0;
        return;
    }
    jw_text(j->w, "tag", tag);
    jw_uint(j->w, "row_count", j->rows);
    jw_object_end(j->w);
    j->is_in_rows = false;
    j->rows = 0;
    j->results++;
}

static struct status *on_complete(struct fiber *f, struct sink *s, const char *tag)
{
    (void)f;
    end_result(CONTAINER_OF(s, struct json_sink, sink), tag);
    return NULL;
}

static struct status *on_empty(struct fiber *f, struct sink *s)
{
    (void)f;
    (void)s;
    return NULL;
}

static void on_notice(struct sink *s, const struct status *st, const char *severity)
{
    struct json_sink *j = CONTAINER_OF(s, struct json_sink, sink);
    if (j->notice_count++ < NOTICES_SHOWN) {
        buf_printf(&j->notices, "%s: %.*s\n", severity, VALUE_SHOWN_BYTES, st->message);
    }
}

struct script {
    struct json_sink *sink;
    const char *sql;
};

static struct status *run_text(struct fiber *f, void *arg)
{
    const struct script *x = arg;
    struct status *st = session_simple(f, x->sink->session, slice_str(x->sql), &x->sink->sink);
    if (st != NULL) {
        session_failed(f, x->sink->session);
    }
    return st;
}

/* Preparing refuses a text with several statements. */
static struct status *run_single(struct fiber *f, void *arg)
{
    const struct script *x = arg;
    struct session *s = x->sink->session;
    struct status *st = session_prepare(f, s, slice_str(""), slice_str(x->sql), NULL, 0, true);
    if (st != NULL) {
        session_failed(f, s);
        return st;
    }
    TRY(session_sync(f, s));
    return run_text(f, arg);
}

/* The text is prepared by itself, so that no part of it can become an option of EXPLAIN. */
static struct status *run_explain(struct fiber *f, void *arg)
{
    const struct script *x = arg;
    struct session *s = x->sink->session;
    TRY(session_set(s, slice_str("plan_cache_mode"), slice_str("force_generic_plan")));
    TRY(session_prepare(f, s, slice_str("shown"), slice_str(x->sql), NULL, 0, true));
    TRY(session_sync(f, s));
    const type_oid *types;
    int count = prepared_params(session_prepared(s, slice_str("shown")), &types);
    SCOPED_BUF(sql);
    buf_printf(&sql, "EXPLAIN EXECUTE shown");
    for (int i = 0; i < count; i++) {
        buf_printf(&sql, "%sNULL%s", i == 0 ? "(" : ", ", i == count - 1 ? ")" : "");
    }
    buf_put_u8(&sql, 0);
    return run_text(f, &(struct script){x->sink, (const char *)sql.data});
}

static struct status *run_explain_of_other(struct fiber *f, void *arg)
{
    session_refuse_routines(((const struct script *)arg)->sink->session);
    return run_explain(f, arg);
}

static struct status *in_session(struct fiber *f, const struct console_viewer *v, const char *user,
                                 struct status *(*run)(struct fiber *f, void *arg), const char *sql,
                                 struct json_writer *w)
{
    struct json_sink j = {.sink = {.columns = on_columns,
                                   .rows = on_rows,
                                   .complete = on_complete,
                                   .empty = on_empty,
                                   .notice = on_notice,
                                   .parameter = sink_ignore_parameter},
                          .w = w};
    ASSERT(v->router->incarnation != 0);
    SCOPED_ARENA(a);
    const char *application =
        strcmp(user, v->user) == 0 ? "console" : arena_printf(a, "console of %s", v->user);
    struct session_options o = {.user = slice_str(user),
                                .database = slice_str(v->database),
                                .application_name = slice_str(application),
                                .client = v->client};
    const struct login l = {.user = user,
                            .database = v->database,
                            .client = v->client,
                            .outside_user = v->outside_user,
                            .outside_rule = v->outside_rule};
    if (v->outside_rule != NULL) {
        o.login_method = login_method_shown(v->router, &l);
        o.outside_user = v->outside_user;
    }
    struct status *st = session_open(f, v->router, &o, &j.session);
    login_ended(v->router, &l, "http", j.session, st);
    TRY(st);
    uint64_t began_ns = loop_clock_ns(v->router->loop);
    jw_array(w, "results");
    st = session_run(f, j.session, run, &(struct script){&j, sql});
    end_result(&j, NULL);
    jw_array_end(w);
    jw_uint(w, "result_count", j.results);
    jw_slice(w, "notices", buf_slice(&j.notices));
    jw_status(w, "error", st);
    jw_uint(w, "duration_us", (loop_clock_ns(v->router->loop) - began_ns) / 1000);
    jw_bool(w, "rolled_back", !session_is_lost(j.session) && session_txn_status(j.session) != 'I');
    status_free(st);
    fiber_mask(f);
    session_close(f, j.session);
    fiber_unmask(f);
    buf_deinit(&j.value);
    buf_deinit(&j.notices);
    return NULL;
}

struct status *console_run(struct fiber *f, const struct console_viewer *v, const char *sql,
                           bool is_single, struct json_writer *w)
{
    return in_session(f, v, v->user, is_single ? run_single : run_text, sql, w);
}

static const char *find_text(const Sherd__V1__ObserveReply *all, uint64_t query_id, uint32_t role,
                             uint32_t database)
{
    for (size_t i = 0; i < all->n_statements; i++) {
        const Sherd__V1__StatementUsage *s = all->statements[i];
        if (s->query_id == query_id && s->role == role && s->database == database) {
            return s->query;
        }
    }
    return NULL;
}

struct status *console_plan(struct fiber *f, const struct console_viewer *v, uint64_t node_id,
                            uint64_t query_id, uint32_t role, struct json_writer *w)
{
    SCOPED_ARENA(a);
    Sherd__V1__ObserveRequest q = SHERD__V1__OBSERVE_REQUEST__INIT;
    Sherd__V1__ObserveReply *all = NULL;
    TRY(console_check_node(v->router->meta, node_id));
    q.what = SHERD__V1__OBSERVE__OBSERVE_STATEMENTS;
    TRY(rpc_call(f, v->router->rpc, node_id, RPC_COORDINATOR_OBSERVE, &q, a, (void **)&all));
    const struct catalog *c = console_catalog(v->router, a);
    const Sherd__V1__DatabaseDesc *db = catalog_database(c, slice_str(v->database));
    const Sherd__V1__RoleDesc *owner = catalog_role_by_id(c, role);
    const char *sql = db != NULL ? find_text(all, query_id, role, db->id) : NULL;
    if (sql == NULL || owner == NULL || !console_may_watch(v, c, role)) {
        return status_new(NOT_FOUND, "the statement is not in the statistics any more");
    }
    /* Planning may call the owner's functions, which must not get the viewer's privileges. */
    return v->is_superuser || v->role == role
               ? in_session(f, v, owner->name, run_explain, sql, w)
               : in_session(f, v, v->user, run_explain_of_other, sql, w);
}
