/*
 * What a router has learned from the transactions of its clients: how each statement should reserve what
 * it reads (docs/internals/protocol.md, section 13). This is the policy alone; lesson_store.h shares it.
 *
 * A statement is known by its *shape*, the fingerprint of its text without constants and list lengths.
 * A *lesson* is about one shape and one table. Its mode follows what its transactions go on to do:
 *
 *              only other tables are written             nothing is written       still nothing
 *   EXCLUSIVE ------------------------------> SHARED ----------------------> IF_EMPTY --------> NONE
 *
 * A new lesson begins as EXCLUSIVE, and a write moves a lesson back to the left at once.
 *
 * A *gate* is the reservation of one key that stands for a table or a database. Transactions that take
 * the same gate first run one at a time, so they cannot deadlock. A lesson takes gates in its first runs,
 * while its order of access is not known, and later while that order can deadlock and rows are contended.
 */
#ifndef ROUTER_TXN_LEARNED_H
#define ROUTER_TXN_LEARNED_H

#include "sherd/v1/shard.pb-c.h"

#include <stdbool.h>
#include <stdint.h>
#include <uthash.h>

#define RESERVING(x) SHERD__V1__RESERVING__RESERVING_##x

enum {
    LESSONS_MAX = 4096,
    FOLLOWERS_MAX = 8,
    PATIENCE_MS = 2000, /* for which others wait while a transaction's client is silent */
    PATIENCE_MAX_MS = 30000,
};

enum { GATE_TABLE = 1, GATE_DATABASE = 2 };

struct lesson_key {
    uint64_t shape;
    uint64_t table_id; /* It is so wide that the key has no padding. */
};

/* What loops and nodes tell each other. It has no padding. */
struct lesson_facts {
    struct lesson_key key;
    uint32_t followers[FOLLOWERS_MAX]; /* other tables that its transactions go on to; 0 = free */
    uint16_t patience_ms;              /* its clients are slow, and need so much; or 0 */
    uint8_t written_followers;         /* a bit for each */
    uint8_t mode;                      /* Sherd__V1__Reserving */
    uint8_t gates;                     /* those that would prevent its possible deadlocks */
    bool is_gated;                     /* it takes them at present */
    bool has_written;                  /* one of its transactions has written, anywhere */
    bool may_insert;                   /* one has inserted into this table afterwards */
    bool has_read;                     /* one has read rows that it did not lock, anywhere */
    bool has_failed;                   /* its read has caused a serialization failure */
    uint8_t unused[6];
};

struct lesson {
    UT_hash_handle hh;
    struct lesson_facts facts;
    uint32_t runs;        /* of its transactions on this loop */
    uint32_t idleness;    /* what its reservations have cost since a transaction last wrote */
    uint32_t unwritten;   /* the same since one wrote this table */
    uint32_t care;        /* runs for which reserving may cost round trips */
    uint32_t failures;    /* recent ones that neither reservations nor gates have prevented */
    uint32_t heat;        /* of recent waits by transactions that held other reservations */
    uint32_t gate_credit; /* runs until the gates are found needless */
    uint32_t gate_term;   /* runs until going without them is tried in any case */
    uint64_t first_run_ns, last_run_ns;
    uint8_t strikes;  /* such tries that have ended in a failure */
    bool is_on_trial; /* only a failure brings the gates back */
    bool has_raced;   /* its first run on this loop met another transaction */
    bool came_later;  /* its last transaction had begun in another table */
    bool is_used;     /* since eviction last came by */
    bool is_unsaved;  /* lesson_store.c */
};

/* What one transaction shows about one of its lessons. */
struct lesson_run {
    bool wrote, wrote_table, inserted; /* the last two: in the lesson's table, from its access on */
    bool revisited;      /* it came back to the table for other keys, and has written there */
    bool came_later;     /* it had begun in another table, and asked for new keys here */
    bool was_contended;  /* this access met another transaction */
    bool waited_holding; /* some access waited while the transaction held others */
    bool asked_at_gate;  /* in a request of its own */
    bool waited_at_gate;
    bool is_without_readers; /* lately, the writers of this loop have locked all that they read */
    uint64_t now_ns;
    bool probed, overlapped; /* see lesson_probes() */
    uint32_t delay_ms;       /* for which it waited, or kept others waiting */
    uint32_t patience_ms;    /* that its client needs; or 0 */
    bool was_blocked;        /* its client was itself waiting for the transaction that it held up */
};

struct learned {
    struct lesson *lessons; /* begins as NULL */
};

void learned_deinit(struct learned *l);
/* Lessons may be evicted by learned_get() and learned_merge(), so no pointer outlives a park. */
struct lesson *learned_find(struct learned *l, struct lesson_key key);
struct lesson *learned_get(struct learned *l, struct lesson_key key);
/* Adds what another loop or node has learned. is_old: that was not just now, so there is no caution. */
struct lesson *learned_merge(struct learned *l, const struct lesson_facts *facts, bool is_old);
/* Returns whether the table had lessons. */
bool learned_drop_table(struct learned *l, uint32_t table_id);

/* The gates that its transactions take because too little is known yet. is_first: this access
 * begins the transaction. */
unsigned lesson_first_gates(const struct lesson *x, bool is_first);
/* Whether a gated transaction takes its snapshot before the gates. If that has to advance afterwards,
 * the transaction has *overlapped* with those ahead of it, which shows that the gates are needed. */
bool lesson_probes(const struct lesson *x);
/* Whether its transactions insert into the table, or it is too soon to say that they do not. */
bool lesson_may_insert(const struct lesson *x, uint64_t now_ns);

void lesson_ran(struct lesson *x, const struct lesson_run *run);
/* After lesson_ran(): the transaction has read rows that it did not lock. */
void lesson_read(struct learned *l, struct lesson *x);
/* After lesson_ran(): the transaction has gone on to another table. */
void lesson_followed(struct learned *l, struct lesson *x, uint32_t table_id, bool is_written);
/* Its read has caused a serialization failure. `first` is the transaction's earliest lesson that a gate
 * may help, and is NULL unless the read was reserved to the end. */
void lesson_failed(struct lesson *x, struct lesson *first);

#endif
