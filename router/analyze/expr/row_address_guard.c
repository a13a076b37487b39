/* See row_address_guard.h. */
#include "row_address_guard.h"

#include "analyze/refusal.h"
#include "analyze/rel_facts.h"
#include "row_address.h"
#include "row_address_call.h"
#include "row_address_version.h"

/* What a value is computed from, as bits. */
enum origin : unsigned {
    FROM_ROW = 1,   /* the address of a row that the statement reads */
    FROM_GIVEN = 2, /* a literal, a parameter or a column that can hold an old address */
    FROM_BOTH = FROM_ROW | FROM_GIVEN,
};

/* The conjunctions around an expression, the nearest first. */
struct terms {
    int n;
    struct expr *const *exprs;
    const struct terms *around;
};

struct guard {
    struct analyzer *z;
    const struct block *top;
    bool writes;       /* or locks rows */
    unsigned *origins; /* by var; those that this pass adds have none */
    int nvars;
    bool has_new_origin; /* in this round */
    bool is_last_round;  /* The origins are complete. */
    bool is_misleading;
    /* Where the walk is. */
    struct rel *rel; /* NULL: in the new values or the results of a write */
    const struct terms *terms;
    const struct expr *subselect; /* whose test this is, or NULL */
    unsigned value;               /* the origin of EXPR_VALUE */
};

static bool is_call(const struct expr *e, enum address_function which)
{
    return e->kind == EXPR_CALL && e->func == address_function(which);
}

/* ---- comparisons of xmin ---- */

static bool keeps_version(const struct expr *cast)
{
    return cast->typmod < 0 &&
           (cast->type == TYPE_TEXT || cast->type == TYPE_VARCHAR || cast->type == TYPE_NUMERIC ||
            cast->type == TYPE_XID || cast->type == TYPE_OID || type_is_integer(cast->type));
}

/* The table whose xmin e is, perhaps under casts; or NULL. */
static const struct rel *table_of_xmin(const struct query *q, const struct expr *e)
{
    while (e->kind == EXPR_CALL && e->func->is_cast && keeps_version(e)) {
        e = e->args[0];
    }
    const struct rel *table = e->kind == EXPR_COLUMN ? q->vars[e->index].table : nullptr;
    bool is_xmin = table != nullptr && table->table != nullptr &&
                   version_var(table->col_vars, table->table) == e->index;
    return is_xmin ? table : nullptr;
}

/* Whether e->args[at] is the table's xmin, and the others do not depend on its row. */
static bool has_xmin_at(const struct query *q, const struct rel *table, const struct expr *e,
                        int at)
{
    for (int i = 0; i < e->nargs; i++) {
        if (i == at ? table_of_xmin(q, e->args[i]) != table
                    : expr_uses(e->args[i], table->nvars, table->vars)) {
            return false;
        }
    }
    return true;
}

/* A value that comes from the xmin of another row source may be the present one, by whatever way. */
static bool reads_other_xmin(const struct query *q, const struct rel *own)
{
    bool does = false;
    for (int i = 0; i < q->nvars && !does; i++) {
        const struct rel *table = q->vars[i].table;
        does = table != nullptr && table != own && table->table != nullptr &&
               q->vars[i].reads > 0 && version_var(table->col_vars, table->table) == i;
    }
    return does;
}

/* Whether the terms hold only for given versions of the table's rows. */
// NOLINTNEXTLINE(misc-no-recursion): expressions are a tree
static bool pin_version(const struct query *q, const struct rel *table, int n,
                        struct expr *const *terms)
{
    bool does = false;
    for (int i = 0; i < n && !does; i++) {
        const struct expr *e = terms[i];
        bool is_equality =
            e->kind == EXPR_IN || expr_is_op(e, "=") ||
            (e->kind == EXPR_ANY_ARRAY && e->func->op != nullptr && strcmp(e->func->op, "=") == 0);
        does = e->kind == EXPR_AND ? pin_version(q, table, e->nargs, e->args)
                                   : is_equality && !e->negate &&
                                         (has_xmin_at(q, table, e, 0) ||
                                          (e->kind == EXPR_CALL && has_xmin_at(q, table, e, 1)));
    }
    return does;
}

