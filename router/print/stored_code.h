/* The definitions of routines and triggers, as PostgreSQL prints them. See print.h. */
#ifndef ROUTER_PRINT_STORED_CODE_H
#define ROUTER_PRINT_STORED_CODE_H

#include "catalog/routine.h"

/* The default of a parameter, or NULL. */
const char *print_param_default(const struct plan_env *env, struct arena *a,
                                const Sherd__V1__RoutineParam *param);
/* The parameters as CREATE takes them, or without defaults as ALTER and DROP do. */
const char *print_routine_params(const struct plan_env *env, struct arena *a,
                                 const Sherd__V1__RoutineDesc *d, bool with_defaults);
/* What follows RETURNS; NULL for a procedure. */
const char *print_routine_result(const struct plan_env *env, struct arena *a,
                                 const Sherd__V1__RoutineDesc *d);
/* "RETURN ..." or "BEGIN ATOMIC ... END"; NULL for a body that is a string. */
const char *print_routine_body(const struct plan_env *env, struct arena *a,
                               const Sherd__V1__RoutineDesc *d);
/* CREATE OR REPLACE FUNCTION or PROCEDURE. */
const char *print_routine(const struct plan_env *env, struct arena *a,
                          const Sherd__V1__RoutineDesc *d);
const char *language_name(uint32_t oid);

/* "EXECUTE FUNCTION f('a')" */
const char *print_trigger_action(const struct plan_env *env, struct arena *a,
                                 const Sherd__V1__TriggerDesc *trigger);
/* CREATE TRIGGER. */
const char *print_trigger(const struct plan_env *env, struct arena *a,
                          const Sherd__V1__TableDesc *t, const Sherd__V1__TriggerDesc *trigger,
                          bool is_pretty);

#endif
