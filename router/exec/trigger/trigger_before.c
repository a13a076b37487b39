/*
 * BEFORE ROW and INSTEAD OF triggers. A statement that has them takes its rows one at a time.
 *
 * The triggers are those of the table that stores the row, and see it in that table's layout. What
 * they return goes back into the row of the table that the statement names.
 */
#include "triggers.h"

#include "catalog/names.h"
#include "catalog/objects.h"

static bool has_triggers(const struct table_write *t, uint32_t event)
{
    return t->triggers != NULL && (t->triggers->before_row & event) != 0;
}

/* The new row in the layout of `leaf`. Its generated columns are not computed yet, and are NULL. */
static struct datum *new_row_in(struct pipeline *p, const struct row_change *c,
                                const struct table_write *leaf)
{
    struct arena *a = p->batch.arena;
    struct datum *row = row_for_leaf(&p->pw->t, a, row_of(a, c->new_rows, 0), leaf);
    for (int i = 0; i < leaf->ngenerated; i++) {
        row[leaf->generated[i].ordinal] = DATUM_NULL;
    }
    return row;
}

/* Notes if a trigger has changed the columns of a foreign key, which an action may just have set. */
static void note_key_changes(struct trigger_state *state, const struct table_write *t,
                             const struct datum *was, const struct datum *is)
{
    for (int i = 0; i < t->nparents && state->action_role != 0; i++) {
        const Sherd__V1__ConstraintDesc *key = t->parents[i].desc;
        for (size_t k = 0; k < key->n_ordinals; k++) {
            uint32_t c = key->ordinals[k];
            state->has_kept_child |=
                !datum_is_not_distinct(t->table->columns[c]->type, &was[c], &is[c]);
        }
    }
}

/* Makes the row that a trigger of `leaf` has returned the new row of the change. */
static void take_result(struct pipeline *p, struct row_change *c, const struct table_write *leaf,
                        const struct datum *result)
{
    const struct table_write *named = &p->pw->t;
    const Sherd__V1__TableDesc *t = leaf->table;
    const int *from_root =
        named->tree != NULL ? named->tree->leaves[leaf - named->leaves]->from_root : NULL;
    struct datum *row = row_of(p->batch.arena, c->new_rows, 0);
    for (int i = 0; i < leaf->ncolumns; i++) {
        if (column_is_visible(t, t->columns[i])) {
            row[from_root != NULL ? from_root[i] : i] = result[i];
        }
    }
    c->new_rows = batch_of_row(p->batch.arena, named->table, row);
}

/* Routes the new row again. *out tells whether it still belongs to `leaf`. */
static struct status *stays_in(struct pipeline *p, struct row_change *c,
                               const struct table_write *leaf, bool *out)
{
    const struct table_write *named = &p->pw->t;
    struct datum holds = datum_bool(true);
    if (named->bound != NULL) {
        TRY(expr_eval(&p->batch.eval, named->bound, c->new_rows, NULL, 1, &holds));
    }
    *out = !holds.is_null && holds.i != 0;
    if (!*out || named->tree == NULL) {
        return NULL;
    }
    struct status *st = rows_route(&p->batch, named, p->batch.arena, c->new_rows, &c->routed);
    if (st != NULL && strcmp(st->sqlstate, "23514") != 0) {
        return st;
    }
    *out = !status_consume(st) && c->routed.leaves[0].t == leaf;
    return NULL;
}

/* A trigger that is copied from a partitioned table may not move an inserted row. */
static struct status *check_not_moved(struct pipeline *p, struct row_change *c,
                                      const struct table_write *leaf, const struct firing *firing)
{
    bool stays = false;
    TRY(stays_in(p, c, leaf, &stays));
    if (stays) {
        return NULL;
    }
    struct status *st = status_new(
        UNSUPPORTED,
        "moving row to another partition during a BEFORE FOR EACH ROW trigger is not supported");
    return status_detail(
        st, "Before executing trigger \"%s\", the row was to be in partition \"%s.%s\".",
        firing->data.trigger->name, firing->data.schema, leaf->table->name);
}

