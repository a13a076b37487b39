/* See row_address_test.h. */
#include "row_address_test.h"

#include "analyze/rel_facts.h"
#include "any.h"
#include "record.h"
#include "row_address.h"
#include "row_address_version.h"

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

static struct status *limit_column(struct analyzer *z, struct expr *column, int field,
                                   struct expr *addresses, struct expr **io)
{
    type_oid array = type_element(column->type) == 0 ? type_array(column->type) : 0;
    struct expr *args[] = {addresses, expr_null(z->a, column->type, -1),
                           expr_const(z->a, TYPE_INT4, datum_int(field))};
    return array != 0 ? limit_to(z, column, address_expr(z, ADDRESS_KEYS, array, 3, args), io)
                      : NULL;
}

static struct status *limit_record(struct analyzer *z, struct expr *key, struct expr *addresses,
                                   struct expr **io)
{
    struct target_list fields;
    if (!record_fields(z, key, &fields)) {
        return NULL;
    }
    struct expr **args = ARENA_ARRAY(z->a, struct expr *, fields.n + 1);
    args[0] = addresses;
    for (int i = 0; i < fields.n; i++) {
        args[i + 1] = expr_null(z->a, fields.exprs[i]->type, -1);
    }
    return limit_to(z, key, address_expr(z, ADDRESS_ROWS, TYPE_RECORD_ARRAY, fields.n + 1, args),
                    io);
}

static bool is_partitioned(const struct query *q, const struct expr *column)
{
    const struct rel *table = column->kind == EXPR_COLUMN ? q->vars[column->index].table : NULL;
    return table != NULL && table->table->partition_key != NULL;
}

static struct status *limit_key(struct analyzer *z, struct expr *key, struct expr *addresses,
                                struct expr **io)
{
    struct expr **columns = NULL;
    int n = ctid_columns(key, &columns);
    if (n > 0 && is_partitioned(z->q, columns[0])) { /* Partitions are pruned by single columns. */
        for (int i = 0; i < n; i++) {
            TRY(limit_column(z, columns[i], i, addresses, io));
        }
        return NULL;
    }
    if (type_element(key->type) != 0) { /* An array cannot hold arrays, but records of them. */
        const char **name = ARENA_NEW(z->a, const char *);
        *name = "key";
        key = ctid_as_key(z, key);
        key = row_unless_null(z, key, record_make(z, 1, &key, name, -1));
    }
    return key->type == TYPE_RECORD ? limit_record(z, key, addresses, io)
                                    : limit_column(z, key, -1, addresses, io);
}

/* A test for equality with addresses, after which the session checks a row that has passed it. */
static struct expr *checked(struct analyzer *z, struct expr *key, struct expr *test)
{
    struct expr *found = address_expr(z, ADDRESS_FOUND, TYPE_BOOL, 2, (struct expr *[]){test, key});
    for (int i = 0; i < test->nargs; i++) {
        const struct expr *e = test->args[i];
        if (e->kind == EXPR_CALL && strcmp(e->func->name, "currtid2") == 0) {
            ctid_append_trust(z, found, TRUST_ANY); /* It asks for the newest version. */
        }
    }
    return found;
}

/* The condition that a row is at one of the addresses, from the test that compares them. */
static struct status *find_rows(struct analyzer *z, struct expr *key, struct expr *addresses,
                                struct expr *test, struct expr **out)
{
    *out = checked(z, key, test);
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
    if (cond->kind != EXPR_OR || cond->args[0]->kind != EXPR_IS_NULL ||
        cond->args[0]->args[0]->kind != EXPR_CALL) {
        return false;
    }
    const struct expr *keys = cond->args[0]->args[0];
    if (keys->func != address_function(ADDRESS_KEYS)) {
        return keys->func == address_function(ADDRESS_ROWS);
    }
    type_oid type = keys->args[1]->type;
    return keys->args[2]->value.i >= 0 || (type != TYPE_INT2 && type != TYPE_INT4);
}

/* ---- ranges ---- */

static struct status *compare_with_end(struct analyzer *z, struct expr *key, const char *op,
                                       struct expr *const *bound, bool is_last, struct expr **out)
{
    struct expr *args[] = {bound[0], expr_null(z->a, key->type, -1), bound[1],
                           expr_const(z->a, TYPE_BOOL, datum_bool(is_last)), bound[2]};
    return make_op(z, op, expr_copy(z->a, key), address_expr(z, ADDRESS_BOUND, TYPE_INT8, 5, args),
                   -1, out);
}

