"""schema-changes: while rows are inserted, transactions replace a column and its index, and record the number of the change in another
table. The new column has that number as its default. Every reader sees exactly the column of the recorded change in all rows. At the
end no acknowledged row or change is lost, no failed one is there, and the index matches the table."""
from .base import Workload

READ = "SELECT sc_change.n, sc.* FROM sc_change, sc WHERE sc.id %% 8 = %s"


class SchemaChanges(Workload):
    name = "schema-changes"
    workers = 3

    def setup(self, s):
        s.sql("CREATE TABLE sc (id bigint PRIMARY KEY, c0 bigint NOT NULL DEFAULT 0) WITH (sharding = 'hash', shards = 3)")
        s.sql("CREATE TABLE sc_change (n bigint NOT NULL); INSERT INTO sc_change VALUES (0); INSERT INTO sc VALUES (0)")

    def next(self, rng):
        x = rng.random()
        if x < 0.4:
            return {"f": "read", "part": rng.randrange(8), "value": None}
        return {"f": "change" if x < 0.5 else "insert", "value": self.draw() + 1}

    def apply(self, s, op):
        n = op["value"]
        if op["f"] == "read":
            op["value"] = s.sql(READ, (op["part"],))
        elif op["f"] == "insert":
            s.auto("INSERT INTO sc (id) VALUES (%s)", (n,))
        else:
            s.begin()
            s.sql(f"ALTER TABLE sc ADD COLUMN c{n} bigint NOT NULL DEFAULT {n}")
            op["old"] = s.sql("SELECT n FROM sc_change FOR UPDATE")[0][0]
            s.sql(f"ALTER TABLE sc DROP COLUMN c{op['old']}")
            s.sql(f"CREATE INDEX ON sc (c{n})")
            s.sql("UPDATE sc_change SET n = %s", (n,))
            s.commit()

    def final(self, s):
        n = s.sql("SELECT n FROM sc_change")[0][0]
        return {"change": n, "rows": s.sql("SELECT sc_change.n, sc.* FROM sc_change, sc"),
                "problems": s.sql("SELECT * FROM sherd_check('sc')")}

    @staticmethod
    def check(ops, final):
        reads = [(o["node"], o["value"]) for o in ops if o["f"] == "read" and o["type"] == "ok"] + [("final", final["rows"])]
        bad = [("half-change", f"node {node} saw the row {row[1:]} after change {row[0]}")
               for node, rows in reads for row in rows if list(row[2:]) != [row[0]]]
        bad += [("index-differs", str(problem)) for problem in final["problems"]]
        # Each change names the one before it, so those that took effect form a chain back from the last.
        before = {o["value"]: o.get("old") for o in ops if o["f"] == "change"}
        present, n = {row[1] for row in final["rows"]}, final["change"]
        while n in before:
            present.add(n)
            n = before.pop(n)
        for o in ops:
            if o["f"] != "read" and o["type"] != "info" and (o["value"] in present) != (o["type"] == "ok"):
                bad.append(("lost" if o["type"] == "ok" else "ghost", f"{o['f']} {o['value']} ended as {o['type']} at node {o['node']}"))
        if not any(o["f"] == "change" and o["type"] == "ok" for o in ops):
            bad.append(("no-change", "no schema change has succeeded"))
        return bad
