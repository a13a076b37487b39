/* See triggers.h. */
#include "triggers.h"

uint32_t trigger_event_of(enum plan_tag tag)
{
    switch (tag) {
    case PLAN_INSERT:
        return TRIGGER_INSERT;
    case PLAN_UPDATE:
        return TRIGGER_UPDATE;
    case PLAN_DELETE:
        return TRIGGER_DELETE;
    default:
        return 0;
    }
}

Sherd__V1__TriggerDesc *trigger_named(const Sherd__V1__TableDesc *t, const char *name)
{
    for (size_t i = 0; i < t->n_triggers; i++) {
        if (strcmp(t->triggers[i]->name, name) == 0) {
            return t->triggers[i];
        }
    }
    return NULL;
}

Sherd__V1__TriggerDesc *trigger_with_oid(const Sherd__V1__TableDesc *t, uint32_t oid)
{
    for (size_t i = 0; i < t->n_triggers; i++) {
        if (t->triggers[i]->oid == oid) {
            return t->triggers[i];
        }
    }
    return NULL;
}

Sherd__V1__TriggerDesc *trigger_copy_of(const Sherd__V1__TableDesc *t, uint32_t parent_oid)
{
    for (size_t i = 0; i < t->n_triggers; i++) {
        if (t->triggers[i]->parent_oid == parent_oid) {
            return t->triggers[i];
        }
    }
    return NULL;
}

const Sherd__V1__EventTriggerDesc *event_trigger_with_oid(const struct plan_env *env, uint32_t oid)
{
    const Sherd__V1__DatabaseDesc *db = catalog_database_by_id(env->catalog, env->database_id);
    for (size_t i = 0; db != NULL && i < db->n_event_triggers; i++) {
        if (db->event_triggers[i]->oid == oid) {
            return db->event_triggers[i];
        }
    }
    return NULL;
}

bool trigger_is_enabled(const struct plan_env *env, Sherd__V1__TriggerEnabled state)
{
    return state == SHERD__V1__TRIGGER_ENABLED__TRIGGER_ENABLED_ALWAYS ||
           state == (env->is_replica ? SHERD__V1__TRIGGER_ENABLED__TRIGGER_ENABLED_REPLICA
                                     : SHERD__V1__TRIGGER_ENABLED__TRIGGER_ENABLED_ORIGIN);
}

bool table_has_triggers_for(const Sherd__V1__TableDesc *t, uint32_t event)
{
    for (size_t i = 0; i < t->n_triggers; i++) {
        if ((t->triggers[i]->flags & event) != 0) {
            return true;
        }
    }
    return false;
}

bool view_has_instead_trigger(const Sherd__V1__TableDesc *view, enum plan_tag tag)
{
    for (size_t i = 0; i < view->n_triggers; i++) {
        uint32_t flags = view->triggers[i]->flags;
        if ((flags & TRIGGER_INSTEAD) != 0 && (flags & trigger_event_of(tag)) != 0) {
            return true;
        }
    }
    return false;
}

bool table_has_ordered_triggers(const struct catalog *c, const Sherd__V1__TableDesc *t)
{
    for (size_t i = 0; i < t->n_triggers; i++) {
        if ((t->triggers[i]->flags & TRIGGER_KIND) != TRIGGER_ROW ||
            trigger_has_transition_tables(t->triggers[i])) {
            return true;
        }
    }
    for (size_t i = 0; i < t->n_partitions; i++) {
        if (table_has_ordered_triggers(c, catalog_table_by_id(c, t->partitions[i]))) {
            return true;
        }
    }
    return false;
}
