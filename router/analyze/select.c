/*
 * SELECT, VALUES and set operations.
 *
 * One block becomes, from the bottom: FROM, WHERE, grouping, HAVING, set functions of the select
 * list, PROJECT (also of what only ORDER BY needs), DISTINCT, ORDER BY, LIMIT. Expressions above a
 * grouping are rewritten so that they use its results only; what cannot be is PostgreSQL's 42803.
 */
#include "select.h"
#include "unread_columns.h"
#include "analyze.h"
#include "analyze_limits.h"
#include "catalog/routine.h"
#include "analyze/expr/collate.h"
#include "analyze/expr/comparable.h"
#include "analyze/expr/record.h"
#include "analyze/expr/row_address.h"
#include "analyze/expr/row_address_order.h"
#include "rel_facts.h"
#include "analyze/parse/trace.h"

#include "base/failpoint.h"
#include "catalog/collation.h"
#include "catalog/system.h"
#include "analyze/expr/row_collation.h"

/* ---- ORDER BY, GROUP BY, DISTINCT ON: which target an item means ---- */

const char *plain_name(const PgQuery__Node *n)
{
    if (n->node_case == PG_QUERY__NODE__NODE_COLUMN_REF && n->column_ref->n_fields == 1) {
        return node_string(n->column_ref->fields[0]);
    }
    return NULL;
}

struct status *by_position(struct select_state *q, const PgQuery__Node *n, const char *clause,
                           int *out)
{
    *out = -1;
    if (n->node_case != PG_QUERY__NODE__NODE_A_CONST) {
        return NULL;
    }
    const PgQuery__AConst *c = n->a_const;
    if (c->isnull || c->val_case != PG_QUERY__A__CONST__VAL_IVAL) {
        return at(q->z, status_sql(INVALID, "42601", "non-integer constant in %s", clause),
                  c->location);
    }
    int pos = c->ival->ival;
    if (pos < 1 || pos > q->visible) {
        return at(q->z,
                  status_sql(INVALID, "42P10", "%s position %d is not in select list", clause, pos),
                  c->location);
    }
    *out = pos - 1;
    return NULL;
}

struct status *by_output_name(struct select_state *q, const char *name, const char *clause,
                              int location, int *out)
{
    int found = -1;
    for (int i = 0; i < q->visible; i++) {
        if (strcmp(q->t.names[i], name) != 0) {
            continue;
        }
        if (found >= 0 && !expr_equal(q->t.exprs[found], q->t.exprs[i])) {
            return at(q->z, status_sql(INVALID, "42702", "%s \"%s\" is ambiguous", clause, name),
                      location);
        }
        found = found < 0 ? i : found;
    }
    *out = found;
    return NULL;
}

/* ORDER BY, DISTINCT ON: output names first, then any expression over FROM. */
static struct status *find_target(struct select_state *q, const PgQuery__Node *n,
                                  const char *clause, int *out)
{
    int i;
    TRY(by_position(q, n, clause, &i));
    const char *name = i < 0 ? plain_name(n) : NULL;
    if (name != NULL) {
        TRY(by_output_name(q, name, clause, n->column_ref->location, &i));
    }
    if (i < 0) {
        struct expr *e;
        TRY(analyze_expr(q->z, q->sc, n, &e));
        for (i = 0; i < q->t.n && !expr_equal(q->t.exprs[i], e); i++) {
        }
        if (i == q->t.n) {
            TRY(coerce_unknown(q->z, &e));
            TRY(target_add(q->z, &q->t, e, "?order?"));
        }
    }
    *out = i;
    TRY(coerce_unknown(q->z, &q->t.exprs[i]));
    return NULL;
}

static struct rel_sort sort_of(const PgQuery__SortBy *sb)
{
    struct rel_sort s = {.is_desc = sb->sortby_dir == PG_QUERY__SORT_BY_DIR__SORTBY_DESC};
    s.nulls_first = sb->sortby_nulls == PG_QUERY__SORT_BY_NULLS__SORTBY_NULLS_FIRST ||
                    (s.is_desc && sb->sortby_nulls != PG_QUERY__SORT_BY_NULLS__SORTBY_NULLS_LAST);
    return s;
}

static struct status *sort_using(struct analyzer *z, const PgQuery__SortBy *sb, struct rel_sort *s)
{
    if (sb->sortby_dir != PG_QUERY__SORT_BY_DIR__SORTBY_USING) {
        return NULL;
    }
    const char *op = name_last(sb->use_op, sb->n_use_op);
    if (strcmp(op, "<") != 0 && strcmp(op, ">") != 0) {
        return at(z,
                  status_sql(INVALID, "42809", "operator %s is not a valid ordering operator", op),
                  sb->location);
    }
    s->is_desc = op[0] == '>';
    s->nulls_first = sb->sortby_nulls == PG_QUERY__SORT_BY_NULLS__SORTBY_NULLS_FIRST ||
                     (s->is_desc && sb->sortby_nulls != PG_QUERY__SORT_BY_NULLS__SORTBY_NULLS_LAST);
    return NULL;
}

struct status *sort_item(struct analyzer *z, const PgQuery__SortBy *sb, struct rel_sort *out)
{
    *out = sort_of(sb);
    return sort_using(z, sb, out);
}

/* A row in ORDER BY or DISTINCT ON stands for its columns, one after the other. */
static size_t row_width(const PgQuery__Node *n)
{
    return n->node_case == PG_QUERY__NODE__NODE_ROW_EXPR ? n->row_expr->n_args : 1;
}

static const PgQuery__Node *row_item(const PgQuery__Node *n, size_t i)
{
    return n->node_case == PG_QUERY__NODE__NODE_ROW_EXPR ? n->row_expr->args[i] : n;
}

static struct status *order_by(struct select_state *q)
{
    size_t total = 0;
    for (size_t i = 0; i < q->s->n_sort_clause; i++) {
        total += row_width(q->s->sort_clause[i]->sort_by->node);
    }
    q->sort_targets = ARENA_ARRAY(q->z->a, int, total + 1);
    q->sorts = ARENA_ARRAY(q->z->a, struct rel_sort, total + 1);
    for (size_t i = 0; i < q->s->n_sort_clause; i++) {
        const PgQuery__SortBy *sb = q->s->sort_clause[i]->sort_by;
        for (size_t k = 0; k < row_width(sb->node); k++) {
            TRY(find_target(q, row_item(sb->node, k), "ORDER BY", &q->sort_targets[q->nsorts]));
            const struct expr *key = q->t.exprs[q->sort_targets[q->nsorts]];
            TRY(at(q->z, comparable_check_order(q->z->env, q->z->a, key->type), key->location));
            q->sorts[q->nsorts] = sort_of(sb);
            TRY(sort_using(q->z, sb, &q->sorts[q->nsorts]));
            q->nsorts++;
        }
    }
    return NULL;
}

