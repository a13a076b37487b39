/*
 * The inside of a loop, shared by loop.c, its two implementations and the fiber scheduler.
 *
 * The common part keeps the timers (a binary heap in order of due time, then of arming), the
 * deferred tasks (FIFO), the tasks of the next turn, and the mailbox (a stack that any thread
 * pushes to and the owner takes whole). An implementation embeds struct loop as its first member,
 * supplies loop_ops, and drives the common part from its own source of time and events.
 */
#ifndef BASE_LOOP_INTERNAL_H
#define BASE_LOOP_INTERNAL_H

#include "base/loop.h"
#include "base/loop/cluster_clock.h"
#include "lease_guard_state.h"

#include <stddef.h>

struct cluster_clock { /* cluster_clock.c. The offsets count from the monotonic clock. */
    struct clock_news news;
    _Atomic int64_t offset_us, timestamp_offset_us;
    _Atomic int64_t witnessed_offset_us, witnessed_timestamp_offset_us, agreed_until_us;
    _Atomic uint64_t last_step;
    _Atomic bool is_set, is_disputed;
};

struct loop {
    const struct loop_ops *ops;
    uint64_t now_ns; /* time of this turn, unless is_now_old: then it is read at the first need */
    bool is_now_old;
    bool is_now_kept; /* false: time stands still in a turn, and reading it is cheap (simulator) */
    uint64_t cpu_ns, cpu_step_ns; /* the CPU clock of a simulated loop: base/cpu.h */
    struct timer **heap; /* heap[1] is due first; heap[0] is not used */
    size_t heap_len;     /* entries, heap[1 .. heap_len] */
    size_t heap_cap;
    uint64_t timer_seq;
    struct list deferred;
    struct list next_turn;         /* tasks that let a poll for events pass first */
    struct task *mailbox;          /* atomic; linked by link.next, newest first */
    struct fiber_sched *sched;     /* of fiber.c, made at the first fiber */
    struct aside_pool *aside; /* or NULL */
    void (*ready)(struct loop *l); /* or NULL: the deferred queue or next_turn became non-empty */
    struct loops *set;             /* of base/loops.h, or NULL */
    unsigned index;                /* in the set */
    uint64_t busy_ns;              /* atomic */
    uint64_t last_turn_ns;         /* how long it took; 0 if the loop has slept since */
    int computing;                 /* atomic */
    struct metric *m_busy;         /* NULL without a set */
    bool expects_post;             /* loop_expect_post() was called in this turn */
    struct lease_guard guard;
    uint64_t mail_count;           /* how often the mailbox had something */
    uint64_t lendable_from_ns;     /* atomic; UINT64_MAX while it is borrowed: base/loop/borrow.h */
    struct cluster_clock clock;    /* of loop 0 */
};

/* The loop whose code this thread is running, or NULL. */
extern _Thread_local struct loop *loop_running;

void loop_common_init(struct loop *l, const struct loop_ops *ops);
void loop_common_deinit(struct loop *l);

/* The turn's time, read from the clock when it is old. */
uint64_t loop_turn_now(struct loop *l);

/* Runs t in the next turn: other events come first. For a fiber that yields. */
void loop_defer_next_turn(struct loop *l, struct task *t);

/* Moves what was posted to the deferred queue, oldest first. True when there was something. */
bool loop_take_mailbox(struct loop *l);
bool loop_mailbox_is_empty(struct loop *l);
/* Moves the tasks of the next turn to the deferred queue. */
void loop_begin_turn(struct loop *l);
/* Fires the timers that were due when this began. */
void loop_fire_timers(struct loop *l);
/* Due time of the first timer, UINT64_MAX when there is none. */
uint64_t loop_next_due(const struct loop *l);
/* Runs deferred and posted tasks until there is none or `max` have run; stops early when *stop
 * (may be NULL) becomes true. Returns how many ran. */
size_t loop_run_deferred(struct loop *l, size_t max, const bool *stop);

/* watchdog.c: on the loop's thread. *turn changes with each turn, which ends by the second call. */
void watchdog_start(const volatile uint64_t *turn);
void watchdog_turn_ended(uint64_t turn, uint64_t elapsed_ns);
/* Before *turn goes. Nothing happens when another loop is watched. */
void watchdog_stop(const volatile uint64_t *turn);

/* aside.c: ends the threads of turn_on_thread(). */
void aside_pool_destroy(struct loop *l);

/* check.c: logs the text and the call stack, then calls fiber_abandon(). */
_Noreturn void check_abandon(const char *text);

/* fiber.c */
void fiber_sched_destroy(struct fiber_sched *sched);
/* Whether the running fiber is between turn_evaluation_begin() and its end. */
bool fiber_evaluates(void);
/* Whether the running fiber works for an account whose defects are survived (account_on_defect), in
 * code for that account alone. */
bool fiber_can_be_abandoned(void);
/* No fiber of that account is ever resumed; then its on_defect() is called. */
_Noreturn void fiber_abandon(const char *text);

/* loops.c, on loop 0: how many loops run, including those that are not up yet. */
unsigned loops_started(const struct loop *first);

#endif
