/* The state of one Read request, for read.c and the files that have its steps. */
#ifndef SHARD_READING_H
#define SHARD_READING_H

#include "read.h"
#include "scan.h"
#include "sql/operator_impl.h"

struct reading {
    struct op source; /* first: the input of the operators */
    struct part *p;
    struct arena *arena;
    const Sherd__V1__ReadRequest *req;
    Sherd__V1__ReadReply *reply;
    struct fragment *fr;
    struct work *work; /* or NULL */
    bool is_recording; /* R4 */
    bool is_claim;     /* R6 */
    bool is_latest;    /* read at H: nothing may be missed (R2) */
    bool checks_rows;  /* a lookup that tries H (R8) */
    bool has_met_lock; /* and has met a row that another transaction has written */
    bool uses_cache;
    uint64_t ts;
    uint64_t epoch;       /* of the range that the spans were checked against */
    struct keymap passed; /* R9: the keys of this page whose writers it has not waited for */
    struct scan scan;
    struct scan_chunk chunk;
    struct eval_ctx eval;
    int ncols; /* decoded, with the key */
    uint32_t *types;
    int nout; /* of the source's batches */
    uint32_t *out_types;
    int *sel;
    int nsel;
    struct lock_hold **holds; /* of the selected rows of a locking read */
    struct slice *missed;
    size_t missed_count, missed_cap;
    size_t *missed_before; /* of a lookup, by row of the chunk: missed_count when it was found */
    uint64_t lock_timeout_ms;
    uint64_t seq;            /* of the Write request that the change belongs to */
    bool is_refused;         /* the change breaks a constraint */
    struct slice changed;    /* its row, where the router wants it (W9) */
    uint64_t candidates;     /* of this page so far */
    uint64_t page_end;       /* it ends with so many of them, or after so many dead keys */
    uint64_t newest;         /* a version newer than the snapshot was met under a lock */
    bool is_deleted;         /* and it is a tombstone */
    struct arena *scratch;   /* of one chunk; = arena for the first of a plain page */
    struct arena *filtering; /* of one evaluation of the filter */
    struct arena *longest;   /* the chunk's rows of LONG_BYTES and more; or NULL */
    struct buf *encoded;     /* of the reply */
    uint64_t unpacked_bytes; /* about what this page's rows take outside the column cache */
};

/* Whether the rows of a page go through a partial aggregate or a top-N. */
static inline bool reading_reduces(const struct reading *rd)
{
    const struct fragment *fr = rd->fr;
    return fr->naggs != 0 || fr->ngroups != 0 || (fr->nsort != 0 && fr->limit >= 0);
}

/* Whether a follower serves it under read leases. */
static inline bool reading_is_leased(const struct reading *rd)
{
    return rd->req->n_leased_tables > 0 && rd->p->env->admit_span != NULL;
}

/* Whether the request may go on after it has parked. */
struct status *reading_check(struct fiber *f, struct reading *rd) STATUS_MUST_CHECK;
/* Replaces the reference of a long row by its bytes. */
struct status *reading_load_long(struct fiber *f, struct reading *rd, struct slice key,
                                 struct slice *io_row) STATUS_MUST_CHECK;
/* What the workspace records about a read of this request (R5). */
struct work_reading reading_use(const struct reading *rd, bool has_rows);
/* Replaces the chunk's entries by their rows. Rows that are gone or elsewhere leave the chunk. */
struct status *reading_look_up_rows(struct fiber *f, struct reading *rd) STATUS_MUST_CHECK;
/* Fills or repacks a segment at the scan's position, if that is due. */
struct status *reading_fill_range(struct fiber *f, struct reading *rd) STATUS_MUST_CHECK;
/* The same at the points that one of the scan's readers has noted in this chunk. */
struct status *reading_fill_missed(struct fiber *f, struct reading *rd,
                                   struct cache_reader *r) STATUS_MUST_CHECK;
/* Puts the page's next rows into rd->chunk, if it has any. */
struct status *reading_gather(struct fiber *f, struct reading *rd, int want,
                              bool *out_has_chunk) STATUS_MUST_CHECK;
/* Gives way between two chunks, and checks that the request may go on. */
struct status *reading_end_chunk(struct fiber *f, struct reading *rd) STATUS_MUST_CHECK;

/* ---- latest.c ---- */

/* Sets rd->ts and rd->is_latest. */
struct status *reading_choose_ts(struct fiber *f, struct reading *rd,
                                 bool may_use_high) STATUS_MUST_CHECK;
/* Whether this is a lookup that R2 would send to the oracle, and that R8 lets try H first. */
bool reading_may_try_high(const struct reading *rd);

/* ---- writers.c ---- */

/* Step 3 of R1, for a span whose read timestamps have been raised. */
struct status *reading_await_writers(struct fiber *f, struct reading *rd,
                                     const struct key_span *span) STATUS_MUST_CHECK;
/* Whether the version that was read under this key may be out of date, and must not be used. */
bool reading_has_passed(const struct reading *rd, struct slice key);
/* Tells the simulator's observer of the span, without such keys. */
void reading_observe(struct reading *rd, struct key_span span);
/* Removes such rows from the selected ones. */
void reading_drop_passed(struct reading *rd);

/* ---- evaluate.c: rd->p may be NULL ---- */

/* A slow function lets other fibers run, after which the read may have lost its right to go on. */
struct status *reading_end_evaluation(struct fiber *f, struct reading *rd,
                                      struct status *st) STATUS_MUST_CHECK;
/* Makes a batch for n stored rows, which has the values of those that are selected. */
struct status *reading_select(struct fiber *f, struct reading *rd, const struct slice *rows,
                              const struct slice *pks, int n, struct batch **out, int *sel,
                              int *nsel) STATUS_MUST_CHECK;
struct status *reading_project(struct fiber *f, struct reading *rd, struct batch *in,
                               struct batch **out) STATUS_MUST_CHECK;

/* ---- parallel.c ---- */

/* Whether further pages like the one that was just read are worth evaluating on other loops. */
bool reading_suits_parallel(const struct reading *rd, const struct batch *page);
/* Reads one or more pages. If it leaves *out NULL, the caller reads the next page by itself. */
struct status *reading_run_parallel(struct fiber *f, struct reading *rd,
                                    struct batch **out) STATUS_MUST_CHECK;
struct metric *reading_parallel_pages(void);

#endif