/* A ctid sorts as the columns of its key do, which the primary index can serve. */
static struct status *order_by_key_columns(struct select_state *q)
{
    const PgQuery__SelectStmt *s = q->s;
    if (q->nsorts != 1 || s->n_distinct_clause > 0 || s->n_group_clause > 0 || q->sc->has_agg) {
        return NULL;
    }
    struct expr **columns = NULL;
    int n = ctid_sort_columns(q->z, q->t.exprs[q->sort_targets[0]], &columns);
    if (n == 0) {
        return NULL;
    }
    struct rel_sort sort = q->sorts[0];
    q->sort_targets = ARENA_ARRAY(q->z->a, int, n);
    q->sorts = ARENA_ARRAY(q->z->a, struct rel_sort, n);
    for (q->nsorts = 0; q->nsorts < n; q->nsorts++) {
        q->sorts[q->nsorts] = sort;
        q->sort_targets[q->nsorts] = q->t.n;
        TRY(target_add(q->z, &q->t, columns[q->nsorts], "?order?"));
    }
    return NULL;
}

static bool is_plain_distinct(const PgQuery__SelectStmt *s)
{
    return s->n_distinct_clause == 1 &&
           (s->distinct_clause[0] == NULL ||
            s->distinct_clause[0]->node_case == PG_QUERY__NODE__NODE__NOT_SET);
}

static bool is_among(int target, int n, const int *targets)
{
    for (int i = 0; i < n; i++) {
        if (targets[i] == target) {
            return true;
        }
    }
    return false;
}

static struct status *distinct_on(struct select_state *q)
{
    const PgQuery__SelectStmt *s = q->s;
    if (s->n_distinct_clause == 0) {
        return NULL;
    }
    if (is_plain_distinct(s)) {
        for (int i = 0; i < q->nsorts; i++) {
            if (q->sort_targets[i] >= q->visible) {
                return at(
                    q->z,
                    status_sql(
                        INVALID, "42P10",
                        "for SELECT DISTINCT, ORDER BY expressions must appear in select list"),
                    q->t.exprs[q->sort_targets[i]]->location);
            }
        }
        return NULL;
    }
    size_t total = 0;
    for (size_t i = 0; i < s->n_distinct_clause; i++) {
        total += row_width(s->distinct_clause[i]);
    }
    q->on_targets = ARENA_ARRAY(q->z->a, int, total + 1);
    for (size_t i = 0; i < s->n_distinct_clause; i++) {
        for (size_t k = 0; k < row_width(s->distinct_clause[i]); k++) {
            TRY(find_target(q, row_item(s->distinct_clause[i], k), "DISTINCT ON",
                            &q->on_targets[q->non++]));
        }
    }
    int leading = 0; /* sort keys that DISTINCT ON has, too */
    while (leading < q->nsorts && is_among(q->sort_targets[leading], q->non, q->on_targets)) {
        leading++;
    }
    for (int i = 0; leading < q->nsorts && i < q->non; i++) {
        if (!is_among(q->on_targets[i], leading, q->sort_targets)) {
            return at(q->z,
                      status_sql(
                          INVALID, "42P10",
                          "SELECT DISTINCT ON expressions must match initial ORDER BY expressions"),
                      q->t.exprs[q->on_targets[i]]->location);
        }
    }
    return NULL;
}

/* ---- from expressions to result vars ---- */

/* PROJECT: a var for each target; plain columns keep theirs. */
static int *project(struct select_state *q)
{
    struct query *qy = q->z->q;
    int *vars = ARENA_ARRAY(qy->arena, int, q->t.n + 1);
    bool needed = false;
    for (int i = 0; i < q->t.n; i++) {
        struct expr *e = q->t.exprs[i];
        bool own = e->kind == EXPR_COLUMN && rel_has_var(q->rel, e->index);
        vars[i] = own ? e->index : -1;
        needed |= !own;
    }
    if (!needed) {
        return vars;
    }
    struct rel *p = rel_new(qy, REL_PROJECT, q->rel);
    p->vars = ARENA_ARRAY(qy->arena, int, q->t.n);
    p->exprs = ARENA_ARRAY(qy->arena, struct expr *, q->t.n);
    p->nvars = 0;
    for (int i = 0; i < q->t.n; i++) {
        struct expr *e = q->t.exprs[i];
        if (vars[i] < 0) {
            vars[i] = query_var_of(qy, q->t.names[i], e);
        } else {
            bool known = false;
            for (int k = 0; k < p->nvars; k++) {
                known |= p->vars[k] == vars[i];
            }
            if (known) {
                continue;
            }
        }
        p->vars[p->nvars] = vars[i];
        p->exprs[p->nvars++] = e;
    }
    p->nexprs = p->nvars;
    q->rel = p;
    return vars;
}

static void sort_rel(struct select_state *q, const int *vars)
{
    struct query *qy = q->z->q;
    int n = 0;
    struct rel_sort *sorts = ARENA_ARRAY(qy->arena, struct rel_sort, q->nsorts + q->non + 1);
    for (int i = 0; i < q->nsorts; i++) {
        sorts[n] = q->sorts[i];
        sorts[n++].var = vars[q->sort_targets[i]];
    }
    for (int i = 0; i < q->non; i++) { /* what DISTINCT ON needs beside */
        bool known = false;
        for (int k = 0; k < n; k++) {
            known |= sorts[k].var == vars[q->on_targets[i]];
        }
        if (!known) {
            sorts[n++] = (struct rel_sort){.var = vars[q->on_targets[i]]};
        }
    }
    if (n > 0) {
        struct rel *r = rel_new(qy, REL_SORT, q->rel);
        r->nsorts = n;
        r->sorts = sorts;
        q->rel = r;
    }
}

