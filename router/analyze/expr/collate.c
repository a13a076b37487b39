/*
 * The collation of an expression, by PostgreSQL's rules (manual, 24.2.1): an explicit one wins over
 * those of columns, and these over the default. Two of columns that differ are an error only where
 * the result depends on them.
 */
#include "catalog/collation.h"

#include "analyze/execute_right.h"
#include "analyze/refusal.h"
#include "analyze/type_usage.h"
#include "catalog/routine.h"
#include "collate.h"
#include "regex_call.h"
#include "row_collation.h"
#include "sql/collator.h"
#include "sql/text/casefold.h"

enum { FUNC_ID_RELABEL = 12002, FUNC_ID_COLLATION_FOR = 3162 };
enum { FUNC_ID_COLLATED_ARRAY_SORT = 12130 };

/* ---- derivation ---- */

static uint32_t oid_of(uint32_t collation)
{
    return collation & ~EXPR_COLLATE_EXPLICIT;
}

static int strength(uint32_t c)
{
    return c == 0 ? 0 : c == COLLATION_DEFAULT ? 1 : c == oid_of(c) ? 2 : 3;
}

uint32_t collation_stronger(uint32_t x, uint32_t y)
{
    return x == y || strength(x) > strength(y) ? x
           : strength(x) < strength(y)         ? y
                                               : COLLATION_CONFLICT;
}

uint32_t collation_of(const struct query *q, const struct expr *e)
{
    uint32_t of_type = type_collation(e->type), c = e->collation;
    if (of_type == 0 && e->type != TYPE_UNKNOWN) {
        return 0;
    }
    if (c != 0) {
        return c;
    }
    if (e->kind == EXPR_COLUMN) {
        c = oid_of(q->vars[e->index].collation);
    } else if (e->kind == EXPR_SUBPLAN) {
        c = oid_of(q->vars[q->subplans[e->index]->outs[0]].collation);
    } else {
        for (int i = 0; i < e->nargs; i++) {
            c = collation_stronger(c, collation_of(q, e->args[i]));
        }
    }
    return c != 0 ? c : of_type;
}

static struct status *mismatch(struct analyzer *z, const char *kind, uint32_t x, uint32_t y)
{
    return status_sql(
        INVALID, "42P21", "collation mismatch between %s collations \"%s\" and \"%s\"", kind,
        collation_get(z->env, z->a, oid_of(x)).name, collation_get(z->env, z->a, oid_of(y)).name);
}

struct status *collation_merge(struct analyzer *z, uint32_t x, uint32_t y, uint32_t *out)
{
    *out = collation_stronger(x, y);
    return x != y && (x & y & EXPR_COLLATE_EXPLICIT) != 0 ? mismatch(z, "explicit", x, y) : NULL;
}

static struct status *merge_all(struct analyzer *z, int n, struct expr *const *args, uint32_t *out)
{
    *out = 0;
    for (int i = 0; i < n; i++) {
        TRY(at(z, collation_merge(z, *out, collation_of(z->q, args[i]), out), args[i]->location));
    }
    return NULL;
}

/* Release 1.0.0-rc.1 ignored the collation in these forms, and a key does not tell who computed it. */
struct status *collation_outside_key(struct analyzer *z, uint32_t collation, const char *form)
{
    if ((!z->env->is_key && !z->env->is_sealed) || collation == 0 ||
        oid_of(collation) == COLLATION_DEFAULT) {
        return NULL;
    }
    struct status *st = status_new(
        UNSUPPORTED, "an index or a partition key cannot use %s under this collation", form);
    return refuse_use(
        z->env,
        status_hint(st, "Join single comparisons of text with OR, or write COLLATE \"default\"."));
}

struct status *collate_routine(struct analyzer *z, struct routine *r, struct expr *const *args)
{
    uint32_t collation;
    TRY(merge_all(z, r->ninputs, args, &collation));
    collation = oid_of(collation);
    r->collation =
        collation == COLLATION_DEFAULT || collation == COLLATION_CONFLICT ? 0 : collation;
    return NULL;
}

