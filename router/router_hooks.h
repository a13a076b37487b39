/* Connects the layers of a router. */
#ifndef ROUTER_ROUTER_HOOKS_H
#define ROUTER_ROUTER_HOOKS_H

#include "router/router.h"

/* Gives each layer the table through which it calls the layers above it. */
void router_set_hooks(struct router *r);

#endif
