/*
 * Calls of trigger functions. triggers.h decides when they are made.
 *
 * A *firing* is one trigger within one statement: what its calls share, and how long they took.
 */
#ifndef ROUTER_EXEC_TRIGGER_CALL_H
#define ROUTER_EXEC_TRIGGER_CALL_H

#include "exec/exec.h"

#include "plan/triggers.h"

struct builtin_state;
struct key_form;
struct routine;
struct row_origin;

struct firing {
    struct firing *next;
    struct trigger_data data; /* the fields that all calls share */
    const bool *is_set;       /* as in struct table_triggers */
    struct arena *arena;
    struct routine *routine;       /* NULL for a built-in function */
    struct builtin_state *builtin; /* what such a function has worked out at its first call */
    struct key_form *form;         /* of rows in the queue; made when it is needed */
    uint64_t calls, ns;
    const char *label, *table_label; /* names for EXPLAIN ANALYZE, which outlives the descriptors */
    bool reads_xmin, reads_ctid;     /* the word occurs in the function's body (row_xmin.h) */
    const struct row_origin *origin; /* shared by its deferred events; made when it is needed */
};

/* The firing lives in `a`, and refers to the descriptors. */
struct status *firing_create(struct run *r, struct arena *a, const Sherd__V1__TableDesc *table,
                             const Sherd__V1__TriggerDesc *trigger,
                             struct firing **out) STATUS_MUST_CHECK;

/* The inputs of one call. */
struct trigger_event {
    uint32_t event;
    const struct datum *old_row, *new_row;
    struct transition_tables *transitions;
    uint32_t role; /* that the function runs as; 0: the current one */
    struct row_ids old_ids;
    uint32_t new_version;            /* of an AFTER trigger that reads ctid */
    const struct row_origin *origin; /* of a deferred event's rows; else NULL */
};

/* Evaluates WHEN. */
struct status *trigger_applies(struct run *r, struct arena *a, const struct table_triggers *all,
                               const struct planned_trigger *trigger, const struct trigger_event *e,
                               bool *out) STATUS_MUST_CHECK;
/* Computes trigger_event.old_ids if the function may need them. The change must not have been sent yet. */
struct status *firing_old_ids(struct run *r, const struct firing *firing,
                              const struct datum *old_row, struct row_ids *out) STATUS_MUST_CHECK;
/* *out is the returned row, which is valid as long as `a` and the rows of the event, or NULL. */
struct status *firing_call(struct run *r, struct arena *a, struct firing *firing,
                           const struct trigger_event *e,
                           const struct datum **out) STATUS_MUST_CHECK;

/* trigger_builtin.c */
struct status *builtin_trigger_call(struct run *r, struct firing *firing,
                                    struct trigger_data *d) STATUS_MUST_CHECK;

#endif
