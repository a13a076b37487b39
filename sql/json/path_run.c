/*
 * Running a jsonpath: each node hands its items one by one to the next, and the last to a list. So
 * the items before an error are there, and a question for existence ends at the first.
 *
 * Errors of the data (class 22) make a predicate unknown, and are not raised by a silent call.
 */
#include "path.h"
#include "functions/parsed.h"

#include "base/scoped.h"
#include "sql/numeric.h"

struct run {
    struct eval_ctx ctx; /* with an arena of this call alone */
    struct slice root;
    const struct path_variables *variables;
    struct path_item current; /* @ */
    int64_t last;             /* of the innermost array with subscripts */
    bool is_lax;
    bool forgives; /* an accessor that does not fit its item gives nothing */
    uint64_t made; /* ids given to objects that the path itself has made */
    uint32_t steps;
};

/* Gives x to p and what follows it; with p NULL to the list. */
static struct status *feed(struct run *r, const struct path *p, struct path_item x,
                           struct path_items *out);
static struct status *judge(struct run *r, const struct path *p, enum path_truth *out);

static struct path_item item(struct slice v)
{
    return (struct path_item){.v = v};
}

static struct path_item integer(struct run *r, int64_t n)
{
    struct datum d = numeric_from_int8(r->ctx.arena, n);
    return path_scalar(r->ctx.arena, JSON_NUMBER, datum_slice(&d));
}

static bool is_enough(const struct path_items *l)
{
    return l->wants_one && l->n > 0;
}

static struct status *append(struct run *r, struct path_items *l, struct path_item x)
{
    bool is_unwrapped = l->unwraps && path_item_is(&x, JSON_ARRAY);
    uint32_t n = is_unwrapped ? jsonb_count(x.v) : 1;
    if (l->n + n > l->cap) {
        size_t cap = 2 * l->n + n;
        TRY(arena_reserve(r->ctx.arena, cap * sizeof(x)));
        l->v = arena_grow(r->ctx.arena, l->v, l->cap * sizeof(x), cap * sizeof(x));
        l->cap = cap;
    }
    for (uint32_t i = 0; i < n; i++) {
        l->v[l->n++] = is_unwrapped ? item(jsonb_member(x.v, i)) : x;
    }
    return NULL;
}

bool path_is_data_error(const struct status *st)
{
    return st != NULL && strncmp(st->sqlstate, "22", 2) == 0 && st->code != STATUS_UNSUPPORTED;
}

/* Returns the error unless it is one of the data, which sets *out_failed. */
static struct status *tolerate(struct status *st, bool *out_failed)
{
    if (!path_is_data_error(st)) {
        return st;
    }
    *out_failed = status_consume(st);
    return NULL;
}

/* ---- predicates ---- */

/* Each item of the left with each of the right. Lax mode takes the first true, strict the first unknown. */
static struct status *judge_pairs(struct run *r, const struct path *p, enum path_truth *out)
{
    struct path_item room[2];
    struct path_items x = {.unwraps = r->is_lax, .cap = 1, .v = &room[0]};
    struct path_items y = {.unwraps = r->is_lax && p->kind != PATH_STARTS_WITH, .cap = 1, .v = &room[1]};
    bool failed = false;
    TRY(tolerate(feed(r, p->left, r->current, &x), &failed));
    TRY(failed ? NULL : tolerate(feed(r, p->right, item(jsonb_constant(JSON_NULL)), &y), &failed));
    enum path_truth decisive = r->is_lax ? PATH_TRUE : PATH_UNKNOWN;
    *out = failed ? PATH_UNKNOWN : PATH_FALSE;
    for (size_t i = 0; !failed && i < x.n * y.n && *out != decisive; i++) {
        enum path_truth t;
        TRY(path_test(&r->ctx, p, &x.v[i / y.n], &y.v[i % y.n], &t));
        TRY(json_step(&r->steps));
        *out = t != PATH_FALSE ? t : *out;
    }
    return NULL;
}

static struct status *judge_exists(struct run *r, const struct path *p, enum path_truth *out)
{
    struct path_items found = {.wants_one = r->is_lax};
    bool failed = false;
    TRY(tolerate(feed(r, p->left, r->current, &found), &failed));
    *out = failed ? PATH_UNKNOWN : found.n > 0 ? PATH_TRUE : PATH_FALSE;
    return NULL;
}

