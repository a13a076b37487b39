/* See type_call.h. */
#include "type_call.h"

#include "analyze/rights.h"
#include "base/scoped.h"
#include "catalog/extension.h"
#include "catalog/routine.h"
#include "parameters.h"
#include "sql/calls.h"

enum { FUNC_ID_RANGE_MAKE = 12220, FUNC_ID_MULTIRANGE_MAKE = 12221, ARGS_MAX = 100 };

const Sherd__V1__TypeDesc *type_called(const struct plan_env *env, const PgQuery__FuncCall *fc)
{
    const char *name = name_last(fc->funcname, fc->n_funcname);
    const char *schema = fc->n_funcname > 1 ? node_string(fc->funcname[fc->n_funcname - 2]) : NULL;
    bool is_array = false;
    bool is_plain = fc->over == NULL && fc->agg_filter == NULL && fc->n_agg_order == 0 &&
                    !fc->agg_star && !fc->agg_distinct && !fc->func_variadic;
    if (!is_plain || fc->n_args > ARGS_MAX ||
        (schema == NULL && extension_reaches_function(env, name))) {
        return NULL;
    }
    const Sherd__V1__TypeDesc *t = type_desc_named(env, schema, name, &is_array);
    if (t == NULL || is_array || range_subtype(type_desc_oid(t)) != 0) {
        return is_array ? NULL : t;
    }
    if (fc->n_args != 1 || type_is_row(type_desc_oid(t)) ||
        fc->args[0]->node_case == PG_QUERY__NODE__NODE_NAMED_ARG_EXPR) {
        return NULL;
    }
    SCOPED_ARENA(a);
    return routines_named(env, a, schema != NULL ? t->schema_id : 0, name).n == 0 ? t : NULL;
}

/* mood('sad'), as far as the cast needs no function: from text, or from what a domain is over. */
static struct status *cast_call(struct analyzer *z, struct scope *sc, const PgQuery__FuncCall *fc,
                                const Sherd__V1__TypeDesc *t, struct expr **out)
{
    bool is_domain = t->kind == SHERD__V1__TYPE_KIND__TYPE_KIND_DOMAIN;
    type_oid domain = is_domain ? type_desc_oid(t) : 0;
    type_oid type = is_domain ? t->base_type : type_desc_oid(t);
    struct expr *e = NULL;
    looks_up(z);
    query_types(z->q, t);
    TRY(analyze_expr(z, sc, fc->args[0], &e));
    bool is_text = type_find(e->type)->category == 'S' || type_find(type)->category == 'S';
    if ((e->type != type && e->type != TYPE_UNKNOWN && !is_text) ||
        !cast_exists(e->type, type, CAST_EXPLICIT)) {
        return at(z, func_unknown(z->env->io, slice_str(t->name), &e->type, 1, false), fc->location);
    }
    param_takes_domain(z, e, domain);
    TRY(coerce(z, e, type, is_domain ? t->typmod : -1, CAST_EXPLICIT, out));
    return cast_declared(z, domain, out);
}

struct status *type_call(struct analyzer *z, struct scope *sc, const PgQuery__FuncCall *fc,
                         struct expr **out)
{
    const Sherd__V1__TypeDesc *t = type_called(z->env, fc);
    type_oid type = type_desc_oid(t), have[ARGS_MAX];
    if (fc->n_funcname > 1) {
        TRY(at(z, rights_of_name(z, t->schema_id), fc->location));
    }
    if (range_subtype(type) == 0) {
        return cast_call(z, sc, fc, t, out);
    }
    int n = (int)fc->n_args;
    bool is_multi = range_multi(type) == type, fits = is_multi || n == 2 || n == 3;
    struct expr **args = ARENA_ARRAY(z->a, struct expr *, n + 1);
    looks_up(z);
    query_types(z->q, t);
    for (int i = 0; i < n; i++) {
        type_oid want = is_multi ? range_single(type) : i < 2 ? t->base_type : TYPE_TEXT;
        TRY(analyze_expr(z, sc, fc->args[i], &args[i]));
        have[i] = args[i]->type;
        if (n == 1 && (have[i] == TYPE_UNKNOWN || have[i] == TYPE_TEXT || have[i] == type)) {
            return coerce(z, args[i], type, -1, CAST_EXPLICIT, out);
        }
        fits &= cast_exists(have[i], want, CAST_IMPLICIT);
        TRY(fits ? coerce(z, args[i], want, -1, CAST_IMPLICIT, &args[i]) : NULL);
    }
    if (!fits) {
        return at(z, func_unknown(z->env->io, slice_str(t->name), have, n, false), fc->location);
    }
    if (is_multi && n <= 1) {
        struct expr *none = expr_const(z->a, TYPE_UNKNOWN, datum_bytes(slice_str("{}")));
        return coerce(z, n == 1 ? args[0] : none, type, -1, CAST_EXPLICIT, out);
    }
    *out = expr_call(z->a, func_by_id(is_multi ? FUNC_ID_MULTIRANGE_MAKE : FUNC_ID_RANGE_MAKE),
                     type, n, args);
    (*out)->location = fc->location;
    *out = fold(z, *out);
    return NULL;
}
