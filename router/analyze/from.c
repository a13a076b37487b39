/*
 * FROM: tables, views, sub-selects, functions and joins to a tree of rels, and
 * their names to the scope.
 *
 * A sub-select or function marked LATERAL (functions always are) sees the items to its left: when
 * it uses one, the join of both becomes lateral and the executor runs the right side again for each
 * row of the left.
 */
#include "from.h"
#include "analyze_limits.h"
#include "analyze/parse/new_words.h"
#include "analyze/expr/record.h"
#include "analyze/expr/row_layouts.h"
#include "rel_facts.h"
#include "rights.h"
#include "analyze/expr/late_call.h"
#include "analyze/expr/sql_json.h"
#include "analyze/expr/xml.h"
#include "system_view.h"
#include "analyze/parse/trace.h"
#include "analyze/routine/triggers.h"
#include "unread_columns.h"
#include "view.h"

#include "catalog/system.h"
#include "catalog/inherit.h"
#include "catalog/derived/system_row_types.h"

static struct status *from_item(struct analyzer *z, struct scope *sc, const PgQuery__Node *n,
                                struct rel **left_io, struct rel **out);

struct rel *table_rel(struct analyzer *z, const Sherd__V1__TableDesc *t, const char *alias,
                      struct nsitem **out_item)
{
    struct rel *r = rel_new(z->q, REL_TABLE, NULL);
    int n = (int)t->n_columns, live = 0;
    r->table = t;
    r->alias = arena_strdup(z->a, alias);
    r->col_vars = ARENA_ARRAY(z->a, int, n + 1);
    r->vars = ARENA_ARRAY(z->a, int, n + 1);
    struct nsitem *it = ARENA_NEW(z->a, struct nsitem);
    it->name = r->alias;
    it->cols = ARENA_ARRAY(z->a, const char *, n + 1);
    it->vars = ARENA_ARRAY(z->a, int, n + 1);
    it->table = t;
    it->rel = r;
    int hidden = -1;
    for (int pass = 0; pass < 2; pass++) { /* hidden ones last in the namespace */
        for (int i = 0; i < n; i++) {
            const Sherd__V1__ColumnDesc *c = t->columns[i];
            if (c->dropped) {
                r->col_vars[i] = -1;
                continue;
            }
            if (table_is_hidden(t, c) != (pass == 1)) {
                continue;
            }
            int v = query_var_column(z->q, c);
            struct var *var = &z->q->vars[v];
            var->table_oid = t->id;
            var->attnum = (uint16_t)c->attnum;
            var->table = r;
            var->ordinal = i;
            r->col_vars[i] = v;
            r->vars[live] = v;
            it->cols[live] = c->name;
            it->vars[live++] = v;
            hidden += pass;
        }
    }
    it->nhidden = hidden + 1;
    r->nvars = it->ncols = live;
    query_depends(z->q, family_of(t) != NULL ? family_of(t)->members[0].table : t);
    const Sherd__V1__SchemaDesc *s = catalog_schema_by_id(z->env->catalog, t->schema_id);
    it->schema = s == NULL ? NULL : s->name;
    *out_item = it;
    return r;
}

struct status *item_alias(struct analyzer *z, struct nsitem *it, const PgQuery__Alias *alias,
                          int location)
{
    if (alias == NULL) {
        return NULL;
    }
    it->name = arena_strdup(z->a, alias->aliasname);
    it->schema = NULL;
    if ((int)alias->n_colnames > it->ncols - it->nhidden) {
        return at(z,
                  status_sql(INVALID, "42P10",
                             "table \"%s\" has %d columns available but %d columns specified",
                             it->name, it->ncols - it->nhidden, (int)alias->n_colnames),
                  location);
    }
    for (size_t i = 0; i < alias->n_colnames; i++) {
        it->cols[i] = arena_strdup(z->a, node_string(alias->colnames[i]));
        row_layouts_note_column(z, it->vars[i]);
    }
    return NULL;
}

bool scope_owns(const struct scope *sc, int var)
{
    for (int i = 0; i < sc->nitems; i++) {
        for (int c = 0; c < sc->items[i]->ncols; c++) {
            if (sc->items[i]->vars[c] == var) {
                return true;
            }
        }
    }
    for (int i = 0; i < sc->ngroupings; i++) {
        if (sc->groupings[i].var == var) {
            return true;
        }
    }
    for (int i = 0; i < sc->naggs; i++) {
        if (sc->agg_vars[i] == var) {
            return true;
        }
    }
    return false;
}

