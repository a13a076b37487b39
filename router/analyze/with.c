/*
 * WITH queries: names that FROM may use.
 *
 * A query is analyzed when it is first named. Used once, it becomes a part of its user's tree; used
 * more often, it is computed once, but where it hangs on an outer row or on the rows of a recursion:
 * then every use gets a tree of its own. A query with side effects or locks never has a second tree
 * (plan/shared_results.h).
 *
 * A query of WITH RECURSIVE that is a UNION and names itself on the right side is a recursion
 * (REL_RECURSE): the right side reads the rows that came last (REL_WORK). Where else it names itself
 * is refused as PostgreSQL does it.
 *
 * Queries that write are analyzed where they stand, since they run whether they are read or
 * not; their rows are those of RETURNING (exec/write/parts.c).
 */
#include "select.h"

#include "analyze/execute_right.h"
#include "analyze_limits.h"
#include "analyze/expr/parameters.h"
#include "rel_facts.h"
#include "unread_columns.h"

enum { LAZY_QUERIES_MAX = 100 };

static struct status *cte_analyze(struct analyzer *z, struct cte *c);

static bool is_select(const PgQuery__Node *n)
{
    return n->node_case == PG_QUERY__NODE__NODE_SELECT_STMT;
}

/* A query that writes: only at the top of the statement. */
static struct status *check_write(struct analyzer *z, const struct scope *sc,
                                  const PgQuery__CommonTableExpr *ce)
{
    if (sc->parent != NULL || z->view_depth > 0) {
        return at(z,
                  status_sql(UNSUPPORTED, "0A000",
                             "WITH clause containing a data-modifying statement must be at the top "
                             "level"),
                  ce->location);
    }
    return NULL;
}

/* The first use of a parameter decides its type, and a WITH query comes before what follows it. */
static bool decides_types(const struct analyzer *z, const struct cte *c)
{
    for (const struct cte *open = z->open_cte; open != NULL; open = open->around) {
        if (open->is_recursive) { /* Where it may name itself depends on the place of the reference. */
            return false;
        }
    }
    return decides_param_types(z, c->query);
}

struct status *analyze_with(struct analyzer *z, struct scope *sc, const PgQuery__WithClause *w)
{
    if (w == NULL) {
        return NULL;
    }
    sc->ctes = ARENA_ARRAY(z->a, struct cte *, w->n_ctes);
    for (size_t i = 0; i < w->n_ctes; i++) {
        const PgQuery__CommonTableExpr *ce = w->ctes[i]->common_table_expr;
        TRY(query_step(z->q, z->f, z->margin));
        for (int k = 0; k < sc->nctes; k++) {
            if (strcmp(sc->ctes[k]->name, ce->ctename) == 0) {
                return at(z,
                          status_sql(INVALID, "42712",
                                     "WITH query name \"%s\" specified more than once",
                                     ce->ctename),
                          ce->location);
            }
        }
        if (!is_select(ce->ctequery)) {
            TRY(check_write(z, sc, ce));
        }

        if (z->q->nctes == WITH_QUERIES_MAX) {
            return at(
                z,
                status_sql(LIMIT, "54001", "a statement may have %d WITH queries", WITH_QUERIES_MAX),
                ce->location);
        }
        if ((z->q->nctes & (z->q->nctes - 1)) == 0) {
            size_t size = sizeof(struct cte *) * (size_t)z->q->nctes;
            z->q->ctes = arena_grow(z->a, z->q->ctes, size, size * 2 + sizeof(struct cte *));
        }
        struct cte *c = ARENA_NEW(z->a, struct cte);
        c->name = arena_strdup(z->a, ce->ctename);
        c->id = z->q->nctes;
        c->written = ce;
        c->query = ce->ctequery;
        c->scope = sc;
        c->env = z->env;
        c->ncolnames = (int)ce->n_aliascolnames;
        c->colnames = ce->aliascolnames;
        c->materialize = (int)ce->ctematerialized;
        c->is_recursive = w->recursive;
        c->location = ce->location;
        z->q->ctes[z->q->nctes++] = c;
        sc->ctes[sc->nctes++] = c;
    }
    /* In a long list each query may read the one before it. Taken in order, they do not nest. */
    bool is_long = sc->nctes > LAZY_QUERIES_MAX && z->open_cte == NULL;
    for (int i = 0; i < sc->nctes; i++) {
        if (is_long || !is_select(sc->ctes[i]->query) || decides_types(z, sc->ctes[i])) {
            TRY(cte_analyze(z, sc->ctes[i]));
        }
    }
    return NULL;
}

