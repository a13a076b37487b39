/* A system relation that is a query over others (ddl/system_views.h). */
#include "system_view.h"

#include "rights.h"
#include "view.h"

#include "catalog/definition.h"

struct status *system_view_item(struct analyzer *z, const struct system_table *view,
                                struct nsitem **out_item, struct rel **out)
{
    const PgQuery__SelectStmt *query = NULL;
    struct block b;
    TRY(select_parse(z, system_view_query(z->a, view), &query));
    const char *sql = z->sql;
    z->sql = NULL;
    z->view_depth++;
    const struct rights_view *around = z->rights_view;
    const struct rights_view system = {.by = authority_of_system(EXEMPT_SERVER_WORK)};
    const struct plan_env *env = z->env;
    struct plan_env *own = ARENA_NEW(z->a, struct plan_env);
    *own = *env;
    own->is_stored_text = true; /* no user's function takes the place of one that it calls */
    own->view = sources_as_view(z->a, NULL, 0); /* so it reads the shapes of PostgreSQL 15 */
    z->env = own;
    z->rights_view = &system;
    struct status *st = analyze_select(z, NULL, query, &b, NULL);
    z->view_depth--;
    z->env = env;
    z->rights_view = around;
    z->sql = sql;
    TRY(st);
    b.nouts = view->ncols;
    *out_item = item_of_block(z, &b, view->name);
    (*out_item)->schema = view->schema;
    struct rel named = {.system = view};
    rights_of_item(z, &(struct nsitem){.ncols = b.nouts, .vars = b.outs, .rel = &named});
    *out = b.rel;
    return NULL;
}
