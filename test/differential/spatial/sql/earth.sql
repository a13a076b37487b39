-- Geographies on the spheroid, and projections.
select g::geography from unnest(array['POINT(181 91)', 'POINT(-180 -90)', 'POINT(540 270)', 'POINT(-540 -270)', 'POINT(-180 100)', 'POINT(720.1 450.1)', 'POINT(180.00000000001 90.00000000001)', 'POINT(1e20 1e20)', 'POINT(nan 2)', 'LINESTRING(-180 0,190 0)']) g
select 'LINESTRING(0 0,180 0,1 1)'::geography
select st_makeenvelope(-180, -90, 180, 90, 4326)::geography
select st_length('LINESTRING(0 90,0 -90)'::geography) -- approximately
select 'SRID=3857;POINT(1 1)'::geography
select 'SRID=99999;POINT(1 1)'::geography
select s, st_distance(st_point(1, 1, s)::geography, st_point(2, 2, s)::geography), st_point(1, 1, s)::geography <-> st_point(2, 2, s)::geography from unnest(array[4326, 4267, 4269, 4979, 4047, 104903]) s -- approximately
select st_distance('SRID=4267;POINT(1 1)'::geography, 'POINT(2 2)'::geography)
select st_distance('POINT(13.4 52.5)'::geography, 'POINT(-74 40.7)'::geography, use_spheroid => false) -- approximately
select x, st_intersects('POINT(0 0)'::geography, st_point(0, x)::geography), st_intersects('LINESTRING(-1 0,1 0)'::geography, st_point(0, x)::geography) from unnest(array[1e-9, 1e-11, 1e-13]) x
select d, st_dwithin('POINT(179.5 0)'::geography, 'POINT(-179.5 0)'::geography, d), st_dwithin('POINT(179.5 0)'::geography, 'POINT(-179.5 0)'::geography, d, false) from unnest(array[-1, 0, 111195, 111196, 111319, 111320, 1e9]) d
-- Polygons around a pole, across the date line, and so large that the smaller side is the other one.
create table areas (id int primary key, g geography)
insert into areas values (1, 'POLYGON((0 80,120 80,-120 80,0 80))'), (2, 'POLYGON((0 -10,120 -10,-120 -10,0 -10))'), (3, 'POLYGON((-180 -90,-180 -70,-60 -70,60 -70,180 -70,180 -90,-180 -90))'), (4, 'POLYGON((170 -5,-170 -5,-170 5,170 5,170 -5),(179 -1,-179 -1,-179 1,179 1,179 -1))'), (5, 'POLYGON((-80 -60,0 -60,80 -60,80 60,0 60,-80 60,-80 -60))'), (6, 'POLYGON((-170 -80,0 -80,170 -80,170 0,170 80,0 80,-170 80,-170 0,-170 -80))'), (7, 'MULTIPOLYGON(((-130 -50,-120 -50,-120 -45,-130 -45,-130 -50)),((50 45,60 45,60 50,50 50,50 45)))')
select id, st_area(g), st_perimeter(g), st_perimeter(g, false) from areas order by id -- approximately
select id, p, st_intersects(g, p::geography), st_distance(g, p::geography) from areas, unnest(array['POINT(7 89)', 'POINT(7 -89)', 'POINT(1 2)', 'POINT(179.9 0.2)', 'POINT(175 2)', 'POINT(-125 -47)', 'POINT(54 48)']) p order by 1, 2 -- approximately
select st_covers('POLYGON((0 0,4 0,4 4,0 4,0 0),(1 1,2 1,2 2,1 1))'::geography, g::geography), g from unnest(array['POINT(2 0)', 'POINT(1.9 1.1)', 'LINESTRING(3 1,3 3)', 'LINESTRING(0.5 1.2,3 1.2)', 'POLYGON((3 1,3.5 1,3 3,3 1))', 'MULTIPOINT(3 3,9 9)']) g
select st_distancespheroid('POINT(1 100)', 'POINT(2 2)', 'SPHEROID["WGS 84",6378137,298.257223563,AUTHORITY["EPSG","7030"]]') -- approximately
select st_buffer(g::geography, 1000, 1) from unnest(array['POINT(13 52)', 'POINT(13 80)', 'POINT(13 -80)', 'POINT(179.999 -9)', 'SRID=4267;POINT(-100 40)', 'LINESTRING(1 35,11 36)', 'LINESTRING(1 1,61 2)']) with ordinality t (g, i) order by i -- approximately
select st_intersection('POLYGON((179 1,-179 1,-179 3,179 3,179 1))'::geography, 'LINESTRING(178.5 2,179.9 2.5)'::geography) -- approximately
-- ST_Transform, with systems whose first axis points north, south or west, and with shifts of the datum.
select s, st_transform('SRID=4326;POINT(20 50)'::geometry, s) from unnest(array[3857, 2065, 5514, 2053, 3413, 3031, 32661, 31467, 2180, 4807, 27700, 4269, 3035, 54009, 4978]) s
select st_transform('SRID=4326;LINESTRING ZM (9 51 3 4,10 52 5 6)'::geometry, 31467), st_transform('SRID=4267;POINT(-100 40)'::geometry, 4326)
select st_transform('SRID=4326;POINT(1 91)'::geometry, 3857)
select st_transform('POINT(1 9)'::geometry, 3857)
select st_transform('SRID=4326;POINT EMPTY'::geometry, 77)
select st_transform('SRID=77;POINT(1 1)'::geometry, 77), st_transform('POINT(1 9)'::geometry, '+proj=merc'), st_transform('POINT(1 9)'::geometry, from_proj => '+proj=longlat', to_srid => 3035)
select st_transform('SRID=4326;POINT(1 9)'::geometry, '+proj=none')
insert into spatial_ref_sys (srid, proj4text) values (990001, '+proj=laea +lat_0=10 +lon_0=20 +datum=WGS84')
select st_transform('SRID=4326;POINT(21 11)'::geometry, 990001)
update spatial_ref_sys set auth_name = 'EPSG', auth_srid = 3857 where srid = 990001
select st_transform('SRID=4326;POINT(21 11)'::geometry, 990001)
update spatial_ref_sys set auth_name = 'unknown' where srid = 990001
select st_transform('SRID=4326;POINT(21 11)'::geometry, 990001)
delete from spatial_ref_sys where srid = 990001
select st_transform('SRID=4326;POINT(21 11)'::geometry, 990001)
create table places (id int primary key, g geometry(Point, 4326) check (st_x(st_transform(g, 3857)) < 1e7), m geometry generated always as (st_transform(g, 3857)) stored, d geometry default st_transform(st_point(1, 2, 4326), 3035))
insert into places select i, st_point(i, i, 4326) from generate_series(1, 5) i
insert into places values (6, st_point(100, 1, 4326))
create index on places (st_x(st_transform(g, 32631)))
create view projected as select id, st_transform(g, 3035) as g from places
select * from places join projected using (id) where st_x(st_transform(places.g, 32631)) > 400000
select id from places where st_dwithin(m, st_transform(st_point(2, 2, 4326), 3857), 200000)
create table moved as select id, g from places
alter table moved alter column g type geometry(Point, 3857) using st_transform(g, 3857)
select * from moved
select st_buffer(st_point(x, 40)::geography, 1000, 1) from unnest(array[-180, -120, -60, 0, 30, 120]) x order by x -- approximately
-- The centre of these lies on the border of two projections.
select st_buffer(st_makeenvelope(x, y, -x, y + 4, 4326)::geography, 1000, 1) from unnest(array[175, 178]) x, unnest(array[-13.5, 7.5, 9.5]) y order by x, y -- approximately
select st_buffer('LINESTRING(1 -3,-1 -2,3 2,3 -2,-4 -2,-1 1,4 3)'::geography, 1000, 1) -- approximately
select st_project('POINT(-180 -59)'::geography, 50000, 0), st_project('POINT(180 -59)'::geography, 50000, 0) -- approximately