struct status *collate_set_column(struct analyzer *z, int left, int right, bool compares, int var)
{
    const struct var *v = &z->q->vars[var];
    if (type_collation(v->type) == 0) {
        struct expr *sides[] = {expr_column(z->a, v->type, v->typmod, left),
                                expr_column(z->a, v->type, v->typmod, right)};
        row_collation_note(z->q, var, 2, sides);
        return NULL;
    }
    uint32_t x = z->q->vars[left].collation, y = z->q->vars[right].collation, both;
    TRY(collation_merge(z, x, y, &both));
    z->q->vars[var].collation = oid_of(both);
    return compares && both == COLLATION_CONFLICT && x != both && y != both
               ? status_hint(mismatch(z, "implicit", x, y),
                             "You can choose the collation by applying the COLLATE clause to one "
                             "or both expressions.")
               : NULL;
}

static struct status *undetermined(const char *what)
{
    return status_hint(
        status_sql(INVALID, "42P22", "could not determine which collation to use for %s", what),
        "Use the COLLATE clause to set the collation explicitly.");
}

struct status *collation_sorts_by(const struct plan_env *env, struct arena *a, type_oid type,
                                  uint32_t collation, const char **out)
{
    *out = NULL;
    if (!collator_orders(type)) {
        return NULL;
    }
    if (collation == COLLATION_CONFLICT) {
        return undetermined("string comparison");
    }
    *out = collation_order(
        a, collation_get(env, a, collation != 0 ? oid_of(collation) : type_collation(type)));
    return *out != NULL ? collator_check(*out) : NULL;
}

/* ---- COLLATE ---- */

struct expr *collate_as(struct analyzer *z, struct expr *e, uint32_t collation)
{
    /* A literal or a parameter still waits for its type. Others get a node that stays when they
     * are replaced, as by a column of groups. */
    if (e->kind != EXPR_CONST && e->kind != EXPR_PARAM) {
        struct expr **args = ARENA_NEW(z->a, struct expr *);
        args[0] = e;
        e = expr_call(z->a, func_by_id(FUNC_ID_RELABEL), e->type, 1, args);
        e->typmod = args[0]->typmod;
        e->location = args[0]->location;
    }
    e->collation = collation;
    return e;
}

uint32_t collation_over_table(struct arena *a, const Sherd__V1__TableDesc *t, const struct expr *e)
{
    struct query q = {.arena = a};
    for (size_t i = 0; i < t->n_columns; i++) {
        query_var_column(&q, t->columns[i]);
    }
    return collation_of(&q, e) & ~EXPR_COLLATE_EXPLICIT;
}

uint32_t collation_of_domain(const struct catalog *c, type_oid domain)
{
    const Sherd__V1__TypeDesc *t = domain != 0 ? catalog_type_by_id(c, type_user_id(domain)) : NULL;
    return t != NULL ? t->collation : 0;
}

struct status *collation_may_enter(struct analyzer *z, uint32_t collation, type_oid domain)
{
    uint32_t own = collation_of_domain(z->env->catalog, domain);
    if (own == 0 || strength(collation) < strength(EXPR_COLLATE_EXPLICIT | own) ||
        oid_of(collation) == own) {
        return NULL;
    }
    return status_hint(
        status_sql(
            UNSUPPORTED, "0A000",
            "a value with the collation \"%s\" cannot become one of domain %s, which has its own",
            collation_get(z->env, z->a, oid_of(collation)).name, type_text(z, domain, -1)),
        "Cast first and write COLLATE afterwards. For an aggregate, declare its functions with the "
        "base type.");
}

uint32_t collation_of_field(const struct catalog *c, const Sherd__V1__TypeDesc *t, size_t ordinal)
{
    const Sherd__V1__TableDesc *table = catalog_table_by_id(c, t->id);
    if (table != NULL && ordinal < table->n_columns) {
        return table->columns[ordinal]->collation;
    }
    return ordinal < t->n_fields ? collation_of_domain(c, t->fields[ordinal]->domain) : 0;
}

