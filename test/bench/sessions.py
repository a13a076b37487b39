#!/usr/bin/python3
"""A few sessions on one node, with sherd.move_session on and off in alternating order. Run it on a quiet machine."""
import argparse
import contextlib
import os
import tempfile

from size_rig import SherdNode, run_clients
from systems import in_turn, spread_text
from table import Table

from cluster import BIN

LOADS = {
    "PL/pgSQL loops of 20 ms": "DO $$ BEGIN FOR i IN 1..1000000 LOOP END LOOP; END $$;",
    "reports of 10 ms": "SELECT count(DISTINCT md5(v)) FROM t;",
    "statements of 0.3 ms": "SELECT length(md5(repeat('a', 150000 + :client_id)));",
    "point reads": "\\set id random(1, 20000)\nSELECT v FROM t WHERE id = :id;",
}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=int, default=2)
    a = parser.parse_args()
    with contextlib.ExitStack() as stack:
        node = SherdNode(stack, tempfile.gettempdir(), 256, False, os.path.abspath(BIN))
        node.sql("CREATE TABLE t (id int PRIMARY KEY, v text)", "INSERT INTO t SELECT i, i FROM generate_series(1, 20000) i", "ANALYZE t")

        def rate(script: str, count: int, moves: str) -> float:
            os.environ["PGOPTIONS"] = f"-c sherd.move_session={moves}"
            return float(run_clients(node, script, count, "-T", a.seconds).rate())

        table = Table("four sessions against one", "they move", "they stay")
        sides = [(1, "auto"), (4, "auto"), (4, "off")]
        for name, script in LOADS.items():
            rates: dict[tuple[int, str], list[float]] = {side: [] for side in sides}
            for number in range(a.rounds):
                for side in in_turn(sides, number):
                    rates[side].append(rate(script, *side))
            alone, moving, staying = rates.values()
            table.add(name, spread_text(moving, alone), spread_text(staying, alone))


if __name__ == "__main__":
    main()
