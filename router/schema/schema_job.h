/* The record that a schema transaction keeps in the metadata group, and changes that put it. */
#ifndef ROUTER_SCHEMA_SCHEMA_JOB_H
#define ROUTER_SCHEMA_SCHEMA_JOB_H

#include "change.h"
#include "schema_txn_impl.h"

/* The id in a key with this prefix, or 0 for any other key. */
uint32_t schema_id_in(struct slice key, const char *prefix);

/* Fills x in from the transaction as it stands, and encodes the job. */
struct slice schema_job_bytes(struct schema_txn *s, struct arena *a, Sherd__V1__SchemaChange *x);
struct status *schema_job_make_id(struct fiber *f, struct schema_txn *s) STATUS_MUST_CHECK;
/* Sends the change together with the job, and waits until this node's cache has both. CONFLICT
 * means that a compare has failed. A cancel does not interrupt it: the outcome must be known. */
struct status *schema_job_put(struct fiber *f, struct schema_txn *s,
                              struct change *c) STATUS_MUST_CHECK;

#endif
