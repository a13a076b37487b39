/*
 * See base/loop/lease_guard.h. There is no lock: each witness voids the leases before it puts its evidence
 * away, and a check looks at the evidence before it looks at the result. A race can only void them twice.
 */
#include "base/loop/lease_guard.h"

#include "base/check.h"
#include "base/log.h"
#include "base/loop/host_clock.h"
#include "base/loops.h"
#include "loop_internal.h"

#include <errno.h>
#include <inttypes.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

enum {
    TOLERANCE_US = 2000, /* less than the margin of any lease at the default election timeout */
    STOP_US = 50000,     /* A clock that loses this much, beyond the drift, has stopped. */
    DRIFT_PARTS = 100,
    /* Reading the hypervisor's clock leaves the guest for about 2 us, which this keeps at 1 % of a core. */
    HYPERVISOR_EVERY_NS = 200000,
};

static struct lease_guard *guard_of(struct loop *l)
{
    return &(l->set != NULL ? loops_get(l, 0) : l)->guard;
}

static _Atomic uint64_t *void_ns_of(struct lease_guard *g, uint64_t subject)
{
    return subject == LEASES_ALL ? &g->all_void_ns : &g->void_ns[subject % LEASE_SUBJECT_SLOTS];
}

void lease_guard_deinit(struct lease_guard *g)
{
    if (g->lines_fd_plus_1 != 0) {
        close(g->lines_fd_plus_1 - 1);
    }
}

void lease_guard_void(struct loop *l, uint64_t subject)
{
    _Atomic uint64_t *at = void_ns_of(guard_of(l), subject);
    uint64_t now = loop_clock_ns(l), was = *at;
    while (was < now && !atomic_compare_exchange_weak(at, &was, now)) {
    }
}

/* ---- clocks ---- */

void lease_guard_clock_has_stopped(struct loop *l)
{
    guard_of(l)->distrusted_until_ns =
        loop_clock_ns(l) + ms_to_ns(LEASE_DISTRUST_MINUTES * UINT64_C(60000));
    lease_guard_void(l, LEASES_ALL);
}

bool lease_guard_distrusts_clock(struct loop *l)
{
    uint64_t until_ns = guard_of(l)->distrusted_until_ns;
    return until_ns != 0 && loop_now_ns(l) < until_ns;
}

static int64_t lead_us(int64_t other_us, uint64_t own_ns)
{
    return other_us - (int64_t)(own_ns / 1000);
}

/* The kernel slews both clocks alike, so only a step changes the lead. `now` has just been read. */
static void compare_wall_clock(struct loop *l, struct lease_guard *g, uint64_t now)
{
    int64_t known = g->wall_lead_us, wall_us = loop_host_wall_us(l), most = lead_us(wall_us, now);
    if (most >= known - TOLERANCE_US && most <= known + TOLERANCE_US) {
        return;
    }
    int64_t least = lead_us(wall_us, loop_clock_ns(l)); /* The thread may have been preempted. */
    if (most < known - TOLERANCE_US || least > known + TOLERANCE_US) {
        lease_guard_void(l, LEASES_ALL);
        g->wall_lead_us = least;
    }
}

static void compare_hypervisor(struct loop *l, struct lease_guard *g, uint64_t now)
{
    uint64_t last_ns = g->hypervisor.read_ns;
    if (!g->hypervisor.is_usable || now < last_ns + HYPERVISOR_EVERY_NS) {
        return;
    }
    int64_t known = g->hypervisor.lead_us, other_us = 0;
    if (!g->hypervisor.read(g->hypervisor.ctx, &other_us)) {
        g->hypervisor.is_usable = false;
        LOGW("leases", "could not read the hypervisor's clock, which is no longer used");
        lease_guard_void(l, LEASES_ALL);
        return;
    }
    int64_t lost_us = last_ns != 0 ? lead_us(other_us, loop_clock_ns(l)) - known : 0;
    if (lost_us >= STOP_US + (int64_t)((now - last_ns) / 1000 / DRIFT_PARTS)) {
        lease_guard_clock_has_stopped(l);
        LOGW("leases",
             "this node's clock has lost %" PRId64 " ms against the hypervisor's: the machine was "
             "paused, or the host's clock was set. The node uses quorum reads for %u minutes",
             lost_us / 1000, LEASE_DISTRUST_MINUTES);
    } else if (lost_us > TOLERANCE_US) {
        lease_guard_void(l, LEASES_ALL);
    }
    g->hypervisor.lead_us = lead_us(other_us, now);
    g->hypervisor.read_ns = now;
}

