-- no migration
CREATE EXTENSION postgis;
INSERT INTO spatial_ref_sys (srid, proj4text) VALUES (990001, '+proj=merc +datum=WGS84');
CREATE TABLE place (g geometry(Point, 4326), h geography);
INSERT INTO place VALUES ('SRID=4326;POINT(13 52)', 'POINT(13 52)');
CREATE INDEX ON place USING gist (ST_Transform(g, 990001));
CREATE INDEX ON place USING gist (h);
REVOKE SELECT ON geography_columns FROM PUBLIC;
-- proof
SELECT round(ST_X(ST_Transform(g, 990001))), Find_SRID('public', 'place', 'g') FROM place;
-- change
INSERT INTO spatial_ref_sys (srid, proj4text) VALUES (990002, '+proj=merc +datum=WGS84');
INSERT INTO place VALUES ('SRID=4326;POINT(1 2)');