static bool is_pinned(const struct guard *g, const struct rel *table)
{
    const struct query *q = g->z->q;
    bool is = false;
    for (const struct terms *t = g->terms; t != nullptr && !is; t = t->around) {
        is = pin_version(q, table, t->n, t->exprs);
    }
    for (const struct rel *r = table->above; r != nullptr && !is; r = r->above) {
        bool is_filter = r->kind == REL_FILTER || (r->kind == REL_JOIN && r->join == JOIN_INNER);
        is = is_filter && pin_version(q, table, r->nconds, r->conds);
    }
    return is && !reads_other_xmin(q, table);
}

/* ---- tests for equality ---- */

/* Keyset cursors refresh their rows by SELECT columns, ctid FROM t WHERE ctid IN (...). */
static bool reads_rows_anew(const struct guard *g, const struct rel *table)
{
    const struct rel *r = g->top->rel;
    bool has_ctid = false, has_column = false;
    for (int i = 0; !g->writes && r->kind == REL_PROJECT && i < r->nexprs; i++) {
        const struct expr *e = r->exprs[i];
        has_ctid |=
            is_call(e, ADDRESS_GIVE) && e->nargs == 3 && e->args[1]->value.i == table->table->id;
    }
    for (int i = 0; i < g->top->nouts; i++) {
        has_column |= g->z->q->vars[g->top->outs[i]].table_oid == table->table->id;
    }
    return has_ctid && has_column && g->z->q->nsubplans == 0;
}

static void append_version(struct guard *g, const struct expr *key, struct expr *call)
{
    const struct rel *table = ctid_table(g->z->q, key);
    if (g->subselect != nullptr || g->rel == nullptr) {
        return;
    }
    if (table != nullptr && table->lock != LOCK_NONE) { /* The row may be tested again. */
        ctid_append_version_of_target(g->z, key, call);
    } else {
        ctid_append_version_of_input(g->z, g->rel, key, call);
    }
}

static void complete_test(struct guard *g, struct expr *found, unsigned origin)
{
    const struct expr *key = found->args[1], *sub = g->subselect;
    const struct rel *table =
        ctid_table(g->z->q, sub != nullptr && sub->nargs > 0 ? sub->args[0] : key);
    bool is_alone = sub == nullptr || g->z->q->subplans[sub->index]->nlhs == 1;
    if (table != nullptr && is_alone && (is_pinned(g, table) || reads_rows_anew(g, table))) {
        ctid_append_trust(g->z, found, TRUST_ANY);
        return;
    }
    ctid_append_trust(g->z, found, (origin & FROM_ROW) != 0 ? TRUST_OWN : TRUST_UNCHANGED);
    append_version(g, key, found);
}

/* ---- origins ---- */

static unsigned origin_of_given(type_oid type)
{
    const struct type_info *t = type_find(type);
    return t != nullptr && (t->category == 'N' || t->category == 'B') ? 0 : FROM_GIVEN;
}

static unsigned origin_of_var(const struct guard *g, int var)
{
    return var < g->nvars ? g->origins[var] : 0;
}

static void set_origin(struct guard *g, int var, unsigned origin)
{
    if (var < g->nvars && (origin & ~g->origins[var]) != 0) {
        g->origins[var] |= origin;
        g->has_new_origin = true;
    }
}

/* Whether e compares its arguments, other than by the operators of ctid itself. */
static bool compares(const struct expr *e)
{
    for (int i = 0; i < e->nargs; i++) {
        if (is_call(e->args[i], ADDRESS_PEEK)) {
            return false;
        }
    }
    return e->kind == EXPR_CALL || e->kind == EXPR_DISTINCT || e->kind == EXPR_IN ||
           e->kind == EXPR_ANY_ARRAY;
}

/* A write tests a row again after it has waited, so its own addresses may be old by then. */
static void note_comparison(struct guard *g, unsigned origin)
{
    g->is_misleading |= origin == FROM_BOTH || (g->writes && origin == FROM_ROW);
}

static unsigned visit(struct guard *g, const struct expr *e);

// NOLINTNEXTLINE(misc-no-recursion): expressions are a tree
static unsigned visit_all(struct guard *g, int n, struct expr *const *exprs)
{
    unsigned origin = 0;
    for (int i = 0; i < n; i++) {
        origin |= visit(g, exprs[i]);
    }
    return origin;
}

// NOLINTNEXTLINE(misc-no-recursion): expressions are a tree
static unsigned visit_subselect(struct guard *g, const struct expr *e)
{
    const struct subplan *sp = g->z->q->subplans[e->index];
    for (int i = 0; i < e->nargs; i++) {
        unsigned origin = visit(g, e->args[i]);
        if (i < sp->nlhs) {
            set_origin(g, sp->lhs_vars[i], origin);
        }
    }
    const struct expr *around = g->subselect;
    g->subselect = e;
    (void)visit(g, sp->test);
    g->subselect = around;
    unsigned origin = 0;
    for (int i = 0; i < sp->nouts && e->type != TYPE_BOOL; i++) {
        origin |= origin_of_var(g, sp->outs[i]);
    }
    return origin;
}

