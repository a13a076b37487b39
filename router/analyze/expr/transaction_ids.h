/* Checks of the functions and the type that deal with transaction ids, and of their neighbors. */
#ifndef ROUTER_ANALYZE_TRANSACTION_IDS_H
#define ROUTER_ANALYZE_TRANSACTION_IDS_H

#include "analyze/analyze.h"

/* Release 0.5 has neither the type xid8 nor the functions of transaction ids and monitoring. */
struct status *xid_need_upgrade(const struct analyzer *z, const char *what) STATUS_MUST_CHECK;
struct status *xid_check_type(const struct analyzer *z, type_oid type) STATUS_MUST_CHECK;
struct status *xid_check_call(const struct analyzer *z, const struct func_def *f,
                              struct expr *const *args) STATUS_MUST_CHECK;

#endif
