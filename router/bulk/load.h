/*
 * Writing many keys: they come in any order and leave sorted, in large batches.
 *
 * Keys that are expected to be new travel as runs (txn/txn_run.h), which cost a shard no lock and no
 * lookup for each. Whatever a run does not put is handed to the lane's owner, who writes it the usual
 * way: keys that have a version or a lock, keys that come twice, batches too small for a run, and all
 * while the cluster's version has no runs.
 */
#ifndef ROUTER_BULK_LOAD_H
#define ROUTER_BULK_LOAD_H

#include "cut_ahead.h"
#include "router/txn.h"
#include "sorter.h"

struct load;

/* Keys that are treated alike, such as the entries of one index. */
struct load_lane {
    uint32_t table_id;
    uint64_t schema_version;
    struct txn_log log; /* of its keys, if they are rows */
    uint8_t order; /* lanes leave by this, then in the order of their making */
    bool is_new;   /* its keys are put, and are expected not to be there */
    bool may_split; /* cut_ahead_suits() its table */
    /* In a transaction that is not the caller's it is called again after a conflict. */
    struct status *(*write)(struct fiber *f, struct load_lane *lane, struct txn *txn,
                            struct arena *a, const struct sorted *items, int n);
    uint32_t group; /* the load's */
};

struct load_options {
    struct router *router;
    struct txn *txn; /* NULL: each batch is committed by itself, several at a time */
    uint64_t
        snapshot;  /* without txn; not 0: no run is put once versions above it may be collected */
    bool is_early; /* keys may leave before load_finish(); then the lanes' order does not hold */
    bool is_alone; /* nobody else uses txn: a batch travels while the next one is made */
    /* May be NULL. Before that time batches are small and go one by one, with pauses. */
    const uint64_t *gentle_until_ns;
    struct account *files; /* as for sorter_create() */
    /* May be NULL. It is told of each batch that is about to leave. */
    struct status *(*on_batch)(struct fiber *f, void *ctx, int keys);
    void *ctx;
};

struct load *load_create(const struct load_options *o);
/* While it is gentle, it pauses as long as a batch took, unless told otherwise. */
void load_never_pause(struct load *l);
/* The lane is borrowed. Keys of the first one that come in rising order are not sorted. */
void load_add_lane(struct load *l, struct load_lane *lane);
/* note: anything; it comes back with the key. */
struct status *load_add(struct fiber *f, struct load *l, const struct load_lane *lane,
                        struct slice key, struct slice value, struct slice note) STATUS_MUST_CHECK;
/* All that was added is written when it returns. More may be added afterwards. */
struct status *load_finish(struct fiber *f, struct load *l) STATUS_MUST_CHECK;
/* It has so many keys out of order that load_finish() should wait for the last of them. */
bool load_is_sorting(const struct load *l);
/* Waits for the batches that travel: before a load that was not finished is destroyed. */
void load_abandon(struct fiber *f, struct load *l);
void load_destroy(struct load *l); /* NULL is fine */

/* For a lane's write(): the items as operations like this one. */
struct status *load_write(struct fiber *f, const struct load_lane *lane, struct txn *txn,
                          struct arena *a, struct txn_write like, const struct sorted *items, int n,
                          struct txn_write_result *out) STATUS_MUST_CHECK;

#endif