static void distinct_rel(struct select_state *q, int n, const int *targets, const int *vars,
                         bool is_on)
{
    struct rel *r = rel_new(q->z->q, REL_DISTINCT, q->rel);
    r->nkeys = n;
    r->keys = ARENA_ARRAY(q->z->a, int, n + 1);
    for (int i = 0; i < n; i++) {
        r->keys[i] = vars[targets == NULL ? i : targets[i]];
    }
    r->is_on = is_on;
    if (!is_on) { /* other columns would make rows differ */
        r->vars = r->keys;
        r->nvars = n;
    }
    q->rel = r;
}

/* ---- LIMIT ---- */

static struct status *limit_expr(struct analyzer *z, struct scope *sc, const PgQuery__Node *n,
                                 const char *what, struct expr **out)
{
    *out = NULL;
    if (n == NULL) {
        return NULL;
    }
    struct expr *e;
    sc->place = sc->srf_place = what;
    TRY(analyze_expr(z, sc, n, &e));
    if (scope_is_read(sc, e)) {
        return at(z,
                  status_sql(INVALID, "42P10", "argument of %s must not contain variables", what),
                  e->location);
    }
    if (e->type != TYPE_UNKNOWN && !cast_exists(e->type, TYPE_INT8, CAST_ASSIGNMENT)) {
        return at(z,
                  status_sql(INVALID, "42804", "argument of %s must be type bigint, not type %s",
                             what, type_text(z, e->type, -1)),
                  e->location);
    }
    return coerce(z, e, TYPE_INT8, -1, CAST_ASSIGNMENT, out);
}

/* Rows that are equal to the last one come too: equal by ORDER BY. */
static struct status *with_ties(struct analyzer *z, const PgQuery__SelectStmt *s, struct rel *limit)
{
    const struct rel *sort = limit->left;
    while ((sort->kind == REL_DISTINCT && sort->is_on) || sort->kind == REL_LOCK ||
           sort->kind == REL_PROJECT || sort->kind == REL_SRF) {
        sort = sort->left;
    }
    for (size_t i = 0; i < s->n_locking_clause; i++) {
        if (s->locking_clause[i]->locking_clause->wait_policy ==
            PG_QUERY__LOCK_WAIT_POLICY__LockWaitSkip) {
            return at(z,
                      status_sql(INVALID, "42601",
                                 "SKIP LOCKED and WITH TIES options cannot be used together"),
                      -1);
        }
    }
    if (s->n_sort_clause == 0 || sort->kind != REL_SORT) {
        return at(
            z,
            status_sql(INVALID, "42601", "WITH TIES cannot be specified without ORDER BY clause"),
            -1);
    }
    limit->with_ties = true;
    limit->nsorts = (int)s->n_sort_clause < sort->nsorts ? (int)s->n_sort_clause : sort->nsorts;
    limit->sorts = sort->sorts;
    return NULL;
}

static struct status *limit_rel(struct analyzer *z, struct scope *sc, const PgQuery__SelectStmt *s,
                                struct rel **io)
{
    if (s->limit_offset == NULL && s->limit_count == NULL) {
        return NULL;
    }
    struct rel *r = rel_new(z->q, REL_LIMIT, *io);
    if (s->limit_option == PG_QUERY__LIMIT_OPTION__LIMIT_OPTION_WITH_TIES) {
        TRY(with_ties(z, s, r));
    }
    TRY(limit_expr(z, sc, s->limit_offset, "OFFSET", &r->offset));
    TRY(limit_expr(z, sc, s->limit_count, "LIMIT", &r->limit));
    *io = r;
    return NULL;
}

/* ---- blocks ---- */

static struct status *no_aggregate_of_work(struct select_state *q)
{
    const struct scope *sc = q->sc;
    bool recurses = false;
    for (int i = 0; sc->has_agg && i < sc->nitems; i++) {
        recurses |= sc->items[i]->rel != NULL && sc->items[i]->rel->kind == REL_WORK;
    }
    if (!recurses) {
        return NULL;
    }
    const struct expr *agg = q->having == NULL ? NULL : srf_aggregate(sc, q->having);
    for (int i = q->t.n - 1; i >= 0; i--) {
        const struct expr *e = srf_aggregate(sc, q->t.exprs[i]);
        agg = e != NULL ? e : agg;
    }
    return at(q->z,
              status_sql(INVALID, "42P19",
                         "aggregate functions are not allowed in a recursive query's recursive "
                         "term"),
              agg == NULL ? -1 : agg->location);
}

static bool is_key(const struct select_state *q, int target)
{
    return is_among(target, q->nsorts, q->sort_targets) || is_among(target, q->non, q->on_targets);
}

/* What the select list has that is better computed, or must be, after the rows are sorted and cut:
 * nextval() numbers them in their order, and is not called for those that LIMIT leaves out. */
struct late {
    bool has_effects, is_costly, has_sets;
    bool *is_early; /* by target: it is computed before the sort */
};

static struct late find_late(const struct select_state *q)
{
    struct late l = {0};
    const PgQuery__SelectStmt *s = q->s;
    if ((q->nsorts == 0 && (s->limit_count == NULL || q->non > 0)) || is_plain_distinct(s)) {
        return l;
    }
    l.has_sets = q->sc->nsrfs > 0 && (!q->has_set_keys || q->nsorts == 0);
    for (int i = 0; i < q->t.n && l.has_sets; i++) {
        l.has_sets = !is_key(q, i) || !srf_is_in(q->sc, q->t.exprs[i]);
    }
    l.is_early = ARENA_ARRAY(q->z->a, bool, q->t.n + 1);
    for (int i = 0; i < q->t.n; i++) {
        const struct expr *e = q->t.exprs[i];
        l.is_early[i] = is_key(q, i) || (!l.has_sets && srf_is_in(q->sc, e));
        if (!l.is_early[i]) {
            l.has_effects |= expr_has_effects(q->z->q, e);
            l.is_costly |= s->limit_count != NULL && (expr_has_kind(e, EXPR_SUBPLAN) ||
                                                      expr_calls_routine(e) || expr_is_late(e));
        }
    }
    return l;
}

/* The rows with their sort keys beside them; the targets that are keys become these columns. So do
 * the early ones with side effects; is_early may be NULL. */
