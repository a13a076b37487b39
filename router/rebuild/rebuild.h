/* The job that brings the marked objects of one table under the present rules. README.md has the model. */
#ifndef ROUTER_REBUILD_REBUILD_H
#define ROUTER_REBUILD_REBUILD_H

#include "jobs/registry.h"

/* The id of a job is that of the table. */
extern const struct job_kind rebuild_job_kind;

#endif
