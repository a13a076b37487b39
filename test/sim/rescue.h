/* The end of some runs: most nodes are lost for good, and the rest is rescued. */
#ifndef TEST_SIM_RESCUE_H
#define TEST_SIM_RESCUE_H

/* On a cluster that is at rest and has been checked. */
void rescue_run(void);

#endif
