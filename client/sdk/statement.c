/* The ways to start a call: one statement, a batch, a call that does not block, and preparing. */
#include "internal.h"

#include "base/scoped.h"
#include "client/split.h"

#include <stdio.h>
#include <string.h>

#define PARAMS_MAX 65535

static struct status *refuse_if_lost(const sherd_connection *c)
{
    if (c->is_lost && c->is_in_doubt) {
        return status_hint(
            status_sql(UNKNOWN_OUTCOME, "25P02",
                       "the transaction was lost with its connection, and may have committed"),
            "Roll back to go on, then find out whether it has committed.");
    }
    if (c->is_lost) {
        return status_hint(
            status_sql(CONFLICT, "25P02", "the transaction was lost with its connection"),
            "Roll back, then run the transaction again.");
    }
    return NULL;
}

static struct status *refuse(const sherd_connection *c)
{
    TRY(connection_check_free(c));
    return refuse_if_lost(c);
}

static void await_end(struct call *k)
{
    while (k->stage != CALL_ENDED) {
        call_advance(k);
    }
}

/* Gives the result to the program, at its first statement, or frees it. */
static sherd_error *hand_out(sherd_result *r, sherd_result **out)
{
    int has_result = 0;
    struct status *st = result_begin_statement(r, &has_result);
    if (st == NULL && out != NULL) {
        *out = r;
        return NULL;
    }
    st = st == NULL ? result_skip_all(r) : st;
    result_destroy(r);
    return to_error(st);
}

/* The same for a call that has ended. An error of any of its statements comes instead of a result. */
static sherd_error *hand_out_whole(sherd_result *r, sherd_result **out)
{
    for (size_t i = 0; call_reply(&r->call, i) != NULL; i++) {
        call_notify(&r->call, call_reply(&r->call, i));
    }
    return hand_out(r, r->call.error == NULL ? out : NULL);
}

/* ---- prepared statements ---- */

/* To the server, an empty name means that there is none. */
static const char *name_on_server(const char *name)
{
    return name[0] != '\0' ? name : "libsherd unnamed";
}

static struct prepared *prepared_find(sherd_connection *c, const char *name)
{
    LIST_FOREACH(it, &c->prepared)
    {
        struct prepared *p = LIST_ITEM(it, struct prepared, link);
        if (strcmp(p->request.name, name_on_server(name)) == 0) {
            return p;
        }
    }
    return NULL;
}

static struct status *prepare(sherd_connection *c, struct prepared *p, sherd_result **out)
{
    sherd_result *r = result_create(c);
    r->call.needed = ARENA_NEW(r->call.arena, struct prepared *);
    r->call.needed[r->call.needed_count++] = p;
    r->call.only_prepares = true;
    await_end(&r->call);
    return to_status(hand_out_whole(r, out));
}

sherd_error *sherd_prepare(sherd_connection *c, const char *name, const char *sql, int type_count,
                           const uint32_t *types)
{
    struct status *st = refuse(c);
    size_t count = type_count > 0 ? (size_t)type_count : 0;
    struct prepared *p = prepared_find(c, name);
    if (st != NULL) {
        return to_error(st);
    }
    if (p != NULL) {
        list_unlink(&p->link);
        arena_destroy(p->arena);
    }
    struct arena *a = arena_create(0);
    p = ARENA_NEW(a, struct prepared);
    *p = (struct prepared){.arena = a, .request = SHERD__V1__PREPARE_STATEMENT_REQUEST__INIT};
    p->request.name = arena_strdup(a, name_on_server(name));
    p->request.sql = arena_strdup(a, sql);
    p->request.n_param_types = count;
    p->request.param_types = ARENA_ARRAY(a, uint32_t, count);
    for (size_t i = 0; i < count; i++) {
        p->request.param_types[i] = types[i];
    }
    st = prepare(c, p, NULL);
    if (st == NULL) {
        list_push_back(&c->prepared, &p->link);
    } else {
        arena_destroy(a);
    }
    return to_error(st);
}

