/*
 * Which role is meant by the id and the name that a backup has of it (archive/role_match.h).
 *
 *   formerrole/<u64 origin><u32 id><name>    u32 id of that role in this cluster | u64 moment
 *
 * The origin is 0 for this cluster and the other site of its pair, and otherwise the number of the cluster that has
 * taken the backup. A rename writes such a key, and so does a restore that gives a role another id or takes it from
 * another cluster. The key outlives the role, because a backup may be of any age.
 */
#ifndef ROUTER_DDL_FORMER_ROLES_H
#define ROUTER_DDL_FORMER_ROLES_H

#include "ddl/ddl.h"

struct former_role {
    uint64_t origin;
    uint32_t id;
    const char *name;
    uint32_t present_id; /* That role may have been dropped. */
    uint64_t moment;     /* of the backup that was restored; 0 for a rename */
};

struct former_roles {
    struct former_role *v; /* in the order of their keys */
    int n, cap;
};

/* Adds the key to the change. It does nothing before cluster version 13. */
void former_role_put(struct ddl *d, struct former_role role);
/* Those of one origin, from the cache, in the arena of d. */
struct status *former_roles_of(struct ddl *d, uint64_t origin,
                               struct former_roles *out) STATUS_MUST_CHECK;
/* The index of the first entry with at least that id; list->n if there is none. */
int former_roles_seek(const struct former_roles *list, uint32_t id);

#endif
