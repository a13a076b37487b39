/* See unread_columns.h. */
#include "unread_columns.h"

#include "base/scoped.h"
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
    int first = out->n;
    uses->rights = NULL;
    struct status *st =
        analyze_target(z, sc, target->val, target->name != NULL ? target->name : "", out);
    struct select_item *whole = add_item(z, uses->rights);
    uses->rights = of_statement;
    TRY(st);
    bool is_star = target->val->node_case == PG_QUERY__NODE__NODE_COLUMN_REF;
    for (int i = first; i < out->n; i++) {
        struct select_item *item = NULL;
        if (out->n == first + 1) {
            item = whole;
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

void select_item_is_output(struct select_item *item, int var, const int *outs)
{
    item->var = var;
    item->outs = outs;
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

void select_items_need_rights(struct analyzer *z)
{
    struct select_item *items = z->env->routines->items;
    int *unread =
        items != NULL ? ARENA_ARRAY(z->a, int, z->q->nvars + 1) : NULL; /* reads, by var */
    for (const struct select_item *item = items; item != NULL; item = item->next) {
        /* A column keeps its var, so whoever reads the item counts as a reader of that var. */
        bool is_passed_on = item->is_in_from && item->is_column && item->ninputs == 1 &&
                            item->inputs[0].var == item->var;
        bool is_unread = item->is_in_from && !is_passed_on && !item->is_volatile &&
                         z->q->vars[item->var].reads == unread[item->var];
        for (int i = 0; (is_unread || is_passed_on) && i < item->ninputs; i++) {
            unread[item->inputs[i].var] += item->inputs[i].reads;
        }
        for (const struct routine_right *r = item->rights; r != NULL && !is_unread; r = r->next) {
            routine_uses_right(z->env, r->oid);
        }
    }
}
