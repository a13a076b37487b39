/*
 * JSON_EXISTS, JSON_QUERY, JSON_VALUE and the rows of JSON_TABLE. See sql/sql_json.h.
 *
 * A query runs its path, makes one result of the items, and converts that to the wanted type. An
 * error of the data in any of these steps is subject to ON ERROR. Others, such as a missing variable,
 * a limit or a cancel, are always raised.
 */
#include "sql/sql_json.h"

#include "base/scoped.h"
#include "base/zone.h"
#include "json.h"
#include "path.h"
#include "sql/array.h"
#include "sql/composite.h"
#include "sql/text/regex_rules.h"
#include "types/value.h"

struct query {
    struct eval_ctx *ctx;
    struct arena *scratch; /* has the path and its items */
    int64_t options;
    const char *label; /* or NULL */
    struct type_field result;
};

static bool has(const struct query *q, enum json_option option)
{
    return (q->options & option) != 0;
}

static bool is_class(const struct status *st, const char *class)
{
    return st != NULL && strncmp(st->sqlstate, class, 2) == 0;
}

/* ---- PASSING ---- */

static struct status *passed_item(const struct eval_ctx *ctx, struct arena *a, type_oid type,
                                  const struct datum *d, struct path_item *out)
{
    struct datum converted = *d;
    if (d->is_null) {
        *out = (struct path_item){.v = jsonb_constant(JSON_NULL)};
        return NULL;
    }
    TRY(arena_reserve(a, d->len));
    if (type_find(type)->category == 'D') {
        *out = path_datetime(a, type, d->i, 0);
        return NULL;
    }
    switch (type) {
    case TYPE_TEXT:
        *out = path_scalar(a, JSON_STRING, d->len > 0 ? datum_slice(d) : slice_str(""));
        return NULL;
    case TYPE_JSONB:
        *out = (struct path_item){.v = datum_slice(d)};
        return NULL;
    default: { /* a number or a boolean */
        struct eval_ctx own = {.arena = a, .io = ctx->io};
        TRY(json_from_value(&own, type, d, &converted));
        *out = (struct path_item){.v = datum_slice(&converted)};
        return NULL;
    }
    }
}

static struct status *passed_variables(const struct eval_ctx *ctx, struct arena *a,
                                       const struct datum *record, struct path_variables *out)
{
    struct composite fields = {0};
    *out = (struct path_variables){.object = jsonb_constant(JSON_OBJECT)};
    if (record->is_null) {
        return NULL;
    }
    TRY(composite_open(a, ctx->io, TYPE_RECORD, record, &fields));
    struct path_item *values = ARENA_ARRAY(a, struct path_item, fields.n + 1);
    for (int i = 0; i < fields.n; i++) {
        TRY(passed_item(ctx, a, fields.types[i], &fields.v[i], &values[i]));
    }
    out->count = fields.n;
    out->names = fields.names;
    out->values = values;
    return NULL;
}

/* ---- from items to one result ---- */

static const char *subject(const struct query *q)
{
    if (q->label != NULL) {
        return arena_printf(q->scratch, "for column \"%s\"", q->label);
    }
    return has(q, JSON_AS_VALUE) ? "in JSON_VALUE" : "in JSON_QUERY";
}

static struct status *check_single(const struct query *q, const struct path_items *found)
{
    if (has(q, JSON_AS_VALUE) && (found->n > 1 || !jsonb_is_scalar(found->v->v))) {
        return status_sql(INVALID, found->n > 1 ? "22034" : "2203F",
                          "JSON path expression %s must return single scalar item", subject(q));
    }
    if (found->n > 1 && !has(q, JSON_WRAP_ALWAYS | JSON_WRAP_SEVERAL)) {
        return status_hint(
            status_sql(
                INVALID, "22034",
                "JSON path expression %s must return single item when no wrapper is requested",
                subject(q)),
            "Use the WITH WRAPPER clause to wrap SQL/JSON items into an array.");
    }
    return NULL;
}

static struct status *no_item(const struct query *q)
{
    if (q->label != NULL) {
        return status_sql(INVALID, "22035",
                          "no SQL/JSON item found for specified path of column \"%s\"", q->label);
    }
    return status_sql(INVALID, "22035", "no SQL/JSON item found for specified path");
}

/* ---- conversions ---- */

