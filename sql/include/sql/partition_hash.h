/*
 * The hash that picks a hash partition. It equals PostgreSQL's on little-endian machines, bit for
 * bit: a dump loads each partition directly, so both systems must agree on where a row belongs.
 * Stored rows depend on it; it can never change.
 */
#ifndef SQL_PARTITION_HASH_H
#define SQL_PARTITION_HASH_H

#include "sql/datum.h"
#include "sql/types.h"

bool partition_hash_knows(type_oid type);
/* Adds one value of a key, of a known type, to the hash of those before it; begin with 0. */
uint64_t partition_hash_add(uint64_t hash, type_oid type, const struct datum *d);

#endif
