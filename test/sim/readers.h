/*
 * Clients that only read, and often, so that followers keep read leases of the tables that the others write. They
 * do what the workloads have added here, which checks its results, and read single keys and short ranges of all tables.
 * The observer checks those reads (I4), and they keep the leases for the ordinary clients too.
 */
#ifndef TEST_SIM_READERS_H
#define TEST_SIM_READERS_H

#include "client.h"

enum { READERS_A_NODE = 2, READERS_PAUSE_MS = 12 };

/* For the setup of a workload. The action writes nothing. */
void readers_add(void (*look)(struct fiber *f, struct client *c));
/* After all setups. False: there is no table. */
bool readers_prepare(void);
void readers_act(struct fiber *f, struct client *c);
/* Prints SIM_LEASES_LINE. */
void readers_report(void);

#endif