struct expr *collate_variable(struct analyzer *z, struct expr *e, uint32_t collation)
{
    uint32_t of_type = type_collation(e->type), wanted = collation != 0 ? collation : of_type;
    if (of_type == 0) {
        return e;
    }
    const Sherd__V1__TypeDesc *made =
        type_is_user(wanted) ? collation_get(z->env, z->a, wanted).made : NULL;
    if (made != NULL) {
        query_types(z->q, made);
    }
    return collation_of(z->q, e) != wanted ? collate_as(z, e, wanted) : e;
}

struct expr *collate_declared(struct analyzer *z, struct expr *e, uint32_t collation)
{
    if (collation == 0 || collation_of(z->q, e) == collation) {
        return e;
    }
    return collate_variable(z, e, collation);
}

struct status *collate_clause(struct analyzer *z, struct scope *sc, const PgQuery__CollateClause *c,
                              struct expr **out)
{
    uint32_t oid = 0;
    TRY(analyze_expr(z, sc, c->arg, out));
    TRY(at(z, collation_check_type(z->a, (*out)->type), c->location));
    looks_up(z);
    TRY(at(z, rights_find_collation(z, c->collname, c->n_collname, &oid), c->location));
    if (type_is_user(oid)) {
        query_types(z->q, collation_get(z->env, z->a, oid).made);
    }
    type_oid domain = query_has_lost_domain(z->q, *out) ? DOMAIN_LOST : query_domain(z->q, *out);
    *out = collate_as(z, *out, oid | EXPR_COLLATE_EXPLICIT);
    (*out)->domain = domain != 0 ? domain : (*out)->domain;
    return NULL;
}

/* ---- what depends on it ---- */

/* func(x, locale) or func(x, y, locale) */
static struct expr *call_in(struct analyzer *z, const char *locale, uint32_t func, type_oid result,
                            struct expr *x, struct expr *y)
{
    struct expr **args = ARENA_ARRAY(z->a, struct expr *, 3);
    int n = y != NULL ? 3 : 2;
    args[0] = x;
    args[1] = y;
    args[n - 1] = expr_const(z->a, TYPE_TEXT, datum_bytes(arena_copy(z->a, slice_str(locale))));
    struct expr *e = expr_call(z->a, func_by_id(func), result, n, args);
    e->location = x->location;
    e->is_implied = true;
    return e;
}

struct expr *collated_call(struct analyzer *z, const char *locale, uint32_t func, type_oid result,
                           struct expr *x)
{
    return call_in(z, locale, func, result, x, NULL);
}

static bool is_equality(const char *op)
{
    return op != NULL && (strcmp(op, "=") == 0 || strcmp(op, "<>") == 0);
}

static bool is_ordering(const char *op)
{
    return op != NULL && (op[0] == '<' || op[0] == '>') &&
           (op[1] == '\0' || strcmp(op + 1, "=") == 0);
}

/* x < y is order(x, y) < 0, and x < ANY (a) is 0 < ANY (the order of each element and x). */
static struct status *compare_in(struct analyzer *z, const char *locale, struct expr *e)
{
    struct expr *x = e->args[0], *y = e->args[1], *zero = expr_const(z->a, TYPE_INT4, datum_int(0));
    type_oid left, right, result;
    if (e->kind == EXPR_CALL) {
        e->args[0] = fold(z, call_in(z, locale, FUNC_ID_COLLATED_ORDER, TYPE_INT4, x, y));
        e->args[1] = zero;
    } else {
        e->args[0] = zero;
        e->args[1] = call_in(z, locale, FUNC_ID_COLLATED_ORDER_EACH, TYPE_INT4_ARRAY, x, y);
    }
    return resolve_op(z, slice_str(e->func->op), TYPE_INT4, TYPE_INT4, &e->func, &left, &right,
                      &result);
}

static bool is_call_in(const struct expr *e, uint32_t func, const char *locale)
{
    if (e->kind != EXPR_CALL || e->func->id != func) {
        return false;
    }
    const struct expr *last = e->args[e->nargs - 1];
    return last->kind == EXPR_CONST && !last->value.is_null &&
           slice_eq(datum_slice(&last->value), slice_str(locale));
}

