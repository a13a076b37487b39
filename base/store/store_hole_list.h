/*
 * The holes of one store (base/store/holes.h), as both kinds of store keep them. For any thread.
 *
 * A reader notes the list's *epoch* before it takes its view of the store, and asks the list after
 * it has read. A patch raises the epoch after it has written. So a hole hides its keys from every
 * reader whose view may lack the patch, and a store may simply pass over what it cannot read, once
 * it has added the hole.
 *
 *   open -> closed by a patch -> left out of the store's record -> gone, except for older readers
 *   open -> recovered, because its bytes can be read again -> gone likewise
 */
#ifndef BASE_STORE_HOLE_LIST_H
#define BASE_STORE_HOLE_LIST_H

#include "base/buf.h"

#include <pthread.h>

#define HOLE_OPEN UINT64_MAX

struct hole_list {
    uint64_t epoch;        /* atomic; odd while a patch is being written */
    uint64_t hidden_until; /* atomic; no hole concerns a reader of this epoch or a later one */
    uint64_t recoveries;   /* atomic; it rises after each */
    bool is_allowed;       /* atomic */

    pthread_mutex_t patching; /* It is held while the epoch is odd. */

    pthread_mutex_t mutex; /* guards the rest */
    struct hole *holes;    /* in no order; they may overlap */
    size_t count;
    uint64_t additions;
};

/* It stands for "no bound" in the end of a range. */
struct slice hole_key_above_all(void);

struct hole_list *hole_list_create(void);
void hole_list_destroy(struct hole_list *l);

static inline bool hole_list_is_allowed(const struct hole_list *l)
{
    return __atomic_load_n(&l->is_allowed, __ATOMIC_ACQUIRE);
}

/* ---- for readers ---- */

uint64_t hole_list_await_patch(struct hole_list *l);

static inline uint64_t hole_list_epoch(struct hole_list *l)
{
    uint64_t epoch = __atomic_load_n(&l->epoch, __ATOMIC_ACQUIRE);
    return epoch % 2 == 0 ? epoch : hole_list_await_patch(l);
}

/* Once this is true for an epoch, it stays so. */
static inline bool hole_list_concerns(const struct hole_list *l, uint64_t epoch)
{
    return epoch < __atomic_load_n(&l->hidden_until, __ATOMIC_ACQUIRE);
}

/* An empty end is no bound. With the epoch HOLE_OPEN - 1, only open holes count. */
bool hole_list_hides(struct hole_list *l, uint64_t epoch, struct slice start, struct slice end);
bool hole_list_hides_key(struct hole_list *l, uint64_t epoch, struct slice key);

/* ---- for the stores ---- */

/* `file` is the number of the damaged table. */
void hole_list_add(struct hole_list *l, uint64_t file, struct slice start, struct slice end);
/* The range is lost only to the readers that exist already. */
void hole_list_add_past(struct hole_list *l, struct slice start, struct slice end);
/* Removes the holes of a file that has turned out to be intact. There must be no reader yet. */
void hole_list_forget(struct hole_list *l, uint64_t file);
/* Closes the file's holes in the range, which may be empty. The store has those keys again, durably. */
void hole_list_recover(struct hole_list *l, uint64_t file, struct slice start, struct slice end);
/* The file is 0 for a hole that only a patch can close. The function must not call the list. */
void hole_list_visit_open(struct hole_list *l,
                          void (*visit)(void *ctx, uint64_t file, struct slice start,
                                        struct slice end),
                          void *ctx);
bool hole_list_has_open(struct hole_list *l, uint64_t file);
/* Whether the store's record has to list a hole of the file. */
bool hole_list_has_file(struct hole_list *l, uint64_t file);

/* A record is a sequence of: file varint | start bytes | end bytes.
 * This one appends the holes that must come back after a crash. */
void hole_list_encode(struct hole_list *l, struct buf *out);
/* This one appends the parts of the open holes that lie in the range. */
void hole_list_encode_range(struct hole_list *l, struct slice start, struct slice end,
                            struct buf *out);
/* Adds the holes of a record, and allows holes if there is one. False: the record is malformed. */
bool hole_list_decode(struct hole_list *l, struct slice record);
/* The same for holes whose patch a crash has interrupted. Only another patch closes them. */
bool hole_list_decode_patched(struct hole_list *l, struct slice record);

/* ---- for patches ---- */

/* New readers wait between these two. The first returns a mark for hole_list_close(). */
uint64_t hole_list_begin_patch(struct hole_list *l);
void hole_list_end_patch(struct hole_list *l);
/* Closes the range in the holes that were there at the mark. */
void hole_list_close(struct hole_list *l, uint64_t mark, struct slice start, struct slice end);
bool hole_list_has_closed(struct hole_list *l);
/* Both concern the holes that were closed at the epoch. The first takes them out of the record, and
 * the second is called when such a record is durable. */
void hole_list_unrecord(struct hole_list *l, uint64_t epoch);
void hole_list_retire(struct hole_list *l, uint64_t epoch);

#endif
