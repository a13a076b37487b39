/* A node's disk in words, for the command line and the console. */
#ifndef API_DISK_TEXT_H
#define API_DISK_TEXT_H

#include "base/arena.h"
#include "sherd/v1/metadata.pb-c.h"

/* What a replica takes in files. A report leaves it out if it equals the size of the data. */
static inline uint64_t disk_bytes_of(const Sherd__V1__ReplicaStatus *r)
{
    return r->disk_bytes != 0 ? r->disk_bytes : r->bytes;
}

/* The state of a node that leads nothing because of its disk; NULL for any other. */
const char *disk_node_state(const Sherd__V1__NodeStatus *n);
/* "good", "slow", "stalled" or "recovering". The status may be NULL, here and below. */
const char *disk_state_name(const Sherd__V1__DiskStatus *d);
/* "off", "waiting", "converting" or "complete". */
const char *disk_encryption_name(const Sherd__V1__DiskStatus *d);
/* What is wrong with the node's disk, as a sentence without its full stop; NULL: nothing. */
const char *disk_fault_text(const Sherd__V1__NodeStatus *n, struct arena *a);

#endif
