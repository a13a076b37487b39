/*
 * Jobs of every kind run while their owners are killed: schema changes, reshardings, backups, restores,
 * a job of pg_cron, a row TTL and the training of a vector index. A client reads the registry's list and
 * crashes a node that is working on a job.
 *
 * Afterwards no job is left, each has been completed or undone as a whole, no run of pg_cron has started
 * twice, and the expired rows, but only those, are gone.
 *
 * With --calm these crashes are the only faults, so that many more of them happen.
 *
 * The backups go to a real folder below $TMPDIR. A run that fails leaves it behind.
 */
#include "index_check.h"
#include "nemesis.h"
#include "workload.h"

#include "base/check.h"
#include "base/scoped.h"
#include "catalog/objects.h"
#include "catalog/vector_index.h"
#include "jobs/registry.h"
#include "metadata/cluster_time.h"
#include "router_shared.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum {
    PARTS = 40,
    KILLS_MAX = 24,
    CHANGES_MAX = 12,
    KINDS = 7,
    PATIENCE_S = 40,
    KEPT_ROWS = 10,
    EXPIRED_ROWS = 100,
};

static const char *const kinds[KINDS] = {"schema", "reshard", "backup",         "restore",
                                         "cron",   "row_ttl", "vector_training"};

static struct {
    char folder[256];
    char *folders;
    int kills[KINDS];
    int kill_count, change_count, batch_count;
    bool is_acknowledged[CHANGES_MAX];
} state;

static void set_up_archive(struct fiber *f, struct client *c)
{
    const char *tmp = getenv("TMPDIR");
    (void)snprintf(state.folder, sizeof(state.folder), "%s/sherd-sim-XXXXXX",
                   tmp != NULL ? tmp : "/tmp");
    state.folders = mkdtemp(state.folder);
    ASSERT(state.folders != NULL);
    world.cluster.config.backup =
        (struct config_backup){.directories = &state.folders, .directory_count = 1};
    cluster_share_paths(&world.cluster);
    sql_must(f, c, NULL, "CREATE ARCHIVE a TO 'file://%s' FOR TABLE part WITH (changes = '1s')",
             state.folder);
}

static void setup(struct fiber *f, struct client *c)
{
    sql_must(f, c, NULL, "CREATE TABLE part (id int PRIMARY KEY, v int)");
    sql_must(f, c, NULL, "INSERT INTO part SELECT i, 100 FROM generate_series(1, %d) i", PARTS);
    set_up_archive(f, c);
    sql_must(f, c, NULL,
             "CREATE EXTENSION vector; CREATE TABLE spot (id int PRIMARY KEY, at vector(2))");
    sql_must(f, c, NULL, "CREATE INDEX ON spot USING hnsw (at vector_l2_ops)");
    sql_must(f, c, NULL,
             "INSERT INTO spot SELECT i, ARRAY[i %% 32, i / 32] FROM generate_series(1, %d) i",
             VECTOR_TRAINED_ROWS_MIN - 1);
    sql_must(f, c, NULL,
             "CREATE TABLE visit (id int PRIMARY KEY, seen timestamptz) WITH (ttl_column = seen, "
             "ttl_expire_after = '1 day', ttl_job_cron = '1 seconds', ttl_delete_batch_size = 10)");
    sql_must(f, c, NULL, "INSERT INTO visit SELECT -i, now() FROM generate_series(1, %d) i",
             KEPT_ROWS);
    /* Each execution of the command leaves the time at which its run was claimed. */
    sql_must(f, c, NULL,
             "CREATE EXTENSION pg_cron; CREATE TABLE tick (id serial PRIMARY KEY, at timestamptz)");
    sql_must(f, c, NULL,
             "SELECT cron.schedule('tick', '1 seconds', 'INSERT INTO tick (at) SELECT "
             "max(start_time) FROM cron.job_run_details WHERE job_pid = pg_backend_pid(); COMMIT; "
             "SELECT pg_sleep(0.3)')");
}

/* ---- clients ---- */

static void transfer(struct fiber *f, struct client *c)
{
    int from = 1 + (int)below(PARTS);
    int to = 1 + (int)below(PARTS);
    client_begin(f, c);
    world_outcome(
        sql(f, c, NULL,
            "UPDATE part SET v = v - 1 WHERE id = %d; UPDATE part SET v = v + 1 WHERE id = %d",
            from, to));
}

/* The n-th change makes the index part_n, another number of shards, or the table part_n. */
static void start_job(struct fiber *f, struct client *c)
{
    if (!world_may(state.change_count, CHANGES_MAX)) {
        return;
    }
    int n = state.change_count++;
    client_begin(f, c);
    if (n % 3 == 0) {
        state.is_acknowledged[n] =
            !status_consume(sql(f, c, NULL, "CREATE INDEX part_%d ON part (v)", n));
    } else if (n % 3 == 1) {
        status_free(sql(f, c, NULL, "ALTER TABLE part SET (sharding = 'hash', shards = %d)",
                        2 + (n / 3 % 2)));
    } else {
        state.is_acknowledged[n] =
            !status_consume(sql(f, c, NULL, "RESTORE TABLE part AS part_%d FROM a", n));
    }
}

