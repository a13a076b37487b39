/*
 * Calls of aggregates. Each is taken out of its expression: it gets a var of its own, computed by the
 * REL_AGG of the block that it belongs to, which may be one further out.
 */
#include "analyze/analyze.h"
#include "analyze/refusal.h"

#include "analyze/expr/row_collation.h"
#include "analyze/rel_facts.h"
#include "catalog/collation.h"
#include "collate.h"
#include "comparable.h"
#include "row_address_order.h"
#include "sql/calls.h"

static bool in_list(const int *list, int n, int var)
{
    for (int i = 0; i < n; i++) {
        if (list[i] == var) {
            return true;
        }
    }
    return false;
}

struct owner_search {
    struct scope *sc;
    bool has_own, has_outer;
};

static void owner_var(void *ctx, int var)
{
    struct owner_search *o = ctx;
    if (in_list(o->sc->outer, o->sc->nouter, var)) {
        o->has_outer = true;
    } else {
        o->has_own = true;
    }
}

bool scope_is_read(struct scope *sc, const struct expr *e)
{
    struct owner_search o = {.sc = sc};
    expr_vars(e, owner_var, &o);
    return o.has_own;
}

/* The expressions that are computed for each aggregated row. */
static struct expr **row_exprs(struct analyzer *z, const struct agg_call *call, int *out_n)
{
    struct expr **all = ARENA_ARRAY(z->a, struct expr *, call->nargs + call->norder + 1);
    int n = 0;
    for (int i = 0; i < call->nargs && !call->is_within; i++) {
        all[n++] = call->args[i];
    }
    for (int i = 0; i < call->norder; i++) {
        all[n++] = call->order[i].key;
    }
    all[n] = call->filter;
    *out_n = n + (call->filter != NULL);
    return all;
}

static bool names_column(const struct expr *e)
{
    bool does = e->kind == EXPR_COLUMN;
    for (int i = 0; e->kind != EXPR_SUBPLAN && i < e->nargs && !does; i++) {
        does = names_column(e->args[i]);
    }
    return does;
}

/* The query level an aggregate belongs to: the innermost one that its row_exprs() use columns of.
 * Columns that they use only through a WITH query do not count. */
static struct scope *agg_owner(const struct query *q, struct scope *written, int n,
                               struct expr *const *exprs)
{
    struct scope *sc = written;
    bool has_column = false;
    for (; sc->parent != NULL; sc = sc->parent) {
        struct owner_search o = {.sc = sc};
        for (int i = 0; i < n; i++) {
            expr_vars(exprs[i], owner_var, &o);
            has_column |= names_column(exprs[i]);
        }
        if (o.has_own || !o.has_outer) {
            return sc;
        }
        for (int k = 0; k < sc->nctes && !has_column; k++) {
            for (int i = 0; i < n && sc->ctes[k]->uses != NULL; i++) {
                if (expr_reads_cte(q, exprs[i], sc->ctes[k])) {
                    return written;
                }
            }
        }
    }
    return sc;
}

static const char no_srf_in_aggregates[] =
    "aggregate function calls cannot contain set-returning function calls";

/* The sort keys of the call, from its ORDER BY. */
static struct status *agg_order_by(struct analyzer *z, struct scope *sc,
                                   const PgQuery__FuncCall *fc, struct expr *const *raw,
                                   struct agg_call *call)
{
    call->norder = (int)fc->n_agg_order;
    call->order = ARENA_ARRAY(z->a, struct agg_order, fc->n_agg_order + 1);
    for (int i = 0; i < call->norder; i++) {
        const PgQuery__SortBy *sb = fc->agg_order[i]->sort_by;
        struct agg_order *o = &call->order[i];
        struct rel_sort sort;
        TRY(sort_item(z, sb, &sort));
        o->is_desc = sort.is_desc;
        o->nulls_first = sort.nulls_first;
        if (call->is_within) {
            continue; /* the keys are arguments */
        }
        TRY(analyze_expr(z, sc, sb->node, &o->key));
        TRY(srf_refuse(z, sc, o->key, "%s", no_srf_in_aggregates));
        TRY(coerce_unknown(z, &o->key));
        bool listed = !call->is_distinct;
        for (int k = 0; k < call->nargs; k++) {
            listed |= expr_equal(raw[k], o->key);
        }
        if (!listed) {
            return at(z,
                      status_sql(INVALID, "42P10",
                                 "in an aggregate with DISTINCT, ORDER BY expressions must appear "
                                 "in argument list"),
                      o->key->location);
        }
    }
    return NULL;
}