void lease_guard_compare_clocks(struct loop *l)
{
    struct lease_guard *g = guard_of(l);
    uint64_t now = loop_clock_ns(l);
    compare_wall_clock(l, g, now);
    compare_hypervisor(l, g, now);
}

void lease_guard_use_hypervisor(struct loop *l, bool (*read)(void *ctx, int64_t *out_us), void *ctx)
{
    struct lease_guard *g = guard_of(l);
    g->hypervisor.read = read;
    g->hypervisor.ctx = ctx;
    g->hypervisor.is_usable = true;
    lease_guard_compare_clocks(l);
}

/* ---- notices ---- */

void lease_guard_use_courier(struct loop *l, struct lease_courier courier)
{
    l->guard.courier = courier;
}

void lease_guard_prepare(struct loop *l, uint64_t node_id)
{
    const struct lease_courier *c = &l->guard.courier;
    if (c->prepare != NULL) {
        c->prepare(c->ctx, node_id);
    }
}

void lease_guard_tell(struct loop *l, uint64_t node_id, uint64_t subject)
{
    const struct lease_courier *c = &l->guard.courier;
    if (c->tell != NULL) {
        c->tell(c->ctx, node_id, subject);
    }
}

struct status *lease_guard_add_line(struct loop *l, int fd)
{
    struct lease_guard *g = guard_of(l);
    if (g->lines_fd_plus_1 == 0) {
        int none = 0, made = epoll_create1(EPOLL_CLOEXEC);
        if (made < 0) {
            return status_new(IO, "could not watch for notices: %s", strerror(errno));
        }
        if (!atomic_compare_exchange_strong(&g->lines_fd_plus_1, &none, made + 1)) {
            close(made);
        }
    }
    struct epoll_event readable = {.events = EPOLLIN};
    if (epoll_ctl(g->lines_fd_plus_1 - 1, EPOLL_CTL_ADD, fd, &readable) != 0) {
        return status_new(IO, "could not watch for notices: %s", strerror(errno));
    }
    g->line_count++;
    return NULL;
}

void lease_guard_remove_line(struct loop *l, int fd)
{
    struct lease_guard *g = guard_of(l);
    int result = epoll_ctl(g->lines_fd_plus_1 - 1, EPOLL_CTL_DEL, fd, NULL);
    ASSERT_MSG(result == 0, "a line was closed before it was removed");
    g->line_count--;
}

void lease_guard_read_begins(struct loop *l)
{
    guard_of(l)->reads_under_way++;
}

void lease_guard_read_ends(struct loop *l)
{
    guard_of(l)->reads_under_way--;
}

/* In the order in which a notice passes these places. An error counts as a notice. */
static bool has_waiting_notice(const struct lease_guard *g)
{
    struct epoll_event event;
    return (g->line_count > 0 && epoll_wait(g->lines_fd_plus_1 - 1, &event, 1, 0) != 0) ||
           g->reads_under_way > 0;
}

void lease_guard_note_input(struct loop *l)
{
    l->guard.is_current = false;
}

uint64_t lease_guard_check(struct loop *l, uint64_t subject)
{
    struct lease_guard *g = guard_of(l);
    if (!l->guard.is_current) {
        lease_guard_compare_clocks(l);
        if (has_waiting_notice(g)) {
            return loop_clock_ns(l);
        }
        l->guard.is_current = loop_running == l && fiber_current() != NULL;
    }
    uint64_t all_ns = g->all_void_ns, own_ns = *void_ns_of(g, subject);
    return all_ns > own_ns ? all_ns : own_ns;
}
