/*
 * Statements from a simple query, and what is done by kind: queries become portals (portals.c),
 * schema changes go to ddl/, the rest is the session's own work.
 */
#include "session_internal.h"
#include "settings/backslash_quote.h"
#include "stats/redact.h"
#include "stats/usage.h"

#include "catalog/table.h"

#include "answer.h"
#include "bound_portals.h"
#include "current_names.h"
#include "custom_plan.h"
#include "force_interrupt.h"
#include "identity.h"
#include "internal.h"
#include "named_tables.h"
#include "schema/outside_effect.h"
#include "schema/read_only.h"
#include "schema/schema_txn.h"
#include "session/forward/forward.h"
#include "session/observe/auto_explain.h"
#include "session/observe/rehearsal.h"
#include "session/retry/blocked.h"
#include "session/retry/declared.h"
#include "session/routine/restricted.h"
#include "session/routine/routine_frame.h"
#include "session/tenant/tenant.h"
#include "text_plan.h"

#include "base/check.h"
#include "base/failpoint.h"
#include "base/mem.h"
#include "base/order.h"
#include "base/loop/time_use.h"
#include "base/turn.h"
#include "catalog/site.h"

#include <pg_query/pg_query.pb-c.h>

#include <stdio.h>

struct status *send_text_row(struct fiber *f, struct sink *sink, const char *column,
                             const char *value)
{
    struct plan_column col = {.name = column, .type = TYPE_TEXT, .typmod = -1};
    TRY(sink->columns(f, sink, &col, 1));
    struct arena *a = arena_create(0);
    uint32_t type = TYPE_TEXT;
    struct batch *b = batch_create(a, 1, &type, 1);
    b->cols[0][0] = datum_bytes(slice_str(value));
    b->nrows = 1;
    struct status *st = sink->rows(f, sink, b);
    arena_destroy(a);
    return st;
}

/* Every statement ends with a tag, and snprintf() would be 2 % of a point read. */
static void counted_tag(const char *words, uint64_t count, char *out, size_t size)
{
    char digits[20];
    size_t n = 0, len = strlen(words);
    do {
        digits[sizeof(digits) - ++n] = (char)('0' + count % 10);
        count /= 10;
    } while (count != 0);
    ASSERT(len + n < size);
    memcpy(out, words, len);
    memcpy(out + len, digits + sizeof(digits) - n, n);
    out[len + n] = '\0';
}

void execute_tag(const struct plan *p, uint64_t affected, uint64_t sent, char *out, size_t size)
{
    switch (plan_tag(p)) {
    case PLAN_INSERT:
        counted_tag("INSERT 0 ", affected, out, size);
        break;
    case PLAN_UPDATE:
        counted_tag("UPDATE ", affected, out, size);
        break;
    case PLAN_DELETE:
        counted_tag("DELETE ", affected, out, size);
        break;
    case PLAN_MERGE:
        counted_tag("MERGE ", affected, out, size);
        break;
    case PLAN_EXPLAIN:
        snprintf(out, size, "EXPLAIN");
        break;
    default:
        if (plan_procedure(p) != NULL) {
            snprintf(out, size, "CALL");
        } else {
            counted_tag("SELECT ", sent, out, size);
        }
    }
}

void execute_digest(struct digest *d, const struct plan *plan, uint64_t affected)
{
    char tag[64];
    execute_tag(plan, affected, 0, tag, sizeof(tag)); /* the rows are in the digest */
    digest_text(d, tag);
}

static const char *write_tag(const struct plan *p)
{
    switch (plan_tag(p)) {
    case PLAN_INSERT:
        return "INSERT";
    case PLAN_UPDATE:
        return "UPDATE";
    case PLAN_DELETE:
        return "DELETE";
    case PLAN_EXPLAIN:
        return "EXPLAIN ANALYZE of a write";
    case PLAN_MERGE:
        return "MERGE";
    default:
        return plan_writes(p) ? "SELECT" : "SELECT FOR UPDATE";
    }
}

struct status *execute_may_write(struct session *s, const struct plan *p)
{
    if (plan_is_read_only(p)) {
        return plan_procedure(p) != NULL ? routine_may_write(s, "CALL") : NULL;
    }
    TRY(routine_may_write(s, write_tag(p)));
    return s->temp_schema != 0 && plan_writes_within(p, s->temp_schema)
               ? NULL
               : session_may_write(s, write_tag(p));
}

