/* See comparison.h. */
#include "comparison.h"

#include "analyze/analyze_limits.h"
#include "analyze/execute_right.h"
#include "analyze/refusal.h"
#include "analyze/rel_facts.h"
#include "any.h"
#include "base/stack.h"
#include "base/turn.h"
#include "collate.h"
#include "record.h"
#include "row_address.h"
#include "row_address_test.h"
#include "user_operators.h"

enum { REPEATED_WEIGHT_MAX = 1 << 20 };

/* ---- operands that are used several times ---- */

/* For a construct that becomes a tree with several copies of e. Nested, it grows exponentially. */
static struct status *may_repeat(const struct expr *e, size_t copies)
{
    return (size_t)expr_weight(e) * copies > REPEATED_WEIGHT_MAX ? stack_too_deep() : NULL;
}

/* A placeholder for e, which once_around() defines. */
static struct expr *placeholder(struct analyzer *z, const struct expr *e)
{
    struct expr *v = ARENA_NEW(z->a, struct expr);
    *v = (struct expr){.kind = EXPR_VALUE,
                       .type = e->type,
                       .typmod = e->typmod,
                       .negate = true,
                       .collation = collation_of(z->q, e),
                       .domain =
                           query_has_lost_domain(z->q, e) ? DOMAIN_LOST : query_domain(z->q, e),
                       .location = e->location};
    return ctid_marked(v, query_ctid(z->q, e));
}

static bool may_differ(const struct analyzer *z, const struct expr *e)
{
    return expr_has_effects(z->q, e) || expr_locks_rows(z->q, e);
}

struct expr *once_value(struct analyzer *z, struct expr *e)
{
    return expr_weight(e) > COPIED_WEIGHT_MAX || may_differ(z, e) ? placeholder(z, e) : e;
}

struct expr *once_around(struct analyzer *z, struct expr *e, const struct expr *value,
                         struct expr *user)
{
    if (value == e) {
        return user;
    }
    struct expr *once = expr_bool(z->a, EXPR_ONCE, 2, (struct expr *[]){e, user});
    once->type = user->type;
    once->typmod = user->typmod;
    once->collation = collation_of(z->q, user);
    once->location = user->location;
    return once;
}

/* ---- rows ---- */

/* Replaces the pair by the fields of a placeholder, and returns the row that it stands for. */
static struct expr *pair_once(struct analyzer *z, struct expr **pair, struct expr **out_value)
{
    const char **names = ARENA_ARRAY(z->a, const char *, 2);
    struct expr **fields = ARENA_ARRAY(z->a, struct expr *, 2);
    for (int i = 0; i < 2; i++) {
        names[i] = "";
        fields[i] = pair[i]->type != TYPE_UNKNOWN ? pair[i] : expr_null(z->a, TYPE_TEXT, -1);
    }
    struct expr *row = record_make(z, 2, fields, names, pair[0]->location);
    *out_value = placeholder(z, row);
    for (int i = 0; i < 2; i++) {
        const struct expr *e = pair[i];
        if (e->type != TYPE_UNKNOWN) {
            pair[i] = row_field(z, *out_value, i, e->type, e->typmod);
            pair[i]->collation = collation_of(z->q, e);
            pair[i]->domain = query_has_lost_domain(z->q, e) ? DOMAIN_LOST : query_domain(z->q, e);
            pair[i]->domain = pair[i]->domain != 0 ? pair[i]->domain : e->type;
        }
    }
    return row;
}

