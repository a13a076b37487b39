"""The ways in which an expression reaches a function, and the privilege that each way can lose."""
from typing import NamedTuple


class Way(NamedTuple):
    """expression: has the value of the integer @. privilege: as GRANT names it. Empty if the way only shows who runs the code."""
    expression: str
    privilege: str = ""


def execute(function):
    return f"EXECUTE ON FUNCTION {function}"


WAYS = {
    "builtin": Way("abs(@)", execute("abs(int)")),
    "builtin_operator": Way("(@ # 0)", execute("int4xor")),
    "builtin_cast": Way("(@::float4::int)", execute("float4(int)")),
    "builtin_aggregate": Way("(SELECT bit_or(n) FROM (VALUES (@)) v (n))", execute("bit_or(int)")),
    "builtin_domain": Way("(@::lib.by_builtin::int)", execute("abs(int)")),
    "sql": Way("lib.in_sql(@)", execute("lib.in_sql")),
    "sql_to_builtin": Way("lib.in_sql(@)", execute("int4xor")),
    "sql_to_user": Way("lib.sql_caller(@)", execute("lib.seen")),
    "atomic_to_user": Way("lib.atomic_caller(@)", execute("lib.seen")),
    "inlined_plpgsql": Way("lib.inlined(@)", execute("lib.inlined")),
    "inlined_plpgsql_to_builtin": Way("lib.inlined(@)", execute("int4xor")),
    "plpgsql": Way("lib.seen(@)", execute("lib.seen")),
    "plpgsql_to_user": Way("lib.caller(@)", execute("lib.seen")),
    "stable": Way("lib.stable_caller(@)", execute("lib.stable_caller")),
    "volatile": Way("lib.volatile_caller(@)", execute("lib.volatile_caller")),
    "definer": Way("lib.definer(@)", execute("lib.definer")),
    "definer_to_user": Way("lib.definer(@)", execute("lib.seen")),
    "definer_to_builtin": Way("lib.sql_definer(@)", execute("int4xor")),
    "after_definer": Way("lib.after_definer(@)", execute("lib.seen")),
    "operator": Way("(OPERATOR(lib.!!!) @)", execute("lib.seen")),
    "cast": Way("((@::lib.boxed).n)", execute("lib.to_boxed")),
    "aggregate": Way("(SELECT lib.latest(n) FROM (VALUES (@)) v (n))", execute("lib.latest")),
    "transition": Way("(SELECT lib.latest(n) FROM (VALUES (@)) v (n))", execute("lib.step")),
    "domain": Way("(@::lib.by_user::int)", execute("lib.seen")),
    "argument_default": Way("lib.with_default(@)", execute("lib.seen")),
    "set": Way("(SELECT n FROM lib.as_set(@) n)", execute("lib.as_set")),
    "schema": Way("lib.seen(@)", "USAGE ON SCHEMA lib"),
    "collation": Way("(@ * length('a' COLLATE lib.bytes))", "USAGE ON SCHEMA lib"),
    "search_configuration": Way("(@ * length(to_tsvector('lib.words', 'a')))", "USAGE ON SCHEMA lib"),
    "search_dictionary": Way("(@ * cardinality(ts_lexize('lib.word', 'a')))", "USAGE ON SCHEMA lib"),
    "sequence": Way("(@ + 0 * nextval('public.counter')::int)", "ALL ON SEQUENCE public.counter"),
    "subquery": Way("(@ * (SELECT one FROM public.secrets))", "SELECT ON public.secrets"),
    "reader": Way("public.reader(@)", "SELECT ON public.secrets"),
    "restriction": Way("public.tries_role(@)"),
    "setting": Way("public.leaves_mark(@)"),
    # These lose something that the statement itself needs.
    "table": Way("lib.seen(@)", "ALL ON s.t"),
    "table_select": Way("lib.seen(@)", "SELECT ON s.t"),
    "table_update": Way("lib.seen(@)", "UPDATE ON s.t"),
    "create": Way("lib.seen(@)", "CREATE ON SCHEMA s"),
    "ownership": Way("lib.seen(@)", "ownership"),
    "membership": Way("lib.seen(@)", "membership"),
}
SHARED = """
    CREATE ROLE boss LOGIN SUPERUSER; CREATE ROLE owner LOGIN; CREATE ROLE member LOGIN IN ROLE owner; CREATE ROLE other LOGIN;
    CREATE ROLE definer; CREATE ROLE heir; CREATE EXTENSION citext;
    CREATE ROLE owner_group ROLE owner; CREATE ROLE other_group ROLE other; CREATE ROLE definer_group ROLE definer;
    ALTER DEFAULT PRIVILEGES FOR ROLE owner, boss GRANT ALL ON TABLES TO PUBLIC; GRANT CREATE ON DATABASE sherd TO PUBLIC;
    CREATE SEQUENCE counter; CREATE TABLE secrets AS SELECT 1 AS one; GRANT ALL ON counter, secrets TO PUBLIC;
    CREATE FUNCTION contents() RETURNS text SECURITY DEFINER LANGUAGE plpgsql AS $$DECLARE r text; BEGIN
        IF to_regclass('s.t') IS NOT NULL THEN EXECUTE 'SELECT string_agg(t::text, '' '' ORDER BY t::text) FROM s.t' INTO r; END IF;
        RETURN r; END$$;
    CREATE FUNCTION reader(n int) RETURNS int STABLE LANGUAGE sql AS 'SELECT n * one FROM public.secrets';
    CREATE FUNCTION tries_role(n int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$BEGIN
        PERFORM set_config('role', current_setting('role'), true); RAISE NOTICE 'as %', current_user; RETURN n;
        EXCEPTION WHEN insufficient_privilege THEN RAISE NOTICE 'as restricted %', current_user; RETURN n; END$$;
    CREATE FUNCTION leaves_mark(n int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$BEGIN
        PERFORM set_config('app.mark', 'left', true); RETURN n; END$$;"""
