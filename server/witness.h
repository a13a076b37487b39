/* What the node itself writes into the audit log: its life, and calls of the administration. */
#ifndef SERVER_WITNESS_H
#define SERVER_WITNESS_H

#include "node.h"

/* "start", "stop", "reload". */
void witness_event(struct node *n, const char *event);
/* A grpc_witness; ctx is the node. */
void witness_call(const struct rpc_context *caller, const char *method, const void *request,
                  const struct status *outcome, uint64_t duration_ns, void *ctx);

#endif
