/*
 * The last requests that were sampled in a warm shard, and what they say about splitting it.
 *
 * All samples stand for the same CPU time. A border is judged by the future rather than by the past:
 * the candidates are the keys of the older half of the samples, and the newer half says how well each
 * of them divides the load. A rising key therefore has no good border, although its samples have a median.
 */
#ifndef SHARD_LOAD_SAMPLES_H
#define SHARD_LOAD_SAMPLES_H

#include "base/buf.h"
#include "sherd/v1/metadata.pb-c.h"

enum {
    LOAD_SAMPLES_MAX = 128,
    LOAD_SAMPLES_MIN = 16,   /* fewer say nothing */
    LOAD_KEY_BYTES_MAX = 512 /* longer keys are cut */
};

struct load_request {
    struct slice key;
    struct slice low, high; /* the lowest and the highest key of its transaction in this shard */
    bool is_point;          /* else a range begins at the key */
    bool is_write;
};

struct load_samples {
    struct load_sample {
        struct buf key, low, high;
        bool is_point, is_write;
    } ring[LOAD_SAMPLES_MAX];
    uint64_t added;
    uint64_t unsampled_ns; /* CPU time since the last sample */
};

struct load_samples *load_samples_create(void);
void load_samples_destroy(struct load_samples *s);
void load_samples_add(struct load_samples *s, const struct load_request *request);

struct load_border {
    struct slice key;     /* borrowed; empty: no key leaves a fifth of the load on either side */
    uint32_t cut_percent; /* of the load comes from transactions with keys on both sides */
};

/* The border that divides the load most evenly and cuts the fewest transactions. */
struct load_border load_samples_border(const struct load_samples *s);
/* Whether most of the load is on one row, or on keys that rise or fall. *out_key is borrowed. */
Sherd__V1__HotSpotKind load_samples_hot_spot(const struct load_samples *s, struct slice *out_key);

#endif
