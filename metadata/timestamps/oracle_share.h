/*
 * The timestamp oracle on all loops of the metadata leader's node.
 *
 * Loop 0 runs the oracle (oracle.c) and publishes its window and the end of its lease. Another loop
 * reads the clock, checks the lease, and takes timestamps by compare-and-swap. If that fails, it
 * asks loop 0 as any other node would.
 *
 * T1 holds because only loop 0 moves the limit, after the log has committed it. T2 holds because
 * the lease was valid at a moment after the caller began, and it is withdrawn before a transfer of
 * the leadership leaves the node.
 */
#ifndef METADATA_ORACLE_SHARE_H
#define METADATA_ORACLE_SHARE_H

#include <stdbool.h>
#include <stdint.h>

struct fiber;
struct loop;
struct meta_client;
struct meta_server;

/* Belongs to the metadata client of loop 0. */
struct oracle_share {
    struct tso *tso;    /* atomic; NULL while the node has no metadata server */
    uint64_t until_ns;  /* atomic; the end of the lease, or 0 */
    uint64_t copied_ns; /* atomic; when that was checked (base/loop/lease_guard.h) */
    struct metric *taken;
};

/* On loop 0. The server offers its timestamps to the mirrors of that client. */
void meta_oracle_share(struct meta_server *s, struct meta_client *first);
/* Ends that, and parks until no other loop can be looking at the server. */
void meta_oracle_unshare(struct fiber *f, struct meta_server *s);

/* On any loop. False: ask the leader. */
bool oracle_share_take(struct oracle_share *x, struct loop *l, uint64_t *out_ts);

#endif
