/* See system_view_tree.h. */
#include "system_view_tree.h"

#include "analyze/execute_right.h"
#include "analyze/view.h"
#include "base/scoped.h"
#include "catalog/objects.h"
#include "catalog/routine_uses.h"

/* One token, in which nothing looks like the start of a list, a node or a field. */
static void put_token(struct buf *out, const char *text)
{
    for (const char *c = text; *c != '\0'; c++) {
        if (strchr(" \n\t(){}\\<:\"", *c) != NULL) {
            buf_put_u8(out, '\\');
        }
        buf_put_u8(out, (uint8_t)*c);
    }
}

/* The origins are shown to everybody, so the view is read without anybody's privileges. */
static struct status *analyze_view(struct fiber *f, const struct plan_env *env, struct query *q,
                                   const Sherd__V1__TableDesc *view)
{
    struct plan_env own = *env;
    execute_only_inspect(&own);
    own.is_definition = true;
    own.variables = NULL;
    own.transitions = NULL;
    own.routines = routine_uses_create(&own, q->arena);
    struct analyzer z = {.q = q, .a = q->arena, .f = f, .env = &own, .params_fixed = true};
    const PgQuery__SelectStmt *select = NULL;
    struct view_outside outside = {0};
    TRY(select_parse(&z, view->view_sql, &select));
    TRY(view_enter(&z, view, &outside));
    struct status *st = analyze_select(&z, NULL, select, &q->block, NULL);
    view_leave(&z, &outside);
    return st;
}

struct status *view_node_tree(struct fiber *f, const struct plan_env *env, struct arena *a,
                              const Sherd__V1__TableDesc *view, const char **out)
{
    SCOPED_ARENA(scratch);
    struct query q = {.arena = scratch};
    struct status *st = analyze_view(f, env, &q, view);
    if (status_is(st, STATUS_CANCELLED) || status_is(st, STATUS_TIMEOUT)) {
        return st;
    }
    /* A view that cannot be read any more must not make the catalog unreadable. It has no origins. */
    bool has_origins = !status_consume(st);
    SCOPED_BUF(tree);
    buf_printf(&tree, "({QUERY :commandType 1 :definition ");
    put_token(&tree, view->view_sql);
    size_t count = 0; /* A materialized view has hidden columns behind those of its query. */
    while (count < view->n_columns && column_is_visible(view, view->columns[count])) {
        count++;
    }
    buf_printf(&tree, " :targetList %s", count > 0 ? "(" : "<>");
    for (size_t i = 0; i < count; i++) {
        const struct var *v =
            has_origins && i < (size_t)q.block.nouts ? &q.vars[q.block.outs[i]] : NULL;
        buf_printf(&tree, "%s{TARGETENTRY :expr <> :resno %zu :resname ", i > 0 ? " " : "", i + 1);
        put_token(&tree, view->columns[i]->name);
        buf_printf(&tree, " :ressortgroupref 0 :resorigtbl %u :resorigcol %u :resjunk false}%s",
                   v != NULL ? v->table_oid : 0, v != NULL && v->table_oid != 0 ? v->attnum : 0U,
                   i + 1 == count ? ")" : "");
    }
    buf_printf(&tree, " :override 0})");
    TRY(arena_reserve(a, tree.len));
    *out = arena_strndup(a, tree.data, tree.len);
    return NULL;
}
