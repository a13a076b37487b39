/*
 * How the process ends on a broken invariant or a failure that must not be survived: the reason
 * goes to the standard error and to the error log, without taking a lock that the failing code may
 * hold.
 */
#include "base/check.h"

#include "base/log.h"
#include "observe/log_internal.h"
#include "loop/loop_internal.h"

#include <execinfo.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define FRAMES_MAX 48
#define TEXT_BYTES 1024

static void say(const char *text)
{
    log_last_words(text);
}

__attribute__((format(printf, 6, 0))) static void describe(char *text, size_t size,
                                                           const char *file, int line,
                                                           const char *expr, const char *fmt,
                                                           va_list args)
{
    while (strncmp(file, "../", 3) == 0) {
        file += 3; /* of the build folder */
    }
    int n = snprintf(text, size, "%s:%d: assertion failed: %s: ", file, line, expr);
    if (n > 0 && (size_t)n < size) {
        (void)vsnprintf(text + n, size - (size_t)n, fmt, args);
    }
}

_Noreturn static void die(const char *text)
{
    say(text);
    void *frames[FRAMES_MAX];
    backtrace_symbols_fd(frames, backtrace(frames, FRAMES_MAX), STDERR_FILENO);
    abort();
}

_Noreturn void check_failed(const char *file, int line, const char *expr, const char *fmt, ...)
{
    char text[TEXT_BYTES];
    va_list args;
    va_start(args, fmt);
    describe(text, sizeof(text), file, line, expr, fmt, args);
    va_end(args);
    die(text);
}

_Noreturn void check_failed_for_client(const char *file, int line, const char *expr,
                                       const char *fmt, ...)
{
    char text[TEXT_BYTES];
    va_list args;
    va_start(args, fmt);
    describe(text, sizeof(text), file, line, expr, fmt, args);
    va_end(args);
    if (!fiber_can_be_abandoned()) {
        die(text);
    }
    check_abandon(text);
}

_Noreturn void check_abandon(const char *text)
{
    LOGE("defect", "%s", text);
    void *frames[FRAMES_MAX];
    int n = backtrace(frames, FRAMES_MAX);
    char **names = backtrace_symbols(frames, n);
    for (int i = 1; names != NULL && i < n; i++) {
        LOGE("defect", "  %s", names[i]);
    }
    free(names);
    fiber_abandon(text);
}

_Noreturn void fatal(const char *fmt, ...)
{
    char text[TEXT_BYTES];
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, args);
    va_end(args);
    say(text);
    /* No exit handlers: other threads are still at work on what they would tear down. */
    _exit(EXIT_FAILURE);
}

#ifdef SHERD_ASAN
/* A few bytes that libraries never free: libedit the names of added functions, c-ares one host name. */
const char *__lsan_default_suppressions(void);
__attribute__((visibility("default"))) const char *__lsan_default_suppressions(void)
{
    return "leak:wcsdup\nleak:libcares\n";
}
#endif
