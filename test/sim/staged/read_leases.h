/* The scenarios of staged_sql in which HOME holds a read lease of a table that is being written. */
#ifndef TEST_SIM_STAGED_READ_LEASES_H
#define TEST_SIM_STAGED_READ_LEASES_H

#include "steps.h"

extern const struct scenario read_lease_scenarios[];

#endif
