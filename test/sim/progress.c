/* See progress.h. */
#include "progress.h"

#include "base/scoped.h"
#include "client.h"

#include <stdio.h>

enum {
    PAUSE_MAX_MS = 3000,
    LOOK_MS = 100,
    RETRY_MS = 50,
    ROWS = 6, /* of each client */
    GROUPS_MAX = 64,
    /* A fault may take a leadership away once, and the scheduler may give it back. */
    RETURNS_MAX = 1,
};

struct writer {
    int boots;           /* of the node, when this client was started */
    uint64_t waiting_ns; /* since when it tries to commit; 0: it does not */
    char error[160];     /* the last one since then */
};

struct leadership {
    uint64_t node_id, term;
    unsigned former_nodes; /* a bit for each node that has lost it during this fault */
    int returns;           /* to one of those nodes, less those that moves between loops explain */
    uint32_t loops[CLUSTER_NODES_MAX + 1]; /* of its replicas, plus one; 0: not seen yet */
};

static struct {
    struct writer writers[CLUSTER_NODES_MAX + 1];
    struct leadership groups[GROUPS_MAX];
    uint64_t excused, longest_ns;
    const char *fault;
} state = {.fault = "no fault"};

/* ---- the clients ---- */

static void check_wait(uint64_t node_id)
{
    struct writer *w = &state.writers[node_id];
    if (w->waiting_ns == 0 || node_id == state.excused) {
        return;
    }
    uint64_t pause_ns = now() - w->waiting_ns;
    state.longest_ns = pause_ns > state.longest_ns ? pause_ns : state.longest_ns;
    if (pause_ns > ms_to_ns(PAUSE_MAX_MS)) {
        cluster_fail(&world.cluster, "%s: no progress on node %d since %.3f s (%s)", state.fault,
                     (int)node_id, (double)w->waiting_ns / 1e9, w->error);
    }
}

static void begin_wait(struct writer *w, const char *what)
{
    w->waiting_ns = now();
    (void)snprintf(w->error, sizeof(w->error), "%s", what);
}

static struct status *write_rows(struct fiber *f, struct client *c, int row)
{
    int first = (int)c->node->id * ROWS;
    client_begin(f, c);
    if (row < ROWS) {
        return sql(f, c, NULL, "UPDATE pulse SET v = v + 1 WHERE id = %d", first + row);
    }
    return sql(f, c, NULL, "UPDATE pulse SET v = v + 1 WHERE id IN (%d, %d, %d, %d, %d, %d)", first,
               first + 1, first + 2, first + 3, first + 4, first + 5);
}

static void keep_writing(struct fiber *f, struct cluster_node *n, void *arg)
{
    struct writer *w = arg;
    struct client c;
    client_init(&c, n);
    while (!world.is_ending) {
        int row = (int)below(2 * (uint64_t)ROWS);
        begin_wait(w, "no answer");
        for (struct status *st; (st = write_rows(f, &c, row)) != NULL;) {
            (void)snprintf(w->error, sizeof(w->error), "%s %s", st->sqlstate, st->message);
            status_free(st);
            status_free(fiber_sleep(f, ms_to_ns(RETRY_MS)));
        }
        check_wait(n->id);
        w->waiting_ns = 0;
        /* In a fifth of the seeds, faults also meet connections and shards that are idle. */
        status_free(fiber_sleep(f, ms_to_ns(below(world.cluster.seed % 5 == 2 ? 3000 : 500))));
    }
    client_deinit(f, &c);
    world.clients[n->id]--;
}

static void place_writer(struct fiber *f, struct cluster_node *n, void *arg)
{
    cluster_run_on(f, n, (unsigned)below(n->loop_count), keep_writing, arg);
}

static void look_at_writer(struct cluster_node *n)
{
    struct writer *w = &state.writers[n->id];
    if (n->is_booted && w->boots != n->boots) {
        w->boots = n->boots;
        w->waiting_ns = 0;
        world.clients[n->id]++;
        cluster_spawn(n, place_writer, w);
    } else if (!n->is_up) {
        begin_wait(w, "the node is starting");
    }
    check_wait(n->id);
}

/* ---- the leaders ---- */

