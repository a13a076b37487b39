/* See session_world.h. */
#include "session_world.h"

#include "router_hooks.h"
#include "router_shared.h"
#include "world.h"

#include "archive/jobs.h"
#include "base/mem.h"
#include "ddl/table/constraints.h"
#include "jobs/registry.h"
#include "pg_catalog/system_internal.h"
#include "schema/catalog_lease.h"
#include "schema/outside_effect.h"
#include "schema/schema_txn.h"
#include "schema/partition_gaps.h"
#include "schema/schema_waits.h"
#include "schema/table_users.h"
#include "session/session_internal.h"
#include "stats/usage.h"
#include "stats/tenant_usage.h"
#include "txn/runs.h"
#include "simulated/sim.h"

#include <stdio.h>
#include <stdlib.h>

struct fault {
    char call[16], sqlstate[6];
    int after;
};

struct mark {
    uint64_t id;
    size_t at;
};

struct session_world {
    struct sim *sim;
    struct router router;
    struct config config;
    struct fake_catalog *catalog;
    struct fake_store *store;
    struct session *session, *other;
    struct sink sink;
    struct buf out, calls;
    struct fault faults[8];
    int nfaults;
    /* of the transaction under way */
    enum txn_isolation isolation;
    uint64_t start, savepoints;
    struct mark marks[16];
    int nmarks;
    bool is_beside; /* the other session runs */
    const char *step;
    bool is_done;
};

static struct session_world *world; /* one at a time */

static void note(const char *call)
{
    if (!world->is_beside) {
        buf_printf(&world->calls, "%s%s", world->calls.len > 0 ? " " : "", call);
    }
}

static struct status *fault(const char *call)
{
    for (int i = 0; i < world->nfaults && !world->is_beside; i++) {
        struct fault *x = &world->faults[i];
        if (x->after == 0 || strcmp(x->call, call) != 0 || --x->after > 0) {
            continue;
        }
        return strcmp(x->sqlstate, "MOVED") == 0
                   ? status_new(MOVED, "a table of the statement has been changed")
               : x->sqlstate[0] == '4' ? status_sql(CONFLICT, x->sqlstate, "could not serialize")
                                       : status_sql(UNAVAILABLE, x->sqlstate, "a shard is away");
    }
    return NULL;
}

/* ---- the transaction layer, beside fake_txn.c ---- */

struct txn *txn_begin(struct router *r, const struct txn_options *o)
{
    (void)r;
    note("begin");
    if (!world->is_beside) {
        world->isolation = o->isolation;
        world->start = o->snapshot != 0 ? o->snapshot : 100;
        world->nmarks = 0;
        world->savepoints = 0;
        fake_statement_begin(world->store);
    }
    return fake_txn(world->store);
}

struct status *txn_commit(struct fiber *f, struct txn *t)
{
    note("commit");
    struct status *st = fault("commit");
    if (st != NULL) {
        txn_rollback(f, t);
    } else if (!world->is_beside) {
        fake_statement_end(world->store, false);
    }
    return st;
}

void txn_rollback(struct fiber *f, struct txn *t)
{
    (void)f;
    (void)t;
    note("rollback");
    if (!world->is_beside) {
        fake_statement_end(world->store, true);
    }
}

/* The real one would read the fake transaction as its own struct. */
bool txn_has_writes(const struct txn *t)
{
    (void)t;
    return false;
}

/* Of sessions that a defect has ended: none here. */
bool txn_commit_is_sent(const struct txn *t)
{
    (void)t;
    return false;
}

void txn_id(const struct txn *t, uint64_t *out_incarnation, uint64_t *out_counter)
{
    (void)t;
    *out_incarnation = *out_counter = 0;
}

struct status *txn_outcome(struct fiber *f, struct router *r, uint64_t incarnation,
                           uint64_t counter, const char **out)
{
    (void)f, (void)r, (void)incarnation, (void)counter;
    *out = NULL;
    return NULL;
}

struct txn_runs *txn_runs_create(struct router *r)
{
    (void)r;
    return NULL;
}

void txn_runs_destroy(struct txn_runs *runs)
{
    (void)runs;
}

void txn_runs_keep(struct txn_runs *runs)
{
    (void)runs;
}