static int *project_keys(struct select_state *q, const bool *is_early)
{
    struct query *qy = q->z->q;
    struct rel *p = rel_widen(qy, q->rel, q->t.n);
    int *vars = ARENA_ARRAY(qy->arena, int, q->t.n + 1);
    for (int i = 0; i < q->t.n; i++) {
        if (is_key(q, i) || (is_early != NULL && is_early[i] && expr_has_effects(qy, q->t.exprs[i]))) {
            vars[i] = rel_add_column(qy, p, q->t.names[i], q->t.exprs[i]);
            q->t.exprs[i] = query_column(qy, vars[i]);
        }
    }
    q->rel = p->nvars > q->rel->nvars ? p : q->rel;
    return vars;
}

/* With FOR UPDATE, rows are locked after the sort. The select list is computed from the rows as they
 * are under their locks, except for sort keys that must be computed only once. */
static struct status *locked_result_rels(struct select_state *q, int **out_vars)
{
    struct query *qy = q->z->q;
    const struct rel *from = q->rel->kind == REL_FILTER ? q->rel->left : q->rel;
    struct expr **written = ARENA_ARRAY(qy->arena, struct expr *, q->t.n + 1);
    for (int i = 0; i < q->t.n; i++) {
        written[i] = q->t.exprs[i];
    }
    sort_rel(q, project_keys(q, NULL));
    q->rel = rel_new(qy, REL_LOCK, q->rel);
    q->rel->has_table_columns = from->kind == REL_TABLE;
    bool has_effects = false;
    for (int i = 0; i < q->t.n; i++) {
        if (!expr_has_effects(qy, written[i])) {
            q->t.exprs[i] = written[i];
        } else if (!is_key(q, i)) {
            has_effects = true;
        }
    }
    /* Rows that OFFSET passes over have their effects. */
    bool cuts_first = !has_effects || q->s->limit_offset == NULL ||
                      q->s->limit_option == PG_QUERY__LIMIT_OPTION__LIMIT_OPTION_WITH_TIES;
    if (cuts_first) {
        TRY(limit_rel(q->z, q->sc, q->s, &q->rel));
    }
    *out_vars = project(q);
    return cuts_first ? NULL : limit_rel(q->z, q->sc, q->s, &q->rel);
}

/* As in PostgreSQL, two keys of ORDER BY or DISTINCT never share a set-returning call. */
static void separate_keys(struct select_state *q)
{
    for (int i = 0; i < q->t.n && q->sc->nsrfs > 0; i++) {
        for (int k = 0; k < i; k++) {
            if (is_plain_distinct(q->s) || (is_key(q, i) && is_key(q, k))) {
                srf_separate(q->z, q->sc, q->t.exprs[k], &q->t.exprs[i]);
            }
        }
    }
}

/* The select list, DISTINCT, ORDER BY and LIMIT. */
static struct status *result_rels(struct select_state *q, int **out_vars)
{
    if (q->s->n_locking_clause > 0) {
        return locked_result_rels(q, out_vars);
    }
    separate_keys(q);
    struct late l = find_late(q);
    bool is_late = l.has_effects || l.is_costly || l.has_sets;
    /* Rows that OFFSET passes over have their effects, and so has the row that ends the ties. */
    bool drops_rows = q->s->limit_offset != NULL ||
                      q->s->limit_option == PG_QUERY__LIMIT_OPTION__LIMIT_OPTION_WITH_TIES;
    bool cuts_first = is_late && !l.has_sets && !(l.has_effects && drops_rows);
    if (!l.has_sets) {
        q->rel = srf_expand_items(q->z, q->sc, q->rel, q->t.n, q->t.exprs, is_late ? l.is_early : NULL);
    }
    int *vars = is_late ? project_keys(q, l.is_early) : project(q);
    if (is_plain_distinct(q->s)) {
        distinct_rel(q, q->visible, NULL, vars, false);
    }
    sort_rel(q, vars);
    if (q->non > 0) {
        distinct_rel(q, q->non, q->on_targets, vars, true);
    }
    TRY(cuts_first ? limit_rel(q->z, q->sc, q->s, &q->rel) : NULL);
    if (l.has_sets) {
        q->rel = srf_expand_items(q->z, q->sc, q->rel, q->t.n, q->t.exprs, NULL);
    }
    *out_vars = is_late ? project(q) : vars;
    return cuts_first ? NULL : limit_rel(q->z, q->sc, q->s, &q->rel);
}

/* As in PostgreSQL, EXISTS computes only FROM, WHERE and LIMIT if nothing else can change whether there
 * is a row. The planner leaves the rest out by itself, unless it has effects. */
static bool exists_drops_effects(const struct select_state *q)
{
    const PgQuery__SelectStmt *s = q->s;
    bool may = s == q->z->exists && !q->sc->has_agg && s->having_clause == NULL &&
               q->sc->nwindow_calls == 0 && q->sc->nsrfs == 0 && s->limit_offset == NULL &&
               s->limit_option != PG_QUERY__LIMIT_OPTION__LIMIT_OPTION_WITH_TIES &&
               s->n_locking_clause == 0;
    for (size_t i = 0; may && i < s->n_group_clause; i++) {
        may = s->group_clause[i]->node_case != PG_QUERY__NODE__NODE_GROUPING_SET;
    }
    for (int i = 0; may && i < q->t.n; i++) {
        if (expr_has_effects(q->z->q, q->t.exprs[i]) || expr_is_kept(q->t.exprs[i])) {
            return true;
        }
    }
    return false;
}

/* Sets is_from_item in the projections of a query that has only a select list, FROM and WHERE. The tree
 * alone does not tell whether a grouping below them is the query's own or that of a subquery. */
static void mark_bare_lists(const struct select_state *q, const struct rel *rows)
{
    const PgQuery__SelectStmt *s = q->s;
    if (s->n_sort_clause > 0 || s->limit_count != NULL || s->limit_offset != NULL ||
        s->n_locking_clause > 0) {
        return;
    }
    for (struct rel *r = q->rel; r != rows && r->kind == REL_PROJECT; r = r->left) {
        r->is_from_item = true;
    }
}

