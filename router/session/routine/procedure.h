/*
 * CALL. Its plan computes the arguments, and its portal runs the procedure in place of reading rows. So a
 * CALL is prepared, described, retried and replayed as a query is. Its result is one row of OUT values.
 *
 * A procedure that comes to COMMIT or ROLLBACK is suspended. The portal then ends its transaction as that
 * of any statement that is alone, and procedure_finish() runs the rest in transactions of its own.
 */
#ifndef ROUTER_SESSION_PROCEDURE_H
#define ROUTER_SESSION_PROCEDURE_H

#include "routine_frame.h"

/* Wraps the operator that gives the arguments, and sets p->procedure. Both end with p->work. */
struct op *procedure_open(struct portal *p, struct op *arguments);
/* A procedure that was suspended has returned, and its last transaction is about to commit. */
struct status *procedure_check_output(struct fiber *f, struct session *s,
                                      const struct routine_call *call) STATUS_MUST_CHECK;
/* Runs the rest of a suspended procedure. *out is its row of OUT values, or NULL. */
struct status *procedure_finish(struct fiber *f, struct portal *p,
                                struct batch **out) STATUS_MUST_CHECK;

#endif
