/* Stored code in the system relations: what system_routines.c and system_triggers.c add to the rest. */
#ifndef ROUTER_PG_CATALOG_SYSTEM_ROUTINES_H
#define ROUTER_PG_CATALOG_SYSTEM_ROUTINES_H

#include "system_call.h"

#include "catalog/routine_names.h"

/* ---- system_routines.c ---- */

void user_proc_rows(struct row_maker *m);
void user_operator_rows(struct row_maker *m);
void user_cast_rows(struct row_maker *m);

/* The user's function whose oid is the first argument, or NULL. */
const Sherd__V1__RoutineDesc *routine_asked(const struct call *q);
struct status *call_function_body(struct call *q);
struct status *call_param_default(struct call *q);
struct status *call_to_routine(struct call *q);

/* ---- system_triggers.c ---- */

/* The trigger that has this oid as its own or as that of its constraint, or NULL. */
const Sherd__V1__TriggerDesc *trigger_find(const struct plan_env *env, uint32_t oid,
                                           const Sherd__V1__TableDesc **out_table);
struct status *call_trigger_definition(struct call *q);

/* system_identify.c */
struct status *call_identify_object(struct call *q);

#endif
