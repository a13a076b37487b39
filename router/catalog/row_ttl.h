/*
 * The row TTL of a table, which is a part of its options: docs/using/schedules.md.
 *
 * Its expression is a definition (definition.h), but every release reads and dumps options as they are
 * stored. So the text has qualified names in place of ids, and is read with an empty search path.
 * ddl/table/ttl.c keeps those names leading to the same objects.
 */
#ifndef ROUTER_CATALOG_ROW_TTL_H
#define ROUTER_CATALOG_ROW_TTL_H

#include "definition.h"

#define TTL_OPTION_PREFIX "ttl_"
#define TTL_EXPRESSION "ttl_expiration_expression"
#define TTL_COLUMN "ttl_column"
#define TTL_AFTER "ttl_expire_after"
#define TTL_SCHEDULE "ttl_job_cron"
#define TTL_BATCH "ttl_delete_batch_size"
#define TTL_PAUSE "ttl_pause"

/* The texts point into the descriptor. Those without a default are NULL if they are not set. */
struct row_ttl {
    const char *expression, *column, *after, *schedule;
    uint32_t batch_rows;
    bool is_paused;
};

bool row_ttl_is_option(const char *name);
/* False if the table has no option of a TTL. */
bool row_ttl_of(const Sherd__V1__TableDesc *t, struct row_ttl *out);
/* Sets an option of t, which is a private copy. */
void row_ttl_set(Sherd__V1__TableDesc *t, struct arena *a, const char *name, const char *value);
/* Visits the expression, if the descriptor is that of a table with one. definitions_each() leaves it
 * out. If fn replaces the text, the option is allocated anew in the arena. */
struct status *row_ttl_visit(const ProtobufCMessage *descriptor, struct arena *a,
                             definition_visit fn, void *ctx) STATUS_MUST_CHECK;
/* SQL that is true for the rows that have expired. */
const char *row_ttl_condition(const struct row_ttl *ttl, struct arena *a);

#endif
