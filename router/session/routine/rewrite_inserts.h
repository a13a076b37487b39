/* An INSERT into a table that the calling statement is rewriting: see txn/rewrite_watch.h. */
#ifndef ROUTER_SESSION_REWRITE_INSERTS_H
#define ROUTER_SESSION_REWRITE_INSERTS_H

#include "inner.h"

/* Call it with the result of planning a statement: `st`, which it takes, or else `plan`. If it sets
 * *out_again, it has changed the session's catalog, and the statement must be planned once more. */
struct status *inner_admit_inserts(struct fiber *f, struct session *s, struct status *st,
                                   const struct plan *plan, const struct parsed *parsed, int index,
                                   bool *out_again) STATUS_MUST_CHECK;

#endif
