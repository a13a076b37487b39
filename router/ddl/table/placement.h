/*
 * Setting placement rules (metadata/placement.h). A statement only stores the rule, and the scheduler
 * moves the shards afterwards. A rule that the cluster's nodes cannot meet is refused with 55000, or
 * stored with a warning while sherd.check_placement is off.
 */
#ifndef ROUTER_DDL_PLACEMENT_H
#define ROUTER_DDL_PLACEMENT_H

#include "ddl/ddl.h"

/* After tuning_merge() has set these options in t: checks those that are parts of a rule, and brings
 * their values into the stored form. */
struct status *placement_check_options(struct ddl *d, Sherd__V1__TableDesc *t, size_t n,
                                       PgQuery__Node *const *options) STATUS_MUST_CHECK;

/* *io_setting is "name=value" of ALTER SYSTEM, DATABASE or ROLE ... SET. If it is a part of a rule,
 * this checks it and brings it into the stored form. role and database_id are 0 for all. */
struct status *placement_check_setting(struct ddl *d, uint32_t role, uint32_t database_id,
                                       char **io_setting) STATUS_MUST_CHECK;

/* Waits until the new tables that were staged since schema_mark() lie in their regions. */
struct status *placement_place_new_tables(struct ddl *d, int mark) STATUS_MUST_CHECK;
/* Whether a statement must fail where it would only warn that rows may lie outside their regions. */
bool placement_is_strict(const struct ddl *d);

#endif
