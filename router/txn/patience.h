/*
 * How long others wait for a transaction that they need not wait for (docs/internals/protocol.md, Q4).
 *
 * A shard asks the holder's router, which knows whether the client is at work. A silent client may be slow,
 * or it may itself be waiting for the transaction that it holds up, as in a test suite that uses two
 * connections from one thread. The second kind speaks again as soon as its reservation has *expired*.
 * A loop that sees this becomes impatient for a minute.
 *
 * A *doubtful* gate, which is not known to be needed, expires so soon that a slow client often speaks just
 * afterwards. Its expiry therefore shortens only the waits at such gates.
 */
#ifndef ROUTER_TXN_PATIENCE_H
#define ROUTER_TXN_PATIENCE_H

#include "sherd/v1/shard.pb-c.h"

#include <stdbool.h>
#include <stdint.h>

struct txn;

/* Expiries that have done no harm. */
struct expiries {
    uint64_t since_ns;
    uint32_t id;     /* of the table or database */
    uint8_t blocked; /* the client spoke again at once */
    uint8_t idle;    /* the transaction ended without a write */
};

enum { IMPATIENCE_SLOTS = 64 };

struct expiry_counts {
    struct expiries all, by_id[IMPATIENCE_SLOTS];
};

struct impatience {                /* of a loop; it begins zeroed */
    struct expiry_counts doubtful; /* for doubtful gates: all expiries */
    struct expiry_counts needed;   /* for all other waits: only their own */
};

struct patience {          /* of a transaction; it begins zeroed */
    uint32_t asked_ms;     /* by its lessons; or 0 */
    bool will_write;       /* as one of its lessons says */
    bool has_lasting_gate; /* one that is known to be needed */

    uint64_t silent_since_ns; /* 0 while a statement runs */
    uint64_t expired_ns;      /* within the present silence; or 0 */
    uint32_t expired_id;
    uint32_t longest_silence_ms;
    uint32_t
        awaited_ms; /* the longest that anybody is known to have waited for its reserved rows */
    bool has_lost_gate, has_lost_rows;
    bool has_lost_needed; /* anything but a doubtful gate */
    bool was_rushed;      /* it has lost rows to impatience */
    bool was_blocked;     /* its client has waited for the transaction that it held up */
};

/* The client has sent its next statement. */
void patience_resume(struct txn *t);
/* The transaction has ended. Returns the patience that such transactions need, or 0 for the usual. */
uint32_t patience_end(struct txn *t);
/* Answers a shard: how much longer others are to wait, in ms. */
uint32_t patience_left(struct txn *t, const Sherd__V1__CoordinatorQuery *q);

#endif
