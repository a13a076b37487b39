/* Rows taken at random, for statistics (router/stats). */
#ifndef SHARD_SAMPLE_H
#define SHARD_SAMPLE_H

#include "participant/part.h"

#include "sherd/v1/stats.pb-c.h"

struct status *part_sample(struct fiber *f, struct part *p, struct arena *a,
                           const Sherd__V1__SampleRequest *q,
                           Sherd__V1__SampleReply *r) STATUS_MUST_CHECK;

#endif
