/* Adds, drops, renames, enables and disables triggers, and keeps partitions in step. */
#include "trigger.h"

#include "base/check.h"
#include "base/turn.h"
#include "catalog/extensions/extension_ties.h"
#include "catalog/names.h"
#include "ddl/access/access.h"
#include "ddl/drop_objects.h"
#include "ddl/partition/partition.h"
#include "ddl/table/alter.h"
#include "ddl/table/temporary.h"
#include "ddl/type/type.h"

#include <stdlib.h>

#define AT(x) PG_QUERY__ALTER_TABLE_TYPE__AT_##x
#define STATE(x) SHERD__V1__TRIGGER_ENABLED__TRIGGER_ENABLED_##x

static struct status *no_trigger(const Sherd__V1__TableDesc *t, const char *name)
{
    return status_sql(NOT_FOUND, "42704", "trigger \"%s\" for table \"%s\" does not exist", name,
                      t->name);
}

static struct status *name_is_taken(const Sherd__V1__TableDesc *t, const char *name,
                                    const char *how)
{
    return status_sql(ALREADY_EXISTS, "42710", "trigger \"%s\" for relation \"%s\" %s", name,
                      t->name, how);
}

static int by_name(const void *x, const void *y)
{
    return strcmp((*(Sherd__V1__TriggerDesc *const *)x)->name,
                  (*(Sherd__V1__TriggerDesc *const *)y)->name);
}

static struct status *commit_triggers(struct ddl *d, Sherd__V1__TableDesc *t)
{
    qsort((void *)t->triggers, t->n_triggers, sizeof(Sherd__V1__TriggerDesc *), by_name);
    return commit_table(d, t);
}

/* The tables with copies of the trigger get their locks together with t, in one request. */
static struct status *touch_copies(struct ddl *d, const Sherd__V1__TableDesc *t,
                                   const Sherd__V1__TriggerDesc *trigger)
{
    for (size_t i = 0; i < t->n_partitions && (trigger->flags & TRIGGER_ROW) != 0; i++) {
        TRY(partitions_touch(d, table_now(d, t->partitions[i])));
    }
    return NULL;
}

/* The table may not be locked yet. */
static struct status *copy_by_id(struct ddl *d, uint32_t id, Sherd__V1__TableDesc **out)
{
    const Sherd__V1__TableDesc *t = catalog_table_by_id(d->catalog, id);
    TRY(turn_share(d->f));
    return t != NULL ? copy_table(d, t, out)
                     : status_new(CONFLICT, "the schema was changed by another session");
}

/* ---- adding ---- */

const Sherd__V1__TriggerDesc *constraint_trigger_named(const Sherd__V1__TableDesc *t,
                                                       const char *name)
{
    const Sherd__V1__TriggerDesc *trigger = trigger_named(t, name);
    return trigger != NULL && trigger->constraint_oid != 0 ? trigger : NULL;
}

static bool has_constraint(const Sherd__V1__TableDesc *t, const char *name)
{
    for (size_t i = 0; i < t->n_indexes; i++) {
        if (t->indexes[i]->constraint && strcmp(t->indexes[i]->name, name) == 0) {
            return true;
        }
    }
    return find_constraint(t, name) != NULL;
}

static struct status *may_replace(const Sherd__V1__TableDesc *t, const Sherd__V1__TriggerDesc *old,
                                  const Sherd__V1__TriggerDesc *wanted, bool replaces)
{
    if (!replaces) {
        return name_is_taken(t, old->name, "already exists");
    }
    if (old->parent_oid != 0 && wanted->parent_oid == 0) {
        return name_is_taken(t, old->name, "is an internal or a child trigger");
    }
    return old->constraint_oid != 0 ? name_is_taken(t, old->name, "is a constraint trigger") : NULL;
}

static struct status *copy_to_partition(struct ddl *d, const Sherd__V1__TableDesc *parent,
                                        const Sherd__V1__TriggerDesc *above, uint32_t table_id,
                                        bool replaces)
{
    Sherd__V1__TriggerDesc copy = *above;
    copy.parent_oid = above->oid;
    copy.ordinals = partition_ordinals(d->a, parent, table_now(d, table_id), above->n_ordinals,
                                       above->ordinals);
    return trigger_add(d, table_id, &copy, replaces);
}

