-- What trigger functions see and return. When triggers fire is tested elsewhere.
CREATE TABLE t (id int PRIMARY KEY, gone int, name text, tags text[])
ALTER TABLE t DROP COLUMN gone
CREATE TABLE other (name text, n numeric)
CREATE FUNCTION tells() RETURNS trigger LANGUAGE plpgsql AS $$
  BEGIN
    RAISE NOTICE '% % % % %.% % % % %', TG_NAME, TG_WHEN, TG_LEVEL, TG_OP, TG_TABLE_SCHEMA, TG_TABLE_NAME, TG_RELID::regclass, TG_NARGS,
      TG_ARGV, TG_ARGV[0];
    RAISE NOTICE '% % % % %', OLD, to_jsonb(NEW), OLD.name, NEW IS NULL, NEW IS DISTINCT FROM OLD;
    IF TG_LEVEL = 'ROW' AND TG_OP <> 'DELETE' THEN NEW.name := NEW.name || '!'; END IF;
    RETURN coalesce(NEW, OLD);
  END $$
CREATE TRIGGER a BEFORE INSERT OR UPDATE OR DELETE ON t FOR EACH ROW EXECUTE FUNCTION tells('x', 2)
CREATE TRIGGER b BEFORE INSERT ON other FOR EACH ROW EXECUTE FUNCTION tells()
INSERT INTO t VALUES (1, 'one') RETURNING *
INSERT INTO other VALUES ('o', 1.5) RETURNING *
UPDATE t SET id = 2 RETURNING *
ALTER TABLE t ADD more int DEFAULT 7
DELETE FROM t RETURNING *
DROP TRIGGER a ON t
CREATE FUNCTION returns_row() RETURNS trigger LANGUAGE plpgsql AS $$
  DECLARE r record;
  BEGIN
    CASE NEW.id
    WHEN 1 THEN NEW.tags[2] := 'b'; NEW.tags[1] := 'a'; RETURN NEW;
    WHEN 2 THEN RETURN ROW(20, 'made'::text, NULL::text[], 0);
    WHEN 3 THEN EXECUTE 'SELECT ($1).id * 10, ($1).name' INTO NEW.id, NEW.name USING NEW; r := NEW; RETURN r;
    WHEN 4 THEN NEW := jsonb_populate_record(NEW, '{"name": "json"}'); RETURN NEW;
    WHEN 5 THEN RETURN OLD;
    WHEN 6 THEN RETURN ROW(1, 2, 3, 4);
    WHEN 7 THEN RETURN 7;
    ELSE NULL;
    END CASE;
  END $$
CREATE TRIGGER c BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION returns_row()
INSERT INTO t SELECT i, 'n' FROM generate_series(1, 5) i RETURNING *
INSERT INTO t VALUES (6)
INSERT INTO t VALUES (7)
INSERT INTO t VALUES (8)
CREATE FUNCTION counts() RETURNS trigger LANGUAGE plpgsql AS $$
  DECLARE r record; n bigint;
  BEGIN
    FOR r IN SELECT * FROM gone ORDER BY id LOOP RAISE NOTICE '%', r.id; END LOOP;
    EXECUTE 'SELECT count(*) FROM gone' INTO n; RAISE NOTICE '% % %', n, (SELECT max(id) FROM gone), NEW; RETURN NULL;
  END $$
CREATE TRIGGER d AFTER DELETE ON t REFERENCING OLD TABLE AS gone EXECUTE FUNCTION counts()
DELETE FROM t WHERE id < 10
DELETE FROM t
CREATE FUNCTION on_ddl() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN RAISE NOTICE '% %', TG_EVENT, TG_TAG; END $$
CREATE EVENT TRIGGER e ON ddl_command_start EXECUTE FUNCTION on_ddl()
CREATE TABLE last ()
