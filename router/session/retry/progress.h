/*
 * What guarantees that a statement outside a transaction block ends, however often others write.
 *
 * After a few conflicts, each further try is a new transaction that first guards all tables that the
 * earlier tries have used (docs/internals/protocol.md, section 14). Such a try can still fail, if it uses another
 * table or outlasts one of its waits. So each failure adds its tables, and doubles the waits.
 *
 * If no conflict has named a row, splits and moves may have caused them all. The first such try then
 * guards nothing, and only makes planned changes wait for it.
 *
 * If its code locks tables, a guarded try takes those locks before its guards. Otherwise it would wait
 * for the writers that wait for it, and they would break the guards.
 *
 * A schema change, such as CREATE TABLE AS, guards only the tables in which its reads have failed. It
 * has table locks for the others, and further transactions of its own write to them.
 */
#ifndef ROUTER_SESSION_PROGRESS_H
#define ROUTER_SESSION_PROGRESS_H

#include "base/fiber.h"

struct attempt;
struct session;

/* The attempt's try has met a conflict. */
void progress_conflict(struct attempt *a);
/* Whether its next try guards its tables, or the running one does. */
bool progress_guards(const struct attempt *a);
/* The session has just begun a transaction. This parks the current fiber if the try guards. */
struct status *progress_txn_begins(struct session *s) STATUS_MUST_CHECK;
/* The session is about to commit or drop its transaction. */
void progress_txn_ends(struct session *s);
void progress_free(struct attempt *a);

#endif
