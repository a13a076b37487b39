/* See index_ids.h. */
#include "index_ids.h"

#include "base/log.h"
#include "base/metrics.h"
#include "sql/types.h"

static constexpr uint32_t REWRITE_IDS = UINT32_MAX - OBJECT_ID_MAX;
static constexpr uint32_t IDS_A_LOG_LINE = 4096;

struct status *index_ids_admit_rewrite(const Sherd__V1__TableDesc *t)
{
    if (t->next_index_id <= REWRITE_IDS / 2) {
        return NULL;
    }
    metric_add(metric_counter("sherd_index_ids_scarce_total", NULL,
                              "Rewrites of tables that have used half of their index ids"),
               1);
    if (t->next_index_id + t->n_indexes > REWRITE_IDS) {
        return status_hint(
            status_sql(LIMIT, "54000", "table \"%s\" has no more index ids", t->name),
            "Copy its rows into a new table, and drop this one.");
    }
    if (t->next_index_id % IDS_A_LOG_LINE < t->n_indexes) {
        LOGW("ddl", "table \"%s\" (oid %u) has used %u of its %u index ids: create it anew",
             t->name, t->id, t->next_index_id, REWRITE_IDS);
    }
    return NULL;
}
