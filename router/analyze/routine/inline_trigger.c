/* See inline_trigger.h. */
#include "inline_trigger.h"

#include "inline.h"

#include "analyze/expr/collate.h"
#include "catalog/partition.h"
#include "catalog/routine_uses.h"
#include "catalog/triggers.h"

enum { FUNC_TRIGGER_DEPTH = 3163, FUNC_NOW = 1299, ASSIGNED_WEIGHT_MAX = 200 };

/* Whether it makes no difference when the expression is computed, and at which trigger depth. A
 * volatile function without arguments, such as clock_timestamp(), has no effects. */
static bool is_movable(const struct expr *e)
{
    const struct func_def *func = e->kind == EXPR_CALL ? e->func : NULL;
    if (func != NULL && (func->id == FUNC_TRIGGER_DEPTH || routine_of(func) != NULL ||
                         (expr_call_volatility(e) == FUNC_VOLATILE && e->nargs > 0))) {
        return false;
    }
    for (int i = 0; i < e->nargs; i++) {
        if (!is_movable(e->args[i])) {
            return false;
        }
    }
    return e->kind != EXPR_SUBPLAN;
}

const Sherd__V1__ColumnDesc *inlined_column(const struct inlined_rows *rows, const char *name)
{
    const Sherd__V1__TableDesc *t = rows->dml->table;
    const Sherd__V1__ColumnDesc *c = name != NULL ? table_column(t, name) : NULL;
    return c != NULL && column_is_visible(t, c) && c->generated_sql[0] == '\0' ? c : NULL;
}

struct expr *inlined_read(struct analyzer *z, const struct inlined_rows *rows, bool is_new,
                          const char *name)
{
    const Sherd__V1__ColumnDesc *c = inlined_column(rows, name);
    if (c == NULL) {
        return NULL;
    }
    struct expr *value = is_new ? rows->assigned[c->ordinal] : NULL;
    if (value == NULL) {
        value = query_column(z->q, rows->dml->old_vars[c->ordinal]);
        return collate_variable(z, value, c->collation);
    }
    return is_movable(value) && !expr_is_volatile(value)
               ? inline_variable(z, value, c->domain, c->collation)
               : NULL;
}

/* A value that is replaced is no longer computed, so it must not be one that could fail. */
static bool may_be_dropped(const struct expr *e)
{
    return e == NULL || (e->nargs == 0 && is_movable(e));
}

bool inlined_assign(struct inlined_rows *rows, const Sherd__V1__ColumnDesc *c, struct expr *value)
{
    if (!may_be_dropped(rows->assigned[c->ordinal]) || !is_movable(value) ||
        expr_weight(value) > ASSIGNED_WEIGHT_MAX) {
        return false;
    }
    rows->assigned[c->ordinal] = value;
    return true;
}

static struct status *inline_moddatetime(struct analyzer *z, const Sherd__V1__TriggerDesc *trigger,
                                         struct inlined_rows *rows, bool *out_done)
{
    const Sherd__V1__ColumnDesc *c =
        trigger->n_arguments == 1 ? inlined_column(rows, trigger->arguments[0]) : NULL;
    if (c == NULL || c->domain != 0 || (c->type != TYPE_TIMESTAMP && c->type != TYPE_TIMESTAMPTZ)) {
        return NULL;
    }
    struct expr *now = expr_call(z->a, func_by_id(FUNC_NOW), TYPE_TIMESTAMPTZ, 0, NULL);
    TRY(expr_cast(z->a, z->env->io, now, c->type, c->typmod, CAST_ASSIGNMENT, &now));
    *out_done = inlined_assign(rows, c, now);
    return NULL;
}

static struct status *inline_one(struct analyzer *z, const Sherd__V1__TriggerDesc *trigger,
                                 struct inlined_rows *rows, bool *out_done)
{
    const struct plan_env *env = z->env;
    const Sherd__V1__RoutineDesc *desc = catalog_routine_by_id(env->catalog, trigger->function_id);
    struct routine *r = NULL;
    *out_done = false;
    if (trigger->when_sql[0] != '\0' || trigger->n_ordinals > 0) {
        return NULL;
    }
    if (trigger->function_id == FUNC_MODDATETIME) {
        return inline_moddatetime(z, trigger, rows, out_done);
    }
    if (desc == NULL || desc->is_security_definer || desc->n_settings > 0) {
        return NULL;
    }
    routine_uses_name(env, desc->name);
    TRY(routine_bind(env, z->a, desc, NULL, &r));
    return env->hooks->inline_trigger(z, r, rows, out_done);
}

/* The statement's own assignments keep their places, for UPDATE OF. */
static void take_assignments(struct analyzer *z, struct dml *d, struct inlined_rows *rows)
{
    struct set_item *sets = ARENA_ARRAY(z->a, struct set_item, d->nsets + d->ncolumns);
    int n = 0;
    for (; n < d->nsets; n++) {
        sets[n] = (struct set_item){d->sets[n].ordinal, rows->assigned[d->sets[n].ordinal]};
        rows->assigned[sets[n].ordinal] = NULL;
    }
    for (int i = 0; i < d->ncolumns; i++) {
        if (rows->assigned[i] != NULL) {
            sets[n++] = (struct set_item){i, rows->assigned[i]};
        }
    }
    d->ntrigger_sets = n - d->nsets;
    d->has_inlined_triggers = true;
    d->sets = sets;
    d->nsets = n;
}

struct status *inline_triggers(struct analyzer *z, struct dml *d)
{
    const struct plan_env *env = z->env;
    const Sherd__V1__TableDesc *t = d->table;
    if (d->tag != PLAN_UPDATE || t->n_triggers == 0 || table_is_partitioned(t) ||
        table_has_view(t) || env->avoids_inlining || env->fires_no_triggers || env->hooks == NULL ||
        env->hooks->inline_trigger == NULL) {
        return NULL;
    }
    struct inlined_rows rows = {d, ARENA_ARRAY(z->a, struct expr *, d->ncolumns + 1)};
    bool is_done = false;
    for (int i = 0; i < d->nsets; i++) {
        rows.assigned[d->sets[i].ordinal] = d->sets[i].value;
    }
    for (size_t i = 0; i < t->n_triggers; i++) {
        const Sherd__V1__TriggerDesc *trigger = t->triggers[i];
        if (trigger_is_before_update_row(trigger) && trigger_is_enabled(env, trigger->enabled)) {
            TRY(inline_one(z, trigger, &rows, &is_done));
            if (!is_done) {
                return NULL;
            }
        }
    }
    if (is_done) {
        take_assignments(z, d, &rows);
    }
    return NULL;
}
