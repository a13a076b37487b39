/*
 * What users' functions do to a table while they compute its new rows (ddl/table/rewrite.c).
 *
 * They see the old rows until one plans a plain INSERT, which needs the new definition and stores
 * its rows in the new indexes. From then on no index has all rows, so reads are refused.
 */
#ifndef ROUTER_TXN_REWRITE_WATCH_H
#define ROUTER_TXN_REWRITE_WATCH_H

#include "txn_uses.h"

struct rewrite_watch {
    struct write_watch writes; /* Every write_watch is a part of this struct. */
    uint32_t first_new_index;
    uint64_t home; /* table_home() of the new definition */
    bool has_inserts, is_read_after_insert;
    /* Puts the new definition into the transaction's catalog. */
    struct status *(*admit_inserts)(struct fiber *f, struct rewrite_watch *w);
};

/* The watch around `inner`, or the innermost one if that is NULL. Returns NULL at the end. */
struct rewrite_watch *txn_next_watch(const struct txn *t, const struct rewrite_watch *inner);
void txn_watch_read(struct txn *t, uint32_t table_id);
void txn_watch_key_read(struct txn *t, struct slice key);
/* Whether the key belongs to a new index of a watched table that has admitted inserts. */
bool txn_watch_admits(const struct txn *t, struct slice key);

#endif