struct status *make_row_op(struct analyzer *z, const char *op, int n, struct expr **left,
                           struct expr **right, int location, struct expr **out)
{
    op = n > 1 ? operator_symbol(op) : op;
    bool is_eq = strcmp(op, "=") == 0, is_ne = strcmp(op, "<>") == 0 || strcmp(op, "!=") == 0;
    if (is_eq || is_ne || n == 1) {
        struct expr **terms = ARENA_ARRAY(z->a, struct expr *, n);
        for (int i = 0; i < n; i++) {
            TRY(make_op(z, op, left[i], right[i], location, &terms[i]));
        }
        *out = n == 1 ? terms[0] : expr_bool(z->a, is_eq ? EXPR_AND : EXPR_OR, n, terms);
        return NULL;
    }
    if (strpbrk(op, "<>") == NULL || (n > 1 && op[strspn(op, "<>=~")] != '\0')) {
        return at(z,
                  status_sql(UNSUPPORTED, "0A000",
                             "could not determine interpretation of row comparison operator %s",
                             op),
                  location);
    }
    /* (a, b) < (c, d): a < c OR (a = c AND b < d); the last pair decides between < and <=. */
    bool is_less = strchr(op, '<') != NULL;
    const char *strict = op[0] == '~' ? (is_less ? "~<~" : "~>~") : is_less ? "<" : ">";
    struct expr *e;
    z->implies_calls =
        op[1] == '\0' || strcmp(op + 1, "=") == 0; /* It only tests the sort order. */
    TRY(implied_end(z, make_op(z, op, left[n - 1], right[n - 1], location, &e)));
    for (int i = n - 2; i >= 0; i--) {
        struct expr *less, *equal, *value = NULL, *pair[] = {left[i], right[i]};
        bool needs_once = may_differ(z, pair[0]) || may_differ(z, pair[1]);
        struct expr *row = needs_once ? pair_once(z, pair, &value) : NULL;
        TRY(may_repeat(pair[0], 2));
        TRY(may_repeat(pair[1], 2));
        TRY(IMPLIED(z, make_op(z, strict, pair[0], pair[1], location, &less)));
        TRY(IMPLIED(z, make_op(z, "=", pair[0], pair[1], location, &equal)));
        e = expr_bool(
            z->a, EXPR_OR, 2,
            (struct expr *[]){less, expr_bool(z->a, EXPR_AND, 2, (struct expr *[]){equal, e})});
        e = once_around(z, row, value, e);
    }
    *out = e;
    return NULL;
}

/* ---- when a common type can stand in for the operator ---- */

/* Returns 0 if there is no type that all of the expressions can be cast to. */
static type_oid common_type(struct analyzer *z, int n, struct expr *const *args)
{
    type_oid *types = ARENA_ARRAY(z->a, type_oid, n);
    type_oid common = 0;
    for (int i = 0; i < n; i++) {
        types[i] = args[i]->type;
    }
    bool exists = !status_consume(type_common(types, n, "IN", &common));
    for (int i = 0; i < n && exists; i++) {
        exists = can_cast(z->env, types[i], common, CAST_IMPLICIT);
    }
    return exists ? common : 0;
}

struct equality {
    const struct func_def *func;
    type_oid left, right, result;
};

static struct status *resolve_equality(struct analyzer *z, type_oid x, type_oid y,
                                       struct equality *out)
{
    return resolve_op(z, slice_str("="), x, y, &out->func, &out->left, &out->right, &out->result);
}

/* Whether the implicit cast never fails, and keeps different values apart. */
static bool is_lossless(type_oid from, type_oid to)
{
    return from == to || (type_is_integer(from) && (type_is_integer(to) || to == TYPE_NUMERIC)) ||
           (from == TYPE_FLOAT4 && to == TYPE_FLOAT8) || (from == TYPE_NAME && to == TYPE_TEXT);
}

/* Whether `x op y`, where op is = or <>, is the same as comparing both as values of that type. */
static bool compares_as(struct analyzer *z, const char *op, struct expr *x, struct expr *y,
                        type_oid common)
{
    struct equality own = {0};
    struct equality shared = {0};
    if (common == 0) {
        return false;
    }
    /* Arrays of a type without equality are compared by their bytes either way. */
    if ((!type_has_order(common) && type_element(common) == 0) ||
        user_operator_is_implied(z, op, x, y)) {
        return false;
    }
    if (status_consume(resolve_equality(z, common, common, &shared))) {
        return true;
    }
    if (status_consume(resolve_equality(z, x->type, y->type, &own))) {
        return false; /* The search for the operator reports that. */
    }
    return is_lossless(own.left, shared.left) && is_lossless(own.right, shared.left);
}

/* ---- IN ---- */

static struct status *coerce_all(struct analyzer *z, int n, struct expr **args, type_oid type)
{
    for (int i = 0; i < n; i++) {
        TRY(coerce(z, args[i], type, -1, CAST_IMPLICIT, &args[i]));
        if (i % EXPRS_A_TURN == EXPRS_A_TURN - 1) {
            TRY(turn_share(z->f));
        }
    }
    return NULL;
}

static struct status *in_by_type(struct analyzer *z, int n, struct expr **args, type_oid common,
                                 bool negate, int location, struct expr **out)
{
    struct equality equality = {0};
    TRY(at(z, resolve_equality(z, common, common, &equality), location));
    for (int i = 0; i < n && equality.left == TYPE_OID; i++) {
        if (args[i]->type == TYPE_UNKNOWN) { /* regclass reads names, and oid does not. */
            TRY(coerce(z, args[i], common, -1, CAST_IMPLICIT, &args[i]));
        }
    }
    TRY(coerce_all(z, n, args, equality.left));
    *out = expr_bool(z->a, EXPR_IN, n, args);
    (*out)->func = equality.func;
    (*out)->negate = negate;
    (*out)->location = location;
    execute_note(z->env, *out);
    return collate_node(z, out);
}

