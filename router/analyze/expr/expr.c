/*
 * Expressions: each kind of node to a typed struct expr.
 *
 * Untyped literals and parameters carry TYPE_UNKNOWN until a function, an operator or a column
 * decides; a parameter's type is decided by its first such use and holds for all its uses, as in
 * PostgreSQL. Calls of immutable functions on constants are computed here; one that fails is left
 * for execution, where it fails only if it is reached.
 */
#include "analyze/analyze.h"
#include "analyze/execute_right.h"
#include "analyze/expr/role_constant.h"
#include "analyze/parse/new_words.h"
#include "analyze/parse/trace.h"
#include "analyze/rights.h"
#include "analyze/routine/variable.h"
#include "analyze/session_formats.h"
#include "analyze/type_usage.h"
#include "analyze/view.h"
#include "any.h"
#include "catalog/catalog_names.h"
#include "catalog/collation.h"
#include "collate.h"
#include "comparable.h"
#include "comparison.h"
#include "extension_call.h"
#include "literal_values.h"
#include "parameters.h"
#include "record.h"
#include "regclass_literal.h"
#include "row_address.h"
#include "row_address_order.h"
#include "row_address_test.h"
#include "spatial_types.h"
#include "sql_json.h"

#include "analyze/analyze_limits.h"
#include "catalog/derived/row_values.h"
#include "catalog/derived/system_row_types.h"
#include "catalog/name_uses.h"
#include "catalog/names.h"
#include "catalog/routine_names.h"
#include "lost_domain.h"
#include "sql/array.h"
#include "sql/extension.h"
#include "sql/null_call.h"
#include "user_operators.h"
#include "xml.h"

#include <errno.h>
#include <stdlib.h>

/* ---- types ---- */

static void param_resolve(struct analyzer *z, int index, type_oid type)
{
    z->q->param_types[index] = type;
    for (struct param_use *u = z->param_uses[index]; u != NULL; u = u->next) {
        u->e->type = type;
    }
    z->param_uses[index] = NULL;
}

/* Room for $n, and for who uses it. Grown by halves: there may be 65,535 of them. */
static void params_reserve(struct analyzer *z, int n)
{
    struct query *q = z->q;
    if (n > z->params_cap) {
        int cap = n > z->params_cap * 2 ? n : z->params_cap * 2;
        cap = cap > q->nparams ? cap : q->nparams;
        type_oid *types = ARENA_ARRAY(z->a, type_oid, cap);
        struct param_use **uses = ARENA_ARRAY(z->a, struct param_use *, cap);
        if (q->nparams > 0) {
            memcpy(types, q->param_types, sizeof *types * (size_t)q->nparams);
        }
        if (z->params_cap > 0) {
            memcpy(uses, z->param_uses, sizeof(struct param_use *) * (size_t)z->params_cap);
        }
        q->param_types = types;
        z->param_uses = uses;
        z->params_cap = cap;
    }
    q->nparams = n > q->nparams ? n : q->nparams;
}

struct status *coerce(struct analyzer *z, struct expr *e, type_oid to, int32_t typmod,
                      enum cast_context cc, struct expr **out)
{
    e = query_ctid(z->q, e) != 0 ? ctid_for_cast(z, e, to) : e;
    if (e->kind == EXPR_PARAM && e->type == TYPE_UNKNOWN && to != TYPE_UNKNOWN) {
        param_resolve(z, e->index, to);
        /* '3' is minutes for an interval minute, and seconds for others */
        z->q->wants_values |= to == TYPE_INTERVAL && typmod >= 0;
    }
    if (e->type == to && (typmod < 0 || typmod == e->typmod)) {
        *out = e;
        return NULL;
    }
    const Sherd__V1__RoutineDesc *cast = user_cast_find(z->env, e->type, to, cc);
    if (cast != NULL) {
        return user_cast(z, cast, e, typmod, cc, out);
    }
    if (e->type == TYPE_RECORD && type_is_row(to)) {
        return composite_coerce(z, e, to, cc, out);
    }
    if (to == TYPE_RECORD && type_is_row(e->type)) {
        *out = composite_as_record(z, e);
        return NULL;
    }
    struct expr *above =
        type_is_row(e->type) && type_is_row(to) ? composite_as_ancestor(z, e, to) : NULL;
    if (above != NULL) {
        *out = above;
        return NULL;
    }
    if (z->env->literals != NULL && z->view_depth == 0) {
        literal_note(z->env->literals, e, to);
    }
    if (is_stored_text(z->env)) {
        TRY(role_constant_refuse(z->env, e, to));
    }
    if (to == TYPE_REGCLASS && e->kind == EXPR_CONST && e->type == TYPE_UNKNOWN &&
        !e->value.is_null) {
        return regclass_literal(z, e, out);
    }
    if (e->kind == EXPR_CONST && e->type == TYPE_UNKNOWN && !e->value.is_null) {
        name_uses_literal(z->env, to, datum_slice(&e->value));
        TRY(at(z, rights_of_literal(z, to, datum_slice(&e->value)), e->location));
    }
    int location = e->location;
    e = cc == CAST_EXPLICIT && e->nargs > 0 ? ctid_guard_cast(z, e, to) : e;
    if (e->kind == EXPR_CONST) {
        depend_on_nested_types(z, to);
    }
    const struct type_io *io = literal_io(z, to);
    bool is_literal = e->kind == EXPR_CONST && e->type == TYPE_UNKNOWN && !e->value.is_null;
    TRY(at(z,
           is_literal         ? literal_cast(z, io, e, to, typmod, cc, out)
           : z->implies_calls ? expr_cast(z->a, io, e, to, typmod, cc, out)
                              : execute_cast(z->env, z->a, io, e, to, typmod, cc, out),
           location));
    if (*out != e) {
        (*out)->is_implied |= z->implies_calls && (*out)->nargs > 0 && (*out)->args[0] == e;
        (*out)->location = location;
        (*out)->collation = collation_of(z->q, e);
    }
    /* A stored name of a routine is looked up now, because a lookup at run time needs USAGE. */
    if (e->kind == EXPR_CONST && e->type == TYPE_UNKNOWN && (*out)->kind == EXPR_CALL &&
        (to == TYPE_REGPROC || to == TYPE_REGPROCEDURE || to == TYPE_REGTYPE) &&
        is_stored_text(z->env) && z->env->trace == NULL) {
        struct datum oid;
        TRY(type_input(z->a, io, to, -1, datum_slice(&e->value), &oid));
        *out = expr_const(z->a, to, oid);
        (*out)->location = location;
    }
    *out = fold(z, *out);
    bool is_cleared =
        false; /* A stored query reads its literals by the fields that it has known. */
    return (*out)->kind == EXPR_CONST
               ? row_clear_dropped(z->env->catalog, z->a, (*out)->type, &(*out)->value, &is_cleared)
               : NULL;
}

