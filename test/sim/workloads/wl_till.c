/*
 * Tills with a journal that has no key, in blocks at every level: what routers keep to save calls (W8,
 * W9). A block reads what it has written and not what it has undone; each till is the sum of its
 * journal; an acknowledged line is there once, a refused one never.
 */
#include "workload.h"

#define TILLS 8
#define SALES_MAX 1500

static enum told sales[SALES_MAX];
static int sale_count;

static void setup(struct fiber *f, struct client *c)
{
    sql_must(f, c, NULL, "CREATE TABLE till (id int PRIMARY KEY, v int NOT NULL)");
    sql_must(f, c, NULL, "CREATE TABLE receipt (n int, till int)");
    sql_must(f, c, NULL, "CREATE INDEX ON receipt (n)");
    sql_must(f, c, NULL, "INSERT INTO till SELECT generate_series(0, %d), 0", TILLS - 1);
}

static void must_be(const struct sql_result *r, int64_t wanted, const char *what)
{
    if (r->nrows != 1 || sql_int(r, 0, 0) != wanted) {
        cluster_fail(&world.cluster, "till: %s is not %lld", what, (long long)wanted);
    }
}

static struct status *sell_in_block(struct fiber *f, struct client *c, int n, int id)
{
    struct sql_result r = {0};
    TRY(sql(f, c, NULL, "BEGIN %s", sql_level((enum txn_isolation)below(3))));
    TRY(sql(f, c, &r, "UPDATE till SET v = v + 1 WHERE id = %d RETURNING v", id));
    int64_t v = sql_int(&r, 0, 0);
    TRY(sql(f, c, &r, "SELECT v FROM till WHERE id = %d", id));
    must_be(&r, v, "the row just changed");
    TRY(sql(f, c, NULL, "INSERT INTO receipt VALUES (%d, %d)", n, id));
    if (below(4) == 0) {
        TRY(sql(f, c, NULL, "SAVEPOINT s"));
        TRY(below(2) == 0 ? sql(f, c, NULL, "UPDATE till SET v = -1 WHERE id = %d", id) : NULL);
        TRY(sql(f, c, NULL, "ROLLBACK TO s"));
        TRY(sql(f, c, &r, "SELECT v FROM till WHERE id = %d", id));
        must_be(&r, v, "the row after an undo");
    }
    if (below(4) == 0) {
        TRY(sql(f, c, &r, "SELECT count(*) FROM receipt WHERE n = %d", n));
        must_be(&r, 1, "the count of own lines");
    }
    return NULL;
}

static void sell(struct fiber *f, struct client *c)
{
    client_begin(f, c);
    if (sale_count == SALES_MAX) {
        world_outcome(sql(f, c, NULL, "TABLE till"));
        return;
    }
    int n = sale_count++;
    sales[n] = TOLD_UNKNOWN;
    sales[n] = sql_end(f, c, sell_in_block(f, c, n, (int)below(TILLS)));
}

static void finish(struct fiber *f, struct client *c)
{
    struct sql_result r;
    int lines[SALES_MAX] = {0};
    sql_must(f, c, &r,
             "SELECT count(*) FROM till WHERE v <> (SELECT count(*) FROM receipt WHERE till = id)");
    must_be(&r, 0, "the count of tills that differ from their journal");
    sql_must(f, c, &r, "SELECT n FROM receipt");
    for (int i = 0; i < r.nrows; i++) {
        lines[sql_int(&r, i, 0)]++;
    }
    for (int n = 0; n < sale_count; n++) {
        if (lines[n] > (sales[n] != TOLD_ABORTED) || lines[n] < (sales[n] == TOLD_COMMITTED)) {
            cluster_fail(&world.cluster, "sale %d has %d lines, against what was told", n,
                         lines[n]);
        }
    }
}

const struct workload workload_till = {"till", 2, setup, {{1, sell}}, finish};
