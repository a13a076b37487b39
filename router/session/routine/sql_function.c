/*
 * See sql_function.h. A call site keeps the parsed body. The plans are in the router's plan cache, under
 * a key that names the routine's version, so all call sites and sessions share them.
 */
#include "sql_function.h"

#include "analyze/routine/sql_body.h"
#include "inner.h"
#include "session/session_internal.h"

#include "base/mem.h"
#include "base/scoped.h"

struct sql_code {
    struct arena *arena;
    const struct routine *routine;
    struct sql_body body;
    type_oid *types;    /* of the inputs */
    struct slice *keys; /* by statement, for the plan cache */
};

/* The position of an error in a statement of the body means nothing in the client's text. */
static struct status *locate(struct status *st, const struct sql_statement *s)
{
    if (st->position > 0 && st->query == NULL && s->variables.base.sources != NULL) {
        st->position = 0;
    } else if (st->position > 0 && st->query == NULL) {
        st->query = mem_strdup((const char *)parsed_sql(s->parsed).data);
    }
    return st;
}

/* ---- preparing a body ---- */

static void code_release(void *code)
{
    arena_destroy(((struct sql_code *)code)->arena);
}

/* It begins with a zero byte, which no statement does. */
static struct slice statement_key(struct arena *a, const struct routine *r, int index)
{
    SCOPED_BUF(key);
    buf_put_u8(&key, 0);
    buf_put_u32(&key, r->desc->id);
    buf_put_u64(&key, r->desc->version);
    buf_put_u32(&key, (uint32_t)index);
    buf_put_u32(&key, r->collation);
    for (int i = 0; r->result.type == TYPE_RECORD && i < r->ncolumns; i++) {
        buf_put_u32(&key, r->columns[i].domain != 0 ? r->columns[i].domain : r->columns[i].type);
        buf_put_u32(&key, (uint32_t)r->columns[i].typmod);
        buf_put(&key, r->columns[i].name, strlen(r->columns[i].name) + 1);
    }
    return arena_copy(a, buf_slice(&key));
}

static struct status *refuse_statement(const struct sql_statement *s)
{
    const PgQuery__Node *n = parsed_node(s->parsed, s->index);
    if (n->node_case == PG_QUERY__NODE__NODE_COPY_STMT) {
        return status_new(UNSUPPORTED, "cannot COPY to/from client in an SQL function");
    }
    if (n->node_case != PG_QUERY__NODE__NODE_TRANSACTION_STMT) {
        return NULL;
    }
    static const char *const tags[] = {
        [PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_BEGIN] = "BEGIN",
        [PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_START] = "START TRANSACTION",
        [PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_COMMIT] = "COMMIT",
        [PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_ROLLBACK] = "ROLLBACK",
        [PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_SAVEPOINT] = "SAVEPOINT",
        [PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_RELEASE] = "RELEASE",
        [PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_ROLLBACK_TO] = "ROLLBACK",
        [PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_PREPARE] = "PREPARE TRANSACTION",
        [PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_COMMIT_PREPARED] = "COMMIT PREPARED",
        [PG_QUERY__TRANSACTION_STMT_KIND__TRANS_STMT_ROLLBACK_PREPARED] = "ROLLBACK PREPARED"};
    return status_new(UNSUPPORTED, "%s is not allowed in an SQL function",
                      tags[n->transaction_stmt->kind]);
}

static struct status *code_fill(struct fiber *f, struct session *s, struct sql_code *code)
{
    const struct routine *r = code->routine;
    struct arena *a = code->arena;
    TRY(sql_body_parse(f, a, r, &code->body));
    code->types = ARENA_ARRAY(a, type_oid, r->ninputs + 1);
    code->keys = ARENA_ARRAY(a, struct slice, code->body.n + 1);
    for (int i = 0; i < r->ninputs; i++) {
        code->types[i] = r->params[r->inputs[i]].type;
    }
    for (int i = 0; i < code->body.n; i++) {
        TRY(refuse_statement(&code->body.v[i]));
        code->keys[i] = statement_key(a, r, i);
    }
    return sql_body_check(&s->io, r, &code->body);
}

static struct status *code_of(struct fiber *f, struct session *s, const struct routine *r,
                              const struct sql_code **out)
{
    if (r->cache->data == NULL) {
        struct arena *a = arena_create(0);
        arena_set_account(a, NULL); /* Sessions share it, as they share the calling plan. */
        struct sql_code *code = ARENA_NEW(a, struct sql_code);
        *code = (struct sql_code){.arena = a, .routine = r};
        struct status *st = code_fill(f, s, code);
        if (st != NULL || r->cache->data != NULL) { /* Another session may have been quicker. */
            arena_destroy(a);
        } else {
            r->cache->data = code;
            r->cache->release = code_release;
        }
        if (st != NULL && st->position > 0) {
            st->query = mem_strdup(r->desc->body);
        }
        TRY(st);
    }
    *out = r->cache->data;
    return NULL;
}

/* ---- running it ---- */

struct result_sink {
    struct sink sink;
    struct routine_call *call; /* NULL: the rows are not the result */
    bool has_row;
};

