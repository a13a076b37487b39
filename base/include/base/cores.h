/* How many processor cores this process can keep busy. */
#ifndef BASE_CORES_H
#define BASE_CORES_H

/* The cores of its affinity mask, or fewer if a control group has a CPU quota; at least 1. */
unsigned cores_allowed(void);

/* The default of node.loops for each of `nodes` nodes that share these cores: 1 to LOOPS_MAX. */
unsigned cores_loops_each(unsigned nodes);

#endif
