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

/* The owner of its file, or NULL for that of the running fiber. */
struct sorter *sorter_create(struct account *owner);
void sorter_destroy(struct sorter *s); /* NULL is fine */
/* Copies the item. */
struct status *sorter_add(struct fiber *f, struct sorter *s,
                          const struct sorted *item) STATUS_MUST_CHECK;
/* For who may read it at any time: there is no room to sort more at once. */
bool sorter_has_enough(const struct sorter *s);
bool sorter_has_file(const struct sorter *s);
/* The item is valid until the next call; nothing is added in between. *out NULL: that was all, and
 * the sorter is as new. */
struct status *sorter_next(struct fiber *f, struct sorter *s,
                           const struct sorted **out) STATUS_MUST_CHECK;

#endif
