#!/usr/bin/python3
"""Which differences from PostgreSQL fail a test (postgres.py): all but those that are listed for the installed minor release.
Needs root: PostgreSQL runs as user postgres."""
import contextlib
import io
import pathlib
import re
import tempfile
import unittest
from unittest import mock

import postgres
import queries.test_queries_beside_pg as queries
from cluster import Cluster
from wire import Wire

TESTS = pathlib.Path(__file__).resolve().parents[2]
EXCUSED = "Not counted as a failure"


@contextlib.contextmanager
def listed(entries):
    """Replaces minor_releases.txt, and yields what is printed."""
    with tempfile.NamedTemporaryFile("w") as file, mock.patch.object(postgres, "MINOR_RELEASES", file.name), \
            contextlib.redirect_stdout(io.StringIO()) as printed:
        print(entries, file=file, flush=True)
        yield printed


class Versions(unittest.TestCase):
    def test_a_comparison_on_real_servers(self):
        with Cluster(1) as c, postgres.Postgres() as pg, tempfile.TemporaryDirectory() as folder:
            with contextlib.closing(Wire(pg.port)) as w:
                self.assertEqual(w.rows("SHOW server_version")[0][0].split()[0], postgres.version())

            def exit_code(sql):
                pathlib.Path(folder, "one.sql").write_text(sql)
                with mock.patch.object(queries, "QUERIES", pathlib.Path(folder)):
                    return queries.compare((c.port,), (pg.port,), [])

            with listed(r"own-name 15.0- SELECT version\(\)|RAISE") as printed:
                self.assertEqual(exit_code("SELECT 1"), 0)
                self.assertEqual(exit_code("SELECT lower(version())"), 1)
                self.assertNotIn(EXCUSED, printed.getvalue())
                self.assertEqual(exit_code("SELECT version()"), 0)
                self.assertIn(f"{EXCUSED}: own-name is a known difference of PostgreSQL {postgres.version()}", printed.getvalue())
                self.assertEqual(exit_code("DO $$ BEGIN RAISE '%', version() USING ERRCODE = 'XX000'; END $$"), 1)

    def test_an_entry_applies_to_its_releases_only(self):
        for release, fails in (("15.8", True), ("15.9", False), ("15.18", False), ("15.19", True), ("15.99", True)):
            with listed("rounding 15.9-15.18 round"), mock.patch.object(postgres, "version", return_value=release):
                self.assertEqual(postgres.report_difference("SELECT round(0.5)", "1"), fails, release)
                self.assertTrue(postgres.report_difference("SELECT trunc(0.5)", "1"), release)

    def test_the_list_excuses_nothing_in_general(self):
        for release in ("15.0", "15.18", "15.20", "15.99"):
            with mock.patch.object(postgres, "version", return_value=release):
                self.assertRaises(AssertionError, postgres.expect_as_postgres, [1], [2], "SELECT 1")

    def test_defects_are_never_excused(self):
        with listed("everything 15.0- .*"):
            self.assertTrue(postgres.report_difference("", ("XX001", "spans out of order")))
            self.assertTrue(postgres.report_difference("", "server closed the connection unexpectedly"))
            self.assertTrue(postgres.report_difference("an index lacks a row", None, is_defect=True))
            self.assertRaises(AssertionError, postgres.expect_as_postgres, "ERROR XX000", "1")
            postgres.expect_as_postgres([1], "ERROR XX000")  # PostgreSQL's own internal error is no defect of sherd

    def test_every_comparison_uses_the_mechanism(self):
        """Benchmarks compare no answers, nor do the tests in which PostgreSQL is a client, a source or a subscriber."""
        partners = {"test_row_addresses.py", "test_slow_disk.py", "test_postgres_subscribers.py", "test_migrate.py", "test_migrate_load.py",
                    "test_migrate_changes.py", "migrations.py", "test_disk_faults.py", "test_long_steps.py", "test_standby_roles.py",
                    "test_spatial_catalog.py", "test_sdk.py", "test_sdk_calls.py", "test_sdk_stream.py", "test_migrations_beside.py",
                    "test_migrations_overlap.py"}
        uses = re.compile(r"report_difference|expect_as_postgres|expect_same|schema\.compare|run\.Runner")
        texts = {path: path.read_text() for path in TESTS.rglob("*.py") if path.parent.name != "bench" and path.name not in partners}
        starts = re.compile(r"(?<!class )\bPostgres\(")
        self.assertEqual([path.name for path, text in texts.items() if starts.search(text) and not uses.search(text)], [])


if __name__ == "__main__":
    unittest.main(warnings="ignore")
