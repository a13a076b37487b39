/* Reading one column of one stored row, outside any plan. */
#ifndef ROUTER_EXEC_POINT_READ_H
#define ROUTER_EXEC_POINT_READ_H

#include "exec/exec.h"

/* The fragment for the row with this encoded primary key. */
struct fragment point_read(struct arena *a, const Sherd__V1__TableDesc *t, struct slice key,
                           int ordinal);

#endif