struct status *txn_runs_check(struct fiber *f, struct txn_runs *runs, struct txn *t,
                              bool *out_has_moved)
{
    (void)f, (void)runs, (void)t;
    *out_has_moved = false;
    return NULL;
}

void txn_runs_settle(struct txn_runs *runs, const struct txn *t)
{
    (void)runs, (void)t;
}

bool txn_rollback_lost(struct fiber *f, struct txn *t)
{
    txn_rollback(f, t);
    return false;
}

enum txn_isolation txn_isolation(const struct txn *t)
{
    (void)t;
    return world->isolation;
}

uint64_t txn_as_of(const struct txn *t)
{
    (void)t;
    return 0;
}

uint64_t txn_start(const struct txn *t)
{
    (void)t;
    return world->start;
}

void txn_cannot_rerun(struct txn *t)
{
    (void)t;
}

uint64_t txn_use_snapshot(struct txn *t, uint64_t snapshot)
{
    (void)t;
    uint64_t was = world->start;
    world->start = snapshot;
    return was;
}

struct status *txn_statement_begin(struct fiber *f, struct txn *t)
{
    (void)f;
    (void)t;
    if (!world->is_beside) {
        fake_mark_statement(world->store);
    }
    return NULL;
}

struct status *txn_read_timestamp(struct fiber *f, struct txn *t, uint64_t *out)
{
    (void)f;
    *out = txn_start(t);
    return NULL;
}

struct status *txn_refresh(struct fiber *f, struct txn *t)
{
    note("refresh");
    TRY(fault("refresh"));
    return txn_undo_statement(f, t);
}

uint64_t txn_savepoint(struct txn *t)
{
    (void)t;
    world->marks[world->nmarks++] = (struct mark){++world->savepoints, fake_mark(world->store)};
    return world->savepoints;
}

void txn_release(struct txn *t, uint64_t savepoint)
{
    (void)t;
    while (world->nmarks > 0 && world->marks[world->nmarks - 1].id >= savepoint) {
        world->nmarks--;
    }
}

struct status *txn_rollback_to(struct fiber *f, struct txn *t, uint64_t savepoint)
{
    (void)f;
    (void)t;
    note("undo");
    TRY(fault("undo"));
    while (world->marks[world->nmarks - 1].id != savepoint) {
        world->nmarks--;
    }
    fake_undo_to(world->store, world->marks[world->nmarks - 1].at);
    return NULL;
}

/* ---- catalog, schema changes ---- */

struct catalog *catalog_current(struct catalog_cache *cc)
{
    return catalog_ref(fake_catalog_shown((struct fake_catalog *)cc));
}

struct status *meta_refresh(struct fiber *f, struct meta_client *m)
{
    (void)f;
    (void)m;
    return NULL;
}

uint64_t meta_revision(const struct meta_client *m)
{
    (void)m;
    return 1;
}

const struct config *router_config(struct router *r)
{
    return r->config;
}

struct schema_txn *schema_begin(struct router *r, struct txn *t, uint64_t lock_timeout_ms)
{
    (void)r;
    (void)lock_timeout_ms;
    return (struct schema_txn *)t;
}

struct catalog *schema_catalog(struct schema_txn *s)
{
    (void)s;
    return catalog_ref(fake_catalog_shown(world->catalog));
}

struct status *schema_commit(struct fiber *f, struct schema_txn *s)
{
    return txn_commit(f, (struct txn *)s);
}

void schema_abort(struct schema_txn *s)
{
    (void)s;
}

int schema_mark(const struct schema_txn *s)
{
    (void)s;
    return 0;
}

void schema_return_to(struct fiber *f, struct schema_txn *s, int mark)
{
    (void)f;
    (void)s;
    (void)mark;
}

void schema_set_patience(struct schema_txn *s, uint64_t lock_timeout_ms)
{
    (void)s;
    (void)lock_timeout_ms;
}

void schema_set_outside_effect(struct schema_txn *s, struct outside_effect *effect)
{
    (void)s;
    (void)effect;
}

void schema_announce(struct schema_txn *s)
{
    (void)s;
}

bool schema_hides_indexes(const struct schema_txn *s)
{
    (void)s;
    return false;
}

void meta_listen(struct meta_client *c, struct meta_listener *l)
{
    (void)c;
    (void)l;
}