/* The last arguments are those of WITHIN GROUP; a hypothetical row has the types of the keys. */
static struct status *within_group(struct analyzer *z, struct agg_call *call)
{
    int n = call->norder, direct = call->nargs - n;
    for (int i = 0; i < n; i++) {
        struct expr *pair[2] = {call->args[i], call->args[direct + i]};
        if (func_is_hypothetical(call->func)) {
            type_oid type;
            struct status *st = coerce_common(z, 2, pair, "WITHIN GROUP", &type);
            if (st != NULL) {
                return at(z, st, pair[0]->location);
            }
            call->args[i] = pair[0];
        }
        call->order[i].key = pair[1];
    }
    call->nargs = direct;
    return NULL;
}

bool agg_same(const struct agg_call *x, const struct agg_call *y)
{
    bool is_same_routine = x->func->routine_id != 0 && x->func->routine_id == y->func->routine_id;
    bool same = (x->func == y->func || is_same_routine) && x->nargs == y->nargs && x->is_distinct == y->is_distinct &&
                (x->filter == NULL) == (y->filter == NULL) &&
                (x->filter == NULL || expr_equal(x->filter, y->filter)) && x->norder == y->norder &&
                x->is_within == y->is_within;
    for (int i = 0; same && i < x->norder; i++) {
        same = expr_equal(x->order[i].key, y->order[i].key) &&
               x->order[i].is_desc == y->order[i].is_desc &&
               x->order[i].nulls_first == y->order[i].nulls_first;
    }
    for (int i = 0; same && i < x->nargs; i++) {
        same = expr_equal(x->args[i], y->args[i]);
    }
    return same;
}

/* How many columns of outer queries each level used, from sc upwards. */
int *outer_counts(struct analyzer *z, const struct scope *sc)
{
    int n = 0;
    for (const struct scope *s = sc; s != NULL; s = s->parent) {
        n++;
    }
    int *counts = ARENA_ARRAY(z->a, int, n);
    for (int i = 0; sc != NULL; sc = sc->parent) {
        counts[i++] = sc->nouter;
    }
    return counts;
}

struct nested_search {
    struct scope *sc;
    bool found;
};

/* The var of an aggregate of this block among the arguments of another: sum(count(*)). */
static void nested_var(void *ctx, int var)
{
    struct nested_search *n = ctx;
    n->found |= in_list(n->sc->agg_vars, n->sc->naggs, var);
    for (int i = 0; i < n->sc->ngroupings; i++) {
        n->found |= n->sc->groupings[i].var == var;
    }
}

/* The arguments are computed by the owner: to the blocks inside of it, only the result comes from
 * outside. */
static struct expr *result_column(struct analyzer *z, struct scope *sc, struct scope *owner,
                                  const int *outer, int var, int location)
{
    for (struct scope *s = sc; s != owner; s = s->parent) {
        s->nouter = *outer++;
    }
    scope_outer(z, sc, owner, var);
    struct expr *e = query_column(z->q, var);
    e->location = location;
    return e;
}