/* Reads a date, a time or an interval under settings that differ in all that could matter. */
static struct status *from_unambiguous(const struct query *q, struct slice text, struct datum *out)
{
    const struct type_field *r = &q->result;
    struct zone east;
    zone_fixed(3600, &east);
    const struct type_io others[] = {
        {.date_order = DATE_ORDER_DMY, .interval_style = INTERVAL_STYLE_SQL, .zone = &east},
        {.date_order = DATE_ORDER_YMD}};
    struct status *st = type_input(q->ctx->arena, NULL, r->type, r->typmod, text, out);
    bool is_same = !status_is(st, STATUS_UNSUPPORTED); /* 'now' and its kin */
    for (size_t i = 0; i < sizeof(others) / sizeof(*others); i++) {
        struct datum d = {0};
        bool fails =
            status_consume(type_input(q->scratch, &others[i], r->type, r->typmod, text, &d));
        is_same &= fails == (st != NULL) && (fails || type_compare(r->type, out, &d) == 0);
    }
    if (is_same) {
        return st;
    }
    status_free(st);
    return status_hint(
        status_new(UNSUPPORTED,
                   "an index or a generated column cannot read \"%.*s\", whose meaning depends on "
                   "the session",
                   (int)utf8_prefix(text, 200), (const char *)text.data),
        "Write it in ISO 8601, with an offset if the type has a time zone.");
}

static struct status *from_text(const struct query *q, struct slice text, struct datum *out)
{
    if (has(q, JSON_READS_TIME) && q->ctx->call->func->volatility == FUNC_IMMUTABLE) {
        return from_unambiguous(q, text, out);
    }
    /* An array's elements are longer as datums than as text. */
    TRY(arena_reserve(q->ctx->arena, text.len * (type_element(q->result.type) != 0 ? 32 : 2)));
    struct slice kept = arena_copy(q->ctx->arena, text);
    return type_input(q->ctx->arena, q->ctx->io, q->result.type, q->result.typmod, kept, out);
}

/* By JSON_QUERY's rules: a scalar type reads the JSON text, and an array or a row takes it apart. */
static struct status *from_jsonb(const struct query *q, struct slice v, struct datum *out)
{
    type_oid type = q->result.type;
    if (has(q, JSON_OMIT_QUOTES) && jsonb_kind(v) == JSON_STRING) {
        return from_text(q, jsonb_string(v), out);
    }
    if (type == TYPE_JSONB) {
        return func_bytes(q->ctx, v, out);
    }
    if (!has(q, JSON_OMIT_QUOTES) && (type_element(type) != 0 || type_is_record(type))) {
        struct datum kept = {0};
        TRY(func_bytes(q->ctx, v, &kept));
        return json_to_container(q->ctx, &q->result, json_of(TYPE_JSONB, &kept), out);
    }
    SCOPED_BUF(text);
    jsonb_format(v, &text);
    return from_text(q, buf_slice(&text), out);
}

/* By JSON_VALUE's rules: the type reads the text of the SQL value that the item stands for. */
static struct status *from_scalar(const struct query *q, const struct path_item *x,
                                  struct datum *out)
{
    SCOPED_BUF(text);
    enum json_kind kind = jsonb_kind(x->v);
    if (kind == JSON_NULL) {
        *out = DATUM_NULL;
        return NULL;
    }
    if (q->result.type == TYPE_JSONB) {
        return func_bytes(q->ctx, x->v, out);
    }
    if (q->result.type == TYPE_JSON || kind == JSON_NUMBER) {
        jsonb_format(x->v, &text);
    } else if (x->time_type != 0) {
        struct datum time = datum_int(x->time);
        type_output(q->ctx->io, x->time_type, &time, &text);
    } else if (kind == JSON_STRING) {
        return from_text(q, jsonb_string(x->v), out);
    } else {
        buf_put_u8(&text, kind == JSON_TRUE ? 't' : 'f');
    }
    return from_text(q, buf_slice(&text), out);
}

static struct status *convert(const struct query *q, const struct path_items *found,
                              struct datum *out)
{
    if (has(q, JSON_AS_EXISTS)) {
        if (q->result.type == TYPE_BOOL || q->result.type == TYPE_INT4) {
            *out = datum_bool(found->n > 0);
            return NULL;
        }
        return from_jsonb(q, jsonb_constant(found->n > 0 ? JSON_TRUE : JSON_FALSE), out);
    }
    TRY(check_single(q, found));
    if (has(q, JSON_AS_VALUE)) {
        return from_scalar(q, found->v, out);
    }
    if (found->n == 1 && !has(q, JSON_WRAP_ALWAYS)) {
        return from_jsonb(q, found->v->v, out);
    }
    struct jsonb_builder b = {.arena = q->scratch};
    struct datum wrapped = {0};
    for (size_t i = 0; i < found->n; i++) {
        jsonb_add(&b, found->v[i].v);
    }
    jsonb_close(&b, 0, JSON_ARRAY);
    TRY(jsonb_finish(&b, &wrapped));
    return from_jsonb(q, datum_slice(&wrapped), out);
}