/* ---- queries ---- */

/* The text that a portal's plan was made from. */
struct query_text {
    struct slice sql;
    struct parsed **parsed; /* *parsed may be NULL: it is read when it is needed */
    int i;
};

/* A plan for a text with its literals lifted out may have gone; the text itself has none. */
static struct status *query_replan(struct fiber *f, struct portal *p)
{
    const struct query_text *t = p->text;
    struct plan *plan;
    TRY(session_plan_now(f, p->run.s, t->sql, t->parsed, t->i, &plan));
    plan_unref(p->plan);
    p->plan = plan;
    p->nparams = 0;
    return NULL;
}

/* Takes the plan. */
static struct status *run_plan(struct fiber *f, struct session *s, struct plan *plan,
                               const struct datum *params, int nparams, const struct query_text *t,
                               struct sink *sink)
{
    struct portal p;
    portal_init(&p, s, plan, params, nparams);
    p.text = t;
    p.replan = query_replan;
    return portal_run_all(f, &p, sink);
}

/* Takes the plan. Without its EXPLAIN, the statement would go through run_known(). */
static struct status *run_explain(struct fiber *f, struct session *s, struct plan *plan,
                                  const struct query_text *t, struct sink *sink)
{
    struct text_plan other;
    struct status *st = text_plan_explained(f, s, t->sql, *t->parsed, plan, &other);
    if (st == NULL && other.plan == NULL) {
        st = run_plan(f, s, plan, NULL, 0, t, sink);
    } else {
        plan_unref(plan);
        st = st != NULL ? st : run_plan(f, s, other.plan, other.params, other.nparams, t, sink);
    }
    text_plan_deinit(&other);
    return st;
}

/* One statement of kind QUERY or EXPLAIN. */
static struct status *run_query(struct fiber *f, struct session *s, struct slice sql,
                                struct parsed *p, int i, struct sink *sink)
{
    struct query_text t = {sql, &p, i};
    struct plan *plan;
    TRY(session_plan_now(f, s, sql, &p, i, &plan));
    if (plan_tag(plan) == PLAN_EXPLAIN && parsed_count(p) == 1 && s->inner.depth == 0) {
        return run_explain(f, s, plan, &t, sink);
    }
    return run_plan(f, s, plan, NULL, 0, &t, sink);
}

struct status *execute_failed_block(void)
{
    return status_sql(
        INVALID, "25P02",
        "current transaction is aborted, commands ignored until end of transaction block");
}

bool execute_ends_block(const struct parsed *p, int i)
{
    if (parsed_kind(p, i) != STMT_TXN) {
        return false;
    }
    const PgQuery__TransactionStmt *x =
        ((const PgQuery__Node *)parsed_node(p, i))->transaction_stmt;
    return x->kind == PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_COMMIT ||
           x->kind == PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_ROLLBACK ||
           x->kind == PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_ROLLBACK_TO;
}

static struct status *forbidden_in_block(const char *tag)
{
    return status_sql(INVALID, "25001", "%s cannot run inside a transaction block", tag);
}

struct ddl {
    struct attempt run;
    struct parsed *parsed;
    int i;
    const char *tag;
    struct outside_effect effect;
    enum statement_outcome outcome; /* of the last try, if the statement is alone */
};

struct status *execute_schema_change(struct fiber *f, struct session *s, const struct parsed *p,
                                     int i, bool is_alone, const char **out_tag)
{
    TRY(current_names_await(f, s));
    schema_set_patience(session_schema(s), session_lock_timeout_ms(s));
    rehearsal_report_locks(s);
    struct catalog *c = session_catalog(s);
    struct exec exec = {0};
    session_env(s, c, &exec.env);
    exec.arena = arena_create(0);
    exec.txn = s->txn;
    exec.schema = s->schema;
    exec.deferred = &s->deferred;
    exec.txn_now_us = s->txn_now_us;
    exec.stmt_now_us = session_wall_us(s);
    exec.is_last = is_alone;
    exec.source = s->source;
    struct status *st = ddl_execute(f, &exec, p, i, out_tag);
    if (st == NULL && !is_alone) {
        st = sequences_take_altered(f, s);
    }
    if (st == NULL && strcmp(*out_tag, "SELECT") == 0) { /* CREATE TABLE AS */
        snprintf(s->ddl_tag, sizeof(s->ddl_tag), "SELECT %llu",
                 (unsigned long long)exec.rows_affected);
        *out_tag = s->ddl_tag;
    }
    arena_destroy(exec.arena);
    catalog_unref(c);
    return st;
}

