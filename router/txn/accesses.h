/* What a transaction that reserves has done so far. reserve.c acts on it, and accesses.c learns from it. */
#ifndef ROUTER_TXN_ACCESSES_H
#define ROUTER_TXN_ACCESSES_H

#include "lesson_store.h"
#include "txn_internal.h"

enum { ACCESSES_MAX = 256, KEYS_KEPT = 32, GATES_MAX = 16 };

/* All that the statements of one shape have done in one table. */
struct access {
    struct lesson_key key;
    bool is_read;     /* others could change its result without waiting for a row lock */
    bool is_by_key;   /* it names its rows by their primary keys */
    bool is_new;      /* it has asked for keys that earlier accesses had not */
    bool is_repeated; /* it has done so more than once */
    bool is_written, is_inserted; /* the table, by this access or a later one */
    bool was_contended;
    uint32_t waited_ms, gate_ms; /* for rows, and at gates */
    uint64_t give_up_ns; /* the end of the waiting of its present scan; 0 before it has waited */
};

/* A client's statement. Its reads carry the command numbers from `command` to that of the next. */
struct shaped_statement {
    uint64_t command, shape;
    bool has_reserved;
};

struct reserving {
    struct lesson_store *store;
    struct shaped_statement *statements;
    int statement_count, statement_cap;
    uint64_t shape; /* of the running statement */
    struct access *accesses;
    int access_count;
    unsigned keys[KEYS_KEPT]; /* hashes of the last keys that it has asked for */
    unsigned key_count;
    uint32_t gates[GATES_MAX]; /* that it has asked for */
    int gate_count;
    int requests;
    uint64_t asked_ns;      /* when the last request that may wait was sent */
    bool has_asked_at_gate; /* in a request of its own */
    bool waited_holding, waited_at_gate, has_probed;
    bool has_cursor; /* It must not see later commits, so the snapshot stays and nothing waits. */
    bool is_stuck;   /* The snapshot could not advance, so waiting is of no use. */
    /* Then this is the earlier read that had changed, if that is known. A failure is its fault. */
    struct txn_lost_read obstacle;
};

/* These return the index of the access, or -1 if the running statement does not reserve in the table.
 * is_inner: the fragment is the inner side of a join in the shards, whose keys are not known here. */
int access_of_scan(struct txn *t, const struct fragment *fr, bool is_inner);
int access_of_write(struct txn *t, const struct txn_write *ops, int nops, uint32_t table_id);
/* Of rows that a claim has joined. It has no part in the order of tables, which leads to gates. */
int access_of_claim(struct txn *t, uint32_t table_id);
/* Valid until the next park. */
struct lesson *access_lesson(struct reserving *x, int access);
/* The database of a table that other sessions can use too; or 0. */
uint32_t access_database(const struct txn *t, uint32_t table_id);

#endif
