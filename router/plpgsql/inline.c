/*
 * Simple functions as expressions (analyze/routine/inline.h).
 *
 * The instructions are followed as a call would follow them, but the variables hold expressions in
 * place of values, and an IF becomes a CASE of both of its ways. That works for a body that only
 * assigns, branches and returns, and that names no table.
 *
 * A call computes each argument and each assigned value, whether it is used or not. So one that may
 * fail must be computed by the resulting expression on every way, or the function is not inlined.
 */
#include "frame.h"

#include "analyze/expr/record.h"
#include "analyze/rights.h"
#include "analyze/routine/inline.h"
#include "sql/null_call.h"

enum { STEPS_MAX = 100 }; /* on all ways together */

struct inliner {
    struct plan_variables hook;
    struct analyzer *z;
    const struct pl_program *program;
    const struct pl_site *site; /* that is being analyzed */
    struct expr **values;       /* by slot; NULL: not known */
    int steps;
};

/* ---- what an expression does ---- */

static bool may_fail(const struct expr *e)
{
    bool may = (e->kind == EXPR_CALL && !call_cannot_fail(e) && e->nargs > 0) ||
               e->kind == EXPR_DOMAIN || e->kind == EXPR_SUBPLAN || e->kind == EXPR_ANY_ARRAY ||
               e->kind == EXPR_ARRAY;
    for (int i = 0; i < e->nargs && !may; i++) {
        may = may_fail(e->args[i]);
    }
    return may;
}

static bool calls_routine(const struct expr *e)
{
    bool calls = routine_of(e->func) != NULL;
    for (int i = 0; i < e->nargs && !calls; i++) {
        calls = calls_routine(e->args[i]);
    }
    return calls;
}

static bool always_computes(const struct expr *e, const struct expr *value);

/* Of the arms of a CASE from argument `i` on. */
static bool arms_compute(const struct expr *e, int i, const struct expr *value)
{
    if (i + 1 >= e->nargs) {
        return e->has_else && always_computes(e->args[i], value);
    }
    return always_computes(e->args[i], value) ||
           (always_computes(e->args[i + 1], value) && arms_compute(e, i + 2, value));
}

/* A use of a value is a copy of its top node. */
static bool always_computes(const struct expr *e, const struct expr *value)
{
    if (e->nargs > 0 && e->args == value->args) {
        return true;
    }
    if (e->kind == EXPR_CASE) {
        return arms_compute(e, 0, value);
    }
    int computed = e->kind == EXPR_CALL && !expr_is_null_call(e) ? e->nargs : e->nargs > 0;
    for (int i = 0; i < computed && !expr_is_null_call(e); i++) {
        if (always_computes(e->args[i], value)) {
            return true;
        }
    }
    return false;
}

static bool keeps_errors(const struct expr *result, const struct expr *value)
{
    return !may_fail(value) || always_computes(result, value);
}

/* ---- the expressions of the body ---- */

static struct status *find_variable(const struct plan_variables *hook, struct analyzer *z,
                                    struct scope *sc, const ProtobufCMessage *name,
                                    struct expr **out)
{
    (void)sc;
    const struct inliner *x = (const struct inliner *)hook;
    const struct pl_use *use = pl_site_use(x->site, name);
    if (use == NULL) {
        return NULL;
    }
    struct expr *value = use->place.variable != NULL ? x->values[use->place.variable->slot] : NULL;
    if (value != NULL) {
        const struct pl_variable *v = use->place.variable;
        *out = v->is_case ? inline_value(z, value)
                          : inline_variable(z, value, v->type.domain, v->type.collation);
    }
    if (value == NULL ||
        (use->place.field != NULL && !row_field_named(z, *out, use->place.field, out))) {
        return status_new(UNSUPPORTED, "the variable has no expression");
    }
    return NULL;
}

/* `to` may be NULL. A call of a routine is refused: it would read in another view. */
static struct status *expression(struct inliner *x, const struct pl_site *site,
                                 const struct pl_type *to, struct expr **out)
{
    struct expr *e = NULL;
    *out = NULL;
    if (!site->is_bare || site->part != NULL) {
        return NULL;
    }
    x->site = site;
    TRY(inline_expr(x->z, site->value, &x->hook, &e));
    if (e == NULL || (to != NULL && type_is_record(to->oid) && e->type != to->oid)) {
        return NULL;
    }
    struct status *st = to != NULL ? pl_coerce(x->z, e, to, &e) : coerce_unknown(x->z, &e);
    if (!status_consume(st) && !calls_routine(e)) {
        *out = e;
    }
    return NULL;
}

/* ---- the ways through it; each leaves *out NULL if it gives up ---- */

static struct status *follow(struct inliner *x, const struct pl_instruction *i, struct expr **out);

