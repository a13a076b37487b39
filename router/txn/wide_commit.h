/* The short form of a commit over many shards: rule C7 of docs/internals/protocol.md. */
#ifndef ROUTER_TXN_WIDE_COMMIT_H
#define ROUTER_TXN_WIDE_COMMIT_H

/* From so many write participants on, a commit has an anchor. Tests lower it. */
extern int txn_wide_commit_shards;

#endif
