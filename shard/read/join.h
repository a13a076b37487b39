/* A Read request whose fragment has joins (sql/fragment_join.h). */
#ifndef SHARD_JOIN_H
#define SHARD_JOIN_H

#include "participant/part.h"

struct status *part_read_joined(struct fiber *f, struct part *p, struct arena *a,
                                const Sherd__V1__ReadRequest *req, const struct fragment *fr,
                                Sherd__V1__ReadReply *reply) STATUS_MUST_CHECK;

#endif
