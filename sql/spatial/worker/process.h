/* A worker process, as the server sees it. Starting and ending one may park the fiber. */
#ifndef SQL_SPATIAL_WORKER_PROCESS_H
#define SQL_SPATIAL_WORKER_PROCESS_H

#include "base/status.h"

#include <sys/types.h>

/* A worker's second argument, unless it is to use the host's mathematical functions. */
#define SPATIAL_EXACT_MATH "exact"

struct spatial_process {
    pid_t pid;
    int socket;
    unsigned requests;
    bool has_exact_math; /* math_is_exact() at its start */
};

struct status *spatial_process_start(struct spatial_process *out) STATUS_MUST_CHECK;
/* Kills it unless it has ended, and returns its wait status. */
int spatial_process_end(const struct spatial_process *p);
/* Its resident memory, without the pages of files. */
size_t spatial_process_bytes(const struct spatial_process *p);

#endif