/* Columns of outer queries do not count. */
static bool has_own_column(const struct scope *sc, const struct expr *e)
{
    bool has = e->kind == EXPR_COLUMN;
    for (int i = 0; has && i < sc->nouter; i++) {
        has = sc->outer[i] != e->index;
    }
    for (int i = 0; !has && i < e->nargs; i++) {
        has = has_own_column(sc, e->args[i]);
    }
    return has;
}

/* As in PostgreSQL, two or more items without columns form an array, whose type they have in common
 * with the subject. Each other item is compared with the subject on its own. */
struct in_list {
    struct expr *subject;
    type_oid element; /* 0: there is no array */
    int nelements, nothers;
    struct expr **elements, **others;
};

static struct in_list split_list(struct analyzer *z, const struct scope *sc, int n,
                                 struct expr **args)
{
    struct expr **fixed = ARENA_ARRAY(z->a, struct expr *, n);
    struct in_list l = {
        .subject = args[0], .elements = fixed + 1, .others = ARENA_ARRAY(z->a, struct expr *, n)};
    fixed[0] = args[0];
    for (int i = 1; i < n; i++) {
        if (has_own_column(sc, args[i])) {
            l.others[l.nothers++] = args[i];
        } else {
            l.elements[l.nelements++] = args[i];
        }
    }
    l.element = l.nelements > 1 ? common_type(z, l.nelements + 1, fixed) : 0;
    if (type_array(l.element) == 0 || type_is_record(l.element) || !type_has_order(l.element)) {
        return (struct in_list){.subject = args[0], .nothers = n - 1, .others = args + 1};
    }
    return l;
}

static bool list_compares_as(struct analyzer *z, const char *op, const struct in_list *l,
                             type_oid common)
{
    bool does =
        l->element == 0 ||
        (is_lossless(type_compared_as(l->element), type_compared_as(common)) &&
         compares_as(z, op, l->subject,
                     l->element == l->subject->type ? l->subject : expr_null(z->a, l->element, -1),
                     common));
    for (int i = 0; does && i < l->nothers; i++) {
        bool is_repeated =
            i > 0 && l->others[i]->type == l->others[i - 1]->type &&
            query_domain(z->q, l->others[i]) == query_domain(z->q, l->others[i - 1]) &&
            !query_has_lost_domain(z->q, l->others[i]);
        does = is_repeated || compares_as(z, op, l->subject, l->others[i], common);
    }
    return does;
}

static struct status *in_by_operators(struct analyzer *z, const struct in_list *l, bool negate,
                                      int location, struct expr **out)
{
    const char *op = negate ? "<>" : "=";
    struct expr **terms = ARENA_ARRAY(z->a, struct expr *, l->nothers + 1);
    int n = 0;
    TRY(may_repeat(l->subject, (size_t)l->nothers + 1));
    if (l->element != 0) {
        TRY(coerce_all(z, l->nelements, l->elements, l->element));
        struct expr *array = expr_bool(z->a, EXPR_ARRAY, l->nelements, l->elements);
        array->type = type_array(l->element);
        if (query_domain(z->q, l->subject) != 0 || query_has_lost_domain(z->q, l->subject)) {
            array->domain = DOMAIN_LOST;
        }
        TRY(make_any(z, op, l->subject, array, negate, location, &terms[n++]));
    }
    for (int i = 0; i < l->nothers; i++, n++) {
        TRY(make_op(z, op, l->subject, l->others[i], location, &terms[n]));
        TRY(coerce_bool(z, terms[n], "IN", &terms[n]));
        TRY(query_step(z->q, z->f, 0));
    }
    *out = n == 1 ? terms[0] : expr_bool(z->a, negate ? EXPR_AND : EXPR_OR, n, terms);
    return NULL;
}

struct status *make_in(struct analyzer *z, const struct scope *sc, int n, struct expr **args,
                       bool negate, int location, struct expr **out)
{
    const char *op = negate ? "<>" : "=";
    if (n == 2) {
        return make_op(z, op, args[0], args[1], location, out);
    }
    TRY(ctid_in(z, n, args, negate, location, out));
    if (*out != NULL) {
        return NULL;
    }
    struct in_list list = split_list(z, sc, n, args);
    type_oid common = common_type(z, n, args);
    if (common == 0 || !type_has_order(common)) {
        return in_by_operators(z, &list, negate, location, out);
    }
    if (!list_compares_as(z, op, &list, common)) {
        /* Otherwise a parameter would get the first item's type, which may round its value. */
        if (args[0]->kind == EXPR_PARAM && args[0]->type == TYPE_UNKNOWN) {
            TRY(coerce(z, args[0], common, -1, CAST_IMPLICIT, &list.subject));
        }
        struct status *st = in_by_operators(z, &list, negate, location, out);
        if (st == NULL || !is_only_inspected(z->env)) {
            return st;
        }
        status_free(st); /* A stored list may need the common type. */
    }
    return in_by_type(z, n, args, common, negate, location, out);
}

