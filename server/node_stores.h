/*
 * The further state stores of a server, `state.1/` and so on in its data directory, the share of
 * the node's cache that each store gets, and the mirrors of all its files (base/store/mirror.h).
 */
#ifndef SERVER_NODE_STORES_H
#define SERVER_NODE_STORES_H

#include "node_shards.h"

struct arena;
struct config;
struct identity;
struct inspected_state;
struct node;
struct store_options;

struct node_shards_platform node_stores_platform(struct node *n);
/* On loop 0, now and then: divides the cache among the stores by the size of their data. */
void node_stores_share_cache(struct node *n);
/* The size of one memtable of each state store. */
uint64_t node_stores_memtable_bytes(const struct config *c);

/* The folder of the state store of that loop, without the data directory. */
const char *node_stores_name(struct arena *a, unsigned index);
struct status *node_stores_sync_directory(const char *path) STATUS_MUST_CHECK;
/* Removes it with all that it holds. One that is absent is fine. */
struct status *node_stores_remove_directory(const char *path) STATUS_MUST_CHECK;

/* The first step of a start. Inspects all stores (base/store/inspect.h), and changes no file. */
struct status *node_stores_inspect(struct node *n) STATUS_MUST_CHECK;
/* As store_inspect(). A store also passes if it is complete by itself, while its mirror is newer or does not
 * fit it. An operator has then put it back. The caller removes the mirror, whose manifest would drop its tables. */
struct status *node_stores_inspect_state(const char *path, const struct store_options *o,
                                         struct inspected_state *out) STATUS_MUST_CHECK;
/* After the log store. Replaces a store that is lost or old by an empty one, if peers can fill that. */
struct status *node_stores_open_state(struct node *n, unsigned index, const struct store_options *o,
                                      struct store **out) STATUS_MUST_CHECK;
/* When the identity has its cluster and node: labels the stores, and notes their mounts. */
struct status *node_stores_claim(struct node *n) STATUS_MUST_CHECK;
/* Sets n->repairs. */
void node_stores_note_identity(struct node *n, const struct identity *id);
/* Completes the options of the store in that folder with the repairs that the cluster version allows. */
void node_stores_allow_repairs(const struct node *n, struct arena *a, const char *name,
                               struct store_options *o);
/* After the identity is saved: begins the mirrors if its cluster version has them. It blocks, and may be
 * called again. */
struct status *node_stores_begin_mirrors(struct node *n,
                                         const struct identity *saved) STATUS_MUST_CHECK;
/* Checks and repairs `identity`, `keys` and their copies. It blocks, and is for any thread. */
struct status *node_scrub_small_files(struct node *n) STATUS_MUST_CHECK;

#endif
