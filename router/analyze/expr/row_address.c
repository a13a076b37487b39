/* See row_address.h. */
#include "row_address.h"

#include "analyze/routine/variable.h"
#include "any.h"
#include "record.h"

/* ---- the session's functions ---- */

#define FUNCTION(text)                                                                             \
    {                                                                                              \
        .name = (text), .class = FUNC_SCALAR, .volatility = FUNC_STABLE, .is_variadic = true,      \
        .needs_session = true, .result = TYPE_ANY, .nargs = 1, .args = {TYPE_ANY},                 \
    }

static const struct func_def functions[ADDRESS_FUNCTIONS] = {
    [ADDRESS_GIVE] = FUNCTION("row_address"), [ADDRESS_PEEK] = FUNCTION("address_of"),
    [ADDRESS_FOUND] = FUNCTION("only_row"),   [ADDRESS_KEY] = FUNCTION("key_at"),
    [ADDRESS_KEYS] = FUNCTION("keys_at"),     [ADDRESS_KEY_TEXT] = FUNCTION("key_text_at")};

enum address_function address_function_of(const struct func_def *f)
{
    enum address_function which = f->id == 0 ? ADDRESS_GIVE : ADDRESS_FUNCTIONS;
    while (which < ADDRESS_FUNCTIONS && f != &functions[which]) {
        which++;
    }
    return which;
}

static struct expr *call(struct analyzer *z, enum address_function which, type_oid result, int n,
                         struct expr *const *given)
{
    struct expr **args = ARENA_ARRAY(z->a, struct expr *, n);
    for (int i = 0; i < n; i++) {
        args[i] = expr_copy(z->a, ctid_as_key(z, given[i]));
    }
    struct expr *e = expr_call(z->a, &functions[which], result, n, args);
    e->typmod = -1;
    e->location = given[0]->location;
    return e;
}

/* ---- the mark ---- */

void ctid_mark(const struct analyzer *z, struct expr *key)
{
    const struct plan_env *env = z->env;
    if (!env->is_ctid_key && !env->is_stored_text && env->view == NULL && env->trace == NULL &&
        key->type != TYPE_TID) {
        key->domain = TYPE_TID;
    }
}

struct expr *ctid_as_key(struct analyzer *z, struct expr *e)
{
    if (!query_is_ctid(z->q, e)) {
        return e;
    }
    struct expr *key = ARENA_NEW(z->a, struct expr);
    type_oid domain = query_domain(z->q, e);
    *key = *e;
    key->domain = domain != 0 ? domain : e->type;
    return key;
}

struct expr *ctid_as_address(struct analyzer *z, struct expr *e)
{
    return query_is_ctid(z->q, e) ? call(z, ADDRESS_GIVE, TYPE_TID, 1, &e) : e;
}

static bool is_string(type_oid type)
{
    const struct type_info *t = type_find(type);
    return t != NULL && t->category == 'S';
}

struct expr *ctid_for_cast(struct analyzer *z, struct expr *e, type_oid to, enum cast_context cc)
{
    return to == TYPE_TID || (cc == CAST_EXPLICIT && is_string(to)) ? ctid_as_address(z, e)
                                                                    : ctid_as_key(z, e);
}

struct expr *address_key_text(struct analyzer *z, struct expr *address)
{
    return call(z, ADDRESS_KEY_TEXT, TYPE_TEXT, 1, &address);
}

/* ---- results ---- */

static void replace_result(struct analyzer *z, struct block *b, int i, struct expr *e)
{
    int *outs = ARENA_ARRAY(z->a, int, b->nouts);
    memcpy(outs, b->outs, sizeof(int) * (size_t)b->nouts);
    outs[i] = query_var_of(z->q, b->names[i], e);
    b->outs = outs;
    b->rel = rel_widen(z->q, b->rel, 1);
    b->rel->exprs[b->rel->nexprs++] = e;
    b->rel->vars[b->rel->nvars++] = outs[i];
}

/* In SELECT ctid, id both columns are one var. */
static bool is_also_unmarked(const struct block *b, const bool *is_ctid, int i)
{
    for (int k = 0; k < b->nouts; k++) {
        if (!is_ctid[k] && b->outs[k] == b->outs[i]) {
            return true;
        }
    }
    return false;
}

