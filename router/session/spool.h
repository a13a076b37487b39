/*
 * Rows of a cursor: numbered from 0 in the order they were read, given again in any
 * order. The first are in memory; spool_put() writes those beyond their share to a temporary file.
 */
#ifndef ROUTER_SESSION_SPOOL_H
#define ROUTER_SESSION_SPOOL_H

#include "base/arena.h"
#include "base/status.h"
#include "sql/operator.h"

struct spool {
    struct arena *arena; /* NULL: there is none */
    struct batch **batches;
    int64_t *ends; /* by batch: number of the row after its last one */
    int count, cap;
    int64_t rows;
    struct spill *spill;
    struct tape *tape; /* the rows behind the batches; or NULL */
};

void spool_init(struct spool *s); /* empty; frees what was there */
void spool_deinit(struct spool *s);
static inline bool spool_is_on(const struct spool *s)
{
    return s->arena != NULL;
}
/* Copies the rows into memory (53200). Not after spool_put(). */
struct status *spool_add(struct spool *s, const struct batch *b) STATUS_MUST_CHECK;
/* The batch with row `at` < rows, and where it is in there. */
const struct batch *spool_find(const struct spool *s, int64_t at, int *out_row);

/* The same two for any number of rows. The batch is valid until the next call. */
struct status *spool_put(struct fiber *f, struct spool *s, const struct batch *b) STATUS_MUST_CHECK;
struct status *spool_get(struct fiber *f, struct spool *s, int64_t at, const struct batch **out,
                         int *out_row) STATUS_MUST_CHECK;

#endif
