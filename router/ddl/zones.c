/* See router/zones.h. */
#include "router/zones.h"

#include "catalog/site.h"
#include "metadata/rule_set.h"
#include "router/rules.h"
#include "schema/change.h"
#include "sql/zone/rules.h"

#include <stdio.h>

/* A cluster without a rule set is about to get the shipped zones. */
static const struct zone_set *zones_to_replace(const struct catalog *c)
{
    return catalog_rule_set(c) != NULL ? catalog_zones(c) : zone_set_open(zones_shipped());
}

struct status *zones_load(struct fiber *f, struct router *r, struct slice packed, bool force,
                          struct zones_loaded *out)
{
    TRY(meta_refresh(f, r->meta));
    TRY(site_need_writable(r, "sherd zones load"));
    TRY(version_need(meta_version(r->meta), FEATURE_RULE_SETS));
    SCOPED_CATALOG(c, r);
    const struct zone_set *former = zones_to_replace(c);
    TRY(zone_set_check(packed, former, out->version));
    (void)snprintf(out->former_version, sizeof(out->former_version), "%s",
                   zone_set_version(former));
    const char *shipped = zone_set_version(zone_set_open(zones_shipped()));
    if (force && zone_version_is_newer(shipped, out->version)) { /* See rules_advance(). */
        return status_sql(
            INVALID, "55000",
            "tzdata %s is older than %s, which this release includes and would restore",
            out->version, shipped);
    }
    bool is_same = zone_set_id_of(packed) == zone_set_id(former);
    if (!is_same && !force && !zone_version_is_newer(out->version, out->former_version)) {
        return status_hint(status_sql(INVALID, "55000",
                                      "tzdata %s is not newer than the cluster's, which is %s",
                                      out->version, out->former_version),
                           "Update the package tzdata, or add --force to load this version.");
    }
    out->has_changed = !is_same;
    return is_same && catalog_rule_set(c) != NULL ? NULL : rules_switch(f, r, packed);
}
