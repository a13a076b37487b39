/*
 * `sherdd --temporary`: a throw-away server for an application's tests. It is a node like that of
 * --dev, on free ports and without syncs. It ends with its parent process, and its data with it.
 */
#ifndef SERVER_TEMPORARY_H
#define SERVER_TEMPORARY_H

#include "base/config.h"

struct temporary;

/* Chooses the folder and the ports, turns syncs off and begins to watch the parent. Call it before
 * any other thread is started. */
struct status *temporary_create(struct temporary **out) STATUS_MUST_CHECK;
/* The user's settings are laid over those of a throw-away server. */
struct status *temporary_configure(const struct temporary *t, struct config_settings settings,
                                   struct config **out_config) STATUS_MUST_CHECK;
/* Call it when the server listens. It prints the URL. */
void temporary_announce(struct temporary *t, const struct config *c);
/* Deletes the data. NULL is fine. */
void temporary_destroy(struct temporary *t);

#endif