static struct status *column_names(struct analyzer *z, const struct cte *c, int n,
                                   const char *const *from, const char ***out)
{
    if (c->ncolnames > n) {
        return at(z,
                  status_sql(INVALID, "42P10",
                             "WITH query \"%s\" has %d columns available but %d columns specified",
                             c->name, n, c->ncolnames),
                  c->location);
    }
    const char **names = ARENA_ARRAY(z->a, const char *, n + 1);
    for (int i = 0; i < n; i++) {
        names[i] = i < c->ncolnames ? arena_strdup(z->a, node_string(c->colnames[i])) : from[i];
    }
    *out = names;
    return NULL;
}

/* ---- recursion ---- */

static bool is_union(const struct cte *c)
{
    return is_select(c->query) && c->query->select_stmt->op == PG_QUERY__SET_OPERATION__SETOP_UNION;
}

struct status *cte_begin_recursion(struct analyzer *z, struct cte *c, struct block *first)
{
    TRY(column_names(z, c, first->nouts, first->names, &c->names));
    TRY(search_first_rows(z, c, first));
    c->nouts = first->nouts;
    c->outs = first->outs;
    c->work = z->q->nworks++;
    c->place = z->place;
    c->self_location = -1;
    c->is_begun = true;
    return NULL;
}

struct status *cte_check_recursion(struct analyzer *z, const struct cte *c,
                                   const PgQuery__SelectStmt *s)
{
    if (c == NULL || c->self_location < 0) {
        return NULL;
    }
    const char *what = s->n_sort_clause > 0      ? "ORDER BY"
                       : s->limit_offset != NULL ? "OFFSET"
                       : s->limit_count != NULL  ? "LIMIT"
                                                 : NULL;
    const PgQuery__Node *n = s->n_sort_clause > 0      ? s->sort_clause[0]->sort_by->node
                             : s->limit_offset != NULL ? s->limit_offset
                                                       : s->limit_count;
    return what == NULL ? NULL
                        : at(z,
                             status_sql(UNSUPPORTED, "0A000",
                                        "%s in a recursive query is not implemented", what),
                             node_location(n));
}

/* The query names itself: whether it may, here. */
static struct status *check_self(struct analyzer *z, struct cte *c, int location)
{
    for (struct cte *o = z->open_cte; o != c; o = o->around) {
        if (o->scope == c->scope) {
            return at(z,
                      status_sql(UNSUPPORTED, "0A000",
                                 "mutual recursion between WITH items is not implemented"),
                      c->location < o->location ? c->location : o->location);
        }
    }
    if (!is_select(c->query)) {
        return at(z,
                  status_sql(INVALID, "42P19",
                             "recursive query \"%s\" must not contain data-modifying statements",
                             c->name),
                  c->location);
    }
    if (!is_union(c)) {
        return at(z,
                  status_sql(INVALID, "42P19",
                             "recursive query \"%s\" does not have the form non-recursive-term "
                             "UNION [ALL] recursive-term",
                             c->name),
                  c->location);
    }
    const char *where = !c->is_begun           ? "its non-recursive term"
                        : z->place != c->place ? z->place->name
                                               : NULL;
    if (where != NULL) {
        return at(z,
                  status_sql(INVALID, "42P19",
                             "recursive reference to query \"%s\" must not appear within %s",
                             c->name, where),
                  location);
    }
    if (c->self_location >= 0 && c->self_location != location) {
        return at(z,
                  status_sql(INVALID, "42P19",
                             "recursive reference to query \"%s\" must not appear more than once",
                             c->name),
                  location);
    }
    return NULL;
}

/* The query has other rows at each step of this recursion. */
static void note_work(struct cte *c, int work)
{
    c->read_work = c->reads_work && c->read_work > work ? c->read_work : work;
    c->reads_work = true;
}

