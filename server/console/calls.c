/*
 * The calls of the console's pages. Each is a POST to /api/NAME with a URL-encoded form, and is
 * answered with one JSON object. web/types.d.ts describes the answers.
 */
#include "console_internal.h"

#include "base/release.h"
#include "base/scoped.h"
#include "quorum.h"
#include "router/tokens.h"
#include "sql/types.h"

#include <microhttpd.h>

#include <stdlib.h>

#define FIELDS_MAX 8
#define FIELD_BYTES_MAX ((size_t)1 << 20)
#define NAME_BYTES 255
#define CALL_LIMIT_MS 30000
#define SQL_LIMIT_MS 600000 /* A closed browser is not noticed while its statement runs. */
#define EVENTS_SHOWN 500
#define SLOW_CALLS_MAX 16 /* of logins, and of statements */

struct call {
    struct console *console;
    struct node *node;
    struct console_work *work;
    const char *token;
    struct console_viewer viewer;
    struct arena *arena;
    struct json_writer *w;
    const char *names[FIELDS_MAX], *values[FIELDS_MAX];
    size_t field_count;
};

/* ---- forms ---- */

static struct status *parse_form(struct call *x, struct slice form)
{
    char *text = arena_strndup(x->arena, form.data, form.len), *rest = NULL;
    if (strlen(text) != form.len) {
        return status_new(INVALID, "the form has a zero byte");
    }
    for (char *p = strchr(text, '+'); p != NULL; p = strchr(p, '+')) {
        *p = ' ';
    }
    for (char *name = strtok_r(text, "&", &rest); name != NULL; name = strtok_r(NULL, "&", &rest)) {
        char *value = strchr(name, '=');
        if (value == NULL || x->field_count == FIELDS_MAX) {
            return status_new(INVALID, "the form must have at most %d fields as name=value",
                              FIELDS_MAX);
        }
        *value++ = '\0';
        size_t len = MHD_http_unescape(value);
        if (len != strlen(value)) {
            return status_new(INVALID, "the form has a zero byte");
        }
        if (len > FIELD_BYTES_MAX) {
            return status_hint(status_new(INVALID, "the text is longer than 1 MB"),
                               "Run longer scripts with psql or sherd sql.");
        }
        TRY(type_check_text(slice_make(value, len)));
        x->names[x->field_count] = name;
        x->values[x->field_count++] = value;
    }
    return NULL;
}

static const char *text_field(const struct call *x, const char *name, const char *otherwise)
{
    for (size_t i = 0; i < x->field_count; i++) {
        if (strcmp(x->names[i], name) == 0 && x->values[i][0] != '\0') {
            return x->values[i];
        }
    }
    return otherwise;
}

static uint64_t number_field(const struct call *x, const char *name)
{
    return strtoull(text_field(x, name, "0"), NULL, 10);
}

/* ---- before the login ---- */

/* These calls can take long, and must leave room for the others at the gateway. A login displaces the
 * oldest one, so that the delays after wrong passwords cannot keep an administrator out. */
static struct status *count_as(struct call *x, enum work_kind kind, const char *what)
{
    size_t count = 0;
    for (struct list *it = x->console->work.prev; it != &x->console->work; it = it->prev) {
        struct console_work *work = LIST_ITEM(it, struct console_work, link);
        if (work->kind == kind && ++count == SLOW_CALLS_MAX && kind == WORK_LOGIN) {
            fiber_cancel(work->fiber);
        }
    }
    if (count >= (kind == WORK_LOGIN ? 2 * SLOW_CALLS_MAX : SLOW_CALLS_MAX)) {
        return status_hint(
            status_new(LIMIT, "this node's console is busy with %zu %s", count, what),
            "Try again when one has ended, or use the console of another node.");
    }
    x->work->kind = kind;
    return NULL;
}

static struct status *find_router(struct call *x)
{
    x->viewer.router = console_router(x->node);
    if (x->viewer.router != NULL) {
        return NULL;
    }
    TRY(quorum_check(x->node));
    return status_new(UNAVAILABLE, "this node does not have the role router");
}

