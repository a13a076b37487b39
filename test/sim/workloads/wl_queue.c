/*
 * A queue of jobs at all levels: workers take one by FOR UPDATE SKIP LOCKED (or NOWAIT, or waiting)
 * and mark it, in a block or in one statement. No job is taken twice: each has one worker, and who was
 * told that it took a job has it. No job is lost: at the end, a claim gets all that are left.
 *
 * Tasks are claimed only while no other task of their lane runs, which a subquery tests. At
 * SERIALIZABLE, no lane ever has two running tasks.
 */
#include "workload.h"

#include <string.h>

#define JOBS_MAX 600
#define TAKES_MAX 2000
#define LANES 3

static int job_count, told_jobs;
static struct {
    int job;
    enum told outcome;
} takes[TAKES_MAX];
static int take_count;

static void setup(struct fiber *f, struct client *c)
{
    sql_must(f, c, NULL, "CREATE TABLE job (id int PRIMARY KEY, taker int)");
    sql_must(f, c, NULL, "CREATE TABLE task (id int PRIMARY KEY, lane int, runs bool)");
    sql_must(f, c, NULL, "CREATE INDEX ON task (lane, runs)");
    sql_must(f, c, NULL,
             "INSERT INTO task SELECT i, i %% %d, false FROM generate_series(0, 11) i "
             "ON CONFLICT DO NOTHING",
             LANES);
}

static void put(struct fiber *f, struct client *c)
{
    if (job_count + 2 > JOBS_MAX) {
        return;
    }
    int n = job_count;
    job_count += 2;
    client_begin(f, c); /* one in each half of the keys */
    struct status *st =
        sql(f, c, NULL, "INSERT INTO job VALUES (%d, NULL), (%d, NULL)", n / 2, 1000000 - n / 2);
    told_jobs += world_outcome(st) == TOLD_COMMITTED ? 2 : 0;
}

static void take(struct fiber *f, struct client *c)
{
    struct sql_result r;
    if (take_count == TAKES_MAX) {
        client_begin(f, c);
        world_outcome(sql(f, c, NULL, "SELECT count(*) FROM job WHERE taker IS NULL"));
        return;
    }
    int me = take_count++;
    takes[me].job = -1;
    static const char *const waits[] = {"SKIP LOCKED", "SKIP LOCKED", "NOWAIT", ""};
    const char *wait = waits[below(4)];
    client_begin(f, c);
    struct status *st = sql(f, c, NULL, "BEGIN %s", sql_level((enum txn_isolation)below(3)));
    if (st == NULL) {
        static const char *const forms[] = {"WHERE", "WHERE random() < 2 AND",
                                            "JOIN task t ON t.id = j.id % 12 WHERE t.lane >= 0 AND"};
        const char *form = forms[below(3)];
        st = sql(f, c, &r,
                 "SELECT j.id, taker FROM job j %s taker IS NULL ORDER BY j.id%s LIMIT 1 "
                 "FOR UPDATE OF j %s",
                 form, below(2) == 0 ? " DESC" : "", wait);
    }
    if (sql_is(st, "55P03") && strcmp(wait, "NOWAIT") != 0) {
        cluster_fail(&world.cluster, "queue: lock not available, without NOWAIT");
    }
    if (st == NULL && r.nrows > 1) {
        cluster_fail(&world.cluster, "queue: LIMIT 1 gave %d rows", r.nrows);
    }
    if (st == NULL && r.nrows == 1) {
        if (sql_text(&r, 0, 1) != NULL) {
            cluster_fail(&world.cluster, "queue: job %s was given out as free, and is %s's",
                         sql_text(&r, 0, 0), sql_text(&r, 0, 1));
        }
        takes[me].job = (int)sql_int(&r, 0, 0);
        st = sql(f, c, NULL, "UPDATE job SET taker = %d WHERE id = %d", me, takes[me].job);
    }
    takes[me].outcome = sql_end(f, c, st);
}

static void take_at_once(struct fiber *f, struct client *c)
{
    struct sql_result r;
    if (take_count == TAKES_MAX) {
        return;
    }
    int me = take_count++;
    takes[me].job = -1;
    client_begin(f, c);
    struct status *st =
        sql(f, c, &r,
            "WITH free AS (SELECT id FROM job WHERE taker IS NULL %s ORDER BY id LIMIT 1 "
            "FOR UPDATE SKIP LOCKED) UPDATE job SET taker = %d FROM free WHERE job.id = free.id "
            "RETURNING job.id",
            below(2) == 0 ? "AND random() < 2" : "", me);
    if (st == NULL && r.nrows == 1) {
        takes[me].job = (int)sql_int(&r, 0, 0);
    }
    takes[me].outcome = world_outcome(st);
}