void meta_scan(struct meta_client *c, struct slice prefix,
               bool (*fn)(void *ctx, struct slice key, struct slice value, uint64_t mod_revision),
               void *ctx)
{
    (void)c;
    (void)prefix;
    (void)fn;
    (void)ctx;
}

void meta_catch_up(struct meta_client *c)
{
    (void)c;
}

struct status *catalog_lease_renew(struct fiber *f, struct router *r)
{
    return meta_refresh(f, r->meta);
}

struct status *catalog_lease_for_names(struct fiber *f, struct router *r, enum without_lease how)
{
    (void)f;
    (void)r;
    (void)how;
    return NULL;
}

uint64_t catalog_newest_index(const struct catalog *c)
{
    (void)c;
    return 0;
}

void schema_wait_begin(struct schema_wait *w, struct router *r, struct txn *t,
                       uint64_t lock_timeout_ms)
{
    (void)r;
    (void)t;
    (void)lock_timeout_ms;
    *w = (struct schema_wait){0};
}

void schema_wait_end(struct schema_wait *w)
{
    (void)w;
}

struct status *schema_wait_pause(struct fiber *f, struct schema_wait *w, uint64_t ms)
{
    (void)w;
    fake_alter(world->catalog, "t"); /* what is waited for */
    return fiber_sleep(f, ms_to_ns(ms));
}

uint64_t move_of_deadlock(const struct schema_txn *s)
{
    (void)s;
    return 0;
}

struct status *move_await_between_tries(struct fiber *f, struct early_locks *early, uint64_t job_id,
                                        uint64_t timeout_ms)
{
    (void)f;
    (void)early;
    (void)job_id;
    (void)timeout_ms;
    return NULL;
}

bool lock_queue_is_empty(struct router *r)
{
    (void)r;
    return true;
}

bool lock_queue_excludes_readers(struct router *r, uint32_t table_id)
{
    (void)r;
    (void)table_id;
    return false;
}

void partition_gaps_note_violation(struct txn *t)
{
    (void)t;
}

void table_users_queue(struct schema_wait *w, const struct plan_dep *deps, int ndeps)
{
    (void)w;
    (void)deps;
    (void)ndeps;
}

void table_users_blockers(struct router *r, const struct txn *t, const struct schema_wait *w,
                          const struct catalog *c, const struct plan_dep *deps, int ndeps,
                          struct lock_blockers *out)
{
    (void)r;
    (void)w;
    (void)t;
    (void)c;
    (void)deps;
    (void)ndeps;
    out->njobs = 0;
}

void table_users_note(struct txn *t, const struct schema_txn *own, const struct catalog *c,
                      const struct plan_dep *deps, int ndeps)
{
    (void)t;
    (void)own;
    (void)c;
    (void)deps;
    (void)ndeps;
}

struct status *table_users_check(struct txn *t, const struct schema_txn *own,
                                 const struct catalog *c, const struct plan_dep *deps, int ndeps)
{
    (void)t;
    (void)own;
    (void)c;
    (void)deps;
    (void)ndeps;
    return NULL;
}

struct status *ddl_execute(struct fiber *f, struct exec *x, const struct parsed *p, int i,
                           const char **out_tag)
{
    struct slice text = parsed_text(p, i);
    char *sql = mem_strndup(text.data, text.len);
    struct parsed *alone = NULL;
    bool is_known = false;
    *out_tag = "DDL";
    session_notice(x->env.session, status_sql(INVALID, "42P07", "already there"), "NOTICE");
    struct status *st = fault("ddl");
    st = st != NULL ? st : parse_sql(f, slice_str(sql), &alone);
    st = st != NULL ? st
                    : fake_ddl(f, &x->env, world->catalog, world->store, parsed_node(alone, 0), sql,
                               &is_known);
    parsed_free(alone);
    mem_free(sql);
    return st;
}

const char *ddl_tag(const struct parsed *p, int i)
{
    (void)p;
    (void)i;
    return "DDL";
}

bool ddl_forbids_block(const struct parsed *p, int i)
{
    (void)p;
    (void)i;
    return false;
}

bool ddl_is_read_only(const struct parsed *p, int i)
{
    (void)p;
    (void)i;
    return false;
}