/* Of all schema changes, a standby runs only this one, which stores nothing. */
static bool is_weak_lock(const PgQuery__Node *n)
{
    return n->node_case == PG_QUERY__NODE__NODE_LOCK_STMT &&
           n->lock_stmt->mode <= TABLE_ROW_EXCLUSIVE;
}

/* A SELECT is a schema change only with INTO. */
static bool stores_query(const PgQuery__Node *n)
{
    return n->node_case == PG_QUERY__NODE__NODE_CREATE_TABLE_AS_STMT ||
           n->node_case == PG_QUERY__NODE__NODE_SELECT_STMT ||
           n->node_case == PG_QUERY__NODE__NODE_REFRESH_MAT_VIEW_STMT;
}

/* In the transaction of the block or one of its own, which is committed with it when nothing else
 * is in it. */
static struct status *ddl_step(struct fiber *f, struct attempt *a)
{
    struct ddl *d = CONTAINER_OF(a, struct ddl, run);
    struct session *s = a->s;
    TRY(attempt_begin(f, a, NULL, false, NULL));
    if (!a->is_alone && !a->is_inner && s->exported_snapshot == 0 &&
        stores_query(parsed_node(d->parsed, d->i))) { /* Its query reserves like any other. */
        txn_statement_shape(s->txn, redact_shape(parsed_text(d->parsed, d->i)));
    }
    if (!is_weak_lock(parsed_node(d->parsed, d->i))) {
        TRY(site_need_writable(s->router, ddl_tag(d->parsed, d->i)));
    }
    TRY(ddl_is_read_only(d->parsed, d->i) ? NULL : session_may_write(s, ddl_tag(d->parsed, d->i)));
    if (a->is_alone) {
        schema_set_outside_effect(session_schema(s), &d->effect);
    }
    TRY(execute_schema_change(f, s, d->parsed, d->i, a->is_alone, &d->tag));
    if (!a->is_alone) {
        return NULL;
    }
    struct status *st = session_end_implicit(f, s);
    if (st == NULL || st->code == STATUS_UNKNOWN_OUTCOME) {
        d->outcome = st == NULL ? STATEMENT_COMMITTED : STATEMENT_IN_DOUBT;
    }
    return st;
}

static struct status *run_ddl(struct fiber *f, struct session *s, struct parsed *p, int i,
                              struct sink *sink)
{
    TRY(routine_may_write(s, ddl_tag(p, i)));
    TRY(portals_settle(f, s));
    if ((session_in_txn(s) || s->txn != NULL) && ddl_forbids_block(p, i)) {
        return forbidden_in_block(ddl_tag(p, i));
    }
    if (s->told == NULL) { /* The role's limits are read next, and no plan has confirmed the catalog. */
        TRY(current_names_await(f, s));
    }
    struct ddl d = {.run = {.s = s,
                            .step = ddl_step,
                            .rungs = 1U << AGAIN_NEW_TXN,
                            .is_alone = s->state == STATE_ONE && s->inner.depth == 0,
                            .is_schema_change = true},
                    .parsed = p,
                    .i = i,
                    .tag = ""};
    struct status *st = again_run(f, &d.run);
    struct status *warning =
        d.effect.state != NULL ? d.effect.end(f, d.effect.state, d.outcome) : NULL;
    if (warning != NULL) {
        session_notice(s, warning, "WARNING");
    }
    TRY(st);
    return sink->complete(f, sink, d.tag);
}

struct status *execute_ddl_with(struct fiber *f, struct session *s, struct parsed *p, int i,
                                const struct query_source *source, struct sink *sink)
{
    s->source = source;
    struct status *st = run_ddl(f, s, p, i, sink);
    s->source = NULL;
    return st;
}

