#!/usr/bin/python3
"""Each function, setting, system relation and column of PostgreSQL 17 and 18 is either in sherd or in router/catalog/unsupported.h.
The other cases are about what was added for tools and cannot be compared with PostgreSQL. Needs root: PostgreSQL runs as user postgres."""
import contextlib
import fnmatch
import os
import pathlib
import select
import socket
import sys
import tempfile

from cluster import Cluster
from postgres import Postgres, expect_as_postgres
from server import await_that, expect, run_cases
from wire import Wire, fields

IN_SYSTEM_SCHEMA = "IN ('pg_catalog'::regnamespace, 'information_schema'::regnamespace)"
# sherd lists the input and output functions that cannot be called without their arguments.
FUNCTIONS = (f"SELECT proname, pronargs FROM pg_proc p WHERE pronamespace {IN_SYSTEM_SCHEMA} AND (pronargs > 0 OR "
             "p.oid NOT IN (SELECT unnest(ARRAY[typinput, typoutput, typreceive, typsend])::oid FROM pg_type) AND proname <> 'enum_in')")
# The types that sherd lacks, by the reason. Their arrays, casts and functions are missing with them.
MISSING_TYPES = {
    "Only code in C has such values": "fdw_handler index_am_handler language_handler table_am_handler tsm_handler pg_ddl_command",
    "They are stored forms of PostgreSQL's indexes": "gtsvector pg_brin_bloom_summary pg_brin_minmax_multi_summary",
    "They are stored forms of PostgreSQL's catalogs, and have no input": "pg_node_tree pg_ndistinct pg_dependencies pg_mcv_list",
    "An array cannot have arrays as its elements": "_int2vector _oidvector",
}
ABSENT = "'{" + ",".join(" ".join(MISSING_TYPES.values()).split()) + "}'::regtype[]::oid[]"
# Without those that PostgreSQL lets no statement call, those of pg_upgrade, and the casts that a type's name stands for.
CALLED_BY_USERS = f"""
    AND NOT proargtypes::oid[] || prorettype && ({ABSENT} || '{{internal, trigger, event_trigger}}'::regtype[]::oid[])
    AND proname !~ '^(binary_upgrade_|shell_|any.*_in$|any(element|nonarray)?_out$)'
    AND NOT (p.oid IN (SELECT castfunc FROM pg_cast) AND proname IN (SELECT typname FROM pg_type)) OR proname = 'pg_mcv_list_items'"""
COLUMNS = ("SELECT relname, attname FROM pg_class c JOIN pg_attribute ON attrelid = c.oid "
           f"WHERE attnum > 0 AND relkind IN ('r', 'v') AND relnamespace {IN_SYSTEM_SCHEMA}")
# These can be called only in FROM, and pg_proc does not list them.
ONLY_IN_FROM = {"pg_available_extension_versions": "", "pg_available_extensions": "", "pg_event_trigger_ddl_commands": "",
                "pg_event_trigger_dropped_objects": "", "pg_get_keywords": "", "pg_ls_waldir": "", "pg_show_all_settings": "",
                "pg_stat_get_progress_info": "'VACUUM'"}


def session(port, **options):
    return contextlib.closing(Wire(port, timeout=300, **options))


def error_of(w, sql):
    return next((fields(body) for kind, body in w.query(sql) if kind == b"E"), {"C": None})


def value(w, sql):
    return w.rows(sql)[0][0]


def same(got, wanted):
    expect(got == wanted, f"{got!r} instead of {wanted!r}")


def the_list_is_exact(c):
    expect_as_postgres(sorted(unneeded_patterns(c, 17) & unneeded_patterns(c, 18)), [], "listed, but missing in no version")