struct status *ddl_refuse(const struct parsed *p, int i)
{
    (void)p;
    (void)i;
    return status_new(UNSUPPORTED, "this statement is not supported");
}

void session_output(struct session *s, type_oid type, const struct datum *d, struct buf *out)
{
    type_output(session_io(s), type, d, out);
}

/* ---- the client ---- */

static void say(const char *before, const char *text, const char *after)
{
    buf_printf(&world->out, "%s%s%s%s", world->out.len > 0 ? " " : "", before, text, after);
}

static struct status *on_rows(struct fiber *f, struct sink *s, const struct batch *b)
{
    (void)f;
    (void)s;
    for (int r = 0; r < b->nrows; r++) {
        struct buf row = {0};
        for (int c = 0; c < b->ncols; c++) {
            buf_put_slice(&row, slice_str(c > 0 ? "," : ""));
            if (!b->cols[c][r].is_null) {
                type_output(NULL, b->types[c], &b->cols[c][r], &row);
            }
        }
        buf_put_u8(&row, 0);
        say("(", (const char *)row.data, ")");
        buf_deinit(&row);
    }
    return NULL;
}

static struct status *on_complete(struct fiber *f, struct sink *s, const char *tag)
{
    (void)f;
    (void)s;
    say("", tag, "");
    return NULL;
}

static struct status *on_empty(struct fiber *f, struct sink *s)
{
    return on_complete(f, s, "empty");
}

static void on_notice(struct sink *s, const struct status *st, const char *severity)
{
    (void)s;
    (void)severity;
    say("W ", st->sqlstate, "");
}

static struct status *on_copy_in(struct fiber *f, struct sink *s, const struct copy_spec *spec)
{
    (void)f;
    (void)s;
    (void)spec;
    say("", "copy", "");
    return NULL;
}

static struct status *on_copy_out(struct fiber *f, struct sink *s, const struct copy_spec *spec)
{
    return on_copy_in(f, s, spec);
}

static struct status *on_copy_write(struct fiber *f, struct sink *s, struct slice data)
{
    (void)f;
    (void)s;
    char line[64];
    snprintf(line, sizeof(line), "%.*s", (int)data.len - 1, (const char *)data.data);
    say("<", line, ">");
    return NULL;
}

static struct status *on_copy_end(struct fiber *f, struct sink *s)
{
    (void)f;
    (void)s;
    return NULL;
}

/* Three rows, then the end. */
static struct status *on_copy_read(struct fiber *f, struct sink *s, struct slice *out)
{
    static const char rows[] = "101\t1\n102\t1\n103\t1\n";
    static bool is_sent;
    (void)f;
    (void)s;
    is_sent = !is_sent;
    *out = is_sent ? slice_str(rows) : slice_make(NULL, 0);
    return NULL;
}

/* ---- steps ---- */

static struct status *bind_run(struct fiber *f, struct session *s, const char *portal, char *text,
                               int64_t rows)
{
    char *rest = text, *sql = strsep(&rest, "|"), *value;
    TRY(session_prepare(f, s, slice_str(""), slice_str(sql), NULL, 0, true));
    struct prepared *p = session_prepared(s, slice_str(""));
    const type_oid *types;
    int wanted = prepared_params(p, &types), n = 0;
    struct arena *a = session_bind_arena(s);
    struct datum *params = ARENA_ARRAY(a, struct datum, wanted + 1);
    while ((value = strsep(&rest, "|")) != NULL && n < wanted) {
        value += strspn(value, " ");
        TRY(type_input(a, NULL, types[n], -1, arena_copy(a, slice_str(value)), &params[n]));
        n++;
    }
    TRY(session_bind(f, s, slice_str(portal), p, params, n, NULL, 0));
    bool is_suspended;
    struct status *st = session_execute(f, s, session_portal(s, slice_str(portal)), rows,
                                        &world->sink, &is_suspended);
    if (st == NULL && is_suspended) {
        say("", "suspended", "");
    }
    return st;
}

