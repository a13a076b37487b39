"""A case of test_subscriptions.py: the subscriber's constraint triggers fire when those of PostgreSQL do."""
from cluster import query
from operations.test_backup import same
from subscriptions import Pair


def constraint_triggers(source, cluster):
    for mode, wanted in ("DEFERRED", [10, 30, 30, 40]), ("IMMEDIATE", [10, 20, 30, 40]):
        pair = Pair(source, cluster, f"triggers_{mode.lower()}", "CREATE TABLE t (id int PRIMARY KEY, v int)")
        query(pair.here, f"""CREATE TABLE history (n serial PRIMARY KEY, v int); CREATE FUNCTION note() RETURNS trigger
                LANGUAGE plpgsql AS 'BEGIN INSERT INTO public.history (v) SELECT v FROM public.t; RETURN NULL; END';
            CREATE CONSTRAINT TRIGGER note AFTER INSERT OR UPDATE ON t DEFERRABLE INITIALLY {mode} FOR EACH ROW EXECUTE FUNCTION note();
            ALTER TABLE t ENABLE ALWAYS TRIGGER note""")
        pair.subscribe("copy_data = false, enabled = false")
        for sql in "INSERT INTO t VALUES (1, 10)", "UPDATE t SET v = 20; UPDATE t SET v = 30", "UPDATE t SET v = 40", "DELETE FROM t":
            query(pair.there, sql)
        pair.alter("ENABLE")
        pair.catch_up()
        same(wanted, [v for v, in query(pair.here, "SELECT v FROM history ORDER BY n")])
        pair.drop()
