/*
 * A metadata transaction under construction: the revisions that keys must still have, and the keys that
 * are put and deleted if they do. It borrows its keys and values.
 */
#ifndef ROUTER_SCHEMA_CHANGE_H
#define ROUTER_SCHEMA_CHANGE_H

#include "api/pb.h"
#include "base/scoped.h"
#include "metadata/catalog.h"
#include "metadata/jobs.h"
#include "router_internal.h"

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

/* ---- reading the router's cache ---- */

/* Reads a message, and compares its revision. *out is NULL if there is none. */
struct status *change_read(struct change *c, struct router *r, struct slice key,
                           const ProtobufCMessageDescriptor *type, void **out) STATUS_MUST_CHECK;

struct records {
    void **v;
    int n, cap;
};
/* The messages under a prefix in the cache. Damaged ones are left out. */
struct records records_list(struct router *r, struct arena *a, const char *prefix,
                            const ProtobufCMessageDescriptor *type);
/* The last 8 bytes of the first key with the prefix, as a number; 0 if there is no such key. */
uint64_t first_key_id(struct router *r, const char *prefix);

static inline void scoped_catalog_end(struct catalog *const *c)
{
    catalog_unref(*c);
}

/* The router's current catalog, until the block ends. */
#define SCOPED_CATALOG(name, r)                                                                    \
    struct catalog *name SCOPED(scoped_catalog_end) = catalog_current((r)->catalog)

#endif
