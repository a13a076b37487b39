/* Row-level security of writes. */
#ifndef ROUTER_EXEC_POLICIES_H
#define ROUTER_EXEC_POLICIES_H

#include "exec/exec.h"

#include "analyze/rights.h"

/* 42501 unless all pass. The rows' first columns are the table's, by ordinal. */
struct status *policies_judge(struct run *r, const struct table_write *t, struct arena *a,
                              const struct batch *rows, enum policy_row which) STATUS_MUST_CHECK;

#endif
