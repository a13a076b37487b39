/* See input_call.h. */
#include "input_call.h"

#include "base/scoped.h"
#include "catalog/permitted.h"
#include "record.h"
#include "sql/array.h"
#include "sql/composite.h"

enum {
    ARRAY_IN = 750,
    RECORD_IN = 2290,
    DOMAIN_IN = 2597,
    ENUM_IN = 3506,
    RANGE_IN = 3834,
    MULTIRANGE_IN = 4231
};

enum { CAST_IO = 12000, RELABEL = 12002 };

struct input_type {
    const Sherd__V1__TypeDesc *desc; /* NULL for a built-in type */
    struct type_field named;         /* by the argument */
    type_oid whole;                  /* of the value */
    bool is_nested; /* An array of a domain over an array has no type, so it is kept as text[]. */
};

bool is_input_function(const struct func_def *f)
{
    return f->id == ARRAY_IN || f->id == RECORD_IN || f->id == DOMAIN_IN || f->id == ENUM_IN ||
           f->id == RANGE_IN || f->id == MULTIRANGE_IN;
}

/* What the function needs the type to be, or NULL if it is that. */
static const char *missing_kind(const struct func_def *f, type_oid oid, const struct input_type *t)
{
    switch (f->id) {
    case ARRAY_IN:
        return t->is_nested || (t->whole != 0 && type_element(t->whole) == t->named.type)
                   ? NULL
                   : "an element type of arrays";
    case RECORD_IN:
        return type_is_record(oid) ? NULL : "composite";
    case DOMAIN_IN:
        return t->named.domain != 0 ? NULL : "a domain";
    case ENUM_IN:
        return t->desc != NULL && type_user_kind(oid) == USER_ENUM ? NULL : "an enum";
    case RANGE_IN:
        return range_subtype(oid) != 0 && range_single(oid) == oid ? NULL : "a range type";
    default:
        return range_subtype(oid) != 0 && range_multi(oid) == oid ? NULL : "a multirange type";
    }
}

static struct status *find_type(const struct plan_env *env, struct arena *a,
                                const struct func_def *f, type_oid oid, int32_t typmod,
                                struct input_type *out)
{
    const Sherd__V1__TypeDesc *t =
        type_is_user(oid) ? catalog_type_by_id(env->catalog, type_user_id(oid)) : NULL;
    *out = (struct input_type){.desc = t, .named = {.type = oid, .typmod = typmod}};
    if (type_is_user(oid) ? t == NULL || type_desc_oid(t) != oid : type_find(oid) == NULL) {
        return status_sql(NOT_FOUND, "42704", "type with OID %u does not exist", oid);
    }
    if (t != NULL && type_user_kind(oid) == USER_DOMAIN) {
        out->named = (struct type_field){.type = t->base_type, .typmod = t->typmod, .domain = oid};
    }
    type_oid inner = type_element(out->named.type);
    out->is_nested = f->id == ARRAY_IN && out->named.domain != 0 && inner != 0 &&
                     type_delimiter(inner) == type_delimiter(TYPE_TEXT);
    type_oid element = out->is_nested ? TYPE_TEXT : out->named.type;
    out->whole = f->id == ARRAY_IN ? type_array(element) : out->named.type;
    const char *kind = missing_kind(f, oid, out);
    return kind == NULL ? NULL
                        : status_sql(INVALID, f->id == RECORD_IN ? "42809" : "42804",
                                     "type %s is not %s", type_shown(a, env->io, oid, -1), kind);
}

/* Whether it is a constant under casts, such as 'mood'::regtype. */
static bool is_literal(const struct expr *e)
{
    while (e->kind == EXPR_CALL && (e->func->id == CAST_IO || e->func->id == RELABEL)) {
        e = e->args[0];
    }
    return e->kind == EXPR_CONST && !e->value.is_null;
}

