/*
 * The rows of a transition table. They go to a temporary file when they are many. They are counted
 * references, because a cursor that a trigger opens may outlive the statement that fired it.
 */
#ifndef ROUTER_EXEC_TRANSITION_H
#define ROUTER_EXEC_TRANSITION_H

#include "exec/exec.h"

#include "catalog/triggers.h"

/* It has the visible columns of t. `a` holds the first reference. */
struct transition_rows *transition_rows_create(struct arena *a, const Sherd__V1__TableDesc *t);
/* Adds row i of a batch whose first columns are those of the table, by ordinal. */
struct status *transition_rows_add(struct fiber *f, struct transition_rows *rows,
                                   const struct batch *in, int i) STATUS_MUST_CHECK;

/* When a plan that reads transition tables begins to run: keeps their rows as long as x->arena. */
void transition_tables_keep(struct exec *x);
/* The operator of a P_WORK node that stands for a transition table. */
struct status *transition_scan_open(struct run *r, struct arena *a, const struct pnode *n,
                                    struct op **out) STATUS_MUST_CHECK;

#endif
