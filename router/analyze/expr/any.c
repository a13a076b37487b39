/* See any.h. */
#include "any.h"

#include "analyze/execute_right.h"
#include "collate.h"
#include "record.h"
#include "row_address.h"
#include "row_address_order.h"
#include "row_address_test.h"
#include "user_operators.h"

struct built_in {
    const struct func_def *f;
    type_oid left, right, result;
};

/* An untyped array is first taken to hold the left side's type, and else what the operator wants. */
static struct status *resolve(struct analyzer *z, const char *symbol, type_oid left, type_oid array,
                              struct built_in *out)
{
    struct slice op = slice_str(strcmp(symbol, "!=") == 0 ? "<>" : symbol);
    type_oid element = array != TYPE_UNKNOWN ? type_element(array) : type_compared_as(left);
    struct status *st =
        resolve_op(z, op, left, element, &out->f, &out->left, &out->right, &out->result);
    if (st == NULL || array != TYPE_UNKNOWN) {
        return st;
    }
    status_free(st);
    return resolve_op(z, op, left, TYPE_UNKNOWN, &out->f, &out->left, &out->right, &out->result);
}

struct status *make_any(struct analyzer *z, const char *op, struct expr *left, struct expr *array,
                        bool is_all, int location, struct expr **out)
{
    if (array->type != TYPE_UNKNOWN && type_element(array->type) == 0) {
        return at(z,
                  status_sql(INVALID, "42809", "op ANY/ALL (array) requires array on right side"),
                  location);
    }
    TRY(ctid_any(z, op, left, array, is_all, location, out));
    if (*out == NULL) {
        TRY(user_operator_any(z, op, left, array, is_all, location, out));
    }
    if (*out != NULL) {
        return NULL;
    }
    struct expr *member = expr_null(z->a, type_element(array->type), -1);
    if (type_is_record(left->type) && type_is_record(member->type) && left->type != member->type) {
        left =
            composite_as_record(z, left); /* It takes the members' type if its fields are alike. */
        TRY(composite_meet(z, &left, &member));
    }
    struct built_in b = {0};
    TRY(at(z, resolve(z, operator_symbol(op), left->type, array->type, &b), location));
    if (b.result != TYPE_BOOL) {
        return at(
            z,
            status_sql(INVALID, "42809", "op ANY/ALL (array) requires operator to yield boolean"),
            location);
    }
    TRY(coerce(z, left, b.left, -1, CAST_IMPLICIT, &left));
    left = ctid_guard_argument(z, left, b.f);
    const struct type_info *element = type_find(b.right);
    if (element == NULL || element->array_oid == 0) {
        return unsupported(z, location, "arrays of type %s", type_text(z, b.right, -1));
    }
    TRY(coerce(z, array, type_array(b.right), -1, CAST_IMPLICIT, &array));
    array = ctid_ordered_argument(z, array, b.f);
    *out = expr_bool(z->a, EXPR_ANY_ARRAY, 2, (struct expr *[]){left, array});
    (*out)->func = b.f;
    (*out)->negate = is_all;
    (*out)->location = location;
    (*out)->is_implied = z->implies_calls;
    execute_note(z->env, *out);
    return collate_node(z, out);
}
