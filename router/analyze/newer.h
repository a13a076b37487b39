/* The gate for SQL that PostgreSQL added after version 15. */
#ifndef ROUTER_ANALYZE_NEWER_H
#define ROUTER_ANALYZE_NEWER_H

#include "analyze.h"

/* 0A000 until every node knows that SQL: none of it may be stored or sent to a shard before. */
struct status *analyze_need_17(const struct analyzer *z) STATUS_MUST_CHECK;

#endif
