/* See reading.h. */
#include "reading.h"

struct status *reading_add(struct txn_reading *r, uint64_t rows, uint64_t bytes)
{
    if (r == NULL) {
        return NULL;
    }
    r->rows += rows;
    r->of_try += rows;
    r->bytes += bytes;
    if (r->most == 0 || r->of_try <= r->most) {
        return NULL;
    }
    return status_hint(status_sql(LIMIT, "53400",
                                  "statement has read more than %llu rows (sherd.max_rows_read)",
                                  (unsigned long long)r->most),
                       "Add a condition that an index can serve, or ask an administrator to raise "
                       "the limit.");
}