def unneeded_patterns(c, major):
    """Checks that the list has all that is missing of this version. Returns the entries that match nothing of that."""
    with Postgres(major=major) as pg, session(pg.port) as theirs, session(c.port, settings={"sherd.postgres_version": major}) as ours:
        for name, arguments in ONLY_IN_FROM.items():
            ours.rows(f"EXPLAIN SELECT FROM {name}({arguments})")
        listed = ours.rows("TABLE sherd_unsupported")
        settings = "SELECT name FROM pg_settings"
        from_only = {(name, "1" if arguments else "0") for name, arguments in ONLY_IN_FROM.items()}
        kinds = {"function": (set(theirs.rows(FUNCTIONS + CALLED_BY_USERS)), set(ours.rows(FUNCTIONS)) | from_only, "SELECT {}()"),
                 "setting": (set(theirs.rows(settings)), set(ours.rows(settings)), "SHOW {}"),
                 "relation": (set(theirs.rows(COLUMNS)), set(ours.rows(COLUMNS)), "TABLE {}")}
        wrong, unneeded = [], set()
        for kind, (wanted, present, use) in kinds.items():
            reasons = {pattern: reason for of, pattern, reason in listed if of == kind}
            missing, names = {item[0] for item in wanted - present}, {item[0] for item in present}
            wrong += [f"{kind} {item} is missing" for item in wanted - present if item[0] in names]
            for pattern in reasons:
                wrong += [f"{pattern} is listed, but {kind} {name} exists" for name in fnmatch.filter(names, pattern)]
                unneeded |= set() if fnmatch.filter(missing, pattern) else {(kind, pattern)}
            for name in sorted(missing - names):
                reason = next((reasons[pattern] for pattern in reasons if fnmatch.fnmatch(name, pattern)), None)
                if reason is None:
                    wrong.append(f"{kind} {name} is missing and not listed")
                elif error_of(ours, use.format(name)).get("H") != reason:
                    wrong.append(f"the error for {kind} {name} does not give the reason")
        expect_as_postgres(wrong, [], f"sherd_unsupported as {major}")
        types_casts_and_collations_are_there(ours, theirs)
        return unneeded


def types_casts_and_collations_are_there(ours, theirs):
    def missing(sql, condition):
        return sorted(set(theirs.rows(f"{sql} WHERE {condition}")) - set(ours.rows(sql)))

    same(missing("SELECT typname FROM pg_type", f"oid < 10000 AND typrelid = 0 AND typelem <> ALL ({ABSENT}) "
                                                "AND typelem NOT IN (SELECT oid FROM pg_type WHERE typrelid <> 0)"),
         sorted((name,) for names in MISSING_TYPES.values() for name in names.split()))
    # A cast of a type to itself applies a modifier. sherd does that without a row in pg_cast.
    same(missing("SELECT castsource, casttarget, castcontext FROM pg_cast", f"castsource <> ALL ({ABSENT} || casttarget)"), [])
    # The others depend on the libraries that each server has. sherd lacks the one that 18 added.
    same(missing("SELECT collname FROM pg_collation", "oid < 10000 AND collname <> 'pg_unicode_fast'"), [])


def names_of_users_go_first(c):
    with session(c.port) as w:
        w.rows("CREATE VIEW of_system AS SELECT count(*) > 100 AS has_many FROM pg_timezone_abbrevs")
        w.rows("CREATE FUNCTION xpath(text, xml) RETURNS text RETURN 'mine'; "
               "CREATE FUNCTION pg_switch_wal() RETURNS text RETURN 'mine'; "
               "CREATE FUNCTION pg_ls_tmpdir(oid) RETURNS SETOF text RETURN 'mine'; "
               "CREATE TABLE pg_timezone_abbrevs AS SELECT 'mine' AS v; "
               "CREATE VIEW of_user AS SELECT v, xpath('/a', '<a/>') FROM pg_timezone_abbrevs")
        for sql in ("SELECT xpath('/a', '<a/>')", "SELECT pg_switch_wal()", "SELECT * FROM pg_ls_tmpdir(1663)", "TABLE pg_timezone_abbrevs",
                    "SELECT v FROM of_user", "SELECT xpath FROM of_user"):
            same(w.rows(sql), [("mine",)])
        same(w.rows("SELECT pg_catalog.xpath('/a', '<a/>'), has_many, 'pg_timezone_abbrevs'::regclass::oid >= 16384, "
                    "'pg_catalog.pg_timezone_abbrevs'::regclass FROM of_system"), [("{<a/>}", "t", "t", "pg_catalog.pg_timezone_abbrevs")])
        same(value(w, "SELECT installed_version FROM pg_available_extensions() WHERE name = 'plpgsql'"), "1.0")
        w.rows("DROP VIEW of_user; DROP TABLE pg_timezone_abbrevs; DROP FUNCTION xpath(text, xml), pg_switch_wal(), pg_ls_tmpdir(oid)")