void ctid_mark_results(struct analyzer *z, struct block *b, const bool *is_ctid)
{
    for (int i = 0; i < b->nouts; i++) {
        if (is_ctid[i] && is_also_unmarked(b, is_ctid, i)) {
            replace_result(z, b, i, query_column(z->q, b->outs[i]));
        }
        z->q->vars[b->outs[i]].is_ctid = is_ctid[i];
    }
}

/* The body of a SQL function casts its result to the declared type by itself. */
static bool gives_addresses(const struct analyzer *z)
{
    return z->env->variables == NULL || z->env->variables->analyzed == NULL;
}

void ctid_give_results(struct analyzer *z, struct block *b)
{
    for (int i = 0; i < b->nouts && gives_addresses(z); i++) {
        if (z->q->vars[b->outs[i]].is_ctid) {
            replace_result(z, b, i, ctid_as_address(z, query_column(z->q, b->outs[i])));
        }
    }
}

void ctid_give_returning(struct analyzer *z, struct dml *d)
{
    for (int i = 0; i < d->nreturning && gives_addresses(z); i++) {
        d->returning[i] = ctid_as_address(z, d->returning[i]);
    }
}

/* ---- comparisons ---- */

/* Whether e has this type, tid or tid[], or can get it. Other literals are keys. */
static bool is_address(struct analyzer *z, const struct expr *e, type_oid type)
{
    struct datum ignored;
    if (e->type != TYPE_UNKNOWN) {
        return e->type == type;
    }
    return e->kind == EXPR_PARAM ||
           (e->kind == EXPR_CONST && !e->value.is_null &&
            !status_consume(type_input(z->a, NULL, type, -1, datum_slice(&e->value), &ignored)));
}

static struct status *take_addresses(struct analyzer *z, const struct expr *key, type_oid type,
                                     struct expr **io)
{
    if (expr_has_kind(*io, EXPR_PARAM)) {
        z->q->ctid_key_type = key->type;
    }
    return coerce(z, *io, type, -1, CAST_IMPLICIT, io);
}

static bool is_same_for_all_rows(const struct expr *e)
{
    return !expr_has_kind(e, EXPR_COLUMN) && !expr_is_volatile(e);
}

static struct expr *is_null(struct analyzer *z, const struct expr *e)
{
    return expr_bool(z->a, EXPR_IS_NULL, 1, (struct expr *[]){expr_copy(z->a, e)});
}

static struct expr *either(struct analyzer *z, struct expr *x, struct expr *y)
{
    return expr_bool(z->a, EXPR_OR, 2, (struct expr *[]){x, y});
}

static struct expr *array_of(struct analyzer *z, int n, struct expr **addresses)
{
    struct expr *e = expr_bool(z->a, EXPR_ARRAY, n, addresses);
    e->type = TYPE_TID_ARRAY;
    return e;
}

/* Adds `keys IS NULL OR column = ANY (keys)`, by which the primary index finds the rows. */
static struct status *limit_column(struct analyzer *z, struct expr *column, int field,
                                   struct expr *addresses, struct expr **io)
{
    type_oid array = type_element(column->type) == 0 ? type_array(column->type) : 0;
    if (array == 0 || column->type == TYPE_RECORD) {
        return NULL;
    }
    struct expr *among = NULL;
    struct expr *keys = call(z, ADDRESS_KEYS, array, 3,
                             (struct expr *[]){addresses, expr_null(z->a, column->type, -1),
                                               expr_const(z->a, TYPE_INT4, datum_int(field))});
    TRY(make_any(z, "=", expr_copy(z->a, ctid_as_key(z, column)), keys, false, -1, &among));
    *io = expr_and(z->a, *io, either(z, is_null(z, keys), among));
    return NULL;
}

/* The condition that a row is at one of the addresses, from the test that compares them. */
static struct status *find_rows(struct analyzer *z, struct expr *key, struct expr *addresses,
                                struct expr *test, struct expr **out)
{
    *out = call(z, ADDRESS_FOUND, TYPE_BOOL, 2, (struct expr *[]){test, key});
    if (!is_same_for_all_rows(addresses)) { /* A hash join needs the equality by itself. */
        *out = expr_is_volatile(addresses) ? *out : expr_and(z->a, test, *out);
        return NULL;
    }
    if (key->kind != EXPR_CASE || key->type != TYPE_RECORD) {
        return limit_column(z, key, -1, addresses, out);
    }
    const struct expr *row = key->args[1]; /* as system_column.c makes it; the names come last */
    for (int i = 0; i < row->nargs - 1; i++) {
        TRY(limit_column(z, row->args[i], i, addresses, out));
    }
    return NULL;
}

