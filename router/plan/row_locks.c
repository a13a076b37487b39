/* See row_locks.h. */
#include "row_locks.h"

#include "access.h"
#include "analyze/analyze.h"
#include "analyze/analyze_limits.h"
#include "analyze/execute_right.h"
#include "analyze/partition_tree.h"
#include "analyze/rel_facts.h"
#include "append.h"
#include "base/check.h"
#include "base/stack.h"
#include "claims.h"
#include "estimate.h"
#include "large_query.h"
#include "simplify.h"

/* ---- finding the tables ---- */

static void add_key(struct planner *p, struct rel *lock, int var)
{
    if (layout_find(lock->nkeys, lock->keys, var) < 0) {
        size_t size = sizeof(int) * (size_t)lock->nkeys;
        lock->keys = arena_grow(p->a, lock->keys, size, size + sizeof(int));
        lock->keys[lock->nkeys++] = var;
    }
}

/* from_root maps the ordinals of a partition to those of the table, and is NULL for the table. */
static void add_primary_key(struct planner *p, struct rel *lock, const struct rel *table,
                            const Sherd__V1__TableDesc *stored, const int *from_root)
{
    const Sherd__V1__IndexDesc *primary = stored->indexes[0];
    for (size_t i = 0; i < primary->n_columns; i++) {
        int ordinal = (int)primary->columns[i]->ordinal;
        add_key(p, lock, table->col_vars[from_root != NULL ? from_root[ordinal] : ordinal]);
    }
}

/* For a claim, the scan then only finds candidates (claims.h). */
static void take_from_scan(const struct row_lock *l)
{
    bool finds_candidates = (l->wait == LOCK_SKIP || l->mode == LOCK_NONE) && !l->is_nullable;
    l->rel->lock = LOCK_NONE;
    l->rel->lock_wait = finds_candidates ? LOCK_SKIP : LOCK_WAIT;
    l->rel->is_claimed = finds_candidates && lock_claims(l->mode, l->wait);
}

/* Moves the table's lock from its scan to the REL_LOCK. */
static void take_over(struct planner *p, struct rel *lock, struct rel *table,
                      const struct rel_path *above)
{
    struct row_lock *l = ARENA_NEW(p->a, struct row_lock);
    *l = (struct row_lock){.rel = table,
                           .table = table->table,
                           .mode = table->lock,
                           .wait = table->lock_wait,
                           .is_late = table->is_locked_late,
                           .is_nullable =
                               table->lock_wait == LOCK_SKIP &&
                               (lock->is_nullable || rel_is_nullable(p->q, table, above))};
    struct row_lock **end = &lock->row_locks;
    while (*end != NULL) {
        end = &(*end)->next;
    }
    *end = l;
    take_from_scan(l);
}

static void give_back(const struct row_lock *l)
{
    l->rel->lock = l->mode;
    l->rel->lock_wait = l->wait;
}

/* Makes r give all columns of the table below it. Those that nothing needs are pruned later. */
static void pass_columns(struct planner *p, struct rel *r, const struct rel *table)
{
    bool is_projection = r->kind == REL_PROJECT;
    int *vars = ARENA_ARRAY(p->a, int, r->nvars + table->nvars + 1);
    struct expr **exprs = ARENA_ARRAY(p->a, struct expr *, r->nvars + table->nvars + 1);
    int n = r->nvars;
    for (int i = 0; i < n; i++) {
        vars[i] = r->vars[i];
        exprs[i] = is_projection ? r->exprs[i] : NULL;
    }
    for (int i = 0; i < table->nvars; i++) {
        if (!rel_has_var(r, table->vars[i])) {
            const struct var *v = &p->q->vars[table->vars[i]];
            vars[n] = table->vars[i];
            exprs[n++] = expr_column(p->a, v->type, v->typmod, table->vars[i]);
        }
    }
    r->vars = vars;
    r->nvars = n;
    if (is_projection) {
        r->exprs = exprs;
        r->nexprs = n;
    }
}

static void pass_up(struct planner *p, const struct rel *r, const struct rel_path *above)
{
    for (const struct rel_path *at = above; at != NULL; at = at->above) {
        pass_columns(p, at->rel, r);
    }
}

static void find_tables(struct planner *p, struct rel *lock, struct rel *r,
                        const struct rel_path *above)
{
    if (r == NULL || planner_step(p) != NULL) {
        return;
    }
    if (r->kind == REL_TABLE && r->lock != LOCK_NONE) {
        take_over(p, lock, r, above);
        pass_up(p, r, above);
    } else if (rel_passes_rows(r)) {
        find_tables(p, lock, r->left, &(struct rel_path){r, above});
        find_tables(p, lock, r->right, &(struct rel_path){r, above});
    }
}

