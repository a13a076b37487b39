"""The differences from PostgreSQL that do not fail a run. Each row has the kinds of difference, the reason, and the cases.

The cases are regular expressions for fields of the trial, and for the statement. A field that is left out matches anything."""
import re

KEYS = "index|unique_index|predicate|exclusion|partition_key|attached_(key|index)|materialized_index|action_index"
DEFINES_KEY = r"definition|.*(INDEX|EXCLUDE|PARTITION BY RANGE \(\().*"
IN_BODY = ".*_to_.*|after_definer"
WRITE = "!?(INSERT|COPY|UPDATE|DELETE|MERGE) .*"

# Programs may rely on what these allow, and docs/reference/sql (functions.md, indexes.md and roles.md) lists it. The others are errors.
KNOWN = [
    ("allows", "The function of a key has the privileges of the table's owner, which a writer may lack",
     dict(place=KEYS, way=IN_BODY, loser="other", statement=WRITE)),
    ("refuses", "The function of a key has the privileges of the table's owner, who may lack the writer's",
     dict(place=KEYS, way=IN_BODY, loser="owner", statement=WRITE)),
    *(row for folded in (dict(argument="constant"), dict(way="argument_default|sql")) for row in [
        ("refuses", "PostgreSQL folds and inlines the calls of a key once in a session, and then checks them no more",
         dict(folded, place=KEYS, loser="owner|other|definer", statement="(?!definition).*")),
        ("allows", "PostgreSQL folds the constants of a key for statements that need none of their values",
         dict(folded, place=KEYS, statement="SELECT .*|UPDATE t SET b = 2|DELETE .*|.* DETACH .*"))]),
    ("allows", "Statistics on expressions are never computed", dict(place="statistics")),
    ("42P17", "The function of a key runs sealed", dict(way="restriction|setting", statement=DEFINES_KEY)),
    ("allows", "These compute no new value of a key or a generated column",
     dict(place=KEYS, statement="(ANALYZE|VACUUM FULL|CLUSTER|TRUNCATE|CREATE TABLE u) .*")),
    ("allows", "A call that no row needs is not made, where PostgreSQL folds or inlines it",
     dict(place="definitions|utilities|new_values|partition_check",
          statement=r"CREATE TABLE (u .*(STORED\)|INDEX.*)|p .*>\)\)|p1 .*)|(EXPLAIN SELECT|CREATE STATISTICS) .*|.* WHERE b > 5")),
    ("allows", "A branch that no row takes is not folded", dict(argument="constant", way=IN_BODY, statement="SELECT CASE .*")),
    ("allows", "An owner keeps MAINTAIN", dict(way="table", loser="owner", statement="(ANALYZE|VACUUM|REINDEX|CLUSTER) .*")),
    ("refuses role result", "Every UPDATE computes the generated columns and checks the domains of the row",
     dict(place="generated|domain_check", statement="UPDATE t SET b = 2")),
    ("refuses result", "The caller of an aggregate needs EXECUTE on its transition function", dict(way="transition")),
    ("refuses", "A write through a view with a condition needs SELECT",
     dict(place="view_condition|(invoker|barrier|nested)_view", way="table_select", statement="(INSERT|UPDATE|DELETE) .*")),
    ("allows", "A cached statement keeps a literal whose domain check calls a revoked function",
     dict(place="domain_check", when="cached|prepared", statement="SELECT '.*")),
    ("allows", "A constant of a schema change is computed before the wait for the lock, and not checked after it",
     dict(when="waiting", statement=r"ALTER TABLE . ADD c (d.*|int DEFAULT <1>)|.*ATTACH PARTITION t FOR VALUES FROM \(<.*")),
    ("allows", "REFRESH prepares the functions of its view's keys before it waits for the tables that it reads",
     dict(place=KEYS, way=IN_BODY, when="waiting", statement="REFRESH .*")),
    ("allows", "ALTER TABLE of a partitioned table needs no ownership of its partitions",
     dict(place="partition_check", way="ownership", statement="ALTER TABLE p .*")),
    ("role result", "CREATE MATERIALIZED VIEW is not a security-restricted operation",
     dict(place="view|materialized_view|utilities", way="restriction|setting", statement="definition|CREATE MATERIALIZED .*")),
    ("allows", "The WHERE clause of COPY needs no SELECT", dict(way="table_select", statement="COPY .* STDIN WHERE .*")),
    ("allows", "A foreign key needs no privileges of the owner on the referenced table",
     dict(place="action_.*|foreign_key|cascade", way="table.*", loser="owner", statement="(UPDATE|DELETE) .*")),
    ("role refuses allows", "A cursor that a SECURITY DEFINER function has opened is checked and folded as the role that fetches",
     dict(statement=r"SELECT k\(\); FETCH c")),
    ("40001", "REFRESH fails after it has waited for a change of privileges", dict(when="waiting", statement="REFRESH .*")),
    ("refuses", "An UPDATE or DELETE computes keys that PostgreSQL does not need",
     dict(place=KEYS, statement="!?(UPDATE t SET (b = 2|a = 1 .*)|DELETE FROM t)")),
    ("refuses", "TRUNCATE and dropping the primary key run the function of an index",
     dict(place=KEYS, way=IN_BODY, statement="TRUNCATE .*|.* DROP CONSTRAINT t_pkey")),
    ("refuses", "A superuser's write through a view needs SELECT of the view's owner", dict(place="view_default", way="table_select")),
    ("refuses", "EXPLAIN checks the body of an inlined PL/pgSQL function",
     dict(way="inlined_plpgsql_to_builtin", statement="EXPLAIN SELECT .*")),
    ("0A000", "A key cannot contain a cast to a composite type, or to a domain that calls a user's function",
     dict(way="cast|domain", statement=DEFINES_KEY)),
    ("0A000", "COPY into a table with policies is refused before its privileges are checked",
     dict(place=".*policy", way="table", statement="COPY .* STDIN")),
    ("allows", "A rebuild or ATTACH PARTITION does not check the domains in the keys of stored rows",
     dict(place=KEYS, way=".*domain", statement="(REINDEX|ALTER TABLE) .*")),
]


def reason(kind, trial, statement):
    case = {**trial._asdict(), "statement": statement}
    for kinds, why, patterns in KNOWN:
        if kind in kinds.split() and all(re.fullmatch(pattern, case[field]) for field, pattern in patterns.items()):
            return why
    return None
