/* The wall clock of this machine. loop_wall_us() is the cluster's time instead: base/loop/cluster_clock.h. */
#ifndef BASE_LOOP_HOST_CLOCK_H
#define BASE_LOOP_HOST_CLOCK_H

#include <stdint.h>

struct loop;

int64_t loop_host_wall_us(struct loop *l);
/* How far it is ahead of loop_clock_ns(). This changes only when the wall clock is stepped. */
int64_t loop_host_offset_us(struct loop *l);

#endif
