/*
 * Some definitions find objects by name when they run: the expression of a row TTL, the bodies of the functions
 * that an index calls, and some literals in keys (CATALOG_MENTIONS_BY_NAME). A statement adjusts those that it sees.
 * No search by id leads to one that commits meanwhile, so read_set.h examines the tables that have changed.
 */
#ifndef ROUTER_SCHEMA_NAME_USERS_H
#define ROUTER_SCHEMA_NAME_USERS_H

#include "change.h"
#include "schema_txn.h"

/* The name of a table to which another transaction has, since the first read of s, given such a definition that c
 * would leave behind; or NULL. That is so if c alters the fingerprint of its indexes, or changes a routine, a type, a
 * schema or a role whose name its TTL or a literal spells. */
const char *name_users_missed(const struct catalog *now, const struct schema_txn *s,
                              const struct change *c);

#endif
