/* Labels and fields of users' types for jobs, which read kept texts and have no session. */
#ifndef ROUTER_SESSION_CATALOG_NAMES_H
#define ROUTER_SESSION_CATALOG_NAMES_H

#include "sql/types.h"

extern const struct type_names catalog_names; /* its context is a struct catalog */

struct catalog;
/* Looks up the stored number of an enum label. */
bool catalog_find_label(const struct catalog *c, type_oid type, struct slice name, int64_t *out);

#endif
