/*
 * A fragment names the time zones of its statement, and all of it is evaluated with those.
 *
 * Before a cluster has a rule set, its fragments are sent without an id, which earlier releases could not decode. They then
 * mean the host's zones. A fragment that no plan has made gets the router's newest zones when its scan is opened.
 */
#ifndef SQL_ZONE_FRAGMENT_H
#define SQL_ZONE_FRAGMENT_H

#include "sql/expr.h"
#include "sql/fragment.h"

/* In a router, the zones_id of a plan that uses the host's zones. It is sent as 0. Real ids are odd. */
#define FRAGMENT_HOST_ZONES UINT64_C(2)

/* The id as base/zone/set.h has it. */
static inline uint64_t fragment_zones_id(const struct fragment *fr)
{
    return fr->zones_id != FRAGMENT_HOST_ZONES ? fr->zones_id : 0;
}

/* A context for the fragment's expressions, in the arena. The process must have opened its zones. */
struct eval_ctx *fragment_eval_ctx(struct arena *a, const struct fragment *fr);

#endif