static struct status *judge(struct run *r, const struct path *p, enum path_truth *out)
{
    TRY(json_stack_check());
    if (p->kind == PATH_AND || p->kind == PATH_OR) {
        TRY(judge(r, p->left, out));
        enum path_truth left = *out, decisive = p->kind == PATH_AND ? PATH_FALSE : PATH_TRUE;
        TRY(left == decisive ? NULL : judge(r, p->right, out));
        *out = left == PATH_UNKNOWN && *out != decisive ? PATH_UNKNOWN : *out;
        return NULL;
    }
    if (p->kind == PATH_NOT || p->kind == PATH_IS_UNKNOWN) {
        TRY(judge(r, p->left, out));
        *out = p->kind == PATH_NOT    ? PATH_TRUE - *out
               : *out == PATH_UNKNOWN ? PATH_TRUE
                                      : PATH_FALSE;
        return NULL;
    }
    return p->kind == PATH_EXISTS ? judge_exists(r, p, out) : judge_pairs(r, p, out);
}

/* ---- what a path begins with ---- */

static struct status *run_predicate(struct run *r, const struct path *p, struct path_items *out)
{
    static const enum json_kind kinds[] = {
        [PATH_FALSE] = JSON_FALSE, [PATH_UNKNOWN] = JSON_NULL, [PATH_TRUE] = JSON_TRUE};
    enum path_truth t = PATH_UNKNOWN;
    TRY(judge(r, p, &t));
    return feed(r, p->next, item(jsonb_constant(kinds[t])), out);
}

static bool is_one_number(const struct path_items *l)
{
    return l->n == 1 && path_item_is(l->v, JSON_NUMBER);
}

static struct status *run_arithmetic(struct run *r, const struct path *p, struct path_items *out)
{
    static const numeric_op2 ops[] = {numeric_add, numeric_sub, numeric_mul, numeric_div,
                                      numeric_mod};
    struct path_items x = {.unwraps = r->is_lax}, y = x;
    TRY(feed(r, p->left, r->current, &x));
    TRY(feed(r, p->right, r->current, &y));
    if (!is_one_number(&x) || !is_one_number(&y)) {
        return status_sql(INVALID, "22038",
                          "%s operand of jsonpath operator %s is not a single numeric value",
                          is_one_number(&x) ? "right" : "left", path_spelling(p->kind));
    }
    struct datum a = jsonb_number(x.v->v), b = jsonb_number(y.v->v), result;
    TRY(ops[p->kind - PATH_ADD](r->ctx.arena, &a, &b, &result));
    return feed(r, p->next, path_scalar(r->ctx.arena, JSON_NUMBER, datum_slice(&result)), out);
}

static struct status *run_convert(struct run *r, const struct path *p, struct path_item x,
                                  struct path_items *out)
{
    struct path_item result;
    TRY(p->kind >= PATH_BIGINT ? path_cast(&r->ctx, p, &x, &result)
                               : path_convert(r->ctx.arena, p, &x, &result));
    return feed(r, p->next, result, out);
}

static struct status *run_sign(struct run *r, const struct path *p, struct path_items *out)
{
    struct path_items x = {.unwraps = r->is_lax};
    TRY(feed(r, p->left, r->current, &x));
    for (size_t i = 0; i < x.n && !is_enough(out); i++) {
        /* PostgreSQL passes over what is no number when it only asks for existence. */
        if (!out->wants_one || p->next != NULL || path_item_is(&x.v[i], JSON_NUMBER)) {
            TRY(run_convert(r, p, x.v[i], out));
        }
    }
    return NULL;
}

static struct status *run_variable(struct run *r, const struct path *p, struct path_items *out)
{
    struct slice v;
    for (int i = 0; i < r->variables->count; i++) {
        if (slice_eq(slice_str(r->variables->names[i]), p->bytes)) {
            return feed(r, p->next, r->variables->values[i], out);
        }
    }
    if (!jsonb_find(r->variables->object, p->bytes, &v)) {
        return status_new(NOT_FOUND, "could not find jsonpath variable \"%.*s\"", (int)p->bytes.len,
                          (const char *)p->bytes.data);
    }
    return feed(r, p->next, item(v), out);
}

/* ---- accessors and methods ---- */

