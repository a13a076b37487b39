/*
 * FOR UPDATE, NO KEY UPDATE, SHARE and KEY SHARE: marks the tables that a clause is about. A clause
 * reaches through sub-selects and views of FROM, but not into WITH queries. The planner decides where
 * the rows are locked (plan/row_locks.h).
 */
#include "select.h"

#include "analyze/refusal.h"
#include "analyze/rel_facts.h"
#include "analyze/rights.h"
#include "catalog/system.h"

struct locking {
    const char *name;
    enum lock_mode mode;
    enum lock_wait wait;
};

static struct status *not_with(const struct locking *l, const char *what)
{
    return status_sql(UNSUPPORTED, "0A000", "%s is not allowed with %s", l->name, what);
}

/* The rows of a catalog are computed, so there is nothing to lock. */
static struct status *refuse_catalog(const struct locking *l, const struct system_table *t)
{
    return status_hint(
        status_new(UNSUPPORTED, "%s cannot be applied to system catalog \"%s\"", l->name, t->name),
        "Name the other tables with OF, or use LOCK TABLE or an advisory lock.");
}

static struct status *lock_node(struct analyzer *z, const struct locking *l, struct rel *r,
                                const struct rel_path *above)
{
    rights_of_locked(z, r);
    switch (r->kind) {
    case REL_TABLE: /* of several clauses, the strongest and the least patient count */
        if (r->table->materialized != 0) {
            TRY(refuse_use(z->env, status_sql(INVALID, "42809",
                                              "cannot lock rows in materialized view \"%s\"",
                                              r->table->name)));
        }
        if (rel_is_nullable(z->q, r, above)) {
            TRY(refuse_use(z->env,
                           status_new(UNSUPPORTED,
                                      "%s cannot be applied to the nullable side of an outer join",
                                      l->name)));
        }
        r->lock = r->lock > l->mode ? r->lock : l->mode;
        if (r->lock_wait != LOCK_NOWAIT && l->wait != LOCK_WAIT) {
            r->lock_wait = l->wait;
        }
        z->q->has_locks = true;
        break;
    case REL_SYSTEM: /* PostgreSQL does not lock the rows of settings or activity either. */
        if (r->system->oid >= OID_FIRST_OF_USERS) {
            TRY(refuse_use(z->env,
                           status_sql(INVALID, "42809", "cannot lock rows in sequence \"%s\"",
                                      r->system->name)));
        } else if (system_table_shows_catalog(r->system) || system_table_kind(r->system) == 'r') {
            TRY(refuse_use(z->env, refuse_catalog(l, r->system)));
        }
        break;
    case REL_LIMIT: /* of a sub-select: rows that SKIP LOCKED leaves out do not count */
        if (rel_limits_rows(r) && r->left->kind != REL_LOCK) {
            r->left = rel_new(z->q, REL_LOCK, r->left);
        }
        break;
    case REL_DISTINCT:
        return not_with(l, "DISTINCT clause");
    case REL_AGG:
        return not_with(l, r->ngroups > 0 ? "GROUP BY clause" : "aggregate functions");
    case REL_WINDOW:
        return not_with(l, "window functions");
    case REL_SETOP:
        if (r->setop != SETOP_UNION_ALL) {
            return not_with(l, "UNION/INTERSECT/EXCEPT");
        }
        break;
    default:
        break;
    }
    return NULL;
}

/* Marks the tree of `named`, which is r or lies below it. NULL names all. */
static struct status *lock_tree(struct analyzer *z, const struct locking *l, struct rel *r,
                                const struct rel_path *above, const struct rel *named)
{
    if (r == NULL) {
        return NULL;
    }
    TRY(analyze_stack_check());
    named = r == named ? NULL : named;
    TRY(named == NULL ? lock_node(z, l, r, above) : NULL);
    struct rel_path here = {r, above};
    TRY(lock_tree(z, l, r->right, &here, named));
    return lock_tree(z, l, r->left, &here, named);
}

static bool contains(const struct rel *r, const struct rel *part)
{
    while (r != NULL && r != part && !contains(r->right, part)) {
        r = r->left;
    }
    return r != NULL;
}

/* ... OF name */
static struct status *lock_named(struct select_state *q, const struct locking *l,
                                 const PgQuery__RangeVar *rv)
{
    struct scope *owner = NULL;
    if (rv->schemaname[0] != '\0') {
        return status_sql(INVALID, "42601", "%s must specify unqualified relation names", l->name);
    }
    const struct nsitem *it = scope_item(q->sc, NULL, rv->relname, &owner);
    if (owner != q->sc) {
        return status_sql(INVALID, "42P01", "relation \"%s\" in %s clause not found in FROM clause",
                          rv->relname, l->name);
    }
    struct rel *r = it->source != NULL ? it->source : it->rel;
    if (r == NULL || r->kind == REL_CTE) {
        return status_sql(UNSUPPORTED, "0A000", "%s cannot be applied to a %s", l->name,
                          r != NULL      ? "WITH query"
                          : it->is_value ? "function"
                                         : "join");
    }
    return lock_tree(q->z, l, contains(q->rel, r) ? q->rel : r, NULL, r);
}

