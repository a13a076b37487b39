/* SQL on behalf of a block: variables go in as parameters, rows come back through a sink. */
#include "values.h"

#include "analyze/variable.h"

#include <stdlib.h>

/* ---- rows ---- */

static struct status *on_columns(struct fiber *f, struct sink *sink, const struct plan_column *cols,
                                 int ncols)
{
    (void)f;
    struct pl_rows *r = CONTAINER_OF(sink, struct pl_rows, sink);
    r->ncols = ncols;
    r->cols = ARENA_ARRAY(r->spool.arena, struct pl_field, ncols + 1);
    for (int i = 0; i < ncols; i++) {
        r->cols[i].name = arena_strdup(r->spool.arena, cols[i].name);
        r->cols[i].type = cols[i].type;
    }
    return NULL;
}

static struct status *on_rows(struct fiber *f, struct sink *sink, const struct batch *b)
{
    struct pl_rows *r = CONTAINER_OF(sink, struct pl_rows, sink);
    r->count += b->nrows;
    return r->spool.rows < r->keep ? spool_put(f, &r->spool, b) : NULL;
}

static struct status *on_complete(struct fiber *f, struct sink *sink, const char *tag)
{
    (void)f;
    const char *last_word = strrchr(tag, ' ');
    if (last_word != NULL) {
        CONTAINER_OF(sink, struct pl_rows, sink)->count = strtoll(last_word, NULL, 10);
    }
    return NULL;
}

static void on_notice(struct sink *sink, const struct status *st, const char *severity)
{
    struct sink *client = CONTAINER_OF(sink, struct pl_rows, sink)->client;
    if (client->notice != NULL) {
        client->notice(client, st, severity);
    }
}

static struct status *on_send_notices(struct fiber *f, struct sink *sink)
{
    struct sink *client = CONTAINER_OF(sink, struct pl_rows, sink)->client;
    return client->send_notices != NULL ? client->send_notices(f, client) : NULL;
}

static void on_parameter(struct sink *sink, const char *name, const char *value)
{
    struct sink *client = CONTAINER_OF(sink, struct pl_rows, sink)->client;
    if (client->parameter != NULL) {
        client->parameter(client, name, value);
    }
}

static void rows_restart(struct pl_rows *r, struct sink *client)
{
    spool_init(&r->spool);
    *r = (struct pl_rows){.keep = r->keep,
                          .spool = r->spool,
                          .client = client,
                          .sink = {.columns = on_columns,
                                   .rows = on_rows,
                                   .complete = on_complete,
                                   .notice = on_notice,
                                   .send_notices = on_send_notices,
                                   .parameter = on_parameter}};
}

void pl_rows_deinit(struct pl_rows *rows)
{
    spool_deinit(&rows->spool);
}

static struct status *load_row(struct fiber *f, struct pl_rows *r, int64_t row)
{
    int at = 0;
    const struct batch *b = NULL;
    TRY(row < r->spool.rows ? spool_get(f, &r->spool, row, &b, &at) : NULL);
    for (int i = 0; i < r->ncols; i++) {
        r->cols[i].value = b != NULL ? b->cols[i][at] : DATUM_NULL;
    }
    return NULL;
}

/* ---- running ---- */

struct query_call {
    struct inner_statement statement;
    type_oid *types;
    struct datum *values;
};

static struct query_call *call_new(struct arena *a, int n)
{
    struct query_call *c = ARENA_NEW(a, struct query_call);
    c->statement.types = c->types = ARENA_ARRAY(a, type_oid, n + 1);
    c->statement.values = c->values = ARENA_ARRAY(a, struct datum, n + 1);
    return c;
}

static void call_add(struct query_call *c, const struct pl_field *parameter)
{
    c->types[c->statement.nparams] = parameter->type;
    c->values[c->statement.nparams++] = parameter->value;
}

static struct status *run_inner(struct fiber *f, struct pl_frame *fr, const struct query_call *c,
                                struct pl_rows *rows)
{
    rows_restart(rows, fr->client);
    return inner_run(f, fr->s, &c->statement, &rows->sink);
}

static struct status *add_variable(struct query_call *c, const struct pl_frame *fr,
                                   const struct pl_variable *v, const PgQuery__ColumnRef *ref)
{
    const struct pl_value *value = &fr->slots[v->slot];
    const char *field = v->is_record ? node_string(ref->fields[1]) : "";
    if (value->fields == NULL) {
        return status_sql(INVALID, "55000", "record \"%s\" is not assigned yet", v->name);
    }
    for (int i = 0; i < value->n; i++) {
        if (strcmp(value->fields[i].name, field) == 0) {
            call_add(c, &value->fields[i]);
            return NULL;
        }
    }
    return status_sql(INVALID, "42703", "record \"%s\" has no field \"%s\"", v->name, field);
}

