/*
 * What is needed only while descriptors name their roles (catalog/role_refs.h). This file goes with FEATURE_ROLE_IDS,
 * once no upgrade can begin below cluster version 13.
 *
 * schema/references.h follows only ids. So a transaction that writes a name commits only if the name still has the same
 * oid, and puts typeuse/<oid>, which DROP ROLE and RENAME compare. The later of the two fails. It also puts the key of the
 * first role, which stands for all names: after the upgrade, RENAME compares only that one.
 */
#ifndef ROUTER_DDL_ROLE_NAMES_H
#define ROUTER_DDL_ROLE_NAMES_H

#include "ddl/ddl.h"

/* Call it before the descriptor with the role's name is added to the transaction. */
void role_uses_add(struct schema_txn *s, const Sherd__V1__RoleDesc *role);
/* For a change outside a schema transaction that may write names. */
void role_names_note_write(struct ddl *d);

/* Adds to the change the descriptors other than those of roles that still have the role's name. It is refused if
 * another change writes that name first. */
struct status *role_names_follow_rename(struct ddl *d, const Sherd__V1__RoleDesc *role,
                                        const char *new_name) STATUS_MUST_CHECK;
/* The same for the memberships in a private copy of a role's descriptor. */
void role_names_rename_in(struct ddl *d, Sherd__V1__RoleDesc *io, const Sherd__V1__RoleDesc *role,
                          const char *new_name);

/* Sets *io_has if one of the descriptors that the change puts has the name. */
struct status *role_names_find(struct fiber *f, const Sherd__V1__MetaTxnRequest *change,
                               const char *name, bool *io_has) STATUS_MUST_CHECK;

#endif