bool scope_inherit(struct analyzer *z, struct scope *sc, const struct scope *sub)
{
    bool own = false;
    for (int i = 0; i < sub->nouter; i++) {
        struct scope *owner = sc;
        while (owner != NULL && !scope_owns(owner, sub->outer[i])) {
            owner = owner->parent;
        }
        own |= owner == sc;
        if (owner != NULL && owner != sc) {
            scope_outer(z, sc, owner, sub->outer[i]);
        }
        query_slot(z->q, sub->outer[i]);
    }
    return own;
}

struct nsitem *item_of_block(struct analyzer *z, const struct block *b, const char *name)
{
    struct nsitem *it = ARENA_NEW(z->a, struct nsitem);
    it->name = name;
    it->ncols = b->nouts;
    it->vars = b->outs;
    it->source = b->rel;
    it->cols = ARENA_ARRAY(z->a, const char *, b->nouts + 1);
    for (int i = 0; i < b->nouts; i++) {
        it->cols[i] = b->names[i];
    }
    return it;
}

/* ---- tables ---- */

struct status *from_system(struct analyzer *z, struct scope *sc, const struct system_table *sys,
                           const PgQuery__Alias *alias, int location, struct rel **out)
{
    struct rel *r = rel_new(z->q, REL_SYSTEM, NULL);
    r->system = sys;
    z->q->shows_catalog |= system_table_shows_catalog(sys);
    r->alias = sys->name;
    r->nvars = sys->ncols;
    r->vars = ARENA_ARRAY(z->a, int, sys->ncols + 1);
    struct nsitem *it = ARENA_NEW(z->a, struct nsitem);
    it->name = sys->name;
    it->schema = sys->schema;
    it->row_type = system_row_type(sys);
    it->ncols = sys->ncols;
    it->vars = r->vars;
    it->cols = ARENA_ARRAY(z->a, const char *, sys->ncols + 1);
    it->rel = r;
    for (int i = 0; i < sys->ncols; i++) {
        r->vars[i] = query_var(z->q, sys->cols[i].name, sys->cols[i].type, -1);
        z->q->vars[r->vars[i]].table_oid = sys->oid;
        z->q->vars[r->vars[i]].attnum = (uint16_t)(i + 1);
        it->cols[i] = sys->cols[i].name;
    }
    TRY(item_alias(z, it, alias, location));
    rights_of_item(z, it);
    *out = r;
    return scope_add(z, sc, it, location);
}

static struct status *from_table(struct analyzer *z, struct scope *sc, const PgQuery__RangeVar *rv,
                                 struct rel **out)
{
    struct cte *c = rv->schemaname[0] == '\0' ? scope_cte(sc, rv->relname) : NULL;
    if (c != NULL) {
        return from_cte(z, sc, rv, c, out);
    }
    if (names_transition_table(z, rv)) {
        return from_transition_table(z, sc, rv, out);
    }
    if (++z->ntables > TABLES_MAX) {
        return at(z, status_sql(LIMIT, "54001", "a statement may use %d tables", TABLES_MAX),
                  rv->location);
    }
    const Sherd__V1__TableDesc *t;
    const struct system_table *sys;
    struct status *st = source_find(z, rv, &t, &sys);
    if (st != NULL) {
        return rv->schemaname[0] == '\0' ? cte_hint(sc, rv->relname, st) : st;
    }
    if (sys != NULL && z->env->trace != NULL && sys->since > z->env->trace->shapes_since) {
        z->env->trace->shapes_since = sys->since;
    }
    if (sys != NULL && sys->query != NULL) {
        struct nsitem *view = NULL;
        TRY(system_view_item(z, sys, &view, out));
        view->row_type = system_row_type(sys);
        TRY(item_alias(z, view, rv->alias, rv->location));
        return scope_add(z, sc, view, rv->location);
    }
    if (sys != NULL) {
        return from_system(z, sc, sys, rv->alias, rv->location, out);
    }
    if (table_has_view(t)) {
        return from_view(z, sc, rv, t, out);
    }
    if (t->materialized == 1 && !z->env->is_definition) {
        return status_hint(status_sql(INVALID, "55000",
                                      "materialized view \"%s\" has not been populated", t->name),
                           "Use the REFRESH MATERIALIZED VIEW command.");
    }
    TRY(rv->inh ? family_make(z->env, z->a, &t) : NULL);
    struct nsitem *it;
    struct rel *r = table_rel(z, t, rv->alias != NULL ? rv->alias->aliasname : t->name, &it);
    r->is_only = !rv->inh;
    rights_of_item(z, it);
    *out = r;
    return source_add(z, sc, it, rv);
}

/* ---- sub-selects and functions ---- */

