/*
 * The check of progress. A client on each node writes rows of its own in all shards of a table, so
 * that only a fault can make it wait. The run fails if one of its writes takes more than 3 s, with
 * all retries, or if the leadership of a group swings between nodes.
 */
#ifndef TEST_SIM_PROGRESS_H
#define TEST_SIM_PROGRESS_H

#include <stdint.h>

/* Creates the table and starts the clients. They stop when the run ends. */
void progress_start(void);
/* A fault begins, and all waits are counted anew. The name is borrowed. */
void progress_note_fault(const char *name);
/* This node's client may wait from now on, because the fault leaves it no way out. 0: nobody may. */
void progress_excuse(uint64_t node_id);
/* At the end of a fault: no leadership has swung since it began. */
void progress_check_leaders(void);
/* The node that leads this group, or 0. */
uint64_t progress_leader(uint64_t group_id);
/* The node that leads one of the table's shards, or 0. */
uint64_t progress_some_leader(void);
uint64_t progress_longest_pause_ns(void);

#endif
