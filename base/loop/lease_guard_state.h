/* What a loop keeps for base/loop/lease_guard.h. All zeros is its first state. */
#ifndef BASE_LOOP_LEASE_GUARD_STATE_H
#define BASE_LOOP_LEASE_GUARD_STATE_H

#include "base/loop/lease_guard.h"

enum { LEASE_SUBJECT_SLOTS = 251 }; /* Subjects that share a slot only renew more often. */

struct lease_guard {
    struct lease_courier courier;
    /* Only a fiber sets this, when it has consulted the witnesses. Whatever may bring input clears it: a poll, or
     * a task that is not a fiber. Before each task it moves to the second flag, from which a fiber takes it back. */
    bool is_current, was_current;

    /* The rest is used only in loop 0, for the whole node. */
    _Atomic uint64_t all_void_ns, void_ns[LEASE_SUBJECT_SLOTS];
    _Atomic uint64_t distrusted_until_ns;
    _Atomic int64_t wall_lead_us; /* over the loop's clock */
    _Atomic int lines_fd_plus_1;  /* an epoll instance, made for the first line */
    _Atomic unsigned line_count, reads_under_way;
    struct {
        bool (*read)(void *ctx, int64_t *out_us);
        void *ctx;
        _Atomic bool is_usable;
        _Atomic uint64_t read_ns;
        _Atomic int64_t lead_us; /* It was at most this far ahead then. */
    } hypervisor;
};

void lease_guard_deinit(struct lease_guard *g);

#endif
