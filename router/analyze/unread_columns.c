/* See unread_columns.h. */
#include "unread_columns.h"

#include "base/scoped.h"
#include "catalog/acl.h"
#include "catalog/routine_uses.h"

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

static struct status *analyze_item(struct item_list *l, struct scope *sc,
                                   const PgQuery__ResTarget *target, struct target_list *out)
{
    struct analyzer *z = l->z;
    struct routine_uses *uses = z->env->routines;
    struct routine_right *of_statement = uses->rights;
    int first = out->n, ncalls = sc->nwindow_calls + sc->nsrfs;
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
    bool is_star = target->val->node_case == PG_QUERY__NODE__NODE_COLUMN_REF;
    for (int i = first; i < out->n; i++) {
        struct select_item *item = NULL;
        if (out->n == first + 1 && sc->nwindow_calls + sc->nsrfs == ncalls) {
            item = whole; /* A window or a set would decide the order or the number of rows. */
        } else if (is_star && out->exprs[i]->kind == EXPR_COLUMN) {
            item = add_item(z, NULL);
        }
        describe(l, item, out->exprs[i]);
        TRY(ARENA_ROOM(z->a, l));
        l->v[l->n++] = item;
    }
    return NULL;
}

struct status *select_items_analyze(struct analyzer *z, struct scope *sc,
                                    const PgQuery__SelectStmt *s, struct target_list *out,
                                    struct select_item ***out_items)
{
    *out_items = NULL;
    /* The outputs of the statement itself are all read. */
    if (z->env->routines == NULL || z->env->role == 0 ||
        (sc->parent == NULL && z->view_depth == 0)) {
        return analyze_targets(z, sc, s->target_list, s->n_target_list, out);
    }
    SCOPED_ARENA(scratch);
    struct item_list items = {
        .z = z, .nvars = z->q->nvars, .counted = ARENA_ARRAY(scratch, int, z->q->nvars + 1)};
    for (int var = 0; var < items.nvars; var++) {
        items.counted[var] = z->q->vars[var].reads;
    }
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

void select_items_end_cte(struct analyzer *z, const struct cte *cte)
{
    const struct routine_uses *uses = z->env->routines;
    if (uses != NULL && (uses->rights != NULL || uses->items != NULL)) {
        struct select_item *item = add_item(z, NULL);
        item->cte = cte;
        item->cte_rights = uses->rights;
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
        bool is_optional = item->is_in_from && (of_operators || !item->may_be_computed) &&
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

void select_items_need_rights(struct analyzer *z)
{
    if (z->env->routines->items != NULL) {
        need_rights(z, z->env->routines->items, false);
        need_rights(z, z->env->routines->items, true);
    }
}
