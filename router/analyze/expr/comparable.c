/* The error for keys that cannot be compared. */
#include "comparable.h"

#include "analyze/refusal.h"

// NOLINTNEXTLINE(misc-no-recursion): a type cannot contain itself
bool type_is_comparable(const struct catalog *c, type_oid type, bool is_sorted)
{
    type_oid element = type_element(type) != 0 ? type_element(type) : type;
    const Sherd__V1__TypeDesc *row =
        c != NULL && type_is_row(element) ? catalog_type_by_id(c, type_user_id(element)) : NULL;
    for (size_t i = 0; row != NULL && i < row->n_fields; i++) {
        if (!row->fields[i]->dropped && !type_is_comparable(c, row->fields[i]->type, is_sorted)) {
            return false;
        }
    }
    return type_has_order(type) && !(is_sorted && (element == TYPE_CID || element == TYPE_XID));
}

bool type_is_key(type_oid type)
{
    return type_has_order(type) && type != TYPE_CID && type_element(type) != TYPE_CID;
}

/* Whether PostgreSQL can hash a type that has an order. */
// NOLINTNEXTLINE(misc-no-recursion): a type cannot contain itself
static bool has_hash(const struct plan_env *env, type_oid type)
{
    type_oid part = type_element(type) != 0 ? type_element(type) : range_subtype(type);
    if (part != 0) {
        return has_hash(env, part);
    }
    const Sherd__V1__TypeDesc *row =
        type_is_row(type) ? catalog_type_by_id(env->catalog, type_user_id(type)) : NULL;
    for (size_t i = 0; row != NULL && i < row->n_fields; i++) {
        if (!row->fields[i]->dropped && !has_hash(env, row->fields[i]->type)) {
            return false;
        }
    }
    switch (type) {
    case TYPE_MONEY:
    case TYPE_BIT:
    case TYPE_VARBIT:
    case TYPE_TSVECTOR:
    case TYPE_TSQUERY:
    case TYPE_CUBE:
    case TYPE_VECTOR:
    case TYPE_HALFVEC:
    case TYPE_SPARSEVEC:
        return false;
    case TYPE_LTREE:
        return env_postgres_version(env) >= 17;
    default:
        return true;
    }
}

static struct status *check_recursion(const struct plan_env *env, type_oid type)
{
    if (has_hash(env, type)) {
        return NULL;
    }
    struct status *st = status_new(UNSUPPORTED, "could not implement recursive UNION");
    return refuse_use(env, status_detail(st, "All column datatypes must be hashable."));
}

struct status *comparable_check(const struct plan_env *env, struct arena *a, type_oid type,
                                bool is_sorted)
{
    if (type_is_comparable(env->catalog, type, is_sorted) || is_only_inspected(env)) {
        return NULL;
    }
    struct status *st =
        status_sql(INVALID, "42883", "could not identify an %s operator for type %s",
                   is_sorted ? "ordering" : "equality", type_shown(a, env->io, type, -1));
    return is_sorted ? status_hint(st, "Use an explicit ordering operator or modify the query.")
                     : st;
}

struct status *comparable_check_order(const struct plan_env *env, struct arena *a, type_oid type)
{
    return type_is_comparable(env->catalog, type, false) ? comparable_check(env, a, type, true)
                                                         : NULL;
}

static struct status *check_partitions(const struct plan_env *env, const struct query *q,
                                       const struct rel *window)
{
    for (int i = 0; i < window->nkeys; i++) {
        if (!type_is_comparable(env->catalog, q->vars[window->keys[i]].type, true)) {
            struct status *st = status_new(UNSUPPORTED, "could not implement window PARTITION BY");
            return refuse_use(
                env, status_detail(st, "Window partitioning columns must be of sortable datatypes."));
        }
    }
    return NULL;
}

struct status *comparable_check_rel(const struct plan_env *env, struct arena *a,
                                    const struct query *q, const struct rel *r)
{
    if (r->kind == REL_WINDOW) {
        return check_partitions(env, q, r);
    }
    bool is_set = (r->kind == REL_SETOP || r->kind == REL_RECURSE) && r->setop != SETOP_UNION_ALL;
    int n = r->kind == REL_SORT       ? r->nsorts
            : r->kind == REL_DISTINCT ? r->nkeys
            : is_set                  ? r->nvars
                                      : 0;
    for (int i = 0; i < n; i++) {
        int var = r->kind == REL_SORT       ? r->sorts[i].var
                  : r->kind == REL_DISTINCT ? r->keys[i]
                                            : r->vars[i];
        if (!type_is_comparable(env->catalog, q->vars[var].type, false)) {
            TRY(comparable_check(env, a, q->vars[var].type, r->kind == REL_SORT));
        }
        TRY(r->kind == REL_RECURSE ? check_recursion(env, q->vars[var].type) : NULL);
    }
    return NULL;
}
