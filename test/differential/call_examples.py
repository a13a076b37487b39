"""Calls for moving.py of the built-in functions that refuse generated arguments."""
import pathlib
import re

# No query can call these. Type functions that pg_proc lists without arguments are only there to be named by pg_type.
UNCALLABLE = re.compile(r"""(\w+(recv|in|out|send))\(\)
    | collated_\w+\(.*  # internal
    | (\w+_trigger(_column)? | pg_event_trigger_table_\w+ | pg_extension_config_dump)\(.*  # only in triggers and scripts
    | (lo_import | lo_export)\(.*  # not supported
    | has_(server|foreign_data_wrapper)_privilege\(.*text,\ text\)  # There are no such objects.
    """, re.VERBOSE)
# The object and the privilege for each has_*_privilege().
OBJECTS = {"any_column": "sample select", "column": "sample x select", "database": "sherd create", "function": "now() execute",
           "language": "sql usage", "parameter": "work_mem set", "schema": "public usage", "sequence": "numbers usage",
           "table": "sample select", "tablespace": "pg_default create", "type": "int4 usage"}
KEYS = pathlib.Path(__file__).parent / "../integration/queries/pgp_keys"
PUBLIC, SECRET = (f"dearmor('{(KEYS / f'rsa.{part}.asc').read_text()}')" for part in ("public", "secret"))
PIVOT = "'SELECT 1::text, 2::text, 3::text'"
# A function takes as many of these as it has arguments.
ARGUMENTS = {
    "array_in": ("'{1}'", "23", "-1"),
    "domain_in|enum_in": ("'a'", "nullif(id, 1)", "-1"),
    "multirange_in": ("'{}'", "'int4multirange'::regtype", "-1"),
    "range_in": ("'empty'", "'int4range'::regtype", "-1"),
    "record_in": ("record_out(sample)", "'sample'::regtype", "-1"),
    r"crosstab\d": (PIVOT,),
    "date_trunc": ("'day'", "timestamptz '2020-01-01'", "'UTC'"),
    "dearmor|pgp_armor_headers": ("armor('a')",),
    "decode": ("'61'", "'hex'"),
    "decrypt": ("encrypt('a', 'k', 'aes')", "'k'", "'aes'"),
    "(de|en)crypt_iv": ("encrypt_iv('a', 'k', 'i', 'aes')", "'k'", "'i'", "'aes'"),
    "gen_salt": ("'bf'", "4"),
    "jsonb?_build_object": ("'a', id",),
    "jsonb?_populate_record(_valid)?": ("sample", "'{}'", "false"),
    "jsonb?_populate_recordset": ("sample", "'[{}]'", "false"),
    "like_escape": ("'a'::bytea", "'b'"),
    "pg_collation_for": ("id::text",),
    "pg_get_publication_tables": ("'unused'",),
    "pg_get_serial_sequence": ("'sample'", "'id'"),
    "pg_identify_object.*": ("1259", "'sample'::regclass", "0"),
    "pg_tablespace_size": ("'pg_default'",),
    "pgp_key_id|pgp_sym_decrypt.*": ("pgp_sym_encrypt('a', 'k')", "'k'", "''"),
    "pgp_pub_decrypt.*": (f"pgp_pub_encrypt('a', {PUBLIC})", SECRET, "''", "''"),
    "pgp_pub_encrypt.*": ("'a'", PUBLIC, "''"),
    "populate_record": ("sample", "'x=>1'"),
    "regrole": ("'sherd'::text",),
    "sherd_unblock": ("'0123456789abcdef'",),
    "ts_stat": ("'SELECT ''a''::tsvector'", "'d'"),
}
TREE = "'(SELECT 1 AS k, 0 AS up) t', 'k', 'up'"


def example(name, types):
    """Returns a query that calls the function with these types of arguments, or None."""
    args = next((values[:len(types)] for pattern, values in ARGUMENTS.items() if re.fullmatch(pattern, name)), None)
    if (kind := name.removeprefix("has_").removesuffix("_privilege")) in OBJECTS:
        values = ["sherd", *OBJECTS[kind].split()][-len(types):]
        args = [f"'{value}'::{t}" if t in ("text", "name") else f"1::{t}" for value, t in zip(values, types)]
    if name == "pg_has_role":
        args = [{"name": "'sherd'::name", "oid": "10::oid", "text": "'usage'"}[t] for t in types]
    if name in ("ts_parse", "ts_token_type"):
        args = ("3722" if types[0] == "oid" else "'default'", "'a b'")[:len(types)]
    if name == "crosstab":
        second = {"text": ", 'SELECT 2::text'", "integer": ", 1"}[types[1]] if types[1:] else ""
        return f"SELECT * FROM crosstab({PIVOT}{second}) AS (a text, b text)"
    if name == "connectby":
        is_ordered, has_path = types[4] == "text", types[-1] == "text"
        args = TREE + ", 'k'" * is_ordered + ", '0', 0" + ", '/'" * has_path
        return f"SELECT * FROM connectby({args}) AS (k int, up int, level int{', path text' * has_path}{', place int' * is_ordered})"
    if re.fullmatch("jsonb?_to_record(set)?", name):
        return f"SELECT * FROM {name}('{'[{}]' if name.endswith('set') else '{}'}') AS (a int)"
    if "._pg_truetyp" in name:
        return f"SELECT {name}(a, t) FROM pg_attribute a JOIN pg_type t ON t.oid = atttypid WHERE attrelid = 'sample'::regclass"
    return args and f"SELECT {name}({', '.join(args)}) FROM sample WHERE id = 1"
