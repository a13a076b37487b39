/* What the texts of a domain are read over. */
#ifndef ROUTER_ANALYZE_DOMAIN_H
#define ROUTER_ANALYZE_DOMAIN_H

#include "analyze/analyze.h"

/* A table without a name whose one column is VALUE. */
const Sherd__V1__TableDesc *domain_as_table(struct arena *a, type_oid type, int32_t typmod);

#endif
