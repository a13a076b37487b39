/*
 * Whether this process may use the techniques that trade portability for latency (node.low_latency):
 * polling gRPC's epoll descriptor on the event loop, spinning briefly for an expected reply, and
 * writing to many sockets with one io_submit().
 */
#ifndef BASE_LOW_LATENCY_H
#define BASE_LOW_LATENCY_H

#include <stdbool.h>

/* It is on by default. Set it before the first socket or gRPC channel is opened. */
void low_latency_set(bool is_on);
bool low_latency_is_on(void);

/* If a CPU quota leaves each loop less than a core, spinning takes time from its work. From any thread. */
void low_latency_note_quota(bool is_tight);
bool low_latency_may_spin(void);

#endif
