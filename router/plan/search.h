/*
 * Unions and intersections of indexes, and all use of inverted indexes. A scan with a search is one
 * of the primary index, with all its filters, that skips the rows which the search does not find
 * (exec/read/search.c).
 */
#ifndef ROUTER_PLAN_SEARCH_H
#define ROUTER_PLAN_SEARCH_H

#include "catalog/opclass.h"
#include "pnode.h"

struct access_request;
struct span_list;

struct search {
    bool
        is_any; /* one of the parts, or of the elements of `value`, is enough; else all parts hold */
    int nparts;
    struct search **parts;
    /* Without parts: */
    const Sherd__V1__IndexDesc *index;
    /* An inverted index: */
    size_t column;
    struct term_condition condition;
    struct expr *value; /* known when the scan begins */
    /* An ordered index: */
    struct scan *entries;          /* has its key condition */
    const struct span_list *spans; /* in a round of a lookup join; otherwise NULL */
    /* Estimates: */
    double share;   /* of the table's rows that it finds */
    double cost;    /* of finding their keys */
    bool is_sure;   /* the share comes from statistics and known values */
    bool has_terms; /* it uses an inverted index */
};

/* NULL: no search helps. Sets narrows[i] for the conditions that it uses. */
struct search *search_plan(struct planner *p, const struct access_request *q, bool *narrows);
/* A copy for the plan, whose values are over the columns of `outer`, which may be NULL. */
struct search *search_bind(struct planner *p, const struct rel *table, const struct search *s,
                           const struct pnode *outer);

#endif
