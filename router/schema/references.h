/*
 * Keeps the catalog's references whole when a change races a drop. A statement sees to what its own catalog
 * snapshot has. This covers what other sessions commit between that snapshot and the statement's commit:
 *
 *  1. A change is refused if it puts a key that belongs or refers to an object that has been dropped meanwhile.
 *  2. A change that drops an object also deletes the comments, privileges and settings that it has got meanwhile.
 *     It is refused if any other key has begun to refer to the object.
 *
 * An *object* is whatever has an id (catalog/fields.h), or a column. Its keys follow from metadata/key_kinds.h.
 * The router checks both rules in its cache, and the metadata leader confirms that no later change concerns the same
 * ids (metadata/id_conditions.h). So two changes conflict only if one drops what the other refers to.
 */
#ifndef ROUTER_SCHEMA_REFERENCES_H
#define ROUTER_SCHEMA_REFERENCES_H

#include "change.h"
#include "schema_txn.h"

struct paged_list;

/* A regclass constant may be any number. If it has named nothing all along, rule 1 does not apply to it. */
void references_note_constant(struct schema_txn *s, uint32_t oid, bool names_object);

/* As meta_txn_paged(), but `more` must have no key of a database's descriptor. The author of the change has
 * seen everything up to the revision `since`. `s` is its schema transaction, or NULL. */
struct status *references_txn(struct fiber *f, struct router *r, const struct change *c,
                              struct paged_list *more, uint64_t since, const struct schema_txn *s,
                              bool *out_is_done, uint64_t *out_revision) STATUS_MUST_CHECK;
/* As meta_commit(), for a change that was made from the catalog `seen`, or for NULL from the current one.
 * `s` is the schema transaction that this catalog is from, or NULL. */
struct status *references_commit(struct fiber *f, struct router *r, const struct change *c,
                                 const struct catalog *seen,
                                 const struct schema_txn *s) STATUS_MUST_CHECK;

#endif