/* All that follows WHERE. */
static struct status *select_from_rows(struct analyzer *z, struct scope *sc,
                                       const PgQuery__SelectStmt *s, struct rel *rows,
                                       struct block *out)
{
    struct select_state q = {.z = z, .sc = sc, .s = s, .rel = rows};
    sc->shares_selects = true;
    TRY(analyze_windows(z, sc, s->window_clause, s->n_window_clause));
    struct select_item **items = NULL;
    TRY(select_items_analyze(z, sc, s, &q.t, &items));
    int nitems = q.t.n;
    TRY(search_pass_on(&q));
    q.visible = q.t.n;
    type_oid *marks = ARENA_ARRAY(z->a, type_oid, q.visible + 1);
    for (int i = 0; i < q.visible; i++) {
        marks[i] = query_ctid(z->q, q.t.exprs[i]);
    }
    sc->has_targets = true;
    TRY(order_by(&q));
    TRY(order_by_key_columns(&q));
    TRY(distinct_on(&q));
    TRY(group_clause(&q));
    for (int i = 0; items != NULL && i < nitems; i++) {
        for (int k = 0; k < q.ngroups; k++) {
            items[i] = expr_equal(q.groups[k], q.t.exprs[i]) ? NULL : items[i];
        }
    }
    for (int i = 0; i < q.nsorts; i++) {
        q.t.exprs[q.sort_targets[i]] = ctid_ordered(z, q.t.exprs[q.sort_targets[i]]);
    }
    sc->in_having = true;
    if (s->having_clause != NULL) {
        TRY(analyze_cond(z, sc, s->having_clause, "HAVING", &q.having));
    }
    TRY(no_aggregate_of_work(&q));
    bool is_bare = exists_drops_effects(&q);
    TRY(group_rels(&q));
    if (is_bare) {
        *out = (struct block){.rel = rows};
        return limit_rel(z, sc, s, &out->rel);
    }
    TRY(locking_clauses(&q));
    srf_before_windows(&q);
    q.rel = window_rels(z, sc, q.rel);
    int *vars;
    TRY(result_rels(&q, &vars));
    bool is_plain = s->n_distinct_clause == 0 && s->n_group_clause == 0 && q.having == NULL &&
                    !sc->has_agg && sc->nwindow_calls == 0 && sc->nsrfs == 0;
    if (is_plain) {
        mark_bare_lists(&q, rows);
    }
    bool compares_all = s->n_distinct_clause > 0 && q.non == 0;
    for (int i = 0; items != NULL && !compares_all && i < nitems; i++) {
        if (items[i] != NULL && !is_key(&q, i)) {
            select_item_is_output(z, items[i], vars[i], vars, is_plain);
            select_item_is_computed_in(items[i], q.rel, rows, q.visible);
        }
    }
    out->rel = q.rel;
    out->nouts = q.visible;
    out->outs = vars;
    out->names = q.t.names;
    ctid_mark_results(z, out, marks);
    return NULL;
}

static struct status *simple(struct analyzer *z, struct scope *sc, const PgQuery__SelectStmt *s,
                             struct block *out)
{
    struct rel *rows = NULL;
    if (s->into_clause != NULL) {
        return at(z, status_sql(INVALID, "42601", "SELECT ... INTO is not allowed here"),
                  s->into_clause->rel->location);
    }
    TRY(analyze_from(z, sc, s->from_clause, s->n_from_clause, &rows));
    if (s->where_clause != NULL) {
        struct expr *cond;
        TRY(analyze_cond(z, sc, s->where_clause, "WHERE", &cond));
        rows = rel_filter(z->q, rows, cond);
    }
    /* Grouping sets tell expressions apart by how they are written, which inlining would hide. */
    const struct plan_env *env = z->env;
    for (size_t i = 0; i < s->n_group_clause && !z->env->avoids_inlining; i++) {
        if (s->group_clause[i]->node_case == PG_QUERY__NODE__NODE_GROUPING_SET) {
            struct plan_env *calling = ARENA_NEW(z->a, struct plan_env);
            *calling = *env;
            calling->avoids_inlining = true;
            z->env = calling;
        }
    }
    struct status *st = select_from_rows(z, sc, s, rows, out);
    z->env = env;
    return st;
}

static struct status *values(struct analyzer *z, struct scope *sc, const PgQuery__SelectStmt *s,
                             struct block *out)
{
    int nrows = (int)s->n_values_lists, ncols = -1;
    struct rel *r = rel_new(z->q, REL_VALUES, NULL);
    r->nrows = nrows;
    r->rows = ARENA_ARRAY(z->a, struct expr **, nrows);
    sc->place = sc->srf_place = "VALUES";
    for (int i = 0; i < nrows; i++) {
        const PgQuery__List *l = s->values_lists[i]->list;
        struct target_list row = {.cap = (int)l->n_items,
                                  .exprs = ARENA_ARRAY(z->a, struct expr *, l->n_items),
                                  .names = ARENA_ARRAY(z->a, const char *, l->n_items)};
        for (size_t c = 0; c < l->n_items; c++) { /* t.* stands for its columns */
            TRY(analyze_target(z, sc, l->items[c], "", &row));
        }
        if (ncols >= 0 && row.n != ncols) {
            return status_sql(INVALID, "42601", "VALUES lists must all be the same length");
        }
        ncols = row.n;
        r->rows[i] = row.exprs;
    }
    r->nvars = ncols;
    r->vars = ARENA_ARRAY(z->a, int, ncols + 1);
    const char **names = ARENA_ARRAY(z->a, const char *, ncols + 1);
    struct expr **column = ARENA_ARRAY(z->a, struct expr *, nrows);
    for (int c = 0; c < ncols; c++) {
        type_oid type;
        for (int i = 0; i < nrows; i++) {
            column[i] = r->rows[i][c];
        }
        type_oid mark = ctid_meet(z, nrows, column);
        bool all_unknown = true;
        for (int i = 0; i < nrows; i++) {
            all_unknown &= column[i]->type == TYPE_UNKNOWN;
        }
        int32_t typmod = column[0]->typmod;
        if (all_unknown) {
            type = TYPE_UNKNOWN;
        } else {
            TRY(coerce_common(z, nrows, column, "VALUES", &type));
        }
        for (int i = 0; i < nrows; i++) {
            r->rows[i][c] = column[i];
            typmod = column[i]->typmod == typmod ? typmod : -1;
        }
        names[c] = arena_printf(z->a, "column%d", c + 1);
        r->vars[c] = query_var(z->q, names[c], type, typmod);
        z->q->vars[r->vars[c]].ctid = mark;
        for (int i = 0; i < nrows; i++) {
            uint32_t *all = &z->q->vars[r->vars[c]].collation;
            TRY(collation_merge(z, *all, collation_of(z->q, column[i]), all));
        }
        row_collation_note(z->q, r->vars[c], nrows, column);
    }
    *out = (struct block){.rel = r, .nouts = ncols, .outs = r->vars, .names = names};
    return NULL;
}

