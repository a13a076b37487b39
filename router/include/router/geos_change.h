/*
 * After a change of sql.geos_version, stored rows may no longer match their generated columns, checks
 * and partition bounds. A table with such an expression is unchecked until it passes sherd_check().
 */
#ifndef ROUTER_GEOS_CHANGE_H
#define ROUTER_GEOS_CHANGE_H

#include "base/buf.h"
#include "base/status.h"

struct fiber;
struct router;

/* Names the expressions of the unchecked tables, even if it fails to record a change or its end. */
struct status *geos_change_survey(struct fiber *f, struct router *r,
                                  struct buf *out_names) STATUS_MUST_CHECK;
/* Records that the table's committed rows are right with this node's GEOS. */
struct status *geos_change_note_checked(struct fiber *f, struct router *r,
                                        uint32_t table_id) STATUS_MUST_CHECK;

#endif
