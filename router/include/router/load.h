/* The load of shards in a user's terms: the tables of each shard, and what a hot spot is. */
#ifndef ROUTER_LOAD_H
#define ROUTER_LOAD_H

#include "base/arena.h"
#include "metadata/catalog.h"
#include "sherd/v1/metadata.pb-c.h"

struct meta_client;

/* Cuts the values off all keys of the status whose tables the role may not read. Call it after load_list_tables(),
 * which needs whole keys, and before load_explain_hot_spots(). */
void load_hide_values(const struct catalog *c, uint32_t role, Sherd__V1__MetaStatusReply *status);
/* Gives each hot spot of the status its message and its hint. */
void load_explain_hot_spots(const struct catalog *c, struct arena *a,
                            Sherd__V1__MetaStatusReply *status);
/* Fills status->tables, with at most names_max names for a shard. */
void load_list_tables(struct meta_client *meta, const struct catalog *c, struct arena *a,
                      size_t names_max, Sherd__V1__MetaStatusReply *status);
/* Fills status->kept_by_branches. */
void load_explain_kept(struct meta_client *meta, const struct catalog *c, struct arena *a,
                       Sherd__V1__MetaStatusReply *status);

#endif
