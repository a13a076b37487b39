/* See permitted.h. */
#include "permitted.h"

#include "acl.h"
#include "catalog/derived/closed_functions.h"

#include "base/scoped.h"
#include "sql/extension.h"
#include "sql/null_call.h"

enum { FIRST_OWN_FUNCTION = 12000 }; /* Lower ids are those of PostgreSQL's functions. */

uint32_t expr_function_oid(const struct expr *e)
{
    if (e->is_implied || expr_is_null_call(e)) {
        return 0;
    }
    if (e->written != 0) {
        return e->written;
    }
    const struct func_def *f = e->kind == EXPR_CALL || e->kind == EXPR_ANY_ARRAY ? e->func : NULL;
    if (e->kind == EXPR_IN || e->kind == EXPR_DISTINCT) {
        const char *op = e->kind == EXPR_IN && e->negate ? "<>" : "=";
        type_oid type = e->args[0]->type;
        type_oid unused[3];
        if (status_consume(func_resolve_op(slice_str(op), type, type, &f, &unused[0], &unused[1],
                                           &unused[2]))) {
            return 0; /* The values are compared by their bytes. */
        }
    }
    if (f != NULL && f->is_cast && type_element(e->type) != 0 &&
        type_element(e->args[0]->type) != 0) {
        SCOPED_ARENA(a);
        struct expr *element = expr_column(a, type_element(e->args[0]->type), -1, 0);
        struct status *st =
            expr_cast(a, NULL, element, type_element(e->type), -1, CAST_EXPLICIT, &element);
        return status_consume(st) ? 0 : expr_function_oid(element);
    }
    if (f == NULL ||
        (f->is_cast && f->id >= FIRST_OWN_FUNCTION && extension_of(f->id) == EXTENSION_NONE)) {
        return 0; /* In PostgreSQL, such a cast has no function. */
    }
    return f->routine_id != 0 ? f->routine_id : f->id;
}

static bool is_constant(const struct expr *e)
{
    bool is = e->kind == EXPR_CONST || (e->kind >= EXPR_AND && e->kind <= EXPR_IN);
    for (int i = 0; is && i < e->nargs; i++) {
        is = is_constant(e->args[i]);
    }
    return is;
}

bool expr_is_decided(const struct plan_env *env, const struct expr *e, struct datum *out)
{
    if (authority_is_super(env->authority) || !is_constant(e)) {
        return false;
    }
    if (e->kind == EXPR_CONST) {
        *out = e->value;
        return true;
    }
    SCOPED_ARENA(a);
    return !status_consume(expr_eval_const(&(struct eval_ctx){.arena = a, .io = env->io}, e, out));
}

bool function_needs_execute(const struct plan_env *env, uint32_t oid)
{
    struct authority a = env->is_replica && env_is_servers_statement(env)
                             ? authority_exempt(env->authority, EXEMPT_REPLICA)
                             : env->authority;
    if (!authority_frees(a, FREE_IMMUTABLE)) {
        return true;
    }
    const struct func_def *f = oid < OID_FIRST_OF_USERS ? func_by_id(oid) : NULL;
    return !authority_is_super(a) &&
           (f == NULL || f->volatility != FUNC_IMMUTABLE || f->needs_session);
}

static struct status *check_calls(const struct plan_env *env, const struct expr *e)
{
    uint32_t oid = expr_function_oid(e);
    if (oid != 0 &&
        (oid >= OID_FIRST_OF_USERS || !function_is_open(env->catalog, env->database_id, oid)) &&
        function_needs_execute(env, oid)) {
        TRY(acl_need_on(env_user(env), ACL_FUNCTION, oid, RIGHT_EXECUTE));
    }
    bool has_branches = e->kind == EXPR_AND || e->kind == EXPR_OR || e->kind == EXPR_CASE ||
                        e->kind == EXPR_COALESCE;
    for (int i = 0; i < e->nargs; i++) {
        struct datum v = DATUM_NULL;
        TRY(check_calls(env, e->args[i]));
        if (!has_branches || !expr_is_decided(env, e->args[i], &v)) {
            continue;
        }
        if (e->kind == EXPR_CASE && i % 2 == 0 && i + 1 < e->nargs) {
            if (!v.is_null && v.i != 0) {
                return check_calls(env, e->args[i + 1]);
            }
            i++;
        } else if (!v.is_null &&
                   (e->kind == EXPR_COALESCE || e->kind == (v.i != 0 ? EXPR_OR : EXPR_AND))) {
            break;
        }
    }
    return NULL;
}

static struct status *grant(const struct expr *e, const struct permitted **out)
{
    if (out != NULL) {
        *out = (const struct permitted *)e;
    }
    return NULL;
}

struct status *expr_permit(const struct plan_env *env, const struct expr *e,
                           const struct permitted **out)
{
    TRY(env_need_authority(env));
    TRY(authority_is_super(env->authority) ? NULL : check_calls(env, e));
    return grant(e, out);
}

struct status *expr_permit_analyzed(const struct plan_env *env, const struct expr *e,
                                    const struct permitted **out)
{
    return env->routines != NULL ? grant(e, out) : expr_permit(env, e, out);
}

bool expr_is_permitted(const struct plan_env *env, const struct expr *e)
{
    return !status_consume(expr_permit(env, e, NULL));
}

static struct status *raise_denial(struct eval_ctx *ctx, const struct datum *args, int nargs,
                                   struct datum *out)
{
    (void)ctx;
    (void)nargs;
    (void)out;
    return status_sql(DENIED, "42501", "%.*s", (int)args[0].len, (const char *)args[0].p);
}

static struct expr *with_denials(const struct plan_env *env, struct arena *a, struct expr *e)
{
    static const struct func_def denial = {.name = "denial",
                                           .volatility = FUNC_VOLATILE,
                                           .is_repeatable = true,
                                           .nargs = 1,
                                           .args = {TYPE_TEXT},
                                           .scalar = raise_denial};
    if (e->kind == EXPR_CASE &&
        e->nargs == 2) { /* A partial index may need the value for no row. */
        e->args[0] = with_denials(env, a, e->args[0]);
        e->args[1] = with_denials(env, a, e->args[1]);
        return e;
    }
    struct status *st = expr_permit(env, e, NULL);
    if (st == NULL) {
        return e;
    }
    struct expr **message = ARENA_NEW(a, struct expr *);
    *message = expr_const(a, TYPE_TEXT, datum_bytes(arena_copy(a, slice_str(st->message))));
    status_free(st);
    return expr_call(a, &denial, e->type, 1, message);
}

const struct permitted *expr_permit_lazily(const struct plan_env *env, struct arena *a,
                                           struct expr *e)
{
    return (const struct permitted *)with_denials(env, a, e);
}

struct status *permitted_eval(struct eval_ctx *ctx, const struct permitted *p,
                              const struct batch *in, const int *sel, int nsel, struct datum *out)
{
    return expr_eval(ctx, (const struct expr *)p, in, sel, nsel, out);
}

struct status *permitted_filter(struct eval_ctx *ctx, const struct permitted *p,
                                const struct batch *in, int *out_sel, int *out_n)
{
    return expr_filter(ctx, (const struct expr *)p, in, out_sel, out_n);
}

struct status *expr_compute(const struct plan_env *env, struct eval_ctx *ctx, const struct expr *e,
                            struct datum *out)
{
    TRY(expr_permit(env, e, NULL));
    return expr_eval_const(ctx, e, out);
}
