/* From the setting search_path to the ids of schemas. */
#ifndef ROUTER_CATALOG_SEARCH_PATH_H
#define ROUTER_CATALOG_SEARCH_PATH_H

#include "acl.h"

struct search_path {
    uint32_t schemas[SEARCH_PATH_MAX];
    int count;
    bool creates_temporary; /* it begins with pg_temp */
};

/* Leaves out the schemas that do not exist, and those that `who` may not use. `user` is what "$user"
 * stands for; if it is NULL, the result depends on no role. */
struct search_path search_path_resolve(struct actor who, const char *user, uint32_t temp_schema,
                                       const char *setting);

#endif
