#!/usr/bin/python3
"""The TPC-H-like queries of test/bench give PostgreSQL's results. Needs root: PostgreSQL runs as user postgres."""
import pathlib
import sys

from cluster import Cluster
from postgres import Postgres, expect_as_postgres

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "bench"))
import tpch  # noqa: E402

SCALE = 0.002
# Conditions that no row would pass at this scale.
WIDER = {"p_size = 15": "p_size < 25", "> 300": "> 220", "p_container = 'MED BOX'": "p_container like 'MED%'",
         "= 'ECONOMY ANODIZED STEEL'": "like 'ECONOMY%'", "n_name = 'CANADA'": "n_name < 'J'",
         "p_brand = 'Brand#12'": "p_brand < 'Brand#5'"}

with Cluster(1) as cluster, Postgres() as pg:
    for server in (cluster, pg):
        tpch.load(server.port, SCALE)
    connections = [tpch.connect(server.port) for server in (cluster, pg)]
    for name, query in (tpch.QUERIES | tpch.CORRELATED).items():
        for narrow, wide in WIDER.items():
            query = query.replace(narrow, wide)
        ours, theirs = (tpch.run(c, query)[1] for c in connections)
        assert theirs not in ([], [("None",)]), f"{name} selects nothing"
        expect_as_postgres(ours, theirs, name)
