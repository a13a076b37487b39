/* What `sherd migrate` prints: lines of text, and progress bars on standard error. */
#include "migrate.h"

#include "base/check.h"

#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#define BAR_WIDTH 20

double clock_seconds(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

void make_printable(char *text)
{
    for (; text != NULL && *text != '\0'; text++) {
        if (((unsigned char)*text < ' ' && *text != '\n') || *text == 0x7f) {
            *text = '?';
        }
    }
}

void say(const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    char *line;
    int length = vasprintf(&line, fmt, args);
    va_end(args);
    ASSERT(length >= 0);
    make_printable(line);
    progress_clear();
    (void)puts(line);
    (void)fflush(stdout);
    free(line);
}

void progress_clear(void)
{
    if (isatty(STDERR_FILENO)) {
        (void)fputs("\r\033[K", stderr);
    }
}

void progress_format(struct progress *p, double fraction, char *out, size_t size)
{
    double now_s = clock_seconds();
    fraction = fraction < 0 ? 0 : fraction > 1 ? 1 : fraction;
    if (p->start_s == 0) {
        p->start_s = p->shown_s = now_s;
        p->start_fraction = fraction;
    }
    char left[48] = "time left unknown";
    if (fraction - p->start_fraction > 1e-6) {
        long s = (long)((now_s - p->start_s) * (1 - fraction) / (fraction - p->start_fraction));
        (void)snprintf(left, sizeof(left), "%ld:%02ld:%02ld left", s / 3600, s / 60 % 60, s % 60);
    }
    (void)snprintf(out, size, "[%-*.*s] %3d%%, %s", BAR_WIDTH, (int)(fraction * BAR_WIDTH),
                   "####################", (int)(fraction * 100), left);
}

void progress_show(struct progress *p, double fraction, const char *note)
{
    char bar[96], line[256];
    bool is_terminal = isatty(STDERR_FILENO);
    progress_format(p, fraction, bar, sizeof(bar));
    if (clock_seconds() - p->shown_s < (is_terminal ? 0.2 : 10)) {
        return;
    }
    p->shown_s = clock_seconds();
    (void)snprintf(line, sizeof(line), "%s %s  %.*s", p->label, bar, (int)strcspn(note, "\n"),
                   note);
    make_printable(line);
    /* Wrapping is switched off for the line, so that the next one replaces all of it. */
    (void)fprintf(stderr, is_terminal ? "\r\033[K\033[?7l%s\033[?7h" : "%s\n", line);
}

struct status *say_as_warning(struct status *st)
{
    if (!status_is(st, STATUS_INVALID)) {
        return st;
    }
    say("WARNING: %s.%s%s", st->message, st->hint != NULL ? " " : "",
        st->hint != NULL ? st->hint : "");
    status_free(st);
    return NULL;
}