def databases_count_what_happens(c):
    counters = ("SELECT xact_commit, xact_rollback, tup_inserted, tup_updated, tup_deleted, sessions, numbackends "
                "FROM pg_stat_database WHERE datname = 'counted'")
    with session(c.port) as watcher:
        watcher.rows("CREATE DATABASE counted")
        with session(c.port, database="counted") as w:
            for sql in ("CREATE TABLE t (n int PRIMARY KEY)", "CREATE TABLE u (n int)", "INSERT INTO t VALUES (1), (2), (3)",
                        "INSERT INTO u VALUES (1)", "BEGIN", "UPDATE t SET n = n + 10 WHERE n < 3", "DELETE FROM t WHERE n = 3",
                        "COMMIT", "BEGIN", "ROLLBACK"):
                w.rows(sql)
            same(error_of(w, "SELECT 1 / 0")["C"], "22012")
            same(watcher.rows(counters), [("5", "2", "4", "2", "1", "1", "1")])
            of_tables = "SELECT pg_stat_get_tuples_inserted('t'::regclass), pg_stat_get_tuples_inserted('u'::regclass)"
            same(w.rows(of_tables), [("3", "1")])
            same(w.rows("SELECT pg_stat_get_live_tuples('t'::regclass), pg_stat_get_numscans('t_pkey'::regclass) > 0"), [("2", "t")])
            w.rows("SELECT pg_stat_reset_single_table_counters('t'::regclass), pg_stat_reset_single_table_counters(0)")
            same(w.rows(of_tables), [("0", "1")])
            w.rows("SELECT pg_stat_reset()")
            same(watcher.rows(counters), [("1", "0", "0", "0", "0", "0", "1")])


def gaps_name_a_way_out(c):
    with session(c.port) as w:
        w.rows("CREATE TABLE plots (area box, spot point)")
        for index in "gist (area)", "spgist (spot)", "gist (area box_ops)":
            refusal = error_of(w, f"CREATE INDEX ON plots USING {index}")
            expect(refusal["C"] == "0A000" and "postgis" in refusal["H"], refusal)
        expect("two-dimensional" in error_of(w, "ALTER TABLE plots ADD v oidvector[]")["H"], "the hint is missing")
        expect("to_jsonb" in error_of(w, "CREATE TABLE activity (a pg_stat_activity)")["H"], "the hint is missing")


def an_xid_can_be_a_key(c):
    """PostgreSQL refuses this, but earlier releases have stored such tables."""
    with session(c.port) as w:
        w.rows("CREATE TABLE writers (x xid PRIMARY KEY, n int); CREATE INDEX ON writers (n, x); INSERT INTO writers VALUES ('5', 1)")
        w.rows("ALTER TABLE writers ALTER n TYPE bigint; CREATE TABLE more_writers (LIKE writers INCLUDING ALL)")
        same(error_of(w, "INSERT INTO writers VALUES ('5', 2)")["C"], "23505")
        same(error_of(w, "SELECT n FROM writers ORDER BY x")["C"], "42883")