static struct status *from_self(struct analyzer *z, struct cte *c, int location, struct rel **out)
{
    TRY(check_self(z, c, location));
    c->self_location = location < 0 ? 0 : location;
    for (struct cte *o = z->open_cte; o != c; o = o->around) {
        note_work(o, c->work);
    }
    *out = rel_new(z->q, REL_WORK, NULL);
    (*out)->work = c->work;
    return NULL;
}

/* ---- references ---- */

struct status *cte_hint(const struct scope *sc, const char *name, struct status *st)
{
    for (; sc != NULL; sc = sc->parent) {
        for (int i = sc->nctes; i < sc->nall_ctes; i++) {
            if (strcmp(sc->ctes[i]->name, name) == 0) {
                return status_hint(
                    status_detail(st,
                                  "There is a WITH item named \"%s\", but it cannot be referenced "
                                  "from this part of the query.",
                                  name),
                    "Use WITH RECURSIVE, or re-order the WITH items to remove forward references.");
            }
        }
    }
    return st;
}

/* A result column names the table and the column that it comes from, also through a WITH query. */
static void copy_origin(struct query *q, int to, int from)
{
    q->vars[to].table_oid = q->vars[from].table_oid;
    q->vars[to].attnum = q->vars[from].attnum;
}

/* What RETURNING gives, as the columns of a query. */
static struct status *write_block(struct analyzer *z, struct cte *c, struct scope *around,
                                  struct block *out)
{
    TRY(analyze_write(z, around, c->query, &c->dml));
    const struct dml *d = c->dml;
    *out = (struct block){.nouts = d->nreturning, .names = d->names};
    out->outs = ARENA_ARRAY(z->a, int, d->nreturning + 1);
    for (int i = 0; i < d->nreturning; i++) {
        out->outs[i] = query_var_of(z->q, d->names[i], d->returning[i]);
        z->q->vars[out->outs[i]].ctid = query_ctid(z->q, d->returning[i]);
        if (d->returning[i]->kind == EXPR_COLUMN) {
            copy_origin(z->q, out->outs[i], d->returning[i]->index);
        }
    }
    c->materialize = PG_QUERY__CTEMATERIALIZE__CTEMaterializeAlways;
    return NULL;
}

static struct status *cte_analyze(struct analyzer *z, struct cte *c)
{
    if (c->is_analyzed) {
        return NULL;
    }
    struct block b;
    struct scope *sub = NULL;
    struct scope *definer = c->scope;
    /* A WITH query sees only its older siblings; WITH RECURSIVE sees all, and itself. */
    struct scope *around = scope_new(z, definer->parent);
    around->ctes = definer->ctes;
    while (around->nctes < definer->nctes &&
           (c->is_recursive || definer->ctes[around->nctes]->id != c->id)) {
        around->nctes++;
    }
    around->nall_ctes = definer->nctes;
    c->is_open = true;
    c->is_begun = c->reads_work = false;
    c->around = z->open_cte;
    c->self_location = -1;
    z->open_cte = c;
    z->union_of = c->is_recursive && is_union(c) ? c : NULL;
    struct cte **slot = definer->ctes;
    while ((*slot)->id != c->id) {
        slot++;
    }
    struct cte *first = *slot; /* c, or what it is a copy of: its name means the copy now */
    *slot = c;
    const struct place *around_place = z->place, inside = {"a subquery", around_place};
    z->place = c->is_inside ? &inside : around_place;
    struct routine_right *before = select_items_begin_cte(z);
    struct status *st = is_select(c->query)
                            ? analyze_select(z, around, c->query->select_stmt, &b, &sub)
                            : write_block(z, c, around, &b);
    select_items_end_cte(z, c, before);
    *slot = first;
    z->place = around_place;
    z->open_cte = c->around;
    c->is_open = false;
    TRY(st);
    TRY(search_end(z, c, &b));
    c->is_analyzed = true;
    if (sub != NULL && sub->nouter > 0) {
        scope_inherit(z, definer, sub);
        c->uses = sub;
    }
    c->may_differ = rel_may_differ(z->q, b.rel);
    if (sub != NULL && (sub->nouter > 0 || c->reads_work)) {
        c->materialize = c->may_differ ? PG_QUERY__CTEMATERIALIZE__CTEMaterializeAlways
                                       : PG_QUERY__CTEMATERIALIZE__CTEMaterializeNever;
    } else if (c->materialize == PG_QUERY__CTEMATERIALIZE__CTEMaterializeNever && c->may_differ) {
        c->materialize = PG_QUERY__CTEMATERIALIZE__CTEMaterializeDefault;
    }
    TRY(column_names(z, c, b.nouts, b.names, &c->names));
    c->rel = b.rel;
    c->nouts = b.nouts;
    c->outs = b.outs;
    return NULL;
}

