/* How many processor cores this process can keep busy. */
#ifndef BASE_CORES_H
#define BASE_CORES_H

#include "base/status.h"

/* The cores of its affinity mask, or fewer if a control group has a CPU quota; at least 1. */
unsigned cores_allowed(void);

/* The default of node.loops for each of `nodes` nodes that share these cores, from 1 to LOOPS_MAX.
 * The environment variable SHERD_LOOPS sets it instead. */
unsigned cores_loops_each(unsigned nodes);
/* The value of SHERD_LOOPS, or 0 if it is not set or not valid. */
unsigned cores_loops_of_environment(void);
/* Refuses a value of SHERD_LOOPS that cores_loops_each() cannot use. */
struct status *cores_check_environment(void) STATUS_MUST_CHECK;

#endif