static struct status *from_subselect(struct analyzer *z, struct scope *sc,
                                     const PgQuery__RangeSubselect *rs, bool *out_lateral,
                                     struct rel **out)
{
    if (rs->subquery == NULL || rs->subquery->node_case != PG_QUERY__NODE__NODE_SELECT_STMT) {
        return unsupported(z, -1, "this kind of sub-select");
    }
    struct block b;
    struct scope *sub;
    /* Not lateral: sees what this block's parent sees, and this block's WITH queries. */
    struct scope *around = sc;
    if (!rs->lateral) {
        around = scope_new(z, sc->parent);
        around->nctes = sc->nctes;
        around->ctes = sc->ctes;
    }
    TRY(analyze_select(z, around, rs->subquery->select_stmt, &b, &sub));
    *out_lateral = scope_inherit(z, sc, sub);
    select_items_in_from(z, &b);
    struct nsitem *it = item_of_block(z, &b, "unnamed_subquery");
    it->is_nameless = rs->alias == NULL;
    TRY(item_alias(z, it, rs->alias, -1));
    *out = b.rel;
    return scope_add(z, sc, it, -1);
}

/* ---- joins ---- */

static struct status *using_names(struct analyzer *z, struct scope *sc, const PgQuery__JoinExpr *j,
                                  int lfirst, int rfirst, int *out_n, const char ***out)
{
    if (!j->is_natural) {
        int n = (int)j->n_using_clause;
        const char **names = ARENA_ARRAY(z->a, const char *, n + 1);
        for (int i = 0; i < n; i++) {
            names[i] = arena_strdup(z->a, node_string(j->using_clause[i]));
            for (int k = 0; k < i; k++) {
                if (strcmp(names[k], names[i]) == 0) {
                    return status_sql(INVALID, "42701",
                                      "column name \"%s\" appears more than once in USING clause",
                                      names[i]);
                }
            }
        }
        *out_n = n;
        *out = names;
        return NULL;
    }
    int cap = 0, n = 0;
    for (int i = lfirst; i < rfirst; i++) {
        cap += sc->items[i]->ncols;
    }
    const char **names = ARENA_ARRAY(z->a, const char *, cap + 1);
    for (int i = lfirst; i < rfirst; i++) {
        struct nsitem *li = sc->items[i];
        for (int c = 0; !li->hides_columns && c < li->ncols - li->nhidden; c++) {
            bool common = false;
            for (int k = rfirst; k < sc->nitems; k++) {
                struct nsitem *ri = sc->items[k];
                for (int d = 0; !ri->hides_columns && d < ri->ncols - ri->nhidden; d++) {
                    if (strcmp(li->cols[c], ri->cols[d]) == 0) {
                        common = true;
                        row_layouts_note_column(z, li->vars[c]);
                        row_layouts_note_column(z, ri->vars[d]);
                    }
                }
            }
            if (common) {
                names[n++] = li->cols[c];
            }
        }
    }
    *out_n = n;
    *out = names;
    return NULL;
}

static struct status *side_find(struct analyzer *z, struct scope *sc, int first, int last,
                                const char *name, const char *side, int *out_var)
{
    int found = -1;
    for (int i = first; i < last; i++) {
        struct nsitem *it = sc->items[i];
        for (int c = 0; !it->hides_columns && c < it->ncols; c++) {
            if (strcmp(it->cols[c], name) != 0) {
                continue;
            }
            if (found >= 0) {
                return status_sql(INVALID, "42702",
                                  "common column name \"%s\" appears more than once in %s table",
                                  name, side);
            }
            found = it->vars[c];
        }
    }
    if (found < 0) {
        return status_sql(INVALID, "42703",
                          "column \"%s\" specified in USING clause does not exist in %s table",
                          name, side);
    }
    (void)z;
    *out_var = found;
    return NULL;
}

/* USING and NATURAL: equal columns of both sides, merged into one, which unqualified names and '*'
 * find first. */