static struct expr **defining_expr(struct rel *r, int var)
{
    for (; r != NULL; r = r->left) {
        if (r->kind == REL_PROJECT) {
            for (int i = 0; i < r->nvars; i++) {
                if (r->vars[i] == var &&
                    !(r->exprs[i]->kind == EXPR_COLUMN && r->exprs[i]->index == var)) {
                    return &r->exprs[i];
                }
            }
        }
        if (r->kind != REL_PROJECT && r->kind != REL_SORT && r->kind != REL_DISTINCT &&
            r->kind != REL_LIMIT && r->kind != REL_LOCK) {
            return NULL;
        }
    }
    return NULL;
}

static struct rel *defining_values(struct rel *r)
{
    while (r != NULL && (r->kind == REL_SORT || r->kind == REL_LIMIT || r->kind == REL_DISTINCT)) {
        r = r->left;
    }
    return r != NULL && (r->kind == REL_VALUES || r->kind == REL_SETOP) ? r : NULL;
}

static struct status *retype_var(struct analyzer *z, struct rel *rel, int var, type_oid type,
                                 int32_t typmod)
{
    if (z->q->vars[var].type != TYPE_UNKNOWN) {
        return NULL;
    }
    z->q->vars[var].type = type;
    z->q->vars[var].typmod = typmod;
    struct expr **e = defining_expr(rel, var);
    if (e != NULL) {
        return coerce(z, *e, type, typmod, CAST_ASSIGNMENT, e);
    }
    struct rel *v = defining_values(rel);
    for (int c = 0; v != NULL && c < v->nvars; c++) {
        if (v->vars[c] != var) {
            continue;
        }
        if (v->kind == REL_SETOP) {
            TRY(retype_var(z, v->left, v->left_outs[c], type, typmod));
            return retype_var(z, v->right, v->right_outs[c], type, typmod);
        }
        for (int i = 0; i < v->nrows; i++) {
            TRY(coerce(z, v->rows[i][c], type, typmod, CAST_ASSIGNMENT, &v->rows[i][c]));
        }
    }
    return NULL;
}

const struct expr *block_source(const struct block *b, int i)
{
    struct expr **e = defining_expr(b->rel, b->outs[i]);
    return e != NULL ? *e : NULL;
}

struct status *block_retype(struct analyzer *z, struct block *b, int i, type_oid type,
                            int32_t typmod)
{
    return retype_var(z, b->rel, b->outs[i], type, typmod);
}

/* ---- set operations ---- */

static struct status *setop_cast(struct analyzer *z, struct block *b, const type_oid *types)
{
    bool needed = false;
    for (int i = 0; i < b->nouts; i++) {
        TRY(block_retype(z, b, i, types[i], -1));
        needed |= z->q->vars[b->outs[i]].type != types[i];
    }
    if (!needed) {
        return NULL;
    }
    struct rel *p = rel_new(z->q, REL_PROJECT, b->rel);
    int *outs = ARENA_ARRAY(z->a, int, b->nouts);
    p->vars = outs;
    p->exprs = ARENA_ARRAY(z->a, struct expr *, b->nouts);
    for (int i = 0; i < b->nouts; i++) {
        TRY(coerce(z, query_column(z->q, b->outs[i]), types[i], -1, CAST_IMPLICIT, &p->exprs[i]));
        outs[i] = query_var_of(z->q, b->names[i], p->exprs[i]);
    }
    p->nvars = p->nexprs = b->nouts;
    b->rel = p;
    b->outs = outs;
    return NULL;
}

static int add_sort_column(struct analyzer *z, struct rel *sort, struct expr *e)
{
    struct rel *p = rel_widen(z->q, sort->left, 1);
    int var = rel_add_column(z->q, p, "?order?", e);
    sort->left = p;
    sort->nvars = p->nvars;
    sort->vars = p->vars;
    return var;
}

/* An expression over the result's columns: one more column below the sort. */
static struct status *order_expr(struct analyzer *z, struct scope *sc, const PgQuery__Node *n,
                                 struct block *b, struct rel *sort, int *out_var)
{
    for (int i = 0; i < b->nouts; i++) {
        TRY(block_retype(z, b, i, TYPE_TEXT, -1)); /* literals that nothing has typed */
    }
    struct scope *names = scope_new(z, sc);
    struct nsitem *it = item_of_block(z, b, "");
    it->is_nameless = true;
    TRY(scope_add(z, names, it, -1));
    names->place = names->srf_place = "ORDER BY";
    struct expr *e;
    TRY(analyze_expr(z, names, n, &e));
    TRY(coerce_unknown(z, &e));
    *out_var = add_sort_column(z, sort, e);
    return NULL;
}

static struct status *setop_order(struct analyzer *z, struct scope *sc,
                                  const PgQuery__SelectStmt *s, struct block *out)
{
    int n = (int)s->n_sort_clause;
    if (n == 0) {
        return NULL;
    }
    struct target_list t = {.n = out->nouts, .names = out->names};
    t.exprs = ARENA_ARRAY(z->a, struct expr *, out->nouts + 1);
    for (int i = 0; i < out->nouts; i++) {
        t.exprs[i] = query_column(z->q, out->outs[i]);
    }
    struct select_state q = {.z = z, .s = s, .t = t, .visible = out->nouts};
    struct rel *r = rel_new(z->q, REL_SORT, out->rel);
    r->nsorts = n;
    r->sorts = ARENA_ARRAY(z->a, struct rel_sort, n);
    for (int i = 0; i < n; i++) {
        const PgQuery__SortBy *sb = s->sort_clause[i]->sort_by;
        int k;
        TRY(by_position(&q, sb->node, "ORDER BY", &k));
        const char *name = k < 0 ? plain_name(sb->node) : NULL;
        if (name != NULL) {
            TRY(by_output_name(&q, name, "ORDER BY", sb->node->column_ref->location, &k));
            if (k < 0) {
                return at(z, status_sql(INVALID, "42703", "column \"%s\" does not exist", name),
                          sb->node->column_ref->location);
            }
        }
        if (k < 0) {
            TRY(order_expr(z, sc, sb->node, out, r, &r->sorts[i].var));
        }
        if (k < 0 && s->n_values_lists == 0) {
            return status_hint(
                status_detail(
                    status_sql(UNSUPPORTED, "0A000",
                               "invalid UNION/INTERSECT/EXCEPT ORDER BY clause"),
                    "Only result column names can be used, not expressions or functions."),
                "Add the expression/function to every SELECT, or move the UNION into a FROM "
                "clause.");
        }
        int var = k < 0 ? r->sorts[i].var : out->outs[k];
        TRY(comparable_check_order(z->env, z->a, z->q->vars[var].type));
        struct expr *column = query_column(z->q, var), *key = ctid_ordered(z, column);
        var = key != column ? add_sort_column(z, r, key) : var;
        r->sorts[i] = sort_of(sb);
        TRY(sort_using(z, sb, &r->sorts[i]));
        r->sorts[i].var = var;
    }
    out->rel = r;
    return NULL;
}

