/* Clears the dropped fields that earlier releases have left in stored values (catalog/derived/row_values.h). */
#ifndef ROUTER_EXEC_READ_CLEARED_ROWS_H
#define ROUTER_EXEC_READ_CLEARED_ROWS_H

#include "exec/exec.h"

/* Returns `scan` itself if none of its columns can have such a field. */
struct op *op_cleared_rows(const struct run *r, struct arena *a, struct op *scan);

#endif
