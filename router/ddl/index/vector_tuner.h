/*
 * Trains vector indexes again in the background, when their tables have outgrown them.
 *
 * A table is looked at after it has been analyzed, and when a search has found its index untrained
 * or crowded. An index that is due is rebuilt beside readers and writers, as by REINDEX
 * CONCURRENTLY. Unlike that statement, the rebuild never ends a user's transaction: if one is in
 * its way for too long, it gives up and tries again later.
 *
 * Any loop of any router may do this. The job of the rebuild keeps the others out.
 */
#ifndef ROUTER_DDL_INDEX_VECTOR_TUNER_H
#define ROUTER_DDL_INDEX_VECTOR_TUNER_H

#include "jobs/registry.h"

/* The id of a job is that of the table. */
extern const struct job_kind vector_job_kind;

#endif
