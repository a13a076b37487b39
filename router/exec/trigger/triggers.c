/* Statement triggers, and the queued events of AFTER triggers. See triggers.h. */
#include "triggers.h"

#include "exec/write/foreign.h"
#include "row_xmin.h"
#include "transition.h"

#include "base/check.h"
#include "base/scoped.h"
#include "bulk/key_form.h"

/* In PostgreSQL foreign keys are triggers with such names, and take their turn by name. */
#define FOREIGN_KEY_TRIGGERS "RI_ConstraintTrigger_"

/* What many queued events have in common. */
struct event_source {
    struct firing *firing;
    uint32_t event;
    struct table_change *change; /* of a statement trigger, or one with transition tables */
};

/* ---- the state ---- */

static void free_buf(void *b)
{
    buf_deinit(b);
}

static struct buf *buf_in(struct arena *a)
{
    struct buf *b = ARENA_NEW(a, struct buf);
    arena_on_free(a, free_buf, b);
    return b;
}

struct trigger_state *triggers_of(struct run *r)
{
    struct arena *a = NULL;
    struct trigger_state **slot = foreign_trigger_slot(r->x, &a);
    if (*slot == NULL) {
        struct trigger_state *state = *slot = ARENA_NEW(a, struct trigger_state);
        state->arena = a;
        state->firings_end = &state->firings;
        state->event = buf_in(a);
        state->row = buf_in(a);
        key_set_init(&state->source_numbers, a);
    }
    return *slot;
}

static struct firing *firing_with_oid(const struct trigger_state *state, uint32_t oid)
{
    struct firing *firing = state->firings;
    while (firing != NULL && firing->data.trigger->oid != oid) {
        firing = firing->next;
    }
    return firing;
}

struct status *triggers_firing(struct run *r, const struct table_triggers *all,
                               const struct planned_trigger *trigger, uint32_t event,
                               struct table_change *change, struct firing **out,
                               uint32_t *out_source)
{
    struct trigger_state *state = triggers_of(r);
    const uintptr_t key[] = {(uintptr_t)trigger->desc->oid << 8 | event, (uintptr_t)change};
    int *number = NULL;
    key_set_add(&state->source_numbers, slice_make(key, sizeof(key)), &number);
    if (*number == 0) {
        struct firing *firing = firing_with_oid(state, trigger->desc->oid);
        if (firing == NULL) {
            struct run whole = *r; /* An action is measured if its statement is. */
            whole.stats = foreign_statement_stats(r);
            TRY(firing_create(&whole, state->arena, all->table, trigger->desc, &firing));
            *state->firings_end = firing;
            state->firings_end = &firing->next;
        }
        TRY(ARENA_ROOM(state->arena, &state->sources));
        state->sources.v[state->sources.n++] = (struct event_source){firing, event, change};
        *number = state->sources.n;
    }
    *out = state->sources.v[*number - 1].firing;
    (*out)->is_set = all->is_set;
    if (out_source != NULL) {
        *out_source = (uint32_t)(*number - 1);
    }
    return NULL;
}

/* ---- queued events ----
 *
 *   source (4 bytes) | table_change.ends (8 bytes)                  of a statement trigger
 *   source (4 bytes) | old_ids and new_version (12 bytes) | length (4 bytes) | old row | new row   of a row trigger
 */

static struct status *queue_event(struct pipeline *p, const struct table_triggers *all,
                                  const struct planned_trigger *trigger,
                                  const struct trigger_event *e, struct table_change *change)
{
    struct run *r = p->w.r;
    struct trigger_state *state = triggers_of(r);
    struct firing *firing = NULL;
    uint32_t source = 0;
    bool applies = false;
    TRY(trigger_applies(r, p->batch.arena, all, trigger, e, &applies));
    if (!applies) {
        return NULL;
    }
    TRY(triggers_firing(r, all, trigger, e->event, change, &firing, &source));
    buf_clear(state->event);
    buf_put_u32(state->event, source);
    if ((trigger->desc->flags & TRIGGER_ROW) == 0) {
        ASSERT(change != NULL);
        buf_put_u64(state->event, change->ends);
        return foreign_queue_trigger(r, buf_slice(state->event));
    }
    if (firing->form == NULL) {
        firing->form = key_form_create(state->arena, all->table, all->table->n_columns, NULL);
    }
    struct row_ids old_ids = {};
    TRY(firing_old_ids(r, firing, e->old_row, &old_ids));
    buf_put_u32(state->event, old_ids.xmin);
    buf_put_u32(state->event, old_ids.version);
    buf_put_u32(state->event, e->new_row != NULL ? p->w.version : 0);
    struct slice old_row = {0};
    if (e->old_row != NULL) {
        old_row = key_form_pack(firing->form, e->old_row, state->row);
    }
    buf_put_u32(state->event, (uint32_t)old_row.len);
    buf_put_slice(state->event, old_row);
    if (e->new_row != NULL) {
        buf_put_slice(state->event, key_form_pack(firing->form, e->new_row, state->row));
    }
    return foreign_queue_trigger(r, buf_slice(state->event));
}