/* Calls the triggers of `leaf` for the event. Each gets the row that the one before has returned. */
static struct status *call_triggers(struct pipeline *p, struct row_change *c,
                                    const struct table_write *leaf, struct trigger_event e)
{
    struct run *r = p->w.r;
    struct arena *a = p->batch.arena;
    struct trigger_state *state = triggers_of(r);
    const struct table_triggers *all = leaf->triggers;
    e.role = state->action_role;
    for (const struct planned_trigger *t = all->v; t < all->v + all->n; t++) {
        const struct datum *result = NULL;
        struct firing *firing = NULL;
        bool applies = false;
        if ((t->desc->flags & TRIGGER_ROW) != 0 && (t->desc->flags & TRIGGER_KIND) != TRIGGER_ROW) {
            TRY(trigger_applies(r, a, all, t, &e, &applies));
        }
        if (!applies) {
            continue;
        }
        TRY(triggers_firing(r, all, t, e.event, NULL, &firing, NULL));
        TRY(firing_old_ids(r, firing, e.old_row, &e.old_ids));
        TRY(firing_call(r, a, firing, &e, &result));
        if (result == NULL) {
            c->is_skipped = true;
            state->has_kept_child |= state->action_role != 0;
            return NULL;
        }
        if (e.event == TRIGGER_DELETE || result == e.new_row) {
            continue;
        }
        note_key_changes(state, leaf, e.new_row, result);
        take_result(p, c, leaf, result);
        e.new_row = result;
        if (e.event == TRIGGER_INSERT && t->desc->parent_oid != 0) {
            TRY(check_not_moved(p, c, leaf, firing));
        }
    }
    return NULL;
}

static struct status *old_row_of(struct pipeline *p, const struct row_change *c,
                                 struct stored_row *out)
{
    struct arena *a = p->batch.arena;
    return row_stored(&p->batch, &p->pw->t, a, row_of(a, c->old_rows, 0), out);
}

struct status *triggers_before_change(struct pipeline *p, struct row_change *c)
{
    struct trigger_event e = {.event = trigger_event_of(c->event)};
    struct stored_row from = {.t = &p->pw->t};
    if (c->event != PLAN_INSERT) {
        TRY(old_row_of(p, c, &from));
    } else if (!table_has_view(from.t->table)) {
        return NULL;
    }
    if (!has_triggers(from.t, e.event)) {
        return NULL;
    }
    e.old_row = from.values;
    e.new_row = c->event != PLAN_DELETE ? new_row_in(p, c, from.t) : NULL;
    return call_triggers(p, c, from.t, e);
}

struct status *triggers_before_insert(struct pipeline *p, struct row_change *c)
{
    const struct table_write *named = &p->pw->t;
    const struct table_write *leaf = named->tree != NULL ? c->routed.leaves[0].t : named;
    if (c->event == PLAN_UPDATE) {
        struct stored_row from = {.t = leaf};
        if (named->tree != NULL) {
            TRY(old_row_of(p, c, &from));
        }
        if (from.t == leaf) {
            return NULL;
        }
        if (has_triggers(from.t, TRIGGER_DELETE)) {
            struct trigger_event delete = {.event = TRIGGER_DELETE, .old_row = from.values};
            TRY(call_triggers(p, c, from.t, delete));
        }
    }
    if (c->is_skipped || !has_triggers(leaf, TRIGGER_INSERT)) {
        return NULL;
    }
    struct trigger_event insert = {.event = TRIGGER_INSERT, .new_row = new_row_in(p, c, leaf)};
    TRY(call_triggers(p, c, leaf, insert));
    if (c->is_skipped) {
        c->is_only_deleted = c->event == PLAN_UPDATE;
        return NULL;
    }
    bool stays = true;
    if (named->tree != NULL) {
        TRY(stays_in(p, c, leaf, &stays));
    }
    if (stays) {
        return NULL;
    }
    struct datum *row = new_row_in(p, c, leaf);
    return partition_violation(&p->batch, leaf, batch_of_row(p->batch.arena, leaf->table, row), 0);
}
