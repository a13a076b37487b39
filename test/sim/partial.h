/*
 * Partial failures, in place of the nemesis: faults that last for seconds, and that leave a majority
 * connected directly or through one other node. progress.h checks what clients see of them.
 */
#ifndef TEST_SIM_PARTIAL_H
#define TEST_SIM_PARTIAL_H

#include <stdbool.h>

bool partial_has_fault(const char *name);
/* Before the first boot: puts the cluster on simulated TCP (test/lib/sim_tcp.h). */
void partial_prepare(void);
/* Runs the world through one or two faults, and heals them. NULL: the seed chooses which. */
void partial_run(const char *only);

#endif
