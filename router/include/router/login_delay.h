/* The wait of a restarted primary for news from the other site (docs/internals/standby.md, M12). */
#ifndef ROUTER_LOGIN_DELAY_H
#define ROUTER_LOGIN_DELAY_H

#include <stdbool.h>

struct router;

/* Whether logins wait, because the node has just started and its standby may have been promoted. */
bool router_delays_logins(struct router *r);

#endif
