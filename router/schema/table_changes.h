/*
 * What a committed change of a table means for transactions that began before it.
 *
 * TableDesc.changed_at is the timestamp of the last change. Two further fields reach behind it:
 *
 *   form_stamp      A transaction that has used the table can go on while this stays the same. Only
 *                   a change under ACCESS EXCLUSIVE moves it.
 *   readable_since  A snapshot from this timestamp on can be read with the present descriptor.
 *                   Changes that only add to the table do not move it.
 *
 * Both hold the timestamp plus one, or 0 if that is changed_at.
 */
#ifndef ROUTER_SCHEMA_TABLE_CHANGES_H
#define ROUTER_SCHEMA_TABLE_CHANGES_H

#include "schema_txn.h"

/* TableDesc.detached_at until the transaction that sets it commits. */
#define DETACHED_AT_COMMIT UINT64_MAX
/* Likewise TableDesc.rekeyed_at. */
#define REKEYED_AT_COMMIT UINT64_MAX
/* TableDesc.rekeyed_at of a table that has left the change streams with the key that it had there. */
#define WAS_STREAMED 1
/* TableDesc.readable_since of a table that was created as a partition and still is one. */
#define BORN_AS_PARTITION 1

static inline uint64_t table_form_stamp(const Sherd__V1__TableDesc *t)
{
    return t->form_stamp != 0 ? t->form_stamp : t->changed_at + 1;
}

/* Sets the timestamps of a descriptor that s commits. */
void table_stamp_change(struct schema_txn *s, Sherd__V1__TableDesc *t, uint64_t commit);

/* Whether the present partitions of t may give an older snapshot other rows than t had then. That
 * is so if a table was attached since, or if the default partition has lost a part of its keys.
 * SERIALIZABLE refuses such a read; REPEATABLE READ looks at the rows (session/moved_rows.h). */
bool table_may_have_other_rows(const struct catalog *c, const Sherd__V1__TableDesc *t,
                               uint64_t snapshot);

#endif