def small_shards_have_a_size(c):
    with session(c.port) as w:
        w.rows("CREATE TABLE unreported (n int) PARTITION BY LIST (n); CREATE TABLE part PARTITION OF unreported DEFAULT")
        same(value(w, "SELECT (pg_table_size('unreported'), pg_table_size('part'), pg_relation_size('part', 'fsm'))::text"), "(0,8192,0)")
        w.rows("CREATE TABLE unflushed AS SELECT 1")
        await_that(lambda: value(w, "SELECT pg_database_size(current_database())") != "0", "rows in memory are counted")
        w.rows("CREATE TABLE unfilled (n int)")
        await_that(lambda: value(w, "SELECT pg_table_size('unflushed')") != "0", "a table with rows has a share of its shard")
        same(value(w, "SELECT pg_total_relation_size('unfilled')"), "8192")


def indexes_have_a_part_of_the_size(c):
    with session(c.port) as w:
        w.rows("CREATE TABLE sized (id int PRIMARY KEY, n int, word text, tags int[]); CREATE INDEX narrow ON sized (n); "
               "CREATE INDEX wide ON sized (word); CREATE INDEX rare ON sized (word) WHERE id <= 20")
        w.rows("INSERT INTO sized SELECT i, i, repeat(md5(i::text), 4), ARRAY(SELECT generate_series(i, i + 19)) "
               "FROM generate_series(1, 1000) i")
        w.rows("ANALYZE sized")
        await_that(lambda: int(value(w, "SELECT pg_table_size('sized')")) > 8192, "the table has a size")

        def adds_up():  # A heartbeat may change the sizes in the middle of the query.
            return value(w, "SELECT pg_indexes_size('sized') = sum(pg_relation_size(indexrelid)) AND pg_total_relation_size('sized') = "
                            "pg_table_size('sized') + pg_indexes_size('sized') FROM pg_index WHERE indrelid = 'sized'::regclass") == "t"
        await_that(adds_up, "the parts add up")
        w.rows("CREATE INDEX terms ON sized USING gin (tags)")

        def are_ranked():
            key, narrow, rare, wide, terms = sizes = [int(value(w, f"SELECT pg_relation_size('{name}')"))
                                                      for name in ("sized_pkey", "narrow", "rare", "wide", "terms")]
            expect(all(size > 0 and size % 8192 == 0 for size in sizes), f"no whole pages: {sizes}")
            return rare < key <= narrow < wide < terms
        await_that(are_ranked, "the indexes are ranked by their entries")
        same(value(w, "SELECT pg_indexes_size('wide')"), "0")


def neighbours_have_their_own_sizes(c):
    with session(c.port) as w:
        for name, rows in ("many", 40000), ("few", 400):
            w.rows(f"CREATE TABLE {name} (id int PRIMARY KEY, word text); CREATE INDEX {name}_word ON {name} (word)")
            w.rows(f"INSERT INTO {name} SELECT i, repeat(md5(i::text), 8) FROM generate_series(1, {rows}) i")
            w.rows(f"ANALYZE {name}")
        for name, rows in ("many", 40000), ("few", 400):
            total, index, pages = map(int, w.rows(f"SELECT pg_relation_size('{name}', 'logical'), pg_relation_size(oid, 'logical'), "
                                                  f"relpages FROM pg_class WHERE relname = '{name}_word'")[0])
            for size in total - index, index, pages * 8192:  # A row and an entry each have the 256 bytes of the word.
                expect(230 < size / rows < 400, f"{name} has {total} bytes, and its index {index} in {pages} pages")


def databases_have_their_own_sizes(c):
    """They share a shard, and the smaller one has more tables."""
    def has_size(name, wanted):
        return abs(int(value(w, f"SELECT pg_database_size('{name}')")) / wanted - 1) < 0.2

    with session(c.port) as w:
        for name, tables, rows in ("large", 1, 4000), ("small", 4, 50):
            w.rows(f"CREATE DATABASE {name}")
            with session(c.port, database=name) as inside:
                for i in range(tables):  # A row has 1,000 bytes that cannot be compressed.
                    inside.rows(f"CREATE TABLE t{i} AS SELECT (SELECT string_agg(sha256((i || ' ' || k || ' {i}')::bytea), '') "
                                f"FROM generate_series(1, 31) k) FROM generate_series(1, {rows}) i")
        await_that(lambda: has_size("large", 4_000_000) and has_size("small", 200_000), "each database has its own size")
        w.rows("DROP DATABASE large")
        w.rows("SET sherd.disable = catalog_shortcuts")
        expect(has_size("small", 200_000), "the rows of a dropped database count")
        w.rows("DROP DATABASE small")


