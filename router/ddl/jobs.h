/* The jobs that complete or undo schema changes. */
#ifndef ROUTER_DDL_JOBS_H
#define ROUTER_DDL_JOBS_H

#include "jobs/registry.h"

extern const struct job_kind schema_job_kind;

#endif
