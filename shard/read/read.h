/*
 * Reads: rules R1 to R4, locking reads, and the execution of fragments (sql/fragment.h) over
 * versions and own writes. See read.c.
 */
#ifndef SHARD_READ_H
#define SHARD_READ_H

#include "participant/part.h"

struct status *part_read(struct fiber *f, struct part *p, struct arena *a,
                         const Sherd__V1__ReadRequest *req,
                         Sherd__V1__ReadReply *reply) STATUS_MUST_CHECK;

/* changes.c: what was committed in a span in (from, to]. */
struct status *part_changes(struct fiber *f, struct part *p, struct arena *a,
                            const Sherd__V1__ChangesRequest *req,
                            Sherd__V1__ChangesReply *reply) STATUS_MUST_CHECK;

/* Whether this node knows the time zones that the fragment names. */
bool part_has_zones(const struct part *p, const struct fragment *fr);
/* Parks until it does. */
struct status *part_await_zones(struct fiber *f, struct part *p,
                                const struct fragment *fr) STATUS_MUST_CHECK;

enum change_end {
    CHANGE_DONE,
    CHANGE_REFUSED,  /* a row would break NOT NULL or a CHECK, or was written after the view */
    CHANGE_CONFLICT, /* W2 */
};
/* The fragment of a Write request's change, for keys and a table version that are this shard's. */
struct status *part_change_decode(struct part *p, struct arena *a,
                                  const Sherd__V1__WriteRequest *req,
                                  struct fragment **out) STATUS_MUST_CHECK;
/* The change, at its place in the order: rows are found, locked, computed and put into the
 * workspace under `seq`. The caller undoes what an error or another end than DONE leaves. */
struct status *part_change(struct fiber *f, struct part *p, struct work *w, struct arena *a,
                           const Sherd__V1__WriteRequest *req, struct fragment *fr, uint64_t seq,
                           Sherd__V1__ReadReply *reply, enum change_end *out_end,
                           uint64_t *out_newest, bool *out_deleted) STATUS_MUST_CHECK;

/* W7: the range may reach further than in the router's map. What the transaction has written there
 * is lost, so keys that the router has not named are left to it. */
static inline bool part_may_have_grown(const struct part *p, const Sherd__V1__ReadRequest *req)
{
    return req->epoch != 0 && req->epoch < p->state->epoch;
}

#endif
