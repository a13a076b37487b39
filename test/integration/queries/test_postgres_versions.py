#!/usr/bin/python3
"""Which differences from PostgreSQL fail a test (postgres.py): all of them beside a verified release, and only sherd's own defects
beside any other. Needs root: PostgreSQL runs as user postgres."""
import contextlib
import io
import os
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
def verified_with(version):
    """Yields what is printed, and the file of notes."""
    with tempfile.NamedTemporaryFile("r") as notes, mock.patch.dict(os.environ, SHERD_PG_VERIFIED=version, SHERD_PG_NOTES=notes.name), \
            contextlib.redirect_stdout(io.StringIO()) as printed:
        yield printed, notes


class Versions(unittest.TestCase):
    def test_a_comparison_on_real_servers(self):
        with Cluster(1) as c, postgres.Postgres() as pg, tempfile.TemporaryDirectory() as folder:
            with contextlib.closing(Wire(pg.port)) as w:
                self.assertEqual(w.rows("SHOW server_version")[0][0].split()[0], postgres.version())

            def exit_code(sql):
                pathlib.Path(folder, "one.sql").write_text(sql)
                with mock.patch.object(queries, "QUERIES", pathlib.Path(folder)):
                    return queries.compare((c.port,), (pg.port,), [])

            with verified_with(f"15.0,{postgres.version()}") as (printed, notes):
                self.assertEqual(exit_code("SELECT 1"), 0)
                self.assertEqual(exit_code("SELECT version()"), 1)
                self.assertNotIn(EXCUSED, printed.getvalue())
                self.assertEqual(notes.read(), "")
            with verified_with("15.0") as (printed, notes):
                self.assertEqual(exit_code("SELECT version()"), 0)
                self.assertRegex(printed.getvalue(), rf"(?s)SELECT version\(\).*{EXCUSED}: PostgreSQL {postgres.version()} .* with 15\.0")
                self.assertIn("integration/queries/test_postgres_versions.py", notes.read())
                self.assertEqual(exit_code("DO $$ BEGIN RAISE '%', version() USING ERRCODE = 'XX000'; END $$"), 1)

    def test_defects_fail_beside_any_release(self):
        with verified_with("15.0") as (_, notes):
            self.assertTrue(postgres.report_difference("", ("XX001", "spans out of order")))
            self.assertTrue(postgres.report_difference("", "server closed the connection unexpectedly"))
            self.assertTrue(postgres.report_difference("an index lacks a row", None, is_defect=True))
            self.assertRaises(AssertionError, postgres.expect_as_postgres, "ERROR XX000", "1")
            self.assertEqual(notes.read(), "")

    def test_expectations(self):
        with verified_with(postgres.version()):
            postgres.expect_as_postgres([1], [1])
            self.assertRaises(AssertionError, postgres.expect_as_postgres, [1], [2])
        with verified_with("15.0") as (printed, _):
            postgres.expect_as_postgres([1], "ERROR XX000")  # PostgreSQL's own internal error is no defect of sherd
            self.assertIn(EXCUSED, printed.getvalue())

    def test_every_comparison_uses_the_mechanism(self):
        """Benchmarks compare no answers. The others reach it through another file."""
        uses = re.compile(r"report_difference|expect_as_postgres|expect_same|schema\.compare|run\.Runner")
        texts = {path: path.read_text() for path in TESTS.rglob("*.py") if path.parent.name != "bench"}
        starts = re.compile(r"(?<!class )\bPostgres\(")
        self.assertEqual([path.name for path, text in texts.items() if starts.search(text) and not uses.search(text)], [])


if __name__ == "__main__":
    unittest.main(warnings="ignore")
