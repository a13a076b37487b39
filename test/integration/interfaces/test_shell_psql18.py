#!/usr/bin/python3
"""`sherd sql` describes objects as psql 18 does, and knows each of its commands, options and variables."""
import re
import sys

from interfaces.test_shell import SCHEMA, SHERD, run, shell, url
from postgres import programs
from server import Server, expect, expect_text, run_cases

DESCRIBED = r"""
CREATE DATABASE described;
\c described
CREATE EXTENSION citext;
CREATE TABLE tree (id serial PRIMARY KEY, name text COLLATE "C" NOT NULL UNIQUE, age int DEFAULT 1 CHECK (age > 0),
                   months int GENERATED ALWAYS AS (age * 12) STORED, parent int REFERENCES tree);
CREATE INDEX old ON tree (lower(name)) INCLUDE (age) WHERE age > 9;
CREATE FUNCTION prune() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
CREATE TRIGGER pruned BEFORE UPDATE ON tree FOR EACH ROW EXECUTE FUNCTION prune();
CREATE POLICY young ON tree FOR UPDATE TO ann USING (age < 5) WITH CHECK (age < 6);
ALTER TABLE tree ENABLE ROW LEVEL SECURITY;
GRANT SELECT, UPDATE (age) ON tree TO ann;
CREATE TABLE crop (year int, tree int REFERENCES tree) PARTITION BY LIST (year);
CREATE TABLE crop_1 PARTITION OF crop FOR VALUES IN (1);
CREATE VIEW "It's @.v" AS SELECT id FROM tree WITH CHECK OPTION;
CREATE FUNCTION format_type(oid, text) RETURNS text LANGUAGE sql AS 'SELECT ''not the built-in one''';
"""


def objects_are_described_as_in_psql(s):
    shell(s, text=DESCRIBED)
    for command in ("d", "d TREE", "d public.crop_?", "d old", "d tree_id_seq", 'd "It\'s @.v"', 'sv+ "It\'s @.v"', "dt", "dt c*;", "di",
                    "dv+", "dsx", "dm", "df prune", "df+ prune", "dft", "sf prune", "dx", "dp", "z tree", "dn+", "l desc*",
                    "dx+", "dx+ cit*"):
        ours = run(s, SHERD, "sql", "-p", str(s.ports["grpc"]), "described", "-c", "\\" + command)
        theirs = run(s, f"{programs(18)}/psql", "-X", url(s, "sql") + "?dbname=described", "-c", "\\" + command)
        expect(ours.returncode == 0 and re.sub(r"Shards:\n(    .*\n)+", "", ours.stdout) == theirs.stdout,
               f"\\{command}:\n{ours.stdout}{ours.stderr}psql:\n{theirs.stdout}{theirs.stderr}")
    expect_text(shell(s, "described", "-c", r"\d+ crop"), "Partition key: LIST (year)", "Partitions: crop_1 FOR VALUES IN (1)",
                "Shards:\n    shard ")
    expect("Shards" not in shell(s, "described", "ann", "-c", r"\d tree"), "shards are shown without the privilege")
    expect_text(shell(s, "-c", r"\d nothing", code=1), "Did not find")


def all_of_psql_is_known(s):
    """Each command and option in psql's help works or stops the script, and each variable exists."""
    def names(topic, pattern):
        return sorted(set(re.findall(pattern, run(s, f"{programs(18)}/psql", f"--help={topic}").stdout, re.M)))

    works = set(re.findall(r"^  \\(\S+)", shell(s, "-c", r"\?"), re.M)) | {"c", "dE", "dg", "z"}
    for name in set(names("commands", r"^  \\([\w!?]+)")) - works:
        expect_text(shell(s, text=f"\\{name}\nDELETE FROM orchard;", code=3), f"\\{name} is not supported")
    for name in set(names("options", r"^  -.*?(--[a-z-]+)")) - {"--help"}:
        said = run(s, SHERD, "sql", "-V", name, "1").stderr
        expect("wrong arguments" not in said, said)
    listed = shell(s, text="SELECT 1; RESET ALL;\n\\! true\n\\set HISTFILE h\n\\set")
    for name in names("variables", r"^  ([A-Z_0-9]+)$(?=[\s\S]*^Display settings)"):
        expect_text(listed, f"\n{name} = ")
    expect(shell(s, "-Atc", "SELECT count(*) FROM orchard") == "2\n", "a script went on")


def main():
    with Server() as s:
        s.start()
        shell(s, text=SCHEMA)
        return run_cases([(f.__name__.replace("_", " "), lambda f=f: f(s))
                          for f in (objects_are_described_as_in_psql, all_of_psql_is_known)
                          if f.__name__ in sys.argv[1:] or not sys.argv[1:]])


if __name__ == "__main__":
    sys.exit(main())