#define CROWDED_LANES "SELECT lane FROM task WHERE runs GROUP BY lane HAVING count(*) > 1"

static void check_lanes(const struct sql_result *crowded)
{
    if (crowded->nrows > 0) {
        cluster_fail(&world.cluster, "queue: two tasks of lane %s run", sql_text(crowded, 0, 0));
    }
}

static void start_task(struct fiber *f, struct client *c)
{
    struct sql_result r;
    client_begin(f, c);
    struct status *st = sql(f, c, NULL, "BEGIN %s", sql_level(TXN_SERIALIZABLE));
    if (st == NULL) {
        st = sql(f, c, &r,
                 "SELECT id FROM task t WHERE NOT runs AND NOT EXISTS "
                 "(SELECT FROM task o WHERE o.lane = t.lane AND o.runs) "
                 "ORDER BY lane, id LIMIT 1 FOR UPDATE SKIP LOCKED");
    }
    if (st == NULL && r.nrows == 1) {
        st = sql(f, c, NULL, "UPDATE task SET runs = true WHERE id = %d", (int)sql_int(&r, 0, 0));
    }
    sql_end(f, c, st);
}

static void stop_tasks(struct fiber *f, struct client *c)
{
    struct sql_result r;
    client_begin(f, c);
    struct status *st = sql(f, c, &r, CROWDED_LANES);
    if (st == NULL) {
        check_lanes(&r);
        st = sql(f, c, NULL, "UPDATE task SET runs = false WHERE runs");
    }
    world_outcome(st);
}

/* A transaction whose router has died keeps its locks for a while, so this first waits for all. */
static void check_none_lost(struct fiber *f, struct client *c, int taken)
{
    struct sql_result r;
    sql_must(f, c, &r, "SELECT count(*) FROM (SELECT FROM job WHERE taker IS NULL FOR UPDATE) s");
    int64_t free_jobs = sql_int(&r, 0, 0);
    if (taken + free_jobs < told_jobs) {
        cluster_fail(&world.cluster, "queue: %d jobs were added, %d taken, and %lld are left",
                     told_jobs, taken, (long long)free_jobs);
    }
    sql_must(f, c, &r,
             "WITH waited AS MATERIALIZED (SELECT count(*) AS n FROM (SELECT FROM job FOR UPDATE) s) "
             "SELECT (SELECT count(*) FROM (SELECT FROM job WHERE taker IS NULL AND n >= 0 "
             "FOR UPDATE SKIP LOCKED) s) FROM waited");
    if (sql_int(&r, 0, 0) != free_jobs) {
        cluster_fail(&world.cluster, "queue: %lld jobs are left, and a claim gets %s",
                     (long long)free_jobs, sql_text(&r, 0, 0));
    }
}

static void finish(struct fiber *f, struct client *c)
{
    struct sql_result r;
    static bool has_job[TAKES_MAX];
    sql_must(f, c, &r, CROWDED_LANES);
    check_lanes(&r);
    sql_must(f, c, &r, "SELECT id, taker FROM job WHERE taker IS NOT NULL");
    for (int i = 0; i < r.nrows; i++) {
        int64_t id = sql_int(&r, i, 0), me = sql_int(&r, i, 1);
        bool is_unseen = me < take_count && takes[me].job < 0 && takes[me].outcome == TOLD_UNKNOWN;
        if (me >= take_count || (takes[me].job != id && !is_unseen) ||
            takes[me].outcome == TOLD_ABORTED) {
            cluster_fail(&world.cluster, "queue: job %lld is taker %lld's, who was told otherwise",
                         (long long)id, (long long)me);
        }
        has_job[me] = true;
    }
    for (int i = 0; i < take_count; i++) {
        if (takes[i].outcome == TOLD_COMMITTED && takes[i].job >= 0 && !has_job[i]) {
            cluster_fail(&world.cluster, "queue: taker %d took job %d, which is another's now", i,
                         takes[i].job);
        }
    }
    check_none_lost(f, c, r.nrows);
}

const struct workload workload_queue = {"queue", 2, setup, {{3, put}, {4, take}, {2, take_at_once}, {3, start_task}, {1, stop_tasks}}, finish};
