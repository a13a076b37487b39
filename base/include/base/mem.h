/*
 * Heap memory for what lives longer than a query. Never returns NULL: a failed small allocation
 * ends the process with a message, since untested recovery paths rot. Sizes that come from outside
 * are checked against a limit before they get here.
 *
 * All of it is counted: mem_used() is what the process holds, arenas included. The limit is no wall
 * for these functions; base/account.h says who is refused when it has been passed.
 */
#ifndef BASE_MEM_H
#define BASE_MEM_H

#include <stddef.h>
#include <stdint.h>

[[nodiscard]] void *mem_alloc(size_t size);  /* not zeroed */
[[nodiscard]] void *mem_zalloc(size_t size); /* zeroed */
[[nodiscard]] void *mem_realloc(void *p, size_t size);
[[nodiscard]] char *mem_strdup(const char *s);
[[nodiscard]] char *mem_strndup(const void *s, size_t len); /* adds a NUL */
[[nodiscard]] char *mem_printf(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
void mem_free(void *p); /* NULL is fine */
/* Counts what a library got from malloc(), so that mem_free() fits it. Returns p. */
void *mem_adopt(void *p);

/* Bytes in use, within some 64 kB for each thread. */
size_t mem_used(void);
/* What mem_used() should stay below; 0 = no limit. Set once, at start. */
void mem_set_limit(size_t bytes);
size_t mem_limit(void);

#define MEM_NEW(type) ((type *)mem_zalloc(sizeof(type)))
#define CONTAINER_OF(ptr, type, member) ((type *)(void *)((char *)(ptr)-offsetof(type, member)))

static inline char *mem_strdup_or_null(const char *text)
{
    return text != NULL ? mem_strdup(text) : NULL;
}

#endif
