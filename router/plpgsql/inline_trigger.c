/*
 * Trigger functions as assignments of an UPDATE (analyze/routine/inline_trigger.h). That works for a body of
 * assignments to fields of NEW that ends with RETURN NEW.
 */
#include "frame.h"

#include "analyze/routine/inline.h"
#include "analyze/routine/inline_trigger.h"

struct trigger_inliner {
    struct plan_variables hook;
    const struct pl_site *site; /* that is being analyzed */
    struct inlined_rows *rows;
};

static bool is_row(const struct pl_place *place, enum pl_trigger_variable which)
{
    return place->variable != NULL && place->variable->slot == (int)which;
}

static struct status *find_field(const struct plan_variables *hook, struct analyzer *z,
                                 struct scope *sc, const ProtobufCMessage *name, struct expr **out)
{
    (void)sc;
    const struct trigger_inliner *x = (const struct trigger_inliner *)hook;
    const struct pl_use *use = pl_site_use(x->site, name);
    if (use == NULL) {
        return NULL;
    }
    if (is_row(&use->place, PL_NEW) || is_row(&use->place, PL_OLD)) {
        *out = inlined_read(z, x->rows, is_row(&use->place, PL_NEW), use->place.field);
    }
    return *out != NULL ? NULL : status_new(UNSUPPORTED, "the variable has no expression");
}

static struct status *assign(struct analyzer *z, struct trigger_inliner *x,
                             const struct pl_site *site, bool *out_done)
{
    const Sherd__V1__ColumnDesc *c = inlined_column(x->rows, site->target.field);
    struct expr *value = NULL;
    *out_done = false;
    if (!site->is_bare || site->part != NULL || !is_row(&site->target, PL_NEW) || c == NULL ||
        type_is_record(c->type)) {
        return NULL;
    }
    x->site = site;
    TRY(inline_expr(z, site->value, &x->hook, &value));
    struct pl_type type = {.oid = c->type, .typmod = c->typmod, .domain = c->domain};
    *out_done = value != NULL && !status_consume(pl_coerce(z, value, &type, &value)) &&
                inlined_assign(x->rows, c, value);
    return NULL;
}

static bool returns_new(const struct pl_instruction *i)
{
    if (i->op != PL_RETURN || i->sql == NULL || !i->sql->is_bare) {
        return false;
    }
    const struct pl_use *use = pl_site_plain_use(i->sql, i->sql->value);
    return use != NULL && is_row(&use->place, PL_NEW) && use->place.field == NULL;
}

struct status *pl_inline_trigger(struct analyzer *z, const struct routine *r,
                                 struct inlined_rows *rows, bool *out_done)
{
    struct pl_program *p = NULL;
    *out_done = false;
    if (status_consume(pl_program_of(z->f, z->env->session, z->env, r, rows->dml->table->id, &p))) {
        return fiber_check(z->f); /* the call will report the error, if there is a call */
    }
    struct trigger_inliner x = {.hook = {.find = find_field, .conflict = VARIABLE_WINS},
                                .rows = rows};
    struct status *st = NULL;
    const struct pl_instruction *i = p->code;
    *out_done = true;
    while (i->op == PL_JUMP && &p->code[i->jump] == i + 1) { /* the beginning of a block */
        i++;
    }
    for (; *out_done && i->op == PL_ASSIGN; i++) {
        st = assign(z, &x, i->sql, out_done);
    }
    *out_done = *out_done && returns_new(i);
    pl_program_unref(p);
    return st;
}
