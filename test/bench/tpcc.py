#!/usr/bin/python3
"""A workload after TPC-C on three nodes of sherd, beside PostgreSQL with two synchronous standbys.

pgbench sends the five transactions in the standard mix, as prepared statements or as calls of PL/pgSQL procedures, and repeats those
that end in 40001 or 40P01. Afterwards the consistency conditions (sql/tpcc_checks.sql) must hold on both systems. It is not a TPC-C
result: there are no keying and think times, the tables are smaller by default, and the items of an order are drawn in ascending order.
Needs root. SHERD_BIN names the directory of the release binaries.
"""
import argparse
import contextlib
import pathlib
import statistics
import sys
import tempfile

import statements
from systems import await_quiet, in_turn, run, spread_text
from table import Table

MIX = {"new_order": 45, "payment": 43, "order_status": 4, "delivery": 4, "stock_level": 4}
SYLLABLES = "ARRAY['BAR', 'OUGHT', 'ABLE', 'PRI', 'PRES', 'ESE', 'ANTI', 'CALLY', 'ATION', 'EING']"
SURNAME = f"({SYLLABLES})[:s1] || ({SYLLABLES})[:s2] || ({SYLLABLES})[:s3]"
LINES = range(1, 16)
DISTRICTS = range(1, 11)


def skewed(bits, count):
    """NURand of the specification, from 0 to count - 1."""
    return f"((random(0, {bits}) | random(0, {count} - 1)) + 123) % {count}"


def other_warehouse(percent):
    return f"CASE WHEN :warehouses > 1 AND random(1, 100) <= {percent} THEN (:w + random(0, :warehouses - 2)) % :warehouses + 1 ELSE :w END"


def variables(**values):
    return "".join(f"\\set {name} {value}\n" for name, value in values.items())


def inputs():
    """The pgbench commands that draw the input of each transaction. A customer 0 is to be found by the surname."""
    home = variables(w=":client_id % :warehouses + 1", d="random(1, 10)")
    customer = f"{skewed(1023, ':customers')} + 1"
    somebody = variables(c=f"CASE WHEN random(1, 100) <= 60 THEN 0 ELSE {customer} END", name=skewed(255, ":names"),
                         s1=":name / 100 + 1", s2=":name / 10 % 10 + 1", s3=":name % 10 + 1")
    order = variables(c=customer, lines="random(5, 15)", wrong="CASE WHEN random(1, 100) = 1 THEN :lines ELSE 0 END", share=":items / 15")
    for n in LINES:
        order += variables(**{f"i{n}": f"CASE WHEN :wrong = {n} THEN 0 ELSE {n - 1} * :share + {skewed(511, ':share')} + 1 END",
                              f"w{n}": other_warehouse(1), f"q{n}": "random(1, 10)"})
    payer = variables(cw=other_warehouse(15), cd="CASE WHEN :cw = :w THEN :d ELSE random(1, 10) END", amount="random(1, 5000)")
    return {"new_order": home + order, "payment": home + somebody + payer, "order_status": home + somebody,
            "delivery": home + variables(carrier="random(1, 10)"), "stock_level": home + variables(threshold="random(10, 20)")}


def procedure_calls():
    items, suppliers, quantities = (f"ARRAY[{', '.join(f':{letter}{n}' for n in LINES)}]::int[]" for letter in "iwq")
    return {"new_order": f"CALL new_order(:w, :d, :c, :lines, {items}, {suppliers}, {quantities}, NULL);",
            "payment": f"CALL payment(:w, :d, :cw, :cd, :c, {SURNAME}, :amount, NULL);",
            "order_status": f"CALL order_status(:w, :d, :c, {SURNAME}, NULL);",
            "delivery": "CALL delivery(:w, :carrier);",
            "stock_level": "CALL stock_level(:w, :d, :threshold, NULL);"}


def order_line(n):
    return rf"""
\if :lines >= {n}
SELECT i_price AS price, i_name, i_data FROM item WHERE i_id = :i{n} \aset
\if :wrong != {n}
\set remote CASE WHEN :w{n} = :w THEN 0 ELSE 1 END
UPDATE stock SET s_quantity = s_quantity - :q{n} + CASE WHEN s_quantity - :q{n} < 10 THEN 91 ELSE 0 END, s_ytd = s_ytd + :q{n},
    s_order_cnt = s_order_cnt + 1, s_remote_cnt = s_remote_cnt + :remote
WHERE s_w_id = :w{n} AND s_i_id = :i{n} RETURNING substr(s_dist, :d * 24 - 23, 24) AS info \gset
INSERT INTO order_line VALUES (:w, :d, :o, {n}, :i{n}, :w{n}, NULL, :q{n}, :q{n}::int * :price::numeric, :info);
\endif
\endif"""


