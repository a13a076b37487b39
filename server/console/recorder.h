/*
 * A node's history: a sample of its metrics every five seconds for the last day, and its last 2,048
 * events. An event is a line of the log that matters to the cluster as a whole. Both are kept in ring
 * files in the data directory, so they survive a restart.
 *
 * This is the only part of the console that works while nobody looks. A worker thread does all of it.
 */
#ifndef SERVER_CONSOLE_RECORDER_H
#define SERVER_CONSOLE_RECORDER_H

#include "base/arena.h"
#include "base/fiber.h"

#include "sherd/v1/console.pb-c.h"

#define HISTORY_INTERVAL_MS UINT64_C(5000)
#define HISTORY_SPAN_MS (UINT64_C(24) * 3600 * 1000)
#define HISTORY_POINTS_MAX 1500
#define HISTORY_LATENCIES 28

struct recorder;

/* There is one in a process. */
struct recorder *recorder_create(struct loop *l, const char *data_dir);
/* Writes the events that are still in memory. No call may be under way. */
void recorder_destroy(struct recorder *r);

/* The thread that reads and writes the console's files. */
struct worker *recorder_worker(struct recorder *r);

/* Fills out->history with the sums of the samples in each step since `from_ms`, oldest first. Steps
 * begin at multiples of their length; `time_ms` is a step's end. Steps without samples are left out. */
struct status *recorder_history(struct fiber *f, struct recorder *r, uint64_t from_ms,
                                uint64_t step_ms, struct arena *a,
                                Sherd__V1__NodeReport *out) STATUS_MUST_CHECK;
/* Fills out->events, in no particular order. */
struct status *recorder_events(struct fiber *f, struct recorder *r, struct arena *a,
                               Sherd__V1__NodeReport *out) STATUS_MUST_CHECK;

#endif
