/* Fixed oids, which lie below those of users' objects. */
#ifndef ROUTER_CATALOG_BUILTIN_IDS_H
#define ROUTER_CATALOG_BUILTIN_IDS_H

enum { ROLE_POSTGRES = 12, CLASS_PG_AM = 2601, CLASS_PG_COLLATION = 3456 };

#endif
