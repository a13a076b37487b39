-- geometry: each operator over all pairs of rows; distances to nine digits
create table shapes (i int primary key, p point, s lseg, l line, b box, h path, g polygon, c circle)
insert into shapes values (1, '(1,1)', '[(0,0),(4,4)]', '{1,-1,0}', '(0,0),(4,4)', '[(0,0),(2,2),(5,0)]', '((0,0),(0,6),(3,2),(6,6),(6,0))', '<(0,0),5>'), (2, ' 3 , 4.5 ', '0,4,4,0', '[(2,0),(2,1)]', '((3,1),(1,2))', '((0,1),(4,1),(4,8))', '(1,1),(2,1),(1,2)', '1,1,2')
insert into shapes values (3, '(-2.5,1)', '((7,1),(7,9))', '(0,9),(1,9)', '5,5,9,7', '(10,10,12,15)', '1,4,5,4,3,1', '((9,9),1.5)'), (4, '(1,1e1)', '(1,0),(3,2)', '{-2,2,6}', '(-4,-4,0,0)', '[7,7,8,7]', '(20,20,22,20,21,25)', '(3,4),2')
select * from shapes
select array_agg(b order by i), array_agg(b order by i)::text::box[], array_agg(p order by i) from shapes
select p[0], p[2], s[1], (b[0])[1], l[2] from shapes
select x.i, y.i, # y.h, # y.g, x.s # y.s, x.b # y.b, x.l # y.l from shapes x, shapes y
select x.i, y.i, x.p ## y.s, x.p ## y.b, x.p ## y.l, x.s ## y.s, x.s ## y.b, x.l ## y.s from shapes x, shapes y
select x.i, y.i, x.b && y.b, x.g && y.g, x.c && y.c from shapes x, shapes y
select x.i, y.i, x.b &< y.b, x.g &< y.g, x.c &< y.c from shapes x, shapes y
select x.i, y.i, x.b &<| y.b, x.g &<| y.g, x.c &<| y.c from shapes x, shapes y
select x.i, y.i, x.b &> y.b, x.g &> y.g, x.c &> y.c from shapes x, shapes y
select x.i, y.i, x.p * y.p, x.h * y.p, x.b * y.p, x.c * y.p from shapes x, shapes y
select x.i, y.i, x.p + y.p, x.h + y.p, x.h + y.h, x.b + y.p, x.c + y.p from shapes x, shapes y
select x.i, y.i, x.p - y.p, x.h - y.p, x.b - y.p, x.c - y.p from shapes x, shapes y
select x.i, y.i, x.p / y.p, x.h / y.p, x.b / y.p, x.c / y.p from shapes x, shapes y
select x.i, y.i, x.s < y.s, x.h < y.h, x.b < y.b, x.c < y.c from shapes x, shapes y
select x.i, y.i, (x.p <-> y.p)::numeric(20, 9), (x.p <-> y.s)::numeric(20, 9), (x.p <-> y.h)::numeric(20, 9), (x.p <-> y.b)::numeric(20, 9), (x.p <-> y.g)::numeric(20, 9), (x.p <-> y.l)::numeric(20, 9), (x.p <-> y.c)::numeric(20, 9), (x.s <-> y.p)::numeric(20, 9), (x.s <-> y.s)::numeric(20, 9), (x.s <-> y.b)::numeric(20, 9), (x.s <-> y.l)::numeric(20, 9), (x.h <-> y.p)::numeric(20, 9), (x.h <-> y.h)::numeric(20, 9), (x.b <-> y.p)::numeric(20, 9), (x.b <-> y.s)::numeric(20, 9), (x.b <-> y.b)::numeric(20, 9), (x.g <-> y.p)::numeric(20, 9), (x.g <-> y.g)::numeric(20, 9), (x.g <-> y.c)::numeric(20, 9), (x.l <-> y.p)::numeric(20, 9), (x.l <-> y.s)::numeric(20, 9), (x.l <-> y.l)::numeric(20, 9), (x.c <-> y.p)::numeric(20, 9), (x.c <-> y.g)::numeric(20, 9), (x.c <-> y.c)::numeric(20, 9) from shapes x, shapes y
select x.i, y.i, x.p << y.p, x.b << y.b, x.g << y.g, x.c << y.c from shapes x, shapes y
select x.i, y.i, x.p <<| y.p, x.b <<| y.b, x.g <<| y.g, x.c <<| y.c from shapes x, shapes y
select x.i, y.i, x.s <= y.s, x.h <= y.h, x.b <= y.b, x.c <= y.c from shapes x, shapes y
select x.i, y.i, x.p <> y.p, x.s <> y.s, x.c <> y.c from shapes x, shapes y
select x.i, y.i, x.p <@ y.s, x.p <@ y.h, x.p <@ y.b, x.p <@ y.g, x.p <@ y.l, x.p <@ y.c, x.s <@ y.b, x.s <@ y.l, x.b <@ y.b, x.g <@ y.g, x.c <@ y.c from shapes x, shapes y
select x.i, y.i, x.p <^ y.p, x.b <^ y.b from shapes x, shapes y
select x.i, y.i, x.s = y.s, x.h = y.h, x.b = y.b, x.l = y.l, x.c = y.c from shapes x, shapes y
select x.i, y.i, x.s > y.s, x.h > y.h, x.b > y.b, x.c > y.c from shapes x, shapes y
select x.i, y.i, x.s >= y.s, x.h >= y.h, x.b >= y.b, x.c >= y.c from shapes x, shapes y
select x.i, y.i, x.p >> y.p, x.b >> y.b, x.g >> y.g, x.c >> y.c from shapes x, shapes y
select x.i, y.i, x.p >^ y.p, x.b >^ y.b from shapes x, shapes y
select x.i, y.i, x.s ?# y.s, x.s ?# y.b, x.s ?# y.l, x.h ?# y.h, x.b ?# y.b, x.l ?# y.b, x.l ?# y.l from shapes x, shapes y
select x.i, y.i, ?- y.s, ?- y.l, x.p ?- y.p from shapes x, shapes y
select x.i, y.i, x.s ?-| y.s, x.l ?-| y.l from shapes x, shapes y
select x.i, y.i, ?| y.s, ?| y.l, x.p ?| y.p from shapes x, shapes y
select x.i, y.i, x.s ?|| y.s, x.l ?|| y.l from shapes x, shapes y
select x.i, y.i, @-@ y.s, @-@ y.h from shapes x, shapes y
select x.i, y.i, x.h @> y.p, x.b @> y.p, x.b @> y.b, x.g @> y.p, x.g @> y.g, x.c @> y.p, x.c @> y.c from shapes x, shapes y
select x.i, y.i, @@ y.s, @@ y.b, @@ y.g, @@ y.c from shapes x, shapes y
select x.i, y.i, x.b |&> y.b, x.g |&> y.g, x.c |&> y.c from shapes x, shapes y
select x.i, y.i, x.p |>> y.p, x.b |>> y.b, x.g |>> y.g, x.c |>> y.c from shapes x, shapes y
select x.i, y.i, x.p ~= y.p, x.b ~= y.b, x.g ~= y.g, x.c ~= y.c from shapes x, shapes y
select area(b), area(c), area(h), center(b), diagonal(b), diameter(c), radius(c), height(b), width(b), isclosed(h), isopen(h), length(s), length(h), npoints(g), pclose(h), popen(h), slope(p, '0,0') from shapes
select box(c), box(p), box(p, '0,0'), g::box, bound_box(b, box(p)), circle(p, 2), circle(b), circle(g), line(p, '0,0'), lseg(b), lseg(p, p), path(g), point(i, 2), point(g), point(s), polygon(b), polygon(3, c), npoints(c::polygon) from shapes
select point_send(p), lseg_send(s), line_send(l), box_send(b), path_send(h), poly_send(g), circle_send(c) from shapes
select x.i, y.i from shapes x join shapes y on x.b = y.b
select i from shapes where c in ('<(7,7),2>', '<(0,0),1>') or b in (select b from shapes where i = 1)
select i from shapes order by p <-> '(3,3)' limit 2
select p from shapes order by p limit 1
select distinct b from shapes
select count(*) from shapes group by c
update shapes set p[1] = i, s[0] = '7,7', l[2] = null returning p, s, l
update shapes set p[2] = 0
select p[0:1] from shapes
create index on shapes (p)
select point '(1,2'
select point '(1,1e999)'
select box '[(1,2),(3,4)]'
select polygon '(1,2,3)'
select path ''
select circle '<(1,2),-1>'
select line '{0,0,1}'
select line '(1,1),(1,1)'
select polygon(path '[(1,1),(2,2)]')
select point '1,1' / point '0,0'
-- xml
create table pages (x xml)
insert into pages values ('<a b="1">ä&amp;<c/></a>'), ('text <b/> more'), (''), ('<?xml version="1.0" encoding="UTF-8"?><a/>'), ('<?xml version="1.0" standalone="yes"?><a/>'), ('<!DOCTYPE a [<!ENTITY e "x">]><a>&e;</a>'), (null)
select x, x::text, x is document, xmlserialize(content x as text), xml_is_well_formed(x::text), array[x] from pages
select xmlparse(document '<a/>'), xml_is_well_formed('</_><_>'), xml_is_well_formed('<a>&e;</a>')
select xmlparse(document 'a')
select '<a>'::xml
select x = x from pages
-- tid, xid, pg_lsn
create table places (t tid primary key, l pg_lsn unique, x xid)
insert into places values ('(0,2)', '16/b374d848', '7'), ('(4294967295,65535)', 'FFFFFFFF/0', '0'), ('(1,1)', '0/10', null)
select *, l + 16, 1 + l, l - 1.2, l - '1/0'::pg_lsn, x = 7, max(t) over (), min(l) over () from places where t > '(0,1)' order by t
select '(1,65536)'::tid
select '0/0'::pg_lsn - 1
