/*
 * Fibers over a loop: see base/fiber.h.
 *
 * A fiber gets its stack (stack.c) when it first runs. It is resumed only
 * by a task of its loop's deferred queue, from the loop's own stack, and always switches back
 * there: fibers never switch to each other, so a wake-up is fair and the loop's stack stays
 * shallow.
 *
 *            spawn                 task runs              fn returns
 *      (new) -----> FIBER_READY ------------> FIBER_RUNNING -------> stack recycled
 *                        ^                     |        |
 *                  wake, |               yield |        | park
 *        cancel/deadline |     FIBER_READY <---+        v
 *                        +------------------------ FIBER_PARKED
 *
 * A wake sets `is_woken`; park consumes it. A park looks at the wake first, then at cancel, then at
 * the deadline: a result that has arrived is not lost to a cancel. The deadline's timer is armed at
 * the first park under it and then left alone until the deadline changes.
 *
 * The number of stacks is limited, and the kernel may refuse one. A fiber then takes one of the other
 * size. If that is too small, its statements fail with 53200, so those who wait for it soon get an
 * answer. A fiber that finds none at all waits in line until another one ends.
 *
 * A fiber whose account had a defect is abandoned (is_lost): it is taken off what it waits on, and
 * wakes do nothing. One that is in code for all at that moment goes on until it leaves it.
 *
 * The switch is Boost.Context's jump_fcontext (assembly, saves the callee-saved registers only).
 * ASan is told of the stack's bounds at each switch, TSan of a fiber per stack.
 */
#include "base/fiber.h"

#include "memory/account_internal.h"
#include "base/check.h"
#include "base/cpu.h"
#include "base/crash/crash.h"
#include "base/log.h"
#include "base/loop/borrow.h"
#include "base/loop/parking.h"
#include "base/loops.h"
#include "base/mem.h"
#include "base/slice.h"
#include "base/turn.h"
#include "cpu_share.h"
#include "fiber_frames.h"
#include "loop_internal.h"
#include "stack_internal.h"
#include "time_meter.h"

#ifdef SHERD_ASAN
#include <sanitizer/asan_interface.h>
#include <sanitizer/common_interface_defs.h>
#include <sanitizer/lsan_interface.h>
#endif
#ifdef SHERD_TSAN
#include <sanitizer/tsan_interface.h>
#endif

/* Making a fiber for TSan costs more than most requests, so each loop reuses those that have ended.
 * That hides no race, since a loop's switches order its fibers anyway. The two functions that an
 * ended fiber never returns from are not instrumented, or they would pile up on its call stack. */
#define SPARE_TSAN_FIBERS 32
#ifdef SHERD_TSAN
#define NOT_ON_TSAN_STACK __attribute__((no_sanitize("thread")))
#else
#define NOT_ON_TSAN_STACK
#endif

/* Boost.Context's C entry points; the packaged header is C++ only. */
typedef void *fcontext_t;
struct transfer {
    fcontext_t from;
    void *data;
};
fcontext_t make_fcontext(void *stack_top, size_t size, void (*fn)(struct transfer t));
struct transfer jump_fcontext(fcontext_t to, void *data);

enum fiber_state { FIBER_READY, FIBER_RUNNING, FIBER_PARKED };

struct fiber {
    struct task task;       /* resumes it */
    struct list link;       /* in sched->fibers */
    struct list child_link; /* in fan->children, or linked to itself */
    struct list wait_link;  /* in the waiters of what it waits on: one thing at a time */
    bool is_served;         /* by what it waited on */
    struct loop *loop;
    struct fiber_sched *sched;
    fcontext_t context;
    void *const *stopped_at; /* the frame in which it last left its stack; or NULL */
    void (*fn)(struct fiber *f, void *arg);
    void *arg;
    struct fan *fan;         /* to tell at the end, or NULL */
    struct account *account; /* or NULL */
    int shared_depth;        /* > 0: in code for all */
    int mutexes;             /* held, taken since it works for its account */
    bool is_waiting;         /* linked by wait_link */
    bool is_lost;            /* abandoned: never resumed, nothing is freed */
    uint64_t deadline_ns;
    struct timer timer; /* of the deadline */
    enum fiber_state state;
    bool is_woken;
    bool is_cancelled;
    int mask_depth;           /* > 0: cancel and deadline wait for fiber_unmask() */
    bool is_cancelled_masked; /* what unmasking brings back */
    uint64_t deadline_masked;
    bool is_hard; /* parked without looking at cancel and deadline */
    bool is_ended;
    bool is_metered;
    uint64_t metered_ns; /* its CPU time so far; while it runs, less the loop's CPU clock */
    struct cpu_share share;
    struct share_queue *queue; /* of the share, or NULL */
    uint64_t shared_ns;
    bool waits_for_share;
    uint64_t parks;
    unsigned yields;          /* since it last waited */
    bool is_computing;        /* counted by loop_computing() */
    bool may_park;            /* see fiber_allow_parking() */
    bool evaluates;           /* see turn_evaluation_begin() */
    uint64_t evaluates_since; /* sched->resumed then */
    struct time_meter time;
    struct blame blame;
    struct crash_guard *guard;
    enum fiber_stack wanted;
    struct stack stack; /* its top is NULL until the fiber starts */
#ifdef SHERD_ASAN
    void *fake_stack;
#endif
#ifdef SHERD_TSAN
    void *tsan_fiber;
#endif
};