/* Drops the copies that the partitions of t have of one of its triggers. */
static struct status *drop_copies(struct ddl *d, const Sherd__V1__TableDesc *t, uint32_t oid)
{
    for (size_t i = 0; i < t->n_partitions; i++) {
        Sherd__V1__TableDesc *partition = NULL;
        TRY(copy_by_id(d, t->partitions[i], &partition));
        const Sherd__V1__TriggerDesc *copy = trigger_copy_of(partition, oid);
        if (copy != NULL) {
            TRY(trigger_remove(d, partition, copy->oid));
            TRY(drop_copies(d, partition, copy->oid));
        }
    }
    return NULL;
}

struct status *trigger_add(struct ddl *d, uint32_t table_id, const Sherd__V1__TriggerDesc *wanted,
                           bool replaces)
{
    Sherd__V1__TableDesc *t = NULL;
    TRY(copy_by_id(d, table_id, &t));
    ASSERT(t != NULL);
    Sherd__V1__TriggerDesc *trigger = trigger_named(t, wanted->name);
    uint32_t oid = 0;
    if (trigger != NULL) {
        TRY(may_replace(t, trigger, wanted, replaces));
        oid = trigger->oid;
        comments_forget(d, CLASS_EXTENSION_TIES, oid, 0); /* as in PostgreSQL */
    } else {
        size_t size = sizeof(Sherd__V1__TriggerDesc *);
        TRY(allocate_in_schema(d, t->schema_id, TEMPORARY_PART, &oid));
        t->triggers = (Sherd__V1__TriggerDesc **)arena_grow(
            d->a, (void *)t->triggers, size * t->n_triggers, size * (t->n_triggers + 1));
        trigger = t->triggers[t->n_triggers++] = ARENA_NEW(d->a, Sherd__V1__TriggerDesc);
    }
    if (wanted->constraint_oid != 0 && has_constraint(t, wanted->name)) {
        return constraint_exists(t, wanted->name);
    }
    *trigger = *wanted;
    trigger->oid = oid;
    if (wanted->constraint_oid != 0) {
        TRY(allocate_in_schema(d, t->schema_id, TEMPORARY_PART, &trigger->constraint_oid));
    }
    TRY(touch_copies(d, t, trigger));
    TRY(commit_triggers(d, t));

    if ((trigger->flags & TRIGGER_ROW) == 0) { /* It may have replaced a row trigger. */
        return replaces ? drop_copies(d, t, oid) : NULL;
    }
    for (size_t i = 0; i < t->n_partitions; i++) {
        if (wanted->parent_oid == 0 || replaces) {
            TRY(acl_need_on(ddl_actor(d), ACL_TABLE, t->partitions[i], RIGHT_TRIGGER));
        }
        TRY(copy_to_partition(d, t, trigger, t->partitions[i], replaces));
    }
    return NULL;
}

/* ---- partitions and inheritance ---- */

struct status *triggers_allow_parent(const Sherd__V1__TableDesc *t, bool is_partition)
{
    for (size_t i = 0; i < t->n_triggers; i++) {
        const Sherd__V1__TriggerDesc *trigger = t->triggers[i];
        if ((trigger->flags & TRIGGER_ROW) != 0 && trigger_has_transition_tables(trigger)) {
            return status_detail(status_new(UNSUPPORTED,
                                            "trigger \"%s\" prevents table \"%s\" from becoming %s",
                                            trigger->name, t->name,
                                            is_partition ? "a partition" : "an inheritance child"),
                                 "ROW triggers with transition tables are not supported %s.",
                                 is_partition ? "on partitions" : "in inheritance hierarchies");
        }
    }
    return NULL;
}

struct status *triggers_follow_attach(struct ddl *d, uint32_t table_id)
{
    const Sherd__V1__TableDesc *parent = table_now(d, table_now(d, table_id)->parent_id);
    TRY(triggers_allow_parent(table_now(d, table_id), true));
    for (size_t i = 0; i < parent->n_triggers; i++) {
        if ((parent->triggers[i]->flags & TRIGGER_ROW) != 0) {
            TRY(copy_to_partition(d, parent, parent->triggers[i], table_id, false));
        }
    }
    return NULL;
}

struct status *triggers_follow_detach(struct ddl *d, uint32_t table_id)
{
    const Sherd__V1__TableDesc *was = table_now(d, table_id);
    for (size_t i = 0; i < was->n_triggers; i++) {
        if (was->triggers[i]->parent_oid != 0) {
            Sherd__V1__TableDesc *t = NULL;
            TRY(copy_by_id(d, table_id, &t));
            ASSERT(t != NULL);
            TRY(trigger_remove(d, t, was->triggers[i]->oid));
            TRY(drop_copies(d, t, was->triggers[i]->oid));
        }
    }
    return NULL;
}