bool collated_operands(const struct expr *e, const char *locale, struct expr **out)
{
    bool is_array = e->kind == EXPR_ANY_ARRAY;
    const struct expr *order = e->args[is_array], *zero = e->args[!is_array];
    if (!is_ordering(e->func->op) && !is_equality(e->func->op)) {
        return false;
    }
    if (is_call_in(order, is_array ? FUNC_ID_COLLATED_ORDER_EACH : FUNC_ID_COLLATED_ORDER,
                   locale) &&
        zero->kind == EXPR_CONST && !zero->value.is_null && zero->value.i == 0) {
        out[0] = order->args[0];
        out[1] = order->args[1];
        return true;
    }
    if (locale_is_nondeterministic(locale) && !is_array &&
        is_call_in(e->args[0], FUNC_ID_COLLATED_KEY, locale) &&
        is_call_in(e->args[1], FUNC_ID_COLLATED_KEY, locale)) {
        out[0] = e->args[0]->args[0];
        out[1] = e->args[1]->args[0];
        return true;
    }
    return false;
}

/* By halves, so that a long list makes no deep tree. */
static struct expr *extreme_in(struct analyzer *z, const char *locale, uint32_t func,
                               struct expr **args, int n)
{
    return n == 1
               ? args[0]
               : call_in(z, locale, func, args[0]->type, extreme_in(z, locale, func, args, n / 2),
                         extreme_in(z, locale, func, args + n / 2, n - n / 2));
}

static bool is_one_of(const char *name, const char *const *names)
{
    while (name != NULL && *names != NULL && strcmp(*names, name) != 0) {
        names++;
    }
    return name != NULL && *names != NULL;
}

/* The function that replaces a support function of indexes, min() or max() under a locale; or 0. */
static uint32_t order_function(const struct func_def *f)
{
    static const char *const orders[] = {
        "bttextcmp",  "bpcharcmp",   "btnamecmp",  "btnametextcmp", "bttextnamecmp",
        "btarraycmp", "btrecordcmp", "citext_cmp", "jsonb_cmp",     NULL};
    static const char *const smaller[] = {"text_smaller", "bpchar_smaller", "array_smaller",
                                          "citext_smaller", NULL};
    static const char *const larger[] = {"text_larger", "bpchar_larger", "array_larger",
                                         "citext_larger", NULL};
    if (f->op != NULL || f->nargs != 2) {
        return 0;
    }
    return is_one_of(f->name, orders)    ? FUNC_ID_COLLATED_ORDER
           : is_one_of(f->name, smaller) ? FUNC_ID_COLLATED_SMALLER
           : is_one_of(f->name, larger)  ? FUNC_ID_COLLATED_LARGER
                                         : 0;
}

static struct status *order_in(struct analyzer *z, uint32_t collation, struct expr **io)
{
    struct expr *e = *io;
    const char *locale;
    for (int i = 0; e->nargs == 2 && i < 2; i++) { /* Shards and indexes can then serve it. */
        if (e->args[i]->kind == EXPR_CONST &&
            collator_ignores(e->args[i]->type, &e->args[i]->value)) {
            return NULL;
        }
    }
    TRY(values_sort_by(z->env, z->q, e->nargs, e->args, collation, &locale));
    if (locale != NULL && e->kind == EXPR_CALL && order_function(e->func) != 0) {
        *io = call_in(z, locale, order_function(e->func), e->type, e->args[0], e->args[1]);
        return NULL;
    }
    if (locale != NULL && e->kind == EXPR_GREATEST) {
        uint32_t func = e->negate ? FUNC_ID_COLLATED_LEAST : FUNC_ID_COLLATED_GREATEST;
        *io = extreme_in(z, locale, func, e->args, e->nargs);
        (*io)->typmod = e->type == TYPE_RECORD ? e->typmod : (*io)->typmod;
        return NULL;
    }
    return locale != NULL ? compare_in(z, locale, e) : NULL;
}

