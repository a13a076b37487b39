/* See row_address_order.h. */
#include "row_address_order.h"

#include "analyze/analyze.h"
#include "analyze/refusal.h"
#include "record.h"
#include "row_address.h"

// NOLINTNEXTLINE(misc-no-recursion): a type cannot contain itself
static bool may_hold_address(struct analyzer *z, type_oid type, int32_t typmod)
{
    type_oid item = type_element(type) != 0 ? type_element(type) : type;
    struct target_list fields;
    if (!type_is_record(item)) {
        return item == TYPE_TID;
    }
    if (!record_fields(z, expr_null(z->a, item, typmod), &fields)) {
        return true;
    }
    bool may = false;
    for (int i = 0; i < fields.n && !may; i++) {
        may = may_hold_address(z, fields.exprs[i]->type, fields.exprs[i]->typmod);
    }
    return may;
}

static bool needs_guard(struct analyzer *z, const struct expr *e)
{
    if (z->compares_ctids || query_ctid(z->q, e) != 0) {
        return false;
    }
    z->q->orders_tids |= e->type == TYPE_TID || e->type == TYPE_TID_ARRAY;
    return ctid_may_be_guarded(z) && !z->env->is_sealed && z->table_expr == NULL &&
           may_hold_address(z, e->type, e->typmod);
}

struct expr *ctid_ordered(struct analyzer *z, struct expr *e)
{
    if (!needs_guard(z, e)) {
        return e;
    }
    struct expr *guarded = address_expr(z, ADDRESS_ORDERED, e->type, 1, &e);
    guarded->typmod = e->typmod;
    guarded->domain = query_domain(z->q, e);
    return guarded;
}

struct expr *ctid_ordered_argument(struct analyzer *z, struct expr *e, const struct func_def *f)
{
    static const char *const names[] = {
        "min",        "max",          "tidlarger",     "tidsmaller", "bttidcmp",    "btrecordcmp",
        "btarraycmp", "array_larger", "array_smaller", "array_sort", "width_bucket"};
    if (e->type != TYPE_TID && type_element(e->type) == 0 && !type_is_record(e->type)) {
        return e;
    }
    bool compares = f->op != NULL && ctid_is_order(f->op);
    for (size_t i = 0; i < sizeof(names) / sizeof(*names) && !compares; i++) {
        compares = strcmp(f->name, names[i]) == 0;
    }
    return compares ? ctid_ordered(z, e) : e;
}

struct expr *ctid_order_test(struct analyzer *z, struct expr *key)
{
    struct expr *args[] = {expr_const(z->a, TYPE_BOOL, datum_bool(true)), key};
    return needs_guard(z, key) ? address_expr(z, ADDRESS_ORDERED, TYPE_BOOL, 2, args) : NULL;
}

struct status *ctid_refuse_order()
{
    return ctid_misleads("a ctid has no order once it is stored or passed on as a value",
                         "Sort or compare the ctid in the query that reads its table, or use the "
                         "primary key.");
}

struct status *ctid_check_definition(const struct analyzer *z)
{
    return z->q->has_stored_ctid && z->q->orders_tids
               ? refuse_use(
                     z->env,
                     ctid_misleads("the ctid of a view or a function body has no order",
                                   "Use the primary key, or a function whose body is a string."))
               : NULL;
}