static struct status *create_as(struct fiber *f, struct session *s, struct parsed *p, int i,
                                const struct portal *bound, struct sink *sink)
{
    const PgQuery__Node *n = parsed_node(p, i);
    struct query_source source = {0};
    if (n->create_table_as_stmt->query->node_case == PG_QUERY__NODE__NODE_EXECUTE_STMT) {
        return execute_prepared(f, s, p, i, sink);
    }
    if (bound != NULL) {
        source = (struct query_source){NULL, bound->nparams, bound->prepared->param_types,
                                       bound->params, prepared_formats(s, bound->prepared)};
    }
    return execute_ddl_with(f, s, p, i, &source, sink);
}

static const char *noop_tag(const PgQuery__Node *n)
{
    switch (n->node_case) {
    case PG_QUERY__NODE__NODE_CHECK_POINT_STMT:
        return "CHECKPOINT";
    case PG_QUERY__NODE__NODE_ALTER_OWNER_STMT:
        return "ALTER TABLE";
    default:
        return "OK";
    }
}

static struct status *run_by_kind(struct fiber *f, struct session *s, struct slice sql,
                                  struct parsed *p, int i, const struct portal *bound,
                                  struct sink *sink)
{
    if (session_is_failed(s) && !execute_ends_block(p, i)) {
        return execute_failed_block();
    }
    TRY(session_is_restricted(s) ? restricted_check_statement(p, i) : NULL);
    TRY(rehearsal_check(s, p, i));
    TRY(declared_statement(s, p, i));
    const PgQuery__Node *n = parsed_node(p, i);
    if (parsed_kind(p, i) == STMT_DDL || parsed_kind(p, i) == STMT_COPY) {
        TRY(named_tables_lock(s, n));
    }
    switch (parsed_kind(p, i)) {
    case STMT_QUERY:
    case STMT_EXPLAIN:
        return run_query(f, s, sql, p, i, sink);
    case STMT_DDL:
        return n->node_case == PG_QUERY__NODE__NODE_CONSTRAINTS_SET_STMT
                   ? constraints_statement(f, s, n, sink)
               : n->node_case == PG_QUERY__NODE__NODE_CREATE_TABLE_AS_STMT
                   ? create_as(f, s, p, i, bound, sink)
                   : run_ddl(f, s, p, i, sink);
    case STMT_TXN:
        return session_txn_statement(f, s, n, sink);
    case STMT_SET:
        return settings_statement(f, s, n, sink);
    case STMT_COPY:
        return copy_statement(f, s, p, i, sink);
    case STMT_DO:
        return session_hooks(s)->run_do(f, s, p, i, sink);
    case STMT_NOTIFY:
        return notify_statement(f, s, n, sink);
    case STMT_NOOP:
        if (!identity_is(s, ROLE_CHECKPOINT, MEMBER_INHERITS)) {
            return status_sql(
                DENIED, "42501",
                "must be superuser or have privileges of pg_checkpoint to do CHECKPOINT");
        }
        return sink->complete(f, sink, noop_tag(n));
    case STMT_PREPARE:
        if (n->node_case == PG_QUERY__NODE__NODE_PREPARE_STMT) {
            return prepare_statement(f, s, p, i, sink);
        }
        if (n->node_case == PG_QUERY__NODE__NODE_DEALLOCATE_STMT) {
            const char *name = n->deallocate_stmt->name;
            if (name == NULL || name[0] == '\0') {
                struct prepared *q, *tmp;
                HASH_ITER(hh, s->prepared, q, tmp)
                {
                    HASH_DEL(s->prepared, q);
                    prepared_unref(q);
                }
                return sink->complete(f, sink, "DEALLOCATE ALL");
            }
            if (session_prepared(s, slice_str(name)) == NULL) {
                return status_sql(NOT_FOUND, "26000", "prepared statement \"%s\" does not exist",
                                  name);
            }
            session_close_prepared(s, slice_str(name));
            return sink->complete(f, sink, "DEALLOCATE");
        }
        return execute_prepared(f, s, p, i, sink);
    case STMT_CURSOR:
        return cursor_statement(f, s, p, i, bound, sink);
    case STMT_UNSUPPORTED:
        if (n != NULL && n->node_case == PG_QUERY__NODE__NODE_STRING) { /* parse_own() */
            return session_hooks(s)->run_archive(f, s, n->string->sval, sink);
        }
        if (n != NULL && n->node_case == PG_QUERY__NODE__NODE_LOAD_STMT) {
            return load_statement(f, s, n->load_stmt->filename, sink);
        }
        break;
    }
    return ddl_refuse(p, i);
}