/* ---- claims ---- */

static bool is_claim(const struct rel *lock)
{
    const struct row_lock *l = lock->row_locks;
    while (l != NULL && l->wait != LOCK_SKIP) {
        l = l->next;
    }
    return l != NULL;
}

/* Adds the tables without a lock of which each result has exactly one row. */
static void find_joined(struct planner *p, struct rel *lock, struct rel *r,
                        const struct rel_path *above)
{
    if (r == NULL || planner_step(p) != NULL) {
        return;
    }
    if (r->kind == REL_TABLE) {
        const struct row_lock *l = lock->row_locks;
        while (l != NULL && l->rel != r) {
            l = l->next;
        }
        if (l == NULL && r->lock_wait == LOCK_WAIT && version_var(r->col_vars, r->table) < 0) {
            take_over(p, lock, r, above);
            pass_up(p, r, above);
        }
    } else if (rel_passes_rows(r)) {
        bool is_inner = r->kind != REL_JOIN || r->join == JOIN_INNER;
        find_joined(p, lock, is_inner || r->join == JOIN_LEFT ? r->left : NULL,
                    &(struct rel_path){r, above});
        find_joined(p, lock, is_inner ? r->right : NULL, &(struct rel_path){r, above});
    }
}

struct key_need {
    struct planner *p;
    struct rel *lock;
};

static void need_tested(void *ctx, int var)
{
    struct key_need *k = ctx;
    if (rel_has_var(k->lock->left, var)) { /* Others belong to an outer query. */
        add_key(k->p, k->lock, var);
    }
}

/* Finds the WHERE clause, and has the lock repeat its correlated subqueries. */
static void find_tests(struct planner *p, struct rel *lock, struct rel *r,
                       const struct rel_path *above)
{
    if (r->kind == REL_SORT || r->kind == REL_PROJECT) {
        if (planner_step(p) == NULL) {
            find_tests(p, lock, r->left, &(struct rel_path){r, above});
        }
        return;
    }
    struct expr *test = r->kind == REL_FILTER ? claims_copy_tests(p, r) : NULL;
    if (test != NULL) {
        ASSERT(lock->row_locks != NULL);
        lock->row_locks->claim_test = test;
        pass_up(p, r, above);
        expr_vars(test, need_tested, &(struct key_need){p, lock});
    }
}

static const bool *read_columns(struct planner *p, const struct row_lock *l)
{
    bool *is_read = ARENA_ARRAY(p->a, bool, l->table->n_columns + 1);
    for (size_t i = 0; i < l->table->n_columns; i++) {
        int var = l->rel->col_vars[i];
        is_read[i] = var >= 0 && (var >= p->nneeded || p->needed[var]);
    }
    return is_read;
}

static struct status *need_keys(struct planner *p, struct rel *lock, struct row_lock *l)
{
    if (!table_is_partitioned(l->table)) {
        add_primary_key(p, lock, l->rel, l->table, NULL);
        return NULL;
    }
    struct call_mark before = calls_mark(p->env);
    TRY(partition_tree_make(p->f, p->env, p->a, l->table, &l->tree));
    calls_exempt(p->env, before, EXEMPT_STORED_VALUES); /* The keys only find stored rows. */
    add_key(p, lock, l->rel->col_vars[l->tree->tableoid]);
    for (int i = 0; i < l->tree->nleaves; i++) {
        const struct partition *leaf = l->tree->leaves[i];
        add_primary_key(p, lock, l->rel, leaf->table, leaf->from_root);
    }
    return NULL;
}

/* ---- where a scan can lock ---- */

/* The one locked table, or the filter over it, if only projections lie between r and it. */
static struct rel *lone_scan(const struct rel *lock, struct rel *r)
{
    while (r->kind == REL_PROJECT) {
        r = r->left;
    }
    return lock->row_locks->next == NULL && rel_table(r) == lock->row_locks->rel ? r : NULL;
}

/* A scan that skips locked rows records no span, which a nullable table needs. */
static bool scan_can_lock(struct planner *p, const struct rel *lock, const struct rel *scan)
{
    if (scan == NULL || lock->row_locks->is_nullable || lock->row_locks->is_late) {
        return false;
    }
    const struct access_request q = {
        .table = lock->row_locks->rel, .nconds = scan->nconds, .conds = scan->conds};
    struct access_path path = {0};
    for (int i = 0; i < scan->nconds; i++) {
        if (is_pushable(p, scan->conds[i])) {
            continue;
        }
        if (path.scan == NULL && is_pushable_eagerly(p, scan->conds[i])) { /* It may give keys. */
            path = access_path(p, &q);
        }
        if (!path_can_push(p, &q, &path, i)) {
            return false;
        }
    }
    return true;
}