#define STACK_RETRY_MS 10 /* Another loop may have given a stack back. */
#define STACK_WARNING_MS 60000
#define COMPUTING_YIELDS 4
#define LONG_TURN_MS 20

struct fiber_sched {
    struct loop *loop;
    struct list fibers;
    struct list stackless; /* fibers that wait for a stack, by wait_link */
    struct timer stack_retry;
    struct cpu_shares *shares;
    uint64_t next_warning_ns;
    fcontext_t main_context; /* of the loop's stack, while a fiber runs */
    uint64_t resumed;        /* how often a fiber was */
    uint64_t share_of;       /* `resumed` at the first turn_share() of the running fiber */
    uint64_t share_ns;       /* when that was; in a simulated loop: how many there were */
#ifdef SHERD_ASAN
    const void *main_low;
    size_t main_size;
    void *main_fake_stack;
#endif
#ifdef SHERD_TSAN
    void *main_tsan_fiber;
    void *spare_tsan_fibers[SPARE_TSAN_FIBERS];
    size_t n_spare;
#endif
};

static _Thread_local struct fiber *current_fiber;
static _Thread_local struct blame thread_blame; /* while no fiber runs */

static void set_computing(struct fiber *f, bool is_computing)
{
    if (f->is_computing != is_computing) {
        f->is_computing = is_computing;
        __atomic_add_fetch(&f->loop->computing, is_computing ? 1 : -1, __ATOMIC_RELAXED);
    }
}

/* ---- switching ---- */

static void entry(struct transfer t);

static bool take_stack(struct fiber *f)
{
    if (!stack_get(f->wanted, &f->stack)) {
        if (loop_turn_now(f->loop) >= f->sched->next_warning_ns) {
            f->sched->next_warning_ns = loop_turn_now(f->loop) + ms_to_ns(STACK_WARNING_MS);
            LOGW("loop", "could not map a fiber stack, so requests wait or fail; check "
                         "vm.max_map_count and the limit on address space");
        }
        bool is_small = f->wanted == FIBER_STACK_SMALL;
        if (!stack_get(is_small ? FIBER_STACK_LARGE : FIBER_STACK_SMALL, &f->stack)) {
            return false;
        }
    }
    f->context = make_fcontext(f->stack.top, (size_t)(f->stack.top - f->stack.end), entry);
#ifdef SHERD_TSAN
    f->tsan_fiber = f->sched->n_spare > 0 ? f->sched->spare_tsan_fibers[--f->sched->n_spare]
                                          : __tsan_create_fiber(0);
#endif
    return true;
}

static void start_stackless(struct fiber_sched *sched)
{
    while (!list_is_empty(&sched->stackless)) {
        struct fiber *f = LIST_ITEM(sched->stackless.next, struct fiber, wait_link);
        if (!take_stack(f)) {
            timer_start(sched->loop, &sched->stack_retry, ms_to_ns(STACK_RETRY_MS));
            return;
        }
        list_unlink(&f->wait_link);
        f->is_waiting = false;
        loop_defer(f->loop, &f->task);
    }
}

static void stack_retry_fire(struct timer *t)
{
    start_stackless(CONTAINER_OF(t, struct fiber_sched, stack_retry));
}

static void free_memory(struct fiber *f)
{
    if (f->stack.top != NULL) {
#ifdef SHERD_TSAN
        if (f->is_ended && f->sched->n_spare < SPARE_TSAN_FIBERS) {
            f->sched->spare_tsan_fibers[f->sched->n_spare++] = f->tsan_fiber;
        } else {
            __tsan_destroy_fiber(f->tsan_fiber);
        }
#endif
        stack_put(&f->stack, f->context);
    }
    mem_free(f);
}

