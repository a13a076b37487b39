/* Working memory of one function, for code with many ways out: it is freed where its block ends. */
#ifndef BASE_SCOPED_H
#define BASE_SCOPED_H

#include "base/arena.h"
#include "base/buf.h"

static inline void scoped_arena_end(struct arena *const *a)
{
    arena_destroy(*a);
}

#define SCOPED(end) __attribute__((cleanup(end)))
#define SCOPED_ARENA(name) struct arena *name SCOPED(scoped_arena_end) = arena_create(0)
#define SCOPED_BUF(name) struct buf name SCOPED(buf_deinit) = {0}

static inline struct status *arena_widen(struct arena *a, void *items, int *cap, size_t size)
{
    void *v;
    size_t old = (size_t)*cap, wider = old == 0 ? 16 : old * 2;
    TRY(arena_reserve(a, wider > INT32_MAX ? SIZE_MAX / 2 : wider * size));
    memcpy(&v, items, sizeof(v));
    v = arena_grow(a, v, old * size, wider * size);
    memcpy(items, &v, sizeof(v));
    *cap = (int)wider;
    return NULL;
}

/* Room for one more item in a struct {T *v; int n, cap;} whose length depends on input: 53200. */
#define ARENA_ROOM(a, list)                                                                        \
    ((list)->n < (list)->cap ? NULL                                                                \
                             : arena_widen((a), &(list)->v, &(list)->cap, sizeof(*(list)->v)))

#endif
