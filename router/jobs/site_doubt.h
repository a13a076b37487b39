/* Whether a site of a standby pair may have been replaced. Jobs that write wait meanwhile, as logins do. */
#ifndef ROUTER_JOBS_SITE_DOUBT_H
#define ROUTER_JOBS_SITE_DOUBT_H

#include <stdbool.h>

struct router;

/* M14: this node has started, and the pair does not let it write before it has heard of the other site. */
bool site_is_in_doubt(struct router *r);

#endif
