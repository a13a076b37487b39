/* See uncleared_keys.h. */
#include "uncleared_keys.h"

#include "analyze.h"
#include "base/scoped.h"
#include "catalog/derived/row_values.h"
#include "catalog/names.h"
#include "uses.h"

struct uncleared_search {
    const struct catalog *catalog;
    bool is_found;
};

static void see_node(struct expr **node, void *ctx)
{
    struct uncleared_search *s = ctx;
    s->is_found |= type_find_uncleared(s->catalog, (*node)->type) != nullptr;
}

/* A text that can no longer be analyzed counts as having one. */
static struct status *text_has_uncleared(const struct plan_env *env, const Sherd__V1__TableDesc *t,
                                         const Sherd__V1__IndexDesc *ix, char *sql, bool *out)
{
    SCOPED_ARENA(a);
    struct definition def = {.owner = {OBJECT_INDEX, t->id, ix->oid}, .table = t, .sql = &sql};
    struct analyzed_definition analyzed;
    TRY(definition_analyze(env, a, &def, &analyzed));
    struct uncleared_search s = {.catalog = env->catalog, .is_found = !analyzed.is_valid};
    if (analyzed.is_valid) {
        expr_walk(&analyzed.value, see_node, &s);
    }
    *out = s.is_found;
    return nullptr;
}

static struct status *refuse_key(const struct catalog *c, const Sherd__V1__TableDesc *t,
                                 const char *kind, const char *name)
{
    SCOPED_ARENA(a);
    return status_hint(
        status_sql(CONSTRAINT, "55000",
                   "%s \"%s\" may depend on a field that an earlier release has dropped", kind,
                   name),
        "Run REINDEX TABLE %s.%s once the upgrade is finished.",
        quote_name(a, schema_name(c, t->schema_id)), quote_name(a, t->name));
}

struct status *index_check_cleared_keys(const struct plan_env *env, const Sherd__V1__TableDesc *t,
                                        const Sherd__V1__IndexDesc *ix)
{
    if (table_find_uncleared(env->catalog, t) == nullptr) {
        return nullptr;
    }
    bool has = false;
    if (ix->where_sql[0] != '\0') {
        TRY(text_has_uncleared(env, t, ix, ix->where_sql, &has));
    }
    for (size_t i = 0; i < ix->n_columns && !has; i++) {
        const Sherd__V1__ColumnDesc *column = t->columns[ix->columns[i]->ordinal];
        has = type_find_uncleared(env->catalog, column->type) != nullptr;
        if (column->is_virtual && !has) {
            TRY(text_has_uncleared(env, t, ix, column->generated_sql, &has));
        }
    }
    return has ? refuse_key(env->catalog, t, "index", ix->name) : nullptr;
}

struct status *table_check_cleared_keys(const struct plan_env *env, const Sherd__V1__TableDesc *t)
{
    const struct catalog *c = env->catalog;
    if (table_find_uncleared(c, t) == nullptr) {
        return nullptr;
    }
    const Sherd__V1__TableDesc *parent = partition_key_find_uncleared(c, t);
    if (parent != nullptr) {
        return status_hint(status_sql(CONSTRAINT, "55000",
                                      "the partition key of \"%s\" may depend on a field that an "
                                      "earlier release has dropped",
                                      parent->name),
                           "Copy its rows into a table without partitions, and drop it. Then run "
                           "REINDEX TABLE on the copy.");
    }
    for (size_t i = 0; i < t->n_indexes; i++) {
        TRY(index_check_cleared_keys(env, t, t->indexes[i]));
    }
    for (size_t i = 0; i < t->n_constraints; i++) {
        const Sherd__V1__ConstraintDesc *key = t->constraints[i];
        for (size_t k = 0; key->ref_table_id != 0 && k < key->n_ordinals; k++) {
            if (type_find_uncleared(c, t->columns[key->ordinals[k]]->type) != nullptr) {
                return refuse_key(c, t, "foreign key", key->name);
            }
        }
    }
    return nullptr;
}
