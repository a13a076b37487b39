/* See role_constant.h. */
#include "role_constant.h"

#include "analyze/refusal.h"

/* An oid stays with its role. The constraint of a partition has its bounds in that form. */
static bool has_only_oids(struct slice text)
{
    for (size_t i = 0; i < text.len; i++) {
        if (slice_has_prefix(slice_make(text.data + i, text.len - i), slice_str("NULL"))) {
            i += strlen("NULL") - 1;
        } else if (strchr("0123456789{,}[:]=- ", text.data[i]) == nullptr) {
            return false;
        }
    }
    return true;
}

struct status *role_literal_refuse(type_oid type, struct slice text)
{
    if ((type != TYPE_REGROLE && type_element(type) != TYPE_REGROLE) || has_only_oids(text)) {
        return nullptr;
    }
    return role_constant_error(type);
}

struct status *role_constant_error(type_oid type)
{
    return status_hint(status_new(UNSUPPORTED, "constant of the type regrole cannot be used here"),
                       "To look the name up at each use, write %s.",
                       type != TYPE_REGROLE ? "ARRAY['name'::text::regrole]"
                                            : "'name'::text::regrole");
}

struct status *role_constant_refuse(const struct plan_env *env, const struct expr *e, type_oid to)
{
    /* A restore has no session. It builds the keys of its tables, and must lose no row. */
    if (e->kind != EXPR_CONST || e->type != TYPE_UNKNOWN || e->value.is_null ||
        env->session == nullptr) {
        return nullptr;
    }
    return refuse_use(env, role_literal_refuse(to, datum_slice(&e->value)));
}
