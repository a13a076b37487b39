/* The record that a schema transaction keeps in the metadata group, and changes that put it. */
#ifndef ROUTER_SCHEMA_SCHEMA_JOB_H
#define ROUTER_SCHEMA_SCHEMA_JOB_H

#include "schema_txn_impl.h"

static inline struct slice bytes_of(ProtobufCBinaryData b)
{
    return slice_make(b.data, b.len);
}

static inline ProtobufCBinaryData binary(struct slice s)
{
    return (ProtobufCBinaryData){.len = s.len, .data = (uint8_t *)(uintptr_t)s.data};
}

/* Keys of the metadata, in the transaction's arena. */
struct slice schema_key4(struct schema_txn *s, const char *prefix, uint32_t id);
struct slice schema_key8(struct schema_txn *s, const char *prefix, uint64_t id);
/* The id in a key with this prefix, or 0 for any other key. */
uint32_t schema_id_in(struct slice key, const char *prefix);

/* A compare-and-set request under construction. It borrows its keys and values. */
struct job_change {
    Sherd__V1__MetaTxnRequest txn;
    struct arena *a;
    size_t cap_compares, cap_puts, cap_deletes;
};

void job_change_init(struct job_change *c, struct arena *a);
void job_change_compare(struct job_change *c, struct slice key, uint64_t revision);
void job_change_put(struct job_change *c, struct slice key, struct slice value);
void job_change_delete(struct job_change *c, struct slice key);

/* Fills x in from the transaction as it stands, and encodes the job. */
struct slice schema_job_bytes(struct schema_txn *s, struct arena *a, Sherd__V1__SchemaChange *x);
struct status *schema_job_make_id(struct fiber *f, struct schema_txn *s) STATUS_MUST_CHECK;
/* Sends the change together with the job, and waits until this node's cache has both. CONFLICT
 * means that a compare has failed. A cancel does not interrupt it: the outcome must be known. */
struct status *schema_job_put(struct fiber *f, struct schema_txn *s,
                              struct job_change *c) STATUS_MUST_CHECK;

#endif