static struct status *join_using(struct analyzer *z, struct scope *sc, const PgQuery__JoinExpr *j,
                                 int lfirst, int rfirst, struct rel **io)
{
    int n;
    const char **names;
    TRY(using_names(z, sc, j, lfirst, rfirst, &n, &names));
    struct rel *join = *io;
    int total = n;
    for (int i = lfirst; i < sc->nitems; i++) {
        total += sc->items[i]->ncols;
    }
    struct nsitem *it = ARENA_NEW(z->a, struct nsitem);
    it->is_nameless = true;
    it->name = "";
    it->cols = ARENA_ARRAY(z->a, const char *, total + 1);
    it->vars = ARENA_ARRAY(z->a, int, total + 1);
    int *lv = ARENA_ARRAY(z->a, int, n + 1), *rv = ARENA_ARRAY(z->a, int, n + 1);
    struct rel *proj = NULL;
    for (int i = 0; i < n; i++) {
        TRY(side_find(z, sc, lfirst, rfirst, names[i], "left", &lv[i]));
        TRY(side_find(z, sc, rfirst, sc->nitems, names[i], "right", &rv[i]));
        struct expr *pair[2] = {query_column(z->q, lv[i]), query_column(z->q, rv[i])}, *eq;
        TRY(make_op(z, "=", pair[0], pair[1], -1, &eq));
        rel_add_cond(z->q, join, eq);
        type_oid common;
        TRY(coerce_common(z, 2, pair, "JOIN/USING", &common));
        struct expr *merged = join->join == JOIN_RIGHT ? pair[1] : pair[0];
        if (join->join == JOIN_FULL) {
            merged = expr_bool(z->a, EXPR_COALESCE, 2, pair);
            merged->type = common;
            merged->domain = z->q->domain_values > 0 ? DOMAIN_LOST : 0;
        }
        it->cols[i] = names[i];
        if (merged->kind == EXPR_COLUMN) {
            it->vars[i] = merged->index;
            continue;
        }
        proj = proj == NULL ? rel_widen(z->q, join, n) : proj;
        it->vars[i] = rel_add_column(z->q, proj, names[i], merged);
    }
    it->ncols = n;
    for (int i = lfirst; i < sc->nitems; i++) {
        struct nsitem *src = sc->items[i];
        for (int c = 0; !src->hides_columns && c < src->ncols - src->nhidden; c++) {
            bool merged = false;
            for (int k = 0; k < n; k++) {
                merged |= strcmp(src->cols[c], names[k]) == 0;
            }
            if (!merged) {
                it->cols[it->ncols] = src->cols[c];
                it->vars[it->ncols++] = src->vars[c];
            }
        }
        src->hides_columns = true;
    }
    *io = proj != NULL ? proj : join;
    return scope_add(z, sc, it, -1);
}

/* USING (...) AS x: x has the merged columns, and hides nothing. */
static struct status *using_alias(struct analyzer *z, struct scope *sc, const PgQuery__JoinExpr *j)
{
    if (j->join_using_alias == NULL) {
        return NULL;
    }
    const struct nsitem *merged = sc->items[sc->nitems - 1];
    struct nsitem *it = ARENA_NEW(z->a, struct nsitem);
    it->name = arena_strdup(z->a, j->join_using_alias->aliasname);
    it->ncols = (int)j->n_using_clause;
    it->cols = merged->cols;
    it->vars = merged->vars;
    it->hides_columns = true;
    return scope_add(z, sc, it, -1);
}

static struct status *join_alias(struct analyzer *z, struct scope *sc, const PgQuery__JoinExpr *j,
                                 int lfirst)
{
    if (j->alias == NULL) {
        return NULL;
    }
    int total = 0;
    for (int i = lfirst; i < sc->nitems; i++) {
        total += sc->items[i]->ncols;
    }
    struct nsitem *it = ARENA_NEW(z->a, struct nsitem);
    it->cols = ARENA_ARRAY(z->a, const char *, total + 1);
    it->vars = ARENA_ARRAY(z->a, int, total + 1);
    for (int i = lfirst; i < sc->nitems; i++) {
        struct nsitem *src = sc->items[i];
        for (int c = 0; !src->hides_columns && c < src->ncols - src->nhidden; c++) {
            it->cols[it->ncols] = src->cols[c];
            it->vars[it->ncols++] = src->vars[c];
        }
    }
    sc->nitems = lfirst; /* an alias hides the names inside */
    it->name = "";
    TRY(item_alias(z, it, j->alias, -1));
    return scope_add(z, sc, it, -1);
}

