/* Subscriptions in the metadata group (subscription.proto). router/subscription/README.md has the model. */
#ifndef ROUTER_DDL_SUBSCRIPTION_RECORD_H
#define ROUTER_DDL_SUBSCRIPTION_RECORD_H

#include "schema/change.h"

#include "sherd/v1/subscription.pb-c.h"

#define SUBSCRIPTION_PREFIX "subscription/"
#define COPY_STATE(x) SHERD__V1__COPY_STATE__COPY_##x

static inline struct slice subscription_key(struct arena *a, uint32_t id)
{
    return meta_key_in(a, SUBSCRIPTION_PREFIX, id, 8);
}

struct subscription_list {
    Sherd__V1__Subscription **v;
    int n;
};
/* Those of all databases, from the router's cache. */
struct subscription_list subscriptions_all(struct router *r, struct arena *a);
/* NULL if the subscription does not have the table. */
Sherd__V1__SubscribedTable *subscription_table(const Sherd__V1__Subscription *sub,
                                               uint32_t table_id);
/* Ends the claim of its job. If it is enabled, a router claims it anew, and its error is forgotten. */
void subscription_restart(Sherd__V1__Subscription *sub);

#endif