static struct status *sort_array_in(struct analyzer *z, uint32_t collation, struct expr *e)
{
    const char *locale;
    TRY(values_sort_by(z->env, z->q, 1, e->args, collation, &locale));
    if (locale != NULL) {
        struct expr **args = ARENA_ARRAY(z->a, struct expr *, e->nargs + 1);
        args[0] = expr_const(z->a, TYPE_TEXT, datum_bytes(arena_copy(z->a, slice_str(locale))));
        memcpy(args + 1, e->args, sizeof(*args) * (size_t)e->nargs++);
        e->args = args;
        e->func = func_by_id(FUNC_ID_COLLATED_ARRAY_SORT);
    }
    return NULL;
}

static uint32_t case_function(const struct func_def *f)
{
    return strcmp(f->name, "lower") == 0     ? FUNC_ID_COLLATED_LOWER
           : strcmp(f->name, "upper") == 0   ? FUNC_ID_COLLATED_UPPER
           : strcmp(f->name, "initcap") == 0 ? FUNC_ID_COLLATED_INITCAP
                                             : 0;
}

static bool is_ilike(const struct func_def *f)
{
    return f->op != NULL &&
           (strcmp(f->op, "~~*") == 0 || strcmp(f->op, "!~~*") == 0 ||
            strcmp(f->name, "citext_like") == 0 || strcmp(f->name, "citext_nlike") == 0);
}

static bool has_own_lower_case(const char *locale)
{
    return strcmp(locale, "C") == 0 || strncmp(locale, "tr", 2) == 0 ||
           strncmp(locale, "az", 2) == 0 || strncmp(locale, "lt", 2) == 0;
}

static struct status *case_in(struct analyzer *z, uint32_t collation, struct expr **io)
{
    struct expr *e = *io, *sides[2];
    if (collation == COLLATION_CONFLICT) {
        return undetermined(is_ilike(e->func) ? "ILIKE"
                                              : arena_printf(z->a, "%s() function", e->func->name));
    }
    const char *locale = collation_case(z->a, collation_get(z->env, z->a, oid_of(collation)));
    if (locale == NULL) {
        return NULL;
    }
    if (!is_ilike(e->func)) {
        *io = call_in(z, locale, case_function(e->func), TYPE_TEXT, e->args[0], NULL);
        return NULL;
    }
    if (!has_own_lower_case(locale)) { /* then shards and trigram indexes can serve it */
        return NULL;
    }
    if (e->kind == EXPR_ANY_ARRAY || strncmp(e->func->name, "citext", strlen("citext")) == 0) {
        TRY(collation_outside_key(z, collation, "ILIKE with ANY or ALL, or LIKE of citext,"));
    }
    TRY(e->kind == EXPR_ANY_ARRAY ? refuse_use(z->env, need_feature(z, FEATURE_COLLATED_PATTERNS))
                                  : NULL);
    for (int i = 0; i < 2; i++) {
        sides[i] =
            i == 1 && e->kind == EXPR_ANY_ARRAY
                ? call_in(z, locale, FUNC_ID_COLLATED_LOWER_EACH, TYPE_TEXT_ARRAY, e->args[i], NULL)
                : call_in(z, locale, FUNC_ID_COLLATED_LOWER, TYPE_TEXT, e->args[i], NULL);
        sides[i] = expr_is_permitted(z->env, e) ? fold(z, sides[i]) : sides[i];
    }
    const char *like = e->func->op[0] == '!' ? "!~~" : "~~";
    if (e->kind == EXPR_ANY_ARRAY) {
        type_oid left, right, result;
        memcpy(e->args, sides, sizeof(sides));
        return resolve_op(z, slice_str(like), TYPE_TEXT, TYPE_TEXT, &e->func, &left, &right,
                          &result);
    }
    return IMPLIED(z, make_op(z, like, sides[0], sides[1], e->location, io));
}