static void join_share(struct fiber *f, struct cpu_share share)
{
    if (f->queue != NULL) {
        shares_leave(f->queue);
    }
    f->share = share;
    f->queue = share.weight != 0 ? shares_join(f->sched->shares, share) : NULL;
}

static void free_fiber(struct fiber *f)
{
    struct fiber_sched *sched = f->sched;
    join_share(f, (struct cpu_share){0});
    timer_stop(&f->timer);
    list_unlink(&f->link);
    account_unref(f->account);
    free_memory(f);
    start_stackless(sched);
}

/* On the loop's stack: runs the fiber until it parks, yields or ends. */
static void resume(struct fiber *f)
{
    struct fiber_sched *sched = f->sched;
    ASSERT(current_fiber == NULL);
    ASSERT(f->state == FIBER_READY);
    f->state = FIBER_RUNNING;
    time_meter_charge(&f->time, f->loop, TIME_CPU_QUEUE, 0);
    f->waits_for_share = false;
    if (f->queue != NULL) {
        shares_begin(sched->shares, f->queue);
    }
    sched->resumed++;
    current_fiber = f;
    stack_switch(&f->stack);
    account_running = f->shared_depth > 0 ? NULL : f->account;
#ifdef SHERD_ASAN
    __sanitizer_start_switch_fiber(&sched->main_fake_stack, f->stack.end,
                                   (size_t)(f->stack.top - f->stack.end));
#endif
#ifdef SHERD_TSAN
    sched->main_tsan_fiber = __tsan_get_current_fiber();
    __tsan_switch_to_fiber(f->tsan_fiber, 0);
#endif
    struct transfer t = jump_fcontext(f->context, f);
#ifdef SHERD_ASAN
    __sanitizer_finish_switch_fiber(sched->main_fake_stack, NULL, NULL);
#endif
    if (f->queue != NULL) {
        f->shared_ns += shares_end(sched->shares, f->queue);
    }
    current_fiber = NULL;
    stack_switch(NULL);
    account_running = NULL;
    f->context = t.from;
    if (f->is_ended) {
        free_fiber(f);
    }
}

/* On the fiber's stack: back to the loop. Returns when resumed. */
NOT_ON_TSAN_STACK static void leave(struct fiber *f)
{
    if (f->state == FIBER_PARKED || f->is_ended) {
        set_computing(f, false);
        f->yields = 0;
        f->parks++;
    }
    struct fiber_sched *sched = f->sched;
    f->stopped_at = __builtin_frame_address(0);
    if (!f->is_ended) {
        time_meter_charge(&f->time, f->loop, TIME_RUNNING, 0);
        f->time.is_parked = f->state == FIBER_PARKED;
    }
    if (f->is_metered) {
        f->metered_ns += loop_cpu_ns(f->loop);
    }
#ifdef SHERD_ASAN
    __sanitizer_start_switch_fiber(f->is_ended ? NULL : &f->fake_stack, sched->main_low,
                                   sched->main_size);
#endif
#ifdef SHERD_TSAN
    __tsan_switch_to_fiber(sched->main_tsan_fiber, 0);
#endif
    struct transfer t = jump_fcontext(sched->main_context, NULL);
#ifdef SHERD_ASAN
    __sanitizer_finish_switch_fiber(f->fake_stack, &sched->main_low, &sched->main_size);
#endif
    sched->main_context = t.from;
    if (f->is_metered) {
        f->metered_ns -= loop_cpu_ns(f->loop);
    }
}

bool fiber_meter_start(struct fiber *f)
{
    if (f->is_metered) {
        return false;
    }
    f->is_metered = true;
    f->metered_ns = 0 - loop_cpu_ns(f->loop);
    return true;
}

void fiber_meter_add(struct fiber *f, uint64_t ns)
{
    f->metered_ns += ns;
}

uint64_t fiber_meter_stop(struct fiber *f)
{
    ASSERT(f->is_metered);
    f->is_metered = false;
    return f->metered_ns + loop_cpu_ns(f->loop);
}

struct cpu_share fiber_set_share(struct fiber *f, struct cpu_share share)
{
    ASSERT(f == current_fiber);
    struct cpu_share former = f->share;
    if (share.key != former.key || share.weight != former.weight) {
        if (f->queue != NULL) {
            f->shared_ns += shares_end(f->sched->shares, f->queue);
        }
        join_share(f, share);
        if (f->queue != NULL) {
            shares_begin(f->sched->shares, f->queue);
        }
    }
    return former;
}

struct cpu_share fiber_share(const struct fiber *f)
{
    return f != NULL ? f->share : (struct cpu_share){0};
}