static void add_expired_rows(struct fiber *f, struct client *c)
{
    if (world_may(state.batch_count, CHANGES_MAX)) {
        client_begin(f, c);
        status_free(sql(f, c, NULL,
                        "INSERT INTO visit SELECT %d + i, '2000-01-01' FROM "
                        "generate_series(1, %d) i",
                        EXPIRED_ROWS * state.batch_count++, EXPIRED_ROWS));
    }
}

/* The new row is the one that makes the index worth training, and the search asks for that. */
#define SEARCH                                                                                     \
    "INSERT INTO spot VALUES (0, '[0,0]') ON CONFLICT DO NOTHING; COMMIT; SET enable_seqscan = "   \
    "off; "                                                                                        \
    "SELECT id FROM spot ORDER BY at <-> '[3,4]' LIMIT 1; RESET enable_seqscan"

static void search(struct fiber *f, struct client *c)
{
    if (below(8) == 0) {
        client_begin(f, c);
        status_free(sql(f, c, NULL, SEARCH));
    }
}

static void check_placement(struct router *r)
{
    LIST_FOREACH(it, &r->shared->held_jobs)
    {
        const struct held_job *h = LIST_ITEM(it, struct held_job, link);
        bool is_long = h->kind == JOB_COPY || h->kind == JOB_CRON || h->kind == JOB_TTL ||
                       h->kind == JOB_VECTOR;
        if (is_long && h->is_running && h->loop == 0 && router_loop_count(r) > 1) {
            cluster_fail(&world.cluster, "jobs: one of kind %d runs on loop 0", (int)h->kind);
        }
    }
}

static int kind_number(const char *name)
{
    int i = 0;
    while (i < KINDS && (name == NULL || strcmp(kinds[i], name) != 0)) {
        i++;
    }
    return i;
}

/* Each seed favors one kind, whose owners die whenever they are seen. The others die once each. */
static void kill_owner(struct fiber *f, struct client *c)
{
    (void)f;
    SCOPED_ARENA(a);
    check_placement(c->node->router);
    struct job_list jobs = registry_list(c->node->router, a, true);
    for (int i = 0; i < jobs.n && world.healed_ns == 0; i++) {
        const struct job_info *job = &jobs.v[i];
        int kind = kind_number(job->kind);
        if (kind == KINDS || job->node_id == 0 || strcmp(job->state, "waiting") == 0) {
            continue;
        }
        const struct cluster_node *owner = &world.cluster.nodes[job->node_id];
        bool is_favored = world.cluster.seed % KINDS == (uint64_t)kind;
        bool is_alive =
            owner->is_booted && (job->incarnation == 0 || job->incarnation == owner->incarnation);
        if (is_alive && (is_favored || (state.kills[kind] == 0 && below(8) == 0)) &&
            world_may(state.kill_count, KILLS_MAX) && nemesis_crash_soon(job->node_id)) {
            state.kills[kind]++;
            state.kill_count++;
            return;
        }
    }
}

/* ---- afterwards ---- */

static void await_true(struct fiber *f, struct client *c, const char *what, const char *condition)
{
    for (uint64_t until = now() + (PATIENCE_S * SECOND);; status_free(fiber_sleep(f, SECOND / 4))) {
        struct sql_result r;
        client_begin(f, c);
        sql_must(f, c, &r, "SELECT (%s)::int", condition);
        if (sql_int(&r, 0, 0) == 1) {
            return;
        }
        if (now() > until) {
            cluster_stuck(&world.cluster, "jobs: %s", what);
        }
    }
}

static void check_true(struct fiber *f, struct client *c, const char *what, const char *condition)
{
    struct sql_result r;
    sql_must(f, c, &r, "SELECT (%s)::int", condition);
    if (sql_int(&r, 0, 0) != 1) {
        cluster_fail(&world.cluster, "jobs: %s", what);
    }
}

static void check_table(struct fiber *f, struct client *c, const char *name)
{
    check_true(f, c, "a table has lost rows or changes",
               arena_printf(c->arena, "SELECT count(*) = %d AND sum(v) = %d FROM %s", PARTS,
                            PARTS * 100, name));
    status_free(index_check(f, c, name, 0));
}

static void check_changes(struct fiber *f, struct client *c)
{
    await_true(
        f, c, "a job does not end",
        "NOT EXISTS (SELECT FROM sherd_jobs WHERE kind IN ('schema', 'reshard', 'restore'))");
    check_true(
        f, c, "an index is half built",
        "NOT EXISTS (SELECT FROM pg_index WHERE indrelid = 'part'::regclass AND NOT indisvalid)");
    check_table(f, c, "part");
    for (int n = 0; n < state.change_count; n++) {
        struct sql_result r;
        sql_must(f, c, &r, "SELECT relkind FROM pg_class WHERE relname = 'part_%d'", n);
        if (r.nrows == 0 && state.is_acknowledged[n]) {
            cluster_fail(&world.cluster, "jobs: the result of change %d is lost", n);
        }
        if (r.nrows == 1 && strcmp(sql_text(&r, 0, 0), "r") == 0) {
            check_table(f, c, arena_printf(c->arena, "part_%d", n));
        }
    }
}