static void see_replica(uint64_t node_id, uint64_t group_id, const Sherd__V1__ReplicaStatus *r)
{
    if (r == NULL || group_id >= GROUPS_MAX) {
        return;
    }
    struct leadership *g = &state.groups[group_id];
    if (g->loops[node_id] != 0 && g->loops[node_id] != r->loop + 1) {
        g->returns -= 2; /* A leader that moves hands its leadership over, and takes it back. */
    }
    g->loops[node_id] = r->loop + 1;
    if (r->role != GROUP_LEADER_READY || r->term <= g->term) {
        return;
    }
    if (world.cluster.trace) {
        printf("%.3f node %d leads group %d in term %d\n", (double)now() / 1e9, (int)node_id,
               (int)group_id, (int)r->term);
    }
    g->former_nodes |= 1U << g->node_id;
    g->returns += (g->former_nodes >> node_id & 1U) != 0;
    g->node_id = node_id;
    g->term = r->term;
}

void progress_check_leaders(void)
{
    for (int id = 0; id < GROUPS_MAX; id++) {
        if (state.groups[id].returns > RETURNS_MAX) {
            cluster_fail(&world.cluster, "%s: the leadership of group %d has swung back %d times",
                         state.fault, id, state.groups[id].returns);
        }
    }
}

static void look_at_leaders(struct cluster_node *n)
{
    SCOPED_ARENA(a);
    Sherd__V1__ReplicaStatus **replicas = NULL;
    size_t count = cluster_report(n, a, &replicas);
    for (size_t i = 0; i < count; i++) {
        see_replica(n->id, replicas[i]->shard_id, replicas[i]);
    }
    see_replica(n->id, META_GROUP_ID, meta_seat_report(n->seat, a));
}

uint64_t progress_leader(uint64_t group_id)
{
    return state.groups[group_id].node_id;
}

uint64_t progress_some_leader(void)
{
    uint64_t chosen = 0, seen = 0;
    for (size_t id = META_GROUP_ID + 1; id < GROUPS_MAX; id++) {
        if (state.groups[id].node_id != 0 && below(++seen) == 0) {
            chosen = state.groups[id].node_id;
        }
    }
    return chosen;
}

/* ---- the run ---- */

static void look(void *ctx)
{
    struct cluster *c = ctx;
    for (int id = 1; id <= c->node_count; id++) {
        look_at_writer(&c->nodes[id]);
        if (c->nodes[id].is_booted && world.healed_ns == 0) {
            look_at_leaders(&c->nodes[id]);
        }
    }
    sim_at(c->sim, now() + ms_to_ns(LOOK_MS), look, c);
}

static void create_table(struct fiber *f, struct cluster_node *n, void *is_done)
{
    int nodes = world.cluster.node_count;
    struct client c;
    client_init(&c, n);
    sql_must(f, &c, NULL,
             "CREATE TABLE pulse (id int PRIMARY KEY, v int) WITH (sharding = 'hash', shards = %d)",
             nodes);
    sql_must(f, &c, NULL, "INSERT INTO pulse SELECT generate_series(%d, %d), 0", ROWS,
             (nodes + 1) * ROWS - 1);
    client_deinit(f, &c);
    *(bool *)is_done = true;
}

void progress_start(void)
{
    struct cluster *c = &world.cluster;
    bool is_done = false;
    cluster_spawn(&c->nodes[1], create_table, &is_done);
    if (!sim_run(c->sim, now() + 60 * SECOND, sim_flag_is_set, &is_done)) {
        cluster_stuck(c, "the table of the check of progress is not there after 60 s");
    }
    look(c);
}

static void count_anew(uint64_t node_id)
{
    struct writer *w = &state.writers[node_id];
    w->waiting_ns = w->waiting_ns != 0 ? now() : 0;
}

void progress_note_fault(const char *name)
{
    for (int id = 1; id <= world.cluster.node_count; id++) {
        check_wait((uint64_t)id);
        count_anew((uint64_t)id);
    }
    for (size_t id = 0; id < GROUPS_MAX; id++) {
        state.groups[id].former_nodes = 0;
        state.groups[id].returns = 0;
    }
    state.fault = name;
}

void progress_excuse(uint64_t node_id)
{
    count_anew(state.excused);
    state.excused = node_id;
}

uint64_t progress_longest_pause_ns(void)
{
    return state.longest_ns;
}
