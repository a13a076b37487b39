/* Calls about the keys of many indexes: one for each shard, however many tables it has. */
#ifndef ROUTER_DDL_COPY_BRANCH_SPANS_H
#define ROUTER_DDL_COPY_BRANCH_SPANS_H

#include "copy_job.h"

#include "sherd/v1/branch.pb-c.h"

struct owned_span {
    struct slice start, end;
    size_t owner; /* the caller's number for the index */
};

struct span_set { /* zeroed but for its arena, it is empty */
    struct arena *a;
    struct owned_span *v;
    int n, cap;
};

/* In the arena. */
Sherd__V1__IndexPlace *index_place_of(struct arena *a, const Sherd__V1__TableDesc *t,
                                      const Sherd__V1__IndexDesc *ix);
struct status *span_set_add(struct span_set *set, const Sherd__V1__IndexPlace *index,
                            size_t owner) STATUS_MUST_CHECK;

struct shard_spans { /* what one shard has of a set, in the order of the keys */
    struct router *router;
    struct arena *a; /* that of the set */
    uint64_t shard_id;
    struct owned_span *v;
    size_t count;
};

/* After MOVED it is called again for what it has left in `spans`, by a newer shard map. */
typedef struct status *(*span_visit)(struct fiber *f, void *ctx, struct shard_spans *spans);

enum { SHARDS_AT_ONCE = 32 };
struct status *span_set_visit(struct fiber *f, struct router *r, const struct span_set *set,
                              size_t at_once, span_visit visit, void *ctx) STATUS_MUST_CHECK;

/* Sends the request to the shard, for the range from its first span to its last. */
struct status *shard_spans_set_bases(struct fiber *f, const struct shard_spans *spans,
                                     Sherd__V1__SetBasesRequest q) STATUS_MUST_CHECK;

#define SPAN_BYTES_PINNED UINT32_MAX
/* Reads a page of the shard's own versions at `ts`, and takes what it has read off the spans.
 * span_bytes is that of LayerReadRequest, or SPAN_BYTES_PINNED for its is_estimate. */
struct status *shard_spans_read(struct fiber *f, struct shard_spans *spans, uint64_t ts,
                                uint32_t span_bytes, struct arena *a,
                                Sherd__V1__LayerReadReply **out) STATUS_MUST_CHECK;

/* Prepares a record, which may be NULL, for the next two functions, and returns it. */
Sherd__V1__BranchDesc *bases_sort(Sherd__V1__BranchDesc *b);
/* NULL if the index has no base. */
Sherd__V1__Base *bases_find(const Sherd__V1__BranchDesc *b, Sherd__V1__IndexPlace *index);
/* CORRUPT if a shard of the index has another base for it than the branch's record names. */
struct status *index_check_base(struct fiber *f, struct router *r, const Sherd__V1__BranchDesc *b,
                                const Sherd__V1__TableDesc *t,
                                const Sherd__V1__IndexDesc *ix) STATUS_MUST_CHECK;

#endif