struct status *coerce_unknown(struct analyzer *z, struct expr **e)
{
    if ((*e)->type == TYPE_UNKNOWN) {
        return coerce(z, *e, TYPE_TEXT, -1, CAST_IMPLICIT, e);
    }
    return NULL;
}

struct status *coerce_column(struct analyzer *z, struct expr *e, const Sherd__V1__ColumnDesc *col,
                             struct expr **out)
{
    e = ctid_for_cast(z, e, col->type);
    if (type_is_system_row(e->type) && type_is_row(col->type)) { /* See composite_as_ancestor(). */
        e = composite_as_record(z, e);
    }
    type_oid from = e->type;
    if (from != TYPE_UNKNOWN && from != col->type &&
        !can_cast(z->env, from, col->type, CAST_ASSIGNMENT)) {
        return at(
            z,
            status_hint(status_sql(INVALID, "42804",
                                   "column \"%s\" is of type %s but expression is of type %s",
                                   col->name, type_text(z, col->type, -1), type_text(z, from, -1)),
                        "You will need to rewrite or cast the expression."),
            e->location);
    }
    param_takes_domain(z, e, col->domain);
    return coerce(z, e, col->type, col->typmod, CAST_ASSIGNMENT, out);
}

struct status *coerce_common(struct analyzer *z, int n, struct expr **es, const char *what,
                             type_oid *out_type)
{
    type_oid *types = ARENA_ARRAY(z->a, type_oid, n);
    (void)ctid_meet(z, n, es);
    for (int i = 0; i < n; i++) {
        types[i] = es[i]->type;
    }
    type_oid common;
    struct status *st = resolve_common(z, types, n, what, &common);
    if (st != NULL) {
        for (int i = 1; i < n; i++) { /* the first that differs in kind is the one to point at */
            if (types[i] != types[0] && types[i] != TYPE_UNKNOWN) {
                return at(z, st, es[i]->location);
            }
        }
        return st;
    }
    for (int i = 0; i < n; i++) {
        if (!cast_exists(types[i], common, CAST_IMPLICIT)) {
            return at(z,
                      status_sql(INVALID, "42846", "%s could not convert type %s to %s", what,
                                 type_text(z, types[i], -1), type_text(z, common, -1)),
                      es[i]->location);
        }
        TRY(coerce(z, es[i], common, -1, CAST_IMPLICIT, &es[i]));
    }
    *out_type = common;
    return NULL;
}

struct status *coerce_bool(struct analyzer *z, struct expr *e, const char *place, struct expr **out)
{
    if (e->type != TYPE_BOOL && e->type != TYPE_UNKNOWN) {
        return at(z,
                  status_sql(INVALID, "42804", "argument of %s must be type boolean, not type %s",
                             place, type_text(z, e->type, -1)),
                  e->location);
    }
    return coerce(z, e, TYPE_BOOL, -1, CAST_IMPLICIT, out);
}

struct expr *fold(struct analyzer *z, struct expr *e)
{
    /* old_rules.c has to see every call of an older key. */
    if (e->kind != EXPR_CALL || e->func->class != FUNC_SCALAR || z->env->avoids_folding) {
        return e;
    }
    /* Columns stay: they must be grouped, and tell which query an aggregate belongs to. */
    if (expr_is_null_call(e) && e->type != TYPE_UNKNOWN && !expr_has_kind(e, EXPR_COLUMN)) {
        struct expr *null = expr_null(z->a, e->type, e->typmod);
        null->location = e->location;
        return null;
    }
    if (expr_call_volatility(e) != FUNC_IMMUTABLE || e->func->needs_session) {
        return e;
    }
    for (int i = 0; i < e->nargs; i++) {
        if (e->args[i]->kind != EXPR_CONST || e->args[i]->type == TYPE_UNKNOWN) {
            return e;
        }
    }
    /* What is large is made when the statement runs, which shares the loop and can be cancelled. */
    struct arena *small = arena_create(FOLDED_BYTES_MAX);
    struct eval_ctx ctx = {.arena = small, .io = z->env->io};
    struct datum d;
    if (status_consume(expr_compute(z->env, &ctx, e, &d))) {
        arena_destroy(small);
        return e;
    }
    d = d.is_null ? DATUM_NULL : datum_copy(z->a, e->type, &d);
    arena_destroy(small);
    struct expr *c = expr_const(z->a, e->type, d);
    c->typmod = e->typmod;
    c->location = e->location;
    c->collation = e->collation;
    return c;
}

/* ---- calls ---- */

/* oidvector and int2vector use the operators of arrays, but a literal beside one is written as '1 2'. */
static struct status *vector_literal(struct analyzer *z, const struct expr *other, struct expr **io)
{
    const struct datum *text = &(*io)->value;
    if ((other->type != TYPE_OIDVECTOR && other->type != TYPE_INT2VECTOR) ||
        (*io)->type != TYPE_UNKNOWN || (*io)->kind != EXPR_CONST || text->is_null ||
        (text->len > 0 && memchr(text->p, '{', text->len) != NULL)) {
        return NULL;
    }
    return coerce(z, *io, other->type, -1, CAST_IMPLICIT, io);
}

struct status *make_op(struct analyzer *z, const char *op, struct expr *left, struct expr *right,
                       int location, struct expr **out)
{
    const struct func_def *f;
    type_oid lt = 0, rt = 0, result = 0;
    if (strcmp(op, "!=") == 0) {
        op = "<>";
    }
    struct expr *special = NULL;
    TRY(ctid_op(z, op, left, right, location, &special));
    if (special == NULL) {
        TRY(user_operator(z, op, left, right, location, &special));
    }
    if (special != NULL) {
        *out = special;
        return NULL;
    }
    op = operator_symbol(op);
    if (left != NULL) {
        TRY(composite_meet(z, &left, &right));
        TRY(vector_literal(z, left, &right));
        TRY(vector_literal(z, right, &left));
    }
    struct status *st = resolve_op(z, slice_str(op), left == NULL ? 0 : left->type, right->type, &f,
                                   &lt, &rt, &result);
    struct expr *args[2] = {left, right};
    if (st != NULL && user_casts_apply(z, 2, args) &&
        !status_consume(make_op(z, op, args[0], args[1], location, out))) {
        status_free(st);
        return NULL;
    }
    TRY(at(z, st, location));
    int n = 0;
    if (left != NULL) {
        TRY(coerce(z, left, lt, -1, CAST_IMPLICIT, &args[n++]));
    }
    TRY(coerce(z, right, rt, -1, CAST_IMPLICIT, &args[n++]));
    args[0] = ctid_guard_argument(z, args[0], f);
    args[n - 1] = n > 1 ? ctid_ordered_argument(z, args[n - 1], f) : args[0];
    struct expr **copy = ARENA_ARRAY(z->a, struct expr *, 2);
    memcpy(copy, args, sizeof(args[0]) * (size_t)n);
    struct expr *e = expr_call(z->a, f, result, n, copy);
    e->typmod = -1;
    e->location = location;
    e->is_implied = z->implies_calls;
    execute_note(z->env, e);
    TRY(collate_node(z, &e));
    *out = fold(z, e);
    bool compares = result == TYPE_BOOL && op[strspn(op, "<=>")] == '\0';
    if (compares && !type_has_order(rt)) { /* no key or hash may stand in for its = */
        *out = collate_as(z, *out, 0);
    }
    return NULL;
}

