/*
 * Gives a row the new ids of a restore, and follows what is derived from them. Generated columns are
 * computed again, and checks and partition bounds are tested again, if an id that they read has changed.
 *
 * What no longer holds is reported as an omission (omitted.h). Its oid is that of a check constraint, that
 * of the parent for a partition's bound, or that of the table for a value that needs the user's attention.
 */
#ifndef ROUTER_ARCHIVE_DERIVED_H
#define ROUTER_ARCHIVE_DERIVED_H

#include "omitted.h"

/* Returns the descriptor of a table, a type or a routine, or NULL. */
typedef const void *(*descriptor_find)(const void *ctx, enum object_kind kind, uint32_t id);
const void *find_in_catalog(const void *catalog, enum object_kind kind, uint32_t id);
/* Whether a generated column, an index, a check, a domain or a partition key of t uses a constant id as a
 * value. That of a search configuration only selects it. */
bool table_computes_with_ids(const Sherd__V1__TableDesc *t, descriptor_find find, const void *ctx);

struct derived;
/* For the restored table t. It lives in the arena of `omitted`, to which it reports. */
struct derived *derived_open(struct fiber *f, const struct restore *x,
                             const Sherd__V1__TableDesc *t, struct omissions *omitted);
/* `from` is the layout that the row was decoded with. */
struct status *derived_renumber(struct derived *w, struct arena *a, const struct row_column *from,
                                struct datum *row) STATUS_MUST_CHECK;
/* Whether the table is a cron.job, of which derived_renumber() deactivates the jobs that have lost their roles. */
bool derived_checks_jobs(const struct derived *w);
bool derived_is_of_jobs(const Sherd__V1__OmittedIndex *x);
/* The backup may come from a cluster with another GEOS or other grids. This reports the generated columns,
 * checks and bounds that call GEOS or PROJ, and that the row does not satisfy here. It changes nothing. */
struct status *derived_test_spatial(struct derived *w, struct arena *a,
                                    struct datum *row) STATUS_MUST_CHECK;
bool derived_is_spatial(const Sherd__V1__OmittedIndex *x);
/* Whether x reports a generated column that keeps its old values. */
bool derived_is_outdated(const Sherd__V1__OmittedIndex *x);
/* Once the restore is published, an UPDATE computes such a column. This may be repeated. An error is
 * returned if a later attempt can succeed, and otherwise becomes a warning. */
struct status *derived_recompute(struct fiber *f, const struct job_run *run,
                                 const Sherd__V1__OmittedIndex *x) STATUS_MUST_CHECK;

#endif
