/* See row_address_test.h. */
#include "row_address_test.h"

#include "analyze/refusal.h"
#include "any.h"
#include "catalog/table.h"
#include "record.h"
#include "row_address.h"

constexpr uint32_t FUNC_CURRTID2 = 1294;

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

/* make_op() without the guards of row_address_order.h. */
static struct status *own_op(struct analyzer *z, const char *op, struct expr *left,
                             struct expr *right, int location, struct expr **out)
{
    z->compares_ctids = true;
    struct status *st = make_op(z, op, left, right, location, out);
    z->compares_ctids = false;
    return st;
}

/* ---- lists ---- */

/* Adds `keys IS NULL OR subject = ANY (keys)`, by which the primary index finds the rows. */
static struct status *limit_to(struct analyzer *z, struct expr *subject, struct expr *keys,
                               struct expr **io)
{
    struct expr *among = NULL;
    TRY(make_any(z, "=", expr_copy(z->a, ctid_as_key(z, subject)), keys, false, -1, &among));
    *io = expr_and(z->a, *io, either(z, is_null(z, keys), among));
    return NULL;
}

static bool is_partitioned(const struct query *q, const struct expr *column)
{
    const struct rel *table = column->kind == EXPR_COLUMN ? q->vars[column->index].table : NULL;
    return table != NULL && table->table->partition_key != NULL;
}

/* The keys at these addresses, or with field >= 0 that column of each. */
static struct expr *keys_at(struct analyzer *z, const struct target_list *fields, int field,
                            struct expr *addresses)
{
    struct expr **args = ARENA_ARRAY(z->a, struct expr *, fields->n + 2);
    args[0] = addresses;
    args[1] = expr_const(z->a, TYPE_INT4, datum_int(field));
    for (int i = 0; i < fields->n; i++) {
        args[i + 2] = expr_null(z->a, fields->exprs[i]->type, -1);
    }
    type_oid type = field >= 0 ? type_array(fields->exprs[field]->type) : TYPE_RECORD_ARRAY;
    return address_expr(z, ADDRESS_KEYS, type, fields->n + 2, args);
}

static struct status *limit_key(struct analyzer *z, struct expr *key, struct expr *addresses,
                                struct expr **io)
{
    struct target_list fields;
    struct expr **columns = NULL;
    if (!record_fields(z, key, &fields)) {
        return NULL;
    }
    int n = ctid_columns(key, &columns);
    if (n == 0 || !is_partitioned(z->q, columns[0])) {
        return limit_to(z, key, keys_at(z, &fields, -1, addresses), io);
    }
    for (int i = 0; i < n; i++) { /* Partitions are pruned by single columns. */
        bool has_array = type_element(columns[i]->type) == 0 && type_array(columns[i]->type) != 0;
        TRY(has_array ? limit_to(z, columns[i], keys_at(z, &fields, i, addresses), io) : NULL);
    }
    return NULL;
}

/* The condition that a row is at one of the addresses, from the test that compares them. */
static struct status *find_rows(struct analyzer *z, struct expr *key, struct expr *addresses,
                                struct expr *test, struct expr **out)
{
    *out = address_expr(z, ADDRESS_FOUND, TYPE_BOOL, 2, (struct expr *[]){test, key});
    if (expr_is_volatile(addresses)) {
        return NULL;
    }
    if (is_same_for_all_rows(addresses)) {
        return IMPLIED(z, limit_key(z, key, addresses, out));
    }
    *out = expr_and(z->a, test, *out); /* A hash join needs the equality by itself. */
    bool may_join = test->kind == EXPR_CALL && !expr_has_kind(addresses, EXPR_SUBPLAN);
    return may_join ? IMPLIED(z, limit_key(z, key, addresses, out)) : NULL;
}

bool ctid_may_scan(const struct expr *cond)
{
    return cond->kind == EXPR_OR && cond->args[0]->kind == EXPR_IS_NULL &&
           cond->args[0]->args[0]->kind == EXPR_CALL &&
           cond->args[0]->args[0]->func == address_function(ADDRESS_KEYS);
}

/* ---- ranges ---- */

/* ORDER BY ctid sorts by the key, so the address of a row is compared by its key too, and stands for all
 * versions of that row. A tid that no row can have, such as (1000,0), divides the addresses,
 * unless by_address is NULL. */
static struct status *compare_order(struct analyzer *z, const char *op, struct expr *key,
                                    struct expr *address, struct expr *by_address,
                                    struct expr **out)
{
    bool is_upper = op[0] == '<', is_behind_row = is_upper == (op[1] == '=');
    struct expr *args[] = {address, expr_const(z->a, TYPE_BOOL, datum_bool(is_upper)),
                           expr_const(z->a, TYPE_XID, datum_int(is_behind_row ? UINT32_MAX : 0)),
                           expr_const(z->a, TYPE_BOOL, datum_bool(by_address != NULL))};
    struct expr *by_key = NULL, *bound = address_expr(z, ADDRESS_BOUND, TYPE_RECORD, 4, args);
    TRY(own_op(z, op, ctid_as_key(z, key), bound, -1, &by_key));
    if (by_address == NULL) {
        *out = by_key;
        return NULL;
    }
    *out = expr_bool(z->a, EXPR_CASE, 3, (struct expr *[]){is_null(z, bound), by_address, by_key});
    (*out)->has_else = true;
    if (is_same_for_all_rows(address)) {
        *out = expr_and(z->a, *out, either(z, is_null(z, bound), expr_copy(z->a, by_key)));
    }
    return NULL;
}

