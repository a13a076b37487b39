/*
 * The *orders* with which one site asks the other to change its role (M11 to M13). roles_answer() is the other
 * end. An order may be repeated, and a late one is void.
 */
#ifndef ROUTER_STANDBY_ORDERS_H
#define ROUTER_STANDBY_ORDERS_H

#include "run.h"

#define ROLE(x) SHERD__V1__SITE_ROLE__SITE_##x
#define STAGE(x) SHERD__V1__SITE_STAGE__STAGE_##x
#define ORDER(x) SHERD__V1__SITE_VERB__SITE_##x
#define NO_MARK_SQLSTATE "22008" /* A promotion has no mark near its time. */

/* Gives the record an empty `change` if it has none. */
static inline void site_need_change(struct arena *a, Sherd__V1__SiteDesc *site)
{
    if (site->change == NULL) {
        site->change = ARENA_NEW(a, Sherd__V1__SiteChange);
        sherd__v1__site_change__init(site->change);
    }
}

/* *out is the other site's record afterwards, in d's arena. NOT_FOUND means that it is not of this pair. */
struct status *order_send(const struct ddl *d, const Sherd__V1__SiteDesc *site,
                          Sherd__V1__SiteVerb verb, Sherd__V1__SiteDesc **out) STATUS_MUST_CHECK;
/* The same with the whole reply. */
struct status *order_call(const struct ddl *d, const Sherd__V1__SiteDesc *site,
                          Sherd__V1__SiteVerb verb, Sherd__V1__SiteReply **out) STATUS_MUST_CHECK;
/* Tells the primary how to reach this standby. */
struct status *order_introduce(struct fiber *f, const struct site_run *run) STATUS_MUST_CHECK;
/* M12: adds to d's change that this site gives way, if the other one has a later promotion. */
struct status *order_yield(struct ddl *d, Sherd__V1__SiteDesc *site,
                           const Sherd__V1__SiteDesc *other) STATUS_MUST_CHECK;
/* M12: changes the record so that the site which has made this promotion is told to yield in turn. */
void site_overrule(Sherd__V1__SiteDesc *site, const Sherd__V1__SiteDesc *promoted);
/* M14: adds to d's change that a waiting site accepts writes again. */
void site_end_wait(struct ddl *d, Sherd__V1__SiteDesc *site);
/* M14: the same if the site is waiting, because only a standby polls. */
struct status *site_hear_poll(struct ddl *d) STATUS_MUST_CHECK;
/* Asks whether the other site has replaced this one, and stores the yield or the end of a wait. It fails unless
 * the answer decides that. */
struct status *order_ask_if_replaced(struct ddl *d, Sherd__V1__SiteDesc *site) STATUS_MUST_CHECK;
/* Of a replaced site: whether the new primary has all its commits. */
bool site_lost_nothing(const Sherd__V1__SiteChange *change);
/* Waits until the cache has any newer revision. */
struct status *site_await_news(struct fiber *f, struct router *r) STATUS_MUST_CHECK;

#endif
