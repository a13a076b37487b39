/* The background work for slots: trimming journals, the limits of retention, and metrics. */
#ifndef ROUTER_STREAM_UPKEEP_H
#define ROUTER_STREAM_UPKEEP_H

#include <stdint.h>

struct router;

/* For a test that trims the journals of this database by itself; else 0. */
extern uint32_t slots_untrimmed_database;

/* On the first router of a node: starts the task. Without slots and journals it never wakes. */
void slots_upkeep_start(struct router *r);

#endif
