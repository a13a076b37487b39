/* What client.c, timestamp.c and shard_map.c share. Thread rule: the node's loop. */
#ifndef METADATA_CLIENT_IMPL_H
#define METADATA_CLIENT_IMPL_H

#include "meta_limits.h"
#include "metadata/client.h"
#include "omap.h"
#include "timestamps/oracle_share.h"
#include "timestamps/timestamp_relay.h"

struct base_map;
struct catalog;
struct catalog_cache;
struct shard_map;

struct meta_client {
    struct rpc_node *rpc;
    struct loop *loop;
    uint64_t *seeds;
    size_t seed_count;
    uint64_t leader; /* 0 = not known */
    size_t rotation; /* who is asked next while it is not */

    struct omap cache;
    uint64_t revision; /* the cache has every change up to here, but for other nodes' quiet ones */
    uint64_t complete; /* and those too up to here (quiet.h) */
    uint64_t completed_ns; /* when a complete reply came last */
    struct buf ahead;      /* the revisions above `complete` that it has, as ascending u64 */
    bool is_ready;
    uint64_t copied_to;  /* the revision of the last page of the latest copy */
    bool is_catching_up; /* a copy of several pages: some entries are newer than revision */
    struct cond changed; /* revision, ready */
    struct list listeners;

    struct status *refusal; /* of the first copy: this node was given up; or NULL */
    struct timer stop_timer; /* armed from meta_client_hurry() on */
    bool is_closing;
    int fibers; /* of this client that run */
    struct cond ended;
    struct fiber *watch;

    struct { /* of meta_refresh(), numbered from 1 */
        uint64_t begun, done, failures;
        bool is_under_way;
        struct cond ended;
    } refreshes;

    struct list ts_waiters; /* for the next request */
    struct fiber *ts_fiber;
    unsigned ts_under_way; /* requests */
    uint64_t ts_sent_ns;   /* the last of them */
    uint64_t ts_trip_ns;   /* the shortest round trip to ts_trip_leader */
    uint64_t ts_trip_leader;
    struct timestamp_relay ts_relay;
    struct metric *m_relayed;
    struct oracle_share oracle; /* of the first client */

    struct catalog_cache *catalog; /* from which drafts are made; or NULL */
    const struct catalog *draft;   /* equals the cache, while listeners hear of a large change */

    struct shard_map *map;
    struct base_map *bases; /* NULL until it is asked for */

    struct meta_client *first;  /* of loop 0: this one, unless it is a mirror */
    struct meta_feed *feed;     /* of the first client, once it has mirrors; else NULL */
    struct meta_mirror *mirror; /* of a client that mirrors the first; else NULL */
    uint64_t catalog_bytes;     /* of the first client: catalog_key_bytes() of its cache */
};

/* With the time one node gets for an answer. Retries as meta_call() does. */
struct status *client_call(struct fiber *f, struct meta_client *c, enum rpc_method m,
                           const void *request, uint32_t attempt_ms, struct arena *arena,
                           void **out_reply) STATUS_MUST_CHECK;

/* What has changed in a cache, in order. It shares its entries with the cache. */
struct cache_changes {
    struct cache_change {
        struct omap_entry *entry;
        bool is_deleted;
    } * v;
    size_t count, cap;
};
void cache_changes_add(struct cache_changes *l, struct omap_entry *e, bool is_deleted);
void cache_changes_deinit(struct cache_changes *l);

/* For mirror.c, after the cache has changed. */
void client_take_version(struct meta_client *c);
void client_notify(struct meta_client *c, struct slice key, struct slice value, bool deleted);
void client_notify_all(struct meta_client *c, const struct cache_changes *changes);

/* mirror.c. The first client publishes each change of its cache before its listeners hear of it. */
void mirror_publish(struct meta_client *c, const struct cache_changes *changes);
void mirror_feed_destroy(struct meta_feed *feed);
void mirror_start(struct fiber *f, struct meta_client *c);
void mirror_stop(struct fiber *f, struct meta_client *c);
/* Makes sure that the first client fetches a revision that the leader has. */
struct status *mirror_reach(struct fiber *f, struct meta_client *c, uint64_t revision,
                            bool is_complete) STATUS_MUST_CHECK;

/* catalog.c. The snapshot of `space`, which is the present cache with these changes. It uses cc only before
 * it first parks. NULL: no descriptor changes, or the fiber was cancelled. */
struct catalog *catalog_draft(struct fiber *f, struct catalog_cache *cc, const struct omap *space,
                              const struct cache_changes *changes);
struct catalog *catalog_draft_copy(const struct catalog *draft); /* on any loop */

/* catalog_room.c, after the cache has changed. */
void client_update_reservation(const struct meta_client *c, const struct cache_changes *changes);

/* timestamp.c */
void timestamp_start(struct meta_client *c);
/* Checks the number of timestamps in a request from another node. */
struct status *timestamp_count_check(uint32_t count) STATUS_MUST_CHECK;
/* shard_map.c */
struct shard_map *shard_map_create(struct meta_client *c);
void shard_map_destroy(struct shard_map *m);

#endif