/* An outage of over a minute looks like a jump of the clocks, which holds up schedules for ten minutes. */
static void confirm_time_after_outage(struct fiber *f, const struct client *c)
{
    bool was_long = now() - world.healed_ns > 60 * SECOND;
    while (was_long && !meta_time_is_settled(c->node->meta)) {
        status_free(cluster_time_confirm(f, c->node->meta));
        status_free(fiber_sleep(f, SECOND));
    }
}

static void check_schedules(struct fiber *f, struct client *c)
{
    struct sql_result r;
    confirm_time_after_outage(f, c);
    sql_must(f, c, &r, "SELECT count(*) FROM tick");
    char condition[80];
    (void)snprintf(condition, sizeof(condition), "SELECT count(*) > %" PRId64 " FROM tick",
                   sql_int(&r, 0, 0));
    await_true(f, c, "the job of pg_cron has stopped", condition);
    sql_must(f, c, NULL, "SELECT cron.unschedule(jobid) FROM cron.job");
    check_true(f, c, "a run of pg_cron was executed twice",
               "SELECT count(*) = count(DISTINCT at) FROM tick");
    /* A late run may be followed by the next one at once, but not by two. */
    check_true(f, c, "one due time was claimed twice",
               "SELECT coalesce(min(gap) >= interval '1 s', true) FROM "
               "(SELECT at - lag(at, 2) OVER (ORDER BY at) AS gap FROM tick) gaps");
    check_true(f, c, "a run has succeeded without its command",
               "NOT EXISTS (SELECT FROM cron.job_run_details WHERE status = 'succeeded' AND "
               "start_time NOT IN (SELECT at FROM tick))");
    await_true(f, c, "expired rows stay", "NOT EXISTS (SELECT FROM visit WHERE id > 0)");
    check_true(f, c, "a row was deleted before it expired",
               arena_printf(c->arena, "SELECT count(*) = %d FROM visit", KEPT_ROWS));
    sql_must(f, c, NULL, "DROP TABLE visit");
}

static bool is_trained(struct router *router)
{
    SCOPED_ARENA(a);
    struct catalog *catalog = catalog_current(router_catalog(router));
    struct table_list tables = tables_of(catalog, 0, a);
    bool is = false;
    for (int i = 0; i < tables.n; i++) {
        const Sherd__V1__TableDesc *t = tables.v[i];
        struct tree_facts facts;
        is |= strcmp(t->name, "spot") == 0 && t->n_indexes == 2 &&
              vector_index_facts(t, t->indexes[1], &facts);
    }
    catalog_unref(catalog);
    return is;
}

/* A request for training dies with its node, and the next search makes a new one. */
static void check_training(struct fiber *f, struct client *c)
{
    for (int i = 0; !is_trained(c->node->router); i++) {
        if (i == PATIENCE_S) {
            cluster_stuck(&world.cluster, "jobs: the vector index is not trained");
        }
        client_begin(f, c);
        sql_must(f, c, NULL, SEARCH);
        status_free(fiber_sleep(f, SECOND));
    }
    sql_must(f, c, NULL, "SET enable_seqscan = off");
    check_true(f, c, "the trained index misses a row",
               "SELECT id = 4 * 32 + 3 FROM spot ORDER BY at <-> '[3,4]' LIMIT 1");
}

static void finish(struct fiber *f, struct client *c)
{
    check_changes(f, c);
    check_schedules(f, c);
    check_training(f, c);
    sql_must(f, c, NULL, "ALTER ARCHIVE a PAUSE");
    sql_must(f, c, NULL, "BACKUP a");
    sql_must(f, c, NULL, "VERIFY ARCHIVE a");
    sql_must(f, c, NULL, "DROP ARCHIVE a WITH FILES");
    await_true(f, c, "a job is left",
               "NOT EXISTS (SELECT FROM sherd_jobs WHERE node_id IS NOT NULL)");
    (void)rmdir(arena_printf(c->arena, "%s/d", state.folder));
    (void)rmdir(arena_printf(c->arena, "%s/m", state.folder));
    (void)rmdir(state.folder);
    for (int i = 0; i < KINDS && world.cluster.trace; i++) {
        (void)printf("jobs: %d owners of kind %s were killed\n", state.kills[i], kinds[i]);
    }
}

const struct workload workload_jobs = {
    "jobs",
    1,
    setup,
    {{2, transfer}, {1, start_job}, {1, add_expired_rows}, {1, search}, {5, kill_owner}},
    finish};
