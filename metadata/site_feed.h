/* The metadata leader's part in feeding a standby: M4 to M6 in docs/internals/standby.md. */
#ifndef METADATA_SITE_FEED_H
#define METADATA_SITE_FEED_H

#include "server_impl.h"

/* Up to this revision the standby has all changes that its hold has passed. UINT64_MAX: there is no hold. */
uint64_t site_feed_revision(const struct omap *map);
/* Deletes the records of wipes that the standby has. */
void site_feed_forget_wipes(struct meta_batch *b);
void site_feed_note_rescue(struct meta_batch *b, uint64_t ts);
/* A step of the scheduler. It gives up the hold of a standby that is away for too long, or in the way. */
struct status *site_feed_expire(struct fiber *f, struct meta_server *s) STATUS_MUST_CHECK;

/* site_catalog.c */
struct status *meta_handle_standby(struct fiber *f, struct rpc_context *ctx, const void *request,
                                   void **out_reply, struct meta_server *s);
/* Frees what is kept for the next page. */
void site_catalog_end(struct meta_server *s);

#endif
