/* Backups have no statistics, so a restore analyzes its tables once they are visible. */
#include "restore.h"

#include "catalog/partition.h"
#include "stats/stats.h"

enum { LANES = 8 };

struct analyzing {
    const struct restore *restore;
    struct id_map seen;
    size_t next; /* table of the plan */
    struct status *error;
};

static void analyze_next(struct fiber *f, void *arg)
{
    struct analyzing *x = arg;
    const struct ddl *d = x->restore->d;
    while (x->error == NULL && x->next < x->restore->plan->n_tables && !d->router->is_closing) {
        const Sherd__V1__TableDesc *t = restore_fresh_table(x->restore, x->next++);
        for (; t != NULL && id_map_get(&x->seen, t->id) == 0; t = partition_parent(d->catalog, t)) {
            id_map_put(&x->seen, t->id, 1);
            keep_first(&x->error, stats_analyze_restored(f, d->router, t->id));
        }
    }
}

void restore_analyze(struct fiber *f, const struct restore *x, const struct job_run *run)
{
    struct analyzing all = {.restore = x, .seen.a = x->d->a};
    run_lanes(f, x->plan->n_tables < LANES ? 1 : LANES, analyze_next, &all);
    if (all.error != NULL) {
        job_notice(
            run->active,
            status_hint(status_sql(INVALID, "01000", "some restored tables have no statistics: %s",
                                   all.error->message),
                        "Run ANALYZE."));
        status_free(all.error);
    }
}
