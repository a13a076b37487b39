/*
 * The nemesis: strikes every 50 to 450 ms with a fault drawn from the seed, until it is healed. With
 * readers, it often lets the cluster recover first. It also gives each node other settings.
 */
#ifndef TEST_SIM_NEMESIS_H
#define TEST_SIM_NEMESIS_H

#include "cluster.h"

/* Before the first boot. In two seeds of three, each boot of a node then has settings of its own. It
 * fails the run if the configuration has a key that is neither drawn nor listed with a reason. */
void nemesis_vary_settings(void);
void nemesis_start(void);
/* Everything works again from here on; nodes that are down start. */
void nemesis_heal(void);
/* Crashes the node as soon as the calling fiber parks, and restarts it later. Returns false, and does
 * nothing, while another node is down. */
bool nemesis_crash_soon(uint64_t node_id);
/* cluster.on_failed: a store refused a write, the process ends, as after a kill. */
void nemesis_disk_failed(struct cluster_node *n, void *ctx);

#endif