static struct status *misfit(const struct run *r, const char *sqlstate, const char *accessor,
                             const char *wanted)
{
    return r->forgives
               ? NULL
               : status_sql(INVALID, sqlstate, "jsonpath %s accessor can only be applied to an %s",
                            accessor, wanted);
}

static struct status *run_key(struct run *r, const struct path *p, struct path_item x,
                              struct path_items *out)
{
    if (!path_item_is(&x, JSON_OBJECT)) {
        return misfit(r, "2203A", "member", "object");
    }
    if (jsonb_find(x.v, p->bytes, &x.v)) {
        return feed(r, p->next, x, out);
    }
    return r->forgives ? NULL
                       : status_sql(INVALID, "2203A", "JSON object does not contain key \"%.*s\"",
                                    (int)p->bytes.len, (const char *)p->bytes.data);
}

static struct status *feed_members(struct run *r, const struct path *p, struct slice v,
                                   struct path_items *out)
{
    for (uint32_t i = 0, n = jsonb_count(v); i < n && !is_enough(out); i++) {
        TRY(feed(r, p, item(jsonb_member(v, i)), out));
    }
    return NULL;
}

static struct status *descend(struct run *r, const struct path *p, struct path_item x,
                              uint32_t level, struct path_items *out)
{
    TRY(json_stack_check());
    TRY(json_step(&r->steps));
    bool is_leaf = jsonb_is_scalar(x.v);
    if (level >= p->first ||
        (p->first == PATH_LEVEL_LAST && p->last == p->first && is_leaf && level > 0)) {
        bool forgave = r->forgives;
        r->forgives = true;
        struct status *st = feed(r, p->next, x, out);
        r->forgives = forgave;
        TRY(st);
    }
    for (uint32_t i = 0; !is_leaf && level < p->last && i < jsonb_count(x.v) && !is_enough(out);
         i++) {
        TRY(descend(r, p, item(jsonb_member(x.v, i)), level + 1, out));
    }
    return NULL;
}

static struct status *subscript_of(struct run *r, const struct path *p, int64_t last, int64_t *out)
{
    struct path_items found = {0};
    int64_t outer = r->last;
    r->last = last;
    struct status *st = feed(r, p, r->current, &found);
    r->last = outer;
    TRY(st);
    if (!is_one_number(&found)) {
        return status_sql(INVALID, "22033",
                          "jsonpath array subscript is not a single numeric value");
    }
    struct datum d = jsonb_number(found.v->v);
    d = numeric_trunc(r->ctx.arena, &d, 0);
    if (status_consume(numeric_to_int(&d, INT32_MIN, INT32_MAX, "integer", out))) {
        return status_sql(INVALID, "22033", "jsonpath array subscript is out of integer range");
    }
    return NULL;
}

static struct status *run_subscripts(struct run *r, const struct path *p, struct path_item x,
                                     struct path_items *out)
{
    bool is_array = path_item_is(&x, JSON_ARRAY);
    if (!is_array && !r->is_lax) {
        return misfit(r, "22039", "array", "array");
    }
    int64_t last = is_array ? (int64_t)jsonb_count(x.v) - 1 : 0;
    for (const struct path *s = p->left; s != NULL && !is_enough(out); s = s->next) {
        int64_t from = 0;
        TRY(subscript_of(r, s->left, last, &from));
        int64_t to = from;
        TRY(s->right != NULL ? subscript_of(r, s->right, last, &to) : NULL);
        if (!r->forgives && (from < 0 || from > to || to > last)) {
            return status_sql(INVALID, "22033", "jsonpath array subscript is out of bounds");
        }
        for (int64_t i = from < 0 ? 0 : from; i <= to && i <= last && !is_enough(out); i++) {
            TRY(feed(r, p->next, is_array ? item(jsonb_member(x.v, (uint32_t)i)) : x, out));
        }
    }
    return NULL;
}

static struct status *run_filter(struct run *r, const struct path *p, struct path_item x,
                                 struct path_items *out)
{
    struct path_item outer = r->current;
    enum path_truth t = PATH_UNKNOWN;
    r->current = x;
    struct status *st = judge(r, p->left, &t);
    r->current = outer;
    return st != NULL || t != PATH_TRUE ? st : feed(r, p->next, x, out);
}

