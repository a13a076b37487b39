/* Decoding or freeing a whole catalog can take seconds. These functions do not block the loop for that long. */
#ifndef METADATA_LARGE_CATALOG_H
#define METADATA_LARGE_CATALOG_H

#include "metadata/catalog.h"

/* As catalog_cache_create(). A large catalog is decoded once, and the node's other loops share it. */
struct catalog_cache *catalog_cache_load(struct fiber *f, struct meta_client *c);
/* As catalog_unref(). */
void catalog_release(struct fiber *f, struct catalog *c);

#endif