static struct status *call_built_in(struct analyzer *z, const char *name, int nargs, struct expr **args,
                                    int location, bool is_implied, struct expr **out)
{
    type_oid types[100], want[100], result = 0;
    if (nargs > 100) {
        return at(z,
                  status_sql(INVALID, "54023", "cannot pass more than 100 arguments to a function"),
                  location);
    }
    for (int i = 0; i < nargs; i++) {
        types[i] = args[i]->type;
    }
    const struct func_def *f;
    TRY(at(z,
           extension_resolve(z, NULL, slice_str(name), is_implied, types, nargs, false, &f, want,
                             &result),
           location));
    struct expr **copy = ARENA_ARRAY(z->a, struct expr *, nargs + 1);
    for (int i = 0; i < nargs; i++) {
        TRY(coerce(z, args[i], want[i], -1, CAST_IMPLICIT, &copy[i]));
    }
    struct expr *e = expr_call(z->a, f, result, nargs, copy);
    e->typmod = -1;
    e->location = location;
    e->is_implied = is_implied;
    execute_note(z->env, e);
    TRY(collate_node(z, &e));
    *out = fold(z, e);
    return NULL;
}

struct status *make_call(struct analyzer *z, const char *name, int nargs, struct expr **args,
                         int location, struct expr **out)
{
    return call_built_in(z, name, nargs, args, location, true, out);
}

struct status *make_named_call(struct analyzer *z, const char *name, struct expr *arg,
                               struct expr **out)
{
    return call_built_in(z, name, 1, &arg, arg->location, false, out);
}

/* ---- kinds of nodes ---- */

static struct status *node_const(struct analyzer *z, const PgQuery__AConst *c, struct expr **out)
{
    struct expr *e = NULL;
    if (c->isnull) {
        e = expr_const(z->a, TYPE_UNKNOWN, DATUM_NULL);
    } else {
        switch ((int)c->val_case) {
        case PG_QUERY__A__CONST__VAL_IVAL:
            e = expr_const(z->a, TYPE_INT4, datum_int(c->ival->ival));
            break;
        case PG_QUERY__A__CONST__VAL_FVAL: {
            const char *s = c->fval->fval;
            char *end;
            errno = 0;
            long long v = strtoll(s, &end, 10);
            if (*end == '\0' && errno == 0 && end != s) {
                e = expr_const(z->a, v == (int32_t)v ? TYPE_INT4 : TYPE_INT8, datum_int(v));
                break; /* -2147483648 comes this way, too */
            }
            struct datum d;
            TRY(at(z, type_input(z->a, NULL, TYPE_NUMERIC, -1, slice_str(s), &d), c->location));
            e = expr_const(z->a, TYPE_NUMERIC, d);
            break;
        }
        case PG_QUERY__A__CONST__VAL_BOOLVAL:
            e = expr_const(z->a, TYPE_BOOL, datum_bool(c->boolval->boolval));
            break;
        case PG_QUERY__A__CONST__VAL_SVAL:
            e = expr_const(z->a, TYPE_UNKNOWN,
                           datum_bytes(arena_copy(z->a, slice_str(c->sval->sval))));
            break;
        case PG_QUERY__A__CONST__VAL_BSVAL:
            e = expr_const(z->a, TYPE_BIT, DATUM_NULL);
            TRY(at(z, type_input(z->a, NULL, TYPE_BIT, -1, slice_str(c->bsval->bsval), &e->value),
                   c->location));
            break;
        default:
            e = expr_const(z->a, TYPE_INT4,
                           datum_int(0)); /* protobuf leaves out an all-zero Integer */
            break;
        }
    }
    e->typmod = -1;
    e->location = c->location;
    *out = e;
    return NULL;
}

static struct status *node_param(struct analyzer *z, const PgQuery__ParamRef *p, struct expr **out)
{
    struct query *q = z->q;
    if (p->number < 1 || (z->params_fixed && p->number > q->nparams)) {
        return at(z, status_sql(INVALID, "42P02", "there is no parameter $%d", p->number),
                  p->location);
    }
    if (p->number > UINT16_MAX) {
        struct status *st =
            status_sql(LIMIT, "54023", "a statement can have at most %d parameters", UINT16_MAX);
        return at(z, status_hint(st, "Split the statement, or pass arrays."), p->location);
    }
    params_reserve(z, p->number);
    struct expr *e = ARENA_NEW(z->a, struct expr);
    e->kind = EXPR_PARAM;
    e->index = p->number - 1;
    type_oid known = q->param_types[e->index];
    e->type = known == 0 ? TYPE_UNKNOWN : known;
    e->typmod = -1;
    e->location = p->location;
    if (e->type == TYPE_UNKNOWN) {
        struct param_use *u = ARENA_NEW(z->a, struct param_use);
        u->e = e;
        u->next = z->param_uses[e->index];
        z->param_uses[e->index] = u;
    }
    *out = e;
    return NULL;
}

static struct status *node_list(struct analyzer *z, struct scope *sc, PgQuery__Node *const *nodes,
                                size_t n, struct expr ***out)
{
    struct expr **es = ARENA_ARRAY(z->a, struct expr *, n + 1);
    for (size_t i = 0; i < n; i++) {
        TRY(analyze_expr(z, sc, nodes[i], &es[i]));
    }
    *out = es;
    return NULL;
}

/* A branch that a constant rules out needs no EXECUTE, unless a part of it may be computed ahead. */
static struct status *node_branch(struct analyzer *z, struct scope *sc, const PgQuery__Node *n,
                                  bool is_dead, struct expr **out)
{
    if (!is_dead) {
        return analyze_expr(z, sc, n, out);
    }
    int nvars = z->q->nvars, nsubplans = z->q->nsubplans;
    struct call_mark before = calls_mark(z->env);
    TRY(analyze_expr(z, sc, n, out));
    if (z->q->nvars == nvars && z->q->nsubplans == nsubplans && !expr_is_volatile(*out) &&
        !expr_is_stable(*out)) {
        calls_exempt(z->env, before, EXEMPT_NOT_EVALUATED);
    }
    return NULL;
}

