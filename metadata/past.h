/* The catalog history. past.c writes and trims it, and past_read.c answers requests. */
#ifndef METADATA_PAST_H
#define METADATA_PAST_H

#include "metadata/holds.h"
#include "server_impl.h"

bool meta_is_catalog(struct slice key);
/* Marks all replication slots as lost. The reason follows the word "because". */
void meta_lose_slots(struct meta_batch *b, const char *reason);
/* Before the key is changed; before a change is made; after it. */
void meta_past_note_key(const struct meta_server *s, struct meta_batch *b, struct slice key);
void meta_past_note(const struct meta_server *s, struct meta_batch *b,
                    const Sherd__V1__MetaTxnRequest *r, bool is_temporary);
void meta_past_forget(struct meta_batch *b, const Sherd__V1__MetaTxnRequest *r);
/* After the standing hold was raised. */
void meta_past_trim(struct meta_batch *b);
struct past_extent meta_past_extent(const struct omap *map, uint64_t standing);
/* The oldest hold that covers a dropped database, or NO_HOLD. */
uint64_t meta_past_hold_of(const struct omap *map, uint32_t database_id);

struct status *meta_past_read(const struct omap *map, const Sherd__V1__MetaPastRequest *q,
                              struct arena *a, void **out_reply) STATUS_MUST_CHECK;
struct status *meta_handle_past(struct fiber *f, struct rpc_context *ctx, const void *request,
                                void **out_reply, struct meta_server *s);

#endif
