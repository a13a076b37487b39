/* See role_constant.h. */
#include "role_constant.h"

#include "analyze/refusal.h"
#include "catalog/derived/row_values.h"

/* An oid stays with its role. The constraint of a partition has its bounds in that form. */
static bool has_only_oids(struct slice text)
{
    for (size_t i = 0; i < text.len; i++) {
        if (slice_has_prefix(slice_make(text.data + i, text.len - i), slice_str("NULL"))) {
            i += strlen("NULL") - 1;
        } else if (strchr("0123456789{,}()[:]=- \"\\", text.data[i]) == nullptr) {
            return false;
        }
    }
    return true;
}

// NOLINTNEXTLINE(misc-no-recursion): a type cannot contain itself
static bool holds_role(const struct catalog *c, type_oid type)
{
    const Sherd__V1__TypeDesc *row = row_type_in(c, type);
    bool holds = type == TYPE_REGROLE || type_element(type) == TYPE_REGROLE;
    for (size_t i = 0; row != nullptr && i < row->n_fields && !holds; i++) {
        holds = !row->fields[i]->dropped && holds_role(c, row->fields[i]->type);
    }
    return holds;
}

struct status *role_literal_refuse(const struct catalog *c, type_oid type, struct slice text)
{
    return holds_role(c, type) && !has_only_oids(text) ? role_constant_error(type) : nullptr;
}

struct status *role_constant_error(type_oid type)
{
    const char *form = type == TYPE_REGROLE                 ? "'name'::text::regrole"
                       : type_element(type) == TYPE_REGROLE ? "ARRAY['name'::text::regrole]"
                                                            : "ROW('name'::text::regrole, ...)";
    return status_hint(status_new(UNSUPPORTED, "constant of the type regrole cannot be used here"),
                       "To look the name up at each use, write %s.", form);
}

struct status *role_constant_refuse(const struct plan_env *env, const struct expr *e, type_oid to)
{
    /* A restore has no session. It builds the keys of its tables, and must lose no row. */
    if (e->kind != EXPR_CONST || e->type != TYPE_UNKNOWN || e->value.is_null ||
        env->session == nullptr) {
        return nullptr;
    }
    return refuse_use(env, role_literal_refuse(env->catalog, to, datum_slice(&e->value)));
}