static struct status *run_step(struct fiber *f, struct session *s, char *step)
{
    char name[2] = {0};
    int rows;
    if (strcmp(step, "sync") == 0) {
        return session_sync(f, s);
    }
    if (strncmp(step, ">> ", 3) == 0) {
        return bind_run(f, s, "", step + 3, 0);
    }
    if (strncmp(step, "> ", 2) == 0) {
        session_expect_sync(s);
        TRY(bind_run(f, s, "", step + 2, 0));
        return session_sync(f, s);
    }
    if (sscanf(step, ">%1[a-z] %d", name, &rows) == 2) {
        return bind_run(f, s, name, strchr(step + 3, ' ') + 1, rows);
    }
    if (sscanf(step, "%1[a-z] %d", name, &rows) == 2 && step[1] == ' ') {
        bool is_suspended;
        struct portal *p = session_portal(s, slice_str(name));
        if (p == NULL) {
            return status_sql(NOT_FOUND, "34000", "no portal");
        }
        struct status *st = session_execute(f, s, p, rows, &world->sink, &is_suspended);
        if (st == NULL && is_suspended) {
            say("", "suspended", "");
        }
        return st;
    }
    return session_simple(f, s, slice_str(step), &world->sink);
}

static void step_fiber(struct fiber *f, void *arg)
{
    struct session_world *w = arg;
    if (w->step == NULL) { /* a new connection */
        struct session_options o = {.user = slice_str("sherd"), .database = slice_str("sherd")};
        session_close(f, w->session);
        w->session = NULL;
        status_consume(session_open(f, &w->router, &o, &w->session));
        if (w->other == NULL) {
            status_consume(session_open(f, &w->router, &o, &w->other));
        }
        w->is_done = true;
        return;
    }
    char *step = mem_strdup(w->step);
    struct session *s = w->is_beside ? w->other : w->session;
    struct status *st = run_step(f, s, step);
    if (st != NULL) {
        say("E ", st->sqlstate, "");
        status_free(st);
        session_failed(f, s);
        if (step[0] == '>') {
            status_consume(session_sync(f, s));
        }
    }
    char status[2] = {session_txn_status(s), 0};
    say("[", status, "]");
    mem_free(step);
    w->is_done = true;
}

static void close_fiber(struct fiber *f, void *arg)
{
    struct session_world *w = arg;
    session_close(f, w->session);
    session_close(f, w->other);
    w->is_done = true;
}

static bool is_done(void *ctx)
{
    return ((struct session_world *)ctx)->is_done;
}

static void run(struct session_world *w, void (*fn)(struct fiber *f, void *arg))
{
    w->is_done = false;
    fiber_spawn(w->router.loop, FIBER_STACK_LARGE, fn, w);
    while (!w->is_done) {
        sim_run(w->sim, sim_now_ns(w->sim) + 1000000000u, is_done, w);
    }
}

struct session_world *session_world_create(void)
{
    struct session_world *w = MEM_NEW(struct session_world);
    world = w;
    w->sim = sim_create(1);
    w->catalog = fake_catalog_create();
    w->store = fake_store_create();
    w->config = (struct config){.sql_connections_max = 10, .statement_mb = 16};
    struct router *r = &w->router;
    r->loop = sim_loop_create(w->sim, "test");
    r->shared = router_shared_create();
    r->config = &w->config;
    r->catalog = (struct catalog_cache *)w->catalog;
    r->plans = plan_cache_create();
    r->usage = usage_create(0);
    r->archiver = MEM_NEW(struct archiver);
    list_head_init(&r->sessions);
    list_head_init(&r->early_locks);
    list_head_init(&r->txns);
    list_head_init(&r->steps);
    router_set_hooks(r);
    r->advisory = MEM_NEW(struct router_advisory);
    r->notify = MEM_NEW(struct router_notify);
    r->admission = admission_create(r->loop, NULL);
    struct metric **metrics[] = {&r->m_retries, &r->m_statements, &r->m_errors, &r->m_replays,
                                 &r->m_replays_failed};
    for (size_t i = 0; i < sizeof(metrics) / sizeof(metrics[0]); i++) {
        *metrics[i] = metric_counter("test_sessions_total", NULL, "not looked at");
    }
    w->sink = (struct sink){.columns = sink_ignore_columns,
                            .rows = on_rows,
                            .complete = on_complete,
                            .empty = on_empty,
                            .notice = on_notice,
                            .parameter = sink_ignore_parameter,
                            .copy_in = on_copy_in,
                            .copy_read = on_copy_read,
                            .copy_out = on_copy_out,
                            .copy_write = on_copy_write,
                            .copy_end = on_copy_end};
    fake_fault = fault;
    session_world_connect(w);
    return w;
}

