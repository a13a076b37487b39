/* Rows and costs of relational trees; those of inner, left, semi and anti joins come from join_search.c. */
#include "estimate.h"

#include "access.h"
#include "analyze/analyze.h"
#include "analyze/rel_facts.h"
#include "catalog/inherit.h"
#include "peek.h"
#include "share_groups.h"
#include "sql/array.h"

#define SYSTEM_ROWS 100.0
#define SERIES_ROWS 500.0
#define SET_ROWS 10.0 /* of a set-returning function, for each row */
#define WORK_ROWS 10.0
#define ELEMENTS 5     /* of an array */
#define PAGE_ROWS 50.0 /* of a LIMIT or an OFFSET that is a parameter */
#define ROW_BYTES 100.0
#define VALUE_BYTES_GUESS 16.0
#define UNKNOWN_RISK 3.0 /* a table without statistics may be large: lookups are the safer choice */
#define WAIT_MS 500      /* for statistics that are missing */
#define WORTH_PLANNING 3e6 /* beside a scan of this cost, planning each execution is cheap */
#define WORTH_AN_INDEX 1e5 /* from here on, planning costs less than a missed index */
#define CUSTOM_NODES_MAX 200
#define CLASS_MIXER UINT64_C(0x9E3779B97F4A7C15)

bool estimate_has_joins(const struct query *q)
{
    const struct rel *first = NULL;
    for (int i = 0; i < q->nvars; i++) {
        const struct rel *t = q->vars[i].table;
        if (t != NULL && (q->tag != PLAN_INSERT || q->dml == NULL || t->table != q->dml->table)) {
            if (first != NULL && t != first && (q->dml == NULL || t->table != first->table)) {
                return true;
            }
            first = t;
        }
    }
    return false;
}

struct status *estimates_begin(struct planner *p)
{
    struct arena *a = arena_create(0);
    struct estimates *x = p->estimates = ARENA_NEW(a, struct estimates);
    struct router *r = p->env->router;
    x->a = a;
    x->trial_bytes = INFINITY;
    x->is_joined = ARENA_ARRAY(a, bool, p->q->nsubplans + 1);
    x->ctes = ARENA_ARRAY(a, struct rel *, p->q->nctes + 1);
    x->cte_rows = ARENA_ARRAY(a, double, p->q->nctes + 1);
    bool waits = r != NULL && !p->env->is_definition && estimate_has_joins(p->q);
    uint64_t deadline_ns = waits ? loop_clock_ns(fiber_loop(p->f)) + ms_to_ns(WAIT_MS) : 0;
    for (int i = 0; i < p->q->ndeps; i++) {
        TRY(stats_ensure(p->f, r, p->q->deps[i], deadline_ns));
        struct stats_view v = stats_of(r, p->q->deps[i], a);
        x->is_informed |= (v.stats != NULL && !v.is_glance) || v.rows >= STATS_FEW_ROWS;
    }
    return NULL;
}

void estimates_end(struct planner *p)
{
    const struct estimates *x = p->estimates;
    bool is_dear = x->misses_values && x->dearest_scan > WORTH_PLANNING;
    bool may_lack_index =
        x->is_shaped_by_values || (p->wants_values && x->dearest_scan > WORTH_AN_INDEX);
    p->wants_custom = p->nnodes <= CUSTOM_NODES_MAX && p->q->nparams > 0 &&
                      (is_dear || (x->reads_large && may_lack_index));
    p->wants_values |= is_dear || (x->reads_large && x->is_shaped_by_values);
    arena_destroy(p->estimates->a);
    p->estimates = NULL;
}

/* No statistics are kept of a family as a whole. */
static struct table_facts of_family(struct planner *p, const struct family *f)
{
    struct table_facts all = {.row_bytes = ROW_BYTES};
    for (int i = 0; i < f->nmembers; i++) {
        struct table_facts one = estimate_table(p, f->members[i].table);
        all.rows += one.rows;
        all.is_large |= one.is_large;
    }
    return all;
}

