/*
 * Gives back the space of truncated Raft entries on a node that has fallen quiet.
 *
 * The log store drops such entries when it compacts, and it compacts only when further entries have
 * filled its level 0. So after a large write, hundreds of megabytes would stay on the disk.
 */
#ifndef SERVER_LOG_SWEEP_H
#define SERVER_LOG_SWEEP_H

struct node;

/* On loop 0, about once a second. */
void log_sweep_consider(struct node *n);
/* Waits for a compaction that is running. */
void log_sweep_stop(struct node *n);

#endif