/* ---- IS DISTINCT FROM ---- */

static bool is_null_literal(const struct expr *e)
{
    return e->kind == EXPR_CONST && e->type == TYPE_UNKNOWN && e->value.is_null;
}

static struct expr *is_null(struct analyzer *z, struct expr *e, bool negate)
{
    struct expr *test = expr_bool(z->a, EXPR_IS_NULL, 1, &e);
    test->negate = negate;
    return test;
}

/* EXPR_DISTINCT would call such rows different, whatever their values. The operator raises an error. */
static bool has_dissimilar_fields(struct analyzer *z, struct expr *const *pair)
{
    struct target_list x = {0};
    struct target_list y = {0};
    if (pair[0]->type != TYPE_RECORD || !record_fields(z, pair[0], &x) ||
        !record_fields(z, pair[1], &y)) {
        return false;
    }
    bool has = false;
    for (int i = 0; x.n == y.n && i < x.n; i++) {
        has |= x.exprs[i]->type != y.exprs[i]->type ||
               (x.exprs[i]->type == TYPE_RECORD && x.exprs[i]->typmod != y.exprs[i]->typmod);
    }
    return has;
}

/* (x IS NOT NULL AND y IS NOT NULL AND x = y) OR (x IS NULL AND y IS NULL), which can use an index. */
static struct status *same_by_operator(struct analyzer *z, struct expr **pair, int location,
                                       struct expr **out)
{
    struct expr *both = NULL;
    struct expr *value = NULL;
    struct expr *equal = NULL;
    if (once_value(z, pair[0]) != pair[0] || once_value(z, pair[1]) != pair[1]) {
        both = pair_once(z, pair, &value);
    }
    struct expr *tested[] = {pair[0], pair[1]};
    TRY(coerce_unknown(z, &tested[0]));
    TRY(coerce_unknown(z, &tested[1]));
    TRY(make_op(z, "=", pair[0], pair[1], location, &equal));
    TRY(coerce_bool(z, equal, "IS DISTINCT FROM", &equal));
    struct expr *values[] = {is_null(z, tested[0], true), is_null(z, tested[1], true), equal};
    struct expr *nulls[] = {is_null(z, tested[0], false), is_null(z, tested[1], false)};
    struct expr *either[] = {expr_bool(z->a, EXPR_AND, 3, values),
                             expr_bool(z->a, EXPR_AND, 2, nulls)};
    *out = once_around(z, both, value, expr_bool(z->a, EXPR_OR, 2, either));
    return NULL;
}

struct status *make_distinct(struct analyzer *z, struct expr *x, struct expr *y, bool negate,
                             int location, struct expr **out)
{
    if (is_null_literal(x) ||
        is_null_literal(y)) { /* The other may have a type without equality. */
        struct expr *other = is_null_literal(y) ? x : y;
        TRY(coerce_unknown(z, &other));
        *out = is_null(z, other, !negate);
        return NULL;
    }
    /* The operator must exist, and it gives parameters their types. */
    TRY(make_op(z, "=", x, y, location, out));
    struct expr *pair[] = {x, y};
    bool has_ctid = query_ctid(z->q, x) != 0 || query_ctid(z->q, y) != 0;
    TRY(composite_meet(z, &pair[0], &pair[1]));
    type_oid common = common_type(z, 2, pair);
    bool needs_operator = !compares_as(z, "=", x, y, common);
    if (!has_ctid && (needs_operator || has_dissimilar_fields(z, pair))) {
        TRY(same_by_operator(z, needs_operator ? (struct expr *[]){x, y} : pair, location, out));
        *out = negate ? *out : expr_bool(z->a, EXPR_NOT, 1, out);
        return NULL;
    }
    for (int i = 0; i < 2; i++) { /* A literal beside a cidr may be any inet. */
        if (common == TYPE_CIDR && pair[i]->type == TYPE_UNKNOWN) {
            TRY(coerce(z, pair[i], TYPE_INET, -1, CAST_IMPLICIT, &pair[i]));
        }
    }
    TRY(coerce_common(z, 2, pair, "IS DISTINCT FROM", &common));
    *out = expr_bool(z->a, EXPR_DISTINCT, 2, pair);
    (*out)->negate = negate;
    (*out)->location = location;
    return collate_node(z, out);
}
