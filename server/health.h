/*
 * Decides whether this node can serve, and tells the probes, gRPC's health service and the SQL port.
 *
 *   state                                   /live   /ready   gRPC health   new SQL connections
 *   starts, stops or drains                  200     503     not serving   57P03
 *   gets no answers to its heartbeats        200     503     not serving   57P03
 *   a loop has stopped turning               503     503     not serving   57P03
 *   awaits the other site after the start    200     200     not serving   delayed
 *   its replicas catch up after the start    200     503     serving       accepted
 *   its disk is slow, and others are not     200     503     serving       accepted
 *
 * A timer on loop 0 looks twice a second. The other loops are not woken for it: each already answers
 * a question for every heartbeat. If loop 0 itself stops, what http.c was told expires.
 */
#ifndef SERVER_HEALTH_H
#define SERVER_HEALTH_H

#include "node.h"

#define HEALTH_STALLED_MS 5000 /* without a turn of a loop: the node is not ready */
#define HEALTH_HUNG_MS 10000   /* and then it is not live */
#define HEALTH_STALLED "an event loop of this node has stopped"

/* From the moment at which the node is up until it begins to stop. */
void health_watch_start(struct node *n);
void health_watch_stop(struct node *n);
/* Publishes the state at once. */
void health_tell(struct node *n);
/* The gauge sherd_ready. From any thread. */
struct metric *health_ready_metric(void);
/* http.c: the answers of /lead, which health_tell() keeps current. */
struct lead_probe *http_lead_probe(struct http *h);
/* http.c: while logins are delayed, /health?logins=1 answers 503 even if the node is ready. */
void http_set_login_delay(struct http *h, bool delays_logins);

#endif
