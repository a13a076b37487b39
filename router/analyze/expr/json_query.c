/*
 * JSON_EXISTS, JSON_QUERY and JSON_VALUE. See sql_json.h.
 *
 * The values of ON EMPTY and ON ERROR are arguments of the call if both are constants. Any other is
 * computed only when it is needed, by a CASE over the outcome of an attempt.
 */
#include "sql_json.h"

#include "record.h"
#include "regex_call.h"
#include "sql/sql_json.h"

#define BEHAVIOR(name) PG_QUERY__JSON_BEHAVIOR_TYPE__JSON_BEHAVIOR_##name
#define OP(name) PG_QUERY__JSON_EXPR_OP__JSON_##name##_OP

enum { FUNC_ID_INT4EQ = 65 };

/* ---- PASSING ---- */

/* The run-time takes texts, numbers, booleans, dates, times and jsonb. */
static struct status *passed_value(struct analyzer *z, struct expr **io)
{
    type_oid type = (*io)->type;
    if (type_is_string(type) || type == TYPE_JSON) {
        return coerce(z, *io, type == TYPE_JSON ? TYPE_JSONB : TYPE_TEXT, -1, CAST_EXPLICIT, io);
    }
    bool is_taken = type == TYPE_BOOL || type == TYPE_JSONB || type_find(type)->category == 'D' ||
                    (type_find(type)->category == 'N' && type_output_reads(type) == 0);
    return is_taken ? NULL : make_call(z, "to_jsonb", 1, io, (*io)->location, io);
}

struct status *json_passing(struct analyzer *z, struct scope *sc, PgQuery__Node *const *list,
                            size_t n, struct json_query *q)
{
    struct target_list all = {0};
    for (size_t i = 0; i < n; i++) {
        const PgQuery__JsonArgument *arg = list[i]->json_argument;
        struct expr *value = NULL;
        TRY(json_input(z, sc, arg->val, 0, &value));
        TRY(passed_value(z, &value));
        TRY(target_add(z, &all, value, arena_strdup(z->a, arg->name)));
        q->passes_time |= type_find(value->type)->category == 'D';
    }
    q->variables = n > 0 ? fold(z, record_make(z, all.n, all.exprs, all.names, -1))
                         : expr_null(z->a, TYPE_RECORD, -1);
    return NULL;
}

/* ---- the call ---- */

static bool path_needs_session(const struct json_query *q)
{
    return q->path->kind != EXPR_CONST || q->passes_time ||
           (!q->path->value.is_null && jsonpath_has_datetime(&q->path->value));
}

static int64_t options_of(const struct json_query *q)
{
    int64_t options = ((int64_t)q->returning.typmod + 1) << JSON_TYPMOD_SHIFT;
    options |= q->op == OP(EXISTS) ? JSON_AS_EXISTS : q->op == OP(VALUE) ? JSON_AS_VALUE : 0;
    options |= q->wrapper == PG_QUERY__JSON_WRAPPER__JSW_UNCONDITIONAL ? JSON_WRAP_ALWAYS : 0;
    options |= q->wrapper == PG_QUERY__JSON_WRAPPER__JSW_CONDITIONAL ? JSON_WRAP_SEVERAL : 0;
    options |= q->quotes == PG_QUERY__JSON_QUOTES__JS_QUOTES_OMIT ? JSON_OMIT_QUOTES : 0;
    char category = type_find(q->returning.type)->category;
    if ((category == 'D' || category == 'T') && q->returning.domain == 0 &&
        !path_needs_session(q)) {
        options |= JSON_READS_TIME;
    }
    if (q->on_empty != NULL && q->on_empty->btype == BEHAVIOR(ERROR)) {
        options |= JSON_ERROR_ON_EMPTY;
    }
    if (q->on_error != NULL && q->on_error->btype == BEHAVIOR(ERROR)) {
        options |= JSON_ERROR_ON_ERROR;
    }
    return options;
}