/* Under "C" and the Turkic locales of the C library, casefold() is lower(), as in PostgreSQL. */
static void casefold_in(struct analyzer *z, uint32_t collation, struct expr **io)
{
    struct collation c = collation_get(
        z->env, z->a, collation != COLLATION_CONFLICT ? oid_of(collation) : COLLATION_DEFAULT);
    const char *locale = collation_case(z->a, c);
    if (locale != NULL) {
        uint32_t func = c.icu_locale != NULL ? FUNC_ID_COLLATED_FOLD : FUNC_ID_COLLATED_LOWER;
        *io = call_in(z, locale, func, TYPE_TEXT, (*io)->args[0], NULL);
    }
}

static struct status *collation_for(struct analyzer *z, uint32_t collation, struct expr **io)
{
    TRY(collation_check_type(z->a, (*io)->args[0]->type));
    *io = expr_null(z->a, TYPE_TEXT, -1);
    if (collation > COLLATION_CONFLICT) {
        (*io)->value = datum_bytes(slice_str(collation_shown(z->env, z->a, oid_of(collation))));
    }
    return NULL;
}

/* ---- nondeterministic collations ---- */

/* As PostgreSQL's message calls it; NULL if the function does not search. */
static const char *search_of(const struct expr *e)
{
    static const char *const likes[] = {"~~", "!~~", NULL};
    static const char *const matches[] = {"~", "!~", "~*", "!~*", NULL};
    static const char *const substrings[] = {
        "strpos",          "position",        "replace",     "split_part",
        "string_to_array", "string_to_table", "starts_with", NULL};
    static const char *const of_arrays[] = {"array_remove", "array_replace", NULL};
    const struct func_def *f = e->func;
    if (f == NULL || f->id >= CATALOG_FIRST_ID || e->nargs < 2) {
        return NULL;
    }
    if (is_one_of(f->op, likes) || is_ilike(f)) {
        return is_ilike(f) ? "ILIKE" : "LIKE";
    }
    if (is_one_of(f->op, matches) || strncmp(f->name, "regexp_", 7) == 0 ||
        (strcmp(f->name, "substring") == 0 && collator_orders(e->args[1]->type))) {
        return "regular expressions";
    }
    return is_one_of(f->name, substrings)  ? "substring searches"
           : is_one_of(f->name, of_arrays) ? f->name
                                           : NULL;
}

/* The locale by which the arguments of e are equal; NULL if their bytes decide. */
static struct status *equality_of(struct analyzer *z, const struct expr *e, const char **out)
{
    uint32_t collation = 0;
    TRY(merge_all(z, e->nargs, e->args, &collation));
    *out = values_equate_by(z->env, z->q, e->nargs, e->args, collation);
    for (int i = 0; collation == COLLATION_CONFLICT && i < e->nargs; i++) {
        if (collation_equates_by(z->env->catalog, e->args[i]->type,
                                 collation_of(z->q, e->args[i]))) {
            return undetermined("string comparison");
        }
    }
    return *out != NULL && collator_orders(e->args[0]->type) ? collator_check(*out) : NULL;
}

static struct status *check_search(struct analyzer *z, const struct expr *e)
{
    const char *search = search_of(e), *locale = NULL;
    TRY(search != NULL ? equality_of(z, e, &locale) : NULL);
    return locale == NULL
               ? NULL
               : status_new(UNSUPPORTED, "nondeterministic collations are not supported for %s",
                            search);
}

struct status *collate_check_search(struct analyzer *z, const struct expr *e)
{
    return refuse_use(z->env, check_search(z, e));
}

static bool looks_for_elements(const struct expr *e)
{
    static const char *const names[] = {"arraycontains",  "arraycontained",  "arrayoverlap",
                                        "array_position", "array_positions", NULL};
    return e->kind == EXPR_CALL && e->func->id < CATALOG_FIRST_ID &&
           is_one_of(e->func->name, names);
}