uint64_t fiber_shared_ns(const struct fiber *f)
{
    return f->shared_ns;
}

struct status *fiber_await_share(struct fiber *f)
{
    return f->queue != NULL && shares_is_ahead(f->sched->shares, f->queue) ? fiber_yield(f) : NULL;
}

struct status *fiber_await_short_turn(struct fiber *f)
{
    uint64_t began_ns = loop_turn_now(f->loop);
    if (loop_clock_ns(f->loop) - began_ns < ms_to_ns(LONG_TURN_MS)) {
        return NULL;
    }
    set_computing(f, true); /* It counts in loop_lag_ns() while it waits. */
    return fiber_yield(f);
}

NOT_ON_TSAN_STACK static void entry(struct transfer t)
{
    struct fiber *f = t.data;
#ifdef SHERD_ASAN
    __sanitizer_finish_switch_fiber(NULL, &f->sched->main_low, &f->sched->main_size);
#endif
    f->sched->main_context = t.from;
    f->fn(f, f->arg);
    list_unlink(&f->child_link);
    if (f->fan != NULL) {
        if (f->fan->left == 1 && f->fan->waiter != NULL) {
            time_hand_over(f->fan->waiter, time_so_far(f), 0);
        }
        fan_done(f->fan);
    }
    f->is_ended = true;
    leave(f);
    ASSERT_MSG(false, "a fiber that has ended was resumed");
}

static void resume_task(struct task *t)
{
    struct fiber *f = CONTAINER_OF(t, struct fiber, task);
    if (f->stack.top != NULL || take_stack(f)) {
        f->loop->guard.is_current = f->loop->guard.was_current;
        resume(f);
        return;
    }
    f->is_waiting = true;
    list_push_back(&f->sched->stackless, &f->wait_link);
    if (!timer_is_armed(&f->sched->stack_retry)) {
        timer_start(f->loop, &f->sched->stack_retry, ms_to_ns(STACK_RETRY_MS));
    }
}

/* ---- life ---- */

static struct fiber_sched *sched_of(struct loop *l)
{
    struct fiber_sched **slot = loop_fiber_sched(l);
    if (*slot == NULL) {
        struct fiber_sched *sched = MEM_NEW(struct fiber_sched);
        sched->loop = l;
        sched->shares = shares_create(l);
        list_head_init(&sched->fibers);
        list_head_init(&sched->stackless);
        sched->stack_retry.fire = stack_retry_fire;
        *slot = sched;
    }
    return *slot;
}

/* The fibers that are left are parked for ever: only their stacks can be taken back. */
void fiber_sched_destroy(struct fiber_sched *sched)
{
    if (sched == NULL) {
        return;
    }
    struct list *item;
    while ((item = list_pop_front(&sched->fibers)) != NULL) {
        struct fiber *f = LIST_ITEM(item, struct fiber, link);
        if (!f->is_lost) { /* A lost one is all that still points at what it had. */
            free_memory(f);
        }
    }
#ifdef SHERD_TSAN
    while (sched->n_spare > 0) {
        __tsan_destroy_fiber(sched->spare_tsan_fibers[--sched->n_spare]);
    }
#endif
    shares_destroy(sched->shares);
    mem_free(sched);
}

void loop_each_share(struct loop *l, cpu_used_fn fn, void *ctx)
{
    shares_each(sched_of(l)->shares, fn, ctx);
}

void fiber_each_stopped(struct loop *l, void (*fn)(void *ctx, void *const *frame, const void *top),
                        void *ctx)
{
    LIST_FOREACH(it, &sched_of(l)->fibers)
    {
        const struct fiber *f = LIST_ITEM(it, struct fiber, link);
        if (f != current_fiber && f->stopped_at != NULL && !f->is_lost) {
            fn(ctx, f->stopped_at, f->stack.top);
        }
    }
}

static void deadline_fire(struct timer *t);

struct fiber *fiber_spawn(struct loop *l, enum fiber_stack stack,
                          void (*fn)(struct fiber *f, void *arg), void *arg)
{
    struct fiber *f = mem_alloc(sizeof(*f));
    *f = (struct fiber){.loop = l, .fn = fn, .arg = arg, .wanted = stack};
    f->sched = sched_of(l);
    f->task.run = resume_task;
    f->timer.fire = deadline_fire;
    list_head_init(&f->child_link);
    list_push_back(&f->sched->fibers, &f->link);
    f->state = FIBER_READY;
    f->time.since_ns = loop_clock_ns(l);
    loop_defer(l, &f->task);
    return f;
}