/* outer: as it was before the arguments were analysed. */
static struct status *agg_add(struct analyzer *z, struct scope *sc, const int *outer,
                              const struct agg_call *call, const char *name, int location,
                              struct expr **out)
{
    int nexprs;
    struct expr **exprs = row_exprs(z, call, &nexprs);
    struct scope *owner = agg_owner(z->q, sc, nexprs, exprs);
    if (owner->place != NULL) {
        return at(
            z,
            status_sql(INVALID, "42803", "aggregate functions are not allowed in %s", owner->place),
            location);
    }
    for (int i = 0; owner != sc && call->is_within && i < call->nargs; i++) {
        if (scope_is_read(sc, call->args[i])) {
            return at(z,
                      status_sql(INVALID, "42803",
                                 "outer-level aggregate cannot contain a lower-level variable in "
                                 "its direct arguments"),
                      call->args[i]->location);
        }
    }
    struct nested_search nested = {.sc = owner};
    for (int i = 0; owner != sc && i < call->nargs; i++) {
        expr_vars(call->args[i], nested_var, &nested);
    }
    if (owner != sc && call->filter != NULL) {
        expr_vars(call->filter, nested_var, &nested);
    }
    if (owner->in_agg || nested.found) {
        return at(z, status_sql(INVALID, "42803", "aggregate function calls cannot be nested"),
                  location);
    }
    owner->has_agg = true;
    int i = 0;
    while (i < owner->naggs && !agg_same(&owner->aggs[i], call)) {
        i++;
    }
    if (i == owner->naggs) {
        if (owner->naggs == owner->aggs_cap) {
            int cap = owner->aggs_cap == 0 ? 8 : owner->aggs_cap * 2;
            struct agg_call *aggs = ARENA_ARRAY(z->a, struct agg_call, cap);
            int *vars = ARENA_ARRAY(z->a, int, cap);
            if (owner->naggs > 0) {
                memcpy(aggs, owner->aggs, sizeof(*aggs) * (size_t)owner->naggs);
                memcpy(vars, owner->agg_vars, sizeof(*vars) * (size_t)owner->naggs);
            }
            owner->aggs = aggs;
            owner->agg_vars = vars;
            owner->aggs_cap = cap;
        }
        owner->aggs[i] = *call;
        owner->agg_vars[i] = query_var(z->q, name, call->result, -1);
        owner->naggs++;
    }
    *out = result_column(z, sc, owner, outer, owner->agg_vars[i], location);
    return NULL;
}

/* What the arguments of an aggregate must not have in them. */
static struct status *check_args(struct analyzer *z, struct scope *sc, int nargs,
                                 struct expr *const *args)
{
    for (int i = 0; i < nargs; i++) {
        struct nested_search ns = {.sc = sc};
        expr_vars(args[i], nested_var, &ns);
        if (ns.found) {
            return at(z, status_sql(INVALID, "42803", "aggregate function calls cannot be nested"),
                      args[i]->location);
        }
        TRY(srf_refuse(z, sc, args[i], "%s", no_srf_in_aggregates));
        TRY(window_refuse(z, sc, args[i], "42803",
                          "aggregate function calls cannot contain window function calls"));
    }
    return NULL;
}

static const char *signature(struct analyzer *z, const char *name, int n, struct expr *const *args)
{
    struct buf b = {0};
    for (int i = 0; i < n; i++) {
        buf_printf(&b, "%s%s", i > 0 ? ", " : "", type_text(z, args[i]->type, -1));
    }
    const char *s = arena_printf(z->a, "%s(%.*s)", name, (int)b.len, (const char *)b.data);
    buf_deinit(&b);
    return s;
}

static struct status *check_within(struct analyzer *z, const PgQuery__FuncCall *fc,
                                   const struct func_def *f, int nargs, struct expr *const *args)
{
    bool is_ordered = func_direct_args(f) >= 0;
    if (is_ordered == fc->agg_within_group) {
        if (func_is_hypothetical(f) && nargs != (int)fc->n_agg_order * 2) {
            return at(z,
                      status_hint(status_sql(INVALID, "42883", "function %s does not exist",
                                             signature(z, f->name, nargs, args)),
                                  "To use the hypothetical-set aggregate %s, the number of "
                                  "hypothetical direct arguments (here %d) must match the number "
                                  "of ordering columns (here %d).",
                                  f->name, nargs - (int)fc->n_agg_order, (int)fc->n_agg_order),
                      fc->location);
        }
        return NULL;
    }
    return at(z,
              is_ordered
                  ? status_sql(INVALID, "42809",
                               "WITHIN GROUP is required for ordered-set aggregate %s", f->name)
                  : status_sql(INVALID, "42809",
                               "%s is not an ordered-set aggregate, so it cannot have WITHIN GROUP",
                               f->name),
              fc->location);
}

static struct status *check_keys(struct analyzer *z, struct agg_call *call)
{
    for (int i = 0; i < call->norder; i++) {
        TRY(comparable_check(z->env, z->a, call->order[i].key->type, true));
        struct expr *test = ctid_order_test(z, call->order[i].key);
        call->filter = test != NULL ? expr_and(z->a, call->filter, test) : call->filter;
    }
    for (int i = 0; call->is_distinct && i < call->nargs; i++) {
        TRY(comparable_check(z->env, z->a, call->args[i]->type, false));
        /* Without ORDER BY, DISTINCT sorts the input. */
        bool shows_order = call->norder == 0 && strcmp(call->func->name, "count") != 0;
        call->filter = expr_and(z->a, call->filter, shows_order ? ctid_order_test(z, call->args[i]) : NULL);
        if (!type_is_comparable(z->env->catalog, call->args[i]->type, true)) {
            struct status *st =
                status_sql(INVALID, "42883", "could not identify an ordering operator for type %s",
                           type_text(z, call->args[i]->type, -1));
            st = status_detail(st, "Aggregates with DISTINCT must be able to sort their inputs.");
            TRY(refuse_use(z->env, st));
        }
    }
    return NULL;
}

