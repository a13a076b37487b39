/* See claim.h. */
#include "claim.h"

#include "scan_impl.h"

/* An advance checks all reads so far. After the first few, advances get a tenth of the time. */
enum { FREE_ADVANCES = 64, PAUSE_FACTOR = 9 };

struct status *txn_before_claim(struct fiber *f, struct txn *t)
{
    struct loop *loop = t->router->loop;
    uint64_t began = loop_clock_ns(loop);
    if (t->start == 0 || !txn_may_advance(t) ||
        (t->claim_advances >= FREE_ADVANCES && began < t->claim_advance_ns)) {
        return NULL;
    }
    bool is_advanced = false;
    TRY(txn_advance(f, t, &is_advanced));
    uint64_t now = loop_clock_ns(loop);
    t->claim_advances += t->claim_advances < FREE_ADVANCES;
    t->claim_advance_ns = now + (now - began) * PAUSE_FACTOR;
    return NULL;
}

void txn_scan_at(struct op *scan, uint64_t snapshot)
{
    struct scan *sc = CONTAINER_OF(scan, struct scan, op);
    sc->snapshot = snapshot;
    sc->is_pinned = true;
    sc->reserving.is_for_claim = true;
}

struct status *txn_check_reads(struct fiber *f, struct txn *t)
{
    bool is_advanced = true;
    if (t->start != 0 && txn_may_advance(t)) {
        TRY(txn_advance(f, t, &is_advanced));
    }
    return is_advanced ? NULL
                       : status_new(CONFLICT, "could not serialize access due to read/write "
                                              "dependencies among transactions");
}
