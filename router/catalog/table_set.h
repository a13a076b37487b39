/* Tables that one statement works on, in the order of their adding. Zeroed, it is empty. */
#ifndef ROUTER_DDL_TABLE_SET_H
#define ROUTER_DDL_TABLE_SET_H

#include "base/arena.h"

#include "sherd/v1/catalog.pb-c.h"

struct table_set {
    const Sherd__V1__TableDesc **tables; /* moves when one is added */
    uint32_t *ids;                       /* sorted */
    int count, cap;
};

/* Nothing happens when it is there already. */
void table_set_add(struct table_set *s, struct arena *a, const Sherd__V1__TableDesc *t);
bool table_set_has(const struct table_set *s, uint32_t table_id);

#endif
