/* Stored statistics: what decodes can be used by the planner without further checks. */
#include "fuzz.h"
#include "stats/table_stats.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct table_stats *s = NULL;
    if (fuzz_refused(table_stats_decode(slice_make(data, size), &s))) {
        return 0;
    }
    for (size_t i = 0; i < s->stored->n_columns; i++) {
        const struct column_stats *c = &s->columns[i];
        char category = type_find(c->stored->type)->category;
        ASSERT(c->others >= 0 && c->others <= 1);
        ASSERT(c->nbounds == 0 || c->nbounds > 1);
        for (int k = 0; k < c->ncommon + c->nbounds && category != 'P' && category != 'X'; k++) {
            ASSERT(type_compare(c->stored->type, &c->values[k], &c->values[k]) == 0);
        }
    }
    table_stats_unref(s);
    return 0;
}
