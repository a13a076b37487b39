/*
 * Once during the faults, a node loses all its stores and rejoins (metadata/rejoin.h). The node is chosen
 * when every group can do without it, so it must get all its replicas back.
 */
#ifndef TEST_SIM_LOST_DISK_H
#define TEST_SIM_LOST_DISK_H

void lost_disk_start(void);

#endif
