/* A system relation that is a query over others (ddl/system_views.h). */
#include "system_view.h"

static void free_parsed(void *p)
{
    parsed_free(p);
}

struct status *system_view_item(struct analyzer *z, const struct system_table *view,
                                struct nsitem **out_item, struct rel **out)
{
    struct parsed *p;
    struct block b;
    TRY(parse_sql(z->f, slice_str(view->query), &p));
    arena_on_free(z->a, free_parsed, p);
    const PgQuery__Node *n = parsed_node(p, 0);
    const char *sql = z->sql;
    z->sql = NULL;
    z->view_depth++;
    struct status *st = analyze_select(z, NULL, n->select_stmt, &b, NULL);
    z->view_depth--;
    z->sql = sql;
    TRY(st);
    b.nouts = view->ncols;
    *out_item = item_of_block(z, &b, view->name);
    (*out_item)->schema = view->schema;
    *out = b.rel;
    return NULL;
}
