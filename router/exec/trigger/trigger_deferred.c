/*
 * The events of deferred constraint triggers. The transaction keeps them in order, with their rows,
 * until SET CONSTRAINTS makes them immediate or it commits.
 *
 * An event that has fired stays in the list and is marked. After a rollback to a savepoint, later
 * events are gone, and earlier ones that have fired since then are pending again.
 */
#include "exec/write/altered_table.h"
#include "exec/write/write_buffer.h"
#include "triggers.h"

#include "base/buggify.h"
#include "base/scoped.h"

struct deferred_event {
    uint32_t table_id, trigger_oid, constraint_oid;
    uint32_t event, new_version;
    struct row_ids old_ids;
    Sherd__V1__Deferral deferral;
    uint64_t fired_in; /* the value of deferred.judgements; 0 while it is pending */
    const struct datum *old_row, *new_row;
    const struct row_origin *origin;
};

static struct status *keep_row(struct arena *a, const Sherd__V1__TableDesc *t,
                               const struct datum *row, const struct datum **out)
{
    if (row == NULL) {
        return NULL;
    }
    size_t bytes = sizeof(*row) * t->n_columns;
    for (size_t i = 0; i < t->n_columns; i++) {
        bytes += row[i].is_null ? 0 : row[i].len;
    }
    TRY(arena_reserve(a, bytes));
    struct datum *kept = ARENA_ARRAY(a, struct datum, t->n_columns + 1);
    for (size_t i = 0; i < t->n_columns; i++) {
        kept[i] = datum_copy(a, t->columns[i]->type, &row[i]);
    }
    *out = kept;
    return NULL;
}

static struct status *add_event(struct deferred *q, struct firing *firing,
                                const struct trigger_event *e)
{
    struct arena *a = deferred_arena(q);
    const struct trigger_data *d = &firing->data;
    if (firing->origin == NULL) {
        firing->origin = row_origin_of(a, d->table);
    }
    struct deferred_event kept = {.table_id = d->table->id,
                                  .trigger_oid = d->trigger->oid,
                                  .constraint_oid = d->trigger->constraint_oid,
                                  .event = e->event,
                                  .old_ids = e->old_ids,
                                  .new_version = e->new_version,
                                  .deferral = d->trigger->deferral,
                                  .origin = firing->origin};
    TRY(keep_row(a, d->table, e->old_row, &kept.old_row));
    TRY(keep_row(a, d->table, e->new_row, &kept.new_row));
    TRY(ARENA_ROOM(a, &q->events));
    q->events.v[q->events.n++] = kept;
    return NULL;
}

struct status *deferred_add_event(struct deferred *q, struct firing *firing,
                                  const struct trigger_event *e)
{
    struct status *st = add_event(q, firing, e);
    return st != NULL ? status_hint(st, "Commit more often, or use SET CONSTRAINTS ALL IMMEDIATE.")
                      : NULL;
}

void deferred_events_return(struct deferred *q, struct deferred_mark m)
{
    if (m.events < q->events.n && !bug_on(BUG_TRIGGER_KEEP_UNDONE)) {
        q->events.n = m.events;
    }
    for (int i = 0; q->judgements > m.judgements && i < q->events.n; i++) {
        if (q->events.v[i].fired_in > m.judgements) {
            q->events.v[i].fired_in = 0;
        }
    }
}

bool deferred_has_events(const struct deferred *q, uint32_t table_id)
{
    for (int i = 0; i < q->events.n; i++) {
        if (q->events.v[i].fired_in == 0 && q->events.v[i].table_id == table_id) {
            return true;
        }
    }
    return false;
}

/* *out is NULL if the trigger has been dropped. */
static struct status *firing_for(struct run *r, const struct deferred_event *e,
                                 struct firing **io_all, struct firing **out)
{
    for (*out = *io_all; *out != NULL; *out = (*out)->next) {
        if ((*out)->data.trigger->oid == e->trigger_oid) {
            return NULL;
        }
    }
    const Sherd__V1__TableDesc *t = catalog_table_by_id(r->x->env.catalog, e->table_id);
    const Sherd__V1__TriggerDesc *desc = t != NULL ? trigger_with_oid(t, e->trigger_oid) : NULL;
    if (desc != NULL) {
        TRY(firing_create(r, r->arena, t, desc, out));
        (*out)->next = *io_all;
        *io_all = *out;
    }
    return NULL;
}

/* Fires the due ones among the first `end` events. A trigger may add events, and may fire pending
 * ones itself by SET CONSTRAINTS. */
static struct status *fire_due(struct run *r, enum deferred_when when, int first, int end)
{
    SCOPED_ARENA(a);
    struct deferred *q = r->x->deferred;
    struct firing *all = NULL;
    for (int i = first; i < end; i++) {
        struct deferred_event kept = q->events.v[i];
        if (kept.fired_in != 0 || (when != JUDGE_COMMIT &&
                                   deferred_is_postponed(q, kept.constraint_oid, kept.deferral))) {
            continue;
        }
        const struct datum *ignored = NULL;
        struct firing *firing = NULL;
        q->events.v[i].fired_in = ++q->judgements;
        TRY(firing_for(r, &kept, &all, &firing));
        if (firing != NULL) {
            const struct trigger_event e = {.event = kept.event,
                                            .old_row = kept.old_row,
                                            .new_row = kept.new_row,
                                            .old_ids = kept.old_ids,
                                            .new_version = kept.new_version,
                                            .origin = kept.origin};
            TRY(firing_call(r, a, firing, &e, &ignored));
        }
        arena_reset(a);
    }
    return NULL;
}

struct status *deferred_fire(struct fiber *f, struct exec *x, enum deferred_when when, int *io_next)
{
    struct plan constant = {.q = ARENA_NEW(x->arena, struct query), .catalog = x->env.catalog};
    struct write_buffer buffer;
    struct run *r = NULL;
    int first = *io_next;
    *io_next = x->deferred->events.n;
    TRY(run_create(f, &constant, x, &r));
    write_buffer_open(&buffer, r, NULL);
    return write_buffer_close(&buffer, fire_due(r, when, first, *io_next), false);
}
