/* The functions that take the name of a type, with its modifiers, or the oid of a domain. */
#ifndef ROUTER_SESSION_INPUT_CHECK_H
#define ROUTER_SESSION_INPUT_CHECK_H

#include "router/env.h"

/* pg_input_is_valid(), pg_input_error_info(), to_regtypemod() and pg_basetype(). */
struct status *type_name_function(const struct plan_env *env, const struct func_def *func,
                                  const struct datum *args, struct arena *a,
                                  struct datum *out) STATUS_MUST_CHECK;

#endif
