/*
 * The standing hold (N6 in docs/internals/branches.md): the oldest moment at which a branch may begin.
 * From it on, past/ has every change of the catalog, and dropped tables still have their rows.
 *
 * It never falls, and it is raised in the log before a shard hears of a watermark. So a router can take a
 * hold in the past by comparing this one key. It is raised only when something waits for that, and so it may
 * trail by much more than gc_ttl. Holds do not keep it back: what they protect waits for them too.
 */
#ifndef METADATA_STANDING_H
#define METADATA_STANDING_H

#include "gc_holds.h"
#include "server_impl.h"

/* Makes a watermark safe to send: no hold lies below it, and none can be taken there any more. The pins
 * of this or any later state of the metadata are complete for it. */
struct status *standing_cover(struct fiber *f, struct meta_server *s,
                              uint64_t *io_watermark) STATUS_MUST_CHECK;
/* Raises the hold if dropped rows or the past of the catalog have expired, or have to give way. */
struct status *standing_advance(struct fiber *f, struct meta_server *s) STATUS_MUST_CHECK;

#endif