struct rel *row_locks_push(struct planner *p, struct rel *r, int nconds, struct expr **conds)
{
    bool is_new = r->row_locks == NULL;
    if (is_new) {
        find_tables(p, r, r->left, NULL);
    }
    if (is_new && is_claim(r) && !r->is_nullable) {
        find_joined(p, r, r->left, NULL);
        find_tests(p, r, r->left, NULL);
    }
    r->left = rel_push(p, r->left, nconds, conds);
    if (r->row_locks == NULL) {
        return r->left;
    }
    const struct rel *scan = lone_scan(r, r->left);
    if (is_new && r != p->cursor_lock && scan_can_lock(p, r, scan)) {
        give_back(r->row_locks);
        r->row_locks = NULL;
        return r->left;
    }
    for (struct row_lock *l = r->row_locks; is_new && l != NULL && p->st == NULL; l = l->next) {
        p->st = need_keys(p, r, l);
    }
    return r;
}

static struct pnode *below_projections(struct pnode *n)
{
    while (n->kind == P_PROJECT) {
        n = n->left;
    }
    return n;
}

/* Searches, merges and scans of several partitions read rows before they are asked for. */
static bool can_lock_on_demand(const struct pnode *n)
{
    return n->kind == P_SCAN && n->scan->search == NULL && n->scan->merged_by == 0;
}

/* Sets *out to a locking scan, or to NULL if none gives the order by itself, or suits a cursor. */
static struct status *lock_in_scan(struct planner *p, struct rel *r, struct expr *limit,
                                   struct expr *offset, struct pnode **out)
{
    struct row_lock *l = r->row_locks;
    give_back(l);
    struct status *st = r->left->kind == REL_SORT ? physical_sort(p, r->left, limit, offset, out)
                                                  : physical_node(p, r->left, out);
    take_from_scan(l);
    TRY(st);
    const struct pnode *n = below_projections(*out);
    if (r == p->cursor_lock ? !can_lock_on_demand(n) : n->kind != P_SCAN && n->kind != P_APPEND) {
        *out = NULL;
    }
    return NULL;
}

static bool is_in_primary_key(const struct rel *table, int var)
{
    const Sherd__V1__IndexDesc *primary = table->table->indexes[0];
    for (size_t i = 0; i < primary->n_columns; i++) {
        if (table->col_vars[primary->columns[i]->ordinal] == var) {
            return true;
        }
    }
    return false;
}

/* If the last step is an inner join that looks the rows up by their primary key and tests nothing
 * else, every row that the lookup finds is a result. The lookup then locks, which saves a call. */
static bool lock_in_lookup(const struct row_lock *l, struct pnode *in)
{
    const struct pnode *join = below_projections(in);
    if (l->is_nullable || l->is_late || l->next != NULL || l->tree != NULL ||
        l->claim_test != NULL || join->kind != P_LOOKUP || join->join != JOIN_INNER ||
        join->filter != NULL || join->right->kind != P_SCAN) {
        return false;
    }
    const struct pnode *inner = join->right;
    bool is_exact = inner->scan->index->primary && inner->scan->is_point && inner->ncols > 0 &&
                    rel_has_var(l->rel, inner->vars[0]);
    for (int i = 0; i < join->nkeys && is_exact; i++) {
        is_exact = is_in_primary_key(l->rel, inner->vars[join->right_keys[i]]);
    }
    if (is_exact) {
        inner->scan->fragment.lock = l->mode;
        inner->scan->fragment.lock_wait = l->wait;
        inner->scan->fragment.is_joined = true;
    }
    return is_exact;
}

/* ---- the node ---- */

static void find_columns(struct planner *p, struct row_lock *l, const struct pnode *in)
{
    int *columns = ARENA_ARRAY(p->a, int, l->table->n_columns + 1);
    for (size_t i = 0; i < l->table->n_columns; i++) {
        int var = l->rel->col_vars[i];
        columns[i] = var < 0 ? -1 : layout_find(in->ncols, in->vars, var);
    }
    l->columns = columns;
}

