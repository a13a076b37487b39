/* Reservations for reads and writes; see reserve.c. The Reserve request is declared in part.h. */
#ifndef SHARD_RESERVE_H
#define SHARD_RESERVE_H

#include "part.h"

typedef struct status *(*part_read_fn)(struct fiber *f, struct part *p, struct arena *a,
                                       const Sherd__V1__ReadRequest *req,
                                       Sherd__V1__ReadReply *reply);

/* Q2: serves the request with `read`, and reserves what that has recorded. */
struct status *part_read_reserving(struct fiber *f, struct part *p, struct arena *a,
                                   const Sherd__V1__ReadRequest *req, part_read_fn read,
                                   Sherd__V1__ReadReply *reply) STATUS_MUST_CHECK;
/* Q3: before the workspace locks the key for a write, those go first that have reserved it. */
struct status *part_await_readers(struct fiber *f, struct work *w, struct slice key,
                                  uint64_t timeout_ms) STATUS_MUST_CHECK;

#endif
