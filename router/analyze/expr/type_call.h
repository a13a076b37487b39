/* The name of a user's type as a function: the constructors of ranges and multiranges, and casts
 * to enums and domains. */
#ifndef ROUTER_ANALYZE_TYPE_CALL_H
#define ROUTER_ANALYZE_TYPE_CALL_H

#include "analyze/analyze.h"

/* The type that the call names; NULL: it is another call. */
const Sherd__V1__TypeDesc *type_called(const struct plan_env *env, const PgQuery__FuncCall *fc);
struct status *type_call(struct analyzer *z, struct scope *sc, const PgQuery__FuncCall *fc,
                         struct expr **out) STATUS_MUST_CHECK;

#endif
