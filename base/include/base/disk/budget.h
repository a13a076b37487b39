/*
 * The share of the disk that background work may take: a quarter of storage.disk_mb_per_s, for all
 * kinds of it and all loops together. Each user asks after a step of its work, and waits as told, so
 * users take turns. For any thread.
 */
#ifndef BASE_DISK_BUDGET_H
#define BASE_DISK_BUDGET_H

#include <stdbool.h>
#include <stdint.h>

/* 0, as in the simulator, means no limit. */
void disk_budget_set(uint32_t disk_mb_per_s);
/* Charges bytes that have been read or written. Returns how many nanoseconds to wait before the next
 * step. now_ns is the monotonic clock. */
uint64_t disk_budget_charge(uint64_t now_ns, uint64_t bytes);

/* Work that is urgent keeps to the budget only while the node has clients. */
void disk_budget_set_clients(bool has_clients);
bool disk_budget_has_clients(void);

#endif