sherd_error *sherd_describe(sherd_connection *c, const char *sql, sherd_result **out_result)
{
    struct prepared unnamed = {.request = SHERD__V1__PREPARE_STATEMENT_REQUEST__INIT};
    unnamed.request.sql = (char *)sql;
    struct status *st = refuse(c);
    st = st == NULL ? prepare(c, &unnamed, out_result) : st;
    if (st == NULL && out_result != NULL) {
        const Sherd__V1__PrepareStatementReply *m = (*out_result)->call.answer;
        result_set_columns(*out_result, m->columns, m->n_columns);
    }
    return to_error(st);
}

/* ---- what a statement does to its transaction ---- */

/* Also skips comments. It stops before one that does not end. */
static const char *skip_space(const char *sql)
{
    const char *at = sql;
    for (int depth = 0; *at != '\0'; sql = depth == 0 ? at : sql) {
        if (strncmp(at, "/*", 2) == 0) {
            depth++;
            at += 2;
        } else if (depth > 0 && strncmp(at, "*/", 2) == 0) {
            depth--;
            at += 2;
        } else if (depth > 0 || text_is_space(*at)) {
            at++;
        } else if (strncmp(at, "--", 2) == 0) {
            at += strcspn(at, "\r\n");
        } else {
            break;
        }
    }
    return sql;
}

static bool skip_word(const char **sql, const char *word)
{
    *sql = skip_space(*sql);
    bool is_there = text_starts_with(*sql, word);
    *sql += is_there ? strlen(word) : 0;
    return is_there;
}

static bool is_rollback(const char *sql)
{
    if (sql == NULL || !(skip_word(&sql, "ROLLBACK") || skip_word(&sql, "ABORT"))) {
        return false;
    }
    (void)(skip_word(&sql, "WORK") || skip_word(&sql, "TRANSACTION"));
    while (skip_word(&sql, ";")) {
    }
    return sql[0] == '\0';
}

static bool begins_transaction(const char *sql)
{
    return sql != NULL && (skip_word(&sql, "BEGIN") ||
                           (skip_word(&sql, "START") && skip_word(&sql, "TRANSACTION")));
}

static bool begins_or_ends_transaction(const char *sql)
{
    return begins_transaction(sql) || skip_word(&sql, "COMMIT") || skip_word(&sql, "END") ||
           skip_word(&sql, "ROLLBACK") || skip_word(&sql, "ABORT");
}

static bool ends_transaction(const char *sql)
{
    if (!skip_word(&sql, "ROLLBACK")) {
        return skip_word(&sql, "COMMIT") || skip_word(&sql, "END") || skip_word(&sql, "ABORT");
    }
    (void)(skip_word(&sql, "WORK") || skip_word(&sql, "TRANSACTION"));
    return !skip_word(&sql, "TO");
}

static bool any_ends_transaction(const char *sql)
{
    const char *end = sql + strlen(sql);
    while (!ends_transaction(sql)) {
        struct splitter splitter = {0};
        do {
            size_t length = split_statement(&splitter, sql, (size_t)(end - sql));
            if (length == 0) {
                return false;
            }
            sql += length;
        } while (sql[-1] != ';');
    }
    return true;
}

/* Only sherd_run() commits the work of its body, so that it commits all or nothing. The body may roll
 * back before it returns an error. */
static struct status *check_body(sherd_connection *c, const struct call *k)
{
    if (c->body == BODY_NONE) {
        return NULL;
    }
    if (k->ends_body || (c->transaction == SHERD_IDLE && !c->is_lost)) {
        c->body = BODY_FAILED;
    }
    return c->body == BODY_FAILED && !k->rolls_back ? error_of_failed_body() : NULL;
}

/* ---- requests ---- */

static struct status *check_param_count(int count)
{
    return count >= 0 && count <= PARAMS_MAX
               ? NULL
               : status_sql(INVALID, "54023", "%d parameters: at most %d are possible", count,
                            PARAMS_MAX);
}

