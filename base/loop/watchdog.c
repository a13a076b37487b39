/*
 * Finds turns of a loop that keep everybody else waiting.
 *
 * A timer on the processor time of the loop's thread raises a signal every TICK_MS of it: none while
 * the loop sleeps, and a busy machine does not look like a long turn. The handler counts how many
 * came within one turn, and notes the stack of the one at which the turn became long. At the turn's
 * end the loop looks at one flag. All long turns are counted; the log has one in ten seconds, and
 * each that was twice as long as any before.
 *
 * SHERD_LONG_TURN_MS is for who looks for what keeps others waiting: turns from there on, each with
 * its stack in the log; 0 is none (a profiler may want the signal).
 */
#include "loop_internal.h"
#include "stack_internal.h"

#include "base/buf.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/metrics.h"

#include <errno.h>
#include <execinfo.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define TICK_MS 10
#define LONG_MS 50
#define BLOCKED_MS 250
#define LOG_EACH_S 10
#define FRAMES_MAX 40
#define HANDLER_FRAMES 2 /* the handler's own, on top */

struct watchdog {
    uint64_t turn; /* what the handler saw last */
    int ticks;     /* within it */
    int long_ticks;
    bool logs_all;
    int longest_logged; /* ms */
    time_t next_log;
    int frames;
    void *stack[FRAMES_MAX];
    bool is_on;
    timer_t timer;
    struct metric *turns, *longest, *longest_seconds;
};

/* The signal goes to the thread of the loop, and its handler finds the loop here. */
static _Thread_local struct watchdog dog;
static const volatile uint64_t no_turn;
static _Thread_local const volatile uint64_t *current_turn = &no_turn;

static void on_tick(int signum)
{
    (void)signum;
    int saved = errno;
    uint64_t turn = *current_turn;
    if (turn != dog.turn) {
        dog.turn = turn;
        dog.ticks = 0;
    }
    if (++dog.ticks == dog.long_ticks + 1) { /* the first one came at any time within the tick */
        dog.frames = backtrace(dog.stack, FRAMES_MAX);
    }
    errno = saved;
}

void watchdog_start(const volatile uint64_t *turn)
{
    current_turn = turn;
    const char *value = getenv("SHERD_LONG_TURN_MS");
    int ms = value != NULL ? atoi(value) : LONG_MS;
    dog.logs_all = value != NULL;
    if (ms == 0) {
        return;
    }
    dog.long_ticks = ms > TICK_MS ? ms / TICK_MS : 1;
    dog.turns =
        metric_histogram("sherd_loop_long_turn_seconds", NULL, "CPU time of event loop stalls");
    dog.longest = metric_gauge("sherd_loop_longest_turn_ms", NULL,
                               "CPU time of the longest event loop stall");
    dog.longest_seconds = metric_gauge_ms("sherd_loop_longest_turn_seconds",
                                          "CPU time of the longest event loop stall");
    void *warm[1];
    (void)backtrace(warm, 1); /* loads what it needs */
    stack_for_signals(); /* a fiber's may be nearly full */
    struct sigaction act = {.sa_handler = on_tick, .sa_flags = SA_RESTART | SA_ONSTACK};
    sigemptyset(&act.sa_mask);
    struct sigevent event = {.sigev_notify = SIGEV_THREAD_ID, .sigev_signo = SIGPROF};
    event._sigev_un._tid = (pid_t)syscall(SYS_gettid);
    struct itimerspec every = {.it_interval.tv_nsec = TICK_MS * 1000000,
                               .it_value.tv_nsec = TICK_MS * 1000000};
    if (sigaction(SIGPROF, &act, NULL) != 0 ||
        timer_create(CLOCK_THREAD_CPUTIME_ID, &event, &dog.timer) != 0 ||
        timer_settime(dog.timer, 0, &every, NULL) != 0) {
        LOGW("loop", "event loop stalls are not monitored: %s", strerror(errno));
        return;
    }
    dog.is_on = true;
}

void watchdog_stop(const volatile uint64_t *turn)
{
    if (current_turn != turn) {
        return;
    }
    if (dog.is_on) {
        (void)timer_delete(dog.timer);
        dog.is_on = false;
    }
    current_turn = &no_turn; /* one more signal may be on its way */
}

/* One line: "program(function+offset) < its caller < ...". */
static void log_turn(int ms)
{
    struct buf text = {0};
    char **names = backtrace_symbols(dog.stack, dog.frames);
    for (int i = HANDLER_FRAMES; names != NULL && i < dog.frames; i++) {
        const char *name = strrchr(names[i], '/');
        name = name != NULL ? name + 1 : names[i];
        buf_printf(&text, "%s%.*s", i > HANDLER_FRAMES ? " < " : "", (int)strcspn(name, " "), name);
    }
    free(names);
    LOGW("loop",
         "an iteration of the event loop took %d ms of CPU time; after %d ms it was in %.*s", ms,
         dog.long_ticks * TICK_MS, (int)text.len, text.len > 0 ? (const char *)text.data : "");
    buf_deinit(&text);
}

void watchdog_turn_ended(uint64_t turn, uint64_t elapsed_ns)
{
    /* A blocking call takes no processor time, so only the clock shows it. */
    if (dog.is_on && elapsed_ns > ms_to_ns(BLOCKED_MS)) {
        LOGI("loop", "during one iteration, the event loop served nothing else for %llu ms",
             (unsigned long long)(elapsed_ns / ms_to_ns(1)));
    }
    if (!dog.is_on || dog.frames == 0 || dog.turn != turn) {
        return;
    }
    int ms = (dog.ticks - 1) * TICK_MS;
    metric_observe_us(dog.turns, (uint64_t)ms * 1000);
    metric_raise(dog.longest, ms);
    metric_raise(dog.longest_seconds, ms);
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    if (dog.logs_all || now.tv_sec >= dog.next_log || ms >= 2 * dog.longest_logged) {
        dog.next_log = now.tv_sec + LOG_EACH_S;
        dog.longest_logged = ms > dog.longest_logged ? ms : dog.longest_logged;
        log_turn(ms);
    }
    dog.frames = 0;
}
