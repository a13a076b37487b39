"""triggers: each order runs a chain of triggers on three tables. Every audit sees totals that match the orders. At the end, the orders
and the journal have each acknowledged order once, and no failed one."""
import collections

from .base import Workload

ACCOUNTS = 8
SCHEMA = f"""
CREATE TABLE tr_order (n bigint PRIMARY KEY, account int NOT NULL, amount int NOT NULL, charged int);
CREATE TABLE tr_total (account int PRIMARY KEY, total bigint NOT NULL, last bigint) WITH (sharding = 'hash', shards = 3);
CREATE TABLE tr_journal (n bigint NOT NULL, change bigint NOT NULL);
INSERT INTO tr_total SELECT generate_series(0, {ACCOUNTS - 1}), 0;
CREATE FUNCTION tr_charge() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.charged := NEW.amount + 1; RETURN NEW; END $$;
CREATE FUNCTION tr_add() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN UPDATE tr_total SET total = total + NEW.charged, last = NEW.n WHERE account = NEW.account; RETURN NULL; END $$;
CREATE FUNCTION tr_note() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN INSERT INTO tr_journal VALUES (NEW.last, NEW.total - OLD.total); RETURN NULL; END $$;
CREATE TRIGGER charge BEFORE INSERT ON tr_order FOR EACH ROW EXECUTE FUNCTION tr_charge();
CREATE TRIGGER add AFTER INSERT ON tr_order FOR EACH ROW EXECUTE FUNCTION tr_add();
CREATE CONSTRAINT TRIGGER note AFTER UPDATE ON tr_total INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION tr_note()
"""
AUDIT = ("SELECT (SELECT coalesce(sum(amount + 1), 0) FROM tr_order), (SELECT sum(total)::bigint FROM tr_total), "
         "(SELECT coalesce(sum(change), 0)::bigint FROM tr_journal)")


class Triggers(Workload):
    name = "triggers"
    workers = 3

    def setup(self, s):
        s.sql(SCHEMA)

    def next(self, rng):
        if rng.random() < 0.3:
            return {"f": "audit", "value": None}
        return {"f": "order", "value": [self.draw(), rng.randrange(ACCOUNTS), rng.randint(1, 9)], "block": rng.random() < 0.5}

    def apply(self, s, op):
        insert = "INSERT INTO tr_order VALUES (%s, %s, %s)"
        if op["f"] == "audit":
            op["value"] = s.sql(AUDIT)[0]
        elif op["block"]:
            s.begin()
            s.sql(insert, op["value"])
            s.commit()
        else:
            s.auto(insert, op["value"])

    def final(self, s):
        return {"audit": s.sql(AUDIT)[0], "orders": s.sql("SELECT n, charged FROM tr_order"),
                "journal": s.sql("SELECT n, change FROM tr_journal")}

    @staticmethod
    def check(ops, final):
        audits = [(o["node"], o["value"]) for o in ops if o["f"] == "audit" and o["type"] == "ok"] + [("final", final["audit"])]
        bad = [("wrong-total", f"audit at node {node}: orders, totals and journal add up to {sums}")
               for node, sums in audits if len(set(sums)) != 1]
        orders, journal = (collections.Counter(map(tuple, final[name])) for name in ("orders", "journal"))
        if orders != journal:
            bad.append(("not-once", f"the journal lacks {list(orders - journal)}, and has too many of {list(journal - orders)}"))
        present = {n for n, _ in orders}
        for o in ops:
            if o["f"] == "order" and o["type"] != "info" and (o["value"][0] in present) != (o["type"] == "ok"):
                bad.append(("lost" if o["type"] == "ok" else "ghost", f"order {o['value'][0]} ended as {o['type']} at node {o['node']}"))
        return bad