/* It tells no more than "sherd status" does before a login. */
static struct status *call_hello(struct fiber *f, struct call *x)
{
    (void)f;
    struct node *n = x->node;
    const struct config *c = n->config;
    struct status *problem = quorum_check(n);
    jw_text(x->w, "cluster", c->cluster_name);
    jw_uint(x->w, "node", console_own_id(n));
    jw_bool(x->w, "is_up", n->is_up);
    jw_bool(x->w, "is_open", strcmp(c->auth, "trust") == 0 && c->rule_count == 0);
    jw_bool(x->w, "offers_sign_in", sign_in_is_offered(c));
    jw_status(x->w, "problem", problem);
    status_free(problem);
    return NULL;
}

static struct status *log_in(struct fiber *f, struct call *x, const char *password)
{
    char token[CONSOLE_TOKEN_CHARS + 1];
    x->viewer.database = text_field(x, "database", "sherd");
    if (strlen(x->viewer.user) > NAME_BYTES || strlen(x->viewer.database) > NAME_BYTES) {
        return console_sign_in_failed(
            &x->viewer, status_new(INVALID, "a name may have at most %d bytes", NAME_BYTES));
    }
    x->viewer.is_cut_off = console_is_cut_off(f, x->node);
    TRY(find_router(x));
    TRY(console_login(f, x->console->logins, &x->viewer, password, token));
    jw_text(x->w, "token", token);
    return NULL;
}

static struct status *call_login(struct fiber *f, struct call *x)
{
    TRY(count_as(x, WORK_LOGIN, "logins"));
    x->viewer.user = text_field(x, "user", "sherd");
    return log_in(f, x, text_field(x, "password", ""));
}

static struct openid_grant grant_of(const struct call *x)
{
    return (struct openid_grant){.redirect_uri = text_field(x, "redirect_uri", ""),
                                 .state = text_field(x, "state", ""),
                                 .challenge = text_field(x, "challenge", ""),
                                 .code = text_field(x, "code", ""),
                                 .verifier = text_field(x, "verifier", "")};
}

static struct status *call_sign_in_address(struct fiber *f, struct call *x)
{
    SCOPED_BUF(url);
    const struct openid_grant grant = grant_of(x);
    TRY(count_as(x, WORK_LOGIN, "logins"));
    TRY(sign_in_address(f, x->viewer.router, &grant, &url));
    jw_slice(x->w, "url", buf_slice(&url));
    return NULL;
}

/* The issuer's token stays here. The browser gets a token of the console, as after a password. */
static struct status *call_sign_in(struct fiber *f, struct call *x)
{
    const struct openid_grant grant = grant_of(x);
    const char *access_token = NULL;
    TRY(count_as(x, WORK_LOGIN, "logins"));
    struct status *st =
        sign_in_redeem(f, x->viewer.router, &grant, x->arena, &x->viewer.user, &access_token);
    if (st != NULL) {
        return console_sign_in_failed(&x->viewer, st);
    }
    x->viewer.has_token = true;
    return log_in(f, x, access_token);
}

/* ---- for every role ---- */

static struct status *call_viewer(struct fiber *f, struct call *x)
{
    (void)f;
    jw_text(x->w, "user", x->viewer.user);
    jw_text(x->w, "database", x->viewer.database);
    jw_bool(x->w, "is_monitor", x->viewer.is_monitor);
    jw_text(x->w, "version", release_version);
    return NULL;
}

/* Cancels this login's runs of the editor: those with that name, or all if it is NULL. */
static void stop_runs(const struct call *x, const char *run)
{
    LIST_FOREACH(it, &x->console->work)
    {
        struct console_work *other = LIST_ITEM(it, struct console_work, link);
        if (other->run != NULL && strcmp(other->token, x->token) == 0 &&
            (run == NULL || strcmp(other->run, run) == 0)) {
            fiber_cancel(other->fiber);
        }
    }
}

static struct status *call_logout(struct fiber *f, struct call *x)
{
    (void)f;
    stop_runs(x, NULL);
    console_logout(x->console->logins, x->token);
    return NULL;
}

