/*
 * Wall clocks that jump by seconds to years, in both directions, on one, some or all nodes. A jump lasts from
 * milliseconds until the faults end. Meanwhile no node's witnessed time, by which things expire, may be early,
 * no time may fall behind, and no timestamp may count as older than it is.
 */
#ifndef SIM_WRONG_CLOCKS_H
#define SIM_WRONG_CLOCKS_H

#include <stdint.h>

void wrong_clocks_start(void);
/* It also changes the rate of that node's clocks. */
void wrong_clocks_strike(uint64_t node_id);
/* A wrong clock outlasts a crash. */
void wrong_clocks_boot(uint64_t node_id);
void wrong_clocks_heal(void);

#endif
