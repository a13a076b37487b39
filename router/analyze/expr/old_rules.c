/* See old_rules.h. */
#include "old_rules.h"

#include "analyze/execute_right.h"
#include "analyze/routine/key_rules.h"
#include "base/scoped.h"
#include "catalog/acl.h"
#include "catalog/collation.h"
#include "catalog/partition.h"
#include "catalog/routine.h"
#include "collate.h"
#include "row_collation.h"
#include "sql/collator.h"
#include "sql/text/casefold.h"
#include "sql/text/regex_rules.h"

/* What the nodes of an expression do. */
struct findings {
    const struct catalog *catalog;
    const Sherd__V1__TableDesc *table;
    bool has_corrected_call;
    bool has_mixed_equality;
    bool has_collated_call;
    bool has_new_collation; /* one that release 0.10 ignored */
};

/* The types of a family are equal under = exactly if they are equal in their common type. */
static type_oid family_of(const struct expr *e)
{
    type_oid type = type_element(e->type) != 0 ? type_element(e->type) : e->type;
    return type_is_integer(type) ? TYPE_NUMERIC : type == TYPE_VARCHAR ? TYPE_TEXT : type;
}

/* The type that an operand was written with may be that of any cast around it. */
static bool stays_in_family(const struct expr *e, type_oid family)
{
    while (family_of(e) == family && e->kind == EXPR_CALL && e->func->is_cast) {
        e = e->args[0];
    }
    return family_of(e) == family;
}

static bool is_mixed_equality(const struct expr *e)
{
    const char *op = e->func != NULL && e->func->op != NULL ? e->func->op : "";
    if (e->kind != EXPR_IN && e->kind != EXPR_DISTINCT && strcmp(op, "=") != 0 &&
        strcmp(op, "<>") != 0) {
        return false;
    }
    type_oid family = family_of(e->args[0]);
    bool is_mixed = type_is_record(family) || family == TYPE_CIDR || !type_has_order(family);
    for (int i = 0; i < e->nargs; i++) {
        is_mixed |= !stays_in_family(e->args[i], family);
    }
    return is_mixed;
}

static bool declares_collation(const struct catalog *c, type_oid type)
{
    type = type_element(type) != 0 ? type_element(type) : type;
    return type_is_user(type) &&
           type_declares_collation(c, catalog_type_by_id(c, type_user_id(type)));
}

static bool is_path_without_pattern(const struct expr *e)
{
    if (e->type != TYPE_JSONPATH || e->kind != EXPR_CONST || e->value.is_null) {
        return false;
    }
    struct slice path = datum_slice(&e->value);
    return memmem(path.data, path.len, "like_regex", strlen("like_regex")) == NULL;
}

static void note_node(struct expr **node, void *ctx)
{
    struct findings *found = ctx;
    const struct expr *e = *node;
    const struct catalog *c = found->catalog;
    found->has_corrected_call |= func_has_corrected_results(e->func) &&
                                 !(e->nargs > 1 && is_path_without_pattern(e->args[1]));
    found->has_mixed_equality |= is_mixed_equality(e);

    bool is_collated = e->func != NULL && func_is_collated(e->func);
    found->has_collated_call |= is_collated;
    for (int i = 0; is_collated && i < e->nargs; i++) {
        found->has_new_collation |= collator_orders_within(e->args[i]->type);
    }
    bool is_column = e->kind == EXPR_COLUMN && (size_t)e->index < found->table->n_columns;
    /* A cast from a domain hides it, and keeps its collation. */
    bool may_hide_domain = e->domain != 0 && e->collation != 0 && e->collation != COLLATION_DEFAULT;
    found->has_new_collation |=
        func_has_ascii_regex(e->func) || may_hide_domain || declares_collation(c, e->type) ||
        declares_collation(c, e->domain) ||
        (is_column && declares_collation(c, found->table->columns[e->index]->domain));
}

/* Whether the text may call casefold(), or a function that orders or hashes texts. */
static bool names_newly_collated_function(const char *sql)
{
    static const char *const parts[] = {"casefold", "cmp", "_smaller", "_larger", "hash"};
    bool names = false;
    for (size_t i = 0; i < sizeof(parts) / sizeof(*parts); i++) {
        names |= strcasestr(sql, parts[i]) != NULL;
    }
    return names;
}