/* ---- operators ---- */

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

/* ctid sorts by its key, and a tid by its number, so a program that mixes the two would miss rows. */
static struct status *refuse_order(const struct analyzer *z)
{
    return refuse_use(z->env, ctid_misleads("a ctid cannot be compared by its order in this form",
                                            "Compare the table's own ctid with one value or with "
                                            "another ctid, or use the primary key."));
}

static struct status *compare(struct analyzer *z, const char *op, struct expr *key,
                              struct expr *other, int location, struct expr **out)
{
    struct expr *test = NULL;
    bool is_equality = strcmp(op, "=") == 0;
    if (is_equality && other->kind == EXPR_CALL && other->func->id == FUNC_CURRTID2 &&
        !expr_is_volatile(other->args[1])) { /* the present version of the row at that address */
        TRY(IMPLIED(z, compare_order(z, ">=", key, other->args[1], NULL, &test)));
        TRY(IMPLIED(z, compare_order(z, "<=", key, other->args[1], NULL, out)));
        *out = expr_and(z->a, test, *out);
        return NULL;
    }
    TRY(ctid_is_order(op) && other->kind == EXPR_COLUMN && other->type == TYPE_TID ? refuse_order(z)
                                                                                   : NULL);
    TRY(coerce(z, other, TYPE_TID, -1, CAST_IMPLICIT, &other));
    TRY(own_op(z, op, address_expr(z, ADDRESS_PEEK, TYPE_TID, 1, &key), other, location, &test));
    if (is_equality) {
        return find_rows(z, key, array_of(z, 1, &other), test, out);
    }
    *out = test;
    return strcmp(op, "<>") == 0 || expr_is_volatile(other)
               ? NULL
               : IMPLIED(z, compare_order(z, op, key, other, test, out));
}

/* Both operands are marked, and have keys of one type. */
static struct status *between_keys(struct analyzer *z, const char *op, struct expr *left,
                                   struct expr *right, int location, struct expr **out)
{
    bool has_array =
        query_ctid(z->q, left) == TYPE_TID_ARRAY || query_ctid(z->q, right) == TYPE_TID_ARRAY;
    if (mirrored(op) == NULL && !has_array) {
        return make_op(z, op, ctid_as_address(z, left), ctid_as_address(z, right), location, out);
    }
    TRY(IMPLIED(z, own_op(z, op, ctid_as_key(z, left), ctid_as_key(z, right), location, out)));
    *out = ctid_marked(*out, strcmp(op, "||") == 0 ? TYPE_TID_ARRAY : 0);
    return NULL;
}

struct status *ctid_op(struct analyzer *z, const char *op, struct expr *left, struct expr *right,
                       int location, struct expr **out)
{
    *out = NULL;
    if (left == NULL || (query_ctid(z->q, left) == 0 && query_ctid(z->q, right) == 0)) {
        return NULL;
    }
    bool is_left = query_ctid(z->q, left) != 0;
    struct expr *key = is_left ? left : right, *other = is_left ? right : left;
    if (query_ctid(z->q, other) != 0 && ctid_have_same_key(left, right)) {
        return between_keys(z, op, left, right, location, out);
    }
    if (mirrored(op) != NULL && query_ctid(z->q, key) == TYPE_TID && is_address(other, TYPE_TID)) {
        return compare(z, is_left ? op : mirrored(op), key, other, location, out);
    }
    return make_op(z, op, ctid_as_address(z, left), ctid_as_address(z, right), location, out);
}

struct status *ctid_any(struct analyzer *z, const char *op, struct expr *left, struct expr *array,
                        bool is_all, int location, struct expr **out)
{
    type_oid mark = query_ctid(z->q, left), array_mark = query_ctid(z->q, array);
    *out = NULL;
    if ((mark == 0 && array_mark == 0) ||
        (mark == TYPE_TID && array_mark == TYPE_TID_ARRAY && ctid_have_same_key(left, array))) {
        return NULL;
    }
    TRY(ctid_is_order(op) ? refuse_order(z) : NULL);
    if (mark != TYPE_TID || !is_address(array, TYPE_TID_ARRAY)) {
        return make_any(z, op, ctid_as_address(z, left), ctid_as_address(z, array), is_all,
                        location, out);
    }
    TRY(coerce(z, array, TYPE_TID_ARRAY, -1, CAST_IMPLICIT, &array));
    TRY(make_any(z, op, address_expr(z, ADDRESS_PEEK, TYPE_TID, 1, &left), array, is_all, location,
                 out));
    return !is_all && strcmp(op, "=") == 0 ? find_rows(z, left, array, *out, out) : NULL;
}

struct status *ctid_in(struct analyzer *z, int n, struct expr **args, bool negate, int location,
                       struct expr **out)
{
    bool are_addresses = query_ctid(z->q, args[0]) == TYPE_TID;
    *out = NULL;
    for (int i = 1; i < n && are_addresses; i++) {
        are_addresses = is_address(args[i], TYPE_TID);
    }
    if (!are_addresses) {
        (void)ctid_meet(z, n, args);
        return NULL;
    }
    for (int i = 1; i < n; i++) {
        TRY(coerce(z, args[i], TYPE_TID, -1, CAST_IMPLICIT, &args[i]));
    }
    return ctid_any(z, negate ? "<>" : "=", args[0], array_of(z, n - 1, args + 1), negate, location,
                    out);
}