static struct status *check_domain(const struct query *q, const struct datum *value)
{
    const struct type_io *io = q->ctx->io;
    if (q->result.domain == 0) {
        return NULL;
    }
    if (io == NULL || io->names == NULL || io->names->judge == NULL) {
        return status_new(UNSUPPORTED, "SQL/JSON cannot return a domain in this place");
    }
    return io->names->judge(io->names_ctx, &q->result, value);
}

/* ---- ON EMPTY and ON ERROR ---- */

/* Takes st, an error of the data. */
static struct status *on_error(const struct query *q, struct status *st, enum json_outcome *out)
{
    if (has(q, JSON_OF_BEHAVIOR)) {
        struct status *own =
            status_detail(status_sql(INVALID, "42804", "could not coerce %s to the RETURNING type",
                                     q->label != NULL ? q->label : "the value"),
                          "%s", st->message);
        status_free(st);
        return own;
    }
    if (has(q, JSON_ERROR_ON_ERROR)) {
        return st;
    }
    status_free(st);
    *out = JSON_FAILED;
    return NULL;
}

static struct status *evaluate(const struct query *q, const struct datum *args,
                               enum json_outcome *out_outcome, struct datum *out)
{
    struct status *st = NULL;
    if (!args[JSON_ARG_DOCUMENT].is_null && !args[JSON_ARG_PATH].is_null) {
        struct path_variables variables = {0};
        struct path_items found = {.wants_one = has(q, JSON_AS_EXISTS)};
        TRY(passed_variables(q->ctx, q->scratch, &args[JSON_ARG_VARIABLES], &variables));
        st = path_find(q->ctx, q->scratch, datum_slice(&args[JSON_ARG_DOCUMENT]),
                       datum_slice(&args[JSON_ARG_PATH]), &variables, &found);
        if (st != NULL) {
            return path_is_data_error(st) ? on_error(q, st, out_outcome) : st;
        }
        if (found.n == 0 && !has(q, JSON_AS_EXISTS)) {
            *out_outcome = JSON_EMPTY;
            return has(q, JSON_ERROR_ON_EMPTY) ? no_item(q) : NULL;
        }
        st = convert(q, &found, out);
    } else if (q->label != NULL && !has(q, JSON_OF_BEHAVIOR)) {
        return NULL; /* a column of a nested path that has no item in this row */
    }
    if (st == NULL) {
        st = check_domain(q, out);
    }
    bool is_of_data = is_class(st, "22") || is_class(st, "23") ||
                      (is_class(st, "42") && !status_is(st, STATUS_DENIED));
    return is_of_data ? on_error(q, st, out_outcome) : st;
}

static struct status *run_query(struct eval_ctx *ctx, const struct datum *args,
                                enum json_outcome *out_outcome, struct datum *out)
{
    SCOPED_ARENA(scratch);
    const struct datum *label = &args[JSON_ARG_LABEL];
    int64_t options = args[JSON_ARG_OPTIONS].i;
    struct query q = {.ctx = ctx,
                      .scratch = scratch,
                      .options = options,
                      .label = label->is_null ? NULL : arena_strndup(scratch, label->p, label->len),
                      .result = {.type = func_call_arg_type(ctx, JSON_ARG_ON_ERROR),
                                 .typmod = (int32_t)(options >> JSON_TYPMOD_SHIFT & INT32_MAX) - 1,
                                 .domain = (type_oid)args[JSON_ARG_DOMAIN].i}};
    *out_outcome = JSON_FOUND;
    *out = DATUM_NULL;
    return evaluate(&q, args, out_outcome, out);
}

FUNC(fn_sql_json_query)
{
    enum json_outcome outcome = JSON_FOUND;
    TRY(run_query(ctx, args, &outcome, out));
    if (outcome != JSON_FOUND) {
        *out = args[outcome == JSON_EMPTY ? JSON_ARG_ON_EMPTY : JSON_ARG_ON_ERROR];
    }
    return NULL;
}

FUNC(fn_sql_json_attempt)
{
    enum json_outcome outcome = JSON_FOUND;
    type_oid types[] = {TYPE_INT4, func_call_arg_type(ctx, JSON_ARG_ON_ERROR)};
    struct datum value = DATUM_NULL;
    TRY(run_query(ctx, args, &outcome, &value));
    struct datum fields[] = {datum_int(outcome), outcome == JSON_FOUND ? value : DATUM_NULL};
    return composite_build(ctx->arena, &(struct composite){.n = 2, .types = types, .v = fields},
                           out);
}

/* ---- JSON_TABLE ---- */

