/* The steps of the job that read or write rows. They run as SQL in a session of the server. */
#ifndef ROUTER_REBUILD_ROWS_H
#define ROUTER_REBUILD_ROWS_H

#include "catalog/derived/rule_marks.h"
#include "ddl/ddl.h"

/* Why rows keep their old values. */
enum column_obstacle {
    OBSTACLE_NONE,
    OBSTACLE_ROWS,      /* Some rows refuse the new value. */
    OBSTACLE_REFERENCE, /* A value that a foreign key refers to would change. */
    OBSTACLE_SETTINGS,  /* A user's function gives other results in other sessions. */
    OBSTACLE_OUTSIDE, /* One reads a table, the clock or a setting, so the old values may be meant. */
};
/* Computes a generated column again where its value differs. With `skips_rows`, it goes on after OBSTACLE_ROWS.
 * *out_casts names the functions of users' casts that may be the obstacle, or is NULL. */
struct status *rebuild_column(struct ddl *d, const Sherd__V1__TableDesc *t,
                              const Sherd__V1__ColumnDesc *c, bool skips_rows,
                              enum column_obstacle *out, const char **out_casts) STATUS_MUST_CHECK;
/* Whether sherd_check() finds rows that violate the object. An index needs a complete copy for that. */
struct status *rebuild_verify(struct ddl *d, const Sherd__V1__TableDesc *t, struct ruled o,
                              bool *out_is_violated) STATUS_MUST_CHECK;
/* Writes all rows under new keys, with the table locked. */
struct status *rebuild_primary_key(struct ddl *d, const Sherd__V1__TableDesc *t) STATUS_MUST_CHECK;

#endif