struct time_meter *fiber_time_meter(struct fiber *f)
{
    return &f->time;
}

uint64_t fiber_parks(const struct fiber *f)
{
    return f->parks;
}

struct loop *fiber_loop(struct fiber *f)
{
    return f->loop;
}

struct fiber *fiber_current(void)
{
    return current_fiber;
}

struct blame blame_current(void)
{
    return current_fiber != NULL ? current_fiber->blame : thread_blame;
}

struct blame blame_set(struct blame blame)
{
    struct blame former = blame_current();
    *(current_fiber != NULL ? &current_fiber->blame : &thread_blame) = blame;
    return former;
}

struct crash_guard **fiber_crash_guard(void)
{
    return &current_fiber->guard;
}

static bool is_abandoned(const struct fiber *f)
{
    return f->account != NULL && f->account->owner != NULL && f->account->owner->is_abandoned;
}

static void lose(struct fiber *f);

_Noreturn static void stay_away(struct fiber *f)
{
    lose(f);
    for (;;) {
        f->state = FIBER_PARKED;
        leave(f);
    }
}

void fiber_set_account(struct fiber *f, struct account *a)
{
    struct account *old = f->account;
    f->mutexes = 0;
    if (f == current_fiber) {
        stack_settle(&f->stack);
    }
    f->account = a == NULL ? NULL : account_ref(a);
    if (f == current_fiber && f->shared_depth == 0) {
        account_running = a;
    }
    account_unref(old);
}

struct account *fiber_account(const struct fiber *f)
{
    return f->account;
}

void fiber_shared_begin(void)
{
    struct fiber *f = current_fiber;
    if (f != NULL && f->shared_depth++ == 0) {
        account_running = NULL;
    }
}

void fiber_shared_end(void)
{
    struct fiber *f = current_fiber;
    if (f != NULL && --f->shared_depth == 0) {
        account_running = f->account;
        if (is_abandoned(f)) {
            stay_away(f);
        }
    }
}

/* ---- defects ---- */

static void lose(struct fiber *f)
{
    set_computing(f, false);
    f->is_lost = true;
    timer_stop(&f->timer);
    loop_defer_cancel(&f->task);
    if (f->is_waiting) {
        list_unlink(&f->wait_link);
        f->is_waiting = false;
    }
    list_unlink(&f->child_link); /* a parent that works for somebody else goes on */
#ifdef SHERD_ASAN
    __lsan_ignore_object(f);
    if (f->stack.top != NULL) {
        __lsan_register_root_region(f->stack.limit, (size_t)(f->stack.top - f->stack.limit));
    }
#endif
}

bool fiber_can_be_abandoned(void)
{
    struct fiber *f = current_fiber;
    struct account *owner = f == NULL || f->account == NULL ? NULL : f->account->owner;
    if (!account_survives || owner == NULL || owner->is_abandoned || f->shared_depth > 0) {
        return false;
    }
    LIST_FOREACH(it, &f->sched->fibers)
    {
        const struct fiber *other = LIST_ITEM(it, struct fiber, link);
        if (other->account != NULL && other->account->owner == owner && other->mutexes > 0) {
            return false;
        }
    }
    return true;
}

_Noreturn void fiber_abandon(const char *text)
{
    struct fiber *f = current_fiber;
    struct account *owner = f->account->owner;
    owner->is_abandoned = true;
    LIST_FOREACH(it, &f->sched->fibers)
    {
        struct fiber *other = LIST_ITEM(it, struct fiber, link);
        if (other != f && is_abandoned(other) && other->shared_depth == 0) {
            lose(other);
        }
    }
    account_running = NULL; /* what cleans up works for nobody */
    owner->on_defect(owner->ctx, text);
    stay_away(f);
}

/* ---- park and wake ---- */

static void make_ready(struct fiber *f)
{
    if (f->state == FIBER_PARKED && !f->is_lost) {
        if (f->time.is_parked) {
            time_meter_charge(&f->time, f->loop, f->time.reason, f->time.subject);
            f->time.is_parked = false;
        }
        f->state = FIBER_READY;
        loop_defer(f->loop, &f->task);
    }
}

void fiber_wake(struct fiber *f)
{
    f->is_woken = true;
    make_ready(f);
}

static void deadline_fire(struct timer *t)
{
    struct fiber *f = CONTAINER_OF(t, struct fiber, timer);
    if (!f->is_hard) {
        make_ready(f);
    }
}

static bool deadline_passed(const struct fiber *f)
{
    return f->deadline_ns != 0 && loop_turn_now(f->loop) >= f->deadline_ns;
}

