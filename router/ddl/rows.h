/* What rows.c, fill.c and rewrite.c share: reading a table's rows with their keys, and writing them in
 * batches. */
#ifndef ROUTER_DDL_ROWS_H
#define ROUTER_DDL_ROWS_H

#include "ddl.h"

#include "sql/codec.h"

#define FILL_ROWS 3000 /* a batch, of a table that nobody else uses */

struct row_copy {
    struct datum *values; /* by ordinal */
    struct slice key;
};

/* ---- fill.c ---- */
struct fill {
    const Sherd__V1__TableDesc *from, *to; /* the form that is read, and that is written */
    int nindexes;
    const Sherd__V1__IndexDesc *const *indexes; /* of `to`; if the primary one, that first */
    struct txn *own;                            /* NULL: batches have their own */
    /* Gives rows the values of the new form; may be NULL. */
    struct status *(*change)(void *ctx, struct arena *a, struct row_copy *rows, int n);
    void *ctx;
};
struct status *fill_indexes(struct ddl *d, const struct fill *fill) STATUS_MUST_CHECK;

/* ---- index_rows.c ---- */
struct index_rows;
/* For rows of this form of the table; in the arena. The table's owner needs EXECUTE. */
struct status *index_rows_make(struct ddl *d, struct arena *a, const Sherd__V1__TableDesc *t,
                               struct index_rows **out) STATUS_MUST_CHECK;
/* The same for entries that exist already, and are to be copied or found. Nobody needs EXECUTE. */
struct status *index_rows_repeat(const struct ddl *d, struct arena *a, const Sherd__V1__TableDesc *t,
                                 struct index_rows **out) STATUS_MUST_CHECK;
/* Replaces the context of its expressions, in which they read spatial_ref_sys. */
void index_rows_evaluate_in(struct index_rows *x, struct eval_ctx eval);
/* Adds to the row what expressions of indexes give. Rows do not store it. */
struct status *index_rows_fill(const struct index_rows *x, struct arena *a,
                               struct datum *row) STATUS_MUST_CHECK;
/* Whether the index has the row. */
struct status *index_rows_has(const struct index_rows *x, struct arena *a,
                              const Sherd__V1__IndexDesc *ix, struct datum *row,
                              bool *out) STATUS_MUST_CHECK;
/* Deletes the entries that filled rows have in an inverted index; of others: nothing. */
struct status *index_rows_delete_terms(const struct index_rows *x, struct fiber *f, struct txn *txn,
                                       const Sherd__V1__IndexDesc *ix, const struct row_copy *rows,
                                       int n) STATUS_MUST_CHECK;
/* How many rows make a batch: fewer than `usual` where one may have hundreds of entries. */
int index_rows_batch(const Sherd__V1__TableDesc *t, int usual);

struct row_column *row_layout(struct arena *a, const Sherd__V1__TableDesc *t);
/* All columns of all rows, with their keys. */
struct fragment rows_fragment(struct arena *a, const Sherd__V1__TableDesc *t, uint64_t version);
/* Of a batch that it gave, whose bytes they borrow; columns that were not read are NULL. */
struct row_copy *rows_of_batch(struct arena *a, const struct fragment *fr, const struct batch *b,
                               size_t ncolumns);
/* Up to `max` rows after the key `after` (empty: from the start). *out_end: there are no more. */
struct status *read_rows(struct ddl *d, struct arena *a, struct txn *txn,
                         const Sherd__V1__TableDesc *t, uint64_t version, struct slice after,
                         enum lock_mode lock, int max, struct row_copy **out, int *out_count,
                         bool *out_end) STATUS_MUST_CHECK;
/* Moves the buffer's bytes to the arena. */
struct status *could_not_create(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix,
                                const struct datum *row) STATUS_MUST_CHECK;
/* Before indexes [from, to) of a locked table are filled. Rows that the transaction itself has
 * written are seen by nobody else: then it fills them itself (*out_own). Else small transactions
 * do, whose rows go if it does not commit. */
struct status *begin_fill(struct ddl *d, const Sherd__V1__TableDesc *t, uint32_t from, uint32_t to,
                          struct txn **out_own) STATUS_MUST_CHECK;
/* rewrite.c: the table is empty from here on, under new keys. It must be able to move. */
struct status *renew_table(struct ddl *d, const Sherd__V1__TableDesc *t) STATUS_MUST_CHECK;
/* adopt_key.c: gives the table its key if nearly all rows lie under the keys that pk gives them. If not,
 * the table may be locked now, and *io_t follows. is_beside: writers go on while the rows are read. */
struct status *adopt_key(struct ddl *d, const Sherd__V1__TableDesc **io_t, Sherd__V1__IndexDesc *pk,
                         bool is_beside, bool *out_is_done) STATUS_MUST_CHECK;
/* Made by this transaction, and without rows so far. */
bool is_empty_new(const struct ddl *d, const Sherd__V1__TableDesc *t);

/* At REPEATABLE READ, once it is taken: the transaction cannot see what is committed later. */
bool has_fixed_snapshot(const struct ddl *d);
/* Whether the table has no rows now. False if the transaction has written any. */
struct status *table_is_empty(struct ddl *d, const Sherd__V1__TableDesc *t,
                              bool *out) STATUS_MUST_CHECK;
/* The same, and whether it has stored keys. Deleted rows leave some behind. */
struct status *table_contents(struct ddl *d, const Sherd__V1__TableDesc *t, bool *out_empty,
                              bool *out_has_keys) STATUS_MUST_CHECK;
/* After all rows of the snapshot were updated or deleted: 40001 if others have added any since. */
struct status *check_no_newer_rows(struct ddl *d, const Sherd__V1__TableDesc *t) STATUS_MUST_CHECK;
/* A secondary index of t has the newest rows, which may not be those of the snapshot. */
void note_index_of_newest_rows(struct ddl *d, const Sherd__V1__TableDesc *t);

/* What lies behind the key; all when it is empty. It changes the spans. */
struct key_span *spans_after(struct arena *a, struct key_span *spans, int *n, struct slice after);

#endif
