CREATE DOMAIN amount AS int;
CREATE TABLE sign (s text);
CREATE FUNCTION shout(text) RETURNS text LANGUAGE sql IMMUTABLE STRICT LEAKPROOF PARALLEL SAFE COST 3 AS 'SELECT upper($1)';
CREATE FUNCTION label(s text, n amount DEFAULT 1) RETURNS text LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN public.shout(s) || n; END';
CREATE FUNCTION lengths() RETURNS SETOF amount ROWS 5 SECURITY DEFINER SET work_mem = '5MB' BEGIN ATOMIC SELECT length(s)::amount FROM sign; END;
CREATE FUNCTION alike(a text, b text) RETURNS bool RETURN shout(a) = shout(b);
CREATE FUNCTION plus(int, int) RETURNS int LANGUAGE internal STRICT AS 'int4pl';
CREATE FUNCTION finish(int, int) RETURNS int RETURN -$1;
CREATE FUNCTION size(sign) RETURNS int RETURN length($1.s);
CREATE PROCEDURE put(INOUT s text) LANGUAGE sql AS 'INSERT INTO sign VALUES (s) RETURNING s';
CREATE OPERATOR === (LEFTARG = text, RIGHTARG = text, FUNCTION = alike, COMMUTATOR = ===, RESTRICT = eqsel, JOIN = eqjoinsel, HASHES, MERGES);
CREATE OPERATOR !== (LEFTARG = text, RIGHTARG = text, FUNCTION = textne, NEGATOR = ===);
CREATE AGGREGATE total(int) (SFUNC = plus, STYPE = int, SSPACE = 8, INITCOND = '0', FINALFUNC = finish, FINALFUNC_EXTRA,
    COMBINEFUNC = plus, MSFUNC = plus, MINVFUNC = int4mi, MSTYPE = int, SORTOP = <);
CREATE CAST (sign AS int) WITH FUNCTION size AS ASSIGNMENT;
CREATE UNIQUE INDEX ON sign (label(s));
CALL put('in');
ALTER FUNCTION shout OWNER TO keeper;
REVOKE EXECUTE ON FUNCTION lengths FROM PUBLIC;
COMMENT ON FUNCTION label IS 'function';
COMMENT ON AGGREGATE total(int) IS 'aggregate';
COMMENT ON OPERATOR === (text, text) IS 'operator';
COMMENT ON CAST (sign AS int) IS 'cast';
-- proof
SELECT total(sign::int), lengths() FROM sign WHERE s === 'IN';
CALL put('In'); -- 23505
-- change
CALL put('out');