/* Counts this point for a test. True: the test has made the fiber's deadline pass. */
__attribute__((cold)) static bool force_interrupt(struct fiber *f, struct interrupt *i)
{
    if (i->kind != INTERRUPT_MEMORY && interrupt_is_due(i) && i->kind == INTERRUPT_TIMEOUT) {
        i->passed_from_ns = loop_turn_now(f->loop) + ms_to_ns(INTERRUPT_DISTANT_MS);
    }
    return i->passed_from_ns != 0 && f->deadline_ns >= i->passed_from_ns;
}

struct status *fiber_check(struct fiber *f)
{
    struct interrupt *forced = account_interrupt(f->account);
    bool is_late = forced != NULL && force_interrupt(f, forced);
    if (f->is_cancelled) {
        return &status_cancelled;
    }
    return is_late || deadline_passed(f) ? &status_timeout : NULL;
}

static void arm_deadline(struct fiber *f)
{
    if (f->deadline_ns == 0 || timer_is_armed(&f->timer)) {
        return; /* a change of the deadline stops the timer: an armed one is right */
    }
    uint64_t now = loop_turn_now(f->loop);
    timer_start(f->loop, &f->timer, f->deadline_ns > now ? f->deadline_ns - now : 0);
}

struct status *fiber_park(struct fiber *f)
{
    ASSERT(f == current_fiber);
    for (;;) {
        if (f->is_woken) {
            f->is_woken = false;
            return NULL;
        }
        struct status *st = fiber_check(f);
        if (st != NULL) {
            return st;
        }
        arm_deadline(f);
        f->state = FIBER_PARKED;
        leave(f);
    }
}

void fiber_park_hard(struct fiber *f)
{
    ASSERT(f == current_fiber);
    f->is_hard = true;
    while (!f->is_woken) {
        f->state = FIBER_PARKED;
        leave(f);
    }
    f->is_hard = false;
    f->is_woken = false;
}

void fiber_mask(struct fiber *f)
{
    if (f->mask_depth++ == 0) {
        f->is_cancelled_masked = f->is_cancelled;
        f->deadline_masked = fiber_set_deadline(f, 0);
        f->is_cancelled = false;
    }
}

void fiber_unmask(struct fiber *f)
{
    ASSERT(f->mask_depth > 0);
    if (--f->mask_depth == 0) {
        f->is_cancelled = f->is_cancelled_masked;
        fiber_set_deadline(f, f->deadline_masked);
    }
}

void fiber_cancel(struct fiber *f)
{
    if (f->mask_depth > 0) {
        f->is_cancelled_masked = true;
        return;
    }
    f->is_cancelled = true;
    if (f->waits_for_share && !f->is_lost) {
        f->waits_for_share = false;
        loop_defer_cancel(&f->task);
        loop_defer_next_turn(f->loop, &f->task);
    }
    if (!f->is_hard) {
        make_ready(f);
    }
}

void fiber_cancel_clear(struct fiber *f)
{
    f->is_cancelled_masked = false;
    f->is_cancelled = false;
}

bool fiber_is_cancelled(const struct fiber *f)
{
    return f->is_cancelled;
}

uint64_t fiber_set_deadline(struct fiber *f, uint64_t deadline_ns)
{
    uint64_t old = f->deadline_ns;
    if (old != deadline_ns) {
        f->deadline_ns = deadline_ns;
        timer_stop(&f->timer);
        if (f->state == FIBER_PARKED && !f->is_hard) {
            arm_deadline(f); /* set by another fiber */
        }
    }
    return old;
}

uint64_t fiber_deadline(const struct fiber *f)
{
    return f->deadline_ns;
}

struct status *fiber_yield(struct fiber *f)
{
    ASSERT(f == current_fiber);
    TRY(fiber_check(f));
    f->state = FIBER_READY;
    if (++f->yields >= COMPUTING_YIELDS && f->loop->is_now_kept) {
        set_computing(f, true);
    }
    /* A masked fiber commits, and others wait for its locks. */
    f->waits_for_share = f->queue != NULL && f->mask_depth == 0 && shares_compete(f->sched->shares);
    if (f->waits_for_share) {
        shares_enqueue(f->sched->shares, f->queue, &f->task);
    } else {
        loop_defer_next_turn(f->loop, &f->task);
    }
    leave(f);
    return fiber_check(f);
}

