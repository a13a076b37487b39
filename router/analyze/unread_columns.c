/* See unread_columns.h. */
#include "unread_columns.h"

#include "base/scoped.h"
#include "catalog/acl.h"
#include "catalog/routine_uses.h"
#include "execute_right.h"
#include "rel_facts.h"

struct input {
    int var;
    int reads;
};

struct select_item {
    struct select_item *next; /* An item stands before those that it can name. */
    const struct routine_right *rights;
    int var;
    const int *outs; /* of its block; NULL: it is more than an output */
    int ninputs;
    struct input *inputs;
    bool is_column, is_volatile, is_in_from;
    bool may_be_computed;  /* by a plan that does not read it */
    int own_reads;         /* of `var`, by its own query */
    bool is_link;          /* Reading it reads its inputs, although their vars do not count that. */
    const struct cte *cte; /* that a link reads, or that has cte_rights; or NULL */
    const struct routine_right *cte_rights; /* Each reference to the query needs them. */
    const struct select_item *outer;        /* in whose sub-select it stands; or NULL */
    bool is_unread;
    bool has_effects; /* in a sub-select, or in the arguments of an aggregate or window call */
    struct rel *top;  /* see select_item_is_computed_in() */
    const struct rel *rows;
    int nouts;
};

/* A select list during its analysis. */
struct item_list {
    struct analyzer *z;
    struct select_item **v;
    int n, cap;
    int nvars;
    int *counted;             /* by var: the reads that no later item can have made */
    struct select_item *item; /* that gets the reads */
};

static void count_input(void *ctx, int var)
{
    (void)var;
    ++*(int *)ctx;
}

static void take_reads(void *ctx, int var)
{
    struct item_list *l = ctx;
    int reads = var < l->nvars ? l->z->q->vars[var].reads - l->counted[var] : 0;
    if (reads > 0) {
        l->counted[var] += reads;
    }
    if (reads > 0 && l->item != NULL) {
        l->item->inputs[l->item->ninputs++] = (struct input){var, reads};
    }
}

static struct select_item *add_item(struct analyzer *z, const struct routine_right *rights)
{
    struct select_item *item = ARENA_NEW(z->a, struct select_item);
    *item = (struct select_item){.next = z->env->routines->items, .rights = rights};
    z->env->routines->items = item;
    return item;
}

/* `item` may be NULL. The reads in a sub-select are left to the items of that. */
static void describe(struct item_list *l, struct select_item *item, const struct expr *e)
{
    int most = 0;
    l->item = expr_has_kind(e, EXPR_SUBPLAN) ? NULL : item;
    if (item != NULL) {
        expr_vars(e, count_input, &most);
        item->inputs = ARENA_ARRAY(l->z->a, struct input, most + 1);
        item->is_volatile = expr_is_volatile(e);
        item->is_column = e->kind == EXPR_COLUMN;
    }
    expr_vars(e, take_reads, l);
}

static void count_all_reads(struct item_list *l)
{
    for (int var = 0; var < l->nvars; var++) {
        l->counted[var] = l->z->q->vars[var].reads;
    }
}

/* Notes the operators of e. Returns false if a sub-select or an aggregate may hide some. */
static bool note_operators(struct analyzer *z, const struct scope *sc, const struct expr *e)
{
    if (e == NULL) {
        return true;
    }
    execute_note(z->env, e);
    bool is_complete = e->kind != EXPR_SUBPLAN;
    for (int i = 0; is_complete && i < e->nargs; i++) {
        is_complete = note_operators(z, sc, e->args[i]);
    }
    return is_complete && !(e->kind == EXPR_COLUMN && expr_uses(e, sc->naggs, sc->agg_vars));
}

/* A window sorts the rows even if its calls are unread, so the statement needs its operators. */
static bool note_window(struct analyzer *z, const struct scope *sc, const struct window *w)
{
    bool is_complete =
        note_operators(z, sc, w->frame.start_offset) && note_operators(z, sc, w->frame.end_offset);
    for (int i = 0; i < w->nparts + w->norder; i++) {
        is_complete &= note_operators(z, sc, i < w->nparts ? w->parts[i] : w->order[i - w->nparts]);
    }
    return is_complete;
}