/* The two flags are those of the descriptor. */
static bool expr_has_old_rules(struct fiber *f, const struct plan_env *env,
                               const Sherd__V1__TableDesc *t, const char *sql, bool unicode_text,
                               bool compares_by_operator)
{
    if (sql[0] == '\0' || (unicode_text && compares_by_operator)) {
        return false;
    }
    SCOPED_ARENA(a);
    struct plan_env own = *env; /* The text is no part of the statement, and is not evaluated. */
    own.literals = NULL;
    own.trace = NULL;
    own.avoids_inlining = true;
    own.avoids_folding = true; /* A folded constant would hide the call that has made it. */
    own.authority =
        authority_exempt(authority_of_owner(OWNER_OF(env->catalog, t)), EXEMPT_DEFINITION);
    struct expr *e = NULL;
    struct call_mark before = calls_mark(&own);
    struct status *st = inspect_table_expr(f, &own, t, sql, a, &e);
    calls_exempt(&own, before, EXEMPT_NOT_EVALUATED);
    if (status_consume(st)) {
        return true;
    }
    struct findings found = {.catalog = env->catalog, .table = t};
    expr_walk(&e, note_node, &found);
    if (!unicode_text && (found.has_corrected_call || expr_calls_routine(e))) {
        return true;
    }
    return !compares_by_operator &&
           (found.has_new_collation ||
            (found.has_mixed_equality && text_has_implied_equality(sql)) ||
            (found.has_collated_call && names_newly_collated_function(sql)) ||
            (expr_calls_routine(e) && routines_may_compare_otherwise(env, t, sql)));
}

bool key_ignores_fields(const struct catalog *c, const Sherd__V1__TableDesc *t,
                        const Sherd__V1__IndexColumn *key)
{
    type_oid type = t->columns[key->ordinal]->type;
    if (!collator_orders_within(type)) {
        return false;
    }
    SCOPED_ARENA(a);
    const char *locale = row_type_equates_by(c, a, type);
    return locale != NULL && strcmp(locale, key->locale) != 0;
}

bool index_has_old_rules(struct fiber *f, const struct plan_env *env, const Sherd__V1__TableDesc *t,
                         const Sherd__V1__IndexDesc *ix)
{
    /* A plain key in the order of its bytes says so, and only a constraint needs its equality. */
    bool is_constraint = ix->unique || ix->exclude_method[0] != '\0';
    bool has =
        exclusion_ignores_collation(env->catalog, t, ix) ||
        expr_has_old_rules(f, env, t, ix->where_sql, ix->unicode_text, ix->compares_by_operator);
    for (size_t i = 0; !has && i < ix->n_columns; i++) {
        const Sherd__V1__ColumnDesc *c = t->columns[ix->columns[i]->ordinal];
        has = (is_constraint && key_ignores_fields(env->catalog, t, ix->columns[i])) ||
              (c->is_virtual && expr_has_old_rules(f, env, t, c->generated_sql, c->unicode_text,
                                                   c->compares_by_operator));
    }
    return has;
}

bool generated_has_old_rules(struct fiber *f, const struct plan_env *env,
                             const Sherd__V1__TableDesc *t, const Sherd__V1__ColumnDesc *c,
                             bool may_predate_comparisons)
{
    return expr_has_old_rules(f, env, t, c->generated_sql, c->unicode_text,
                              c->unicode_text && !may_predate_comparisons);
}

/* Whether rows were compared with the bounds by bytes, and a new key would use a locale. */
static bool bounds_ignore_locale(const struct plan_env *env, const Sherd__V1__TableDesc *t,
                                 const Sherd__V1__PartitionColumn *key)
{
    if (key->compares_by_operator || !collator_orders_within(key->type)) {
        return false;
    }
    bool is_range = t->partition_key->strategy == STRATEGY(RANGE);
    if (is_range && key->attnum == 0 && key->collation == 0 && type_collation(key->type) != 0) {
        return true; /* The collation follows from the expression. */
    }
    uint32_t collation = key->collation;
    for (size_t i = 0; collation == 0 && key->attnum != 0 && i < t->n_columns; i++) {
        collation = t->columns[i]->attnum == key->attnum ? t->columns[i]->collation : 0;
    }
    SCOPED_ARENA(a);
    const char *locale = type_sorts_by(env, a, key->type, collation);
    return locale != NULL && (is_range || locale_is_nondeterministic(locale));
}

bool partition_key_has_old_rules(struct fiber *f, const struct plan_env *env,
                                 const Sherd__V1__TableDesc *t)
{
    bool has = false;
    for (size_t i = 0; !has && t->partition_key != NULL && i < t->partition_key->n_columns; i++) {
        const Sherd__V1__PartitionColumn *key = t->partition_key->columns[i];
        has = bounds_ignore_locale(env, t, key) ||
              (key->attnum == 0 && expr_has_old_rules(f, env, t, key->sql, key->unicode_text,
                                                      key->compares_by_operator));
    }
    return has;
}
