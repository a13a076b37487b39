-- no migration
CREATE TABLE planned (id int PRIMARY KEY, n int UNIQUE);
SELECT id FROM planned WHERE n = 1;
SELECT sherd_pin_plan(planid) FROM sherd_plans JOIN pg_database d ON d.oid = dbid
    WHERE query LIKE 'SELECT id FROM planned%' AND datname = current_database();