/* ---- dropping ---- */

void trigger_forget_comments(struct ddl *d, const Sherd__V1__TriggerDesc *trigger)
{
    comments_forget(d, CLASS_PG_TRIGGER, trigger->oid, 0);
    if (trigger->constraint_oid != 0) {
        comments_forget(d, CLASS_PG_CONSTRAINT, trigger->constraint_oid, 0);
    }
}

struct status *trigger_remove(struct ddl *d, Sherd__V1__TableDesc *t, uint32_t oid)
{
    size_t n = 0;
    ASSERT(t != NULL);
    for (size_t i = 0; i < t->n_triggers; i++) {
        if (t->triggers[i]->oid == oid) {
            trigger_forget_comments(d, t->triggers[i]);
        } else {
            t->triggers[n++] = t->triggers[i];
        }
    }
    t->n_triggers = n;
    return commit_table(d, t);
}

static struct status *find_relation(struct ddl *d, struct type_ref name,
                                    const Sherd__V1__TableDesc **out)
{
    TRY(open_table(d, name.schema, name.name, NEED_OWNER, out));
    if (*out != NULL) {
        return NULL;
    }
    if (name.schema != NULL && plan_env_find(&d->x->env, slice_str(name.schema)) == NULL) {
        return status_sql(NOT_FOUND, "3F000", "schema \"%s\" does not exist", name.schema);
    }
    return status_sql(NOT_FOUND, "42P01", "relation \"%s%s%s\" does not exist",
                      name.schema != NULL ? name.schema : "", name.schema != NULL ? "." : "",
                      name.name);
}

static struct status *find_listed(struct ddl *d, const PgQuery__List *names,
                                  const Sherd__V1__TableDesc **out_table,
                                  const Sherd__V1__TriggerDesc **out)
{
    const char *name = node_str(names->items[names->n_items - 1]);
    TRY(find_relation(d, type_ref_of(names->items, names->n_items - 1), out_table));
    ASSERT(*out_table != NULL);
    *out = trigger_named(*out_table, name);
    return *out != NULL ? NULL : no_trigger(*out_table, name);
}

struct status *trigger_oid(struct ddl *d, const PgQuery__List *names, uint32_t *out)
{
    const Sherd__V1__TableDesc *t = NULL;
    const Sherd__V1__TriggerDesc *trigger = NULL;
    TRY(find_listed(d, names, &t, &trigger));
    *out = trigger->oid;
    return NULL;
}

static struct status *is_required_by(struct ddl *d, const char *object, struct object_ref owner)
{
    const char *other = object_description(&d->x->env, d->a, owner);
    return status_hint(
        status_sql(CONSTRAINT, "2BP01", "cannot drop %s because %s requires it", object, other),
        "You can drop %s instead.", other);
}

struct status *constraint_trigger_is_needed(struct ddl *d, const Sherd__V1__TableDesc *t,
                                            const Sherd__V1__TriggerDesc *trigger)
{
    const char *table =
        object_description(&d->x->env, d->a, (struct object_ref){OBJECT_RELATION, t->id, 0});
    return is_required_by(d, arena_printf(d->a, "constraint %s on %s", trigger->name, table),
                          (struct object_ref){OBJECT_TRIGGER, t->id, trigger->oid});
}

struct status *trigger_drop(struct ddl *d, const PgQuery__DropStmt *s)
{
    const PgQuery__List *names = s->objects[0]->list;
    const Sherd__V1__TableDesc *t = NULL;
    const Sherd__V1__TriggerDesc *trigger = NULL;
    d->tag = "DROP TRIGGER";
    struct status *st = find_listed(d, names, &t, &trigger);
    if (status_is(st, STATUS_NOT_FOUND) && s->missing_ok) {
        struct type_ref table = type_ref_of(names->items, names->n_items - 1);
        if (t == NULL) {
            ddl_notice(d, "%s, skipping", st->message);
        } else {
            ddl_notice(d, "trigger \"%s\" for relation \"%s%s%s\" does not exist, skipping",
                       node_str(names->items[names->n_items - 1]),
                       table.schema != NULL ? table.schema : "", table.schema != NULL ? "." : "",
                       table.name);
        }
        status_free(st);
        return NULL;
    }
    TRY(st);
    struct object_ref target = {OBJECT_TRIGGER, t->id, trigger->oid};
    if (trigger->parent_oid != 0) {
        return is_required_by(
            d, object_description(&d->x->env, d->a, target),
            (struct object_ref){OBJECT_TRIGGER, t->parent_id, trigger->parent_oid});
    }
    return drop_objects(d, &target, 1, s->behavior);
}

