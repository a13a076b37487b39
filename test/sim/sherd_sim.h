/* One run of a simulated cluster under faults, checked at the end. */
#ifndef TEST_SIM_SHERD_SIM_H
#define TEST_SIM_SHERD_SIM_H

#include "router/txn.h"

struct sim_options {
    size_t pieces;                /* bytes from which on transactions are large; 0: by the seed */
    unsigned loops; /* of each node; 0: the seed decides */
    int nodes;                    /* 0: three, or five every fourth seed */
    enum txn_isolation isolation; /* of the clients whose history must be strict */
    const char *workload;         /* this one alone; NULL: drawn from the seed */
    const char *fault;            /* of partial.h, this one alone; NULL: drawn from the seed */
    uint32_t cluster_version;     /* the highest that nodes know; 0: the seed decides */
    bool partial;                 /* partial failures instead of the nemesis, and their progress */
    bool no_detours;              /* with `partial`: node.detours is off */
    bool standby;                 /* a pair of clusters instead (standby/pair.h) */
    bool equal_settings;          /* all nodes have the same ones, at every boot */
    bool damage;                  /* disks damage what they hold (atlas.h), whatever the seed */
    bool lost_disk;               /* a node rejoins (lost_disk.h), whatever the seed */
    bool readers;                 /* each node has clients that only read (readers.h), whatever the seed */
    bool calm;                    /* no faults */
    bool trace;
};

/* What a seed with readers prints: reads under a lease, and statements that one has served beside a writer. */
#define SIM_LEASES_LINE "leases: %llu reads, %llu beside writers"

/* 0 when all checks hold. A failed check prints the seed and what is wrong and ends the process.
 * One call a process. */
bool sim_has_workload(const char *name);
int sim_run_seed(uint64_t seed, const struct sim_options *options);
int standby_run_seed(uint64_t seed, const struct sim_options *options);

#endif
