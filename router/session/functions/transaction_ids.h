/*
 * Transaction ids for clients. An id is a timestamp of the oracle, so it is unique in the cluster and
 * rises. A transaction gets one only when it asks, and keeps it when it is run again, because the
 * client may have seen it. Nothing else refers to the id: it is in no row, lock or log.
 */
#ifndef ROUTER_SESSION_TRANSACTION_IDS_H
#define ROUTER_SESSION_TRANSACTION_IDS_H

#include "session/session_internal.h"

/* txid_current(), pg_current_xact_id(), their kin, and WAL positions. *out_known is false for other
 * functions. */
struct status *xid_function(struct session *s, const struct func_def *func,
                            const struct datum *args, struct arena *a, struct datum *out,
                            bool *out_known) STATUS_MUST_CHECK;

#endif
