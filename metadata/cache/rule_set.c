/* See metadata/rule_set.h. */
#include "metadata/rule_set.h"

#include "api/pb.h"
#include "catalog_impl.h"

const Sherd__V1__RuleSet *catalog_rule_set(const struct catalog *c)
{
    const struct omap_entry *e = catalog_entry(c, slice_str(RULE_SET_KEY));
    return e != NULL ? e->object : NULL;
}

const struct zone_set *catalog_zones(const struct catalog *c)
{
    const Sherd__V1__RuleSet *rules = catalog_rule_set(c);
    const struct zone_set *known = zone_set_with_id(rules != NULL ? rules->zones_id : 0);
    return known != NULL || rules == NULL ? known : zone_set_open(pb_slice(rules->zones));
}

Sherd__V1__RuleSet *rule_set_make(struct arena *a, struct slice packed_zones)
{
    const struct zone_set *zones = zone_set_open(packed_zones);
    Sherd__V1__RuleSet *rules = ARENA_NEW(a, Sherd__V1__RuleSet);
    sherd__v1__rule_set__init(rules);
    rules->zones_version = arena_strdup(a, zone_set_version(zones));
    rules->zones = pb_bytes(packed_zones);
    rules->zones_id = zone_set_id(zones);
    return rules;
}
