/* Ids for new catalog objects, which a router reserves in blocks from the metadata group. */
#ifndef ROUTER_SCHEMA_OBJECT_IDS_H
#define ROUTER_SCHEMA_OBJECT_IDS_H

#include "router/router.h"

/* Takes `count` consecutive ids. */
struct status *object_ids_take(struct fiber *f, struct router *r, uint32_t count,
                               uint32_t *out_first) STATUS_MUST_CHECK;
/* Refuses once this router has reached the last ids, which are kept for permanent objects. So a cluster whose
 * temporary tables have used up the rest can still be changed, backed up and restored. */
struct status *object_ids_admit_temporary(struct router *r) STATUS_MUST_CHECK;

/* Every schema change, TRUNCATE and strong table lock has a job. Their ids have 64 bits, so one object id stands
 * for a million of them. They lie above all other ids under job/, and below timestamps. */
struct status *object_ids_take_for_job(struct fiber *f, struct router *r,
                                       uint64_t *out_id) STATUS_MUST_CHECK;

#endif
