/*
 * The keys that a statement is going to delete and put, for ON CONFLICT.
 *
 * Scans do not see what their own statement writes, but ON CONFLICT must: a key that the statement
 * has deleted is free, and one that it has put is taken. These writes are not sent yet, so the lookup
 * lays this record over what the shards return. All parts of a statement that may write the table of
 * an upsert share one record.
 */
#ifndef ROUTER_EXEC_PENDING_H
#define ROUTER_EXEC_PENDING_H

#include "exec/exec.h"

/* Deletes are sent before puts, so a key with both flags exists in the end. */
enum { PENDING_DELETED = 1, PENDING_PUT = 2, PENDING_PUT_TWICE = 4 };

/* An entry that is put into the index of an EXCLUDE constraint. */
struct pending_exclusion {
    struct pending_exclusion *next;
    uint32_t index_oid;
    struct datum *key; /* the values of the index's columns */
};

struct pending {
    struct key_set keys; /* the value of a key is its flags */
    bool has_deletes;
    struct pending_exclusion *exclusions;
};

/* It lives as long as the arena. */
struct pending *pending_create(struct arena *a);
void pending_add_key(struct pending *p, struct slice key, bool is_delete);
struct status *pending_add_exclusion(struct pending *p, const Sherd__V1__TableDesc *t,
                                     const Sherd__V1__IndexDesc *ix,
                                     const struct datum *row) STATUS_MUST_CHECK;
/* The flags of the key; 0 if the statement has not written it. */
int pending_state(const struct pending *p, struct slice key);

#endif
