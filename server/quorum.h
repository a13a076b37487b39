/*
 * Tells an operator when this node has lost contact with the leader of the metadata group.
 *
 * Everything else that is known about the cluster comes from that leader. This diagnosis uses only the
 * node's cached list of nodes and its own connections, so it works without one. A node that reaches no
 * majority of the group cannot tell whether the others are down or whether it is cut off from them,
 * and says both. A node that does reach a majority blames its links.
 */
#ifndef SERVER_QUORUM_H
#define SERVER_QUORUM_H

#include "node.h"

/* Says in the log and on the standard error that the node waits for the time. */
void quorum_tell_of_wait(const struct node *n);
/* Called after each heartbeat, answered or not. It updates the metrics and the log. */
void quorum_watch(struct node *n);
/* NULL unless the node is starting or the contact counts as lost. Otherwise it names the missing nodes and the remedy. */
struct status *quorum_check(struct node *n) STATUS_MUST_CHECK;
/* This node is connected to a majority of the metadata group. */
bool quorum_is_in_reach(struct node *n);
/* Whether the node with this id is known not to be a voter of the metadata group. */
bool quorum_excludes(struct node *n, uint64_t node_id);
/* Takes the error of a request to the metadata group, and explains it if nodes are missing. */
struct status *quorum_explain(struct node *n, struct status *st) STATUS_MUST_CHECK;

#endif