static struct status *read_rows(const struct firing *firing, struct arena *a, struct slice bytes,
                                struct trigger_event *e)
{
    struct slice old_row = slice_make(bytes.data + 4, get_u32(bytes.data));
    struct slice new_row = slice_make(old_row.data + old_row.len, bytes.len - 4 - old_row.len);
    struct datum *row = NULL;
    if (e->event != TRIGGER_INSERT) {
        TRY(key_form_unpack(firing->form, a, old_row, &row));
        e->old_row = row;
    }
    if (e->event != TRIGGER_DELETE) {
        TRY(key_form_unpack(firing->form, a, new_row, &row));
        e->new_row = row;
    }
    return NULL;
}

struct status *triggers_fire(struct run *r, struct arena *a, struct slice event)
{
    struct event_source source = triggers_of(r)->sources.v[get_u32(event.data)];
    const Sherd__V1__TriggerDesc *desc = source.firing->data.trigger;
    struct slice rest = slice_make(event.data + 4, event.len - 4);
    struct trigger_event e = {.event = source.event};
    if ((desc->flags & TRIGGER_ROW) != 0) {
        e.old_ids = (struct row_ids){get_u32(rest.data), get_u32(rest.data + 4)};
        e.new_version = get_u32(rest.data + 8);
        TRY(read_rows(source.firing, a, slice_make(rest.data + 12, rest.len - 12), &e));
    } else if (get_u64(rest.data) != source.change->ends) {
        return NULL;
    }
    if (deferred_is_postponed(r->x->deferred, desc->constraint_oid, desc->deferral)) {
        return deferred_add_event(r->x->deferred, source.firing, &e);
    }
    struct transition_tables tables = {.table = source.firing->data.table, .trigger = desc};
    if (trigger_has_transition_tables(desc)) {
        memcpy(tables.rows, source.change->rows, sizeof(tables.rows));
        source.change->is_closed = true;
        e.transitions = &tables;
    }
    const struct datum *ignored = NULL;
    return firing_call(r, a, source.firing, &e, &ignored);
}

/* ---- statements ---- */

/* The order in which the BEFORE STATEMENT triggers of an upsert or a MERGE fire. */
static const uint32_t statement_events[] = {TRIGGER_INSERT, TRIGGER_UPDATE, TRIGGER_DELETE};
enum { STATEMENT_EVENTS = sizeof(statement_events) / sizeof(statement_events[0]) };

static struct table_change *change_of(const struct pipeline *p, uint32_t event)
{
    for (int i = 0; i < STATEMENT_EVENTS; i++) {
        if (statement_events[i] == event) {
            return p->changes[i];
        }
    }
    return NULL;
}

static struct status *call_before_statement(struct pipeline *p, uint32_t event)
{
    SCOPED_ARENA(a);
    struct run *r = p->w.r;
    const struct table_triggers *all = p->pw->triggers->named;
    const struct trigger_event e = {.event = event, .role = triggers_of(r)->action_role};
    for (const struct planned_trigger *t = all->v; t < all->v + all->n; t++) {
        const struct datum *ignored = NULL;
        struct firing *firing = NULL;
        bool applies = false;
        if ((t->desc->flags & TRIGGER_KIND) == TRIGGER_BEFORE) {
            TRY(trigger_applies(r, a, all, t, &e, &applies));
        }
        if (applies) {
            TRY(triggers_firing(r, all, t, event, NULL, &firing, NULL));
            TRY(firing_call(r, a, firing, &e, &ignored));
        }
    }
    return NULL;
}