static bool call_has_effects(const struct query *q, struct agg_call *call)
{
    return rel_has_effects(q, &(struct rel){.kind = REL_AGG, .naggs = 1, .aggs = call});
}

static struct status *analyze_item(struct item_list *l, struct scope *sc,
                                   const PgQuery__ResTarget *target, struct target_list *out)
{
    struct analyzer *z = l->z;
    struct routine_uses *uses = z->env->routines;
    struct routine_right *of_statement = uses->rights;
    int first = out->n, ncalls = sc->nwindow_calls, nsrfs = sc->nsrfs, naggs = sc->naggs;
    const struct select_item *older = uses->items;
    uses->rights = NULL;
    struct status *st =
        analyze_target(z, sc, target->val, target->name != NULL ? target->name : "", out);
    struct select_item *whole = add_item(z, uses->rights);
    uses->rights = of_statement;
    TRY(st);
    /* The items of a WITH query follow those with its `cte`, and may have other readers. */
    for (struct select_item *in = whole->next; in != older && in->cte == NULL; in = in->next) {
        in->outer = in->outer != NULL ? in->outer : whole;
    }
    bool is_only_value = out->n == first + 1 && sc->nsrfs == nsrfs; /* A set adds rows. */
    whole->has_effects = is_only_value && expr_has_effects(z->q, out->exprs[first]);
    for (int i = ncalls; i < sc->nwindow_calls; i++) {
        is_only_value &= note_window(z, sc, sc->window_calls[i].window);
        whole->has_effects |= call_has_effects(z->q, &sc->window_calls[i].call);
    }
    for (int i = naggs; i < sc->naggs; i++) {
        whole->has_effects |= call_has_effects(z->q, &sc->aggs[i]);
    }
    bool is_star = target->val->node_case == PG_QUERY__NODE__NODE_COLUMN_REF;
    for (int i = first; i < out->n; i++) {
        struct select_item *item = NULL;
        if (is_only_value) {
            item = whole;
        } else if (is_star && out->exprs[i]->kind == EXPR_COLUMN) {
            item = add_item(z, NULL);
        }
        describe(l, item, out->exprs[i]);
        TRY(ARENA_ROOM(z->a, l));
        l->v[l->n++] = item;
    }
    count_all_reads(l); /* The next item must not take those in the arguments of an aggregate. */
    return NULL;
}

struct status *select_items_analyze(struct analyzer *z, struct scope *sc,
                                    const PgQuery__SelectStmt *s, struct target_list *out,
                                    struct select_item ***out_items)
{
    *out_items = NULL;
    /* The outputs of the statement itself are all read. */
    if (z->env->routines == NULL || !env_checks_tables(z->env) ||
        (sc->parent == NULL && z->view_depth == 0)) {
        return analyze_targets(z, sc, s->target_list, s->n_target_list, out);
    }
    SCOPED_ARENA(scratch);
    struct item_list items = {
        .z = z, .nvars = z->q->nvars, .counted = ARENA_ARRAY(scratch, int, z->q->nvars + 1)};
    count_all_reads(&items);
    for (size_t i = 0; i < s->n_target_list; i++) {
        TRY(analyze_item(&items, sc, s->target_list[i]->res_target, out));
    }
    *out_items = items.v;
    return NULL;
}

void select_item_is_output(struct analyzer *z, struct select_item *item, int var, const int *outs,
                           bool is_plain)
{
    item->var = var;
    item->outs = outs;
    item->may_be_computed = !is_plain;
    item->own_reads = !is_plain && item->ninputs == 0 ? z->q->vars[var].reads : 0;
}

void select_item_is_computed_in(struct select_item *item, struct rel *top, const struct rel *rows,
                                int nouts)
{
    item->top = top;
    item->rows = rows;
    item->nouts = nouts;
}

void select_items_in_from(struct analyzer *z, const struct block *b)
{
    const struct routine_uses *uses = z->env->routines;
    int left = b->nouts;
    for (struct select_item *item = uses != NULL ? uses->items : NULL; item != NULL && left > 0;
         item = item->next) {
        if (item->outs == b->outs) {
            item->is_in_from = true;
            left--;
        }
    }
}