struct table_facts estimate_table(struct planner *p, const Sherd__V1__TableDesc *t)
{
    if (family_of(t) != NULL) {
        return of_family(p, family_of(t));
    }
    struct stats_view v =
        stats_of(p->estimates->is_informed ? p->env->router : NULL, t, p->estimates->a);
    double bytes = v.stats != NULL ? v.stats->stored->row_bytes : 0;
    return (struct table_facts){.stats = v.stats,
                                .rows = fmax(v.rows, v.stats != NULL ? 1 : STATS_FEW_ROWS),
                                .row_bytes = bytes > 0 ? bytes : ROW_BYTES,
                                .is_large = v.rows >= STATS_FEW_ROWS};
}

const struct rel *estimate_root(const struct planner *p, const struct rel *table)
{
    const struct rel *root = table->nvars > 0 ? p->q->vars[table->vars[0]].table : NULL;
    return root != NULL ? root : table;
}

void estimate_classify(struct planner *p, double rows)
{
    uint64_t hash = (p->estimates->class_hash + (uint64_t)ilogb(rows + 1) + 1) * CLASS_MIXER;
    p->estimates->class_hash = hash ^ hash >> 29;
}

struct var_facts *estimate_var(struct planner *p, int var)
{
    struct estimates *x = p->estimates;
    if (var >= x->nvars) {
        struct var_facts *grown = ARENA_ARRAY(x->a, struct var_facts, p->q->vars_cap);
        for (int i = 0; i < x->nvars; i++) {
            grown[i] = x->vars[i];
        }
        x->vars = grown;
        x->nvars = p->q->vars_cap;
    }
    return &x->vars[var];
}

struct rel *rel_table(struct rel *r)
{
    r = r->kind == REL_FILTER ? r->left : r;
    return r->kind == REL_TABLE ? r : NULL;
}

double estimate_send(struct planner *p, const struct rel *table)
{
    const struct table_stats *stats = estimate_table(p, table->table).stats;
    double bytes = 0;
    for (int i = 0; i < table->nvars; i++) {
        const struct var *v = &p->q->vars[table->vars[i]];
        if (v->reads > 0) {
            const struct column_stats *c = table_stats_column(stats, (uint32_t)v->ordinal, v->type);
            bytes += c != NULL ? c->stored->width : VALUE_BYTES_GUESS;
        }
    }
    return COST_SEND + bytes * COST_SEND_BYTE + (table->lock != LOCK_NONE ? COST_LOCK : 0);
}

static bool is_number(const struct expr *e)
{
    return e != NULL && e->kind == EXPR_CONST && !e->value.is_null &&
           is_key_type(TYPE_INT8, e->type);
}

double estimate_limit(double rows, const struct expr *limit)
{
    return is_number(limit) ? fmin(rows, fmax((double)limit->value.i, 0)) : rows;
}

double estimate_taken(const struct expr *limit, const struct expr *offset)
{
    if (limit == NULL || (limit->kind == EXPR_CONST && limit->value.is_null)) {
        return 0;
    }
    double skipped = is_number(offset) ? (double)offset->value.i : offset != NULL ? PAGE_ROWS : 0;
    return fmax(skipped + (is_number(limit) ? (double)limit->value.i : PAGE_ROWS), 1);
}

double estimate_elements(struct planner *p, const struct expr *array)
{
    int n = array->kind == EXPR_ARRAY ? array->nargs : ELEMENTS;
    array = peek(p, (struct expr *)array);
    if (array->kind == EXPR_CONST && !array->value.is_null) {
        array_elements(p->estimates->a, &array->value, &n);
    }
    return fmax(n, 1);
}

