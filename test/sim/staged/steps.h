/*
 * What the scenarios of staged_sql share: their cluster, and steps that run it until they have ended.
 *
 * Each scenario begins with the tables a, b and c in a shard each, which have the rows (1, 0) and (2, 0). The node
 * LEADER leads these shards and the metadata, and two sessions are on the node HOME.
 */
#ifndef TEST_SIM_STAGED_STEPS_H
#define TEST_SIM_STAGED_STEPS_H

#include "client.h"

enum { HOME = 1, LEADER = 2, NODES = 3, TABLES = 3, ONE_WAY_US = 5000 };

struct scenario { /* A list of them ends with an empty one. */
    const char *name;
    void (*run)(void);
    size_t piece_bytes; /* as in struct cluster */
};

#define CASE(fn) {.name = #fn, .run = (fn)}

struct trial {
    const struct scenario *scenario;
    bool is_on, is_done;
    struct client one, two;
    uint64_t shards[TABLES];
    uint64_t next_leader;
};

extern struct trial trial;

/* The function sets trial.is_done. */
void run_on(struct cluster_node *n, void (*fn)(struct fiber *f, struct cluster_node *n, void *arg),
            void *arg);
void pass_ms(uint64_t ms);

static inline void check(bool holds, const char *what)
{
    if (!holds) {
        cluster_fail(&world.cluster, "it is not true that %s", what);
    }
}

/* The session uses no read leases. */
void connect_to(struct client *c, uint64_t node_id);
/* Returns the first value, an SQLSTATE, or an empty text. */
const char *ask(struct client *c, const char *text);
void expect(struct client *c, const char *text, const char *wanted);

struct question {
    struct client *client;
    const char *text, *answer;
};

/* For cluster_spawn(), with a question. The first sets its answer and trial.is_done, and the second must succeed. */
void send_question(struct fiber *f, struct cluster_node *n, void *arg);
void send_quietly(struct fiber *f, struct cluster_node *n, void *arg);

void lead_on(uint64_t node_id, uint64_t group_id);
/* These return the new shard. */
uint64_t split_before(struct slice at);
uint64_t split_table(char table, uint32_t index_id);

/* For sim_net_filter(). The second keeps the messages of Raft from HOME. */
bool isolates_leader(void *ctx, uint64_t from, uint64_t to, unsigned channel, struct slice bytes);
bool withholds_log(void *ctx, uint64_t from, uint64_t to, unsigned channel, struct slice bytes);

#endif
