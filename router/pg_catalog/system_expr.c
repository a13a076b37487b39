/*
 * Expressions in pg_attrdef, pg_constraint and pg_index, and pg_get_expr().
 *
 * Where PostgreSQL has a node tree these columns only say which expression of which table is meant,
 * as "{CHECK 16390 16384}". So a scan prints nothing; pg_get_expr() prints what it is asked for. A default
 * stands inside the name of its top node, as in "{CONST {DEFAULT 3 16384}}".
 */
#include "system_internal.h"

#include "analyze/analyze.h"
#include "catalog/derived/not_null.h"
#include "catalog/publication.h"
#include "print/print.h"

#include <stdlib.h>

static const char *const heads[] = {[NODE_DEFAULT] = "{DEFAULT ",
                                    [NODE_CHECK] = "{CHECK ",
                                    [NODE_KEYS] = "{KEYS ",
                                    [NODE_PREDICATE] = "{PREDICATE ",
                                    [NODE_ROW_FILTER] = "{FILTER "};

const char *node_tree(struct arena *a, enum node_tree_kind kind, uint32_t number, uint32_t table_id)
{
    return arena_printf(a, "%s%u %u}", heads[kind], number, table_id);
}

static const char *keys_text(const struct plan_env *env, struct arena *a,
                             const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix,
                             bool is_pretty)
{
    const char *all = NULL;
    for (size_t i = 0; i < ix->n_columns; i++) {
        const Sherd__V1__ColumnDesc *c = t->columns[ix->columns[i]->ordinal];
        if (c->is_virtual) {
            const char *one = print_expr(env, a, t, c->generated_sql,
                                         (struct print_form){.is_pretty = is_pretty});
            all = all != NULL ? arena_printf(a, "%s, %s", all, one) : one;
        }
    }
    return all;
}

static const char *tree_text(const struct plan_env *env, struct arena *a,
                             const Sherd__V1__TableDesc *t, enum node_tree_kind kind,
                             uint32_t number, bool is_pretty)
{
    if (kind == NODE_DEFAULT) {
        return number < t->n_columns ? default_text(env, a, t, t->columns[number], is_pretty)
                                     : NULL;
    }
    if (kind == NODE_ROW_FILTER) {
        const Sherd__V1__PublishedTable *entry = published_table_with_oid(t, number);
        return entry != NULL ? print_test(env, a, t, entry->filter_sql, is_pretty) : NULL;
    }
    for (size_t i = 0; kind == NODE_CHECK && i < t->n_constraints; i++) {
        if (t->constraints[i]->oid == number) {
            return print_test(env, a, t, t->constraints[i]->check_sql, is_pretty);
        }
    }
    const Sherd__V1__ColumnDesc *column =
        kind == NODE_CHECK ? not_null_with_oid(env, number, &t) : NULL;
    if (column != NULL) {
        return not_null_condition(env, a, column);
    }
    const Sherd__V1__IndexDesc *ix = kind != NODE_CHECK ? table_index(t, number) : NULL;
    return ix == NULL          ? NULL
           : kind == NODE_KEYS ? keys_text(env, a, t, ix, is_pretty)
                               : print_test(env, a, t, ix->where_sql, is_pretty);
}

/* Without the parentheses around all of it. */
static const char *unwrapped(struct arena *a, const char *s)
{
    size_t len = strlen(s);
    int depth = 0;
    bool is_whole = len > 2 && s[0] == '(' && s[1] != ' ' && s[len - 1] == ')', is_quoted = false;
    for (size_t i = 0; i + 1 < len && is_whole; i++) {
        is_quoted ^= s[i] == '\'';
        depth += is_quoted ? 0 : (s[i] == '(') - (s[i] == ')');
        is_whole = depth > 0;
    }
    return is_whole ? arena_strndup(a, s + 1, len - 2) : s;
}

const char *node_tree_text(const struct plan_env *env, struct arena *a, const char *tree,
                           bool is_pretty)
{
    const char *inner = tree[0] == '{' ? strchr(tree + 1, '{') : NULL;
    const char *head = inner != NULL ? inner : tree;
    for (size_t kind = 0; kind < sizeof(heads) / sizeof(*heads); kind++) {
        size_t len = strlen(heads[kind]);
        if (strncmp(head, heads[kind], len) == 0) {
            char *end;
            uint32_t number = (uint32_t)strtoul(head + len, &end, 10);
            const Sherd__V1__TableDesc *t =
                catalog_table_by_id(env->catalog, (uint32_t)strtoul(end, NULL, 10));
            return t != NULL && t->database_id == env->database_id
                       ? tree_text(env, a, t, (enum node_tree_kind)kind, number, is_pretty)
                       : NULL;
        }
    }
    return is_pretty ? unwrapped(a, tree) : tree; /* other catalogs have the text itself */
}