struct routine_right *select_items_begin_cte(struct analyzer *z)
{
    struct routine_uses *uses = z->env->routines;
    struct routine_right *before = uses != NULL ? uses->rights : NULL;
    if (uses != NULL) {
        uses->rights = NULL;
    }
    return before;
}

void select_items_end_cte(struct analyzer *z, const struct cte *cte, struct routine_right *before)
{
    struct routine_uses *uses = z->env->routines;
    if (uses == NULL) {
        return;
    }
    const struct routine_right *own = uses->rights;
    if (own != NULL || uses->items != NULL) {
        struct select_item *item = add_item(z, NULL);
        item->cte = cte;
        item->cte_rights = own;
    }
    for (uses->rights = before; own != NULL; own = own->next) {
        routine_uses_right(z->env, own->oid);
    }
}

void select_items_link(struct analyzer *z, const struct block *to, int n, const struct block *from,
                       const struct cte *cte)
{
    if (z->env->routines == NULL || z->env->routines->items == NULL) {
        return;
    }
    for (const struct select_item *item = z->env->routines->items; cte != NULL && item != NULL;
         item = item->next) {
        for (const struct routine_right *r = item->cte_rights; item->cte == cte && r != NULL;
             r = r->next) {
            routine_uses_right(z->env, r->oid);
        }
    }
    for (int k = 0; k < n; k++) {
        select_items_in_from(z, &from[k]);
    }
    for (int i = 0; i < to->nouts; i++) {
        struct select_item *item = add_item(z, NULL);
        select_item_is_output(z, item, to->outs[i], to->outs, false);
        item->is_link = true;
        item->cte = cte;
        item->is_in_from = cte != NULL;
        item->inputs = ARENA_ARRAY(z->a, struct input, n);
        for (int k = 0; k < n; k++) {
            item->inputs[item->ninputs++] = (struct input){from[k].outs[i], 0};
        }
    }
}

static bool is_materialized(const struct cte *c)
{
    return c != NULL && c->materialize != PG_QUERY__CTEMATERIALIZE__CTEMaterializeNever &&
           (c->refs > 1 || c->materialize == PG_QUERY__CTEMATERIALIZE__CTEMaterializeAlways);
}

static bool is_operator(uint32_t oid)
{
    const struct func_def *f = oid < OID_FIRST_OF_USERS ? func_by_id(oid) : NULL;
    return f != NULL && (f->op != NULL || f->is_cast);
}

/* Notes either the functions of built-in operators and casts, or all others. */
static void need_rights(struct analyzer *z, struct select_item *items, bool of_operators)
{
    int *unread = ARENA_ARRAY(z->a, int, z->q->nvars + 1); /* reads, by var */
    for (struct select_item *item = items; item != NULL; item = item->next) {
        bool is_optional = item->is_in_from &&
                           !(of_operators ? item->has_effects : item->may_be_computed) &&
                           !is_materialized(item->cte);
        /* A column keeps its var, so whoever reads the item counts as a reader of that var. */
        bool is_passed_on = is_optional && item->is_column && item->ninputs == 1 &&
                            item->inputs[0].var == item->var;
        bool is_unread = is_optional && !is_passed_on && !item->is_volatile &&
                         z->q->vars[item->var].reads - item->own_reads == unread[item->var];
        for (int i = 0; i < item->ninputs; i++) {
            if (is_unread || is_passed_on) {
                unread[item->inputs[i].var] += item->inputs[i].reads;
            } else if (item->is_link) {
                unread[item->inputs[i].var]--;
            }
        }
        item->is_unread =
            is_unread || (of_operators && item->outer != NULL && item->outer->is_unread);
        for (const struct routine_right *r = item->rights; r != NULL && !item->is_unread;
             r = r->next) {
            if (is_operator(r->oid) == of_operators) {
                routine_uses_right(z->env, r->oid);
            }
        }
    }
}

