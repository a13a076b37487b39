/*
 * The sessions and counters of all routers: each answers for itself when it is asked.
 *
 * A pid is the node's id times a million, plus a number that no other session of the node has.
 */
#ifndef ROUTER_OBSERVE_PEERS_H
#define ROUTER_OBSERVE_PEERS_H

#include "stats/usage.h"

void peers_register(struct router *r);
void peers_unregister(struct router *r);
uint32_t peers_new_pid(struct router *r);

/* The lists of all replies, one after the other. A router that does not answer is left out with a
 * warning. With a pid only its router is asked, and silence is an error. */
struct status *peers_ask(struct fiber *f, struct session *s, const Sherd__V1__ObserveRequest *q,
                         struct arena *a, Sherd__V1__ObserveReply *out) STATUS_MUST_CHECK;

#endif
