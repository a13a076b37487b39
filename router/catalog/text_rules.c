/* See text_rules.h. */
#include "text_rules.h"

#include "sql/expr.h"

/* Looks for the stored expression that is `sql`. */
struct rules_search {
    const char *sql;
    bool is_found;     /* by its address */
    bool has_namesake; /* one has the same text */
    bool is_legacy;
};

static void consider(struct rules_search *s, const char *sql, bool is_legacy)
{
    if (s->is_found || sql == NULL || sql[0] != s->sql[0]) {
        return;
    }
    s->is_found = sql == s->sql;
    if (s->is_found || (!s->has_namesake && strcmp(sql, s->sql) == 0)) {
        s->has_namesake = true;
        s->is_legacy = is_legacy;
    }
}

static void consider_partition_keys(struct rules_search *s, const struct catalog *c,
                                    const Sherd__V1__TableDesc *t)
{
    if (t == NULL || t->partition_key == NULL) {
        return;
    }
    for (size_t i = 0; i < t->partition_key->n_columns; i++) {
        const Sherd__V1__PartitionColumn *key = t->partition_key->columns[i];
        consider(s, key->sql, !key->unicode_text);
    }
    for (size_t i = 0; i < t->n_partitions && !s->is_found && c != NULL; i++) {
        consider_partition_keys(s, c, catalog_table_by_id(c, t->partitions[i]));
    }
}

/* If the address is unknown, the text comes from another copy of the descriptor. */
bool table_expr_is_legacy_text(const struct plan_env *env, const Sherd__V1__TableDesc *t,
                               const char *sql)
{
    struct rules_search s = {.sql = sql, .is_legacy = env->is_legacy_text};
    for (size_t i = 0; i < t->n_columns; i++) {
        consider(&s, t->columns[i]->generated_sql, !t->columns[i]->unicode_text);
    }
    for (size_t i = 0; i < t->n_indexes; i++) {
        consider(&s, t->indexes[i]->where_sql, !t->indexes[i]->unicode_text);
    }
    for (size_t i = 0; i < t->n_constraints; i++) {
        consider(&s, t->constraints[i]->check_sql, env->is_legacy_text);
    }
    for (size_t i = 0; i < t->n_columns; i++) {
        consider(&s, t->columns[i]->default_sql, env->is_legacy_text);
    }
    consider_partition_keys(&s, env->catalog, t);
    return s.is_legacy;
}

static void set_rules(struct expr **node, void *is_legacy)
{
    if ((*node)->func != NULL) {
        (*node)->func = func_with_text_rules((*node)->func, *(const bool *)is_legacy);
    }
}

struct expr *expr_with_text_rules(struct arena *a, const struct expr *e, bool is_legacy)
{
    struct expr *copy = expr_copy(a, e);
    expr_walk(&copy, set_rules, &is_legacy);
    return copy;
}
