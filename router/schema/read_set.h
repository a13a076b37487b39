/*
 * Makes schema changes serializable. A statement decides by what it finds in the catalog: descriptors, free names,
 * the dependents of an object. Table locks protect few of these. So all of its lookups are recorded
 * (metadata/catalog_reads.h), and the transaction commits only if each would still have the same result. It is then
 * as if all its statements had run at the moment of the commit.
 *
 * The reads of a statement are also checked at its end, where it can start over.
 * The router checks in its cache, and the metadata leader confirms that no later change concerns the same reads
 * (metadata/id_conditions.h).
 *
 * These changes do not make a read stale:
 *
 *  - those of fields that the server maintains itself, and the conversion of roles' names to ids;
 *  - those that a lock of the transaction admits, such as a new index on a table that it reads. They come after
 *    the transaction in the serial order;
 *  - those of privileges other than default ones, and of roles, databases, comments and extensions. See
 *    references.h, role_uses.h, logging.h and ddl/access/permit.h for them.
 *
 * COMMENT records nothing, since it needs only that its object still exists (references.h). Neither does
 * TRUNCATE, whose locks cover all that it relies on.
 *
 * A transaction that changes only temporary objects is no migration. Its commit follows temporary_reads.h, and is not
 * checked at all if it gives them no user's type or function.
 */
#ifndef ROUTER_SCHEMA_READ_SET_H
#define ROUTER_SCHEMA_READ_SET_H

#include "change.h"
#include "schema_txn.h"

struct read_scope {
    struct schema_txn *schema; /* NULL if an outer statement is recording */
    int mark;
};

/* Around a statement. `s` may be NULL. The end returns the statement's outcome, or CONFLICT in place of a success. */
struct read_scope read_set_begin(struct schema_txn *s);
struct status *read_set_end(struct fiber *f, struct read_scope scope,
                            struct status *outcome) STATUS_MUST_CHECK;
/* The statement has committed a change outside of its transaction, and goes on as a job with its own checks. */
void read_set_leave(struct schema_txn *s);
/* Forgets the reads of the statements that are rolled back. */
void read_set_rollback_to(struct schema_txn *s, int mark);

struct read_conditions {
    bool holds;
    uint64_t revision; /* at which that was checked */
    struct buf read_ids, written_ids;
};

/* For the commit of c, which is only the first part of the change if `has_more` is set. `s` may be NULL. It may
 * replace the comparisons of c. The caller frees the buffers. */
struct status *read_set_check(struct fiber *f, struct router *r, const struct schema_txn *s,
                              struct change *c, bool has_more,
                              struct read_conditions *out) STATUS_MUST_CHECK;
/* The error for a transaction that has lost to another one's change of the key. */
struct status *read_set_conflict_over(const struct schema_txn *s,
                                      struct slice key) STATUS_MUST_CHECK;
/* The error for a commit of c that was refused, by read_set_check() or by a comparison. */
struct status *read_set_refusal(const struct schema_txn *s,
                                const struct change *c) STATUS_MUST_CHECK;

#endif
