/* The last two tables of commit_costs.txt: the requests of a shop and of a billing application. */
#ifndef TEST_SIM_APPLICATION_COSTS_H
#define TEST_SIM_APPLICATION_COSTS_H

#include "base/buf.h"

/* Runs clusters in child processes, so it must come before this process starts its own. */
void application_costs_put(struct buf *table);

#endif
