/*
 * A metadata transaction under construction: the revisions that keys must still have, and the keys that
 * are put and deleted if they do. It borrows its keys and values.
 */
#ifndef ROUTER_SCHEMA_CHANGE_H
#define ROUTER_SCHEMA_CHANGE_H

#include "api/pb.h"
#include "metadata/jobs.h"

struct change {
    Sherd__V1__MetaTxnRequest txn;
    struct arena *a;
    size_t cap_compares, cap_puts, cap_deletes;
};

/* Makes it empty. meta_commit() sends c->txn. */
void change_init(struct change *c, struct arena *a);
/* Revision 0 means that the key must not exist. */
void change_compare(struct change *c, struct slice key, uint64_t revision);
void change_put(struct change *c, struct slice key, struct slice value);
void change_delete(struct change *c, struct slice key);

/* A prefix with an id of 4 or 8 bytes. */
struct slice change_key(struct arena *a, const char *prefix, uint64_t id, int width);

#endif