void session_world_destroy(struct session_world *w)
{
    run(w, close_fiber);
    fake_fault = NULL;
    admission_destroy(w->router.admission);
    usage_destroy(w->router.usage);
    tenant_usage_destroy(&w->router);
    registry_destroy(&w->router);
    router_shared_unref(w->router.shared);
    mem_free(w->router.archiver);
    mem_free(w->router.advisory);
    mem_free(w->router.notify);
    plan_cache_destroy(w->router.plans);
    fake_store_destroy(w->store);
    fake_catalog_destroy(w->catalog);
    sim_destroy(w->sim);
    buf_deinit(&w->out);
    buf_deinit(&w->calls);
    mem_free(w);
    world = NULL;
}

void session_world_connect(struct session_world *w)
{
    w->step = NULL;
    w->nfaults = 0;
    run(w, step_fiber);
    buf_clear(&w->calls);
}

const char *session_world_step(struct session_world *w, const char *step)
{
    buf_clear(&w->out);
    if (step[0] == '!') {
        struct fault *x = &w->faults[w->nfaults++];
        x->after = 1;
        sscanf(step, "! %15s %5s %d", x->call, x->sqlstate, &x->after);
        return "-";
    }
    w->is_beside = step[0] == '*';
    w->step = w->is_beside ? step + 2 : step;
    fake_write_beside(w->store, w->is_beside);
    run(w, step_fiber);
    fake_write_beside(w->store, false);
    if (w->is_beside) {
        w->is_beside = false;
        return w->out.len > 2 && memcmp(w->out.data, "E ", 2) != 0 ? "-" : "the other failed";
    }
    buf_put_u8(&w->out, 0);
    return (const char *)w->out.data;
}

const char *session_world_calls(struct session_world *w)
{
    static char calls[512];
    snprintf(calls, sizeof(calls), "%.*s", (int)w->calls.len,
             w->calls.len > 0 ? (const char *)w->calls.data : "");
    buf_clear(&w->calls);
    return calls;
}

/* ---- advisory locks and notifications: there are none ---- */

void txn_valid_until(struct txn *t, const uint64_t *until_ns)
{
    (void)t;
    (void)until_ns;
}

void advisory_try(struct session *s)
{
    (void)s;
}

void advisory_tried(struct fiber *f, struct session *s)
{
    (void)f;
    (void)s;
}

void advisory_restore_txn(struct session *s, int undo_count)
{
    (void)s;
    (void)undo_count;
}

void advisory_restore_session(struct session *s)
{
    (void)s;
}

bool advisory_has_all(const struct session *s)
{
    (void)s;
    return true;
}

void advisory_undo_to(struct fiber *f, struct session *s, int undo_count)
{
    (void)f;
    (void)s;
    (void)undo_count;
}

void advisory_unlock_all(struct fiber *f, struct session *s)
{
    (void)f;
    (void)s;
}

void advisory_close(struct fiber *f, struct session *s)
{
    (void)f;
    (void)s;
}

struct status *advisory_check(struct fiber *f, struct session *s)
{
    (void)f;
    return session_ended(s);
}

void notify_undo_to(struct session *s, struct notify_marks to)
{
    (void)s;
    (void)to;
}

struct status *notify_before_commit(struct fiber *f, struct session *s)
{
    (void)f;
    (void)s;
    return NULL;
}

struct status *notify_write(struct fiber *f, struct session *s)
{
    (void)f;
    (void)s;
    return NULL;
}

void notify_txn_end(struct fiber *f, struct session *s, bool committed)
{
    (void)f;
    (void)s;
    (void)committed;
}

void notify_unlisten_all(struct session *s)
{
    (void)s;
}

void notify_close(struct session *s)
{
    (void)s;
}

struct status *notify_statement(struct fiber *f, struct session *s, const void *node,
                                struct sink *sink)
{
    (void)f;
    (void)s;
    (void)node;
    (void)sink;
    return status_new(UNSUPPORTED, "nobody to tell");
}
