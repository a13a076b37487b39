/* Resolves calls of the functions and operators that extensions provide. */
#include "extension_call.h"

#include "analyze/analyze.h"
#include "analyze/parse/new_words.h"
#include "analyze/routine/index_code.h"
#include "catalog/text_rules.h"
#include "late_call.h"
#include "sql/calls.h"
#include "sql/func_query.h"

void extension_needed(struct analyzer *z, uint32_t member)
{
    enum extension e = extension_of(member);
    if (e != EXTENSION_NONE) {
        z->q->extensions |= EXTENSION_BIT(e);
        z->q->extensions_database = z->env->database_id;
    }
}

struct status *extension_resolve(struct analyzer *z, const char *schema, struct slice name,
                                 bool with_internal, const type_oid *args, int nargs, bool star,
                                 const struct func_def **out, type_oid *out_args,
                                 type_oid *out_result)
{
    uint32_t set = schema == NULL                       ? extensions_of_types(args, nargs)
                   : extension_is_system_schema(schema) ? EXTENSION_BIT(EXTENSION_NONE)
                                                        : 0;
    set |= with_internal ? FUNC_INTERNAL_BIT : 0;
    struct status *st = func_resolve_in(set, name, args, nargs, star, out, out_args, out_result);
    uint32_t more =
        st != NULL ? extensions_reached(z->env, extensions_offering(name, false), schema, false)
                   : 0;
    if (more != 0) {
        status_free(st);
        st = func_resolve_in(set | more, name, args, nargs, star, out, out_args, out_result);
    }
    TRY(st);
    TRY(z->env->is_sealed ? sealed_check_function(*out) : NULL);
    extension_needed(z, (*out)->id);
    *out = func_with_search_rules(z->env, *out);
    return NULL;
}

struct status *extension_resolve_op(struct analyzer *z, struct slice op, type_oid left,
                                    type_oid right, const struct func_def **out, type_oid *out_left,
                                    type_oid *out_right, type_oid *out_result)
{
    struct status *st = func_resolve_op(op, left, right, out, out_left, out_right, out_result);
    /* Between two literals an extension's operator of texts goes before one of other types. */
    bool is_open =
        st != NULL || (left == TYPE_UNKNOWN && right == TYPE_UNKNOWN && *out_left != TYPE_TEXT);
    uint32_t more =
        is_open ? extensions_reached(z->env, extensions_offering(op, true), NULL, true) : 0;
    if (more != 0) {
        status_free(st);
        st = func_resolve_op_in(EXTENSION_BIT(EXTENSION_NONE) | more, op, left, right, out,
                                out_left, out_right, out_result);
    }
    TRY(st);
    extension_needed(z, (*out)->id);
    *out = func_with_search_rules(z->env, *out);
    return NULL;
}
