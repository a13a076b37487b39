/* Statistics of tables (stats/stats.h) as parts of the rows of other system relations. */
#ifndef ROUTER_DDL_SYSTEM_STATS_H
#define ROUTER_DDL_SYSTEM_STATS_H

#include "system_internal.h"

/* relpages and reltuples. t: the table, also of an index; or NULL. */
void put_class_size(struct row_maker *m, const Sherd__V1__TableDesc *t,
                    const Sherd__V1__IndexDesc *ix);
/* Of pg_stat_user_tables, from n_live_tup on. counted: inserted less deleted rows. */
void put_analyzed(struct row_maker *m, const Sherd__V1__TableDesc *t, int64_t counted);

#endif