struct status *aggregate_call(struct analyzer *z, struct scope *sc, const PgQuery__FuncCall *fc,
                              const struct func_def *f, type_oid result, int nargs,
                              struct expr **args, struct expr *const *raw, const int *outer,
                              struct expr **out)
{
    struct agg_call call = {.func = f,
                            .result = result,
                            .nargs = nargs,
                            .args = args,
                            .is_distinct = fc->agg_distinct,
                            .is_within = fc->agg_within_group};
    const char *name = name_last(fc->funcname, fc->n_funcname);
    TRY(check_args(z, sc, nargs, args));
    TRY(check_within(z, fc, f, nargs, args));
    bool saved = sc->in_agg;
    struct status *st = NULL;
    sc->in_agg = true;
    if (fc->agg_filter != NULL) {
        const char *place = sc->place, *srf_place = sc->srf_place;
        sc->place = sc->srf_place = "FILTER";
        st = analyze_expr(z, sc, fc->agg_filter, &call.filter);
        st = st != NULL ? st : coerce_bool(z, call.filter, "FILTER", &call.filter);
        sc->place = place;
        sc->srf_place = srf_place;
    }
    if (st == NULL && fc->n_agg_order > 0) {
        st = agg_order_by(z, sc, fc, raw, &call);
    }
    if (st == NULL && call.is_within) {
        st = within_group(z, &call);
    }
    sc->in_agg = saved;
    TRY(st);
    TRY(at(z, check_keys(z, &call), fc->location));
    uint32_t collation;
    TRY(collate_aggregate(z, &call, &collation));
    TRY(agg_add(z, sc, outer, &call, name, fc->location, out));
    (*out)->collation = z->q->vars[(*out)->index].collation = collation;
    row_collation_note(z->q, (*out)->index, call.nargs, call.args);
    return NULL;
}

/* ---- GROUPING() ---- */

static int grouping_var(struct analyzer *z, struct scope *sc, int n, struct expr **args)
{
    for (int k = 0; k < sc->ngroupings; k++) {
        const struct grouping *old = &sc->groupings[k];
        bool same = old->nargs == n;
        for (int i = 0; same && i < n; i++) {
            same = expr_equal(old->args[i], args[i]);
        }
        if (same) {
            return old->var;
        }
    }
    size_t size = sizeof(*sc->groupings) * (size_t)sc->ngroupings;
    int var = query_var(z->q, "grouping", TYPE_INT4, -1);
    sc->groupings = arena_grow(z->a, sc->groupings, size, size + sizeof(*sc->groupings));
    sc->groupings[sc->ngroupings++] = (struct grouping){n, args, var};
    return var;
}

struct status *grouping_call(struct analyzer *z, struct scope *sc, const PgQuery__GroupingFunc *g,
                             struct expr **out)
{
    struct agg_call call = {.nargs = (int)g->n_args};
    if (call.nargs > 31) {
        return at(z, status_sql(LIMIT, "54023", "GROUPING must have fewer than 32 arguments"),
                  g->location);
    }
    const int *outer = outer_counts(z, sc);
    call.args = ARENA_ARRAY(z->a, struct expr *, call.nargs + 1);
    for (int i = 0; i < call.nargs; i++) {
        TRY(analyze_expr(z, sc, g->args[i], &call.args[i]));
    }
    struct scope *owner = agg_owner(z->q, sc, call.nargs, call.args);
    if (owner->place != NULL || owner->in_agg) {
        return at(z,
                  status_sql(INVALID, "42803", "grouping operations are not allowed in %s",
                             owner->place != NULL ? owner->place : "aggregate functions"),
                  g->location);
    }
    *out = result_column(z, sc, owner, outer, grouping_var(z, owner, call.nargs, call.args),
                         g->location);
    return NULL;
}