static struct status *call_sessions(struct fiber *f, struct call *x)
{
    console_put_sessions(f, &x->viewer, x->arena, x->w);
    return NULL;
}

static struct status *call_signal(struct fiber *f, struct call *x)
{
    const struct console_target target = {.node_id = number_field(x, "node"),
                                          .pid = (uint32_t)number_field(x, "pid"),
                                          .connected_us = (int64_t)number_field(x, "connected_us"),
                                          .query_us = (int64_t)number_field(x, "query_us")};
    return console_signal(f, &x->viewer, &target, number_field(x, "terminate") != 0);
}

static struct status *call_statements(struct fiber *f, struct call *x)
{
    console_put_statements(f, &x->viewer, x->arena, x->w);
    return NULL;
}

static struct status *call_data(struct fiber *f, struct call *x)
{
    struct console_tables tables = cluster_tables(f, x->node, x->viewer.router, x->arena);
    console_put_data(f, &x->viewer, &tables, x->arena, x->w);
    return NULL;
}

static struct status *call_branches(struct fiber *f, struct call *x)
{
    console_put_branches(f, &x->viewer, x->arena, x->w);
    return NULL;
}

static struct status *call_plan(struct fiber *f, struct call *x)
{
    TRY(quorum_check(x->node));
    TRY(count_as(x, WORK_SQL, "statements"));
    return console_plan(f, &x->viewer, number_field(x, "node"), number_field(x, "id"),
                        (uint32_t)number_field(x, "role"), x->w);
}

static struct status *call_sql(struct fiber *f, struct call *x)
{
    TRY(quorum_check(x->node));
    TRY(count_as(x, WORK_SQL, "statements"));
    x->work->token = x->token;
    x->work->run = text_field(x, "run", "");
    fiber_set_deadline(f, loop_clock_ns(x->node->loop) + ms_to_ns(SQL_LIMIT_MS));
    struct status *st =
        console_run(f, &x->viewer, text_field(x, "sql", ""), number_field(x, "single") != 0, x->w);
    x->work->token = x->work->run = NULL;
    return st;
}

static struct status *call_stop(struct fiber *f, struct call *x)
{
    (void)f;
    stop_runs(x, text_field(x, "run", ""));
    return NULL;
}

/* ---- for members of pg_monitor ---- */

static struct status *call_cluster(struct fiber *f, struct call *x)
{
    cluster_put_view(f, x->node, x->viewer.role, number_field(x, "all_shards") != 0, x->arena,
                     x->w);
    return NULL;
}

static struct status *call_history(struct fiber *f, struct call *x)
{
    uint64_t node_id = number_field(x, "node");
    if (node_id != 0) {
        TRY(console_check_node(console_meta(x->node), node_id));
    }
    timelines_put_history(f, x->node, node_id, number_field(x, "span_ms"), x->arena, x->w);
    return NULL;
}

static struct status *call_jobs(struct fiber *f, struct call *x)
{
    return console_put_jobs(f, x->viewer.router, x->arena, x->w);
}

static struct console_answers ask_all(struct fiber *f, struct call *x,
                                      const Sherd__V1__NodeReportRequest *q)
{
    uint64_t *nodes = NULL;
    size_t count = cluster_node_ids(x->node, x->arena, &nodes);
    struct console_answers all =
        console_ask(f, x->node->rpc, nodes, count, RPC_NODE_REPORT, q, x->arena);
    console_put_missing(x->w, &all);
    return all;
}

static struct status *call_events(struct fiber *f, struct call *x)
{
    Sherd__V1__NodeReportRequest q = SHERD__V1__NODE_REPORT_REQUEST__INIT;
    q.events = true;
    struct console_answers all = ask_all(f, x, &q);
    timelines_put_events((const Sherd__V1__NodeReport *const *)all.replies, all.count, EVENTS_SHOWN,
                         x->arena, x->w);
    return NULL;
}

