/*
 * Which objects a descriptor may refer to. Catalog snapshots index that, so that a schema change
 * finds the users of an object without reading all descriptors.
 *
 * This layer does not know what fields mean. Any number that could be an id counts, in a field or
 * inside a string, so a new kind of reference is covered without a change here. The price is a few
 * false hits, which the caller rejects when it reads the descriptor.
 *
 * The first number of an extension's range stands for the extension. Any of its numbers mentions
 * it, and so does a word or an operator in an SQL text that could be one of its members.
 */
#ifndef METADATA_MENTIONS_H
#define METADATA_MENTIONS_H

#include <protobuf-c/protobuf-c.h>

/* Calls fn with each id, maybe several times, and with CATALOG_MENTIONS_BY_NAME if that applies. */
void mentions_each(const ProtobufCMessage *descriptor, void (*fn)(void *ctx, uint32_t id),
                   void *ctx);

#endif