static struct status *limit_integers(struct analyzer *z, struct expr *key, struct expr *address,
                                     const char *op, struct expr **io)
{
    bool is_upper = op[0] == '<';
    struct expr *bound[] = {address, expr_const(z->a, TYPE_BOOL, datum_bool(is_upper)),
                            expr_const(z->a, TYPE_BOOL, datum_bool(op[1] == '='))};
    struct expr *first = NULL, *last = NULL;
    TRY(compare_with_end(z, key, is_upper ? ">=" : "<", bound, false, &first));
    TRY(compare_with_end(z, key, is_upper ? "<=" : ">", bound, true, &last));
    *io = expr_and(z->a, is_upper ? expr_and(z->a, first, last) : either(z, first, last), *io);
    return NULL;
}

/* No hashed key lies below the first hash. The term is NULL and not false for a key that is NULL, a
 * difference that the planner drops from conditions. It then ends the scan before it begins. */
static struct expr *reaches_hashes(struct analyzer *z, struct expr *key, struct expr *address)
{
    struct expr *reaches = address_expr(z, ADDRESS_REACHES, TYPE_BOOL, 2,
                                        (struct expr *[]){address, expr_null(z->a, key->type, -1)});
    return either(z, reaches, expr_and(z->a, is_null(z, key), expr_null(z->a, TYPE_BOOL, -1)));
}

/* ORDER BY ctid sorts by the key, so the address of a row is compared by its key too. A tid that no
 * row can have, such as (1000,0), divides the addresses. */