static struct status *assign(struct inliner *x, const struct pl_instruction *i,
                             const struct pl_variable *v, struct expr **out)
{
    struct expr *value = NULL, *before = x->values[v->slot];
    if (v->not_null || v->cursor != NULL || (pl_is_record(v) && !v->is_case)) {
        return NULL;
    }
    if (i->op == PL_CLEAR) {
        value = expr_null(x->z->a, v->type.oid, v->type.typmod);
    } else {
        TRY(expression(x, i->sql, v->is_case ? NULL : &v->type, &value));
    }
    if (value == NULL || expr_is_volatile(value)) {
        return NULL;
    }
    x->values[v->slot] = value;
    TRY(follow(x, i + 1, out));
    x->values[v->slot] = before;
    if (*out != NULL && !keeps_errors(*out, value)) {
        *out = NULL;
    }
    return NULL;
}

static struct status *branch(struct inliner *x, const struct pl_instruction *i, struct expr **out)
{
    struct pl_type boolean = pl_type_of(TYPE_BOOL);
    struct expr *parts[3] = {NULL};
    TRY(expression(x, i->sql, &boolean, &parts[0]));
    if (parts[0] != NULL) {
        TRY(follow(x, i + 1, &parts[1]));
    }
    if (parts[1] != NULL) {
        TRY(follow(x, &x->program->code[i->jump], &parts[2]));
    }
    if (parts[2] != NULL) {
        *out = expr_bool(x->z->a, EXPR_CASE, 3, parts);
        (*out)->type = x->program->result.oid;
        (*out)->has_else = true;
    }
    return NULL;
}

static struct status *follow(struct inliner *x, const struct pl_instruction *i, struct expr **out)
{
    const struct pl_program *p = x->program;
    *out = NULL;
    if (++x->steps > STEPS_MAX) {
        return NULL;
    }
    switch (i->op) {
    case PL_CLEAR:
    case PL_CASE_VALUE:
        return assign(x, i, i->variable, out);
    case PL_ASSIGN:
        return assign(x, i, i->sql->target.variable, out);
    case PL_JUMP:
    case PL_LEAVE:
        return &p->code[i->jump] > i ? follow(x, &p->code[i->jump], out) : NULL;
    case PL_JUMP_UNLESS:
        return branch(x, i, out);
    case PL_RETURN:
        if (i->sql != NULL) {
            return expression(x, i->sql, &p->result, out);
        }
        if (p->noutputs == 1 && p->result.domain == 0 && x->values[p->outputs[0]] != NULL) {
            *out = inline_value(x->z, x->values[p->outputs[0]]);
        }
        return NULL;
    default:
        return NULL;
    }
}

/* The calling plan would not notice a change of any other. */
static bool has_only_built_in_types(const struct pl_program *p)
{
    for (const struct pl_type_name *t = p->type_names; t != NULL; t = t->next) {
        if (t->name == NULL || type_is_user(t->type.oid) || t->type.domain != 0) {
            return false;
        }
    }
    return true;
}

static void make_late(struct expr **node, void *ctx)
{
    (void)ctx;
    if ((*node)->nargs > 0) {
        (*node)->is_late = true;
    }
}

static struct status *inline_program(struct analyzer *z, const struct pl_program *p,
                                     const struct routine *r, struct expr *const *args,
                                     struct expr **out)
{
    if (p->kind != PL_FUNCTION || p->ninstructions > STEPS_MAX || !has_only_built_in_types(p)) {
        return NULL;
    }
    struct inliner x = {.hook = {.find = find_variable, .conflict = VARIABLE_WINS},
                        .z = z,
                        .program = p,
                        .values = ARENA_ARRAY(z->a, struct expr *, p->nslots)};
    for (int slot = 0; slot < p->found_slot; slot++) {
        const struct pl_type *type = &p->variables[slot]->type;
        x.values[slot] = expr_null(z->a, type->oid, -1);
    }
    for (int i = 0; i < r->ninputs; i++) {
        x.values[r->inputs[i]] = args[i];
    }
    x.values[p->found_slot] = expr_const(z->a, TYPE_BOOL, datum_bool(false));
    TRY(follow(&x, p->code, out));
    for (int i = 0; i < r->ninputs && *out != NULL; i++) {
        *out = keeps_errors(*out, args[i]) ? *out : NULL;
    }
    if (*out != NULL && pl_has_failing_constant(*out)) { /* It would fail before any row is read. */
        *out = NULL;
    }
    if (*out != NULL && may_fail(*out)) { /* Each node, because the planner takes an AND apart. */
        expr_walk(out, make_late, NULL);
    }
    return NULL;
}

struct status *pl_inline_call(struct analyzer *z, const struct routine *r, struct expr *const *args,
                              struct expr **out)
{
    struct pl_program *p = NULL;
    struct status *st = pl_program_of(z->f, z->env->session, z->env, r, 0, &p);
    if (st != NULL) { /* the call will report it, if there is one */
        status_free(st);
        return fiber_check(z->f);
    }
    st = inline_program(z, p, r, args, out);
    pl_program_unref(p);
    return st;
}
