/* See search_call.h. A constant argument becomes its recipe. Any other is looked up for each row in
 * the book of all the database's objects, which is a constant of the plan. */
#include "search_call.h"

#include "catalog/routine_uses.h"
#include "catalog/search_objects.h"

void search_call_bind(struct analyzer *z, struct expr *call)
{
    if (!func_takes_search_object(call->func) || z->env->catalog == NULL) {
        return;
    }
    struct expr *object = call->args[0];
    if (object->kind == EXPR_CONST &&
        (object->value.is_null || search_type_of((uint32_t)object->value.i) == 0)) {
        return;
    }
    looks_up(z);
    routine_uses_search(z->env);
    struct slice book = search_book(z->env->catalog, z->env->database_id, z->a);
    if (book.len == 0) {
        return;
    }
    /* An index has the call with a constant, which only a plan for the given values can match. */
    z->q->wants_values |= object->kind == EXPR_PARAM;
    struct expr **args = ARENA_ARRAY(z->a, struct expr *, 2);
    args[0] = object;
    args[1] = expr_const(z->a, TYPE_BYTEA, datum_bytes(book));
    /* The trace of the call shares the old arguments, and prints them as they were written. */
    struct expr **own = ARENA_ARRAY(z->a, struct expr *, call->nargs);
    for (int i = 0; i < call->nargs; i++) {
        own[i] = call->args[i];
    }
    call->args = own;
    call->args[0] = fold(z, expr_call(z->a, func_by_id(FUNC_SEARCH_RECIPE), TYPE_BYTEA, 2, args));
    call->func = func_with_recipe(call->func);
}