static struct status *compare_order(struct analyzer *z, const char *op, struct expr *key,
                                    struct expr *address, struct expr *by_address,
                                    struct expr **out)
{
    struct expr *by_key = NULL;
    struct expr *other = address_expr(z, ADDRESS_KEY, key->type, 2,
                                      (struct expr *[]){address, expr_null(z->a, key->type, -1)});
    key = ctid_as_key(z, key);
    TRY(make_op(z, op, key, other, -1, &by_key));
    *out = expr_bool(z->a, EXPR_CASE, 3, (struct expr *[]){is_null(z, other), by_address, by_key});
    (*out)->has_else = true;
    if (!is_same_for_all_rows(address)) {
        return NULL;
    }
    bool is_upper = op[0] == '<';
    if (key->type == TYPE_INT2 || key->type == TYPE_INT4 || key->type == TYPE_INT8) {
        return limit_integers(z, key, address, op, out);
    }
    *out = expr_and(z->a, *out, either(z, is_null(z, other), expr_copy(z->a, by_key)));
    *out = is_upper ? expr_and(z->a, reaches_hashes(z, key, address), *out) : *out;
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

/* ctid stands for a key that is a string, so an address in such a value would match no row. */
static struct status *refuse_string(const struct expr *key, const struct expr *other)
{
    type_oid type = type_element(other->type) != 0 ? type_element(other->type) : other->type;
    if (!type_is_string(key->type) || !type_is_string(type) || !is_same_for_all_rows(other)) {
        return nullptr;
    }
    return status_hint(status_sql(INVALID, "42883", "a ctid cannot be compared with a string"),
                       "Cast the value to tid, or use the primary key.");
}

static struct expr *negated(struct analyzer *z, struct expr *e)
{
    return expr_bool(z->a, EXPR_NOT, 1, (struct expr *[]){e});
}

static struct status *compare(struct analyzer *z, const char *op, struct expr *key,
                              struct expr *other, int location, struct expr **out)
{
    struct expr *test = NULL;
    TRY(refuse_string(key, other));
    if (!is_address(z, other, TYPE_TID)) {
        return NULL;
    }
    bool is_unequal = strcmp(op, "<>") == 0;
    TRY(coerce(z, other, TYPE_TID, -1, CAST_IMPLICIT, &other));
    TRY(make_op(z, is_unequal ? "=" : op, address_expr(z, ADDRESS_PEEK, TYPE_TID, 1, &key), other,
                location, &test));
    if (strcmp(op, "=") == 0) {
        return find_rows(z, key, array_of(z, 1, &other), test, out);
    }
    *out = is_unequal ? negated(z, checked(z, key, test)) : test;
    return is_unequal || expr_is_volatile(other)
               ? NULL
               : IMPLIED(z, compare_order(z, op, key, other, test, out));
}

/* Both operands are marked. */
static struct status *between_ctids(struct analyzer *z, const char *op, struct expr *left,
                                    struct expr *right, int location, struct expr **out)
{
    if (!ctid_have_same_key(z, left, right)) {
        return make_op(z, op, ctid_as_address(z, left), ctid_as_address(z, right), location, out);
    }
    if (strcmp(op, "||") == 0 &&
        (query_ctid(z->q, left) == TYPE_TID_ARRAY || query_ctid(z->q, right) == TYPE_TID_ARRAY)) {
        TRY(make_op(z, op, ctid_as_key(z, left), ctid_as_key(z, right), location, out));
        *out = ctid_marked(*out, TYPE_TID_ARRAY);
    }
    return NULL;
}

/* Whether tids have this operator, with an operand that is not marked. */
static bool takes_address(struct analyzer *z, const char *op, const struct expr *left,
                          const struct expr *right)
{
    const struct func_def *f = NULL;
    type_oid marks[] = {query_ctid(z->q, left), query_ctid(z->q, right)}, want[2] = {0}, result = 0;
    if (status_consume(resolve_op(z, slice_str(op), marks[0] != 0 ? marks[0] : left->type,
                                  marks[1] != 0 ? marks[1] : right->type, &f, &want[0], &want[1],
                                  &result))) {
        return false;
    }
    const struct expr *other = marks[0] != 0 ? right : left;
    type_oid type = want[marks[0] != 0];
    return (type != TYPE_TID && type != TYPE_TID_ARRAY) || is_address(z, other, type);
}

struct status *ctid_op(struct analyzer *z, const char *op, struct expr *left, struct expr *right,
                       int location, struct expr **out)
{
    *out = NULL;
    if (left == NULL || (query_ctid(z->q, left) == 0 && query_ctid(z->q, right) == 0)) {
        return NULL;
    }
    bool is_left = query_ctid(z->q, left) != 0;
    if (is_left && query_ctid(z->q, right) != 0) {
        return between_ctids(z, op, left, right, location, out);
    }
    struct expr *key = is_left ? left : right, *other = is_left ? right : left;
    if (mirrored(op) != NULL && query_ctid(z->q, key) == TYPE_TID) {
        return compare(z, is_left ? op : mirrored(op), key, other, location, out);
    }
    if (!takes_address(z, op, left, right)) {
        return NULL;
    }
    return make_op(z, op, ctid_as_address(z, left), ctid_as_address(z, right), location, out);
}

struct status *ctid_any(struct analyzer *z, const char *op, struct expr *left, struct expr *array,
                        bool is_all, int location, struct expr **out)
{
    bool is_ctid = query_ctid(z->q, left) == TYPE_TID;
    *out = NULL;
    if (query_ctid(z->q, array) == TYPE_TID_ARRAY) {
        if (is_ctid ? ctid_have_same_key(z, left, array) : !is_address(z, left, TYPE_TID)) {
            return NULL;
        }
        return make_any(z, op, left, ctid_as_address(z, array), is_all, location, out);
    }
    TRY(is_ctid ? refuse_string(left, array) : nullptr);
    if (!is_ctid || !is_address(z, array, TYPE_TID_ARRAY)) {
        return NULL;
    }
    bool is_equal = strcmp(op, "=") == 0, is_unequal = strcmp(op, "<>") == 0;
    TRY(coerce(z, array, TYPE_TID_ARRAY, -1, CAST_IMPLICIT, &array));
    TRY(make_any(z, is_unequal ? "=" : op, address_expr(z, ADDRESS_PEEK, TYPE_TID, 1, &left), array,
                 is_all != is_unequal, location, out));
    if (is_equal && !is_all) {
        return find_rows(z, left, array, *out, out);
    }
    *out = is_equal || is_unequal ? checked(z, left, *out) : *out;
    *out = is_unequal ? negated(z, *out) : *out;
    return NULL;
}

struct status *ctid_in(struct analyzer *z, int n, struct expr **args, bool negate, int location,
                       struct expr **out)
{
    bool has_address = false;
    *out = NULL;
    if (query_ctid(z->q, args[0]) != TYPE_TID) {
        (void)ctid_meet(z, n, args);
        return NULL;
    }
    for (int i = 1; i < n && !has_address; i++) {
        TRY(refuse_string(args[0], args[i]));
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

/* ---- UPDATE and DELETE ---- */

// NOLINTNEXTLINE(misc-no-recursion): expressions are a tree
static bool has_select_of_addresses(const struct query *q, const struct expr *e, bool is_address)
{
    bool has = e->kind == EXPR_SUBPLAN && e->nargs == 0 &&
               (e->subkind == SUBPLAN_SCALAR || e->subkind == SUBPLAN_ARRAY) &&
               (is_address || q->vars[q->subplans[e->index]->outs[0]].ctid != 0);
    is_address |= e->kind == EXPR_CALL && e->func == address_function(ADDRESS_FOUND);
    for (int i = 0; i < e->nargs && !has; i++) {
        has = has_select_of_addresses(q, e->args[i], is_address);
    }
    return has;
}

struct rel *ctid_rows_to_test(struct analyzer *z, struct rel *rows, const struct expr *cond)
{
    /* A row of a single table that has changed is tested again, and would still have its ctid. In a
     * join it makes the statement start again, with the sub-select (plan/row_locks.h). */
    bool needs_join = rows->kind == REL_TABLE && cond != nullptr && !z->q->has_locks &&
                      has_select_of_addresses(z->q, cond, false);
    return needs_join ? rel_join(z->q, JOIN_INNER, rows, rel_new(z->q, REL_ONE, NULL)) : rows;
}
