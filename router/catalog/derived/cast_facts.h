/* What pg_cast says of the built-in casts. */
#ifndef ROUTER_CATALOG_DERIVED_CAST_FACTS_H
#define ROUTER_CATALOG_DERIVED_CAST_FACTS_H

#include "sql/calls.h"

struct cast_facts {
    char method;       /* 'f' by a function, 'i' through text, 'b' binary-coercible */
    uint32_t function; /* 0 unless the method is 'f' */
};

/* Returns PostgreSQL's method, which differs from sherd's where the two store a type differently. */
struct cast_facts cast_facts_of(const struct cast_row *c);
/* Returns the method between any two types. A cast that pg_cast does not list goes through text. */
char cast_method_between(type_oid from, type_oid to);

#endif