static struct status *fill_params(Sherd__V1__BatchStatement *b, const struct sherd_statement *s,
                                  struct arena *a)
{
    TRY(check_param_count(s->param_count));
    b->n_params = (size_t)s->param_count;
    b->params = ARENA_ARRAY(a, Sherd__V1__Value *, b->n_params);
    for (size_t i = 0; i < b->n_params; i++) {
        const struct sherd_param *p = &s->params[i];
        Sherd__V1__Value *v = ARENA_NEW(a, Sherd__V1__Value);
        sherd__v1__value__init(v);
        b->params[i] = v;
        if (p->data == NULL) {
            v->kind_case = SHERD__V1__VALUE__KIND_NULL;
            v->null = 1;
        } else if (p->is_binary) {
            v->kind_case = SHERD__V1__VALUE__KIND_BINARY;
            v->binary = pb_bytes_in(a, slice_make(p->data, p->length));
        } else if (memchr(p->data, '\0', p->length) != NULL) {
            return status_sql(INVALID, "22021", "parameter $%zu contains a zero byte", i + 1);
        } else {
            v->kind_case = SHERD__V1__VALUE__KIND_TEXT;
            v->text = arena_strndup(a, p->data, p->length);
        }
    }
    return NULL;
}

static struct status *add_statement(struct call *k, const struct sherd_statement *s)
{
    Sherd__V1__BatchStatement *b = ARENA_NEW(k->arena, Sherd__V1__BatchStatement);
    sherd__v1__batch_statement__init(b);
    k->request.batch[k->request.n_batch++] = b;
    b->binary_results = s->binary_results != 0;
    if (s->prepared != NULL) {
        struct prepared *p = prepared_find(k->connection, s->prepared);
        if (p == NULL) {
            return status_sql(NOT_FOUND, "26000", "prepared statement \"%s\" does not exist",
                              s->prepared);
        }
        k->needed[k->needed_count++] = p;
        b->prepared = p->request.name;
        k->text = p->request.sql;
    } else {
        k->text = b->sql = arena_strdup(k->arena, s->sql != NULL ? s->sql : "");
        k->has_several |= s->param_count == 0 && text_has_several(k->text);
    }
    /* What follows a rollback commits by itself. */
    if (!k->was_idle) {
        k->may_roll_back |= text_has_word(k->text, "rollback") || text_has_word(k->text, "abort");
        k->may_end_transaction |= (k->has_several && k->may_roll_back) ||
                                  text_has_word(k->text, "commit") || text_has_word(k->text, "end");
    }
    k->ends_body |= k->connection->body != BODY_NONE && any_ends_transaction(k->text);
    k->may_deallocate |= k->is_pipelined && (text_has_word(k->text, "discard") ||
                                             text_has_word(k->text, "deallocate"));
    return fill_params(b, s, k->arena);
}

/* The elements of the array have the size that the program was compiled with. */
static struct status *fill_request(struct call *k, const struct sherd_statement *array,
                                   size_t count)
{
    Sherd__V1__ExecuteRequest *q = &k->request;
    q->batch = ARENA_ARRAY(k->arena, Sherd__V1__BatchStatement *, count);
    k->needed = ARENA_ARRAY(k->arena, struct prepared *, count);
    k->has_several = count > 1;
    for (size_t i = 0; i < count; i++) {
        struct sherd_statement s = SHERD_STATEMENT_INIT;
        size_t size = array->size;
        if (size < offsetof(struct sherd_statement, prepared)) {
            return status_new(INVALID, "a statement was not initialized with SHERD_STATEMENT_INIT");
        }
        memcpy(&s, (const char *)array + i * size, size < sizeof(s) ? size : sizeof(s));
        TRY(add_statement(k, &s));
        q->timeout_ms = i == 0 ? s.timeout_ms : q->timeout_ms;
    }
    if (count == 1) {
        const Sherd__V1__BatchStatement *b = q->batch[--q->n_batch];
        q->sql = b->sql;
        q->prepared = b->prepared;
        q->n_params = b->n_params;
        q->params = b->params;
        q->binary_results = b->binary_results;
    }
    return NULL;
}

static struct status *start(sherd_connection *c, const struct sherd_statement *array, int count,
                            bool is_pipelined, sherd_result **out)
{
    if (count < 0) {
        return status_new(INVALID, "a batch cannot have %d statements", count);
    }
    bool rolls_back = count == 1 && is_rollback(array->sql);
    bool may_follow = is_pipelined && c->call != NULL && c->call->is_pipelined;
    TRY(may_follow ? error_if_forked() : connection_check_free(c));
    TRY(rolls_back ? NULL : refuse_if_lost(c));
    sherd_result *r = result_create(c);
    r->call.is_pipelined = is_pipelined;
    r->call.follows = may_follow && !c->is_synced;
    r->call.rolls_back = rolls_back;
    struct status *st = fill_request(&r->call, array, (size_t)count);
    st = st == NULL ? check_body(c, &r->call) : st;
    if (st != NULL) {
        result_destroy(r);
        return st;
    }
    r->call.begins = count > 0 && begins_transaction(count == 1 ? r->call.text : array->sql);
    r->call.only_controls = !r->call.has_several && begins_or_ends_transaction(r->call.text);
    *out = r;
    return NULL;
}

