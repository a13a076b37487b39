/* The functions by which a trigger or an event trigger asks why it was fired. */
#ifndef ROUTER_PG_CATALOG_SYSTEM_EVENTS_H
#define ROUTER_PG_CATALOG_SYSTEM_EVENTS_H

#include "system_call.h"

#include "exec/read/system_rows.h"

FILL(ddl_commands);
FILL(dropped_objects);

/* A built-in trigger function that a statement calls: always an error. */
struct status *call_trigger_function(struct call *q) STATUS_MUST_CHECK;
struct status *call_trigger_depth(struct call *q) STATUS_MUST_CHECK;
/* pg_event_trigger_table_rewrite_oid() and pg_event_trigger_table_rewrite_reason() */
struct status *call_table_rewrite(struct call *q) STATUS_MUST_CHECK;

#endif
