/*
 * The generator behind random(). Each session has its own, which setseed() makes repeatable.
 *
 * It is xoroshiro128** by Blackman and Vigna, seeded by splitmix64, so a seed gives the values that
 * it gives in PostgreSQL. Its output reveals its state: secrets and UUIDs come from loop_random().
 */
#ifndef SQL_RANDOM_H
#define SQL_RANDOM_H

#include "base/status.h"

#include <stdbool.h>
#include <stdint.h>

struct sql_random {
    uint64_t state[2];
    bool is_seeded; /* by the client, who may then rely on the order of the calls */
};

void sql_random_init(struct sql_random *r, uint64_t seed);
/* Implements setseed(). Returns 22023 unless the seed is between -1 and 1. */
struct status *sql_random_set_seed(struct sql_random *r, double seed) STATUS_MUST_CHECK;

#endif