/* ---- calls that wait ---- */

sherd_error *sherd_execute_statement(sherd_connection *c, const struct sherd_statement *statement,
                                     sherd_result **out_result)
{
    sherd_result *r = NULL;
    struct status *st = start(c, statement, 1, false, &r);
    if (st != NULL) {
        return to_error(st);
    }
    r->call.request.copy = true;
    return hand_out(r, out_result);
}

sherd_error *sherd_execute(sherd_connection *c, const char *sql, int param_count,
                           const char *const *params, sherd_result **out_result)
{
    struct status *st = check_param_count(param_count);
    if (st != NULL) {
        return to_error(st);
    }
    SCOPED_ARENA(a);
    struct sherd_param *p = ARENA_ARRAY(a, struct sherd_param, param_count);
    for (int i = 0; i < param_count; i++) {
        p[i].data = params[i];
        p[i].length = params[i] == NULL ? 0 : strlen(params[i]);
    }
    struct sherd_statement s = SHERD_STATEMENT_INIT;
    s.sql = sql;
    s.param_count = param_count;
    s.params = p;
    return sherd_execute_statement(c, &s, out_result);
}

sherd_error *sherd_execute_batch(sherd_connection *c, const struct sherd_statement *statements,
                                 int count, sherd_result **out_result)
{
    sherd_result *r = NULL;
    struct status *st = start(c, statements, count, false, &r);
    if (st != NULL) {
        return to_error(st);
    }
    await_end(&r->call);
    return hand_out_whole(r, out_result);
}

struct status *run_simple(sherd_connection *c, const char *sql, char *out_tag)
{
    sherd_result *r = NULL;
    int has_row = 0;
    TRY(to_status(sherd_execute(c, sql, 0, NULL, &r)));
    struct status *st = to_status(sherd_next_row(r, &has_row));
    if (out_tag != NULL && r->tag != NULL) {
        (void)snprintf(out_tag, 16, "%s", r->tag);
    }
    st = st == NULL ? result_skip_all(r) : st;
    result_destroy(r);
    return st;
}

/* ---- calls that do not ---- */

sherd_error *sherd_send(sherd_connection *c, const struct sherd_statement *statements, int count)
{
    sherd_result *r = NULL;
    struct status *st = start(c, statements, count, true, &r);
    if (st != NULL) {
        return to_error(st);
    }
    c->is_synced = false;
    if (c->call == &r->call) {
        c->sent = r;
        if (!call_step(c->call) || c->call->stage != CALL_ENDED) {
            return NULL;
        }
    } else {
        list_push_back(&c->waiting, &r->call.link);
        session_take_news(c);
        sql_stream_send_ahead(c);
    }
    grpc_poller_wake(c->poller);
    return NULL;
}

void sherd_sync(sherd_connection *c)
{
    c->is_synced = true;
}

sherd_error *sherd_poll(sherd_connection *c, sherd_result **out_result)
{
    sherd_result *r = c->sent;
    *out_result = NULL;
    if (grpc_sync_is_forked() ||
        (r == NULL && !(list_is_empty(&c->ahead) && list_is_empty(&c->waiting)))) {
        return to_error(connection_check_free(c));
    }
    while (r == NULL || r->call.stage != CALL_ENDED) {
        if ((r == NULL || !call_step(&r->call)) && !session_wait(c, 0)) {
            return NULL;
        }
    }
    c->sent = NULL;
    return hand_out_whole(r, out_result);
}

sherd_error *sherd_receive(sherd_connection *c, sherd_result **out_result)
{
    sherd_result *r = c->sent;
    if (r == NULL || grpc_sync_is_forked()) {
        struct status *st = connection_check_free(c);
        return to_error(st != NULL ? st : status_sql(INVALID, "55000", "no call was sent"));
    }
    await_end(&r->call);
    c->sent = NULL;
    return hand_out_whole(r, out_result);
}