struct status *turn_share(struct fiber *f)
{
    if (f == NULL) {
        return NULL;
    }
    if (f->stack.deferred != NULL && f->mask_depth == 0 && (f->shared_depth == 0 || f->evaluates)) {
        return stack_deferred_error(&f->stack);
    }
    bool is_cramped = f->stack.kind == FIBER_STACK_SMALL && f->wanted == FIBER_STACK_LARGE;
    if (is_cramped && f->mask_depth == 0 && account_running != NULL) {
        return status_detail(status_sql(LIMIT, "53200", "out of memory"),
                             "The node could not map a stack for this statement.");
    }
    struct fiber_sched *s = f->sched;
    if (!f->loop->is_now_kept) {
        return ++s->share_ns % 8 == 0 ? fiber_yield(f) : fiber_check(f);
    }
    uint64_t now = loop_clock_ns(f->loop);
    if (s->share_of != s->resumed) {
        s->share_of = s->resumed;
        s->share_ns = now;
    }
    bool competes = f->queue != NULL && shares_compete(s->shares);
    uint64_t slice_ns = competes ? SHARES_SLICE_NS : ms_to_ns(TURN_SHARE_MS);
    if (now - s->share_ns < slice_ns) {
        return fiber_check(f);
    }
    set_computing(f, true);
    return fiber_yield(f);
}

struct fiber *fiber_parkable(void)
{
    bool is_for_one = account_running != NULL && account_running->owner != NULL;
    struct fiber *f = current_fiber;
    bool is_allowed = f != NULL && (f->evaluates || (f->may_park && f->shared_depth == 0));
    return is_for_one || is_allowed ? f : NULL;
}

bool fiber_allow_parking(bool is_allowed)
{
    bool was_allowed = current_fiber != NULL && current_fiber->may_park;
    if (current_fiber != NULL) {
        current_fiber->may_park = is_allowed;
    }
    return was_allowed;
}

struct status *turn_share_here(void)
{
    return turn_share(fiber_parkable());
}

bool fiber_evaluates(void)
{
    return current_fiber != NULL && current_fiber->evaluates;
}

void turn_evaluation_begin(void)
{
    struct fiber *f = current_fiber;
    if (f != NULL) {
        f->evaluates = true;
        f->evaluates_since = f->sched->resumed;
    }
}

bool turn_evaluation_end(void)
{
    struct fiber *f = current_fiber;
    if (f == NULL) {
        return false;
    }
    f->evaluates = false;
    return f->evaluates_since != f->sched->resumed;
}

struct status *turn_copy(void *to, const void *from, size_t n)
{
    const size_t piece = (size_t)1 << 20;
    while (n > piece) {
        memcpy(to, from, piece);
        to = (uint8_t *)to + piece;
        from = (const uint8_t *)from + piece;
        n -= piece;
        TRY(turn_share_here());
    }
    slice_copy(to, slice_make(from, n));
    return NULL;
}

struct sleeper {
    struct timer timer;
    struct fiber *fiber;
    bool has_fired;
};

static void sleeper_fire(struct timer *t)
{
    struct sleeper *s = CONTAINER_OF(t, struct sleeper, timer);
    s->has_fired = true;
    fiber_wake(s->fiber);
}

struct status *fiber_sleep(struct fiber *f, uint64_t ns)
{
    struct sleeper s = {.timer.fire = sleeper_fire, .fiber = f};
    timer_start(f->loop, &s.timer, ns);
    struct status *st = NULL;
    while (!s.has_fired && st == NULL) {
        st = fiber_park(f);
    }
    timer_stop(&s.timer);
    return st;
}

/* ---- waiting for each other ---- */

static void serve(struct list *item)
{
    struct fiber *f = LIST_ITEM(item, struct fiber, wait_link);
    f->is_served = true;
    f->is_waiting = false;
    fiber_wake(f);
}

/* Parks until served. An error comes only when not served: park looks at the wake first. */
static struct status *wait_on(struct fiber *f, struct list *waiters)
{
    f->is_served = false;
    f->is_waiting = true;
    list_push_back(waiters, &f->wait_link);
    struct status *st = NULL;
    while (!f->is_served && st == NULL) {
        st = fiber_park(f);
    }
    ASSERT(!f->is_served || st == NULL);
    if (!f->is_served) {
        list_unlink(&f->wait_link);
        f->is_waiting = false;
    }
    return st;
}

static void serve_all(struct list *waiters)
{
    struct list *item;
    while ((item = list_pop_front(waiters)) != NULL) {
        serve(item);
    }
}

void gate_init(struct gate *g)
{
    list_head_init(&g->waiters);
    g->is_open = false;
}

void gate_open(struct gate *g)
{
    g->is_open = true;
    serve_all(&g->waiters);
}