static struct locking locking_of(const PgQuery__LockingClause *lc)
{
    static const struct locking kinds[] = {{"FOR KEY SHARE", LOCK_KEY_SHARE, LOCK_WAIT},
                                           {"FOR SHARE", LOCK_SHARE, LOCK_WAIT},
                                           {"FOR NO KEY UPDATE", LOCK_NO_KEY_UPDATE, LOCK_WAIT},
                                           {"FOR UPDATE", LOCK_UPDATE, LOCK_WAIT}};
    return kinds[lc->strength - PG_QUERY__LOCK_CLAUSE_STRENGTH__LCS_FORKEYSHARE];
}

static struct status *refuse_set_operation(struct analyzer *z, const struct locking *l)
{
    return refuse_use(z->env, not_with(l, "UNION/INTERSECT/EXCEPT"));
}

static bool is_named_by(const PgQuery__LockingClause *lc, const PgQuery__Alias *alias)
{
    bool is = lc->n_locked_rels == 0;
    for (size_t i = 0; alias != NULL && i < lc->n_locked_rels; i++) {
        is |= strcmp(lc->locked_rels[i]->range_var->relname, alias->aliasname) == 0;
    }
    return is;
}

/* Whether the clause reaches a set operation that is written in this item of FROM. PostgreSQL allows
 * one in a view. NULL for the clause names all items. */
static bool reaches_set_operation(const PgQuery__LockingClause *lc, const PgQuery__Node *item)
{
    for (; item->node_case == PG_QUERY__NODE__NODE_JOIN_EXPR; item = item->join_expr->larg) {
        if (reaches_set_operation(lc, item->join_expr->rarg)) {
            return true;
        }
    }
    if (item->node_case != PG_QUERY__NODE__NODE_RANGE_SUBSELECT ||
        (lc != NULL && !is_named_by(lc, item->range_subselect->alias))) {
        return false;
    }
    const PgQuery__SelectStmt *s = item->range_subselect->subquery->select_stmt;
    bool reaches = s->larg != NULL;
    for (size_t i = 0; i < s->n_from_clause && !reaches; i++) {
        reaches = reaches_set_operation(NULL, s->from_clause[i]);
    }
    return reaches;
}

struct status *locking_check_form(struct analyzer *z, const PgQuery__SelectStmt *s)
{
    const PgQuery__SelectStmt *parts[] = {s->larg, s->rarg};
    for (int i = 0; s->larg != NULL && i < 2; i++) {
        if (parts[i]->n_locking_clause > 0) {
            struct locking l = locking_of(parts[i]->locking_clause[0]->locking_clause);
            TRY(refuse_set_operation(z, &l));
        }
    }
    for (size_t i = 0; i < s->n_locking_clause; i++) {
        const PgQuery__LockingClause *lc = s->locking_clause[i]->locking_clause;
        struct locking l = locking_of(lc);
        if (s->n_values_lists > 0) {
            TRY(refuse_use(z->env,
                           status_new(UNSUPPORTED, "%s cannot be applied to VALUES", l.name)));
        }
        for (size_t k = 0; k < s->n_from_clause; k++) {
            if (reaches_set_operation(lc, s->from_clause[k])) {
                TRY(refuse_set_operation(z, &l));
            }
        }
    }
    return NULL;
}

struct status *locking_clauses(struct select_state *q)
{
    const PgQuery__SelectStmt *s = q->s;
    const char *bad = s->n_distinct_clause > 0   ? "DISTINCT clause"
                      : s->n_group_clause > 0    ? "GROUP BY clause"
                      : s->having_clause != NULL ? "HAVING clause"
                      : q->sc->has_agg           ? "aggregate functions"
                      : q->sc->nwindow_calls > 0 ? "window functions"
                      : q->sc->nsrfs > 0         ? "set-returning functions in the target list"
                                                 : NULL;
    for (size_t i = 0; i < s->n_locking_clause; i++) {
        const PgQuery__LockingClause *lc = s->locking_clause[i]->locking_clause;
        struct locking l = locking_of(lc);
        if (bad != NULL) {
            return not_with(&l, bad);
        }
        l.wait = lc->wait_policy == PG_QUERY__LOCK_WAIT_POLICY__LockWaitSkip    ? LOCK_SKIP
                 : lc->wait_policy == PG_QUERY__LOCK_WAIT_POLICY__LockWaitError ? LOCK_NOWAIT
                                                                                : LOCK_WAIT;
        TRY(lc->n_locked_rels == 0 ? lock_tree(q->z, &l, q->rel, NULL, NULL) : NULL);
        for (size_t k = 0; k < lc->n_locked_rels; k++) {
            const PgQuery__RangeVar *rv = lc->locked_rels[k]->range_var;
            TRY(at(q->z, lock_named(q, &l, rv), rv->location));
        }
    }
    return NULL;
}