# The schema `lib` exists twice. In `plain`, seen() names the role that runs it in a notice. The function of an index or a partition
# key may not read current_user, so those use `sealed`. There the role shows in whose loss of a privilege stops the call.
WITNESSES = {"plain": "RAISE NOTICE 'as %', current_user", "sealed": "PERFORM"}
LIBRARY = """
    CREATE SCHEMA lib; GRANT USAGE ON SCHEMA lib TO PUBLIC;
    CREATE FUNCTION lib.seen(n int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$BEGIN WITNESS; RETURN n; END$$;
    CREATE FUNCTION lib.in_sql(n int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT n # 0';
    CREATE FUNCTION lib.sql_caller(n int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT lib.seen(n)';
    CREATE FUNCTION lib.atomic_caller(n int) RETURNS int IMMUTABLE RETURN lib.seen(n);
    CREATE FUNCTION lib.inlined(n int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN n # 0; END';
    CREATE FUNCTION lib.caller(n int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN lib.seen(n); END';
    CREATE FUNCTION lib.stable_caller(n int) RETURNS int STABLE LANGUAGE plpgsql AS 'BEGIN RETURN lib.seen(n); END';
    CREATE FUNCTION lib.volatile_caller(n int) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN lib.seen(n); END';
    CREATE FUNCTION lib.definer(n int) RETURNS int IMMUTABLE SECURITY DEFINER LANGUAGE plpgsql AS 'BEGIN RETURN lib.seen(n); END';
    CREATE FUNCTION lib.sql_definer(n int) RETURNS int IMMUTABLE SECURITY DEFINER RETURN n # 0;
    CREATE FUNCTION lib.fails(n int) RETURNS int IMMUTABLE SECURITY DEFINER LANGUAGE plpgsql AS 'BEGIN RAISE division_by_zero; END';
    CREATE FUNCTION lib.after_definer(n int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS
        'BEGIN RETURN lib.fails(n); EXCEPTION WHEN division_by_zero THEN RETURN lib.seen(n); END';
    ALTER FUNCTION lib.definer OWNER TO definer; ALTER FUNCTION lib.sql_definer OWNER TO definer; ALTER FUNCTION lib.fails OWNER TO definer;
    CREATE OPERATOR lib.!!! (RIGHTARG = int, FUNCTION = lib.seen);
    CREATE COLLATION lib.bytes FROM "C"; CREATE TEXT SEARCH CONFIGURATION lib.words (COPY = simple);
    CREATE TEXT SEARCH DICTIONARY lib.word (TEMPLATE = simple);
    CREATE TYPE lib.boxed AS (n int); CREATE FUNCTION lib.to_boxed(n int) RETURNS lib.boxed IMMUTABLE RETURN ROW(lib.seen(n))::lib.boxed;
    CREATE CAST (int AS lib.boxed) WITH FUNCTION lib.to_boxed;
    CREATE FUNCTION lib.step(state int, n int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN lib.seen(n); END';
    CREATE AGGREGATE lib.latest(int) (SFUNC = lib.step, STYPE = int);
    CREATE DOMAIN lib.by_builtin int CHECK (abs(VALUE) IS DISTINCT FROM 99);
    CREATE DOMAIN lib.by_user int CHECK (lib.seen(VALUE) IS DISTINCT FROM 99);
    CREATE FUNCTION lib.with_default(n int, one int DEFAULT lib.seen(1)) RETURNS int IMMUTABLE RETURN n * one;
    CREATE FUNCTION lib.as_set(n int) RETURNS SETOF int STABLE LANGUAGE sql AS 'SELECT lib.seen(n)';"""


def in_library(text, name):
    return text.replace("lib.", f"{name}.").replace("SCHEMA lib", f"SCHEMA {name}")


SETUP = SHARED + "".join(in_library(LIBRARY, name).replace("WITNESS", body) for name, body in WITNESSES.items())