static struct status *from_join(struct analyzer *z, struct scope *sc, const PgQuery__JoinExpr *j,
                                struct rel **out)
{
    static const enum join_kind kinds[] = {JOIN_INNER, JOIN_INNER, JOIN_LEFT, JOIN_FULL,
                                           JOIN_RIGHT};
    if ((int)j->jointype < 1 || (int)j->jointype > 4) {
        return unsupported(z, -1, "this kind of join");
    }
    enum join_kind kind = kinds[(int)j->jointype];
    struct rel *left, *right, *seen;
    int lfirst = sc->nitems, first_rival = sc->first_rival;
    sc->first_rival = j->alias != NULL ? lfirst : first_rival;
    const struct place *inner = z->place, outer = {"an outer join", inner};
    z->place = kind == JOIN_RIGHT || kind == JOIN_FULL ? &outer : inner;
    struct status *st = from_item(z, sc, j->larg, NULL, &left);
    int rfirst = sc->nitems;
    if (st == NULL) {
        seen = left;
        z->place = kind == JOIN_LEFT || kind == JOIN_FULL ? &outer : inner;
        st = from_item(z, sc, j->rarg, &seen, &right);
    }
    z->place = inner;
    TRY(st);
    bool lateral = seen == NULL;
    if (lateral && (kind == JOIN_RIGHT || kind == JOIN_FULL)) {
        return status_detail(
            status_sql(INVALID, "42P10", "invalid reference to FROM-clause entry"),
            "The combining JOIN type must be INNER or LEFT for a LATERAL reference.");
    }
    struct rel *join = rel_join(z->q, kind, left, right);
    int end = sc->nitems;
    join->is_lateral = lateral;
    *out = join;
    if (j->is_natural || j->n_using_clause > 0) {
        TRY(join_using(z, sc, j, lfirst, rfirst, out));
        TRY(using_alias(z, sc, j));
    } else if (j->quals != NULL) {
        struct expr *on;
        int saved = sc->first;
        sc->first = lfirst;
        st = analyze_cond(z, sc, j->quals, "JOIN/ON", &on);
        sc->first = saved;
        TRY(st);
        rel_add_cond(z->q, join, on);
    }
    sc->first_rival = first_rival;
    items_joined(sc, join, lfirst, rfirst, end);
    return join_alias(z, sc, j, lfirst);
}

/* left_io: what stands to the left; set to NULL when the item uses it (lateral). */
static struct status *from_item(struct analyzer *z, struct scope *sc, const PgQuery__Node *n,
                                struct rel **left_io, struct rel **out)
{
    bool lateral = false;
    TRY(query_step(z->q, z->f, z->margin));
    if (sc->nitems >= FROM_ITEMS_MAX) {
        return status_sql(LIMIT, "54001", "a FROM clause may have %d items", FROM_ITEMS_MAX);
    }
    switch ((int)n->node_case) {
    case PG_QUERY__NODE__NODE_RANGE_VAR:
        TRY(from_table(z, sc, n->range_var, out));
        break;
    case PG_QUERY__NODE__NODE_RANGE_SUBSELECT:
        TRY(from_subselect(z, sc, n->range_subselect, &lateral, out));
        break;
    case PG_QUERY__NODE__NODE_RANGE_FUNCTION:
        TRY(from_function(z, sc, n->range_function, &lateral, out));
        break;
    case PG_QUERY__NODE__NODE_JSON_TABLE:
        TRY(from_json_table(z, sc, n->json_table, out));
        lateral = true;
        break;
    case PG_QUERY__NODE__NODE_RANGE_TABLE_FUNC:
        TRY(from_xml_table(z, sc, n->range_table_func, out));
        lateral = true;
        break;
    case PG_QUERY__NODE__NODE_JOIN_EXPR:
        TRY(from_join(z, sc, n->join_expr, out));
        lateral = true; /* it may reach out of this join */
        break;
    case PG_QUERY__NODE__NODE_RANGE_TABLE_SAMPLE:
        TRY(from_table(z, sc, n->range_table_sample->relation->range_var, out));
        TRY(analyze_sample(z, sc, n->range_table_sample, *out, out));
        break;
    default:
        return unsupported(z, -1, "this kind of FROM item");
    }
    trace_from(z, sc, n);
    if (lateral && left_io != NULL && *left_io != NULL &&
        rel_uses(*out, (*left_io)->nvars, (*left_io)->vars)) {
        *left_io = NULL;
    }
    return NULL;
}

struct status *analyze_from(struct analyzer *z, struct scope *sc, PgQuery__Node *const *items,
                            size_t n, struct rel **out)
{
    struct rel *r = NULL;
    const char *saved = sc->place;
    sc->place = "FROM clause of their own query level";
    for (size_t i = 0; i < n; i++) {
        struct rel *item, *seen = r;
        TRY(from_item(z, sc, items[i], &seen, &item));
        if (r == NULL) {
            r = item;
            continue;
        }
        struct rel *join = rel_join(z->q, JOIN_INNER, r, item);
        join->is_lateral = seen == NULL;
        join->is_listed = true;
        join->is_from_item = i + 1 == n;
        r = join;
    }
    sc->place = saved;
    *out = r != NULL ? r : rel_new(z->q, REL_ONE, NULL);
    return NULL;
}