def new_rows_show_no_bloat(c):
    with session(c.port) as w:
        w.rows("CREATE TABLE keyed (a int, b int, word text, PRIMARY KEY (a, b, word)); "
               "INSERT INTO keyed SELECT i, i, md5(i::text) FROM generate_series(1, 2000) i")
        w.rows("ANALYZE keyed")
        # PostgreSQL has a header of 24 bytes in each page, and 28 bytes beside the values of each row.
        pages, needed = w.rows("SELECT relpages, ceil(reltuples * (28 + sum(avg_width)) / 8168) FROM pg_class "
                               "JOIN pg_stats ON tablename = relname WHERE relname = 'keyed' GROUP BY relpages, reltuples")[0]
        same(pages, needed)
        same(w.rows("SELECT DISTINCT relpages, reltuples FROM pg_class WHERE relkind = 'r' AND relnamespace = 11"), [("0", "0")])
        same(w.rows("SELECT DISTINCT wal_records, wal_fpi, wal_bytes, temp_blk_write_time, jit_functions FROM pg_stat_statements"),
             [(None, None, None, "0", "0")])


def no_file_is_seen(c):
    with session(c.port) as w:
        folder = value(w, "SHOW data_directory")
        for sql in (f"pg_stat_file('{folder}/identity')", "pg_stat_file('identity')", f"pg_ls_dir('{folder}')", "pg_ls_dir('.')",
                    "pg_ls_dir('pg_replslot/listed')"):
            same(error_of(w, f"SELECT {sql}")["C"], "58P01")
        same(w.rows(f"SELECT (pg_stat_file('{folder}/identity', true)).size, count(*) FROM pg_ls_dir('{folder}', true, true)"),
             [(None, "0")])
        w.rows("SELECT pg_create_logical_replication_slot('listed', 'pgoutput', true)")
        same(w.rows("SELECT pg_ls_dir('pg_replslot/' || slot_name) FROM pg_replication_slots"), [])


def newer_functions_have_postgresqls_results(c):
    """Each is called here, and its columns are compared."""
    newer = ("SELECT proname, format('SELECT * FROM %s(%s) LIMIT 1', proname, left('0', pronargs)) FROM pg_proc WHERE proname ~ "
             "'^pg_(stat_get_(lastscan|.*newpage|checkpointer|total_|db_(parallel|conflict_logical)|backend_(io|wal|subxact))"
             "|get_(wait_events|loaded|wal_summarizer)|available_wal|ls_summaries|numa_av)'")
    with Postgres(major=18) as pg, session(pg.port) as theirs, session(c.port, settings={"sherd.postgres_version": 18}) as ours:
        def columns(w, sql):
            w.rows(f"CREATE TEMP TABLE result AS {sql}")
            found = w.rows("SELECT attname, atttypid FROM pg_attribute WHERE attrelid = 'result'::regclass AND attnum > 0 ORDER BY attnum")
            w.rows("DROP TABLE result")
            return found
        for name, sql in theirs.rows(newer):
            expect_as_postgres(columns(ours, sql), columns(theirs, sql), name)


