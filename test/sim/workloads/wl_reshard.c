/*
 * Tables are resharded and rewritten, one gets and loses its primary key, and one joins and leaves shared
 * buckets, while their rows change.
 *
 * Each transaction writes the same into the tables that move and into one that does not, so a copy
 * that misses a change, or repeats an old one, differs from it.
 */
#include "index_check.h"
#include "workload.h"

enum { ROWS = 40, CHANGES_MAX = 12, LOOKS_MAX = 24 };

static const char *const tables[] = {"still", "herd", "calf", "lone", "stray"};
enum { TABLES = sizeof(tables) / sizeof(*tables) };
static int change_count, look_count;

/* Tables with a key of type int are cut at the start, which shared buckets cannot be. */
static void setup(struct fiber *f, struct client *c)
{
    sql_must(
        f, c, NULL,
        "CREATE TABLE still (id bigint PRIMARY KEY, u int UNIQUE, v int); "
        "CREATE TABLE herd (LIKE still INCLUDING ALL) WITH (sharding = 'hash', shards = 2); "
        "CREATE TABLE calf (id bigint PRIMARY KEY REFERENCES herd ON DELETE CASCADE, u int, v int) "
        "WITH (colocate_with = 'herd'); CREATE INDEX ON calf (v) INCLUDE (u); "
        "CREATE INDEX calf_near ON calf (id, v); "
        "CREATE TABLE lone (id int, u int, v int, UNIQUE (u) INCLUDE (v)); "
        "CREATE TABLE stray (id bigint PRIMARY KEY, u int, v int, UNIQUE (id, u))");
    for (int i = 0; i < TABLES; i++) {
        sql_must(f, c, NULL,
                 "INSERT INTO %s SELECT i, i, 0 FROM generate_series(0, %d) i "
                 "WHERE NOT EXISTS (TABLE %s)",
                 tables[i], ROWS + 100 /* a smaller table is rewritten under its lock */,
                 tables[i]);
    }
}

/* Half of the unique values are free, and pass from row to row. */
static void write_rows(struct fiber *f, struct client *c)
{
    int id = (int)below(ROWS), other = (int)below(ROWS), u = (int)below(2 * (uint64_t)ROWS);
    uint64_t how = below(6);
    struct sql_result r;
    client_begin(f, c);
    struct status *st = sql(f, c, NULL, "BEGIN ISOLATION LEVEL SERIALIZABLE");
    st = st != NULL ? st : sql(f, c, &r, "SELECT u FROM still WHERE id = %d", id);
    for (int i = 0; i < TABLES && st == NULL; i++) {
        const char *t = tables[i];
        if (r.nrows == 0) {
            st = sql(f, c, NULL, "INSERT INTO %s VALUES (%d, %d, 0)", t, id, u);
        } else if (how == 0) {
            st = sql(f, c, NULL, "DELETE FROM %s WHERE id = %d", t, id);
        } else if (how < 3) {
            st = sql(f, c, NULL, "UPDATE %s SET v = v + 1 WHERE id = %d", t, id);
        } else {
            st = sql(f, c, NULL,
                     "UPDATE %s SET u = %d WHERE id = %d; UPDATE %s SET u = %s WHERE id = %d", t, u,
                     id, t, sql_text(&r, 0, 0), other);
        }
    }
    sql_end(f, c, st);
}

static void change(struct fiber *f, struct client *c)
{
    static const char *const changes[] = {
        "ALTER TABLE herd SET (shards = %d)",
        "ALTER TABLE herd SET (shards = %d)",
        "ALTER TABLE herd SET (shards = %d)",
        "ALTER TABLE lone SET (sharding = 'hash', shards = %d)",
        "ALTER TABLE lone RESET (sharding)",
        "ALTER TABLE lone ADD PRIMARY KEY (id)",
        "ALTER TABLE lone ADD PRIMARY KEY (u)",
        "ALTER TABLE lone DROP CONSTRAINT lone_pkey",
        "ALTER TABLE lone DROP CONSTRAINT lone_pkey, ADD PRIMARY KEY (u, id)",
        "ALTER TABLE calf ADD c%d int",
        "ALTER TABLE stray SET (colocate_with = 'herd')",
        "ALTER TABLE stray SET (colocate_with = 'herd')",
        "ALTER TABLE stray RESET (colocate_with)",
        "ALTER TABLE stray SET (sharding = 'reference')",
        "ALTER TABLE herd ALTER v TYPE bigint USING v + 0",
        "ALTER TABLE calf ALTER v TYPE bigint USING v + 0",
        "CREATE INDEX IF NOT EXISTS herd_near ON herd (id, u)",
        "CREATE INDEX IF NOT EXISTS calf_late ON calf (id, u)",
        "DROP INDEX IF EXISTS calf_near",
        "SELECT sherd_cancel_job(job_id) FROM sherd_jobs WHERE kind = 'reshard'",
        "SELECT sherd_cancel_job(job_id) FROM sherd_jobs WHERE kind = 'reshard'",
    };
    if (!world_may(change_count, CHANGES_MAX)) {
        return;
    }
    change_count++;
    client_begin(f, c);
    const char *text = changes[below(sizeof(changes) / sizeof(*changes))],
               *hole = strchr(text, '%');
    struct status *st = hole == NULL ? sql(f, c, NULL, "%s", text)
                                     : sql(f, c, NULL, "%.*s%d%s", (int)(hole - text), text,
                                           1 + (int)below(3), hole + 2);
    if (st != NULL && (st->code == STATUS_CONSTRAINT || st->code == STATUS_CORRUPT)) {
        cluster_fail(&world.cluster, "reshard: %s: %s", text, st->message);
    }
    status_free(st);
}

static struct status *compare(struct fiber *f, struct client *c)
{
    struct sql_result r;
    for (int i = 1; i < TABLES; i++) {
        client_begin(f, c);
        TRY(sql(f, c, &r,
                "(SELECT id, u, v FROM %s EXCEPT ALL TABLE still) UNION ALL "
                "(TABLE still EXCEPT ALL SELECT id, u, v FROM %s)",
                tables[i], tables[i]));
        if (r.nrows > 0) {
            cluster_fail(&world.cluster, "reshard: row %s of %s is wrong", sql_text(&r, 0, 0),
                         tables[i]);
        }
        TRY(index_check(f, c, tables[i], 0));
    }
    return NULL;
}

static void look(struct fiber *f, struct client *c)
{
    if (world_may(look_count, LOOKS_MAX)) {
        look_count++;
        status_free(compare(f, c));
    }
}

static void finish(struct fiber *f, struct client *c)
{
    world_await_none(f, c, "archive/");
    world_await_none(f, c, "hold/");
    while (status_consume(compare(f, c))) {
        status_free(fiber_sleep(f, SECOND / 10));
    }
}

const struct workload workload_reshard = {
    "reshard", 1, setup, {{8, write_rows}, {1, change}, {1, look}}, finish};
