/*
 * What a router has learned from the serialization failures of its clients: which statements should
 * reserve what they read, and in which tables (docs/PROTOCOL.md, section 13).
 *
 * A statement is known by its *shape*, the fingerprint of its text without the constants. Each lesson
 * is about one shape and one table, and moves between three states:
 *
 *   unknown --a failure--> reserves keys --3 failures despite that--> reserves the table
 *      ^                    |    ^                                      |
 *      +--it is of no use---+    +--------after a while-----------------+
 */
#ifndef ROUTER_TXN_LEARNED_H
#define ROUTER_TXN_LEARNED_H

#include <stdbool.h>
#include <stdint.h>

enum { LESSONS_MAX = 256 };

struct lesson {
    uint64_t shape; /* 0: the entry is free */
    uint32_t table_id;
    bool reserves_table;
    uint32_t runs;         /* transactions that have used it since its state changed */
    uint32_t failures;     /* recent ones, although the keys were reserved */
    uint32_t idle_runs;    /* transactions in a row that have used it and written nothing */
    uint64_t needed_ns;    /* when it last met another transaction */
    uint64_t escalated_ns; /* when it began to reserve the table */
};

struct learned {
    struct lesson lessons[LESSONS_MAX];
    int count; /* of the entries that have ever been used */
};

/* `l` may be NULL. The pointer stays valid, but the entry may be reused at any park. */
struct lesson *learned_find(struct learned *l, uint64_t shape, uint32_t table_id, uint64_t now_ns);
/* A read of the shape in the table has caused a failure. was_reserved: it had reserved its keys. */
void learned_failure(struct learned *l, uint64_t shape, uint32_t table_id, bool was_reserved,
                     uint64_t now_ns);
/* A transaction that has used the lesson has ended. */
void learned_run(struct lesson *x, bool has_written, uint64_t now_ns);

#endif