void input_call_prepare(struct analyzer *z, struct expr *call)
{
    if (!is_input_function(call->func)) {
        return;
    }
    struct eval_ctx eval = {.arena = z->a, .io = z->env->io};
    struct datum oid = {0};
    struct input_type t = {0};
    struct target_list fields = {0};
    /* A wrong type is reported when the call is made. */
    bool is_known = is_literal(call->args[1]) &&
                    !status_consume(expr_compute(z->env, &eval, call->args[1], &oid)) &&
                    !status_consume(find_type(z->env, z->a, call->func, (type_oid)oid.i, -1, &t));
    looks_up(z);
    z->q->wants_values |=
        expr_has_kind(call->args[1], EXPR_PARAM); /* It may stand for a literal. */
    if (is_known) { /* The name must not mean another type when the call is made. */
        call->args[1] = expr_const(z->a, TYPE_OID, oid);
    }
    if (is_known && t.desc != NULL) {
        query_types(z->q, t.desc);
    }
    if (call->func->id != RECORD_IN) {
        call->type = is_known && !t.is_nested ? t.whole : TYPE_CSTRING;
    } else if (is_known && composite_fields(z, expr_null(z->a, t.whole, -1), &fields)) {
        call->typmod = record_make(z, fields.n, fields.exprs, fields.names, -1)->typmod;
    }
    call_append(z, call, expr_const(z->a, TYPE_OID, datum_int(call->type)));
}

static struct status *check_domain(const struct type_io *io, struct arena *a,
                                   const struct input_type *t, const struct datum *value)
{
    int n = 1;
    if (t->whole != t->named.type) {
        TRY(arena_reserve(a, sizeof(struct datum) * (size_t)array_count(value)));
        value = array_elements(a, value, &n);
    }
    for (int i = 0; i < n; i++) {
        TRY(io->names->judge(io->names_ctx, &t->named, &value[i]));
    }
    return NULL;
}

static struct status *replace_by_text(const struct type_io *io, struct arena *a, type_oid type,
                                      struct datum *value)
{
    if (!value->is_null) {
        SCOPED_BUF(text);
        type_output(io, type, value, &text);
        TRY(arena_reserve(a, text.len));
        *value = datum_bytes(arena_copy(a, buf_slice(&text)));
    }
    return NULL;
}

/* Checks each element of a text[] as a value of the domain, and gives it its canonical text. */
static struct status *read_nested(const struct type_io *io, struct arena *a,
                                  const struct input_type *t, struct datum *array)
{
    int n = 0;
    struct array_shape shape = {0};
    array_shape(array, &shape);
    TRY(arena_reserve(a, sizeof(struct datum) * (size_t)array_count(array)));
    struct datum *elements = array_elements(a, array, &n);
    for (struct datum *e = elements; e < elements + n; e++) {
        TRY(e->is_null ? NULL
                       : type_input(a, io, t->named.type, t->named.typmod, datum_slice(e), e));
        TRY(io->names->judge(io->names_ctx, &t->named, e));
        TRY(replace_by_text(io, a, t->named.type, e));
    }
    *array = array_build_shape(a, TYPE_TEXT, elements, &shape);
    return NULL;
}

struct status *input_function(const struct plan_env *env, const struct func_def *f,
                              const struct datum *args, int nargs, struct arena *a,
                              struct datum *out)
{
    struct input_type t = {0};
    *out = DATUM_NULL;
    if (nargs == f->nargs) {
        return status_new(UNSUPPORTED, "%s() can only be called by its name in a statement",
                          f->name);
    }
    if (args[1].is_null) {
        return NULL;
    }
    bool has_typmod = f->id == ARRAY_IN || f->id == RANGE_IN || f->id == MULTIRANGE_IN;
    TRY(find_type(env, a, f, (type_oid)args[1].i, has_typmod ? (int32_t)args[2].i : -1, &t));
    if (!args[0].is_null) {
        TRY(arena_reserve(a, (size_t)args[0].len * 32)); /* for arrays of the shortest elements */
        TRY(type_input(a, env->io, t.whole, t.is_nested ? -1 : t.named.typmod,
                       datum_slice(&args[0]), out));
    }
    if (t.named.domain != 0) {
        TRY(t.is_nested ? read_nested(env->io, a, &t, out) : check_domain(env->io, a, &t, out));
    }
    if (f->id == RECORD_IN) {
        struct composite fields = {0};
        TRY(composite_open(a, env->io, t.whole, out, &fields));
        return composite_build(a, &fields, out);
    }
    return args[nargs - 1].i == TYPE_CSTRING ? replace_by_text(env->io, a, t.whole, out) : NULL;
}
