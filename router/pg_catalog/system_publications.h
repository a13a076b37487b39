/* What publications add to the system relations and functions of other files. */
#ifndef ROUTER_PG_CATALOG_SYSTEM_PUBLICATIONS_H
#define ROUTER_PG_CATALOG_SYSTEM_PUBLICATIONS_H

#include "system_call.h"

#include "catalog/publication.h"

struct status *call_publication_tables(struct call *q);
struct status *call_is_publishable(struct call *q);
/* pg_describe_object() for the three classes of publications; NULL if there is no such object. */
const char *publication_words(struct call *q, uint32_t class_id, uint32_t oid);
/* The rows of pg_depend for the schemas of publications. */
void published_schema_dependencies(struct row_maker *m);

#endif