static struct status *node_bool(struct analyzer *z, struct scope *sc, const PgQuery__BoolExpr *b,
                                struct expr **out)
{
    enum expr_kind kind = EXPR_AND;
    const char *place = "AND";
    if (b->boolop == PG_QUERY__BOOL_EXPR_TYPE__OR_EXPR) {
        kind = EXPR_OR;
        place = "OR";
    } else if (b->boolop == PG_QUERY__BOOL_EXPR_TYPE__NOT_EXPR) {
        kind = EXPR_NOT;
        place = "NOT";
    }
    struct expr **args = ARENA_ARRAY(z->a, struct expr *, b->n_args);
    bool is_over = false;
    for (size_t i = 0; i < b->n_args; i++) {
        struct datum v;
        TRY(node_branch(z, sc, b->args[i], is_over, &args[i]));
        TRY(coerce_bool(z, args[i], place, &args[i]));
        is_over |= i + 1 < b->n_args && expr_is_decided(z->env, args[i], &v) && !v.is_null &&
                   (v.i != 0) == (kind == EXPR_OR);
    }
    struct expr *e = expr_bool(z->a, kind, (int)b->n_args, args);
    e->location = b->location;
    if (kind == EXPR_NOT && args[0]->kind == EXPR_IN) { /* NOT (x IN ..) = x NOT IN .. */
        struct expr *in = ARENA_NEW(z->a, struct expr);
        *in = *args[0];
        in->negate = !in->negate;
        e = in;
    }
    *out = e;
    return NULL;
}

static const PgQuery__RowExpr *as_row(const PgQuery__Node *n)
{
    return n != NULL && n->node_case == PG_QUERY__NODE__NODE_ROW_EXPR ? n->row_expr : NULL;
}

static struct status *rows_unequal(struct analyzer *z, int location)
{
    return at(z, status_sql(INVALID, "42601", "unequal number of entries in row expressions"),
              location);
}

static struct status *node_row_op(struct analyzer *z, struct scope *sc, const char *op,
                                  const PgQuery__RowExpr *l, const PgQuery__RowExpr *r,
                                  int location, struct expr **out)
{
    struct target_list left, right;
    TRY(row_items(z, sc, l, &left));
    TRY(row_items(z, sc, r, &right));
    if (left.n != right.n) {
        return rows_unequal(z, location);
    }
    if (left.n == 0) {
        return at(z, status_sql(UNSUPPORTED, "0A000", "cannot compare rows of zero length"),
                  location);
    }
    return make_row_op(z, op, left.n, left.exprs, right.exprs, location, out);
}

static struct status *node_in(struct analyzer *z, struct scope *sc, const PgQuery__AExpr *a,
                              struct expr **out)
{
    const PgQuery__List *list = a->rexpr->list;
    bool negate = strcmp(name_last(a->name, a->n_name), "<>") == 0;
    const PgQuery__RowExpr *row = as_row(a->lexpr);
    size_t n = list->n_items;
    for (size_t i = 0; i < n && row != NULL; i++) {
        row = as_row(list->items[i]) != NULL ? row : NULL; /* else they are compared as values */
    }
    if (row != NULL) {
        struct expr **terms = ARENA_ARRAY(z->a, struct expr *, n);
        for (size_t i = 0; i < n; i++) {
            const PgQuery__RowExpr *r = as_row(list->items[i]);
            TRY(node_row_op(z, sc, negate ? "<>" : "=", row, r, a->location, &terms[i]));
        }
        *out = n == 1 ? terms[0] : expr_bool(z->a, negate ? EXPR_AND : EXPR_OR, (int)n, terms);
        return NULL;
    }
    struct expr **args = ARENA_ARRAY(z->a, struct expr *, n + 1);
    TRY(analyze_expr(z, sc, a->lexpr, &args[0]));
    for (size_t i = 0; i < n; i++) {
        TRY(analyze_expr(z, sc, list->items[i], &args[i + 1]));
    }
    return make_in(z, sc, (int)n + 1, args, negate, a->location, out);
}

static struct status *node_any(struct analyzer *z, struct scope *sc, const PgQuery__AExpr *a,
                               bool all, struct expr **out)
{
    struct expr *left, *right;
    TRY(analyze_expr(z, sc, a->lexpr, &left));
    TRY(analyze_expr(z, sc, a->rexpr, &right));
    return make_any(z, operator_name(z, a->name, a->n_name), left, right, all, a->location, out);
}

static struct status *node_distinct(struct analyzer *z, struct scope *sc, const PgQuery__AExpr *a,
                                    bool negate, struct expr **out)
{
    const PgQuery__RowExpr *lr = as_row(a->lexpr), *rr = as_row(a->rexpr);
    struct target_list left = {.n = 1}, right = {.n = 1};
    bool has_star = false;
    if (lr != NULL && rr != NULL) {
        TRY(row_items(z, sc, lr, &left));
        TRY(row_items(z, sc, rr, &right));
        for (size_t i = 0; i < lr->n_args; i++) {
            has_star |= node_is_star(lr->args[i]);
        }
        if (left.n != right.n && lr->n_args == rr->n_args) { /* ROW(t.*) beside ROW(u) */
            left.n = right.n = (int)lr->n_args;
            TRY(node_list(z, sc, lr->args, lr->n_args, &left.exprs));
            TRY(node_list(z, sc, rr->args, rr->n_args, &right.exprs));
        }
    } else {
        TRY(node_list(z, sc, &a->lexpr, 1, &left.exprs));
        TRY(node_list(z, sc, &a->rexpr, 1, &right.exprs));
    }
    if (left.n != right.n) {
        return rows_unequal(z, a->location);
    }
    struct expr **terms = ARENA_ARRAY(z->a, struct expr *, left.n + 1);
    for (int i = 0; i < left.n; i++) {
        struct expr *pair[] = {left.exprs[i], right.exprs[i]};
        if (has_star && pair[0]->type == pair[1]->type && !type_has_order(pair[0]->type)) {
            /* Unlike in PostgreSQL, whole rows may have columns such as json. Their bytes decide. */
            terms[i] = expr_bool(z->a, EXPR_DISTINCT, 2, pair);
            terms[i]->negate = negate;
        } else {
            TRY(make_distinct(z, pair[0], pair[1], negate, a->location, &terms[i]));
        }
    }
    *out = left.n == 1 ? terms[0] : expr_bool(z->a, negate ? EXPR_AND : EXPR_OR, left.n, terms);
    return NULL;
}

