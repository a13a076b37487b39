/*
 * The constants of a plan, which later plans of the same prepared statement keep.
 *
 * PostgreSQL fixes constants at two moments.
 *
 *   literals  Analysis gives the literals of the statement's text their values, as at PREPARE or Parse. A
 *             plan remembers the values (analyze/expr/literal_values.h).
 *   folds     Planning casts constants to text and reads the bodies of inlined functions. For a statement
 *             without parameters, that happens at its first run. A plan remembers the settings.
 *
 * Here a statement is analyzed for each of its plans: for other values, statistics, roles or planner
 * settings. A later plan gets the same constants through plan_env.kept. Everything else follows the
 * session. It is cached only if the session would give it those constants anyway.
 */
#ifndef ROUTER_PLAN_FORMATS_H
#define ROUTER_PLAN_FORMATS_H

#include "router/plan.h"

/* nullptr if no literal of the plan depends on the session, the time or the catalog. */
const struct literal_values *formats_literals(const struct plan *p);
/* Whether a session with `io` would cast its constants to the same text, and give the literals of its
 * inlined functions the same values. */
bool formats_fold_alike(const struct plan *p, const struct type_io *io);
/* What a later plan needs for the same literals, and with keeps_folds for the same folded constants. It
 * points into the plan. */
struct kept_formats formats_to_keep(const struct plan *p, const struct type_io *io,
                                    bool keeps_folds);
/* Whether PostgreSQL would analyze the statement again, and so read its literals again: a table or view
 * that it names has changed, or the search path, or the role that its row security depends on. */
bool formats_have_expired(const struct plan *p, const struct plan_env *env);

/* 0A000 if a row type of the earlier plan has shifted (analyze/expr/row_layouts.h). Another analysis would
 * put its values into other fields or columns. */
struct status *formats_check_rows(const struct plan_env *env) STATUS_MUST_CHECK;

/* Notes the settings in a plan that is about to be made. `io` is the analysis's own copy of the session's
 * settings, which is changed to print as kept.folds does. */
void formats_begin(struct plan *p, struct kept_formats kept, struct type_io *io);

#endif
