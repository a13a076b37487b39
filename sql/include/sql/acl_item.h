/*
 * aclitem: what one role has granted to another, "reader=r*w/owner".
 *
 * A value is 12 bytes, big-endian: grantee (4), grantor (4), rights (2), options (2). The bits are
 * stored in the catalog too, and never change.
 */
#ifndef SQL_ACL_ITEM_H
#define SQL_ACL_ITEM_H

#include "sql/types.h"

enum {
    RIGHT_INSERT = 1 << 0,
    RIGHT_SELECT = 1 << 1,
    RIGHT_UPDATE = 1 << 2,
    RIGHT_DELETE = 1 << 3,
    RIGHT_TRUNCATE = 1 << 4,
    RIGHT_REFERENCES = 1 << 5,
    RIGHT_TRIGGER = 1 << 6,
    RIGHT_EXECUTE = 1 << 7,
    RIGHT_USAGE = 1 << 8,
    RIGHT_CREATE = 1 << 9,
    RIGHT_TEMPORARY = 1 << 10,
    RIGHT_CONNECT = 1 << 11,
    RIGHT_SET = 1 << 12,
    RIGHT_ALTER_SYSTEM = 1 << 13,
    RIGHT_MAINTAIN = 1 << 14,
    RIGHT_END = 1 << 15,
};

#define ROLE_PUBLIC 0u
#define ROLE_FIRST 10u /* the superuser that a cluster begins with */

struct acl_item {
    uint32_t grantee, grantor;
    uint32_t rights;
    uint32_t options; /* those of the rights that the grantee may pass on */
};

const char *right_name(uint32_t rights); /* of the lowest bit: "SELECT" */
uint32_t right_named(struct slice name); /* in any case; 0: there is none */

/* Kinds of objects are the letters of acldefault(). All rights that one can have; 0: no such kind. */
uint32_t acl_kind_rights(uint32_t kind);
/* What an object has before any GRANT; returns how many. */
int acl_built_in(uint32_t kind, uint32_t owner, struct acl_item out[2]);
struct datum acl_array(struct arena *a, const struct acl_item *items, int n);
/* The items of an aclitem[], in the arena. */
struct acl_item *acl_array_items(struct arena *a, const struct datum *array, int *out_n);

#endif