/* Lets other sessions run, and looks for a cancel or a timeout. The end of a block is not refused,
 * because the client expects to be outside the block afterwards. */
static struct status *between_statements(struct fiber *f, struct session *s, struct parsed *p, int i)
{
    return session_in_block(s) && execute_ends_block(p, i) ? NULL : turn_share(f);
}

struct status *execute_statement(struct fiber *f, struct session *s, struct slice sql,
                                 struct parsed *p, int i, const struct portal *bound,
                                 struct sink *sink)
{
    struct watch w;
    watch_begin(s, &w, sql);
    struct status *st = watch_parsed(s, p, i);
    st = st == NULL ? between_statements(f, s, p, i) : st;
    /* DECLARE opens a cursor and then fills it. EXECUTE, also that of CREATE TABLE AS, evaluates its
     * arguments first. */
    bool has_parts = s->told == NULL && (parsed_kind(p, i) == STMT_CURSOR ||
                                         parsed_kind(p, i) == STMT_PREPARE ||
                                         parsed_kind(p, i) == STMT_DDL);
    if (has_parts) {
        tenant_parts_begin(s);
    }
    st = st != NULL ? st : run_by_kind(f, s, sql, p, i, bound, sink);
    if (has_parts) {
        tenant_parts_end(f, s);
    }
    return watch_end(s, st);
}

/* Runs a text of one statement that has been planned before, or whose shape can be. *out_done
 * false: it is to be read. */
static struct status *run_known(struct fiber *f, struct session *s, struct slice sql,
                                struct sink *sink, bool *out_done)
{
    struct text_plan known;
    struct status *st = text_plan_find(f, s, sql, &known);
    if (known.plan != NULL) {
        st = bound_portals_open(f, s, NULL);
    }
    /* EXPLAIN needs run_explain(). */
    if (known.plan != NULL && (st != NULL || plan_tag(known.plan) == PLAN_EXPLAIN)) {
        plan_unref(known.plan);
        known.plan = NULL;
    }
    *out_done = known.plan != NULL;
    if (known.plan != NULL) {
        struct query_text t = {sql, &known.parsed, 0};
        struct watch w;
        watch_begin(s, &w, sql);
        st = watch_end(s, run_plan(f, s, known.plan, known.params, known.nparams, &t, sink));
    }
    text_plan_deinit(&known);
    return st;
}

/* ---- simple query ---- */

/* Each statement has its own time, also when several come in one string. */
static void start_clock(struct session *s)
{
    uint64_t ms = settings_values(s)->statement_timeout_ms;
    s->statement_deadline = ms > 0 ? loop_clock_ns(s->router->loop) + ms_to_ns(ms) : 0;
    execute_txn_begins(s);
}

void execute_enter(struct fiber *f, struct session *s, struct sink *sink)
{
    FAILPOINT_ASSERT(FP_SESSION_STATEMENT);
    s->text = slice_make(NULL, 0);
    s->identity.hides_values &= s->txn != NULL;
    answer_begin(s);
    s->running = f;
    /* A cancel names its target by this time, so one for earlier work cannot hit this. */
    s->activity.began_us = s->activity.ended_us = session_wall_us(s);
    s->sink = sink;
    if (s->identity.reload_at != 0) {
        identity_reload(s);
    }
    session_tell_now(s);
    fiber_cancel_clear(f);
    s->outer_deadline = fiber_deadline(f);
    start_clock(s);
    if (settings_values(s)->force_interrupt) {
        force_interrupt_begin(s);
    }
}

void execute_shows(struct session *s, const void *sql, size_t len)
{
    struct session_activity *a = &s->activity;
    size_t n = len < sizeof(a->query) ? len : sizeof(a->query) - 1;
    while (n > 0 && n < len && (((const uint8_t *)sql)[n] & 0xC0) == 0x80) { /* whole characters */
        n--;
    }
    memcpy(a->query, n > 0 ? sql : "", n);
    a->query[n] = '\0';
    a->query_id = 0;
    time_restart(fiber_current());
}