/* Its offset in the document; 10^10 more in the variables, and further multiples for other objects. */
static int64_t object_id(struct run *r, struct slice object)
{
    const uint64_t apart = UINT64_C(10000000000);
    uint64_t in_root = (uintptr_t)object.data - (uintptr_t)r->root.data;
    struct slice variables = r->variables->object;
    uint64_t in_variables = (uintptr_t)object.data - (uintptr_t)variables.data;
    return (int64_t)(in_root < r->root.len          ? in_root
                     : in_variables < variables.len ? apart + in_variables
                                                    : apart * (2 + r->made++));
}

static struct status *run_keyvalue(struct run *r, const struct path *p, struct path_item x,
                                   struct path_items *out)
{
    if (!path_item_is(&x, JSON_OBJECT)) {
        return path_misapplied(p, "2203C", "an object");
    }
    struct path_item id = integer(r, object_id(r, x.v));
    for (uint32_t i = 0; i < jsonb_count(x.v) && !is_enough(out); i++) {
        struct jsonb_builder b = {.arena = r->ctx.arena};
        struct datum pair;
        jsonb_add_string(&b, slice_str("id"));
        jsonb_add(&b, id.v);
        jsonb_add_string(&b, slice_str("key"));
        jsonb_add_string(&b, jsonb_key(x.v, i));
        jsonb_add_string(&b, slice_str("value"));
        jsonb_add(&b, jsonb_member(x.v, i));
        jsonb_close(&b, 0, JSON_OBJECT);
        TRY(jsonb_finish(&b, &pair));
        TRY(feed(r, p->next, item(datum_slice(&pair)), out));
    }
    return NULL;
}

static struct status *run_node(struct run *r, const struct path *p, struct path_item x,
                               struct path_items *out)
{
    bool is_array = path_item_is(&x, JSON_ARRAY);
    switch (p->kind) {
    case PATH_PLUS:
    case PATH_MINUS:
        return run_sign(r, p, out);
    case PATH_LITERAL:
        return feed(r, p->next, item(p->bytes), out);
    case PATH_VARIABLE:
        return run_variable(r, p, out);
    case PATH_ROOT:
        return feed(r, p->next, item(r->root), out);
    case PATH_CURRENT:
        return feed(r, p->next, r->current, out);
    case PATH_LAST:
        return feed(r, p->next, integer(r, r->last), out);
    case PATH_KEY:
        return run_key(r, p, x, out);
    case PATH_MEMBERS:
        return path_item_is(&x, JSON_OBJECT) ? feed_members(r, p->next, x.v, out)
                                             : misfit(r, "2203C", "wildcard member", "object");
    case PATH_DESCENDANTS:
        return descend(r, p, x, 0, out);
    case PATH_ELEMENTS:
        return is_array    ? feed_members(r, p->next, x.v, out)
               : r->is_lax ? feed(r, p->next, x, out)
                           : misfit(r, "22039", "wildcard array", "array");
    case PATH_SUBSCRIPTS:
        return run_subscripts(r, p, x, out);
    case PATH_FILTER:
        return run_filter(r, p, x, out);
    case PATH_SIZE:
        if (is_array || r->is_lax) {
            return feed(r, p->next, integer(r, is_array ? jsonb_count(x.v) : 1), out);
        }
        return r->forgives ? NULL : path_misapplied(p, "22039", "an array");
    case PATH_KEYVALUE:
        return run_keyvalue(r, p, x, out);
    default:
        return path_is_predicate(p->kind) ? run_predicate(r, p, out)
               : p->kind <= PATH_MODULO   ? run_arithmetic(r, p, out)
                                          : run_convert(r, p, x, out);
    }
}

static struct status *feed(struct run *r, const struct path *p, struct path_item x,
                           struct path_items *out)
{
    TRY(json_step(&r->steps));
    if (p == NULL) {
        return append(r, out, x);
    }
    TRY(json_stack_check());
    TRY(arena_slack(r->ctx.arena));
    bool takes_elements = p->kind == PATH_KEY || p->kind == PATH_MEMBERS ||
                          p->kind == PATH_FILTER || p->kind > PATH_SIZE;
    if (!r->is_lax || !takes_elements || !path_item_is(&x, JSON_ARRAY)) {
        return run_node(r, p, x, out);
    }
    for (uint32_t i = 0, n = jsonb_count(x.v); i < n && !is_enough(out); i++) {
        TRY(run_node(r, p, item(jsonb_member(x.v, i)), out));
    }
    return NULL;
}