/* x op bound. *io_value: x, once it is analyzed. */
static struct status *bound_test(struct analyzer *z, struct scope *sc, const char *op,
                                 const PgQuery__Node *x, struct expr **io_value,
                                 const PgQuery__Node *bound, int location, struct expr **out)
{
    if (as_row(x) != NULL && as_row(bound) != NULL) {
        return node_row_op(z, sc, op, as_row(x), as_row(bound), location, out);
    }
    TRY(*io_value == NULL ? analyze_expr(z, sc, x, io_value) : NULL);
    TRY(analyze_expr(z, sc, bound, out));
    return make_op(z, op, *io_value, *out, location, out);
}

static struct status *node_between(struct analyzer *z, struct scope *sc, const PgQuery__AExpr *a,
                                   struct expr **out)
{
    bool sym = a->kind == PG_QUERY__A__EXPR__KIND__AEXPR_BETWEEN_SYM ||
               a->kind == PG_QUERY__A__EXPR__KIND__AEXPR_NOT_BETWEEN_SYM;
    bool negate = a->kind == PG_QUERY__A__EXPR__KIND__AEXPR_NOT_BETWEEN ||
                  a->kind == PG_QUERY__A__EXPR__KIND__AEXPR_NOT_BETWEEN_SYM;
    const PgQuery__List *l = a->rexpr->list;
    struct expr *t[4];
    const PgQuery__Node *x = a->lexpr, *lo = l->items[0], *hi = l->items[1];
    struct expr *subject = NULL;
    TRY(as_row(x) == NULL ? analyze_expr(z, sc, x, &subject) : NULL);
    bool is_large = subject != NULL && expr_weight(subject) > COPIED_WEIGHT_MAX;
    struct expr *value = is_large ? once_value(z, subject) : subject;
    const char *low_op = negate ? "<" : ">=", *high_op = negate ? ">" : "<=";
    enum expr_kind inner = negate ? EXPR_OR : EXPR_AND, outer = negate ? EXPR_AND : EXPR_OR;
    TRY(bound_test(z, sc, low_op, x, &value, lo, a->location, &t[0]));
    TRY(bound_test(z, sc, high_op, x, &value, hi, a->location, &t[1]));
    *out = expr_bool(z->a, inner, 2, t);
    if (sym) {
        TRY(bound_test(z, sc, low_op, x, &value, hi, a->location, &t[2]));
        TRY(bound_test(z, sc, high_op, x, &value, lo, a->location, &t[3]));
        struct expr *swapped = expr_bool(z->a, inner, 2, t + 2);
        *out = expr_bool(z->a, outer, 2, (struct expr *[]){*out, swapped});
    }
    *out = is_large ? once_around(z, subject, value, *out) : *out;
    return NULL;
}

static struct status *node_nullif(struct analyzer *z, struct scope *sc, const PgQuery__AExpr *a,
                                  struct expr **out)
{
    struct expr *l, *r, *test;
    TRY(analyze_expr(z, sc, a->lexpr, &l));
    TRY(analyze_expr(z, sc, a->rexpr, &r));
    struct expr *subject = l, *value = once_value(z, subject);
    l = value;
    TRY(make_op(z, "=", l, r, a->location, &test));
    /* The result is the left side as the comparison takes it: varchar as text, numeric beside
     * float8 as float8. */
    const struct func_def *f;
    type_oid left = l->type, right = 0, result = 0, mark = query_ctid(z->q, l);
    if (mark == 0 && (l->type != TYPE_TID || query_ctid(z->q, r) == 0) &&
        status_consume(resolve_op(z, slice_str("="), l->type, r->type, &f, &left, &right, &result))) {
        left = l->type; /* It is a user's operator, or one between two kinds of rows. */
    }
    if (left != l->type) {
        TRY(coerce(z, l, left, -1, CAST_IMPLICIT, &l));
    }
    struct expr *e = expr_bool(z->a, EXPR_CASE, 3,
                               (struct expr *[]){test, expr_null(z->a, l->type, l->typmod), l});
    e->type = l->type;
    e->typmod = l->typmod;
    e->has_else = true;
    e->location = a->location;
    *out = ctid_marked(once_around(z, subject, value, e), mark);
    return NULL;
}

static struct status *node_a_expr(struct analyzer *z, struct scope *sc, const PgQuery__AExpr *a,
                                  struct expr **out)
{
    const char *op = operator_name(z, a->name, a->n_name);
    switch ((int)a->kind) {
    case PG_QUERY__A__EXPR__KIND__AEXPR_OP_ANY:
        return node_any(z, sc, a, false, out);
    case PG_QUERY__A__EXPR__KIND__AEXPR_OP_ALL:
        return node_any(z, sc, a, true, out);
    case PG_QUERY__A__EXPR__KIND__AEXPR_DISTINCT:
        return node_distinct(z, sc, a, false, out);
    case PG_QUERY__A__EXPR__KIND__AEXPR_NOT_DISTINCT:
        return node_distinct(z, sc, a, true, out);
    case PG_QUERY__A__EXPR__KIND__AEXPR_NULLIF:
        return node_nullif(z, sc, a, out);
    case PG_QUERY__A__EXPR__KIND__AEXPR_IN:
        return node_in(z, sc, a, out);
    case PG_QUERY__A__EXPR__KIND__AEXPR_BETWEEN:
    case PG_QUERY__A__EXPR__KIND__AEXPR_NOT_BETWEEN:
    case PG_QUERY__A__EXPR__KIND__AEXPR_BETWEEN_SYM:
    case PG_QUERY__A__EXPR__KIND__AEXPR_NOT_BETWEEN_SYM:
        return node_between(z, sc, a, out);
    default:
        break;
    }
    const PgQuery__RowExpr *lr = as_row(a->lexpr), *rr = as_row(a->rexpr);
    if (lr != NULL && rr != NULL) {
        return node_row_op(z, sc, op, lr, rr, a->location, out);
    }
    if (lr != NULL && a->rexpr != NULL && a->rexpr->node_case == PG_QUERY__NODE__NODE_SUB_LINK &&
        a->rexpr->sub_link->sub_link_type == PG_QUERY__SUB_LINK_TYPE__EXPR_SUBLINK) {
        /* (a, b) = (SELECT x, y ...) */
        PgQuery__SubLink any = *a->rexpr->sub_link;
        any.sub_link_type = PG_QUERY__SUB_LINK_TYPE__ROWCOMPARE_SUBLINK;
        any.testexpr = a->lexpr;
        any.n_oper_name = a->n_name;
        any.oper_name = a->name;
        return analyze_sublink(z, sc, &any, out);
    }
    struct expr *l = NULL, *r;
    if (a->lexpr != NULL) {
        TRY(analyze_expr(z, sc, a->lexpr, &l));
    }
    if (a->rexpr == NULL) {
        return unsupported(z, a->location, "postfix operators");
    }
    TRY(analyze_expr(z, sc, a->rexpr, &r));
    return make_op(z, op, l, r, a->location, out);
}

