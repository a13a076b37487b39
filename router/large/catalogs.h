/* The part of pg_description that is stored with the large objects. */
#ifndef ROUTER_LARGE_CATALOGS_H
#define ROUTER_LARGE_CATALOGS_H

#include "exec/read/system_rows.h"

FILL(large_descriptions);
FILL(pg_largeobject);
FILL(pg_largeobject_metadata);

#endif
