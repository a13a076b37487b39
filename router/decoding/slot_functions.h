/* pg_create_logical_replication_slot(), pg_logical_slot_get_changes() and their kin. */
#ifndef ROUTER_DECODING_SLOT_FUNCTIONS_H
#define ROUTER_DECODING_SLOT_FUNCTIONS_H

#include "sql/slot_functions.h"

struct session;

struct status *slot_function(struct session *s, const struct func_def *fn, const struct datum *args,
                             int nargs, struct arena *a, struct datum *out) STATUS_MUST_CHECK;

#endif