static struct status *node_null_test(struct analyzer *z, struct scope *sc,
                                     const PgQuery__NullTest *t, struct expr **out)
{
    bool negate = t->nulltesttype == PG_QUERY__NULL_TEST_TYPE__IS_NOT_NULL;
    struct expr *e;
    TRY(analyze_expr(z, sc, t->arg, &e));
    TRY(coerce_unknown(z, &e));
    *out = null_test(z, e, negate);
    (*out)->location = t->location;
    return NULL;
}

static struct status *node_bool_test(struct analyzer *z, struct scope *sc,
                                     const PgQuery__BooleanTest *t, struct expr **out)
{
    static const char *const places[] = {
        "", "IS TRUE", "IS NOT TRUE", "IS FALSE", "IS NOT FALSE", "IS UNKNOWN", "IS NOT UNKNOWN"};
    int kind = (int)t->booltesttype;
    if (kind < 1 || kind > 6) {
        return unsupported(z, t->location, "boolean test");
    }
    struct expr *arg;
    TRY(analyze_expr(z, sc, t->arg, &arg));
    TRY(coerce_bool(z, arg, places[kind], &arg));
    struct expr *e = expr_bool(z->a, EXPR_BOOL_TEST, 1, &arg);
    e->index = (kind - 1) / 2;
    e->negate = (kind - 1) % 2 == 1;
    e->location = t->location;
    *out = e;
    return NULL;
}

static struct status *node_case(struct analyzer *z, struct scope *sc, const PgQuery__CaseExpr *c,
                                struct expr **out)
{
    int n = (int)c->n_args;
    struct expr **args = ARENA_ARRAY(z->a, struct expr *, 2 * n + 1);
    struct expr **results =
        ARENA_ARRAY(z->a, struct expr *, n + 1); /* ELSE first: it has most say in the type */
    struct expr *subject = NULL;
    if (c->arg != NULL) {
        TRY(analyze_expr(z, sc, c->arg, &subject));
        TRY(coerce_unknown(z, &subject));
    }
    struct expr *value = subject != NULL ? once_value(z, subject) : NULL;
    bool is_over = false;
    for (int i = 0; i < n; i++) {
        const PgQuery__CaseWhen *w = c->args[i]->case_when;
        struct expr *test;
        TRY(node_branch(z, sc, w->expr, is_over, &test));
        if (subject != NULL) {
            TRY(make_op(z, "=", value, test, w->location, &test));
        }
        TRY(coerce_bool(z, test, "CASE/WHEN", &args[2 * i]));
        struct datum v = DATUM_NULL;
        bool is_decided = expr_is_decided(z->env, args[2 * i], &v);
        bool is_true = is_decided && !v.is_null && v.i != 0;
        TRY(node_branch(z, sc, w->result, is_over || (is_decided && !is_true), &results[i + 1]));
        is_over |= is_true;
    }
    if (c->defresult != NULL) {
        TRY(node_branch(z, sc, c->defresult, is_over, &results[0]));
    } else {
        results[0] = expr_const(z->a, TYPE_UNKNOWN, DATUM_NULL);
        results[0]->typmod = -1;
        results[0]->location = -1;
    }
    type_oid common, mark = ctid_meet(z, n + 1, results);
    TRY(coerce_common(z, n + 1, results, "CASE", &common));
    for (int i = 0; i < n; i++) {
        args[2 * i + 1] = results[i + 1];
    }
    for (int i = 0; i < n; i++) {
        TRY(srf_refuse(z, sc, args[2 * i], "set-returning functions are not allowed in CASE"));
        TRY(srf_refuse(z, sc, results[i + 1], "set-returning functions are not allowed in CASE"));
    }
    TRY(srf_refuse(z, sc, results[0], "set-returning functions are not allowed in CASE"));
    args[2 * n] = results[0];
    struct expr *e = expr_bool(z->a, EXPR_CASE, 2 * n + 1, args);
    e->type = common;
    e->has_else = true;
    e->location = c->location;
    for (int i = 0; i <= n; i++) {
        e->typmod = i == 0 || e->typmod == results[i]->typmod ? results[i]->typmod : -1;
    }
    *out = ctid_marked(once_around(z, subject, value, e), mark);
    return NULL;
}

static bool note_found(void *found, const Sherd__V1__RoutineDesc *d)
{
    *(bool *)found = d != NULL;
    return false;
}

static bool has_user_casts(const struct plan_env *env)
{
    bool has = false;
    catalog_each_routine_named(env->catalog, env->database_id, ROUTINE_CAST_NAME, note_found, &has);
    return has;
}

static struct status *node_variadic(struct analyzer *z, struct scope *sc, enum expr_kind kind,
                                    const char *what, PgQuery__Node *const *nodes, size_t n,
                                    int location, struct expr **out)
{
    struct expr **args = ARENA_ARRAY(z->a, struct expr *, n + 1);
    bool is_over = false;
    for (size_t i = 0; i < n; i++) {
        struct datum v;
        TRY(node_branch(z, sc, nodes[i], is_over, &args[i]));
        /* A constant with a type might pass through a user's cast, which can give NULL. */
        is_over |= kind == EXPR_COALESCE && i + 1 < n && expr_is_decided(z->env, args[i], &v) &&
                   !v.is_null && (args[i]->type == TYPE_UNKNOWN || !has_user_casts(z->env));
    }
    type_oid common, mark = ctid_meet(z, (int)n, args);
    TRY(coerce_common(z, (int)n, args, what, &common));
    for (size_t i = 0; i < n && kind == EXPR_GREATEST && mark == 0; i++) {
        args[i] = ctid_ordered(z, args[i]);
    }
    if (kind == EXPR_GREATEST && !type_is_comparable(NULL, common, true)) {
        return status_sql(INVALID, "42883", "could not identify a comparison function for type %s",
                          type_text(z, common, -1));
    }
    for (size_t i = 0; i < n && kind == EXPR_COALESCE; i++) {
        TRY(srf_refuse(z, sc, args[i], "set-returning functions are not allowed in COALESCE"));
    }
    struct expr *e = expr_bool(z->a, kind, (int)n, args);
    e->type = common;
    e->typmod = args[0]->typmod;
    for (size_t i = 1; i < n; i++) {
        e->typmod = e->typmod == args[i]->typmod ? e->typmod : -1;
    }
    e->location = location;
    *out = ctid_marked(e, mark);
    return NULL;
}

