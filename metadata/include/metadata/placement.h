/*
 * Placement rules: how many voting replicas the shards of a table have, in which regions these may
 * lie, and in which region their leader is. A region is the value of the first level of a node's
 * locality: "eu" of "region=eu,zone=b".
 *
 * A rule is stored as text among other options, so whatever keeps those keeps the rule:
 *
 *   a table       TableDesc.options     replicas=5, regions=eu,us, leader_region=eu
 *   a database    AccessDesc.settings   sherd.replicas=5, sherd.regions=..., sherd.leader_region=...
 *   the cluster   AccessDesc.settings   the same three, and sherd.oracle_region=eu
 *
 * Each part that a rule leaves unset is inherited: by a partition from its parent, by a table from
 * its database, by a database from the cluster. A co-located table has the rule of the table in whose
 * buckets it lies.
 *
 * The functions here only compute. Routers use them to refuse and to show rules, and the scheduler
 * uses them to act on rules (rules.h).
 */
#ifndef METADATA_PLACEMENT_H
#define METADATA_PLACEMENT_H

#include "base/arena.h"
#include "base/status.h"
#include "sherd/v1/catalog.pb-c.h"

#define PLACEMENT_SETTING_PREFIX "sherd."
#define PLACEMENT_ORACLE_SETTING "sherd.oracle_region"

struct placement_rule {
    uint32_t replicas;         /* 0: not set */
    const char *regions;       /* separated by commas; NULL: not set; "": any */
    const char *leader_region; /* NULL: not set; "": any */
};

/* Whether this is the name of one of a rule's three parts, without a prefix. */
bool placement_is_option(const char *name);
/* Checks the value of such a part, or of "oracle_region", and gives the form in which it is stored:
 * regions are sorted, without spaces and repetitions. 22023 if it is wrong. */
struct status *placement_option_value(struct arena *a, const char *name, const char *value,
                                      const char **out) STATUS_MUST_CHECK;

/* The rules that a descriptor states itself. They borrow its strings. `settings` may be NULL. */
struct placement_rule placement_of_table(const Sherd__V1__TableDesc *t);
/* The options that state this rule, as placement_of_table() reads them. */
char **placement_as_options(struct arena *a, const struct placement_rule *r, size_t *out_count);
struct placement_rule placement_of_settings(const Sherd__V1__AccessDesc *settings);
/* The rule of the metadata group, whose leader is the timestamp oracle. */
struct placement_rule placement_of_oracle(const Sherd__V1__AccessDesc *settings);

/* An inherited leader region does not apply if it is none of the rule's own regions. */
struct placement_rule placement_inherit(struct placement_rule own, struct placement_rule outer);
bool placement_is_set(const struct placement_rule *r);
/* Whether the two ask for the same placement. */
bool placement_equal(const struct placement_rule *x, const struct placement_rule *y);

/* Empty if the node has no locality. */
struct slice placement_region_of(const char *locality);
bool placement_allows_replica(const struct placement_rule *r, const char *locality);
bool placement_allows_leader(const struct placement_rule *r, const char *locality);
/* Whether the rule allows fewer than three regions, so that one region has a majority by intent. */
bool placement_has_few_regions(const struct placement_rule *r);
static inline bool placement_has_leader_region(const struct placement_rule *r)
{
    return r->leader_region != NULL && r->leader_region[0] != '\0';
}

/* Why a rule cannot be met with these nodes, as the end of a sentence; NULL if it can. `localities`
 * are those of the nodes that could hold a replica. default_replicas applies if the rule names none. */
const char *placement_obstacle(struct arena *a, const struct placement_rule *r,
                               uint32_t default_replicas, const char *const *localities,
                               size_t count);

/* Where the replicas of one group are. */
struct placement_group {
    const char *localities[16];
    size_t count, voters_up;
    const char *leader_locality; /* NULL: no leader is known */
};
/* How the group departs from the rule, such as "is led from region "us""; NULL if it meets it. */
const char *placement_departure(struct arena *a, const struct placement_rule *r,
                                const struct placement_group *g);

#endif
