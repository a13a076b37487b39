/*
 * Takes a replica out of service once the metadata says that its rows differ from the majority's
 * (metadata/replica_check.h), and keeps a copy of it for diagnosis.
 *
 * The replica answers no read from the first moment on. It hands its leadership over, stops taking
 * part in its Raft group, and notes all that in the store, so that it stays stopped after a restart.
 * The scheduler then removes it like a lost replica. Its rows are wiped only after the copy is made.
 */
#ifndef SHARD_QUARANTINE_H
#define SHARD_QUARANTINE_H

#include "server_impl.h"

/* Begins the quarantine if the node's copy of the metadata asks for it. Does not park. */
void quarantine_consider(struct replica *r);
/* For a replica that has just been opened: goes on with a quarantine from before a restart. */
void quarantine_resume(struct replica *r);

#endif