def district_delivery(d):
    return rf"""
\set o 0
SELECT no_o_id AS o FROM new_order WHERE no_w_id = :w AND no_d_id = {d} ORDER BY no_o_id LIMIT 1 FOR UPDATE \aset
\if :o > 0
DELETE FROM new_order WHERE no_w_id = :w AND no_d_id = {d} AND no_o_id = :o;
UPDATE orders SET o_carrier_id = :carrier WHERE o_w_id = :w AND o_d_id = {d} AND o_id = :o RETURNING o_c_id AS c \gset
UPDATE order_line SET ol_delivery_d = localtimestamp WHERE ol_w_id = :w AND ol_d_id = {d} AND ol_o_id = :o;
SELECT sum(ol_amount) AS amount FROM order_line WHERE ol_w_id = :w AND ol_d_id = {d} AND ol_o_id = :o \gset
UPDATE customer SET c_balance = c_balance + :amount, c_delivery_cnt = c_delivery_cnt + 1 WHERE c_w_id = :w AND c_d_id = {d} AND c_id = :c;
\endif"""


def customer_by_name(w, d):
    return rf"""\if :c = 0
SELECT (array_agg(c_id ORDER BY c_first))[(count(*) + 1) / 2] AS c FROM customer
WHERE c_w_id = {w} AND c_d_id = {d} AND c_last = {SURNAME} \gset
\endif"""


def client_statements():
    all_local = " AND ".join(f"(:lines < {n} OR :w{n} = :w)" for n in LINES)
    return {"new_order": rf"""\set local CASE WHEN {all_local} THEN 1 ELSE 0 END
BEGIN;
SELECT c_discount, c_last, c_credit, w_tax FROM customer, warehouse WHERE w_id = :w AND c_w_id = :w AND c_d_id = :d AND c_id = :c;
UPDATE district SET d_next_o_id = d_next_o_id + 1 WHERE d_w_id = :w AND d_id = :d RETURNING d_next_o_id - 1 AS o, d_tax \gset
INSERT INTO orders VALUES (:w, :d, :o, :c, localtimestamp, NULL, :lines, :local);
INSERT INTO new_order VALUES (:w, :d, :o);{"".join(map(order_line, LINES))}
\if :wrong
ROLLBACK;
\else
COMMIT;
\endif""", "payment": rf"""BEGIN;
UPDATE warehouse SET w_ytd = w_ytd + :amount WHERE w_id = :w RETURNING w_name, w_address \gset
UPDATE district SET d_ytd = d_ytd + :amount WHERE d_w_id = :w AND d_id = :d RETURNING d_name, d_address \gset
{customer_by_name(":cw", ":cd")}
UPDATE customer SET c_balance = c_balance - :amount, c_ytd_payment = c_ytd_payment + :amount, c_payment_cnt = c_payment_cnt + 1,
    c_data = CASE WHEN c_credit = 'BC' THEN left(c_id || ' ' || :amount::text || ' ' || c_data, 500) ELSE c_data END
WHERE c_w_id = :cw AND c_d_id = :cd AND c_id = :c RETURNING c_first, c_last, c_address, c_balance;
INSERT INTO history VALUES (:cw, :cd, :c, :w, :d, localtimestamp, :amount, :w_name::text || '    ' || :d_name::text);
COMMIT;""", "order_status": rf"""BEGIN READ ONLY;
{customer_by_name(":w", ":d")}
SELECT c_first, c_last, c_balance FROM customer WHERE c_w_id = :w AND c_d_id = :d AND c_id = :c;
SELECT o_id AS o, o_entry_d FROM orders WHERE o_w_id = :w AND o_d_id = :d AND o_c_id = :c ORDER BY o_id DESC LIMIT 1 \gset
SELECT ol_i_id, ol_supply_w_id, ol_quantity, ol_amount, ol_delivery_d FROM order_line WHERE ol_w_id = :w AND ol_d_id = :d AND ol_o_id = :o;
COMMIT;""", "delivery": f"""BEGIN;{"".join(map(district_delivery, DISTRICTS))}
COMMIT;""", "stock_level": r"""BEGIN READ ONLY;
SELECT d_next_o_id AS o FROM district WHERE d_w_id = :w AND d_id = :d \gset
SELECT count(DISTINCT s_i_id) FROM order_line JOIN stock ON s_w_id = :w AND s_i_id = ol_i_id
WHERE ol_w_id = :w AND ol_d_id = :d AND ol_o_id >= :o::int - 20 AND ol_o_id < :o AND s_quantity < :threshold;
COMMIT;"""}


