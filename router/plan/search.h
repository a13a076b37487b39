/*
 * What inverted indexes can tell of a scan's conditions. A scan with a search is one of the primary
 * index, with all its filters, that skips the rows which the search does not find (exec/search.c).
 */
#ifndef ROUTER_PLAN_SEARCH_H
#define ROUTER_PLAN_SEARCH_H

#include "catalog/opclass.h"
#include "pnode.h"

struct search {
    bool
        is_any; /* one of the parts, or of the elements of `value`, is enough; else all parts hold */
    int nparts;
    struct search **parts;
    /* Without parts: */
    const Sherd__V1__IndexDesc *index;
    size_t column;
    struct term_condition condition;
    struct expr *value; /* known when the scan begins */
};

/* NULL: no inverted index helps. */
struct search *search_plan(struct planner *p, const struct rel *table, int nconds,
                           struct expr **conds, bool warns);
/* to_positions() of its values. */
void search_bind(struct planner *p, struct search *s);

#endif
