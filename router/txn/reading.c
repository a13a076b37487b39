/* See reading.h. */
#include "reading.h"

struct status *reading_add(struct txn_reading *r, const Sherd__V1__ReadReply *page)
{
    if (r == NULL) {
        return NULL;
    }
    r->rows += page->rows_scanned;
    r->of_try += page->rows_scanned;
    r->cpu_ns += (uint64_t)page->cpu_us * 1000;
    r->bytes += page->batch.len;
    if (r->lag_ms != NULL) {
        *r->lag_ms = page->lag_ms;
    }
    if (r->most == 0 || r->of_try <= r->most) {
        return NULL;
    }
    return status_hint(status_sql(LIMIT, "53400",
                                  "statement has read more than %llu rows (sherd.max_rows_read)",
                                  (unsigned long long)r->most),
                       "Add a condition that an index can serve, or ask an administrator to raise "
                       "the limit.");
}
