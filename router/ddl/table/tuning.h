/*
 * What PostgreSQL's storage and planner are tuned with: storage parameters, UNLOGGED, CLUSTER ON,
 * REPLICA IDENTITY, and a column's statistics target, storage and compression. Only change streams
 * look at any of it. It is checked and kept, so that the catalogs and a dump say what the schema said.
 */
#ifndef ROUTER_DDL_TUNING_H
#define ROUTER_DDL_TUNING_H

#include "alter.h"

/* Sets or resets these in a descriptor's list of "name=value". */
void tuning_merge(struct ddl *d, size_t n, PgQuery__Node *const *options, bool is_reset,
                  size_t *io_n, char ***io_kept);
struct status *tuning_compression(struct ddl *d, Sherd__V1__ColumnDesc *c,
                                  const char *method) STATUS_MUST_CHECK;
struct status *tuning_storage(struct ddl *d, Sherd__V1__ColumnDesc *c,
                              const char *name) STATUS_MUST_CHECK;
/* The number in SET STATISTICS. DEFAULT, which has no node, is -1. */
int32_t tuning_target(const PgQuery__Node *value);
/* A foreign key must not outlive the rows that it refers to: 42P16. */
struct status *tuning_may_refer(struct ddl *d, const Sherd__V1__TableDesc *t,
                                const Sherd__V1__TableDesc *ref) STATUS_MUST_CHECK;

/* Commands of ALTER TABLE and ALTER INDEX. */
struct status *tune_column(struct ddl *d, const Sherd__V1__TableDesc *old,
                           const PgQuery__AlterTableCmd *c) STATUS_MUST_CHECK;
struct status *tune_table(struct ddl *d, const Sherd__V1__TableDesc *old,
                          const PgQuery__AlterTableCmd *c) STATUS_MUST_CHECK;
struct status *tune_index(struct ddl *d, const struct relation *r,
                          const PgQuery__AlterTableCmd *c) STATUS_MUST_CHECK;
/* Whether a table option says where the rows lie. */
bool is_placement(const char *name);

#endif
