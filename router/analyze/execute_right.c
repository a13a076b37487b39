/* See execute_right.h. */
#include "execute_right.h"

#include "base/scoped.h"
#include "catalog/acl.h"
#include "sql/extension.h"
#include "sql/null_call.h"

enum { FIRST_OWN_FUNCTION = 12000 }; /* Lower ids are those of PostgreSQL's functions. */

/* The oid of the function that the top node of e stands for, or 0. */
static uint32_t function_of(const struct expr *e)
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
        return status_consume(st) ? 0 : function_of(element);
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

bool execute_is_decided(const struct plan_env *env, const struct expr *e, struct datum *out)
{
    if (env_caller(env) == 0 || !is_constant(e)) {
        return false;
    }
    if (e->kind == EXPR_CONST) {
        *out = e->value;
        return true;
    }
    SCOPED_ARENA(a);
    return !status_consume(expr_eval_const(&(struct eval_ctx){.arena = a, .io = env->io}, e, out));
}

bool execute_is_free_for_replica(uint32_t oid)
{
    const struct func_def *f = oid < OID_FIRST_OF_USERS ? func_by_id(oid) : NULL;
    return f != NULL && f->volatility == FUNC_IMMUTABLE && !f->needs_session;
}

static struct status *check_calls(const struct plan_env *env, const struct expr *e, bool is_replica)
{
    if (env_caller(env) == 0) {
        return NULL;
    }
    uint32_t oid = function_of(e);
    if (oid >= OID_FIRST_OF_USERS ||
        (oid != 0 && !(is_replica && execute_is_free_for_replica(oid)) &&
         catalog_access(env->catalog, (struct access_id){ACL_FUNCTION, oid, 0, env->database_id}) !=
             NULL)) {
        TRY(acl_need_on(actor_in(env, env_caller(env)), ACL_FUNCTION, oid, RIGHT_EXECUTE));
    }
    bool has_branches = e->kind == EXPR_AND || e->kind == EXPR_OR || e->kind == EXPR_CASE ||
                        e->kind == EXPR_COALESCE;
    for (int i = 0; i < e->nargs; i++) {
        struct datum v = DATUM_NULL;
        TRY(check_calls(env, e->args[i], is_replica));
        if (!has_branches || !execute_is_decided(env, e->args[i], &v)) {
            continue;
        }
        if (e->kind == EXPR_CASE && i % 2 == 0 && i + 1 < e->nargs) {
            if (!v.is_null && v.i != 0) {
                return check_calls(env, e->args[i + 1], is_replica);
            }
            i++;
        } else if (!v.is_null &&
                   (e->kind == EXPR_COALESCE || e->kind == (v.i != 0 ? EXPR_OR : EXPR_AND))) {
            break;
        }
    }
    return NULL;
}

struct status *execute_check(const struct plan_env *env, const struct expr *e)
{
    return check_calls(env, e, env->is_replica && env_is_servers_statement(env));
}

struct status *execute_check_constants(const struct plan_env *env, const struct expr *e)
{
    if (execute_allows_folding(env, e)) {
        return NULL;
    }
    bool is_foldable = true;
    for (int i = 0; i < e->nargs; i++) {
        TRY(execute_check_constants(env, e->args[i]));
        is_foldable &= e->args[i]->kind == EXPR_CONST;
    }
    return is_foldable ? execute_check(env, e) : NULL;
}

static struct status *raise_denial(struct eval_ctx *ctx, const struct datum *args, int nargs,
                                   struct datum *out)
{
    (void)ctx;
    (void)nargs;
    (void)out;
    return status_sql(DENIED, "42501", "%.*s", (int)args[0].len, (const char *)args[0].p);
}

struct expr *execute_check_later(const struct plan_env *env, struct arena *a, struct expr *e,
                                 bool is_replica)
{
    static const struct func_def denial = {.name = "denial",
                                           .volatility = FUNC_VOLATILE,
                                           .is_repeatable = true,
                                           .nargs = 1,
                                           .args = {TYPE_TEXT},
                                           .scalar = raise_denial};
    if (e->kind == EXPR_CASE &&
        e->nargs == 2) { /* A partial index may need the value for no row. */
        e->args[0] = execute_check_later(env, a, e->args[0], is_replica);
        e->args[1] = execute_check_later(env, a, e->args[1], is_replica);
        return e;
    }
    struct status *st = check_calls(env, e, is_replica);
    if (st == NULL) {
        return e;
    }
    struct expr **message = ARENA_NEW(a, struct expr *);
    *message = expr_const(a, TYPE_TEXT, datum_bytes(arena_copy(a, slice_str(st->message))));
    status_free(st);
    return expr_call(a, &denial, e->type, 1, message);
}

bool execute_allows_folding(const struct plan_env *env, const struct expr *e)
{
    return !status_consume(execute_check(env, e));
}

void execute_note(const struct plan_env *env, const struct expr *e)
{
    uint32_t oid = env_caller(env) != 0 ? function_of(e) : 0;
    if (oid != 0) {
        routine_uses_operator(env, oid);
    }
}

struct status *execute_cast(const struct plan_env *env, struct arena *a, const struct type_io *io,
                            struct expr *e, type_oid to, int32_t typmod, enum cast_context context,
                            struct expr **out)
{
    bool is_const = e->kind == EXPR_CONST;
    /* The server's own queries have casts that no user wrote, as in LIMIT 1. */
    bool is_own =
        env->role == 0 && env->routines != NULL && e->type == TYPE_INT4 && to == TYPE_INT8;
    if (env_caller(env) == 0 ||
        (is_const && (e->type == TYPE_UNKNOWN || e->value.is_null || is_own))) {
        return expr_cast(a, io, e, to, typmod, context, out);
    }
    struct expr *operand = is_const ? expr_column(a, e->type, e->typmod, 0) : e;
    operand->location = e->location;
    TRY(expr_cast(a, io, operand, to, typmod, context, out));
    for (const struct expr *call = *out;
         call != operand && call->kind == EXPR_CALL && call->nargs > 0; call = call->args[0]) {
        execute_note(env, call);
    }
    if (!is_const) {
        return NULL;
    }
    *operand = *e;
    return execute_allows_folding(env, *out) ? expr_cast(a, io, e, to, typmod, context, out) : NULL;
}

struct routine_right *waiver_begin(const struct plan_env *env)
{
    if (env->routines == NULL) {
        return NULL;
    }
    struct routine_right *before = env->routines->rights;
    env->routines->rights = NULL;
    return before;
}

void waiver_end(const struct plan_env *env, struct routine_right *before, enum waiver what)
{
    if (env->routines == NULL) {
        return;
    }
    const struct routine_right *noted = env->routines->rights;
    env->routines->rights = before;
    for (const struct routine_right *r = noted; r != NULL && what == WAIVE_REPEATED; r = r->next) {
        what = r->oid >= OID_FIRST_OF_USERS ? WAIVE_NOTHING : what;
    }
    for (const struct routine_right *r = noted; r != NULL && what == WAIVE_NOTHING; r = r->next) {
        routine_uses_right(env, r->oid);
    }
}
