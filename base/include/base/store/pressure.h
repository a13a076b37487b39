/* How a writer follows the background work of a store (store.h) without waiting for it. */
#ifndef BASE_STORE_PRESSURE_H
#define BASE_STORE_PRESSURE_H

#include <stdbool.h>
#include <stdint.h>

struct store;

/* At this pressure, a few more memtables or megabytes would make store_write() block. */
#define STORE_PRESSURE_FULL 150u

/* It is 0 while flushes and compactions keep up, and rises with their backlog. */
unsigned store_pressure(struct store *s);

/* A mark for all that has been written so far. It is never 0, and never falls. */
uint64_t store_flush_mark(struct store *s);
/* Whether that is durable, as after store_flush(). Further writes bring this about by themselves. */
bool store_has_flushed(struct store *s, uint64_t mark);

#endif
