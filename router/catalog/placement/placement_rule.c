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

struct placement_rule rule_among_tables(const struct catalog *c, const Sherd__V1__TableDesc *t)
{
    const Sherd__V1__TableDesc *host =
        table_host_id(t) != 0 ? catalog_table_by_id(c, table_host_id(t)) : NULL;
    struct placement_rule rule = {0};
    for (const Sherd__V1__TableDesc *x = host != NULL ? host : t; x != NULL;
         x = partition_parent(c, x)) {
        rule = placement_inherit(rule, placement_of_table(x));
    }
    return rule;
}

struct placement_rule table_placement_rule(const struct catalog *c, const Sherd__V1__TableDesc *t)
{
    return within_database(c, rule_among_tables(c, t), t->database_id);
}

bool table_adopt_rule(struct arena *a, Sherd__V1__TableDesc *t, struct placement_rule rule)
{
    struct placement_rule own = placement_of_table(t);
    rule.regions = own.regions == NULL ? rule.regions : NULL;
    rule.replicas = own.replicas == 0 ? rule.replicas : 0;
    rule.leader_region = own.leader_region == NULL ? rule.leader_region : NULL;
    size_t count = 0;
    char **parts = placement_as_options(a, &rule, &count);
    char **options = ARENA_ARRAY(a, char *, t->n_options + count + 1);
    for (size_t i = 0; i < t->n_options + count; i++) {
        options[i] = i < t->n_options ? t->options[i] : parts[i - t->n_options];
    }
    t->options = options;
    t->n_options += count;
    return count > 0;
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
