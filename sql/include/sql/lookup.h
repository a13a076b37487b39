/* Lookup joins: for each batch of the outer side, the inner rows with its keys are read. */
#ifndef SQL_LOOKUP_H
#define SQL_LOOKUP_H

#include "sql/operator.h"

/* How an outer row gives the beginning of a key (sql/codec.h). */
struct key_form {
    struct slice head; /* what stands before the columns, with any bucket */
    int nhashed;       /* leading columns that choose the bucket; 0: there is none */
    uint16_t nbuckets;
    int ncolumns;
    struct key_column *columns;
    struct expr **values; /* by column, over the outer row */
    bool is_point;        /* it is the whole key */
};
enum { KEY_BUCKET_AT = 8 };

/* Ascending and disjoint, in ctx->arena. A row with a NULL in its key has none. */
struct status *key_form_spans(struct eval_ctx *ctx, const struct key_form *form,
                              const struct batch *outer, struct key_span **out,
                              int *out_n) STATUS_MUST_CHECK;

/* As op_join() takes them; not RIGHT or FULL. */
struct lookup_terms {
    enum join_kind kind;
    int nkeys;
    const int *left_keys, *right_keys;
    struct expr *residual;
};

struct lookup {
    struct lookup_terms terms;
    int ncols; /* of the result */
    const uint32_t *types;
    int round_rows; /* at most so many outer rows at a time; 0: a batch */
    bool keeps_order; /* the result has the order of the outer rows, whatever that is */
    int nsort;      /* the outer rows come in this order, and the result keeps it */
    const struct sort_key *sort;
    /* At least the inner rows that these outer rows may match. */
    struct status *(*open)(void *ctx, const void *inner, struct arena *a, const struct batch *outer,
                           struct op **out);
    void *ctx;
    const void *inner;
};

struct op *op_lookup_join(struct arena *a, struct eval_ctx *ctx, struct op *outer, struct lookup l);

#endif
