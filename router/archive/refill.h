/*
 * Writing rows and index entries that no statement can see yet: a load (bulk/load.h) that may be
 * repeated. After an error some keys may still arrive; the caller fences them off, or does not mind.
 */
#ifndef ROUTER_ARCHIVE_REFILL_H
#define ROUTER_ARCHIVE_REFILL_H

#include "jobs.h"

#include "bulk/load.h"

enum refill_kind { REFILL_ROW, REFILL_ENTRY, REFILL_REPLACE, REFILL_DELETE, REFILL_KINDS };

struct refill {
    struct router *router;
    /* The error for a REFILL_ROW whose key has another row; NULL: there can be none. */
    struct status *(*duplicate)(struct refill *w, struct slice row);
    struct load *load;
    struct refill_lane {
        struct load_lane lane;
        struct refill *owner;
        bool is_unique, has_duplicate; /* see refill_add_unique_lane() */
    } lanes[REFILL_KINDS];
};

/* Shards take fence_id for the table; t is NULL for the keys of many. refill_close() must follow. */
void refill_open(struct refill *w, struct load_options o, const Sherd__V1__TableDesc *t,
                 uint32_t fence_id, uint64_t version);
/* For the entries of one unique index. If a key comes with two values, it keeps the first, and the lane
 * has_duplicate by the time of refill_close(). The lane is borrowed until then. */
void refill_add_unique_lane(struct refill *w, struct refill_lane *lane);
/* With st NULL all is committed when it returns NULL. Else it returns st. */
struct status *refill_close(struct fiber *f, struct refill *w, struct status *st) STATUS_MUST_CHECK;

/* Keys are written in no order. */
static inline struct status *refill_add(struct fiber *f, struct refill *w, enum refill_kind kind,
                                        struct slice key, struct slice value)
{
    return load_add(f, w->load, &w->lanes[kind].lane, key, value, (struct slice){0});
}

#endif