struct blanking {
    struct arena *a;
    const struct select_item *item;
};

static void blank_var(void *ctx, int var);

static void blank_expr(struct blanking *b, struct expr **e)
{
    const struct expr *old = *e;
    if (old != NULL && old->kind != EXPR_CONST) {
        *e = expr_null(b->a, old->type, old->typmod);
        expr_vars(old, blank_var, b);
    }
}

static void blank_call(struct blanking *b, struct agg_call *call)
{
    for (int i = 0; i < call->nargs; i++) {
        blank_expr(b, &call->args[i]);
    }
    for (int i = 0; i < call->norder; i++) {
        blank_expr(b, &call->order[i].key);
    }
    blank_expr(b, &call->filter);
    if (call->func->class != FUNC_WINDOW) { /* Some aggregates refuse a NULL. */
        call->filter = expr_null(b->a, TYPE_BOOL, -1);
    }
}

/* Whether the node itself does more with the var than to pass it on. */
static bool node_reads(const struct rel *r, int var)
{
    struct rel alone = *r;
    alone.left = NULL;
    bool reads = r->kind != REL_PROJECT && rel_uses(&alone, 1, &var);
    for (int i = 0; r->kind == REL_PROJECT && i < r->nexprs; i++) {
        reads |= r->vars[i] != var && expr_uses(r->exprs[i], 1, &var);
    }
    for (int i = 0; i < r->nsorts; i++) {
        reads |= r->sorts[i].var == var;
    }
    return reads;
}

/* Stops the item's query from computing the var, unless it needs that for something else. */
static void blank_var(void *ctx, int var)
{
    struct blanking *b = ctx;
    for (int i = 0; var != b->item->var && i < b->item->nouts; i++) {
        if (b->item->outs[i] == var) {
            return;
        }
    }
    for (struct rel *r = b->item->top; r != NULL && r != b->item->rows && !node_reads(r, var);
         r = r->left) {
        for (int i = 0; r->kind == REL_PROJECT && i < r->nexprs; i++) {
            if (r->vars[i] == var && !rel_has_var(r->left, var)) {
                blank_expr(b, &r->exprs[i]);
            }
        }
        for (int i = 0; i < r->naggs; i++) {
            if (r->vars[r->nvars - r->naggs + i] == var) {
                blank_call(b, &r->aggs[i]);
            }
        }
    }
}

static bool has_restricted_operator(const struct plan_env *env, const struct select_item *item)
{
    bool has = false;
    for (const struct routine_right *r = item->rights; r != NULL; r = r->next) {
        struct access_id id = {ACL_FUNCTION, r->oid, 0, env->database_id};
        if (is_operator(r->oid) && catalog_access(env->catalog, id) != NULL) {
            has = true;
        } else if (is_operator(r->oid)) {
            routine_uses_operator(env, r->oid); /* The first REVOKE outdates the plan. */
        }
    }
    return has;
}

void select_items_blank(struct analyzer *z)
{
    struct select_item *items = z->env->routines->items;
    if (items == NULL) {
        return;
    }
    need_rights(z, items, true);
    bool blanks_any = false;
    for (const struct select_item *item = items; item != NULL; item = item->next) {
        blanks_any |= item->is_unread && has_restricted_operator(z->env, item);
    }
    /* An item that is only an aggregate comes last, because others may share that. */
    for (int round = 0; blanks_any && round < 2; round++) {
        for (const struct select_item *item = items; item != NULL; item = item->next) {
            const struct select_item *whole = item;
            while (whole->outer != NULL && whole->outer->is_unread) {
                whole = whole->outer;
            }
            bool may_fail_on_null = item->ninputs > 0 && !item->is_column;
            if (item->is_unread && whole->is_column == (round == 1) &&
                (may_fail_on_null || has_restricted_operator(z->env, item))) {
                blank_var(&(struct blanking){z->a, whole}, whole->var);
            }
        }
    }
}

void select_items_need_rights(struct analyzer *z)
{
    if (z->env->routines->items != NULL) {
        need_rights(z, z->env->routines->items, false);
        need_rights(z, z->env->routines->items, true);
    }
}