/* The function that reads as little of the session as the query needs. */
static uint32_t function_for(const struct json_query *q)
{
    type_oid type = q->returning.type;
    int reads = type_input_reads(type);
    if (q->returning.domain != 0 || type_is_record(type) || type_is_record(type_element(type)) ||
        (reads & ~IO_STYLE) != 0) {
        return FUNC_ID_JSON_QUERY_SESSION;
    }
    return reads != 0 || path_needs_session(q) ? FUNC_ID_JSON_QUERY_ZONED : FUNC_ID_JSON_QUERY;
}

/* Its values for ON EMPTY and ON ERROR are NULL so far. */
static struct expr *query_call(struct analyzer *z, const struct json_query *q, int more_options)
{
    const struct json_returning *r = &q->returning;
    struct datum label =
        q->column != NULL ? datum_bytes(arena_copy(z->a, slice_str(q->column))) : DATUM_NULL;
    struct expr *args[JSON_ARG_COUNT] = {
        [JSON_ARG_DOCUMENT] = q->document,
        [JSON_ARG_PATH] = q->path,
        [JSON_ARG_VARIABLES] = q->variables,
        [JSON_ARG_OPTIONS] = json_options(z, options_of(q) | more_options),
        [JSON_ARG_LABEL] = expr_const(z->a, TYPE_TEXT, label),
        [JSON_ARG_DOMAIN] = expr_const(z->a, TYPE_OID, datum_int(r->domain)),
        [JSON_ARG_ON_EMPTY] = expr_null(z->a, r->type, r->typmod),
        [JSON_ARG_ON_ERROR] = expr_null(z->a, r->type, r->typmod)};
    struct expr *call = json_call(z, function_for(q), r->type, JSON_ARG_COUNT, args);
    call->typmod = r->typmod;
    call->location = q->location;
    return call;
}

/* ---- ON EMPTY and ON ERROR ---- */

const char *json_behavior_name(PgQuery__JsonBehaviorType type)
{
    static const char *const names[] = {[BEHAVIOR(NULL)] = "NULL",
                                        [BEHAVIOR(ERROR)] = "ERROR",
                                        [BEHAVIOR(EMPTY)] = "EMPTY",
                                        [BEHAVIOR(TRUE)] = "TRUE",
                                        [BEHAVIOR(FALSE)] = "FALSE",
                                        [BEHAVIOR(UNKNOWN)] = "UNKNOWN",
                                        [BEHAVIOR(EMPTY_ARRAY)] = "EMPTY ARRAY",
                                        [BEHAVIOR(EMPTY_OBJECT)] = "EMPTY OBJECT",
                                        [BEHAVIOR(DEFAULT)] = "DEFAULT"};
    return names[type];
}

static bool is_allowed(PgQuery__JsonExprOp op, PgQuery__JsonBehaviorType type)
{
    switch ((int)type) {
    case BEHAVIOR(ERROR):
        return true;
    case BEHAVIOR(NULL):
    case BEHAVIOR(DEFAULT):
        return op != OP(EXISTS);
    case BEHAVIOR(TRUE):
    case BEHAVIOR(FALSE):
    case BEHAVIOR(UNKNOWN):
        return op == OP(EXISTS);
    default:
        return op == OP(QUERY);
    }
}

static struct status *check_behavior(struct analyzer *z, const struct json_query *q,
                                     const PgQuery__JsonBehavior *b, const char *clause)
{
    static const struct {
        const char *allowed, *function, *columns;
    } words[] = {
        [OP(EXISTS)] = {"ERROR, TRUE, FALSE, or UNKNOWN", "JSON_EXISTS()", "EXISTS columns"},
        [OP(QUERY)] = {"ERROR, NULL, EMPTY ARRAY, EMPTY OBJECT, or DEFAULT expression",
                       "JSON_QUERY()", "formatted columns"},
        [OP(VALUE)] = {"ERROR, NULL, or DEFAULT expression", "JSON_VALUE()", "scalar columns"}};
    if (b == NULL || is_allowed(q->op, b->btype)) {
        return NULL;
    }
    const char *where =
        q->column != NULL ? arena_printf(z->a, " for column \"%s\"", q->column) : "";
    return at(z,
              status_detail(status_sql(INVALID, "42601", "invalid %s behavior%s", clause, where),
                            "Only %s is allowed in %s for %s.", words[q->op].allowed, clause,
                            q->column != NULL ? words[q->op].columns : words[q->op].function),
              b->location);
}