/* ORDER BY ctid sorts by the key, so the address of a row is compared by its key too. A tid that no
 * row can have, such as (1000,0), divides the addresses. */
static struct status *compare_order(struct analyzer *z, const char *op, struct expr *key,
                                    struct expr *address, struct expr *by_address,
                                    struct expr **out)
{
    struct expr *by_key = NULL;
    struct expr *other = call(z, ADDRESS_KEY, key->type, 2,
                              (struct expr *[]){address, expr_null(z->a, key->type, -1)});
    TRY(make_op(z, op, ctid_as_key(z, key), other, -1, &by_key));
    *out = expr_bool(z->a, EXPR_CASE, 3, (struct expr *[]){is_null(z, other), by_address, by_key});
    (*out)->has_else = true;
    if (is_same_for_all_rows(address)) { /* for the primary index */
        *out = expr_and(z->a, *out, either(z, is_null(z, other), expr_copy(z->a, by_key)));
    }
    return NULL;
}

/* The comparison with its sides exchanged; NULL if the operator is no comparison. */
static const char *mirrored(const char *op)
{
    static const char *const pairs[][2] = {{"=", "="}, {"<>", "<>"}, {"<", ">"},
                                           {">", "<"}, {"<=", ">="}, {">=", "<="}};
    for (size_t i = 0; i < sizeof(pairs) / sizeof(*pairs); i++) {
        if (strcmp(pairs[i][0], op) == 0) {
            return pairs[i][1];
        }
    }
    return NULL;
}

struct status *ctid_op(struct analyzer *z, const char *op, struct expr *left, struct expr *right,
                       int location, struct expr **out)
{
    bool is_left = left != NULL && query_is_ctid(z->q, left);
    *out = NULL;
    if (left == NULL || is_left == query_is_ctid(z->q, right) || mirrored(op) == NULL) {
        return NULL;
    }
    struct expr *key = is_left ? left : right, *other = is_left ? right : left, *test = NULL;
    op = is_left ? op : mirrored(op);
    if (is_string(key->type) && is_string(other->type) && other->kind == EXPR_PARAM) {
        /* A driver or a variable may hold the address as a string. */
        other = call(z, ADDRESS_KEY_TEXT, other->type, 1, &other);
        return make_op(z, op, ctid_as_key(z, key), other, location, out);
    }
    if (!is_address(z, other, TYPE_TID)) {
        return NULL;
    }
    TRY(take_addresses(z, key, TYPE_TID, &other));
    TRY(make_op(z, op, call(z, ADDRESS_PEEK, TYPE_TID, 1, &key), other, location, &test));
    if (strcmp(op, "=") == 0) {
        return find_rows(z, key, array_of(z, 1, &other), test, out);
    }
    *out = test;
    return strcmp(op, "<>") == 0 || expr_is_volatile(other)
               ? NULL
               : compare_order(z, op, key, other, test, out);
}

struct status *ctid_any(struct analyzer *z, const char *op, struct expr *left, struct expr *array,
                        bool is_all, int location, struct expr **out)
{
    *out = NULL;
    if (!query_is_ctid(z->q, left) || !is_address(z, array, TYPE_TID_ARRAY)) {
        return NULL;
    }
    TRY(take_addresses(z, left, TYPE_TID_ARRAY, &array));
    TRY(make_any(z, op, call(z, ADDRESS_PEEK, TYPE_TID, 1, &left), array, is_all, location, out));
    return !is_all && strcmp(op, "=") == 0 ? find_rows(z, left, array, *out, out) : NULL;
}

struct status *ctid_in(struct analyzer *z, int n, struct expr **args, bool negate, int location,
                       struct expr **out)
{
    bool has_address = false;
    *out = NULL;
    for (int i = 1; i < n && !has_address && query_is_ctid(z->q, args[0]); i++) {
        has_address = is_address(z, args[i], TYPE_TID);
    }
    if (!has_address) {
        return NULL;
    }
    for (int i = 1; i < n; i++) {
        TRY(coerce(z, args[i], TYPE_TID, -1, CAST_IMPLICIT, &args[i]));
    }
    return ctid_any(z, negate ? "<>" : "=", args[0], array_of(z, n - 1, args + 1), negate, location,
                    out);
}