/* The rows of a recursive query have the columns of its first term. */
static struct status *recursive_column(struct analyzer *z, const struct cte *self, struct block *l,
                                       int i, type_oid type, int32_t typmod)
{
    TRY(block_retype(z, l, i, TYPE_TEXT, -1));
    const struct var *v = &z->q->vars[l->outs[i]];
    if (v->type == type && (v->typmod == typmod || type == TYPE_RECORD)) {
        return NULL;
    }
    struct expr **e = defining_expr(l->rel, l->outs[i]);
    return at(z,
              status_hint(status_sql(INVALID, "42804",
                                     "recursive query \"%s\" column %d has type %s in "
                                     "non-recursive term but type %s overall",
                                     self->name, i + 1, type_text(z, v->type, v->typmod),
                                     type_text(z, type, typmod)),
                          "Cast the output of the non-recursive term to the correct type."),
              e == NULL ? -1 : expr_start(*e));
}

/* Both sides. Of a WITH query that may be recursive (or NULL), the left one is known before the
 * right one is looked at. */
static struct status *setop_sides(struct analyzer *z, struct scope *sc,
                                  const PgQuery__SelectStmt *s, struct cte *self, struct block *l,
                                  struct block *r)
{
    bool is_except = s->op == PG_QUERY__SET_OPERATION__SETOP_EXCEPT;
    bool is_intersect = s->op == PG_QUERY__SET_OPERATION__SETOP_INTERSECT;
    const struct place *around = z->place;
    struct place here = {is_except ? "EXCEPT" : "INTERSECT", around};
    struct scope *sub;
    z->place = (is_except || is_intersect) && s->all ? &here : around;
    struct status *st = analyze_select_raw(z, sc, s->larg, l, &sub);
    if (st == NULL && self != NULL) {
        st = cte_begin_recursion(z, self, l);
    }
    if (st == NULL) {
        z->place = is_except || (is_intersect && s->all) ? &here : around;
        st = analyze_select_raw(z, sc, s->rarg, r, &sub);
    }
    z->place = around;
    return st;
}

/* The set operation over its analyzed sides. */
static struct status *setop_combine(struct analyzer *z, const PgQuery__SelectStmt *s,
                                    struct cte *self, struct block l, struct block r,
                                    struct block *out)
{
    static const char *const names[] = {"", "", "UNION", "INTERSECT", "EXCEPT"};
    bool recurses = self != NULL && self->self_location >= 0;
    if (l.nouts != r.nouts) {
        struct expr **first = r.nouts == 0 ? NULL : defining_expr(r.rel, r.outs[0]);
        return at(z,
                  status_sql(INVALID, "42601", "each %s query must have the same number of columns",
                             names[(int)s->op]),
                  first == NULL ? -1 : expr_start(*first));
    }
    int n = l.nouts;
    type_oid *types = ARENA_ARRAY(z->a, type_oid, n + 1);
    type_oid *marks = ARENA_ARRAY(z->a, type_oid, n + 1);
    for (int i = 0; i < n; i++) {
        marks[i] = ctid_meet_results(z, &l, &r, i);
        if (recurses && z->q->vars[l.outs[i]].type == TYPE_UNKNOWN &&
            z->q->vars[r.outs[i]].type != TYPE_UNKNOWN) {
            TRY(recursive_column(z, self, &l, i, z->q->vars[r.outs[i]].type, -1));
        }
        type_oid pair[2] = {z->q->vars[l.outs[i]].type, z->q->vars[r.outs[i]].type};
        if (pair[0] == TYPE_UNKNOWN && pair[1] == TYPE_UNKNOWN) {
            types[i] = TYPE_TEXT;
            continue;
        }
        TRY(resolve_common(z, pair, 2, names[(int)s->op], &types[i]));
        if (pair[1] != TYPE_UNKNOWN && pair[1] != types[i] &&
            !cast_exists(pair[1], types[i], CAST_IMPLICIT) && type_element(pair[1]) != 0) {
            return status_sql(INVALID, "42846", "%s could not convert type %s to %s",
                              names[(int)s->op], type_text(z, pair[1], -1),
                              type_text(z, types[i], -1));
        }
    }
    for (int i = 0; recurses && i < n; i++) {
        int32_t lm = z->q->vars[l.outs[i]].typmod, rm = z->q->vars[r.outs[i]].typmod;
        TRY(recursive_column(z, self, &l, i, types[i], lm == rm ? lm : -1));
    }
    TRY(setop_cast(z, &l, types));
    TRY(setop_cast(z, &r, types));
    struct rel *so = rel_new(z->q, recurses ? REL_RECURSE : REL_SETOP, l.rel);
    so->work = recurses ? self->work : 0;
    so->right = r.rel;
    so->left_outs = l.outs;
    so->right_outs = r.outs;
    so->setop = s->op == PG_QUERY__SET_OPERATION__SETOP_UNION
                    ? (s->all ? SETOP_UNION_ALL : SETOP_UNION)
                : s->op == PG_QUERY__SET_OPERATION__SETOP_INTERSECT
                    ? (s->all ? SETOP_INTERSECT_ALL : SETOP_INTERSECT)
                    : (s->all ? SETOP_EXCEPT_ALL : SETOP_EXCEPT);
    so->nvars = n;
    so->vars = ARENA_ARRAY(z->a, int, n + 1);
    for (int i = 0; i < n; i++) {
        int32_t lm = z->q->vars[l.outs[i]].typmod, rm = z->q->vars[r.outs[i]].typmod;
        so->vars[i] = query_var(z->q, l.names[i], types[i], lm == rm ? lm : -1);
        z->q->vars[so->vars[i]].ctid = marks[i];
        TRY(collate_set_column(z, l.outs[i], r.outs[i], so->setop != SETOP_UNION_ALL, so->vars[i]));
    }
    *out = (struct block){.rel = so, .nouts = n, .outs = so->vars, .names = l.names};
    if (so->setop == SETOP_UNION_ALL && !recurses) {
        select_items_link(z, out, 2, (struct block[]){l, r}, NULL);
    }
    return NULL;
}

