/*
 * The commit of a transaction whose only schema changes are those of temporary objects. Nobody else sees them, so it
 * need not come after the migrations that have overlapped it. It conflicts only with these changes:
 *
 *  - that of a type, or of the columns of a table, that it has read, because it may have copied their values from a
 *    temporary table to another one. A new label of an enum is harmless;
 *  - that of another object, if a temporary object that outlives the commit refers to it.
 */
#ifndef ROUTER_SCHEMA_TEMPORARY_READS_H
#define ROUTER_SCHEMA_TEMPORARY_READS_H

#include "change.h"
#include "schema_txn.h"

/* What the descriptors that the commit puts refer to. It lives in the arena of the change. */
struct temporary_reads {
    struct arena *a;
    uint32_t *ids; /* as of mentions_each() */
    size_t count;
};

/* False if the change concerns an object that is not temporary. */
bool temporary_reads_begin(struct temporary_reads *out, const struct schema_txn *s,
                           const struct change *c);
/* Whether it conflicts with this change of a descriptor. Either state may be NULL, and one is if it is a table. */
bool temporary_reads_are_hurt(const struct temporary_reads *t, const ProtobufCMessage *was,
                              const ProtobufCMessage *is);
/* Makes the comparisons of types and routines in c accept the harmless changes that `now` has. */
void temporary_reads_excuse(const struct temporary_reads *t, const struct schema_txn *s,
                            const struct catalog *now, struct change *c);

#endif