struct rel *estimate_cte(struct planner *p, struct cte *c, double first_rows)
{
    if (p->estimates->ctes[c->id] == NULL) {
        int repeats = p->repeats;
        p->repeats = cte_is_shared(c);
        first_rows = fmax(first_rows, p->estimates->cte_rows[c->id]);
        p->estimates->ctes[c->id] = join_order_first(p, rel_push(p, c->rel, 0, NULL), first_rows);
        p->repeats = repeats;
    }
    return p->estimates->ctes[c->id];
}

static struct rel_estimate of_scan(struct planner *p, struct rel *r)
{
    struct rel *t = rel_table(r);
    struct access_path path = access_path(
        p, &(struct access_request){.table = t, .nconds = r->nconds, .conds = r->conds});
    double rows = path.scan != NULL ? path.scan->rows : 1, send = rows * estimate_send(p, t);
    for (int i = 0; i < r->nconds; i++) { /* a join by a column that is fixed filters no further */
        for (int s = 0; s < 2 && expr_is_op(r->conds[i], "="); s++) {
            const struct expr *column = strip_column(r->conds[i]->args[s]);
            if (column != NULL && rel_has_var(t, column->index) &&
                !uses_any(r->conds[i]->args[1 - s], t)) {
                estimate_var(p, column->index)->values = 1;
            }
        }
    }
    path.cost *= estimate_table(p, t->table).stats == NULL ? UNKNOWN_RISK : 1;
    return (struct rel_estimate){.rows = rows,
                                 .cost = path.cost + path.shards * COST_CALL + send,
                                 .sparable = send,
                                 .penalty = path.penalty};
}

static double series_rows(const struct rel *r)
{
    for (int i = 0; i < r->nexprs; i++) {
        if (r->exprs[i] != NULL && !is_number(r->exprs[i])) {
            return SERIES_ROWS;
        }
    }
    double step = r->nexprs > 2 && r->exprs[2] != NULL ? (double)r->exprs[2]->value.i : 1;
    return step != 0
               ? floor(((double)r->exprs[1]->value.i - (double)r->exprs[0]->value.i) / step) + 1
               : 1;
}

/* Of an aggregate or a DISTINCT. */
static double group_rows(struct planner *p, const struct rel *r, double rows)
{
    int n = r->ngroups + r->nkeys;
    const struct expr **keys = ARENA_ARRAY(p->estimates->a, const struct expr *, n + 1);
    for (int i = 0; i < n; i++) {
        keys[i] = i < r->ngroups ? r->exprs[i] : query_column(p->q, r->keys[i - r->ngroups]);
    }
    return fmin(share_combinations(p, n, keys), rows) * fmax(r->nsets, 1);
}

static double own_rows(struct planner *p, struct rel *r, double left, double right)
{
    switch (r->kind) {
    case REL_SYSTEM:
        return SYSTEM_ROWS;
    case REL_VALUES:
        return r->nrows;
    case REL_SERIES:
        return series_rows(r);
    case REL_WORK:
        return WORK_ROWS;
    case REL_SRF:
    case REL_RECURSE:
        return left * SET_ROWS;
    case REL_FILTER:
        return left * share_of(p, NULL, r->nconds, r->conds);
    case REL_JOIN:
        return fmax(left * right * share_of(p, NULL, r->nconds, r->conds),
                    r->join == JOIN_FULL   ? fmax(left, right)
                    : r->join == JOIN_LEFT ? left
                                           : 1);
    case REL_AGG:
    case REL_DISTINCT:
        return group_rows(p, r, left);
    case REL_LIMIT:
        return estimate_limit(left, r->limit);
    case REL_SETOP:
        return r->setop == SETOP_UNION || r->setop == SETOP_UNION_ALL ? left + right : left;
    case REL_CTE:
        return r->cte->dml != NULL ? WORK_ROWS : estimate_rel(p, estimate_cte(p, r->cte, 0));
    case REL_ONE:
    case REL_TABLE:
    case REL_PROJECT:
    case REL_SORT:
    case REL_LOCK:
    case REL_WINDOW:
        break;
    }
    return left;
}