def privileges_are_the_callers(c):
    with session(c.port) as w:
        w.rows("CREATE ROLE plain LOGIN; CREATE ROLE monitor LOGIN IN ROLE pg_monitor; CREATE TABLE secret (n int)")
        w.rows("GRANT EXECUTE ON FUNCTION pg_stat_file(text, bool) TO plain")
        folder = value(w, "SHOW data_directory")
        expect(os.path.exists(f"{folder}/identity"), folder)
        same(w.rows("SELECT address, auth_method FROM pg_hba_file_rules WHERE type = 'host'"), [("all", "trust")])
    with session(c.port, user="monitor") as w:
        same(error_of(w, "TABLE pg_hba_file_rules")["C"], "42501")
        same(value(w, "SELECT setting FROM pg_settings WHERE name = 'data_directory'"), folder)
    with session(c.port, user="plain") as w:
        for sql in ("SHOW data_directory", "SELECT current_setting('DATA_directory', true)", "SELECT xmin FROM pg_authid",
                    "SELECT table_to_xml('secret', true, true, '')", "SELECT query_to_xml('TABLE secret', true, true, '')",
                    "SELECT pg_stat_reset_single_table_counters('secret'::regclass)", "TABLE pg_file_settings",
                    "TABLE pg_shmem_allocations", "SELECT pg_ls_dir('pg_wal')", "SELECT * FROM pg_ls_dir('x', true, true)",
                    "SELECT pg_stat_file('x')", "TABLE pg_hba_file_rules"):
            same(error_of(w, sql)["C"], "42501")
        same(value(w, "SELECT (pg_stat_file('x', true)).size"), None)
        expect(folder not in str(w.rows("SHOW ALL") + w.rows("TABLE pg_settings")), "a path is shown")
        same(error_of(w, "SELECT age(xmin) FROM pg_class")["C"], "0A000")


def xml_reads_nothing_else(c):
    with session(c.port) as w, tempfile.TemporaryDirectory() as folder, socket.create_server(("127.0.0.1", 0)) as listener:
        pathlib.Path(folder, "text").write_text("private")
        pathlib.Path(folder, "dtd").write_text('<!ENTITY e "private">')
        for place in (f"file://{folder}", f"http://127.0.0.1:{listener.getsockname()[1]}"):
            for doctype in (f'[<!ENTITY e SYSTEM "{place}/text">]', f'SYSTEM "{place}/dtd"', f'[<!ENTITY % p SYSTEM "{place}/dtd"> %p;]'):
                said = w.query(f"SELECT xpath('string(/)', '<!DOCTYPE a {doctype}><a>&e;</a>')")
                expect(b"private" not in b"".join(body for _, body in said), said)
        same(select.select([listener], [], [], 0)[0], [])


def xml_is_bounded(c):
    siblings = "('<a>' || repeat('<b/>', 300) || '</a>')::xml"
    with session(c.port) as w:
        for path in ("'//['", "'nothing()'", "'//p:a'", "repeat('(', 100000) || '1' || repeat(')', 100000)", "repeat('(', 900) || '1'"):
            same(error_of(w, f"SELECT xpath({path}, '<a/>')")["C"], "10608")
        # The first allowance of steps is too small for this.
        same(value(w, f"SELECT xpath('count(//b[count(//b) = 300])', {siblings})"), "{300}")
        w.rows("SET statement_timeout = '100ms'")
        same(error_of(w, f"SELECT xpath('//b[count(//b[count(//b[count(//b) > 0]) > 0]) > 0]', {siblings})")["C"], "57014")
        w.rows("RESET statement_timeout")
        # Each of 250 nested elements is written with the megabyte that is inside of it.
        nested = "(repeat('<a>', 250) || repeat('x', 1000000) || repeat('</a>', 250))::xml"
        same(error_of(w, f"SELECT xpath('//a', {nested})")["C"], "53200")


CASES = (the_list_is_exact, names_of_users_go_first, databases_count_what_happens, privileges_are_the_callers, xml_reads_nothing_else,
         xml_is_bounded, gaps_name_a_way_out, small_shards_have_a_size, indexes_have_a_part_of_the_size, new_rows_show_no_bloat,
         neighbours_have_their_own_sizes, databases_have_their_own_sizes, no_file_is_seen, newer_functions_have_postgresqls_results,
         an_xid_can_be_a_key)

if __name__ == "__main__":
    os.environ["SHERDD_SQL_SESSION_MEMORY_MB"] = "48"
    with Cluster(1) as cluster:
        code = run_cases([(f.__name__, lambda f=f: f(cluster)) for f in CASES if f.__name__ in (sys.argv[1:] or [f.__name__])])
    sys.exit(code)
