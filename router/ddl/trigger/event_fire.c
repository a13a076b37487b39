/* Fires event triggers around a schema change. See event_trigger.h. */
#include "event_trigger.h"

#include "catalog/routine_call.h"
#include "ddl/access/access.h"

static bool applies(const struct ddl *d, const Sherd__V1__EventTriggerDesc *trigger,
                    const char *event, const char *tag)
{
    bool has_tag = trigger->n_tags == 0;
    for (size_t i = 0; i < trigger->n_tags; i++) {
        has_tag |= strcmp(trigger->tags[i], tag) == 0;
    }
    const char *allowed = env_setting(&d->x->env, "event_triggers");
    return has_tag && (allowed == NULL || strcmp(allowed, "on") == 0) &&
           trigger_is_enabled(&d->x->env, trigger->enabled) &&
           (event == NULL || strcmp(trigger->event, event) == 0);
}

/* event NULL: any. */
static bool has_triggers(const struct ddl *d, const char *event, const char *tag)
{
    const Sherd__V1__DatabaseDesc *db = catalog_database_by_id(d->catalog, d->x->env.database_id);
    for (size_t i = 0; db != NULL && i < db->n_event_triggers; i++) {
        if (applies(d, db->event_triggers[i], event, tag)) {
            return true;
        }
    }
    return false;
}

static struct status *call(struct ddl *d, const Sherd__V1__EventTriggerDesc *trigger,
                           const struct event_trigger_data *data)
{
    SCOPED_ARENA(a);
    const struct plan_env *env = &d->x->env;
    const Sherd__V1__RoutineDesc *desc = catalog_routine_by_id(d->catalog, trigger->function_id);
    struct routine *routine = NULL;
    if (desc == NULL) { /* An earlier trigger has dropped it, with its function. */
        return NULL;
    }
    TRY(routine_bind(env, a, desc, NULL, &routine));
    struct routine_call frame = {
        .routine = routine, .arena = a, .event = data, .result = DATUM_NULL};
    return env->hooks->run_trigger(d->f, env->session, &frame, 0);
}

static struct status *fire(struct ddl *d, struct event_trigger_data data)
{
    const Sherd__V1__DatabaseDesc *db = catalog_database_by_id(d->catalog, d->x->env.database_id);
    data.tag = d->events->tag;
    for (size_t i = 0; db != NULL && i < db->n_event_triggers; i++) {
        if (applies(d, db->event_triggers[i], data.event, data.tag)) {
            TRY(call(d, db->event_triggers[i], &data));
            ddl_refresh_catalog(d);
        }
    }
    return NULL;
}

/* Within a try. What the triggers do cannot be undone for another try. */
static struct status *fire_within(struct ddl *d, struct event_trigger_data data)
{
    d->has_rows |= has_triggers(d, data.event, d->events->tag);
    return fire(d, data);
}

struct status *ddl_events_start(struct ddl *d, const PgQuery__Node *n)
{
    const struct plan_env *env = &d->x->env;
    const Sherd__V1__DatabaseDesc *db = catalog_database_by_id(d->catalog, env->database_id);
    if (db == NULL || db->n_event_triggers == 0 || env->fires_no_triggers || env->hooks == NULL) {
        return NULL;
    }
    const char *tag = event_tag_of(d->a, n);
    if (tag == NULL || !has_triggers(d, NULL, tag)) {
        return NULL;
    }
    d->events = ARENA_NEW(d->a, struct ddl_events);
    d->events->tag = tag;
    d->events->was_last = d->x->is_last;
    /* A trigger's error has to undo the change, so that is no job with commits of its own. Only
     * CONCURRENTLY stays one, if no trigger has taken locks before it. */
    if (!ddl_forbids_block(d->parsed, d->index) || has_triggers(d, "ddl_command_start", tag)) {
        d->x->is_last = false;
    }
    return fire(d, (struct event_trigger_data){.event = "ddl_command_start"});
}

void ddl_events_try(struct ddl *d)
{
    if (d->events != NULL) {
        *d->events = (struct ddl_events){
            .tag = d->events->tag, .was_last = d->events->was_last, .before = d->catalog};
    }
}

struct status *ddl_events_run_element(struct ddl *d, const PgQuery__Node *n)
{
    struct ddl_events *whole = d->events;
    if (whole == NULL) {
        return ddl_run_permitted(d, n);
    }
    struct ddl_events element = {.tag = event_tag_of(d->a, n), .before = d->catalog};
    d->events = &element;
    struct status *st = ddl_run_permitted(d, n);
    if (st == NULL && element.tag != NULL) {
        st = report_commands(d, n, &whole->elements);
    }
    d->events = whole;
    return st;
}

static struct status *note_key(struct ddl *d, ProtobufCBinaryData key)
{
    TRY(ARENA_ROOM(d->a, &d->events->keys));
    d->events->keys.v[d->events->keys.n++] = arena_copy(d->a, slice_make(key.data, key.len));
    return NULL;
}

struct status *ddl_events_note_change(struct ddl *d)
{
    for (size_t i = 0; d->events != NULL && i < d->change.txn.n_puts; i++) {
        TRY(note_key(d, d->change.txn.puts[i]->key));
    }
    for (size_t i = 0; d->events != NULL && i < d->change.txn.n_deletes; i++) {
        TRY(note_key(d, d->change.txn.deletes[i]));
    }
    return NULL;
}

struct status *ddl_events_note_dropped(struct ddl *d, const struct plan_env *env,
                                       const struct closure *c)
{
    for (int i = 0; d->events != NULL && i < c->n; i++) {
        TRY(report_dropped(env, d->a, &c->v[i], &d->events->dropped));
    }
    return NULL;
}

struct status *ddl_events_rewrite(struct ddl *d, uint32_t table_id, enum rewrite_reason reason)
{
    if (d->events == NULL) {
        return NULL;
    }
    const Sherd__V1__TableDesc *before = catalog_table_by_id(d->catalog, table_id);
    TRY(fire_within(d, (struct event_trigger_data){.event = "table_rewrite",
                                                   .rewritten_table = table_id,
                                                   .rewrite_reason = (int)reason}));
    const Sherd__V1__TableDesc *after = catalog_table_by_id(d->catalog, table_id);
    if (after != NULL && slice_eq(pb_pack_in(before, d->a), pb_pack_in(after, d->a))) {
        return NULL;
    }
    return status_sql(INVALID, "55006", "table \"%s\" was changed while it was being rewritten",
                      before->name);
}

struct status *ddl_events_end(struct ddl *d, const PgQuery__Node *n)
{
    if (d->events == NULL) {
        return NULL;
    }
    struct reported_objects commands = {0};
    ddl_refresh_catalog(d);
    TRY(report_commands(d, n, &commands));
    for (int i = 0; i < d->events->elements.n; i++) {
        TRY(ARENA_ROOM(d->a, &commands));
        commands.v[commands.n++] = d->events->elements.v[i];
    }
    if (d->events->dropped.n > 0) {
        TRY(fire_within(
            d, (struct event_trigger_data){.event = "sql_drop", .dropped = &d->events->dropped}));
    }
    return fire_within(
        d, (struct event_trigger_data){.event = "ddl_command_end", .commands = &commands});
}
