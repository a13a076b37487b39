/*
 * The triggers that a write may fire. They are chosen when the plan is made: triggers are part of
 * the table's descriptor, and a plan is made for one value of session_replication_role.
 */
#ifndef ROUTER_PLAN_TRIGGERS_H
#define ROUTER_PLAN_TRIGGERS_H

#include "pnode.h"

#include "catalog/triggers.h"

struct planned_trigger {
    const Sherd__V1__TriggerDesc *desc;
    uint32_t events;   /* those of desc->flags that this statement can cause, after UPDATE OF */
    struct expr *when; /* over the columns of the old row, then those of the new row; or NULL */
};

/* The enabled triggers of one table, in the order of firing. */
struct table_triggers {
    const Sherd__V1__TableDesc *table;
    int n;
    struct planned_trigger *v;
    uint32_t before_row; /* the events with a BEFORE ROW or INSTEAD OF trigger */
    uint32_t after_row;
    const bool *is_set; /* by ordinal: an UPDATE of the statement assigns the column */
};

/* What the triggers of all its tables mean for a write. */
struct write_triggers {
    const struct table_triggers *named; /* of the table that the statement names; or NULL */
    uint32_t events;                    /* the kinds of change that the statement can make */
    uint32_t before_row, after_row;     /* of any table that stores its rows */
    uint32_t keeps_old, keeps_new;      /* the events whose rows go into transition tables */
    bool has_before_statement;
};

/* Whether a BEFORE ROW trigger of t may assign columns that an UPDATE does not set. */
bool triggers_may_set_columns(const struct plan_env *env, const Sherd__V1__TableDesc *t);
/* Sets w->triggers and those of its table_writes. All stay NULL if nothing can fire. */
struct status *plan_triggers(struct fiber *f, const struct plan_env *env, struct arena *a,
                             struct plan_write *w) STATUS_MUST_CHECK;
/* What the triggers of one write ask for. */
enum write_mode write_mode_of(const struct plan_write *w);
/* The same with the functions that the statement's expressions call. */
enum write_mode write_mode_with_calls(enum write_mode mode, const struct routine_uses *calls);
/* Sets write_mode and is_bufferable of a plan that is otherwise complete. */
void plan_choose_write_mode(struct plan *p);
/* The TRUNCATE triggers of t; NULL if there are none. */
struct status *plan_truncate_triggers(struct fiber *f, const struct plan_env *env, struct arena *a,
                                      const Sherd__V1__TableDesc *t,
                                      struct table_triggers **out) STATUS_MUST_CHECK;

#endif
