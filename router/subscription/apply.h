/* Applies the window's transactions, and stores the position with them (U2, U4). */
#ifndef ROUTER_SUBSCRIPTION_APPLY_H
#define ROUTER_SUBSCRIPTION_APPLY_H

#include "local_txn.h"
#include "window.h"

struct applied_table;

struct applier {
    struct subscription_run *run;
    struct local_txn *local;
    struct window *window;
    /* What the next commit stores, except for the counts. The stream keeps it up to date, with a position
     * that covers all whole transactions of the window. */
    Sherd__V1__SubscriptionProgress next;
    bool is_open; /* The first parts of a large transaction are applied, and not committed. */

    /* Only apply.c uses the rest. */
    struct applied_table *tables;     /* as Subscription.tables */
    uint64_t *confirmed[2];           /* for continuity_advance(); one may be the stored one */
    uint64_t pass;                    /* counts the checks of changes against the catalog */
    uint64_t txn_count, change_count; /* of the transaction under way */
    bool
        has_deferred_triggers; /* They fire at each of the source's commits, so there are no batches. */
};

void applier_init(struct applier *ap, struct subscription_run *run, struct local_txn *local,
                  struct window *window);
void applier_deinit(struct applier *ap);
/* Applies and clears the window. If a transaction is still arriving, the part that is there is applied
 * after the whole ones have committed, and ap->is_open holds until a later call meets its end. */
struct status *apply_window(struct fiber *f, struct applier *ap) STATUS_MUST_CHECK;

#endif
