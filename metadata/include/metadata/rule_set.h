/*
 * The rule set holds the cluster's time zones. While it exists, nodes also use the release's mathematics.
 * A cluster that began before FEATURE_RULE_SETS lacks it until its upgrade is finished, and uses those of its hosts.
 *
 * It is a descriptor of the catalog. So a schema change writes it, and all routers learn of it before that commits.
 * Backups do not copy it: restored objects follow the rules of the cluster that they are restored into.
 */
#ifndef METADATA_RULE_SET_H
#define METADATA_RULE_SET_H

#include "base/zone/set.h"
#include "metadata/catalog.h"

#define RULE_SET_KEY "rules/current"

/* NULL if the cluster has none. */
const Sherd__V1__RuleSet *catalog_rule_set(const struct catalog *c);
/* Never NULL: without a rule set it is zone_set_host(). */
const struct zone_set *catalog_zones(const struct catalog *c);
/* The value of the key for zones that zone_set_check() has accepted. The result points to their bytes. */
Sherd__V1__RuleSet *rule_set_make(struct arena *a, struct slice packed_zones);

#endif
