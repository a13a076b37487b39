/* What triggers need of analysis: WHEN, transition tables, and views with INSTEAD OF triggers. */
#ifndef ROUTER_ANALYZE_TRIGGERS_H
#define ROUTER_ANALYZE_TRIGGERS_H

#include "analyze/analyze.h"

#include "catalog/triggers.h"

/* The columns of a WHEN condition are numbered in four runs, each with one number for each ordinal
 * of the table. The last two are the parts of a whole row, on which the trigger does not depend. */
enum when_run { WHEN_OLD, WHEN_NEW, WHEN_WHOLE_OLD, WHEN_WHOLE_NEW };

struct status *analyze_trigger_when(struct fiber *f, const struct plan_env *env,
                                    const Sherd__V1__TableDesc *table, const PgQuery__Node *n,
                                    struct arena *a, struct expr **out) STATUS_MUST_CHECK;
/* A stored condition, over the columns of the old row followed by those of the new row. */
struct status *analyze_stored_when(struct fiber *f, const struct plan_env *env,
                                   const Sherd__V1__TableDesc *table, const char *sql,
                                   struct arena *a, struct expr **out) STATUS_MUST_CHECK;
/* The same for the planner. In a partition, whole rows are those of the table that defines the trigger. */
struct status *analyze_when_to_fire(struct fiber *f, const struct plan_env *env,
                                    const Sherd__V1__TableDesc *table,
                                    const Sherd__V1__TriggerDesc *trigger, struct arena *a,
                                    struct expr **out) STATUS_MUST_CHECK;

/* Whether the name is that of a transition table of the running trigger. */
bool names_transition_table(const struct analyzer *z, const PgQuery__RangeVar *rv);
/* Such a name in FROM. */
struct status *from_transition_table(struct analyzer *z, struct scope *sc,
                                     const PgQuery__RangeVar *rv,
                                     struct rel **out) STATUS_MUST_CHECK;

/* Makes d write to a view whose INSTEAD OF triggers take the rows. *out_rel gives the rows of the
 * view, and has col_vars like the scan of a table. */
struct status *instead_target_open(struct analyzer *z, struct dml *d,
                                   const Sherd__V1__TableDesc *view, struct rel **out_rel,
                                   struct nsitem **out_item) STATUS_MUST_CHECK;

#endif