static void key_arguments(struct analyzer *z, const char *locale, struct expr *e, bool by_elements)
{
    for (int i = 0; i < e->nargs; i++) {
        if (by_elements && type_element(e->args[i]->type) != 0) {
            e->args[i] = fold(z, call_in(z, locale, FUNC_ID_COLLATED_KEY_EACH, TYPE_BYTEA_ARRAY,
                                         e->args[i], NULL));
        } else if (collator_orders(e->args[i]->type) || collator_orders_within(e->args[i]->type)) {
            e->args[i] =
                fold(z, call_in(z, locale, FUNC_ID_COLLATED_KEY, TYPE_BYTEA, e->args[i], NULL));
        }
    }
}

/* x IN (a, b) is x = ANY (ARRAY[a, b]). */
static struct status *list_as_array(struct analyzer *z, struct expr *e)
{
    struct expr *array = expr_bool(z->a, EXPR_ARRAY, e->nargs - 1, e->args + 1);
    type_oid left, right, result;
    array->type = type_array(e->args[1]->type);
    e->kind = EXPR_ANY_ARRAY;
    e->nargs = 2;
    e->args[1] = fold(z, array);
    return resolve_op(z, slice_str(e->negate ? "<>" : "="), TYPE_TEXT, TYPE_TEXT, &e->func, &left,
                      &right, &result);
}

/* A comparison with a given value keeps that value, which an index can look up. One between columns
 * compares keys, which a hash join can use. */
static struct status *equate_in(struct analyzer *z, struct expr *e)
{
    const char *locale = NULL;
    type_oid left, right, result;
    TRY(equality_of(z, e, &locale));
    if (locale == NULL) {
        return NULL;
    }
    if (e->kind == EXPR_DISTINCT || looks_for_elements(e)) {
        key_arguments(z, locale, e, e->kind != EXPR_DISTINCT);
        return NULL;
    }
    if (e->kind == EXPR_IN && type_element(e->args[0]->type) == 0) {
        TRY(list_as_array(z, e));
    }
    bool joins = e->kind == EXPR_CALL && expr_has_kind(e->args[0], EXPR_COLUMN) &&
                 expr_has_kind(e->args[1], EXPR_COLUMN);
    if (e->kind != EXPR_IN && !joins) {
        return compare_in(z, locale, e);
    }
    key_arguments(z, locale, e, false);
    return resolve_op(z, slice_str(e->func->op), TYPE_BYTEA, TYPE_BYTEA, &e->func, &left, &right,
                      &result);
}

static bool tests_equality(const struct expr *e)
{
    return e->kind == EXPR_IN || e->kind == EXPR_DISTINCT || looks_for_elements(e) ||
           (e->func != NULL && e->func->id < CATALOG_FIRST_ID && is_equality(e->func->op));
}

static bool hashes_texts(const struct func_def *f)
{
    /* hashtext() hashes the bytes, because columns and checks of earlier releases hold its results. */
    static const char *const names[] = {"hashtextextended", "hashbpchar", "hashbpcharextended",
                                        NULL};
    return strcmp(f->name, "satisfies_hash_partition") == 0 || is_one_of(f->name, names);
}

/* The constraint of a hash partition has the columns of the key as its last arguments. */
static void hash_by_keys(struct analyzer *z, struct expr *e)
{
    for (int i = 0; i < e->nargs; i++) {
        const char *locale =
            collation_equates_by(z->env->catalog, e->args[i]->type, collation_of(z->q, e->args[i]));
        if (locale != NULL) {
            e->args[i] = call_in(z, locale, FUNC_ID_COLLATED_KEY, TYPE_BYTEA, e->args[i], NULL);
        }
    }
}

