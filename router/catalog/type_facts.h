/* What PostgreSQL's catalogs record of each built-in type: operator class, storage, I/O functions. */
#ifndef ROUTER_CATALOG_TYPE_FACTS_H
#define ROUTER_CATALOG_TYPE_FACTS_H

#include "sql/types.h"

struct io_function {
    uint32_t oid;
    const char *name;
};

struct type_facts {
    type_oid type;
    uint32_t opclass;
    const char *opclass_name;
    uint32_t family;
    char storage;
    struct io_function io[4]; /* input, output, receive, send */
};

/* Those of the type, or of its kind: all arrays share theirs, as do enums, rows and ranges. */
const struct type_facts *type_facts_of(type_oid type);
size_t type_facts_count(void);
const struct type_facts *type_facts_at(size_t i);

uint32_t type_opclass(type_oid type); /* the default btree operator class; 0 = none */
const char *type_opclass_name(type_oid type);
char type_storage_of(type_oid type);
/* Its output and send functions (system_types.c). */
void type_send_functions(type_oid type, uint32_t *out_output, uint32_t *out_send);
/* pg_proc's name of an input, output, receive or send function; NULL: not one. */
const char *type_function_name(uint32_t oid);
uint32_t type_function_oid(const char *name); /* 0: none */

#endif