// NOLINTNEXTLINE(misc-no-recursion): expressions are a tree
static unsigned visit_address_call(struct guard *g, const struct expr *e)
{
    if (is_call(e, ADDRESS_FOUND)) {
        unsigned origin = visit_all(g, e->args[0]->nargs, e->args[0]->args);
        if (g->is_last_round && e->nargs == 2) {
            complete_test(g, (struct expr *)e, origin);
        }
        return 0;
    }
    (void)visit_all(g, e->nargs, e->args);
    if (g->is_last_round && is_call(e, ADDRESS_GIVE) && e->nargs == 1) {
        append_version(g, e->args[0], (struct expr *)e);
    }
    return is_call(e, ADDRESS_GIVE) || is_call(e, ADDRESS_GIVE_ALL) ? FROM_ROW : 0;
}

// NOLINTNEXTLINE(misc-no-recursion): expressions are a tree
static unsigned visit_operation(struct guard *g, const struct expr *e)
{
    struct terms terms = {.n = e->nargs, .exprs = e->args, .around = g->terms};
    unsigned value = g->value;
    g->terms = e->kind == EXPR_AND ? &terms : g->terms;
    g->value = e->kind == EXPR_ONCE ? visit(g, e->args[0]) : value;
    unsigned origin = e->kind == EXPR_ONCE     ? visit(g, e->args[1])
                      : e->kind == EXPR_DOMAIN ? visit(g, e->args[0])
                                               : visit_all(g, e->nargs, e->args);
    g->terms = terms.around;
    g->value = value;
    if (e->type == TYPE_BOOL) {
        note_comparison(g, compares(e) ? origin : 0);
        return 0;
    }
    return e->kind == EXPR_CALL && ctid_only_counts(e->func->name) ? 0 : origin;
}

// NOLINTNEXTLINE(misc-no-recursion): expressions are a tree
static unsigned visit(struct guard *g, const struct expr *e)
{
    if (e == nullptr) {
        return 0;
    }
    switch (e->kind) {
    case EXPR_CONST:
        return e->value.is_null ? 0 : origin_of_given(e->type);
    case EXPR_PARAM:
        return origin_of_given(e->type);
    case EXPR_COLUMN:
        return origin_of_var(g, e->index);
    case EXPR_VALUE:
        return g->value;
    case EXPR_SUBPLAN:
        return visit_subselect(g, e);
    default:
        return e->kind == EXPR_CALL && address_function_of(e->func) != ADDRESS_FUNCTIONS
                   ? visit_address_call(g, e)
                   : visit_operation(g, e);
    }
}

/* ---- the statement ---- */

static void visit_own(void *ctx, const struct expr *e)
{
    (void)visit(ctx, e);
}

static void visit_set_operation(struct guard *g, const struct rel *r, const struct rel *recursion)
{
    for (int i = 0; i < r->nvars; i++) {
        const struct rel *from = r->kind == REL_WORK ? recursion : r;
        unsigned origin =
            origin_of_var(g, from->left_outs[i]) | origin_of_var(g, from->right_outs[i]);
        set_origin(g, r->vars[i], origin);
        note_comparison(g, r->kind == REL_SETOP && r->setop >= SETOP_INTERSECT ? origin : 0);
    }
}

/* Gives origins to the vars that this node makes. */
static void visit_vars(struct guard *g, const struct rel *r)
{
    for (int i = r->srf_first; r->kind == REL_SRF && i < r->nvars; i++) {
        set_origin(g, r->vars[i], visit_all(g, r->nexprs, r->exprs));
    }
    for (int i = 0; (r->kind == REL_PROJECT || r->kind == REL_AGG) && i < r->nexprs; i++) {
        set_origin(g, r->vars[i], visit(g, r->exprs[i]));
    }
    for (int i = 0; i < r->naggs; i++) {
        const struct agg_call *call = &r->aggs[i];
        unsigned origin = visit_all(g, call->nargs, call->args);
        set_origin(g, r->vars[r->nvars - r->naggs + i],
                   ctid_only_counts(call->func->name) ? 0 : origin);
    }
    for (int i = 0; i < r->nvars; i++) {
        for (int row = 0; row < r->nrows; row++) {
            set_origin(g, r->vars[i], visit(g, r->rows[row][i]));
        }
        if (r->kind == REL_CTE && i < r->cte->nouts) {
            set_origin(g, r->vars[i], origin_of_var(g, r->cte->outs[i]));
        }
    }
}

