/*
 * The jobs that some loop of this node is doing. The first router takes over each job that names this
 * process and is not held, so a job is held before it is stored, and until it has ended.
 *
 * Schema jobs have object ids and archive jobs have timestamps, so their ids cannot collide.
 */
#ifndef ROUTER_SCHEMA_HELD_JOBS_H
#define ROUTER_SCHEMA_HELD_JOBS_H

#include "base/list.h"

#include <stdbool.h>
#include <stdint.h>

struct router;

struct held_job { /* zeroed: it holds nothing */
    struct list link;
    uint64_t job_id;
};

/* False if the job is held already; `h` then holds nothing. */
bool held_job_take(struct router *r, struct held_job *h, uint64_t job_id);
void held_job_release(struct router *r, struct held_job *h);
bool job_is_held(struct router *r, uint64_t job_id);

#endif