static double branch_values(struct planner *p, struct rel *branch, int var)
{
    return fmin(share_values(p, query_column(p->q, var)), estimate_rel(p, branch));
}

/* At most so many different values are in column i of a set operation. */
static double setop_values(struct planner *p, const struct rel *r, int i)
{
    bool is_union = r->setop == SETOP_UNION || r->setop == SETOP_UNION_ALL;
    return branch_values(p, r->left, r->left_outs[i]) +
           (is_union ? branch_values(p, r->right, r->right_outs[i]) : 0);
}

/* What is known of the vars that the node brings forth. */
static void note_vars(struct planner *p, const struct rel *r, double rows)
{
    int computed = r->kind == REL_PROJECT ? r->nexprs : r->ngroups;
    bool has_own =
        r->left == NULL || r->kind == REL_AGG || r->left_outs != NULL || r->kind == REL_SRF;
    for (int i = r->kind == REL_SRF ? r->srf_first : 0; i < (has_own ? r->nvars : computed); i++) {
        const struct expr *origin = i < computed ? r->exprs[i]
                                    : r->kind == REL_CTE && r->cte->dml == NULL
                                        ? query_column(p->q, r->cte->outs[i])
                                        : NULL;
        if (origin == NULL || origin->kind != EXPR_COLUMN || origin->index != r->vars[i]) {
            double values = origin != NULL         ? share_values(p, origin)
                            : r->kind == REL_SETOP ? setop_values(p, r, i)
                                                   : rows;
            struct var_facts *v = estimate_var(p, r->vars[i]);
            *v = (struct var_facts){.origin = origin, .values = values, .ends_at = v->ends_at};
        }
    }
}

static struct rel_estimate of_operator(struct planner *p, struct rel *r)
{
    struct rel_estimate left = {0}, right = {0};
    if (r->left != NULL) {
        left = *estimate_of(p, r->left);
    }
    if (r->right != NULL) {
        right = *estimate_of(p, r->right);
    }
    struct rel_estimate x = {.rows = fmin(fmax(own_rows(p, r, left.rows, right.rows), 1), 1e18)};
    bool groups = r->kind == REL_AGG || r->kind == REL_DISTINCT;
    double work = x.rows * COST_ROW + (groups ? left.rows * COST_PROBE + x.rows * COST_BUILD : 0);
    if (r->kind == REL_AGG && rel_table(r->left) != NULL) { /* groups are sent, not rows */
        work += x.rows * estimate_send(p, rel_table(r->left)) - left.sparable;
    }
    x.cost = fmin(left.cost + right.cost * (r->is_lateral ? left.rows : 1) + work, 1e30);
    x.sparable = groups || r->kind == REL_PROJECT || r->kind == REL_FILTER
                     ? fmax(left.sparable + work, 0)
                     : 0;
    note_vars(p, r, x.rows);
    for (int i = 0; r->kind == REL_AGG && i < r->naggs; i++) {
        const struct agg_call *c = &r->aggs[i];
        double each = strcmp(c->func->name, "sum") == 0 ? share_mean(p, c->args[0])
                                                        : strcmp(c->func->name, "count") == 0;
        estimate_var(p, r->vars[r->nvars - r->naggs + i])->mean = each * left.rows / x.rows;
    }
    return x;
}

const struct rel_estimate *estimate_of(struct planner *p, struct rel *r)
{
    if (r->estimate == NULL) {
        struct rel_estimate *x = ARENA_NEW(p->a, struct rel_estimate);
        p->st = p->st != NULL ? p->st : analyze_stack_check();
        x->rows = 1;
        if (p->st == NULL) {
            *x = rel_table(r) != NULL ? of_scan(p, r) : of_operator(p, r);
        }
        r->estimate = x;
    }
    return r->estimate;
}