struct status *gate_wait(struct fiber *f, struct gate *g)
{
    return g->is_open ? NULL : wait_on(f, &g->waiters);
}

void cond_init(struct cond *c)
{
    list_head_init(&c->waiters);
}

void cond_broadcast(struct cond *c)
{
    serve_all(&c->waiters);
}

void cond_signal(struct cond *c)
{
    struct list *item = list_pop_front(&c->waiters);
    if (item != NULL) {
        serve(item);
    }
}

struct status *cond_wait(struct fiber *f, struct cond *c)
{
    return wait_on(f, &c->waiters);
}

void fmutex_init(struct fmutex *m)
{
    list_head_init(&m->waiters);
    m->is_held = false;
}

static void hold(struct fmutex *m, struct fiber *f)
{
    m->is_held = true;
    m->holder = f;
    f->mutexes++;
}

struct status *fmutex_lock(struct fiber *f, struct fmutex *m)
{
    if (!m->is_held) {
        hold(m, f);
        return NULL;
    }
    return wait_on(f, &m->waiters); /* unlock hands it over */
}

void fmutex_unlock(struct fmutex *m)
{
    ASSERT(m->is_held);
    m->holder->mutexes--;
    m->is_held = false;
    struct list *item = list_pop_front(&m->waiters);
    if (item != NULL) {
        hold(m, LIST_ITEM(item, struct fiber, wait_link));
        serve(item);
    }
}

/* ---- fan ---- */

void fan_init(struct fan *fan)
{
    fan->left = 0;
    fan->waiter = NULL;
    list_head_init(&fan->children);
}

void fan_add(struct fan *fan)
{
    fan->left++;
}

void fan_done(struct fan *fan)
{
    ASSERT(fan->left > 0);
    if (--fan->left == 0 && fan->waiter != NULL) {
        fiber_wake(fan->waiter);
    }
}

void fan_spawn(struct fiber *parent, struct fan *fan, enum fiber_stack stack,
               void (*fn)(struct fiber *f, void *arg), void *arg)
{
    struct fiber *child = fiber_spawn(parent->loop, stack, fn, arg);
    child->deadline_ns = parent->deadline_ns;
    child->is_cancelled = parent->is_cancelled;
    child->blame = parent->blame;
    fiber_set_account(child, parent->shared_depth > 0 ? NULL : parent->account);
    join_share(child, parent->share);
    child->fan = fan;
    list_push_back(&fan->children, &child->child_link);
    fan_add(fan);
}

void fan_wait_at_most(struct fiber *f, struct fan *fan, uint64_t ns)
{
    ASSERT(fan->waiter == NULL);
    uint64_t outer = fiber_set_deadline(f, loop_clock_ns(f->loop) + ns);
    fan->waiter = f;
    status_free(fiber_park(f));
    fan->waiter = NULL;
    fiber_set_deadline(f, outer);
}

void fan_wait(struct fiber *f, struct fan *fan)
{
    ASSERT(fan->waiter == NULL);
    fan->waiter = f;
    uint64_t deadline_ns = f->deadline_ns;
    bool is_told = false;
    while (fan->left > 0) {
        if (f->is_cancelled && !is_told) {
            is_told = true;
            LIST_FOREACH(it, &fan->children)
            {
                fiber_cancel(LIST_ITEM(it, struct fiber, child_link));
            }
        }
        if (is_told) {
            fiber_park_hard(f);
        } else if (status_consume(fiber_park(f)) && !f->is_cancelled) {
            fiber_set_deadline(f, 0); /* the children have it too: wait on, open to a cancel */
        }
    }
    fiber_set_deadline(f, deadline_ns);
    fan->waiter = NULL;
}

/* ---- workers ---- */

struct run_on {
    struct job job;
    struct fiber *fiber;
    void (*fn)(void *arg);
    void *arg;
    bool is_done;
};

static void run_on_run(struct job *j)
{
    struct run_on *r = CONTAINER_OF(j, struct run_on, job);
    struct blame former = blame_set(r->fiber->blame);
    r->fn(r->arg);
    (void)blame_set(former);
}

static void run_on_done(struct job *j)
{
    struct run_on *r = CONTAINER_OF(j, struct run_on, job);
    r->is_done = true;
    fiber_wake(r->fiber);
}

void fiber_run_on(struct fiber *f, struct worker *w, void (*fn)(void *arg), void *arg)
{
    struct run_on r = {
        .job = {.run = run_on_run, .done = run_on_done}, .fiber = f, .fn = fn, .arg = arg};
    worker_submit(w, &r.job);
    while (!r.is_done) {
        fiber_park_hard(f);
    }
}
