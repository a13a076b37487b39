/*
 * BEFORE UPDATE triggers that only assign columns of NEW, such as that of an `updated_at` column,
 * become further assignments of the UPDATE. The statement then needs no steps of one row, and the
 * shards can run it by themselves.
 *
 * Either all BEFORE ROW triggers that the statement fires are inlined, or none.
 */
#ifndef ROUTER_ANALYZE_INLINE_TRIGGER_H
#define ROUTER_ANALYZE_INLINE_TRIGGER_H

#include "analyze/analyze.h"

/* OLD and NEW as expressions of the statement. */
struct inlined_rows {
    const struct dml *dml;
    struct expr **assigned; /* by ordinal; NULL: as in OLD */
};

/* After the privileges of the statement's own assignments have been noted. */
struct status *inline_triggers(struct analyzer *z, struct dml *d) STATUS_MUST_CHECK;

/* For the languages. Each returns NULL or false if the trigger has to be called instead. */
const Sherd__V1__ColumnDesc *inlined_column(const struct inlined_rows *rows, const char *name);
struct expr *inlined_read(struct analyzer *z, const struct inlined_rows *rows, bool is_new,
                          const char *name);
/* The value has the column's type. */
bool inlined_assign(struct inlined_rows *rows, const Sherd__V1__ColumnDesc *c, struct expr *value);

#endif
