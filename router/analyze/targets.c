/* Select lists: what '*', t.* and (row).* stand for, and the names of results. */
#include "analyze.h"
#include "analyze_limits.h"
#include "select.h"
#include "analyze/expr/row_layouts.h"
#include "analyze/parse/trace.h"
#include "analyze/routine/variable.h"

struct status *target_add(struct analyzer *z, struct target_list *t, struct expr *e,
                          const char *name)
{
    if (t->n == t->cap) {
        int cap = t->cap == 0 ? 16 : t->cap * 2;
        struct expr **es = ARENA_ARRAY(z->a, struct expr *, cap);
        const char **names = ARENA_ARRAY(z->a, const char *, cap);
        if (t->n > 0) {
            memcpy(es, t->exprs, sizeof(*es) * (size_t)t->n);
            memcpy(names, t->names, sizeof(*names) * (size_t)t->n);
        }
        t->exprs = es;
        t->names = names;
        t->cap = cap;
    }
    if (t->n >= TARGETS_MAX) {
        return status_sql(LIMIT, "54011", "target lists can have at most %d entries", TARGETS_MAX);
    }
    t->exprs[t->n] = e;
    t->names[t->n++] = name;
    return NULL;
}

static struct status *star_item(struct analyzer *z, struct scope *sc, struct scope *owner,
                                const struct nsitem *it, struct target_list *t)
{
    for (int c = 0; c < it->ncols - it->nhidden; c++) {
        if (owner != sc) {
            scope_outer(z, sc, owner, it->vars[c]);
        }
        row_layouts_note_column(z, it->vars[c]);
        TRY(target_add(z, t, query_column(z->q, it->vars[c]), arena_strdup(z->a, it->cols[c])));
    }
    return NULL;
}

static struct status *star(struct analyzer *z, struct scope *sc, const PgQuery__ColumnRef *c,
                           struct target_list *t)
{
    if (c->n_fields == 1) {
        if (sc->nitems == 0) {
            return at(
                z, status_sql(INVALID, "42601", "SELECT * with no tables specified is not valid"),
                c->location);
        }
        for (int i = 0; i < sc->nitems; i++) {
            if (!sc->items[i]->hides_columns) {
                TRY(star_item(z, sc, sc, sc->items[i], t));
            }
        }
        return NULL;
    }
    bool is_variable;
    TRY(variable_star(z, sc, c, t, &is_variable));
    if (is_variable) {
        return NULL;
    }
    const char *schema = c->n_fields > 2 ? node_string(c->fields[c->n_fields - 3]) : NULL;
    const char *table = node_string(c->fields[c->n_fields - 2]);
    struct scope *owner = NULL;
    struct nsitem *it = scope_item(sc, schema, table, &owner);
    if (it == NULL) {
        return at(z,
                  status_sql(INVALID, "42P01", "missing FROM-clause entry for table \"%s\"", table),
                  c->location);
    }
    return star_item(z, sc, owner, it, t);
}

/* (row).* */
static bool is_all_fields(const PgQuery__Node *n)
{
    return n->node_case == PG_QUERY__NODE__NODE_A_INDIRECTION &&
           n->a_indirection->indirection[n->a_indirection->n_indirection - 1]->node_case ==
               PG_QUERY__NODE__NODE_A_STAR;
}

static struct status *all_fields(struct analyzer *z, struct scope *sc,
                                 const PgQuery__AIndirection *ind, struct target_list *t)
{
    struct expr *e;
    struct target_list fields;
    PgQuery__AIndirection before = *ind;
    PgQuery__Node row = {.node_case = PG_QUERY__NODE__NODE_A_INDIRECTION, .a_indirection = &before};
    before.n_indirection--;
    TRY(analyze_expr(z, sc, &row, &e));
    if (!record_fields(z, e, &fields)) {
        return e->type == TYPE_RECORD
                   ? status_sql(INVALID, "42809", "record type has not been registered")
                   : status_sql(INVALID, "42809", "type %s is not composite",
                                type_text(z, e->type, -1));
    }
    row_layouts_note(z, e->type);
    for (int i = 0; i < fields.n; i++) {
        trace_field(z, e->type, fields.names[i]);
        TRY(target_add(z, t, fields.exprs[i], fields.names[i]));
    }
    return NULL;
}

