/* The language SQL: runs the statements of a body one after the other, as inner statements. */
#ifndef ROUTER_SESSION_SQL_FUNCTION_H
#define ROUTER_SESSION_SQL_FUNCTION_H

#include "routine_frame.h"

extern const struct routine_language sql_language;

#endif
