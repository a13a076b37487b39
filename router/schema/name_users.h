/*
 * Some definitions find objects by name when they run: the expression of a row TTL, the bodies of the functions
 * that an index calls, and some literals in keys (CATALOG_MENTIONS_BY_NAME). A statement adjusts those that it sees.
 * No search by id leads to one that commits meanwhile, so read_set.h looks for the names in their texts.
 */
#ifndef ROUTER_SCHEMA_NAME_USERS_H
#define ROUTER_SCHEMA_NAME_USERS_H

#include "change.h"
#include "schema_txn.h"

/* Whether another transaction has, since the first read of s, committed such a definition that spells the name of a routine,
 * a type, a schema or a role which c changes. */
bool name_users_are_missed(const struct catalog *now, const struct schema_txn *s,
                           const struct change *c);

#endif