struct status *row_locks_build(struct planner *p, struct rel *r, struct expr *limit,
                               struct expr *offset, struct pnode **out)
{
    bool is_sorted = r->left->kind == REL_SORT;
    const struct rel *scan = lone_scan(r, is_sorted ? r->left->left : r->left);
    if ((is_sorted || r == p->cursor_lock) && scan_can_lock(p, r, scan)) {
        TRY(lock_in_scan(p, r, limit, offset, out));
        if (*out != NULL) {
            return NULL;
        }
    }
    struct pnode *in;
    if (is_sorted) {
        r->left->gives_all_rows = true;
        TRY(physical_sort(p, r->left, limit, offset, &in));
    } else {
        TRY(physical_node(p, r->left, &in));
    }
    if (!is_sorted && limit == NULL && r != p->cursor_lock && lock_in_lookup(r->row_locks, in)) {
        *out = in;
        return NULL;
    }
    struct pnode *n = *out = pnode_new(p, P_LOCK, in);
    n->row_locks = r->row_locks;
    for (struct row_lock *l = n->row_locks; l != NULL; l = l->next) {
        find_columns(p, l, in);
        l->is_read = is_claim(r) ? read_columns(p, l) : NULL;
        l->claim_test = to_positions(p, l->claim_test, in->ncols, in->vars);
        l->is_ordered = is_sorted && l->wait == LOCK_WAIT && l->mode != LOCK_NONE;
        /* A recheck does not read xmin again, so there a changed row has the statement run again. */
        l->rechecks =
            scan != NULL && r->has_table_columns && version_var(l->rel->col_vars, l->table) < 0;
    }
    if (scan != NULL && r->has_table_columns) {
        n->filter =
            to_positions(p, conds_in_order(p, scan->nconds, scan->conds), in->ncols, in->vars);
    }
    return p->st;
}

/* ---- the pace of a cursor ---- */

struct pacing {
    const struct pnode *outermost; /* It is told the size of each fetch. */
    int locks;                     /* nodes so far that lock */
    bool locks_ahead;
    bool has_buffer; /* Some node reads an input ahead. */
};

/* Whether the node passes on what it makes of each batch of that input before it reads the next. */
static bool streams(const struct pnode *n, bool is_left)
{
    switch (n->kind) {
    case P_SORT:
    case P_AGG:
        return false;
    case P_JOIN:
        return n->keeps_left ? !is_left && !n->keeps_order : is_left;
    case P_LOOKUP:
        return is_left || (n->right->kind == P_SCAN && n->right->scan->is_point);
    case P_SETOP:
        return n->setop == SETOP_UNION_ALL && n->nsort == 0;
    default:
        return true;
    }
}

static struct status *pace(struct pacing *x, struct pnode *n, bool is_streamed)
{
    if (n == NULL) {
        return NULL;
    }
    TRY(stack_check());
    x->has_buffer |= !is_streamed;
    bool is_outermost = n == x->outermost;
    for (int i = 0; n->kind == P_APPEND && i < n->append->tree->nleaves; i++) {
        x->outermost = is_outermost ? n->append->inputs[i].node : x->outermost;
        TRY(pace(x, n->append->inputs[i].node, is_streamed));
    }
    if (n->kind == P_CTE && n->cte->refs == 1) {
        TRY(pace(x, n->cte->plan, is_streamed));
    }
    int before = x->locks;
    TRY(pace(x, n->left, is_streamed && streams(n, true)));
    x->locks_ahead |= n->kind == P_WINDOW && x->locks > before; /* as far as its frames reach */
    before = x->locks;
    TRY(pace(x, n->right, is_streamed && streams(n, false)));
    if (n->kind == P_LOCK || (n->kind == P_SCAN && n->scan->fragment.lock != LOCK_NONE)) {
        x->locks++;
        x->locks_ahead |= !is_streamed; /* A scan that locks never merges its spans. */
        n->locks_singly = is_streamed && !is_outermost;
    } else if (n->kind == P_LOOKUP && x->locks > before) {
        n->right->locks_singly = false; /* Each round reads all of its rows. */
        n->locks_singly = is_streamed && !is_outermost;
    } else if (n->kind == P_APPLY) {
        n->locks_singly = is_streamed && x->locks > before;
    }
    return NULL;
}

struct status *lock_pace_choose(struct plan *p)
{
    const struct query *q = p->q;
    if (!q->has_locks || plan_writes(p)) {
        return NULL;
    }
    const struct pnode *top = p->root;
    while (top->kind == P_PROJECT || top->kind == P_FILTER || top->kind == P_LIMIT) {
        top = top->left;
    }
    struct pacing x = {.outermost = top};
    TRY(pace(&x, p->root, true));
    for (int i = 0; i < q->nctes; i++) {
        TRY(pace(&x, q->ctes[i]->refs > 1 ? q->ctes[i]->plan : NULL, false));
    }
    for (int i = 0; i < q->nsubplans; i++) {
        struct pacing inner = {0};
        bool is_correlated = q->subplans[i]->nouter > 0;
        TRY(pace(&inner, q->subplans[i]->plan, false));
        p->locks_in_subplans |= inner.locks > 0 && is_correlated;
        x.locks_ahead |= inner.locks > 0 && (!is_correlated || x.has_buffer);
    }
    p->locks_ahead = x.locks_ahead;
    return NULL;
}
