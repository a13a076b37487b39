/*
 * During the faults, nodes start with a state store that is lost or an older copy, until one loses all its
 * stores and rejoins (metadata/rejoin.h). Each start decides as a server does (server/start_decision.h). A node
 * is chosen when every group can do without it, so it must get all its replicas back.
 */
#ifndef TEST_SIM_LOST_DISK_H
#define TEST_SIM_LOST_DISK_H

void lost_disk_start(void);

#endif
