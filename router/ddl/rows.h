/* What rows.c and rewrite.c share: reading a table's rows with their keys, and writing them in
 * batches. */
#ifndef ROUTER_DDL_ROWS_H
#define ROUTER_DDL_ROWS_H

#include "ddl.h"

#include "sql/codec.h"

#define FILL_ROWS 3000 /* a batch, of a table that nobody else uses */
#define FILL_CONFLICTS_MAX 50

struct row_copy {
    struct datum *values; /* by ordinal */
    struct slice key;
};

/* ---- index_rows.c ---- */
struct index_rows;
/* For rows of this form of the table; in the arena. */
struct status *index_rows_make(struct ddl *d, struct arena *a, const Sherd__V1__TableDesc *t,
                               struct index_rows **out) STATUS_MUST_CHECK;
/* Adds to the row what expressions of indexes give. Rows do not store it. */
struct status *index_rows_fill(const struct index_rows *x, struct arena *a,
                               struct datum *row) STATUS_MUST_CHECK;
/* Whether the index has the row. */
struct status *index_rows_has(const struct index_rows *x, struct arena *a,
                              const Sherd__V1__IndexDesc *ix, struct datum *row,
                              bool *out) STATUS_MUST_CHECK;
/* Puts or deletes the entries that filled rows have in an inverted index; of others: nothing. */
struct status *index_rows_write_terms(const struct index_rows *x, struct fiber *f, struct txn *txn,
                                      const Sherd__V1__IndexDesc *ix, Sherd__V1__OpKind kind,
                                      const struct row_copy *rows, int n) STATUS_MUST_CHECK;
/* How many rows make a batch: fewer than `usual` where one may have hundreds of entries. */
int index_rows_batch(const Sherd__V1__TableDesc *t, int usual);

struct row_column *row_layout(struct arena *a, const Sherd__V1__TableDesc *t);
/* Up to `max` rows after the key `after` (empty: from the start). *out_end: there are no more. */
struct status *read_rows(struct ddl *d, struct arena *a, struct txn *txn,
                         const Sherd__V1__TableDesc *t, uint64_t version, struct slice after,
                         enum lock_mode lock, int max, struct row_copy **out, int *out_count,
                         bool *out_end) STATUS_MUST_CHECK;
/* Moves the buffer's bytes to the arena. */
struct slice rows_keep(struct arena *a, struct buf *b);
/* Ends a batch: its own transaction commits; the statement's (own) goes on. */
struct status *batch_end(struct ddl *d, struct txn *txn, const struct txn *own,
                         struct status *st) STATUS_MUST_CHECK;
struct status *could_not_create(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix,
                                const struct datum *row) STATUS_MUST_CHECK;
/* Before indexes [from, to) of a locked table are filled. Rows that the transaction itself has
 * written are seen by nobody else: then it fills them itself (*out_own). Else small transactions
 * do, whose rows go if it does not commit. */
struct status *begin_fill(struct ddl *d, const Sherd__V1__TableDesc *t, uint32_t from, uint32_t to,
                          struct txn **out_own) STATUS_MUST_CHECK;
/* rewrite.c: the table is empty from here on, under new keys. It must be able to move. */
struct status *renew_table(struct ddl *d, const Sherd__V1__TableDesc *t) STATUS_MUST_CHECK;
/* jobs.c: dropped tables are fenced first. */
struct status *schema_wipe_all(struct ddl *d, Sherd__V1__SchemaWipe **wipes,
                               size_t n) STATUS_MUST_CHECK;
/* Made by this transaction, and without rows so far. */
bool is_empty_new(const struct ddl *d, const Sherd__V1__TableDesc *t);

#endif
