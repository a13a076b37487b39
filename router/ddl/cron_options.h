/* The options with which a cron.job tells where it comes from. The setters take a private copy of its descriptor. */
#ifndef ROUTER_DDL_CRON_OPTIONS_H
#define ROUTER_DDL_CRON_OPTIONS_H

#include "base/arena.h"

#include "sherd/v1/catalog.pb-c.h"

/* An option of cron.job in a copy, once for each database that it descends from. The jobs that name such a
 * database are moved to the copy before they first run, and the option is removed. */
#define CRON_COPIED_FROM "copied_from"

/* The table needs nothing from cron/old_copies.c. The value is the id of its database, so the option does not hold
 * in a copy that an earlier release makes. Those releases ignore it, and pg_class does not show it. */
#define CRON_SETTLED_IN "settled_in"

void cron_note_original(struct arena *a, Sherd__V1__TableDesc *t, const char *name);
void cron_note_settled(struct arena *a, Sherd__V1__TableDesc *t, uint32_t database_id);
bool cron_is_settled(const Sherd__V1__TableDesc *t, uint32_t database_id);

#endif
