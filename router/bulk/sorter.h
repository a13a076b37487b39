/*
 * Sorts byte strings, however many: by group, then by key, then in the order of their coming.
 *
 * What does not fit its memory goes to a temporary file in sorted stretches, which are merged while
 * they are read. Without the right to such a file (base/temp.h) all stays in memory, up to 53200.
 */
#ifndef ROUTER_BULK_SORTER_H
#define ROUTER_BULK_SORTER_H

#include "base/fiber.h"
#include "txn/sorted.h"

struct sorter;

struct sorter *sorter_create(void);
void sorter_destroy(struct sorter *s); /* NULL is fine */
/* Copies the item. */
struct status *sorter_add(struct fiber *f, struct sorter *s,
                          const struct sorted *item) STATUS_MUST_CHECK;
/* For who may read it at any time: sorting more at once gains little, or has no room. */
bool sorter_has_enough(const struct sorter *s);
/* The item is valid until the next call; nothing is added in between. *out NULL: that was all, and
 * the sorter is as new. */
struct status *sorter_next(struct fiber *f, struct sorter *s,
                           const struct sorted **out) STATUS_MUST_CHECK;

#endif
