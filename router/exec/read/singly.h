/* Rows one by one, for expressions with effects. op_singly() is in exec.h. */
#ifndef ROUTER_EXEC_SINGLY_H
#define ROUTER_EXEC_SINGLY_H

#include "exec/exec.h"

/* If the statement calls VOLATILE routines, each row is computed only when it is asked for. */
struct op *values_open(struct run *r, struct arena *a, const struct pnode *n);

#endif
