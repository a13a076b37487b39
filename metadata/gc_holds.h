/* The holds of metadata/holds.h in one state of the metadata, and the leader's changes to them. */
#ifndef METADATA_GC_HOLDS_H
#define METADATA_GC_HOLDS_H

#include "base/arena.h"
#include "fsm.h"
#include "metadata/holds.h"

#include "sherd/v1/metadata.pb-c.h"

uint64_t oldest_hold(const struct omap *map);
/* The one that the collection of row versions respects. */
uint64_t meta_collection_hold(const struct omap *map);
uint64_t site_feed_hold(const struct omap *map);
uint64_t standing_hold(const struct omap *map);
uint64_t slot_hold(const struct omap *map);
/* Names the holder that keeps row versions at the watermark, for a message. NULL if there is none. */
const char *holder_at(const struct omap *map, uint64_t watermark);

struct gc_hold {
    uint64_t id, ts;
    const Sherd__V1__ArchiveScope *scope; /* NULL if it covers everything */
    bool is_of_archive;
};
struct gc_holds {
    struct gc_hold *v;
    size_t n;
};
/* Those under hold/, with the scopes from their holders' records. */
struct gc_holds holds_list(const struct omap *map, struct arena *a);
/* Whether this packed version of a DatabaseDesc puts the database into the hold's scope. */
bool hold_covers(const struct gc_hold *hold, struct slice database);

/* Creates the standing hold, or raises it. One that is higher already stays. */
void standing_hold_raise(struct meta_batch *b, uint64_t ts);
void site_feed_hold_release(struct meta_batch *b);
/* Asserts that a change that is about to be made does not lower the standing hold. */
void holds_check_change(const struct omap *map, const Sherd__V1__MetaTxnRequest *r);
/* Whether the change may have ended a hold's need for some of the catalog history. */
bool holds_have_moved(const Sherd__V1__MetaTxnRequest *r);

#endif
