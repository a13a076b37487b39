/*
 * The members of pg_cron and postgis that are ordinary descriptors. CREATE EXTENSION runs a script for
 * them (ddl/cron_extension.c, ddl/spatial_extension.c), and they are recognized by their names.
 */
#ifndef ROUTER_CATALOG_EXTENSION_MEMBERS_H
#define ROUTER_CATALOG_EXTENSION_MEMBERS_H

#include "catalog/definition.h"
#include "sql/extension.h"

#define EXTENSION_MEMBERS_MAX 32
/* The body of a routine of postgis begins with this, since users have routines in its schema too. */
#define SPATIAL_ROUTINE_MARK "-- A member of the extension postgis.\n"

struct extension_members {
    uint32_t extension_id; /* 0 if the database does not have the extension */
    struct object_ref v[EXTENSION_MEMBERS_MAX];
    int n;
};

bool extension_has_script(const char *name);
/* Other extensions have none. */
struct extension_members extension_members_of(const struct catalog *c, uint32_t database_id,
                                              enum extension e);
bool extension_members_have(const struct extension_members *all, uint32_t id);
/* The built-in extension on whose compiled-in member this descriptor is a comment or a list of privileges.
 * EXTENSION_NONE for any other descriptor. */
enum extension extension_described_by(const ProtobufCMessage *m);

#endif
