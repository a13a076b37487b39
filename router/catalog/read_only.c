/* See read_only.h. */
#include "read_only.h"

#include "partition.h"

struct status *table_check_writable(const struct plan_env *env, const Sherd__V1__TableDesc *t)
{
    const Sherd__V1__TableDesc *marked = t;
    while (marked != NULL && marked->read_only_for == 0) {
        marked = partition_parent(env->catalog, marked);
    }
    if (marked == NULL || env->is_replica || env->is_definition) {
        return NULL;
    }
    return status_hint(status_sql(INVALID, "25006",
                                  "table \"%s\" is read-only while a subscription fills it",
                                  t->name),
                       "Write to the source. ALTER SUBSCRIPTION ... SET (read_only = false) admits "
                       "other writers.");
}
