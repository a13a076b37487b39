/* Collection of old versions, and wiping of dropped tables: see gc.c. */
#ifndef SHARD_GC_H
#define SHARD_GC_H

#include "server_impl.h"

struct gc_result {
    uint64_t removed_keys; /* of the store */
    uint64_t removed_versions;
    uint64_t kept_bytes; /* of the old versions that stay */
};

/* Removes versions that nobody may read any more, as the leader, paced. G2: it uses exactly the
 * watermark, the range and the pins of the request. The shard's watermark must be at least as high. */
struct status *gc_pass(struct fiber *f, struct part *p, const Sherd__V1__GcRequest *q,
                       struct gc_result *out) STATUS_MUST_CHECK;
/* The same, after a pass that is under way. */
struct status *gc_collect_now(struct fiber *f, struct replica *r, struct part *p,
                              const Sherd__V1__GcRequest *q,
                              struct gc_result *out) STATUS_MUST_CHECK;
/* The same in the background, with a copy of the request. Of those that wait, only the last runs. */
struct status *gc_start(struct replica *r, const Sherd__V1__GcRequest *q) STATUS_MUST_CHECK;
/* Runs fences_reclaim() in the background. */
void gc_start_fences(struct replica *r);
/* MOVED unless the shard has all the ranges until the end. site_run is a run of the site's job, or 0.
 * CANCELLED once a later run has fenced it off. */
struct status *gc_wipe(struct fiber *f, struct part *p, const struct key_span *ranges, size_t n,
                       uint64_t site_run) STATUS_MUST_CHECK;

#endif
