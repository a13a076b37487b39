/* The privileges on the functions of a built-in extension, which have no descriptors that acl_follow()
 * could see. Both functions add to the change. Implemented in acl_store.c. */
#ifndef ROUTER_DDL_ACCESS_EXTENSION_RIGHTS_H
#define ROUTER_DDL_ACCESS_EXTENSION_RIGHTS_H

#include "ddl/ddl.h"

/* Applies the default privileges to a new extension. */
void acl_give_extension(struct ddl *d, const Sherd__V1__ExtensionDesc *x);
/* Does nothing for an extension that is not built in. */
void acl_forget_extension(struct ddl *d, const Sherd__V1__ExtensionDesc *x);

#endif
