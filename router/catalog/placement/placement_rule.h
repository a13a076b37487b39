/* The placement rules (metadata/placement.h) that are in force, with all that they inherit. */
#ifndef ROUTER_CATALOG_PLACEMENT_RULE_H
#define ROUTER_CATALOG_PLACEMENT_RULE_H

#include "metadata/placement.h"
#include "router/env.h"

/* database_id 0: the rule of the cluster. */
struct placement_rule database_placement_rule(const struct catalog *c, uint32_t database_id);
/* t need not be in the catalog, but its parents are. */
struct placement_rule table_placement_rule(const struct catalog *c, const Sherd__V1__TableDesc *t);
/* The same without the parts that only the database or the cluster states. */
struct placement_rule rule_among_tables(const struct catalog *c, const Sherd__V1__TableDesc *t);
/* Adds the parts of the rule that t, a private copy, does not state itself. Returns whether there were any. */
bool table_adopt_rule(struct arena *a, Sherd__V1__TableDesc *t, struct placement_rule rule);
struct placement_rule oracle_placement_rule(const struct catalog *c);

/* The part of a rule that a setting of this name states, such as "replicas" or "oracle_region"; NULL
 * for any other setting. */
const char *placement_setting_part(const char *name);

#endif
