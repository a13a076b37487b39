/*
 * Tells an operator when this node has lost contact with the majority of the metadata group.
 *
 * Everything else that is known about the cluster comes from the metadata leader. This diagnosis
 * uses only the node's cached list of nodes and its own connections, so it works without one. A node
 * cannot tell whether the others are down or whether it is cut off from them, and says both.
 */
#ifndef SERVER_QUORUM_H
#define SERVER_QUORUM_H

#include "node.h"

/* Called after each heartbeat, answered or not. It updates the metrics and the log. */
void quorum_watch(struct node *n);
/* NULL unless the majority counts as lost. Otherwise it names the missing nodes and the remedy. */
struct status *quorum_check(struct node *n) STATUS_MUST_CHECK;
/* Takes the error of a request to the metadata group, and explains it if nodes are missing. */
struct status *quorum_explain(struct node *n, struct status *st) STATUS_MUST_CHECK;

#endif
