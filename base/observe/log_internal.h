/*
 * What base/ itself needs of the log beyond base/log.h: last words of a dying process, and the
 * clock and node name of a simulated world, so that its lines carry virtual time and replay equal.
 */
#ifndef BASE_LOG_INTERNAL_H
#define BASE_LOG_INTERNAL_H

#include <stddef.h>
#include <stdint.h>

/* One ERROR line to the standard error and to the log files. Takes no lock it could wait for. */
void log_last_words(const char *text);

/* For this thread: wall_us(ctx) instead of the system's clock, node instead of the configured name.
 * NULL clock: back to normal. node is borrowed. */
void log_set_thread_clock(int64_t (*wall_us)(void *ctx), void *ctx, const char *node);

struct buf;
/* Now, as lines tell it. */
void log_put_time(struct buf *b);
/* Of the character of several bytes at p; 0: that is not UTF-8. */
size_t log_character_size(const uint8_t *p, size_t left);

#endif