static struct status *call_settings(struct fiber *f, struct call *x)
{
    Sherd__V1__NodeReportRequest q = SHERD__V1__NODE_REPORT_REQUEST__INIT;
    q.settings = true;
    struct console_answers all = ask_all(f, x, &q);
    jw_array(x->w, "nodes");
    for (size_t i = 0; i < all.count; i++) {
        const Sherd__V1__NodeReport *r = all.replies[i];
        if (r == NULL) {
            continue;
        }
        jw_object(x->w, NULL);
        jw_uint(x->w, "id", r->node_id);
        jw_object(x->w, "values");
        for (size_t k = 0; k < r->n_settings; k++) {
            jw_text(x->w, r->settings[k]->key, r->settings[k]->value);
        }
        jw_object_end(x->w);
        jw_object_end(x->w);
    }
    jw_array_end(x->w);
    console_put_stored_settings(x->viewer.router, x->w);
    return NULL;
}

/* ---- dispatch ---- */

enum need { NEEDS_NOTHING, NEEDS_ROUTER, NEEDS_LOGIN, NEEDS_MONITOR };

static const struct route {
    const char *name;
    enum need need; /* each includes those before it */
    struct status *(*answer)(struct fiber *f, struct call *x);
} routes[] = {
    {"hello", NEEDS_NOTHING, call_hello},
    {"login", NEEDS_ROUTER, call_login},
    {"sign_in_address", NEEDS_ROUTER, call_sign_in_address},
    {"sign_in", NEEDS_ROUTER, call_sign_in},
    {"viewer", NEEDS_LOGIN, call_viewer},
    {"logout", NEEDS_LOGIN, call_logout},
    {"sessions", NEEDS_LOGIN, call_sessions},
    {"signal", NEEDS_LOGIN, call_signal},
    {"statements", NEEDS_LOGIN, call_statements},
    {"plan", NEEDS_LOGIN, call_plan},
    {"data", NEEDS_LOGIN, call_data},
    {"branches", NEEDS_LOGIN, call_branches},
    {"sql", NEEDS_LOGIN, call_sql},
    {"stop", NEEDS_LOGIN, call_stop},
    {"cluster", NEEDS_MONITOR, call_cluster},
    {"history", NEEDS_MONITOR, call_history},
    {"jobs", NEEDS_MONITOR, call_jobs},
    {"events", NEEDS_MONITOR, call_events},
    {"settings", NEEDS_MONITOR, call_settings},
};

static struct status *admit(struct call *x, enum need need)
{
    if (need >= NEEDS_ROUTER) {
        TRY(find_router(x));
    }
    if (need >= NEEDS_LOGIN) {
        x->viewer.database = text_field(x, "database", NULL);
        TRY(console_identify(x->console->logins, x->token, x->arena, &x->viewer));
    }
    if (need >= NEEDS_MONITOR && !x->viewer.is_monitor) {
        return status_hint(
            status_new(DENIED, "must be superuser or a member of pg_monitor to see the cluster"),
            "A superuser can allow it with GRANT pg_monitor TO the role.");
    }
    return NULL;
}

struct status *console_call(struct fiber *f, struct console *c, struct console_work *work,
                            const Sherd__V1__ConsoleCall *call, struct buf *out)
{
    const struct route *route = routes, *end = routes + sizeof(routes) / sizeof(routes[0]);
    while (route < end && strcmp(route->name, call->name) != 0) {
        route++;
    }
    if (route == end) {
        return status_new(NOT_FOUND, "the console has no such call");
    }
    SCOPED_ARENA(a);
    struct json_writer w = {.out = out};
    struct call x = {.console = c,
                     .node = c->node,
                     .work = work,
                     .token = call->token,
                     .viewer = {.client = call->client},
                     .arena = a,
                     .w = &w};
    TRY(parse_form(&x, slice_make(call->form.data, call->form.len)));
    TRY(admit(&x, route->need));
    fiber_set_deadline(f, loop_clock_ns(c->node->loop) + ms_to_ns(CALL_LIMIT_MS));
    jw_object(&w, NULL);
    TRY(route->answer(f, &x));
    jw_object_end(&w);
    return NULL;
}
