/*
 * The scrubber finds damage in files that nobody reads, while the other copies are still good. It only
 * looks. The stores repair what it finds (base/store/scrub.h), and list it in base/disk/damage.h.
 *
 * An *inspection* reads the logs, manifests and small files, and checks that all tables are there. It runs
 * every ten minutes. A *pass* reads all tables. It runs once in storage.replica_check_interval, and goes on
 * after a restart. RPC_NODE_SCRUB runs both at once.
 *
 * All functions are for loop 0.
 */
#ifndef SERVER_SCRUB_H
#define SERVER_SCRUB_H

#include "node.h"
#include "sherd/v1/admin.pb-c.h"

/* When the stores are open. */
void scrub_start(struct node *n);
/* Waits only for the step that is under way. It does nothing without a start. */
void scrub_stop(struct fiber *f, struct node *n);

/* Why the latest inspection or a pass since then could not read a file; or NULL. */
const char *scrub_problem(const struct node *n);

/* Has all nodes scrub side by side, and waits for them. */
struct status *scrub_cluster(struct fiber *f, struct node *n, struct arena *a,
                             Sherd__V1__ScrubNodesReply **out) STATUS_MUST_CHECK;

#endif