static struct status *array_of_exprs(struct analyzer *z, struct scope *sc,
                                     const PgQuery__AArrayExpr *a, type_oid element, int32_t typmod,
                                     struct expr **out)
{
    int n = (int)a->n_elements;
    struct expr **args = ARENA_ARRAY(z->a, struct expr *, n + 1);
    bool is_nested = false;
    type_oid mark = 0;
    for (int i = 0; i < n; i++) {
        if (a->elements[i]->node_case == PG_QUERY__NODE__NODE_A_ARRAY_EXPR) {
            is_nested = true;
            TRY(array_of_exprs(z, sc, a->elements[i]->a_array_expr, element, typmod, &args[i]));
        } else {
            TRY(analyze_value(z, sc, a->elements[i], element, &args[i]));
            is_nested |= type_element(args[i]->type) != 0;
        }
    }
    if (element == 0) {
        if (n == 0) {
            return at(
                z,
                status_hint(status_sql(INVALID, "42P18", "cannot determine type of empty array"),
                            "Explicitly cast to the desired type, for example ARRAY[]::integer[]."),
                a->location);
        }
        mark = ctid_meet(z, n, args) != 0 ? TYPE_TID_ARRAY : 0;
        TRY(coerce_common(z, n, args, "ARRAY", &element));
    } else {
        type_oid each = is_nested ? type_array(element) : element;
        for (int i = 0; i < n; i++) {
            TRY(coerce(z, args[i], each, typmod, CAST_EXPLICIT, &args[i]));
        }
    }
    if (element == TYPE_INT2VECTOR || element == TYPE_OIDVECTOR) {
        return unsupported(z, a->location, "arrays of type %s", type_text(z, element, -1));
    }
    if (is_nested || type_element(element) != 0) { /* an array of arrays has their type */
        struct expr *e = expr_bool(z->a, EXPR_ARRAY, n, args);
        e->type = args[0]->type;
        e->location = a->location;
        *out = ctid_marked(e, mark);
        return NULL;
    }
    const struct type_info *ti = type_find(element);
    if (ti == NULL || ti->array_oid == 0) {
        return at(z,
                  status_sql(INVALID, "42704", "could not find array type for data type %s",
                             type_text(z, element, -1)),
                  a->location);
    }
    struct expr *e = expr_bool(z->a, EXPR_ARRAY, n, args);
    e->type = type_array(element);
    e->location = a->location;
    *out = ctid_marked(e, mark);
    return NULL;
}

static struct status *node_cast(struct analyzer *z, struct scope *sc, const PgQuery__TypeCast *c,
                                struct expr **out)
{
    type_oid type, domain;
    int32_t typmod;
    TRY(typename_declared(z, c->type_name, &type, &typmod, &domain));
    struct expr *e;
    if (type_element(type) != 0 && c->arg->node_case == PG_QUERY__NODE__NODE_A_ARRAY_EXPR) {
        TRY(array_of_exprs(z, sc, c->arg->a_array_expr, type_element(type), typmod, out));
        (*out)->location = c->location;
        return cast_declared(z, domain, out);
    }
    if (type_is_row(type) && c->arg->node_case == PG_QUERY__NODE__NODE_ROW_EXPR) {
        TRY(analyze_row(z, sc, c->arg->row_expr, true, &e));
        TRY(coerce(z, e, type, typmod, CAST_EXPLICIT, out));
        return cast_declared(z, domain, out);
    }
    z->is_in_tid_cast = type == TYPE_TID && c->arg->node_case == PG_QUERY__NODE__NODE_COLUMN_REF;
    struct status *st = analyze_expr(z, sc, c->arg, &e);
    z->is_in_tid_cast = false;
    TRY(st);
    if (query_ctid(z->q, e) == type && domain == 0) { /* It has this type, and keeps its mark. */
        *out = e;
        return NULL;
    }
    bool was_const = e->kind == EXPR_CONST && e->type == TYPE_UNKNOWN;
    int location = c->location >= 0 && !was_const ? c->location : e->location;
    if (!was_const && e->type != TYPE_UNKNOWN) {
        e->location = location;
    }
    param_takes_domain(z, e, domain);
    TRY(at(z, coerce(z, e, type, typmod, CAST_EXPLICIT, out), location));
    *out = spatial_cast_result(z, *out, typmod);
    return cast_declared(z, domain, out);
}

static struct status *node_value_function(struct analyzer *z, const PgQuery__SQLValueFunction *v,
                                          struct expr **out)
{
    static const char *const names[] = {NULL,
                                        "current_date",
                                        "current_time",
                                        "current_time",
                                        "current_timestamp",
                                        "current_timestamp",
                                        "localtime",
                                        "localtime",
                                        "localtimestamp",
                                        "localtimestamp",
                                        "current_user",
                                        "current_user",
                                        "current_user",
                                        "session_user",
                                        "current_database",
                                        "current_schema"};
    int op = (int)v->op;
    if (op < 1 || op > 15) {
        return unsupported(z, v->location, "this SQL value function");
    }
    TRY(make_call(z, names[op], 0, NULL, v->location, out));
    if (v->typmod >= 0 && (op == 3 || op == 5 || op == 7 || op == 9)) {
        TRY(IMPLIED(z, coerce(z, *out, (*out)->type, v->typmod, CAST_EXPLICIT, out)));
    }
    return NULL;
}

/* name[0]: its first "char", as pg_dump asks. */
static struct status *char_of_name(struct analyzer *z, struct scope *sc, struct expr *name,
                                   const PgQuery__Node *index, struct expr **out)
{
    struct expr *args[3];
    TRY(analyze_expr(z, sc, index, &args[1]));
    TRY(coerce(z, args[1], TYPE_INT4, -1, CAST_ASSIGNMENT, &args[1]));
    if (args[1]->kind != EXPR_CONST || args[1]->value.is_null) {
        return unsupported(z, name->location, "a subscript of a name that is no constant");
    }
    args[1] = expr_const(z->a, TYPE_INT4, datum_int(args[1]->value.i + 1));
    args[2] = expr_const(z->a, TYPE_INT4, datum_int(1));
    args[1]->typmod = args[2]->typmod = args[1]->location = args[2]->location = -1;
    TRY(IMPLIED(z, coerce(z, name, TYPE_TEXT, -1, CAST_EXPLICIT, &args[0])));
    TRY(make_call(z, "substr", 3, args, name->location, out));
    return IMPLIED(z, coerce(z, *out, TYPE_CHAR, -1, CAST_EXPLICIT, out));
}