struct status *collate_node(struct analyzer *z, struct expr **io)
{
    const struct expr *e = *io;
    bool is_call = e->kind == EXPR_CALL;
    uint32_t collation;
    TRY(merge_all(z, e->nargs, e->args, &collation));
    if (is_call && e->func->id == FUNC_ID_COLLATION_FOR) {
        return collation_for(z, collation, io);
    }
    regex_call_prepare(z, *io);
    bool is_within = e->nargs > 0 && collator_orders_within(e->args[0]->type);
    if (collation == 0 && !is_within) {
        return NULL;
    }
    if (collation == COLLATION_CONFLICT && is_only_inspected(z->env)) {
        (*io)->collation = type_collation(e->type);
        return NULL;
    }
    const struct func_def *written = e->func;
    bool may_be_nondeterministic =
        collation == COLLATION_CONFLICT || type_is_user(oid_of(collation));
    TRY(may_be_nondeterministic ? collate_check_search(z, e) : NULL);
    if ((may_be_nondeterministic || is_within) && tests_equality(e)) {
        TRY(equate_in(z, *io));
    } else if (is_call && hashes_texts(e->func)) {
        hash_by_keys(z, *io);
    } else if (is_call && strcmp(e->func->name, "hashtext") == 0 && !z->env->is_stored_text &&
               collation_equates_by(z->env->catalog, TYPE_TEXT, collation) != NULL) {
        struct status *st =
            status_new(UNSUPPORTED, "nondeterministic collations are not supported for hashtext()");
        return status_hint(st, "Use hashtextextended(), or write COLLATE \"C\" to hash the bytes.");
    } else if (e->kind == EXPR_GREATEST || (e->func != NULL && is_ordering(e->func->op)) ||
               (is_call && order_function(e->func) != 0)) {
        TRY(order_in(z, collation, io));
    } else if (e->func != NULL && (case_function(e->func) != 0 || is_ilike(e->func))) {
        TRY(case_in(z, collation, io));
    } else if (is_call && e->func->id == FUNC_ID_CASEFOLD) {
        casefold_in(z, collation, io);
    } else if (is_call && strcmp(e->func->name, "array_sort") == 0) {
        TRY(sort_array_in(z, collation, *io));
    }
    if (is_call && (*io)->func != written && ((*io)->is_implied || *io == e)) {
        (*io)->is_implied = e->is_implied;
        (*io)->written = (uint16_t)written->id;
    }
    (*io)->collation = type_collation(e->type) != 0 ? collation : 0;
    return NULL;
}

/* DISTINCT sorts by the arguments, after the keys of ORDER BY. */
static void order_by_arguments(struct analyzer *z, struct agg_call *call, const char *locale)
{
    struct agg_order *order = ARENA_ARRAY(z->a, struct agg_order, call->norder + 1);
    for (int i = 0; i < call->norder; i++) {
        order[i] = call->order[i];
    }
    order[call->norder++] = (struct agg_order){.key = call->args[0], .locale = locale};
    call->order = order;
}

struct status *collate_aggregate(struct analyzer *z, struct agg_call *call, uint32_t *out)
{
    TRY(merge_all(z, call->nargs, call->args, out));
    for (int i = 0; i < call->norder; i++) {
        struct agg_order *o = &call->order[i];
        uint32_t of_key = collation_of(z->q, o->key);
        if (call->is_within && i < call->nargs) { /* a hypothetical row's value */
            TRY(collation_merge(z, collation_of(z->q, call->args[i]), of_key, &of_key));
        }
        TRY(values_sort_by(z->env, z->q, 1, &o->key, of_key, &o->locale));
        *out = call->is_within ? of_key : *out;
    }
    const char *built_in = call->func->routine_id == 0 ? call->func->name : "";
    bool is_min = strcmp(built_in, "min") == 0;
    bool is_extreme = is_min || strcmp(built_in, "max") == 0;
    const char *locale = NULL;
    if (is_extreme || (call->is_distinct && strcmp(built_in, "count") != 0)) {
        TRY(values_sort_by(z->env, z->q, 1, call->args, *out, &locale));
    }
    if (locale != NULL && is_extreme) {
        uint32_t func = is_min ? FUNC_ID_COLLATED_MIN : FUNC_ID_COLLATED_MAX;
        call->func = func_by_id(func);
        call->args = call_in(z, locale, func, call->result, call->args[0], NULL)->args;
        call->nargs = 2;
    } else if (locale != NULL) {
        order_by_arguments(z, call, locale);
    }
    *out = type_collation(call->result) != 0 ? *out : 0;
    return NULL;
}
