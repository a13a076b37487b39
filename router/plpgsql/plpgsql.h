/* DO: an anonymous block of PL/pgSQL, in the session's transaction. */
#ifndef ROUTER_PLPGSQL_PLPGSQL_H
#define ROUTER_PLPGSQL_PLPGSQL_H

#include "router/session.h"

struct parsed;

struct status *pl_do(struct fiber *f, struct session *s, const struct parsed *p, int i,
                     struct sink *sink) STATUS_MUST_CHECK;

#endif