def pgbench_arguments(folder, bodies, sizes):
    arguments = ["-M", "prepared", "--max-tries", "1000", *(f"-D{name}={value}" for name, value in sizes.items())]
    for name, drawn in inputs().items():
        path = pathlib.Path(folder, f"{name}.sql")
        path.write_text(drawn + bodies[name] + "\n")
        arguments += ["-f", f"{path}@{MIX[name]}"]
    return arguments


class AtLevel:
    """A system whose clients use one isolation level."""

    def __init__(self, name, system, level):
        self.name, self.system, self.level, self.pids = name, system, level.replace(" ", "\\ "), system.pids

    def env(self):
        return {**self.system.env(), "PGOPTIONS": f"-c default_transaction_isolation={self.level}"}


def violations(system, sizes):
    found = []
    with contextlib.ExitStack() as stack:
        cursor = statements.open_cursor(stack, system)
        for check in statements.read_cases("checks", "tpcc_checks.sql"):
            cursor.execute(statements.fill(check.statements[0], sizes))
            if cursor.rowcount:
                found.append(f"{system.name}: it does not hold that {check.name}: {cursor.fetchmany(5)}")
    return found


def measure(systems, arguments, options):
    postgres, sherd = systems
    theirs = [AtLevel(f"PostgreSQL, {level}", postgres, level) for level in ("SERIALIZABLE", "READ COMMITTED")]
    ours = [AtLevel(f"sherd at the {node}", sherd.at(offset), "SERIALIZABLE")
            for offset, node in enumerate(statements.NODES[:1] if options.servers else statements.NODES)]
    table = Table("clients", "system", "tps", *(f"against {s.name}" for s in theirs), details=["server CPU each, ms", "failed"])
    for clients in options.clients.split(","):
        results = {s: [] for s in theirs + ours}
        for number in range(options.rounds):
            for system in in_turn(theirs + ours, number):
                await_quiet(systems, 10)
                results[system].append(run(system, [*arguments, "-c", clients], options.seconds))
        rates = {s: [r["tps"] for r in runs] for s, runs in results.items()}
        for system, runs in results.items():
            ratios = [spread_text(rates[system], rates[other]) if system in ours else "" for other in theirs]
            table.add(clients, system.name, f"{statistics.median(rates[system]):,.0f}", *ratios,
                      f"{statistics.median(r['cpu'] for r in runs) / 1e3:.2f}", sum(r["failed"] for r in runs))


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--procedures", action="store_true", help="each transaction is one CALL")
    parser.add_argument("--quick", action="store_true", help="tiny tables and one second for each run: only shows that it works")
    parser.add_argument("--clients", default="1,16")
    parser.add_argument("--warehouses", type=int, default=4)
    parser.add_argument("--scale", type=float, default=0.2, help="of the customers and items; 1 is the specification's number")
    parser.add_argument("--seconds", type=int, default=4)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--servers", help="SHERD_PORT,POSTGRES_PORT: use running servers; their databases `bench` are replaced")
    options = parser.parse_args(namespace=argparse.Namespace(loaded=False))
    if options.quick:
        options.scale, options.seconds, options.rounds = 0.02, 1, 1
    customers = int(3000 * options.scale)
    sizes = {"warehouses": options.warehouses, "customers": customers, "names": min(customers // 3, 1000),
             "items": int(100000 * options.scale)}
    with contextlib.ExitStack() as stack:
        systems = statements.start_systems(stack, options)
        for system in systems:
            statements.load(system, ["tpcc_schema.sql"] + ["tpcc_procedures.sql"] * options.procedures, {**sizes, "syllables": SYLLABLES})
        bodies = procedure_calls() if options.procedures else client_statements()
        measure(systems, pgbench_arguments(stack.enter_context(tempfile.TemporaryDirectory()), bodies, sizes), options)
        found = [text for system in systems for text in violations(system, sizes)]
    print("\n" + ("\n".join(found) or "All consistency conditions hold on both systems."))
    return int(bool(found))


if __name__ == "__main__":
    sys.exit(main())