struct status *analyze_unread_ctes(struct analyzer *z)
{
    struct query *q = z->q;
    int nsubplans = q->nsubplans;
    bool has_locks = q->has_locks;
    for (int i = 0; i < q->nctes; i++) { /* they may have others inside */
        const struct plan_env *env = z->env;
        z->env = q->ctes[i]->env;
        struct routine_uses *uses = z->env->routines;
        struct select_item *items = uses != NULL ? uses->items : NULL;
        struct call_mark before = calls_mark(z->env);
        struct status *st = cte_analyze(z, q->ctes[i]);
        if (uses != NULL && q->ctes[i]->dml == NULL) {
            calls_exempt(z->env, before, EXEMPT_NOT_EVALUATED);
            uses->items = items;
        }
        z->env = env;
        TRY(st);
    }
    q->nsubplans = nsubplans; /* nothing of them is run */
    q->has_locks = has_locks;
    return NULL;
}

struct status *from_cte(struct analyzer *z, struct scope *sc, const PgQuery__RangeVar *rv,
                        struct cte *c, struct rel **out)
{
    struct rel *r;
    if (c->is_open) {
        TRY(from_self(z, c, rv->location, &r));
    } else {
        TRY(cte_analyze(z, c));
        if (c->dml != NULL && c->nouts == 0) {
            return at(z,
                      status_sql(UNSUPPORTED, "0A000",
                                 "WITH query \"%s\" does not have a RETURNING clause", c->name),
                      rv->location);
        }
        c->refs++;
        /* The queries beside and below it that read it have other rows at each step, too. */
        for (struct cte *o = z->open_cte;
             c->reads_work && o != NULL && (o->scope == c->scope || o->id > c->id); o = o->around) {
            note_work(o, c->read_work);
        }
        if (c->refs > 1 && c->materialize == PG_QUERY__CTEMATERIALIZE__CTEMaterializeNever) {
            /* Not to be computed once: every reference gets a tree of its own. */
            struct cte *again = ARENA_NEW(z->a, struct cte);
            *again = *c;
            again->is_analyzed = false;
            again->refs = 1;
            TRY(cte_analyze(z, again));
            c = again;
        }
        if (c->uses != NULL) { /* and so does who reads it */
            scope_inherit(z, sc, c->uses);
        }
        r = rel_new(z->q, REL_CTE, NULL);
        r->cte = c;
    }
    r->nvars = c->nouts;
    r->vars = ARENA_ARRAY(z->a, int, c->nouts + 1);
    for (int i = 0; i < c->nouts; i++) {
        const struct var *v = &z->q->vars[c->outs[i]];
        type_oid type = v->type == TYPE_UNKNOWN ? TYPE_TEXT : v->type;
        int32_t typmod = v->typmod;
        r->vars[i] = query_var(z->q, c->names[i], type, typmod);
        z->q->vars[r->vars[i]].collation = v->collation & ~EXPR_COLLATE_EXPLICIT;
        z->q->vars[r->vars[i]].domain = v->domain;
        z->q->vars[r->vars[i]].ctid = v->ctid;
        if (r->kind == REL_CTE) {
            copy_origin(z->q, r->vars[i], c->outs[i]);
        }
    }
    struct block b = {.rel = r, .nouts = c->nouts, .outs = r->vars, .names = c->names};
    if (r->kind == REL_CTE) {
        select_items_link(z, &b, 1, &(struct block){.nouts = c->nouts, .outs = c->outs}, c);
    }
    struct nsitem *it = item_of_block(z, &b, c->name);
    it->rel = r->kind == REL_WORK ? r : NULL;
    it->nhidden = r->kind == REL_WORK ? search_added(c) : 0;
    TRY(item_alias(z, it, rv->alias, rv->location));
    *out = r;
    return scope_add(z, sc, it, rv->location);
}