static bool is_default_form(const PgQuery__Node *n)
{
    switch ((int)n->node_case) {
    case PG_QUERY__NODE__NODE_A_CONST:
    case PG_QUERY__NODE__NODE_PARAM_REF:
    case PG_QUERY__NODE__NODE_FUNC_CALL:
    case PG_QUERY__NODE__NODE_A_EXPR:
        return true;
    case PG_QUERY__NODE__NODE_TYPE_CAST:
        return is_default_form(n->type_cast->arg);
    case PG_QUERY__NODE__NODE_COLLATE_CLAUSE:
        return is_default_form(n->collate_clause->arg);
    default:
        return false;
    }
}

static struct status *default_expr(struct analyzer *z, struct scope *sc, const PgQuery__Node *n,
                                   struct expr **out)
{
    const char *flaw = NULL;
    TRY(analyze_expr(z, sc, n, out));
    if (status_consume(srf_refuse(z, sc, *out, "set"))) {
        flaw = "DEFAULT expression must not return a set";
    } else if (!is_default_form(n) || (*out)->kind == EXPR_COLUMN) {
        flaw = "can only specify a constant, non-aggregate function, or operator expression for "
               "DEFAULT";
    } else if (expr_has_kind(*out, EXPR_COLUMN)) {
        flaw = "DEFAULT expression must not contain column references";
    }
    z->q->wants_values |= expr_has_kind(*out, EXPR_PARAM);
    return flaw != NULL ? at(z, status_sql(INVALID, "42804", "%s", flaw), node_location(n)) : NULL;
}

static struct status *literal(struct analyzer *z, type_oid type, const char *text,
                              struct expr **out)
{
    *out = expr_null(z->a, type, -1);
    return type_input(z->a, NULL, type, -1, slice_str(text), &(*out)->value);
}

bool json_default_is_json(type_oid type, type_oid returning)
{
    return type != returning &&
           (type == TYPE_JSONB || (type == TYPE_BOOL && returning != TYPE_INT4));
}

/* Converts a jsonb, a boolean or NULL as if the path had found it. */
static struct status *convert_as_json(struct analyzer *z, const struct json_query *q,
                                      const char *label, struct expr **io)
{
    struct json_query own = {.op = OP(QUERY),
                             .column = label,
                             .document = *io,
                             .variables = expr_null(z->a, TYPE_RECORD, -1),
                             .returning = q->returning,
                             .quotes = q->op == OP(VALUE) ? PG_QUERY__JSON_QUOTES__JS_QUOTES_OMIT
                                                          : q->quotes,
                             .location = -1};
    if ((*io)->kind == EXPR_CONST && (*io)->value.is_null) {
        own.document = expr_null(z->a, TYPE_JSONB, -1);
    } else if ((*io)->type == TYPE_BOOL) {
        TRY(coerce(z, *io, TYPE_TEXT, -1, CAST_EXPLICIT, &own.document));
        TRY(coerce(z, own.document, TYPE_JSONB, -1, CAST_EXPLICIT, &own.document));
    }
    TRY(literal(z, TYPE_JSONPATH, "$", &own.path));
    *io = fold(z, query_call(z, &own, JSON_OF_BEHAVIOR));
    return NULL;
}

static struct status *cast_default(struct analyzer *z, const struct json_returning *r,
                                   struct expr **io)
{
    enum cast_context cc = type_is_string(r->type) ? CAST_ASSIGNMENT : CAST_EXPLICIT;
    if (!cast_exists((*io)->type, r->type, cc)) {
        struct status *st =
            status_sql(INVALID, "42846", "cannot cast behavior expression of type %s to %s",
                       type_text(z, (*io)->type, -1), type_text(z, r->type, -1));
        return at(z,
                  status_hint(st, "You will need to explicitly cast the expression to type %s.",
                              type_text(z, r->type, -1)),
                  (*io)->location);
    }
    return coerce(z, *io, r->type, r->typmod, cc, io);
}