// NOLINTNEXTLINE(misc-no-recursion): rels are a tree
static struct status *visit_rel(struct guard *g, struct rel *r, const struct rel *recursion)
{
    if (r == nullptr) {
        return nullptr;
    }
    TRY(analyze_stack_check());
    recursion = r->kind == REL_RECURSE ? r : recursion;
    TRY(visit_rel(g, r->left, recursion));
    TRY(visit_rel(g, r->right, recursion));
    struct terms terms = {.n = r->nconds, .exprs = r->conds};
    g->rel = r;
    g->terms = &terms;
    rel_exprs(r, visit_own, g);
    visit_vars(g, r);
    g->terms = nullptr;
    bool is_own_work = r->kind == REL_WORK && recursion != nullptr && recursion->work == r->work &&
                       recursion->nvars == r->nvars;
    if (r->kind == REL_SETOP || r->kind == REL_RECURSE || is_own_work) {
        visit_set_operation(g, r, recursion);
    }
    return nullptr;
}

static void visit_sets(struct guard *g, int n, const struct set_item *sets)
{
    for (int i = 0; i < n; i++) {
        (void)visit(g, sets[i].value);
    }
}

/* outs: the vars of RETURNING, if it is a WITH query. */
static struct status *visit_write(struct guard *g, const struct dml *d, const int *outs)
{
    TRY(visit_rel(g, d->block.rel, nullptr));
    g->rel = nullptr;
    visit_sets(g, d->nsets, d->sets);
    (void)visit(g, d->conflict_where);
    for (int i = 0; i < d->nactions; i++) {
        const struct merge_action *action = &d->actions[i];
        (void)visit(g, action->cond);
        (void)visit_all(g, action->row != nullptr ? d->ncolumns : 0, action->row);
        visit_sets(g, action->nsets, action->sets);
    }
    for (int i = 0; i < d->nreturning; i++) {
        unsigned origin = visit(g, d->returning[i]);
        if (outs != nullptr) {
            set_origin(g, outs[i], origin);
        }
    }
    return nullptr;
}

static struct status *visit_statement(struct guard *g)
{
    const struct query *q = g->z->q;
    for (int i = 0; i < q->nctes; i++) {
        const struct cte *c = q->ctes[i];
        TRY(c->dml != nullptr ? visit_write(g, c->dml, c->outs) : visit_rel(g, c->rel, nullptr));
    }
    for (int i = 0; i < q->nsubplans; i++) {
        TRY(visit_rel(g, q->subplans[i]->rel, nullptr));
    }
    return q->dml != nullptr ? visit_write(g, q->dml, nullptr) : visit_rel(g, g->top->rel, nullptr);
}

static bool changes_rows(const struct dml *d)
{
    return d != nullptr && (d->tag != PLAN_INSERT || d->conflict == CONFLICT_UPDATE);
}

struct status *ctid_guard(struct analyzer *z, const struct block *top)
{
    const struct query *q = z->q;
    if (!q->uses_addresses) {
        return nullptr;
    }
    struct guard g = {.z = z,
                      .top = top,
                      .writes = q->has_locks || changes_rows(q->dml),
                      .origins = ARENA_ARRAY(z->a, unsigned, q->nvars + 1),
                      .nvars = q->nvars};
    for (int i = 0; i < q->nctes; i++) {
        g.writes |= changes_rows(q->ctes[i]->dml);
    }
    for (int i = 0; i < q->nvars; i++) {
        const struct var *v = &q->vars[i];
        g.origins[i] = v->table != nullptr ? origin_of_given(v->type) : 0;
    }
    do {
        g.has_new_origin = false;
        TRY(visit_statement(&g));
    } while (g.has_new_origin);
    g.is_last_round = true;
    TRY(visit_statement(&g));
    if (!g.is_misleading) {
        return nullptr;
    }
    struct status *st = status_detail(
        status_new(UNSUPPORTED, "a ctid cannot be compared in this form"),
        "An update leaves the ctid of a row as it is, so an old one would still match.");
    return refuse_use(z->env, status_hint(st, "Write ctid = value::tid, or use the primary key."));
}
