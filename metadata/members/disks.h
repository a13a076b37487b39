/*
 * Which nodes are kept from leading because of their disks.
 *
 * A node only knows that its own syncs are slow. If those of the others are too, moving leaderships
 * and clients would add to the trouble. So a disk is *avoided* only if most nodes with replicas have
 * had a fast sync since it went bad. It stays so until it is good again, or the others are bad too.
 *
 * A disk is *failing* while its node reports CONDITION_DISK_FAILING, and most nodes do not.
 */
#ifndef METADATA_DISKS_H
#define METADATA_DISKS_H

#include "server_impl.h"

/* Takes the reports of a heartbeat, which may be NULL. */
void meta_disk_take(struct meta_server *s, struct meta_node_seen *seen,
                    const Sherd__V1__DiskStatus *report, const Sherd__V1__NodeHealth *health);
void meta_disk_forget(struct meta_node_seen *seen);
/* NULL if the node has not told. */
Sherd__V1__DiskStatus *meta_disk_status(const struct meta_node_seen *seen, struct arena *a);

/* The node's leaderships are moved away, and it gets no new replicas. */
bool meta_disk_is_avoided(struct meta_server *s, uint64_t node_id);
/* The disk is bad, and most others are not known to be. The node gets no further leaderships. */
bool meta_disk_is_suspect(struct meta_server *s, uint64_t node_id);
/* The disk is suspect too, and the node gives up the leaderships that no operator has asked it to have.
 * It still gets replicas, since a cluster of three has no other place for them. */
bool meta_disk_is_failing(struct meta_server *s, uint64_t node_id);

#endif
