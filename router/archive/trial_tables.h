/* The work of a trial restore (trial.h). It restores and checks the tables in *turns*: as many at a time as
 * fit into half of the free space. */
#ifndef ROUTER_ARCHIVE_TRIAL_TABLES_H
#define ROUTER_ARCHIVE_TRIAL_TABLES_H

#include "jobs.h"

struct trial_totals {
    size_t tables;
    uint64_t rows;
    unsigned turns;
    uint64_t restore_ns; /* spent on what a real restore does too */
};

/* The job must have its plan. The rows of the last turn are left for the caller to wipe. */
struct status *trial_tables(struct fiber *f, struct job_run *run, const struct chain *chain,
                            struct trial_totals *io) STATUS_MUST_CHECK;

#endif
