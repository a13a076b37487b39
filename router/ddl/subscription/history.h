/*
 * Proof that the source still has the history that was applied (U6). A server that was restored or
 * promoted writes other commits at the same LSNs, and starts a stream at any position that it is given.
 *
 * The tables depend on the source's log up to the *known position*: the position, or the snapshot of a
 * copy if that is higher. The *landmark* is the last commit below it that the stream has, by its LSN and
 * its time. The evidence is stored with the position, and each run demands all of this:
 *
 * 1. The system identifier is the same.
 * 2. A new timeline branches off after the landmark, the slot's position and the tables' snapshots.
 * 3. The log reaches the known position, and the slot is not beyond the position.
 * 4. Read again from the slot's position to the known one, the stream ends with the landmark. A log
 *    that has this commit is the same up to there, and nothing has been published since.
 * 5. If the slot has passed the landmark, that cannot be read again. Then the slot is at a position that
 *    this subscription has confirmed. A slot is backed up together with the log below its position, so
 *    it vouches for that log; one that was made anew or advanced does not. Timelines make this rule
 *    needless, and so does sherd, whose new slots start at the time of day.
 *
 * What fails is a *doubt*, an error that ENABLE does not clear (record.h).
 */
#ifndef ROUTER_DDL_SUBSCRIPTION_HISTORY_H
#define ROUTER_DDL_SUBSCRIPTION_HISTORY_H

#include "progress_table.h"

#include "base/order.h"
#include "upstream/upstream_catalog.h"

/* The most positions in SubscriptionProgress.confirmed. After a crash a slot is where PostgreSQL has
 * last saved it, usually up to 30 s earlier, and an idle subscription confirms once a second. */
enum { CONFIRMED_MAX = 256 };

static inline uint64_t known_position(const Sherd__V1__SubscriptionProgress *p)
{
    return max_u64(p->position, p->server->known_lsn);
}

struct history_inquiry {
    struct fiber *f;
    struct arena *a;
    const Sherd__V1__Subscription *sub;
    struct progress_rows rows;
    struct upstream *source;   /* a replication connection */
    struct router *router;     /* NULL unless a run of the subscription may begin meanwhile */
    bool is_in_doubt, has_gap; /* what an error has been about */
    /* The rest is zero at first. */
    Sherd__V1__SubscriptionProgress *stored; /* rows.position */
    struct upstream_identity now;
    uint64_t first_position; /* as it was stored, before the inquiry could change it */
    uint64_t slot_lsn;
    bool is_same_process; /* as when the evidence was stored, or there is none */
};

/* Checks the source and its slot, and renews the evidence in rows.position, which the caller stores.
 * It may move the position, but over no commit, unless the operator has accepted a gap. */
struct status *history_inquire(struct history_inquiry *q) STATUS_MUST_CHECK;
/* For a statement: the same check, if the source has restarted since a run has made it. */
struct status *history_confirm(struct fiber *f, struct router *r, struct arena *a,
                               const Sherd__V1__Subscription *sub,
                               struct upstream *source) STATUS_MUST_CHECK;
/* Raises the known position to a higher LSN, and finds the landmark below it. */
struct status *history_extend(struct fiber *f, const Sherd__V1__Subscription *sub, uint64_t lsn,
                              Sherd__V1__SubscriptionProgress *p) STATUS_MUST_CHECK;
/* `room` may be p->confirmed. */
void history_note_confirmed(Sherd__V1__SubscriptionProgress *p, uint64_t lsn,
                            uint64_t room[CONFIRMED_MAX]);

#endif
