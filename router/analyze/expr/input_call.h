/*
 * array_in(), record_in() and the other input functions that take their type as an argument.
 *
 * PostgreSQL's results have pseudo-types such as anyarray, which no value has in sherd. If the argument is a
 * constant, the result has the type that it names. Otherwise it is the value's text, as a cstring. Only
 * record_in() always gives a record, since that describes its own fields.
 */
#ifndef ROUTER_ANALYZE_INPUT_CALL_H
#define ROUTER_ANALYZE_INPUT_CALL_H

#include "router/env.h"

struct analyzer;

bool is_input_function(const struct func_def *f);
/* Sets the type of such a call, and passes it as one more argument. Other calls stay as they are. */
void input_call_prepare(struct analyzer *z, struct expr *call);
struct status *input_function(const struct plan_env *env, const struct func_def *f,
                              const struct datum *args, int nargs, struct arena *a,
                              struct datum *out) STATUS_MUST_CHECK;

#endif