static struct status *node_subscript(struct analyzer *z, struct scope *sc,
                                     const PgQuery__AIndirection *ind, struct expr **out)
{
    struct expr *e;
    TRY(analyze_expr(z, sc, ind->arg, &e));
    for (size_t i = 0; i < ind->n_indirection; i++) {
        const PgQuery__Node *n = ind->indirection[i];
        if (n->node_case != PG_QUERY__NODE__NODE_A_INDICES) {
            const char *field = node_string(n);
            if (field == NULL) {
                return unsupported(z, e->location, "row values from \"*\"");
            }
            TRY(record_field(z, e, field, &e));
            continue;
        }
        if (e->type == TYPE_NAME && !n->a_indices->is_slice) {
            TRY(char_of_name(z, sc, e, n->a_indices->uidx, &e));
            continue;
        }
        size_t used;
        bool has_ctids = query_ctid(z->q, e) == TYPE_TID_ARRAY;
        TRY(array_subscripts(z, sc, ind->indirection + i, ind->n_indirection - i, e, &used, &e));
        if (has_ctids) {
            e = ctid_marked(e, type_element(e->type) != 0 ? TYPE_TID_ARRAY : TYPE_TID);
        }
        i += used - 1;
    }
    *out = e;
    return NULL;
}

static struct status *node_expr(struct analyzer *z, struct scope *sc, const PgQuery__Node *n,
                                struct expr **out)
{
    TRY(query_step(z->q, z->f, z->margin));
    if (n == NULL) {
        return unsupported(z, -1, "empty expression");
    }
    switch ((int)n->node_case) {
    case PG_QUERY__NODE__NODE_A_CONST:
        return node_const(z, n->a_const, out);
    case PG_QUERY__NODE__NODE_COLUMN_REF:
        return column_or_new_word(z, sc, n->column_ref, out);
    case PG_QUERY__NODE__NODE_PARAM_REF:
        TRY(variable_find(z, sc, &n->param_ref->base, out));
        return *out != NULL ? NULL : node_param(z, n->param_ref, out);
    case PG_QUERY__NODE__NODE_A_EXPR:
        return node_a_expr(z, sc, n->a_expr, out);
    case PG_QUERY__NODE__NODE_BOOL_EXPR:
        return node_bool(z, sc, n->bool_expr, out);
    case PG_QUERY__NODE__NODE_NULL_TEST:
        return node_null_test(z, sc, n->null_test, out);
    case PG_QUERY__NODE__NODE_BOOLEAN_TEST:
        return node_bool_test(z, sc, n->boolean_test, out);
    case PG_QUERY__NODE__NODE_CASE_EXPR:
        return node_case(z, sc, n->case_expr, out);
    case PG_QUERY__NODE__NODE_COALESCE_EXPR:
        return node_variadic(z, sc, EXPR_COALESCE, "COALESCE", n->coalesce_expr->args,
                             n->coalesce_expr->n_args, n->coalesce_expr->location, out);
    case PG_QUERY__NODE__NODE_MIN_MAX_EXPR: {
        bool least = n->min_max_expr->op == PG_QUERY__MIN_MAX_OP__IS_LEAST;
        TRY(node_variadic(z, sc, EXPR_GREATEST, least ? "LEAST" : "GREATEST", n->min_max_expr->args,
                          n->min_max_expr->n_args, n->min_max_expr->location, out));
        (*out)->negate = least;
        type_oid mark = query_ctid(z->q, *out);
        TRY(collate_node(z, out));
        *out = ctid_marked(*out, mark);
        return NULL;
    }
    case PG_QUERY__NODE__NODE_FUNC_CALL:
        return analyze_func(z, sc, n->func_call, out);
    case PG_QUERY__NODE__NODE_SUB_LINK:
        return analyze_shared_sublink(z, sc, n->sub_link, out);
    case PG_QUERY__NODE__NODE_TYPE_CAST:
        return node_cast(z, sc, n->type_cast, out);
    case PG_QUERY__NODE__NODE_A_ARRAY_EXPR:
        return array_of_exprs(z, sc, n->a_array_expr, 0, -1, out);
    case PG_QUERY__NODE__NODE_A_INDIRECTION:
        return node_subscript(z, sc, n->a_indirection, out);
    case PG_QUERY__NODE__NODE_SQLVALUE_FUNCTION:
        return node_value_function(z, n->sqlvalue_function, out);
    case PG_QUERY__NODE__NODE_COLLATE_CLAUSE:
        return collate_clause(z, sc, n->collate_clause, out);
    case PG_QUERY__NODE__NODE_ROW_EXPR:
        return analyze_row(z, sc, n->row_expr, false, out);
    case PG_QUERY__NODE__NODE_SET_TO_DEFAULT:
        return at(z, status_sql(INVALID, "42601", "DEFAULT is not allowed in this context"),
                  n->set_to_default->location);
    case PG_QUERY__NODE__NODE_GROUPING_FUNC:
        return grouping_call(z, sc, n->grouping_func, out);
    case PG_QUERY__NODE__NODE_NAMED_ARG_EXPR:
        return at(z, status_sql(INVALID, "42601", "an argument is named outside of a call"),
                  n->named_arg_expr->location);
    case PG_QUERY__NODE__NODE_XML_EXPR:
        return analyze_xml(z, sc, n->xml_expr, out);
    case PG_QUERY__NODE__NODE_XML_SERIALIZE:
        return analyze_xml_serialize(z, sc, n->xml_serialize, out);
    case PG_QUERY__NODE__NODE_CURRENT_OF_EXPR:
        return current_of(z, sc, n->current_of_expr, out);
    default:
        return analyze_sql_json(z, sc, n, out);
    }
}

struct status *analyze_expr(struct analyzer *z, struct scope *sc, const PgQuery__Node *n,
                            struct expr **out)
{
    z->implies_calls = false;
    unsigned domain_values = z->q->domain_values;
    TRY(node_expr(z, sc, n, out));
    lost_domain_after_node(z, n, domain_values, *out);
    trace_expr(z, sc, n, *out);
    /* In a deep expression, most of the work is done on the way back up. */
    return (*out)->nargs > 0 ? query_step(z->q, z->f, 0) : NULL;
}

struct status *analyze_cond(struct analyzer *z, struct scope *sc, const PgQuery__Node *n,
                            const char *place, struct expr **out)
{
    struct expr *e;
    const char *saved = sc->place, *saved_srf = sc->srf_place;
    sc->place = strcmp(place, "HAVING") == 0    ? saved
                : strcmp(place, "JOIN/ON") == 0 ? "JOIN conditions"
                                                : place;
    sc->srf_place = sc->place != NULL ? sc->place : place;
    struct status *st = analyze_expr(z, sc, n, &e);
    sc->place = saved;
    sc->srf_place = saved_srf;
    TRY(st);
    return coerce_bool(z, e, place, out);
}
