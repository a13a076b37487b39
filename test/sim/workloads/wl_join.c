/*
 * Joins in shards, reduced scans and temporary files. A head has the sum of its co-located lines, and
 * there are at most LINES_MAX of those, which only a join tells the writers. Readers check both, with
 * so little memory that their operators go to files, on a disk that is sometimes too small.
 */
#include "readers.h"
#include "workload.h"

#include "base/account.h"
#include "base/temp.h"

enum { HEADS = 6, LINES_MAX = 3, SHARE_BYTES = 256 };

static int acknowledged[HEADS]; /* additions to the total */

static void add_amount(struct fiber *f, struct client *c)
{
    int id = (int)below(HEADS);
    client_begin(f, c);
    struct status *st = sql(f, c, NULL,
                            "BEGIN; UPDATE head SET total = total + 1 WHERE id = %d; "
                            "UPDATE line SET amount = amount + 1 WHERE id = %d AND n = 0",
                            id, id);
    acknowledged[id] += sql_end(f, c, st) == TOLD_COMMITTED;
}

static void add_line(struct fiber *f, struct client *c)
{
    int id = (int)below(HEADS);
    struct sql_result r;
    client_begin(f, c);
    struct status *st = sql(f, c, NULL, "BEGIN %s", sql_level(world.isolation));
    st = st != NULL
             ? st
             : sql(f, c, &r, "SELECT n FROM head LEFT JOIN line USING (id) WHERE id = %d", id);
    if (st == NULL && r.nrows > LINES_MAX) {
        cluster_fail(&world.cluster, "join: head %d has %d lines", id, r.nrows);
    }
    if (st == NULL) {
        st = r.nrows < LINES_MAX
                 ? sql(f, c, NULL, "INSERT INTO line VALUES (%d, %d, 0) ON CONFLICT DO NOTHING", id,
                       (int)below(1000))
                 : sql(f, c, NULL, "DELETE FROM line WHERE id = %d AND n > 0", id);
    }
    sql_end(f, c, st);
}

/* Each gives a row for every head: its total, and what the lines have. */
static const char *const audits[] = {
    "SELECT total, amount FROM head JOIN line USING (id) WHERE amount > 0 OR n = 0 ORDER BY 1",
    "SELECT total, sum(amount + 0 * total) FROM head LEFT JOIN line USING (id) GROUP BY id, total",
    "SELECT DISTINCT total, sum(amount) OVER (PARTITION BY h.id), h.id FROM head h JOIN line l ON "
    "l.id = h.id + 0",
    "WITH l AS MATERIALIZED (SELECT * FROM line) SELECT total, sum(amount ORDER BY n) FROM head h "
    "JOIN l ON l.id BETWEEN h.id AND h.id GROUP BY h.id",
};
enum { AUDITS = sizeof(audits) / sizeof(*audits) };

static void judge(const struct sql_result *r, const char *text)
{
    bool is_right = r->nrows == HEADS;
    for (int i = 0; i < r->nrows; i++) {
        is_right &= sql_int(r, i, 0) == sql_int(r, i, 1);
    }
    if (!is_right) {
        cluster_fail(&world.cluster, "join: heads and lines disagree in %s", text);
    }
}

/* Returns the bytes that it has written. */
static uint64_t audit(struct fiber *f, struct client *c, const char *text, size_t share_bytes,
                      uint64_t disk_bytes)
{
    client_begin(f, c);
    struct account *account = account_create(NULL, 0);
    struct temp_space *disk = temp_space_create_sim(disk_bytes);
    struct sql_result r;
    temp_allow(account, disk, share_bytes, UINT32_MAX);
    fiber_set_account(f, account);
    if (!status_consume(sql(f, c, &r, "%s", text))) {
        judge(&r, text);
    }
    fiber_set_account(f, NULL);
    struct temp_usage usage = temp_usage(account);
    if (usage.held_bytes != 0) {
        cluster_fail(&world.cluster, "join: temporary files are left of %s", text);
    }
    account_unref(account);
    temp_space_destroy(disk);
    return usage.written_bytes;
}

static void look(struct fiber *f, struct client *c)
{
    const char *text = audits[below(AUDITS)];
    size_t share_bytes = (size_t)SHARE_BYTES << below(6);
    (void)audit(f, c, text, share_bytes, below(4) == 0 ? below(500) : UINT32_MAX);
}

static void look_at_one(struct fiber *f, struct client *c)
{
    int id = (int)below(HEADS), least = acknowledged[id];
    struct sql_result r;
    client_begin(f, c);
    struct status *st =
        sql(f, c, &r, "SELECT total, amount FROM head JOIN line USING (id) WHERE id = %d ORDER BY n",
            id);
    if (st == NULL && (r.nrows == 0 || r.nrows > LINES_MAX || sql_int(&r, 0, 0) < least ||
                       sql_int(&r, 0, 0) != sql_int(&r, 0, 1))) {
        cluster_fail(&world.cluster, "join: head %d is stale, or disagrees with its lines", id);
    }
    world_outcome(st);
}

static void setup(struct fiber *f, struct client *c)
{
    sql_must(f, c, NULL,
             "CREATE TABLE head (id bigint PRIMARY KEY, total int) WITH (sharding = 'hash', shards "
             "= 2)");
    sql_must(f, c, NULL,
             "CREATE TABLE line (id bigint, n int, amount int, PRIMARY KEY (id, n)) WITH "
             "(colocate_with = 'head')");
    sql_must(f, c, NULL, "INSERT INTO head SELECT i, 0 FROM generate_series(0, %d) i", HEADS - 1);
    sql_must(f, c, NULL, "INSERT INTO line SELECT id, 0, 0 FROM head");
    readers_add(look_at_one);
}

static void finish(struct fiber *f, struct client *c)
{
    uint64_t written = 0;
    for (int i = 0; i < AUDITS; i++) {
        struct sql_result r;
        client_begin(f, c);
        sql_must(f, c, &r, "%s", audits[i]);
        judge(&r, audits[i]);
        written += audit(f, c, audits[i], SHARE_BYTES, UINT32_MAX);
    }
    if (written == 0) {
        cluster_fail(&world.cluster, "join: nothing went to a temporary file");
    }
}

const struct workload workload_join = {
    "join", 2, setup, {{2, look}, {2, add_amount}, {3, add_line}}, finish};