/* A sub-select is named after its column, which only analysis knows if it comes from a star. */
static const char *target_name(const struct analyzer *z, const PgQuery__Node *v,
                               const struct expr *e)
{
    const PgQuery__Node *n = v;
    while (n->node_case == PG_QUERY__NODE__NODE_TYPE_CAST) {
        n = n->type_cast->arg;
    }
    if (n->node_case != PG_QUERY__NODE__NODE_SUB_LINK ||
        n->sub_link->sub_link_type != PG_QUERY__SUB_LINK_TYPE__EXPR_SUBLINK) {
        return column_name(v);
    }
    while (e->kind != EXPR_SUBPLAN && e->nargs > 0) {
        e = e->args[0];
    }
    const char *name = e->kind == EXPR_SUBPLAN ? z->q->subplans[e->index]->name : NULL;
    return name != NULL ? name : column_name(v);
}

struct status *analyze_target(struct analyzer *z, struct scope *sc, const PgQuery__Node *v,
                              const char *name, struct target_list *out)
{
    int first = out->n;
    if (v->node_case == PG_QUERY__NODE__NODE_COLUMN_REF && v->column_ref->n_fields > 0 &&
        v->column_ref->fields[v->column_ref->n_fields - 1]->node_case ==
            PG_QUERY__NODE__NODE_A_STAR) {
        TRY(star(z, sc, v->column_ref, out));
        trace_star(z, sc, v, out, first);
        return NULL;
    }
    if (is_all_fields(v)) {
        TRY(all_fields(z, sc, v->a_indirection, out));
        trace_star(z, sc, v, out, first);
        return NULL;
    }
    struct expr *e;
    TRY(analyze_expr(z, sc, v, &e));
    return target_add(z, out, e, arena_strdup(z->a, name[0] != '\0' ? name : target_name(z, v, e)));
}

struct status *analyze_targets(struct analyzer *z, struct scope *sc, PgQuery__Node *const *targets,
                               size_t n, struct target_list *out)
{
    for (size_t i = 0; i < n; i++) {
        const PgQuery__ResTarget *rt = targets[i]->res_target;
        TRY(analyze_target(z, sc, rt->val, rt->name != NULL ? rt->name : "", out));
    }
    return NULL;
}

static bool is_star(const PgQuery__Node *n)
{
    return is_all_fields(n) || (n->node_case == PG_QUERY__NODE__NODE_COLUMN_REF &&
                                node_string(n->column_ref->fields[n->column_ref->n_fields - 1]) == NULL);
}

/* (r.*).name for r.*, and (value).name for (value).* */
static PgQuery__Node *field_node(struct arena *a, PgQuery__Node *star, const char *name)
{
    PgQuery__Node *nodes = ARENA_ARRAY(a, PgQuery__Node, 2);
    PgQuery__AIndirection *path = ARENA_NEW(a, PgQuery__AIndirection);
    *path = is_all_fields(star) ? *star->a_indirection
                                : (PgQuery__AIndirection){.arg = star, .n_indirection = 1};
    path->indirection = ARENA_ARRAY(a, PgQuery__Node *, path->n_indirection);
    for (size_t i = 0; i + 1 < path->n_indirection; i++) {
        path->indirection[i] = star->a_indirection->indirection[i];
    }
    nodes[0] = (PgQuery__Node){.node_case = PG_QUERY__NODE__NODE_A_INDIRECTION, .a_indirection = path};
    nodes[1] = (PgQuery__Node){.node_case = PG_QUERY__NODE__NODE_STRING,
                               .string = ARENA_NEW(a, PgQuery__String)};
    nodes[1].string->sval = arena_strdup(a, name);
    path->indirection[path->n_indirection - 1] = &nodes[1];
    return &nodes[0];
}

struct status *values_spread(struct analyzer *z, struct scope *sc, const PgQuery__List **io)
{
    const PgQuery__List *written = *io;
    PgQuery__List *spread = NULL;
    for (size_t i = 0; i < written->n_items; i++) {
        struct target_list fields = {0};
        if (!is_star(written->items[i])) {
            continue;
        }
        TRY(analyze_target(z, sc, written->items[i], "", &fields));
        size_t before = (*io)->n_items - (written->n_items - i), after = written->n_items - i - 1;
        spread = ARENA_NEW(z->a, PgQuery__List);
        spread->n_items = before + (size_t)fields.n + after;
        spread->items = ARENA_ARRAY(z->a, PgQuery__Node *, spread->n_items + 1);
        memcpy(spread->items, (*io)->items, sizeof(PgQuery__Node *) * before);
        for (int k = 0; k < fields.n; k++) {
            spread->items[before + (size_t)k] = field_node(z->a, written->items[i], fields.names[k]);
        }
        memcpy(spread->items + before + fields.n, written->items + i + 1, sizeof(PgQuery__Node *) * after);
        *io = spread;
        trace_spread(z, written, spread);
    }
    return (*io)->n_items > 0 || written->n_items == 0
               ? NULL
               : status_sql(INVALID, "42601", "VALUES lists must have at least one column");
}