/* Joins the open change of the table by this event, or begins one. */
static struct status *begin_change(struct pipeline *p, uint32_t event, struct table_change **out)
{
    const struct write_triggers *all = p->pw->triggers;
    const Sherd__V1__TableDesc *table = all->named->table;
    struct trigger_state *state = triggers_of(p->w.r);
    struct table_change *change = state->changes;
    while (change != NULL &&
           (change->table_id != table->id || change->event != event || change->is_closed)) {
        change = change->next;
    }
    bool is_new = change == NULL;
    if (is_new) {
        change = ARENA_NEW(state->arena, struct table_change);
        *change =
            (struct table_change){.next = state->changes, .table_id = table->id, .event = event};
        state->changes = change;
    }
    const uint32_t keeps[] = {all->keeps_old, all->keeps_new};
    for (int i = 0; i < 2; i++) {
        if ((keeps[i] & event) != 0 && change->rows[i] == NULL) {
            change->rows[i] = transition_rows_create(state->arena, table);
        }
    }
    *out = change;
    return is_new && all->has_before_statement ? call_before_statement(p, event) : NULL;
}

struct status *triggers_begin(struct pipeline *p)
{
    const struct write_triggers *all = p->pw->triggers;
    triggers_of(p->w.r); /* With a queue, no request carries the commit. */
    for (int i = 0; all->named != NULL && i < STATEMENT_EVENTS; i++) {
        if ((all->events & statement_events[i]) != 0) {
            TRY(begin_change(p, statement_events[i], &p->changes[i]));
        }
    }
    return NULL;
}

struct status *triggers_end(struct pipeline *p)
{
    const struct table_triggers *all = p->pw->triggers->named;
    for (int i = STATEMENT_EVENTS - 1; i >= 0; i--) {
        struct table_change *change = p->changes[i];
        if (change == NULL) {
            continue;
        }
        const struct trigger_event e = {.event = change->event};
        change->ends++;
        for (const struct planned_trigger *t = all->v; t < all->v + all->n; t++) {
            if ((t->desc->flags & TRIGGER_KIND) == 0) {
                TRY(queue_event(p, all, t, &e, change));
            }
        }
    }
    return NULL;
}

/* ---- rows ---- */

/* Queues the AFTER ROW triggers whose names come before those of foreign keys, or the others. */
static struct status *queue_row(struct pipeline *p, const struct table_triggers *all,
                                const struct trigger_event *e, bool are_first)
{
    if (all == NULL || (all->after_row & e->event) == 0) {
        return NULL;
    }
    for (const struct planned_trigger *t = all->v; t < all->v + all->n; t++) {
        if ((t->desc->flags & TRIGGER_KIND) == TRIGGER_ROW &&
            (strcmp(t->desc->name, FOREIGN_KEY_TRIGGERS) < 0) == are_first) {
            bool has_tables = trigger_has_transition_tables(t->desc);
            TRY(queue_event(p, all, t, e, has_tables ? change_of(p, e->event) : NULL));
        }
    }
    return NULL;
}

/* A row that changes partitions is a delete and an insert to its row triggers. */
static struct status *queue_rows(struct pipeline *p, struct stored_row from, struct stored_row to,
                                 bool are_first)
{
    if (from.t == to.t) {
        ASSERT(to.t != NULL);
        const struct trigger_event update = {
            .event = TRIGGER_UPDATE, .old_row = from.values, .new_row = to.values};
        return queue_row(p, to.t->triggers, &update, are_first);
    }
    const struct trigger_event delete = {.event = TRIGGER_DELETE, .old_row = from.values};
    const struct trigger_event insert = {.event = TRIGGER_INSERT, .new_row = to.values};
    if (from.t != NULL) {
        TRY(queue_row(p, from.t->triggers, &delete, are_first));
    }
    return to.t != NULL ? queue_row(p, to.t->triggers, &insert, are_first) : NULL;
}

struct status *triggers_after_row(struct pipeline *p, const struct row_change *c, int i,
                                  struct stored_row from, struct stored_row to)
{
    const struct table_change *change = change_of(p, trigger_event_of(c->event));
    if (change != NULL && change->rows[0] != NULL) {
        TRY(transition_rows_add(p->w.r->f, change->rows[0], c->old_rows, i));
    }
    if (change != NULL && change->rows[1] != NULL && to.t != NULL) {
        TRY(transition_rows_add(p->w.r->f, change->rows[1], c->new_rows, i));
    }
    foreign_note_cause(&p->w, from);
    TRY(queue_rows(p, from, to, true));
    TRY(foreign_row_changed(&p->w, from, to));
    return queue_rows(p, from, to, false);
}
