/* The sessions of the whole cluster and who waits for whom, as of now. */
#ifndef ROUTER_DDL_SYSTEM_WAITS_H
#define ROUTER_DDL_SYSTEM_WAITS_H

#include "session/peers.h"

struct doings {
    Sherd__V1__ObserveReply all;
    struct wait *waits;
};
/* In x->arena. */
struct status *doings_read(struct fiber *f, struct exec *x, struct doings *out) STATUS_MUST_CHECK;
/* The wait_event of the lock that it waits for; NULL: none. */
const char *doings_lock(const struct doings *d, const Sherd__V1__SessionView *s);
/* A transaction's id in the 32 bits that PostgreSQL's views have for it; NULL for none. */
struct datum doings_xid(uint64_t incarnation, uint64_t counter);

#endif
