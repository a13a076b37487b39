/* lo_create() and its kin, for session_function(). */
#ifndef ROUTER_LARGE_FUNCTIONS_H
#define ROUTER_LARGE_FUNCTIONS_H

#include "analyze/large_use.h"

/* One whose large_use_of_function() is not NONE; no argument is NULL. The result lies in `a`. */
struct status *large_function(struct session *s, const struct func_def *fn,
                              const struct datum *args, struct arena *a,
                              struct datum *out) STATUS_MUST_CHECK;
/* obj_description() of a large object; NULL datum: there is none. */
struct status *large_description(struct session *s, uint32_t oid, struct arena *a,
                                 struct datum *out) STATUS_MUST_CHECK;

#endif
