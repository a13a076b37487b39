/*
 * Index-only reads. An entry of a secondary index has the indexed columns in its key, and the
 * primary key as its value (codec.h). A scan that needs no other columns makes its rows of these,
 * and looks nothing up. Entries have versions as rows do, and change with them in one transaction.
 *
 * Sent from cluster version 3 on; for the key, then for the value:
 *   head u8 | count u8 | (ordinal varint, flags u8: 1 descending, 2 nulls first) each
 */
#ifndef SQL_ENTRY_FORM_H
#define SQL_ENTRY_FORM_H

#include "sql/fragment.h"

#define ENTRY_COLUMNS_MAX 32

struct entry_part {
    uint8_t head; /* bytes before the first column */
    uint8_t n;    /* leading columns that are read */
    struct entry_column {
        int ordinal;
        bool is_desc, nulls_first;
    } columns[ENTRY_COLUMNS_MAX];
};

struct entry_form {
    struct entry_part key, value;
};

/* Equal values of the type are the same values, so a key gives back what was put in. */
bool type_is_exact(type_oid type);

void entry_form_encode(struct buf *out, const struct entry_form *form);
/* Sets fr->entry, once it has its row_columns. */
struct status *entry_form_decode(struct arena *a, struct reader *r,
                                 struct fragment *fr) STATUS_MUST_CHECK;
/* Replaces the values of n entries by rows in the arena, whose other columns are NULL. */
struct status *entry_form_rows(struct arena *a, const struct fragment *fr, int n,
                               const struct slice *keys, struct slice *values) STATUS_MUST_CHECK;

#endif
