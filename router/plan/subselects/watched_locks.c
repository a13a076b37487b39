/* See watched_locks.h. */
#include "watched_locks.h"

#include "catalog/partition.h"

void lock_watches_need(const struct lock_watch *list, bool *needed)
{
    for (const struct lock_watch *w = list; w != NULL; w = w->next) {
        const Sherd__V1__TableDesc *t = w->table;
        if (table_is_partitioned(t)) { /* Its leaves may have primary keys of their own. */
            for (size_t i = 0; i < t->n_columns; i++) {
                if (w->col_vars[i] >= 0) {
                    needed[w->col_vars[i]] = true;
                }
            }
            continue;
        }
        for (size_t i = 0; i < t->indexes[0]->n_columns; i++) {
            needed[w->col_vars[t->indexes[0]->columns[i]->ordinal]] = true;
        }
    }
}
