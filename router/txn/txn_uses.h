/* The tables that a transaction has used. */
#ifndef ROUTER_TXN_TXN_USES_H
#define ROUTER_TXN_TXN_USES_H

#include "router/txn.h"

struct catalog;

/* A table or view that its statements have used. */
struct table_use {
    uint32_t id;
    unsigned modes;               /* bits of enum table_mode */
    uint64_t version, changed_at; /* TableDesc's, at the first use */
    uint64_t form_stamp;          /* likewise table_form_stamp() */
    uint64_t lease_gaps;          /* likewise catalog_lease_gaps() */
    uint64_t write_version;       /* at the first use in ROW EXCLUSIVE mode */
    uint64_t gaps_stamp; /* schema/partition_gaps.h: changed_at + 1 at the first such read; or 0 */
    uint64_t own_fence;  /* the version at which this transaction has fenced it; or 0 */
    bool passes_own_fence; /* see txn_request_version() */
    bool is_unread;        /* It is certain that no scan of its rows has been opened. */
};

/* They are sorted by id. The array is valid until the next txn_use_add(). */
struct table_uses {
    struct table_use *v;
    int n;
};
struct table_uses txn_uses(const struct txn *t);
/* The table must not be among them yet. */
struct table_use *txn_use_add(struct txn *t, struct table_use use);
/* NULL if the transaction has not used the table. */
struct table_use *txn_use_of(const struct txn *t, uint32_t table_id);
/* The version that a request carries which was planned with `planned`. A trigger that adds or drops a
 * referencing partition fences the table of its own statement, but leaves its rows and indexes as they
 * are. That statement goes on under the new version. */
uint64_t txn_request_version(const struct txn *t, uint32_t table_id, uint64_t planned);
/* The newest version of a table that t has used, if since then only other indexes than this one have
 * come or gone: a read of it may go on under that version. Else 0. */
uint64_t txn_use_same_index(const struct txn *t, const struct catalog *c, uint32_t table_id,
                            uint32_t index_id);

/* The revision of the catalog with which the uses were last compared. The caller keeps it. */
uint64_t *txn_uses_revision(struct txn *t);
/* Whether the present statement has run inner statements. */
bool txn_has_run_inner(const struct txn *t);
/* Whether a cursor or an enclosing statement may still open scans by a plan that it has begun with. */
bool txn_has_unfinished_statement(const struct txn *t);
/* Whether only a rollback is left. */
bool txn_has_failed(const struct txn *t);
/* C8: the commit calls each such `check`, and so does a move of the snapshot. It fails if a table lock may have been
 * lost, or a partition was attached. */
void txn_check_locks_by(struct txn *t,
                        struct status *(*check)(struct fiber *f, struct txn *t, void *ctx),
                        void *ctx);
/* E6: whether it has a read of the table that would have been reserved. */
bool leased_reserves(const struct txn *t, uint64_t shard_id, uint32_t table_id);

struct write_watch {
    struct write_watch *outer;
    uint32_t table_id;
    bool is_written;
    uint64_t command; /* of the first write */
};
/* Between these calls, a write that changes a row of the table sets is_written, and its rollback
 * clears it. Watches may be nested. */
void txn_watch_writes(struct txn *t, struct write_watch *w);
void txn_end_watch(struct txn *t);
void txn_notify_watches(struct txn *t, uint32_t table_id);

#endif