/* ---- changes that reach the copies ---- */

struct trigger_change {
    char *name;                      /* or NULL */
    Sherd__V1__TriggerEnabled state; /* or UNSET */
    bool is_only;
};

static struct status *change_trigger(struct ddl *d, uint32_t table_id, uint32_t oid,
                                     const struct trigger_change *change)
{
    Sherd__V1__TableDesc *t = NULL;
    TRY(copy_by_id(d, table_id, &t));
    ASSERT(t != NULL);
    Sherd__V1__TriggerDesc *trigger = trigger_with_oid(t, oid);
    if (trigger == NULL) {
        return status_new(CONFLICT, "the schema was changed by another session");
    }
    if (change->name != NULL) {
        const Sherd__V1__TriggerDesc *other = trigger_named(t, change->name);
        if (other != NULL && other != trigger) {
            return name_is_taken(t, change->name, "already exists");
        }
        trigger->name = change->name;
    } else {
        trigger->enabled = change->state;
    }
    TRY(change->is_only ? NULL : touch_copies(d, t, trigger));
    TRY(commit_triggers(d, t));
    for (size_t i = 0; i < t->n_partitions && !change->is_only; i++) {
        const Sherd__V1__TriggerDesc *copy = trigger_copy_of(table_now(d, t->partitions[i]), oid);
        if (copy != NULL) {
            TRY(change_trigger(d, t->partitions[i], copy->oid, change));
        }
    }
    return NULL;
}

struct status *trigger_rename(struct ddl *d, const PgQuery__RenameStmt *s)
{
    const PgQuery__RangeVar *rv = s->relation;
    const Sherd__V1__TableDesc *t = NULL;
    d->tag = "ALTER TRIGGER";
    TRY(find_relation(
        d, (struct type_ref){rv->schemaname[0] != '\0' ? rv->schemaname : NULL, rv->relname}, &t));
    const Sherd__V1__TriggerDesc *trigger = trigger_named(t, s->subname);
    if (trigger == NULL) {
        return no_trigger(t, s->subname);
    }
    if (trigger->parent_oid != 0) {
        return status_hint(status_new(UNSUPPORTED, "cannot rename trigger \"%s\" on table \"%s\"",
                                      trigger->name, t->name),
                           "Rename the trigger on the partitioned table \"%s\" instead.",
                           table_now(d, t->parent_id)->name);
    }
    return change_trigger(d, t->id, trigger->oid, &(struct trigger_change){.name = s->newname});
}

static Sherd__V1__TriggerEnabled state_after(PgQuery__AlterTableType command)
{
    switch (command) {
    case AT(EnableTrig):
    case AT(EnableTrigAll):
    case AT(EnableTrigUser):
        return STATE(ORIGIN);
    case AT(EnableAlwaysTrig):
        return STATE(ALWAYS);
    case AT(EnableReplicaTrig):
        return STATE(REPLICA);
    case AT(DisableTrig):
    case AT(DisableTrigAll):
    case AT(DisableTrigUser):
        return STATE(NEVER);
    default:
        return STATE(UNSET);
    }
}

struct status *triggers_switch(struct ddl *d, uint32_t table_id, const PgQuery__AlterTableCmd *c,
                               bool is_only)
{
    const struct trigger_change change = {.state = state_after(c->subtype), .is_only = is_only};
    if (change.state == STATE(UNSET)) {
        return NULL;
    }
    const Sherd__V1__TableDesc *t = table_now(d, table_id);
    if (c->name[0] != '\0') {
        const Sherd__V1__TriggerDesc *trigger = trigger_named(t, c->name);
        return trigger != NULL ? change_trigger(d, t->id, trigger->oid, &change)
                               : no_trigger(t, c->name);
    }
    for (size_t i = 0; i < t->n_triggers; i++) {
        TRY(change_trigger(d, t->id, t->triggers[i]->oid, &change));
    }
    return NULL;
}
