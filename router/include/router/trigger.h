/*
 * What a trigger function receives and returns.
 *
 * A row is an array of values with one entry for each column of the table's descriptor, by ordinal.
 * That is also the order of the fields of the table's row type, catalog_type_by_id(table->id). The
 * entries of dropped and hidden columns (TypeField.dropped) mean nothing to the function.
 */
#ifndef ROUTER_TRIGGER_H
#define ROUTER_TRIGGER_H

#include "router/env.h"

/* TriggerDesc.flags, which is pg_trigger.tgtype. A trigger that is neither BEFORE nor INSTEAD OF
 * fires AFTER. */
enum {
    TRIGGER_ROW = 1,
    TRIGGER_BEFORE = 2,
    TRIGGER_INSERT = 4,
    TRIGGER_DELETE = 8,
    TRIGGER_UPDATE = 16,
    TRIGGER_TRUNCATE = 32,
    TRIGGER_INSTEAD = 64,
};

/* For the system columns of OLD or NEW (exec/trigger/row_xmin.h). Each is 0 unless the function needs it. */
struct row_ids {
    uint32_t xmin;
    uint32_t version; /* a part of its ctid */
};

/* One firing of a trigger on a table or a view. The inputs are valid until the function returns. */
struct trigger_data {
    const Sherd__V1__TriggerDesc *trigger; /* TG_NAME, TG_NARGS, TG_ARGV */
    const Sherd__V1__TableDesc *table;     /* TG_RELID, TG_TABLE_NAME; the partition, for its row */
    const char *schema;                    /* TG_TABLE_SCHEMA */
    const Sherd__V1__TypeDesc *row_type;   /* of OLD and NEW */
    uint32_t event;                        /* TRIGGER_INSERT, _UPDATE, _DELETE or _TRUNCATE */
    const struct datum *old_row;           /* NULL where OLD is null */
    const struct datum *new_row;           /* likewise */

    /* The relations of REFERENCING, or NULL. Only the function's own statements can name them. So
     * whoever runs a function sets session.transitions to this, or to NULL for a function that is
     * no trigger, and restores it afterwards. A plan that is made while it is set is valid for the
     * same trigger and version of the table only. */
    struct transition_tables *transitions;

    /* Out: the returned row, or NULL for RETURN NULL. It is old_row, new_row, or a row whose values
     * are parts of those or are allocated in `arena`. Unless trigger_wants_result(), the function
     * need not set it. */
    const struct datum *result;
    struct arena *arena;

    struct row_ids old_ids, new_ids;
};

/* A row of pg_event_trigger_ddl_commands() or pg_event_trigger_dropped_objects(). */
struct reported_object {
    uint32_t class_id, oid; /* class_id 0: the command is about no single object */
    int sub_id;
    const char *type, *schema, *name, *identity;
    const char *tag;
    bool is_original, is_normal, is_temporary;
    int nnames, nargs;
    const char *names[4];
    const char **args;
};

struct reported_objects {
    struct reported_object *v;
    int n, cap;
};

/* One firing of an event trigger. */
struct event_trigger_data {
    const char *event;                       /* TG_EVENT */
    const char *tag;                         /* TG_TAG */
    const struct reported_objects *commands; /* ddl_command_end */
    const struct reported_objects *dropped;  /* sql_drop */
    uint32_t rewritten_table;                /* table_rewrite */
    int rewrite_reason;
    /* If ddl_command_end fires before a resharding: the table as it will be, for pg_class to show. */
    const Sherd__V1__TableDesc *resharded;
};

static inline bool trigger_wants_result(const struct trigger_data *d)
{
    uint32_t flags = d->trigger->flags;
    return (flags & TRIGGER_ROW) != 0 && (flags & (TRIGGER_BEFORE | TRIGGER_INSTEAD)) != 0;
}

/* TG_WHEN */
static inline const char *trigger_timing_name(uint32_t flags)
{
    if ((flags & TRIGGER_INSTEAD) != 0) {
        return "INSTEAD OF";
    }
    return (flags & TRIGGER_BEFORE) != 0 ? "BEFORE" : "AFTER";
}

/* TG_LEVEL */
static inline const char *trigger_level_name(uint32_t flags)
{
    return (flags & TRIGGER_ROW) != 0 ? "ROW" : "STATEMENT";
}

/* TG_OP */
static inline const char *trigger_event_name(uint32_t event)
{
    switch (event) {
    case TRIGGER_INSERT:
        return "INSERT";
    case TRIGGER_UPDATE:
        return "UPDATE";
    case TRIGGER_DELETE:
        return "DELETE";
    default:
        return "TRUNCATE";
    }
}

#endif
