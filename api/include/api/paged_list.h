/*
 * An append-only list of byte strings that is kept in compressed pages. Only the page that is being
 * written and the one that was read last are uncompressed. It is part of sherd::archive.
 */
#ifndef API_PAGED_LIST_H
#define API_PAGED_LIST_H

#include "base/arena.h"

struct paged_list;

/* The list lives in the arena. No function checks the arena's limit, or parks. */
struct paged_list *paged_list_create(struct arena *a);
/* Returns the number of the item, which counts from 0. */
uint32_t paged_list_add(struct paged_list *l, struct slice bytes);
/* The result is valid until the next call for this list. */
struct slice paged_list_get(struct paged_list *l, uint32_t item);
uint32_t paged_list_count(const struct paged_list *l);
/* The sum of the items' lengths. */
size_t paged_list_bytes(const struct paged_list *l);

#endif
