/* The shard's part of the statement VACUUM: garbage collection and compaction of one range, at once. */
#ifndef SHARD_VACUUM_H
#define SHARD_VACUUM_H

#include "server_impl.h"
#include "sherd/v1/vacuum.pb-c.h"

/* Whether the shard has old versions in the range. Without any, its watermark need not rise. */
struct status *vacuum_has_history(const struct part *p, const Sherd__V1__KeyRange *range,
                                  bool *out) STATUS_MUST_CHECK;
/* On the leader. Returns when its own store is compacted; the other replicas follow by themselves. */
struct status *vacuum_run(struct fiber *f, struct replica *r, struct part *p,
                          const Sherd__V1__VacuumRequest *q, bool has_history,
                          Sherd__V1__VacuumReply *reply) STATUS_MUST_CHECK;

#endif