struct names {
    struct plan_variables hook;
    const struct pl_sql *q;
    const type_oid *types;
};

static struct status *find_name(const struct plan_variables *v, struct analyzer *z,
                                struct scope *sc, const ProtobufCMessage *name, struct expr **out)
{
    (void)sc;
    const struct names *n = (const struct names *)v;
    for (int i = 0; i < n->q->nuses; i++) {
        if (&n->q->names[i]->base == name) {
            return variable_param(z, i, n->types[i], n->q->names[i]->location, out);
        }
    }
    return NULL;
}

static struct status *run_static(struct fiber *f, struct pl_frame *fr, const struct pl_sql *q,
                                 struct pl_rows *rows)
{
    struct query_call *c = call_new(fr->scratch, q->nuses);
    c->statement.parsed = q->parsed;
    c->statement.cache_key = q->cache_key;
    struct names names = {{.find = find_name}, q, c->types};
    c->statement.variables = &names.hook;
    for (int i = 0; i < q->nuses; i++) {
        TRY(add_variable(c, fr, q->uses[i], q->names[i]));
    }
    return run_inner(f, fr, c, rows);
}

static struct status *run_dynamic(struct fiber *f, struct pl_frame *fr,
                                  const struct pl_statement *s, struct pl_rows *rows)
{
    const char *text = NULL;
    TRY(pl_eval_text(f, fr, s->sql, &text));
    if (text == NULL) {
        return status_sql(INVALID, "22004", "query string argument of EXECUTE is null");
    }
    int n = 0;
    for (const struct pl_sql *q = s->arguments; q != NULL; q = q->next) {
        n++;
    }
    struct query_call *c = call_new(fr->scratch, n);
    for (const struct pl_sql *q = s->arguments; q != NULL; q = q->next) {
        struct pl_field argument = {0};
        TRY(pl_eval(f, fr, q, 0, &argument));
        call_add(c, &argument);
    }
    struct inner_statement *q = &c->statement;
    TRY(parse_sql(f, slice_str(text), &q->parsed));
    struct status *st = NULL;
    for (; q->index < parsed_count(q->parsed) && st == NULL; q->index++) {
        q->cache_key = parsed_text(q->parsed, q->index);
        st = run_inner(f, fr, c, rows);
    }
    parsed_free(q->parsed);
    return st;
}

struct status *pl_query(struct fiber *f, struct pl_frame *fr, const struct pl_statement *s,
                        struct pl_rows *rows)
{
    return s->is_dynamic ? run_dynamic(f, fr, s, rows) : run_static(f, fr, s->sql, rows);
}

/* ---- values ---- */

static const char *text_of(const struct pl_frame *fr, const struct pl_field *v)
{
    if (v->value.is_null) {
        return NULL;
    }
    struct buf b = {0};
    type_output(&fr->s->io, v->type, &v->value, &b);
    buf_put_u8(&b, 0);
    const char *text = arena_strdup(fr->scratch, (const char *)b.data);
    buf_deinit(&b);
    return text;
}

/* As an assignment casts; where it does not, by way of the value's text. */
static struct status *cast_expr(struct analyzer *z, const struct pl_frame *fr,
                                const PgQuery__TypeName *declared, type_oid type,
                                const struct pl_field *v, struct expr **out)
{
    int32_t typmod = -1;
    type_oid domain = 0;
    TRY(declared != NULL ? typename_declared(z, declared, &type, &typmod, &domain) : NULL);
    struct expr *e = expr_const(z->a, v->type, v->value);
    if (v->type != type && !cast_exists(v->type, type, CAST_ASSIGNMENT)) {
        const char *text = text_of(fr, v);
        e = expr_const(z->a, TYPE_UNKNOWN, text ? datum_bytes(slice_str(text)) : DATUM_NULL);
    }
    TRY(coerce(z, e, type, typmod, CAST_ASSIGNMENT, out));
    return domain != 0 ? domain_coerce(z, *out, domain, out) : NULL;
}

