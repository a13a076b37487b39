/*
 * What lies below the nodes of scale_cluster.h: their threads, their log's disk and the network.
 *
 * Each thread of a server that works for every transaction is a simulated loop, whose turns take the
 * time of scale_cost.h: the event loops, their log writers, and the threads that read gRPC's sockets.
 * The network connects all nodes, keeps the order and loses nothing.
 */
#ifndef TEST_SIM_SCALE_MACHINE_H
#define TEST_SIM_SCALE_MACHINE_H

#include "scale_cluster.h"

/* Once, before the first machine. */
void scale_machines_start(void);
/* Makes the threads and links of a node that is filled in down to `loop_count`. */
void scale_machine_create(struct scale_node *n);
/* On a loop of a node: parks while an answer goes to the client, and its next statement comes back. */
void scale_await_client(struct fiber *f);

#endif