void execute_txn_begins(struct session *s)
{
    if (s->running == NULL) {
        return;
    }
    uint64_t others = earlier_time(s->statement_deadline, s->outer_deadline);
    uint64_t at = earlier_time(session_txn_deadline(s), others);
    s->txn_ends_first = at != others;
    fiber_set_deadline(s->running, at);
}

struct status *execute_changed_table(struct status *st)
{
    status_free(st);
    return status_hint(status_new(CONFLICT, "could not serialize access: a table was changed "
                                            "while the statement ran"),
                       "The transaction might succeed if retried.");
}

void session_finish_error(struct session *s, struct status *st)
{
    identity_censor(s, st);
    if (st != NULL && st->schema != NULL) {
        struct catalog *c = session_catalog(s);
        status_name_schema(c, st);
        catalog_unref(c);
    }
}

struct status *execute_leave(struct fiber *f, struct session *s, struct status *st)
{
    blocked_note_error(s, st);
    st = answer_error(s, st);
    answer_end(s);
    s->running = NULL;
    s->sink = NULL;
    fiber_set_deadline(f, s->outer_deadline);
    session_finish_error(s, st);
    if (st != NULL && strcmp(st->sqlstate, "40P01") == 0) {
        usage_of_database(s->router, s->database_id)->deadlocks++;
    }
    if (status_is(st, STATUS_MOVED)) {
        return execute_changed_table(st);
    }
    if (status_is(st, STATUS_TIMEOUT) &&
        strcmp(st->sqlstate, "57014") == 0) { /* lock_timeout is 55P03 */
        status_free(st);
        return s->txn_ends_first
                   ? status_sql(TIMEOUT, "25P04", "canceling statement due to transaction timeout")
                   : status_sql(TIMEOUT, "57014", "canceling statement due to statement timeout");
    }
    if (status_is(st, STATUS_CANCELLED)) {
        status_free(st);
        return status_sql(CANCELLED, "57014", "canceling statement due to user request");
    }
    return st;
}

static struct status *simple(struct fiber *f, struct session *s, struct slice sql,
                             struct sink *sink)
{
    TRY(advisory_check(f, s));
    forward_statement_comes(s);
    session_statement_comes(s, MOVE_ONE);
    TRY(blocked_enter(s, sql));
    TRY(backslash_quote_check(s, sql));
    if (!session_is_failed(s)) {
        bool is_done;
        TRY(forward_query(f, s, sql, sink, &is_done));
        if (is_done) {
            return NULL;
        }
        TRY(run_known(f, s, sql, sink, &is_done));
        if (is_done) {
            return session_end_implicit(f, s);
        }
    }
    struct parsed *p;
    struct status *st = parse_sql_as(f, sql, session_postgres_version(s), &p);
    if (st != NULL) {
        return watch_refused(s, sql, NULL, st);
    }
    int n = parsed_count(p);
    st = n == 0 ? sink->empty(f, sink) : NULL;
    for (int i = 0; i < n && st == NULL; i++) {
        struct slice text = n == 1 ? sql : parsed_text(p, i);
        if (i > 0) {
            answer_begin(s);
            start_clock(s);
            forward_statement_comes(s);
        }
        session_statement_comes(s, n == 1 ? MOVE_ONE : MOVE_QUERY);
        st = n > 1 ? blocked_enter(s, text) : NULL;
        st = st != NULL || execute_ends_block(p, i) ? st : bound_portals_open(f, s, NULL);
        st = st != NULL ? st : execute_statement(f, s, text, p, i, NULL, sink);
    }
    if (st == NULL && n > 1 && s->txn != NULL && !session_in_block(s)) {
        st = blocked_enter(s, sql); /* The commit belongs to all of the statements. */
    }
    if (st == NULL) {
        st = session_end_implicit(f, s);
    }
    parsed_free(p);
    return st;
}

struct status *session_simple(struct fiber *f, struct session *s, struct slice sql,
                              struct sink *sink)
{
    meta_catch_up(s->router->meta);
    execute_enter(f, s, sink);
    s->text = sql;
    execute_shows(s, sql.data, sql.len);
    struct status *st = simple(f, s, sql, sink);
    if (st == NULL) {
        forward_learn_query(s, sql);
    }
    forward_message_ends(s);
    force_interrupt_end(s);
    return execute_leave(f, s, st);
}