/* To the declared type, or without one to `type`. */
static struct status *convert(struct fiber *f, struct pl_frame *fr,
                              const PgQuery__TypeName *declared, type_oid type, struct pl_field *v)
{
    struct exec x = {
        .txn = fr->s->txn, .arena = fr->scratch, .stmt_now_us = session_wall_us(fr->s)};
    session_env(fr->s, session_catalog(fr->s), &x.env);
    x.txn_now_us = fr->s->txn_now_us;
    struct query q = {.arena = x.arena};
    struct analyzer z = {.q = &q, .a = x.arena, .f = f, .env = &x.env, .params_fixed = true};
    struct expr *e = NULL;
    struct status *st = cast_expr(&z, fr, declared, type, v, &e);
    if (st == NULL) {
        v->type = e->type;
        st = plan_constant(f, &x, e, &v->value);
    }
    catalog_unref(x.env.catalog);
    return st;
}

struct status *pl_eval(struct fiber *f, struct pl_frame *fr, const struct pl_sql *q, type_oid type,
                       struct pl_field *out)
{
    struct pl_rows rows = {.keep = 1};
    struct status *st = run_static(f, fr, q, &rows);
    if (st == NULL && rows.ncols != 1) {
        st = status_sql(INVALID, "42601", "query returned %d columns", rows.ncols);
    } else if (st == NULL && rows.count > 1) {
        st = status_sql(INVALID, "21000", "query returned more than one row");
    } else if (st == NULL) {
        st = load_row(f, &rows, 0);
    }
    if (st == NULL) {
        out->type = rows.cols[0].type;
        out->value = datum_copy(fr->scratch, out->type, &rows.cols[0].value);
        st = type != 0 && type != out->type ? convert(f, fr, NULL, type, out) : NULL;
    }
    pl_rows_deinit(&rows);
    return st;
}

struct status *pl_eval_text(struct fiber *f, struct pl_frame *fr, const struct pl_sql *q,
                            const char **out)
{
    struct pl_field v = {0};
    TRY(pl_eval(f, fr, q, 0, &v));
    *out = text_of(fr, &v);
    return NULL;
}

static void store(struct pl_value *v, const struct pl_field *fields, int n)
{
    if (v->arena == NULL) {
        v->arena = arena_create(0);
    }
    arena_reset(v->arena);
    v->n = n;
    v->fields = ARENA_ARRAY(v->arena, struct pl_field, n + 1);
    for (int i = 0; i < n; i++) {
        v->fields[i] = (struct pl_field){arena_strdup(v->arena, fields[i].name), fields[i].type,
                                         datum_copy(v->arena, fields[i].type, &fields[i].value)};
    }
}

void pl_copy_values(struct pl_value *to, const struct pl_value *from, int count)
{
    for (int i = 0; i < count; i++) {
        if (from[i].fields != NULL) {
            store(&to[i], from[i].fields, from[i].n);
        } else {
            to[i].fields = NULL;
        }
    }
}

void pl_set_found(struct pl_frame *fr, bool is_found)
{
    store(&fr->slots[PL_SLOT_FOUND], &(struct pl_field){"", TYPE_BOOL, datum_bool(is_found)}, 1);
}

struct status *pl_assign(struct fiber *f, struct pl_frame *fr, const struct pl_variable *v,
                         type_oid type, struct datum value)
{
    struct pl_field field = {"", type, value};
    if (value.is_null && v->not_null) {
        return status_sql(INVALID, "22004",
                          "null value cannot be assigned to variable \"%s\" declared NOT NULL",
                          v->name);
    }
    if (v->is_record) {
        fr->slots[v->slot].fields = NULL;
        return value.is_null
                   ? NULL
                   : status_hint(
                         status_new(UNSUPPORTED, "assignment to a record is not supported in DO"),
                         "Use SELECT ... INTO.");
    }
    TRY(v->type != NULL ? convert(f, fr, v->type, 0, &field) : NULL);
    store(&fr->slots[v->slot], &field, 1);
    return NULL;
}

struct status *pl_assign_row(struct fiber *f, struct pl_frame *fr, const struct pl_target *targets,
                             struct pl_rows *rows, int64_t row)
{
    TRY(load_row(f, rows, row));
    if (targets->variable->is_record && targets->next == NULL) {
        store(&fr->slots[targets->variable->slot], rows->cols, rows->ncols);
        return NULL;
    }
    int i = 0;
    for (const struct pl_target *t = targets; t != NULL; t = t->next, i++) {
        TRY(i < rows->ncols ? pl_assign(f, fr, t->variable, rows->cols[i].type, rows->cols[i].value)
                            : pl_assign(f, fr, t->variable, TYPE_UNKNOWN, DATUM_NULL));
    }
    return NULL;
}