/* A UNION without clauses of its own. */
static bool is_bare_union(const PgQuery__SelectStmt *s)
{
    return s->op == PG_QUERY__SET_OPERATION__SETOP_UNION && s->with_clause == NULL &&
           s->n_sort_clause == 0 && s->limit_offset == NULL && s->limit_count == NULL &&
           s->n_locking_clause == 0;
}

/* The grammar nests a UNION b UNION c to the left. This takes the branches in a loop instead. */
static struct status *union_chain(struct analyzer *z, struct scope *sc,
                                  const PgQuery__SelectStmt *top, struct block *out)
{
    int n = 1;
    for (const PgQuery__SelectStmt *s = top->larg; is_bare_union(s); s = s->larg) {
        n++;
    }
    const PgQuery__SelectStmt **unions = ARENA_ARRAY(z->a, const PgQuery__SelectStmt *, n);
    for (int i = n - 1; i >= 0; i--) {
        unions[i] = i == n - 1 ? top : unions[i + 1]->larg;
    }
    TRY(analyze_select_raw(z, sc, unions[0]->larg, out, NULL));
    for (int i = 0; i < n; i++) {
        struct block branch;
        TRY(analyze_select_raw(z, sc, unions[i]->rarg, &branch, NULL));
        TRY(setop_combine(z, unions[i], NULL, *out, branch, out));
        if (unions[i] != top) {
            TRY(locking_check_form(z, unions[i]));
            trace_select(z, unions[i], out);
        }
    }
    return NULL;
}

static struct status *setop(struct analyzer *z, struct scope *sc, const PgQuery__SelectStmt *s,
                            struct cte *self, struct block *out)
{
    if (s->n_locking_clause > 0) {
        return status_sql(UNSUPPORTED, "0A000",
                          "FOR UPDATE is not allowed with UNION/INTERSECT/EXCEPT");
    }
    if (self == NULL && s->op == PG_QUERY__SET_OPERATION__SETOP_UNION) {
        return union_chain(z, sc, s, out);
    }
    struct block l, r;
    TRY(setop_sides(z, sc, s, self, &l, &r));
    TRY(self != NULL ? search_next_rows(z, self, &r) : NULL);
    return setop_combine(z, s, self, l, r, out);
}

struct status *analyze_select_raw(struct analyzer *z, struct scope *parent,
                                  const PgQuery__SelectStmt *s, struct block *out,
                                  struct scope **out_scope)
{
    TRY(query_step(z->q, z->f, z->margin));
    struct scope *sc = scope_new(z, parent);
    struct cte *self = z->union_of;
    z->union_of = NULL;
    TRY(analyze_with(z, sc, s->with_clause));
    for (int i = 0; self != NULL && i < sc->nctes; i++) {
        sc->ctes[i]->is_inside = true;
    }
    if (s->op != PG_QUERY__SET_OPERATION__SETOP_NONE && s->larg != NULL) {
        TRY(setop(z, sc, s, self, out));
        TRY(cte_check_recursion(z, self, s));
        TRY(setop_order(z, sc, s, out));
        TRY(limit_rel(z, sc, s, &out->rel));
    } else if (s->n_values_lists > 0) {
        TRY(values(z, sc, s, out));
        TRY(setop_order(z, sc, s, out));
        TRY(limit_rel(z, sc, s, &out->rel));
    } else {
        TRY(simple(z, sc, s, out));
    }
    TRY(locking_check_form(z, s));
    trace_select(z, s, out);
    if (out_scope != NULL) {
        *out_scope = sc;
    }
    return NULL;
}

struct status *analyze_select(struct analyzer *z, struct scope *parent,
                              const PgQuery__SelectStmt *s, struct block *out,
                              struct scope **out_scope)
{
    TRY(analyze_select_raw(z, parent, s, out, out_scope));
    for (int i = 0; i < out->nouts; i++) {
        if (z->q->vars[out->outs[i]].type == TYPE_UNKNOWN) {
            TRY(block_retype(z, out, i, TYPE_TEXT, -1));
        }
    }
    return NULL;
}

struct status *analyze_query(struct analyzer *z, const PgQuery__SelectStmt *s)
{
    FAILPOINT_ASSERT(FP_ANALYZE_QUERY);
    struct query *q = z->q;
    TRY(analyze_select(z, NULL, s, &q->block, NULL));
    const struct rel *top = q->block.rel;
    for (int i = 0; z->env->variables == NULL && top->kind == REL_PROJECT && i < top->nexprs; i++) {
        row_untype_literals(z, top->exprs[i]);
    }
    ctid_give_results(z, &q->block);
    q->tag = s->n_values_lists > 0 ? PLAN_VALUES : PLAN_SELECT;
    q->ncolumns = q->block.nouts;
    q->columns = ARENA_ARRAY(z->a, struct plan_column, q->ncolumns + 1);
    for (int i = 0; i < q->ncolumns; i++) {
        const struct var *v = &q->vars[q->block.outs[i]];
        q->columns[i] = (struct plan_column){.name = q->block.names[i],
                                             .collation = type_collation(v->type) != 0
                                                              ? v->collation & ~EXPR_COLLATE_EXPLICIT
                                                              : 0,
                                             .domain = v->domain,
                                             .type = v->type,
                                             .typmod = typmod_outside(v->type, v->typmod),
                                             .table_oid = v->table_oid,
                                             .attnum = v->attnum};
    }
    return NULL;
}
