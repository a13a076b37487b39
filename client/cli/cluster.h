/* Asking a cluster how it is, and for changes: what the commands share. */
#ifndef CLIENT_CLUSTER_H
#define CLIENT_CLUSTER_H

#include "base/arena.h"
#include "base/status.h"
#include "sherd/v1/admin.pb-c.h"

/* One attempt at one node; the reply lives in the arena. */
struct status *cluster_call(const char *host, uint16_t port, uint64_t timeout_ms,
                            const char *method, const void *request,
                            const ProtobufCMessageDescriptor *reply, struct arena *a,
                            void **out) STATUS_MUST_CHECK;
struct status *cluster_status(const char *host, uint16_t port, uint64_t timeout_ms, struct arena *a,
                              Sherd__V1__MetaStatusReply **out) STATUS_MUST_CHECK;
/* Tells the error of such a call, and frees it: the exit code. */
int cluster_report(struct status *st);
uint64_t cluster_node_id(const Sherd__V1__NodeStatus *n); /* 0: the reply lacks it */
/* Groups that the node leads and serves. */
int cluster_leads(const Sherd__V1__NodeStatus *n);
/* The node; 0: none is known. */
uint64_t cluster_leader_of(const Sherd__V1__MetaStatusReply *r, const Sherd__V1__ShardDesc *s);
void cluster_print_shards(const Sherd__V1__MetaStatusReply *r);
uint64_t cluster_bytes_of(const Sherd__V1__MetaStatusReply *r, const Sherd__V1__ShardDesc *s);
/* "1.5 MB"; returns out. */
const char *cluster_bytes_text(uint64_t n, char *out, size_t size);
/* rescue.c: what a rescue may have lost, if anything. */
void cluster_print_losses(const Sherd__V1__MetaStatusReply *r);
/* Prints text that may contain users' names, with control characters escaped. */
void cluster_print_escaped(const char *text);

/* Does what `sherd node remove` does: prints the progress, and returns when the node is gone. */
struct status *cluster_remove_node(const char *host, uint16_t port,
                                   uint64_t node_id) STATUS_MUST_CHECK;

#endif