/* What the clause gives, as a value of the result's type. */
static struct status *behavior_value(struct analyzer *z, struct scope *sc,
                                     const struct json_query *q, const PgQuery__JsonBehavior *b,
                                     const char *clause, struct expr **out)
{
    const struct json_returning *r = &q->returning;
    PgQuery__JsonBehaviorType type = b != NULL             ? b->btype
                                     : q->op == OP(EXISTS) ? BEHAVIOR(FALSE)
                                                           : BEHAVIOR(NULL);
    *out = expr_null(z->a, r->type, r->typmod);
    if (type == BEHAVIOR(ERROR)) {
        return NULL;
    }
    if (type == BEHAVIOR(DEFAULT)) {
        TRY(default_expr(z, sc, b->expr, out));
    } else if (type == BEHAVIOR(TRUE) || type == BEHAVIOR(FALSE)) {
        *out = expr_const(z->a, TYPE_BOOL, datum_bool(type == BEHAVIOR(TRUE)));
    } else if (type != BEHAVIOR(NULL) && type != BEHAVIOR(UNKNOWN)) {
        TRY(literal(z, TYPE_JSONB, type == BEHAVIOR(EMPTY_OBJECT) ? "{}" : "[]", out));
    }
    bool is_null = (*out)->kind == EXPR_CONST && (*out)->value.is_null;
    if (is_null && r->domain == 0) {
        *out = expr_null(z->a, r->type, r->typmod);
        return NULL;
    }
    const char *label = arena_printf(z->a, "%s expression (%s)", clause, json_behavior_name(type));
    if (is_null || json_default_is_json((*out)->type, r->type)) {
        return convert_as_json(z, q, label, out);
    }
    TRY(cast_default(z, r, out));
    if (r->domain == 0) {
        return NULL;
    }
    struct expr *value = *out;
    TRY(domain_coerce(z, value, r->domain, out));
    if (value->kind == EXPR_CONST && *out != value) { /* it fails, and the error names the clause */
        TRY(make_call(z, "to_jsonb", 1, &value, -1, out));
        return convert_as_json(z, q, label, out);
    }
    return NULL;
}

static struct expr *with_lazy_values(struct analyzer *z, const struct expr *call,
                                     struct expr *on_empty, struct expr *on_error)
{
    bool is_immutable = call->func->id == FUNC_ID_JSON_QUERY;
    struct expr *attempt =
        json_call(z, is_immutable ? FUNC_ID_JSON_ATTEMPT : FUNC_ID_JSON_ATTEMPT_SESSION,
                  TYPE_RECORD, call->nargs, call->args);
    regex_call_prepare(z, attempt);
    struct expr *made = ARENA_NEW(z->a, struct expr);
    *made = (struct expr){
        .kind = EXPR_VALUE, .type = TYPE_RECORD, .typmod = -1, .negate = true, .location = -1};
    struct expr *branches[] = {NULL, on_empty, NULL, on_error,
                               row_field(z, made, 1, call->type, call->typmod)};
    for (size_t i = 0; i < 2; i++) {
        struct datum outcome = datum_int(i == 0 ? JSON_EMPTY : JSON_FAILED);
        struct expr *sides[] = {row_field(z, made, 0, TYPE_INT4, -1),
                                expr_const(z->a, TYPE_INT4, outcome)};
        branches[2 * i] = json_call(z, FUNC_ID_INT4EQ, TYPE_BOOL, 2, sides);
    }
    struct expr *choice = expr_bool(z->a, EXPR_CASE, 5, branches);
    choice->has_else = true;
    struct expr *once = expr_bool(z->a, EXPR_ONCE, 2, (struct expr *[]){attempt, choice});
    once->type = choice->type = call->type;
    once->typmod = choice->typmod = call->typmod;
    once->location = call->location;
    return once;
}

