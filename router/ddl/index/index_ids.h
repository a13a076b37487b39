/*
 * A table numbers its indexes with 32 bits, and never uses a number twice, because keys begin with it. TRUNCATE, a
 * rewrite and REINDEX take new numbers without any object id, so they stop early. That leaves one number for each
 * object id, which is what all other ways to make an index take.
 */
#ifndef ROUTER_DDL_INDEX_INDEX_IDS_H
#define ROUTER_DDL_INDEX_INDEX_IDS_H

#include "base/status.h"
#include "metadata/catalog.h"

/* Refuses if the table has too few numbers left. From half of them on, it raises ObjectIdsRunOut. */
struct status *index_ids_admit_rewrite(const Sherd__V1__TableDesc *t) STATUS_MUST_CHECK;

#endif
