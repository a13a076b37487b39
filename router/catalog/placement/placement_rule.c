/* See placement_rule.h. The scheduler inherits in the same order: metadata/scheduler/rules.c. */
#include "placement_rule.h"

#include "catalog/acl.h"
#include "catalog/partition.h"
#include "colocation.h"

#include <string.h>
#include <strings.h>

static const Sherd__V1__AccessDesc *settings_of(const struct catalog *c, uint32_t database_id)
{
    return catalog_access(c, (struct access_id){ACL_SETTINGS, 0, 0, database_id});
}

static struct placement_rule within_database(const struct catalog *c, struct placement_rule own,
                                             uint32_t database_id)
{
    own = placement_inherit(own, placement_of_settings(settings_of(c, database_id)));
    return placement_inherit(own, placement_of_settings(settings_of(c, 0)));
}

struct placement_rule database_placement_rule(const struct catalog *c, uint32_t database_id)
{
    return within_database(c, (struct placement_rule){0}, database_id);
}

struct placement_rule table_placement_rule(const struct catalog *c, const Sherd__V1__TableDesc *t)
{
    const Sherd__V1__TableDesc *host =
        table_host_id(t) != 0 ? catalog_table_by_id(c, table_host_id(t)) : NULL;
    struct placement_rule rule = {0};
    for (const Sherd__V1__TableDesc *x = host != NULL ? host : t; x != NULL;
         x = partition_parent(c, x)) {
        rule = placement_inherit(rule, placement_of_table(x));
    }
    return within_database(c, rule, t->database_id);
}

struct placement_rule oracle_placement_rule(const struct catalog *c)
{
    return placement_of_oracle(settings_of(c, 0));
}

const char *placement_setting_part(const char *name)
{
    static const char *const parts[] = {"replicas", "regions", "leader_region", "oracle_region"};
    size_t prefix = strlen(PLACEMENT_SETTING_PREFIX);
    if (strncasecmp(name, PLACEMENT_SETTING_PREFIX, prefix) != 0) {
        return NULL;
    }
    for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++) {
        if (strcasecmp(name + prefix, parts[i]) == 0) {
            return parts[i];
        }
    }
    return NULL;
}