static struct status *take_rows(struct fiber *f, struct sink *sink, const struct batch *b)
{
    struct result_sink *to = CONTAINER_OF(sink, struct result_sink, sink);
    for (int i = 0; to->call != NULL && i < b->nrows; i++) {
        if (to->has_row && to->call->rows == NULL) {
            break;
        }
        to->has_row = true;
        TRY(routine_return(f, to->call, &b->cols[0][i]));
    }
    return NULL;
}

static struct status *run_statement(struct fiber *f, struct session *s, struct routine_call *call,
                                    const struct sql_code *code, int index)
{
    const struct sql_statement *statement = &code->body.v[index];
    struct result_sink sink = {
        .sink = {.columns = sink_ignore_columns, .rows = take_rows, .complete = sink_ignore_tag},
        .call = statement->variables.base.analyzed != NULL ? call : NULL};
    struct inner_statement q = {.parsed = statement->parsed,
                                .index = statement->index,
                                .cache_key = code->keys[index],
                                .variables = &statement->variables.base,
                                .nparams = call->routine->ninputs,
                                .types = code->types,
                                .values = call->args};
    struct sql_variables constants = statement->variables;
    if (parsed_kind(q.parsed, q.index) != STMT_QUERY) { /* DECLARE and CREATE TABLE AS use them. */
        constants.values = call->args;
        q.variables = &constants.base;
        q.nparams = 0;
    }
    return inner_run(f, s, &q, &sink.sink);
}

struct shown_statement {
    struct inner_context context;
    const char *function;
    int number;
};

static void put_statement(const struct inner_context *context, struct buf *out)
{
    const struct shown_statement *shown = (const struct shown_statement *)context;
    buf_printf(out, "SQL function \"%s\" statement %d", shown->function, shown->number);
}

static struct status *sql_run(struct fiber *f, struct session *s, struct routine_call *call)
{
    const char *name = call->routine->desc->name;
    const struct sql_code *code = NULL;
    struct status *st = code_of(f, s, call->routine, &code);
    if (st != NULL) {
        return status_add_context(st, "SQL function \"%s\" during startup", name);
    }
    for (int i = 0; i < code->body.n; i++) {
        struct shown_statement shown = {{s->inner.context, put_statement}, name, i + 1};
        s->inner.context = &shown.context;
        st = run_statement(f, s, call, code, i);
        s->inner.context = shown.context.outer;
        if (st == NULL) {
            continue;
        }
        bool is_of_text =
            st->context == NULL && (st->position > 0 || strcmp(st->sqlstate, "42P13") == 0);
        st = locate(st, &code->body.v[i]);
        return is_of_text ? status_add_context(st, "SQL function \"%s\" during startup", name)
                          : status_add_context(st, "SQL function \"%s\" statement %d", name, i + 1);
    }
    return NULL;
}

/* ---- CREATE FUNCTION ---- */

static struct status *check_statements(struct fiber *f, const struct plan_env *env, struct arena *a,
                                       const struct routine *r)
{
    struct sql_body body;
    type_oid types[ROUTINE_ARGS_MAX + 1];
    TRY(sql_body_parse(f, a, r, &body));
    for (int i = 0; i < r->ninputs; i++) {
        types[i] = r->params[r->inputs[i]].type;
    }
    struct status *no_result = sql_body_check(env->io, r, &body);
    struct status *st = NULL;
    for (int i = 0; i < body.n && st == NULL; i++) {
        struct sql_statement *s = &body.v[i];
        struct plan_env own = *env;
        struct plan *plan = NULL;
        if (parsed_kind(s->parsed, s->index) != STMT_QUERY) {
            continue;
        }
        if (no_result != NULL) {
            s->variables.base.analyzed = NULL;
        }
        own.variables = &s->variables.base;
        own.is_definition = true;
        st = plan_statement(f, &own, s->parsed, s->index, types, r->ninputs, &plan);
        if (st == NULL && plan_procedure(plan) != NULL && plan_procedure(plan)->noutputs > 0) {
            st =
                status_new(UNSUPPORTED, "calling procedures with output arguments is not supported "
                                        "in SQL functions");
        }
        if (st != NULL && s->variables.base.sources != NULL) {
            st->position = 0;
        }
        plan_unref(plan);
    }
    if (st != NULL) {
        status_free(no_result);
    }
    return st != NULL ? st : no_result;
}

static struct status *check_body(struct fiber *f, const struct plan_env *env,
                                 const Sherd__V1__RoutineDesc *d)
{
    SCOPED_ARENA(a);
    if (routine_is_polymorphic(
            d)) { /* Only the syntax can be checked before the types are known. */
        struct parsed *parsed = NULL;
        TRY(parse_sql(f, slice_str(d->body), &parsed));
        parsed_free(parsed);
        return NULL;
    }
    struct routine *r = NULL;
    TRY(routine_bind(env, a, d, NULL, &r));
    return check_statements(f, env, a, r);
}

static struct status *sql_validate(struct fiber *f, struct session *s, const struct plan_env *env,
                                   const Sherd__V1__RoutineDesc *d)
{
    (void)s;
    struct status *st = check_body(f, env, d);
    return st == NULL || st->position > 0 ? st
                                          : status_add_context(st, "SQL function \"%s\"", d->name);
}

const struct routine_language sql_language = {.validate = sql_validate, .run = sql_run};