struct rows {
    struct datum *v;
    int n, cap;
};

static struct status *add_row(struct arena *a, struct rows *rows, const struct composite *row)
{
    if (rows->n == ARRAY_ELEMENTS_MAX) {
        return array_too_large();
    }
    TRY(ARENA_ROOM(a, rows));
    TRY(composite_build(a, row, &rows->v[rows->n++]));
    return rows->n % TURN_LOOK_EACH == 0 ? turn_share_here() : NULL;
}

static struct composite row_of_nulls(struct arena *a, int npaths)
{
    struct composite row = {.n = 2 * npaths,
                            .types = ARENA_ARRAY(a, type_oid, 2 * npaths + 1),
                            .v = ARENA_ARRAY(a, struct datum, 2 * npaths + 1)};
    for (int i = 0; i < row.n; i++) {
        row.types[i] = i % 2 == 0 ? TYPE_JSONB : TYPE_INT4;
        row.v[i] = DATUM_NULL;
    }
    return row;
}

FUNC(fn_sql_json_table)
{
    SCOPED_ARENA(scratch);
    struct path_variables variables = {0};
    struct rows rows = {0};
    int npaths = 0;
    const struct datum *paths = args[1].is_null ? NULL : array_elements(scratch, &args[1], &npaths);
    struct composite row = row_of_nulls(scratch, npaths);
    TRY(passed_variables(ctx, scratch, &args[2], &variables));
    for (int k = 0; k < npaths && !args[0].is_null; k++) {
        struct path_items found = {0};
        struct datum *own = row.v + 2 * (size_t)k;
        struct status *st = path_find(ctx, scratch, datum_slice(&args[0]), datum_slice(&paths[k]),
                                      &variables, &found);
        if (st != NULL && (!path_is_data_error(st) || (args[3].i & JSON_ERROR_ON_ERROR) != 0)) {
            return st;
        }
        found.n = status_consume(st) ? 0 : found.n;
        for (size_t i = 0; i < found.n; i++) {
            own[0] = datum_bytes(found.v[i].v);
            own[1] = datum_int((int64_t)i + 1);
            TRY(add_row(scratch, &rows, &row));
        }
        own[0] = own[1] = DATUM_NULL;
    }
    if (rows.n == 0 && (args[3].i & JSON_OUTER) != 0) {
        TRY(add_row(scratch, &rows, &row));
    }
    return json_rows_done(ctx->arena, TYPE_RECORD, rows.v, (size_t)rows.n, out);
}

/* ---- for the router ---- */

static bool makes_datetime(const struct path *p)
{
    bool makes = false;
    for (; p != NULL && !makes; p = p->next) {
        makes = p->kind >= PATH_DATETIME || status_consume(json_stack_check()) ||
                makes_datetime(p->left) || makes_datetime(p->right);
    }
    return makes;
}

bool jsonpath_has_datetime(const struct datum *path)
{
    SCOPED_ARENA(a);
    struct jsonpath parsed = {0};
    return status_consume(jsonpath_parse(a, datum_slice(path), &parsed)) ||
           makes_datetime(parsed.root);
}

static void make_immutable(struct expr **node, UNUSED void *ctx)
{
    struct expr *e = *node;
    if (e->kind == EXPR_CALL && func_is_sql_json(e->func) && e->func->id < FUNC_ID_JSON_TABLE &&
        (e->args[JSON_ARG_OPTIONS]->value.i & JSON_READS_TIME) != 0) {
        bool is_attempt = e->func->scalar == fn_sql_json_attempt;
        uint32_t id = is_attempt ? FUNC_ID_JSON_ATTEMPT : FUNC_ID_JSON_QUERY;
        e->func =
            func_has_ascii_regex(e->func) ? func_with_ascii_regex(func_by_id(id)) : func_by_id(id);
    }
}

void json_make_immutable(struct expr **e)
{
    expr_walk(e, make_immutable, NULL);
}

const char *sql_json_call_name(const struct expr *call, int *out_shown)
{
    func_scalar run = call->func->scalar;
    bool ends_in_options =
        run == fn_sql_json_object || run == fn_sql_json_array || run == fn_sql_json_is;
    *out_shown = call->func->id <= FUNC_ID_JSON_TABLE ? 2 : call->nargs - ends_in_options;
    if (call->func->id >= FUNC_ID_JSON_TABLE) {
        return call->func->name;
    }
    int64_t options = call->args[JSON_ARG_OPTIONS]->value.i;
    return (options & JSON_AS_EXISTS) != 0  ? "JSON_EXISTS"
           : (options & JSON_AS_VALUE) != 0 ? "JSON_VALUE"
                                            : "JSON_QUERY";
}
