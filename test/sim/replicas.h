/* The end of a run: the cluster compares the rows of its own replicas (metadata/replica_check.h). */
#ifndef TEST_SIM_REPLICAS_H
#define TEST_SIM_REPLICAS_H

/* Every shard must be found equal. */
void replicas_check_all(void);
/* Puts a wrong key into one replica. The check must find it, and the cluster must replace the replica.
 * If the shard has changed meanwhile, it may instead report the difference and keep a healthy replica. */
void replicas_plant_and_repair(void);

#endif
