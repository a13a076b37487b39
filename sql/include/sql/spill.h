/*
 * Rows beyond an operator's share of memory (base/temp.h).
 *
 * A spill is one operator's temporary file. A tape is a sequence of rows in it, written and read in
 * chunks. Sorts write sorted tapes and merge them. Operators that hash make a split: rows go to one of
 * several tapes by their hash, and each part is then given to a new operator of the same kind, which
 * may split it again.
 *
 * All of it lives as long as the arena given to spill_init().
 */
#ifndef SQL_SPILL_H
#define SQL_SPILL_H

#include "base/temp.h"
#include "sql/operator_impl.h"

/* Parts that were split so often are not split again: their rows have one hash. */
enum { SPILL_DEPTH_MAX = 8 };

struct spill {
    struct account *owner; /* NULL: all stays in memory */
    struct arena *memory;
    struct temp_file *file; /* made by the first write */
    int depth;              /* how many splits the operator's input has been through */
};

void spill_init(struct spill *s, struct arena *a);
/* Where to keep rows. It may be reset once spill_is_due() has said yes. */
struct arena *spill_store(const struct spill *s);
static inline bool spill_is_due(const struct spill *s, const struct arena *store)
{
    return s->owner != NULL && s->depth < SPILL_DEPTH_MAX &&
           temp_is_due(s->owner, arena_used(store));
}

/* ---- tapes ---- */

struct tape;

struct tape *tape_create(struct spill *s, int ncols, const uint32_t *types);
struct status *tape_put(struct fiber *f, struct tape *t, const struct batch *in,
                        int r) STATUS_MUST_CHECK;
struct status *tape_put_row(struct fiber *f, struct tape *t,
                            const struct row *row) STATUS_MUST_CHECK;
struct status *tape_put_batch(struct fiber *f, struct tape *t,
                              const struct batch *in) STATUS_MUST_CHECK;
/* Writes what is buffered, and frees the buffer. */
struct status *tape_flush(struct fiber *f, struct tape *t) STATUS_MUST_CHECK;
int64_t tape_rows(const struct tape *t);
size_t tape_read_bytes(const struct tape *t); /* the memory that reading it takes */
/* The chunk with row `at` < tape_rows(), and where it is in there. It may have more than BATCH_ROWS
 * rows, and is valid until the next call. */
struct status *tape_find(struct fiber *f, struct tape *t, int64_t at, const struct batch **out,
                         int *out_row) STATUS_MUST_CHECK;
/* The same for further readers, each with a chunk of its own. They end with their arenas. */
struct tape_reader *tape_reader_create(struct arena *a, struct tape *t);
struct status *tape_reader_find(struct fiber *f, struct tape_reader *r, int64_t at,
                                const struct batch **out, int *out_row) STATUS_MUST_CHECK;
/* All its rows, by such a reader. */
struct op *op_tape(struct arena *a, struct tape *t);

/* The rows of n > 0 sorted tapes, in order; of equal rows those of the earlier tape come first. The
 * array is overwritten. */
struct status *tapes_merge(struct fiber *f, struct spill *s, struct tape **tapes, size_t n,
                           int nkeys, const struct sort_key *keys,
                           struct op **out) STATUS_MUST_CHECK;

/* ---- splits ---- */

struct split;

/* Makes the operator for one part, in `a`, and gives its spill this depth. */
typedef struct op *(*split_opener)(struct op_base *parent, struct arena *a, struct op *left,
                                   struct op *right, int depth);

/* left and right (or NULL) tell the columns of sides 0 and 1. */
struct split *split_create(struct spill *s, const struct op *left, const struct op *right);
struct tape *split_tape(struct split *p, int side, uint64_t hash);
struct status *split_flush(struct fiber *f, struct split *p) STATUS_MUST_CHECK;
/* Whether all rows of that side went to one part: another split is unlikely to do better. */
bool split_is_futile(const struct split *p, int side);
/* Once all rows are in: the next batch of the parts' operators. */
struct status *split_next(struct fiber *f, struct split *p, struct op_base *parent,
                          split_opener open, struct batch **out) STATUS_MUST_CHECK;

#endif