static struct status *parse_path(struct arena *a, struct slice text, void *out)
{
    return jsonpath_parse(a, text, out);
}

struct status *path_find(struct eval_ctx *ctx, struct arena *a, struct slice document,
                         struct slice path, const struct path_variables *variables,
                         struct path_items *io)
{
    struct jsonpath parsed;
    TRY(func_parse(ctx, a, parse_path, path, &parsed, sizeof(parsed)));
    struct run r = {.ctx = *ctx, .root = document, .current.v = document, .variables = variables};
    r.ctx.arena = a;
    r.is_lax = r.forgives = !parsed.is_strict;
    io->wants_one &= r.is_lax; /* strict mode looks for errors in all */
    return feed(&r, parsed.root, r.current, io);
}

/* ---- functions: (target, path [, vars [, silent]]) ---- */

struct outcome {
    struct path_items found;
    bool is_silent, failed;
};
typedef struct status *(*answer_fn)(struct eval_ctx *ctx, const struct outcome *o,
                                    struct datum *out);

static struct status *answer_exists(UNUSED struct eval_ctx *ctx, const struct outcome *o,
                                    struct datum *out)
{
    *out = o->failed ? DATUM_NULL : datum_bool(o->found.n > 0);
    return NULL;
}

static struct status *answer_match(UNUSED struct eval_ctx *ctx, const struct outcome *o,
                                   struct datum *out)
{
    enum json_kind kind = o->found.n == 1 ? jsonb_kind(o->found.v->v) : JSON_ARRAY;
    *out = kind == JSON_TRUE || kind == JSON_FALSE ? datum_bool(kind == JSON_TRUE) : DATUM_NULL;
    return kind <= JSON_TRUE || o->is_silent
               ? NULL
               : status_sql(INVALID, "22038", "single boolean result is expected");
}

static struct status *answer_query_first(struct eval_ctx *ctx, const struct outcome *o,
                                         struct datum *out)
{
    *out = DATUM_NULL;
    return o->found.n > 0 ? func_bytes(ctx, o->found.v->v, out) : NULL;
}

static struct status *answer_query_array(struct eval_ctx *ctx, const struct outcome *o,
                                         struct datum *out)
{
    struct jsonb_builder b = {.arena = ctx->arena};
    for (size_t i = 0; i < o->found.n; i++) {
        jsonb_add(&b, o->found.v[i].v);
    }
    jsonb_close(&b, 0, JSON_ARRAY);
    return jsonb_finish(&b, out);
}

static struct status *answer_query(struct eval_ctx *ctx, const struct outcome *o, struct datum *out)
{
    struct datum *rows;
    TRY(json_rows_new(ctx->arena, o->found.n, &rows));
    for (size_t i = 0; i < o->found.n; i++) {
        rows[i] = datum_bytes(o->found.v[i].v);
    }
    return json_rows_done(ctx->arena, TYPE_JSONB, rows, o->found.n, out);
}

static struct status *call(struct eval_ctx *ctx, const struct datum *args, int nargs,
                           answer_fn answer, struct datum *out)
{
    bool is_operator = ctx->call->func->op != NULL;
    struct outcome o = {.is_silent = is_operator || (nargs > 3 && args[3].i != 0)};
    struct path_variables variables = {
        .object = nargs > 2 ? datum_slice(&args[2]) : jsonb_constant(JSON_OBJECT)};
    if (jsonb_kind(variables.object) != JSON_OBJECT) {
        return status_detail(
            status_new(INVALID, "\"vars\" argument is not an object"),
            "Jsonpath parameters should be encoded as key-value pairs of \"vars\" object.");
    }
    SCOPED_ARENA(a);
    o.found.wants_one = answer == answer_exists;
    struct status *st =
        path_find(ctx, a, datum_slice(args), datum_slice(&args[1]), &variables, &o.found);
    if (o.is_silent && path_is_data_error(st)) {
        o.failed = status_consume(st);
        st = NULL;
    }
    return st != NULL ? st : answer(ctx, &o, out);
}

#define PATH_FUNC(name)                                                                            \
    FUNC(fn_jsonb_path_##name)                                                                     \
    {                                                                                              \
        return call(ctx, args, nargs, answer_##name, out);                                         \
    }
PATH_FUNC(exists)
PATH_FUNC(match)
PATH_FUNC(query)
PATH_FUNC(query_array)
PATH_FUNC(query_first)
