/*
 * What a router counts about its own sessions' statements, and about the tables and indexes they use.
 * In memory only. Counting what has been seen before is a look into a hash table, by a number.
 */
#ifndef ROUTER_OBSERVE_USAGE_H
#define ROUTER_OBSERVE_USAGE_H

#include "router/env.h"
#include "router_internal.h"
#include "txn/reads/read_places.h"

#include "base/loop/time_use.h"
#include "sherd/v1/observe.pb-c.h"

enum latency { /* the label of sherd_sql_statement_duration_seconds */
               LATENCY_OTHER,
               LATENCY_SELECT,
               LATENCY_INSERT,
               LATENCY_UPDATE,
               LATENCY_DELETE,
               LATENCY_MERGE,
               LATENCY_COPY,
               LATENCY_COMMIT,
               LATENCY_DDL,
               LATENCY_KINDS
};

/* since_us: the wall clock time from which statements count. */
struct usage *usage_create(int64_t since_us);
int64_t usage_since_us(const struct usage *u);
void usage_destroy(struct usage *u);

void usage_latency(struct usage *u, enum latency kind, uint64_t us);

struct usage_key {
    uint64_t query_id;
    uint32_t role, database;
    bool is_nested;
};
/* NULL: it has none. */
Sherd__V1__StatementUsage *usage_find(struct usage *u, const struct usage_key *k);
/* The same for any text of that shape; k->query_id does not matter. It looks at all entries. */
Sherd__V1__StatementUsage *usage_find_shape(struct usage *u, const struct usage_key *k,
                                            uint64_t shape);
/* A new entry; another may have to go for it. */
Sherd__V1__StatementUsage *usage_add(struct usage *u, const struct usage_key *k, struct slice sql);
void usage_add_time(Sherd__V1__StatementUsage *v, const struct time_use *time);
/* The parts of an entry that a node has sent. A nested statement has only TIME_OTHER. */
struct time_use usage_time(const Sherd__V1__StatementUsage *v);
void usage_add_reads(Sherd__V1__StatementUsage *v, const struct read_places *reads);
/* Those of an entry that a node has sent. A nested statement has none. */
struct read_places usage_reads(const Sherd__V1__StatementUsage *v);
/* Adds the calls of such an entry to those of another. */
void usage_sum(struct arena *a, Sherd__V1__StatementUsage *sum,
               const Sherd__V1__StatementUsage *more);
/* Gives a new entry what it takes to plan its text again. `declared` are the types of the parameters. */
void usage_describe(Sherd__V1__StatementUsage *v, struct slice sql, const type_oid *declared,
                    int ndeclared, const char *search_path);

/* r may be NULL. ix NULL: the whole table is read. */
void usage_scan(struct router *r, const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix);
void usage_write(struct router *r, const Sherd__V1__TableDesc *t, enum plan_tag how, uint64_t rows);
/* A conflict on one of its rows, after which the statement ran again or failed. */
void usage_conflict(struct router *r, const Sherd__V1__TableDesc *t, bool is_retried);

/* A new table or index has the id of a dropped one. All loops forget what they have counted. */
struct status *usage_forget_relation(struct fiber *f, struct router *r,
                                     uint32_t oid) STATUS_MUST_CHECK;

/* The counters of a database. The pointer is valid until the next call of this header. */
Sherd__V1__RelationUsage *usage_of_database(struct router *r, uint32_t database);

/* OBSERVE_DATABASES, and OBSERVE_STATEMENTS and OBSERVE_RELATIONS with their variants. */
void usage_answer(struct router *r, const Sherd__V1__ObserveRequest *q, struct arena *a,
                  Sherd__V1__ObserveReply *out);

#endif