/* ---- the whole ---- */

static struct status *check_clauses(struct analyzer *z, const struct json_query *q)
{
    type_oid type = q->returning.type;
    if (q->op == OP(VALUE) && json_has_format(q->format)) {
        return at(z,
                  status_sql(INVALID, "42601",
                             "cannot specify FORMAT JSON in RETURNING clause of JSON_VALUE()"),
                  q->format->location);
    }
    if (json_has_format(q->format) && !type_is_json(type) && !type_is_string(type) &&
        type != TYPE_BYTEA) {
        return at(z, status_new(UNSUPPORTED, "cannot use JSON format with non-string output types"),
                  q->format->location);
    }
    if (q->quotes == PG_QUERY__JSON_QUOTES__JS_QUOTES_OMIT &&
        q->wrapper > PG_QUERY__JSON_WRAPPER__JSW_NONE) {
        return at(z,
                  status_sql(INVALID, "42601",
                             "SQL/JSON QUOTES behavior must not be specified when WITH WRAPPER is "
                             "used"),
                  q->location);
    }
    TRY(check_behavior(z, q, q->on_empty, "ON EMPTY"));
    return check_behavior(z, q, q->on_error, "ON ERROR");
}

struct status *json_query_expr(struct analyzer *z, struct scope *sc, const struct json_query *q,
                               struct expr **out)
{
    TRY(check_clauses(z, q));
    struct expr *call = query_call(z, q, 0);
    struct expr *on_empty = call->args[JSON_ARG_ON_EMPTY];
    struct expr *on_error = NULL;
    if (q->op != OP(EXISTS)) {
        TRY(behavior_value(z, sc, q, q->on_empty, "ON EMPTY", &on_empty));
    }
    TRY(behavior_value(z, sc, q, q->on_error, "ON ERROR", &on_error));
    if (on_empty->kind == EXPR_CONST && on_error->kind == EXPR_CONST) {
        call->args[JSON_ARG_ON_EMPTY] = on_empty;
        call->args[JSON_ARG_ON_ERROR] = on_error;
        regex_call_prepare(z, call);
        *out = fold(z, call);
    } else {
        *out = with_lazy_values(z, call, on_empty, on_error);
    }
    *out = json_of_domain(z, *out, q->returning.domain);
    return NULL;
}

struct status *json_query_function(struct analyzer *z, struct scope *sc,
                                   const PgQuery__JsonFuncExpr *f, struct expr **out)
{
    static const type_oid results[] = {
        [OP(EXISTS)] = TYPE_BOOL, [OP(QUERY)] = TYPE_JSONB, [OP(VALUE)] = TYPE_TEXT};
    struct json_query q = {.op = f->op,
                           .returning = {.type = results[f->op], .typmod = -1},
                           .format = f->output != NULL ? f->output->returning->format : NULL,
                           .wrapper = f->wrapper,
                           .quotes = f->quotes,
                           .on_empty = f->on_empty,
                           .on_error = f->on_error,
                           .location = f->location};
    TRY(json_input(z, sc, f->context_item, TYPE_JSONB, &q.document));
    TRY(analyze_expr(z, sc, f->pathspec, &q.path));
    if (!cast_exists(q.path->type, TYPE_JSONPATH, CAST_EXPLICIT)) {
        return at(z,
                  status_sql(INVALID, "42804",
                             "JSON path expression must be of type jsonpath, not of type %s",
                             type_text(z, q.path->type, -1)),
                  q.path->location);
    }
    TRY(coerce(z, q.path, TYPE_JSONPATH, -1, CAST_EXPLICIT, &q.path));
    z->q->wants_values |= q.path->kind == EXPR_PARAM; /* an index has the path as a constant */
    TRY(json_passing(z, sc, f->passing, f->n_passing, &q));
    if (f->output != NULL) {
        TRY(json_returning_of(z, f->output->type_name, q.format, &q.returning));
    }
    return json_query_expr(z, sc, &q, out);
}
