/*
 * Transaction ids for clients. An id is a timestamp of the oracle, so it is unique in the cluster and
 * rises. A transaction gets one only when it asks, and keeps it when it is run again, because the
 * client may have seen it. The id is in no row, lock or log; txn/xids.h keeps those that are in use.
 */
#ifndef ROUTER_SESSION_TRANSACTION_IDS_H
#define ROUTER_SESSION_TRANSACTION_IDS_H

#include "session/session_internal.h"

/* pg_current_xact_id(), pg_current_snapshot(), their kin, and WAL positions. *out_known is false for
 * other functions. */
struct status *xid_function(struct session *s, const struct func_def *func,
                            const struct datum *args, struct arena *a, struct datum *out,
                            bool *out_known) STATUS_MUST_CHECK;
/* The session's transaction has ended, and will not run again. */
void xid_forget(struct session *s);

#endif
