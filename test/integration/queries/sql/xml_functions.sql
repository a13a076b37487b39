-- xpath() and its kin
create table docs (id int primary key, x xml)
insert into docs values (1, '<shop><item n="1" ok="true"><name>Tea &amp; ä</name><price>2.50</price></item><item n="2"><name><![CDATA[a<b]]></name><!-- c --><tag>x</tag><tag>y</tag></item></shop>'), (2, '<?xml version="1.0" encoding="ISO-8859-1"?><shop><item n="é"/></shop>'), (3, null), (4, '<!DOCTYPE shop [<!ENTITY e "own">]><shop><item n="4"><name>&e;</name></item></shop>')
select id, xpath('/shop/item', x), xpath('//name/text()', x), xpath('//@n', x), xpath('//comment()', x), xpath('//nothing', x) from docs
select id, xpath('count(//item)', x), xpath('sum(//price) div 3', x), xpath('string(//name)', x), xpath('1 = 1', x), xpath('1 div 0', x), xpath('number("x")', x), xpath('shop/item[last()]/@n', x) from docs
select xpath('/', '<a>b</a>'), xpath('.', '<a/>'), xpath('name(*)', '<a/>')
select xpath('//p:b', x, array[['p', 'urn:one']]), xpath('//b', x, '{}'), xpath_exists('//p:b', x, array[['p', 'urn:two']]) from (values ('<a xmlns:q="urn:one"><q:b c="1"/></a>'::xml)) v (x)
select id from docs where xpath_exists('//tag', x)
select id, xmlexists('//price' passing by ref x), xpath_exists('false()', x) from docs
select xpath('', '<a/>')
select xpath('/a', 'text <b/>')
select xpath('/a', '<a/>', array['p', 'u'])
select xpath('/a', '<a/>', array[['p', null]])
create index on docs (((xpath('string(//@n)', x))[1]::text))
select id from docs where (xpath('string(//@n)', x))[1]::text = '4'
select cardinality(xpath('//b', ('<a>' || repeat('<b c="d"/>', 20000) || '</a>')::xml))
-- constructors
select xmlelement(name a), xmlelement(name a, null), xmlelement(name a, ''), xmlelement(name "a b", xmlattributes(1 as b, null as c, e'<"ä''\n&>' as "d:e"), e'x<\r"', 2.50, true, '<i/>'::xml)
select xmlelement(name r, xmlattributes(id, x::text as "_x", array[1, 2] as v), x), xmlforest(id, x as xml, null as n) from docs where id < 4
select xmlforest(date '2020-01-02' as d, timestamp '2020-01-02 03:04:05.6' as t, timestamptz '2020-01-02 03:04+01' as z, array['a<', null] as v, '\x01ff'::bytea as b, row(1, 'a') as r, interval '1 day' as i, 'docs'::regclass as c), xmlforest(null as a)
select xmlelement(name b, repeat('abc', 40)::bytea)
set xmlbinary = hex
select xmlelement(name b, '\x01ff'::bytea)
select xmlelement(name d, date 'infinity')
select xmlelement(name a, xmlattributes(1))
select xmlelement(name a, xmlattributes(1 as b, 2 as b))
select xmlforest(1)
select xmlforest("xml:a", "1") from (select 1 as "xml:a", 2 as "1") t
select xmlconcat('<a/>', null, 'b'), xmlconcat(null), xmlconcat('<?xml version="1.1" standalone="yes"?><a/>', '<?xml version="1.1" standalone="no"?><b/>'), xmlconcat('<?xml version="1.1"?><a/>', '<b/>')
select xmlconcat(1, 2)
select xmlcomment('a'), xmlcomment(''), xmlpi(name p), xmlpi(name p, '  q'), xmlpi(name p, null), xmlpi(name p, '')
select xmlcomment('a--b')
select xmlpi(name p, '?>')
select xmlpi(name "XML")
select xmlroot('<a/>', version '1.1'), xmlroot('<a/>', version no value, standalone yes), xmlroot('<?xml version="1.1" standalone="no"?><a/>', version '1.0'), xmlroot('<?xml version="1.0" standalone="no"?><a/>', version null, standalone no value), xmlroot(null, version '1.0')
select xmlagg(xmlelement(name i, id) order by id desc), xmlagg(x order by id) filter (where id between 2 and 3), xmlagg(x) filter (where false) from docs
select id, xmlagg(xmlforest(id)) over (order by id) from docs order by 1
-- XMLTABLE
select id, t.* from docs, xmltable('/shop/item' passing x columns o for ordinality, n text path '@n', name varchar(20), price numeric(5, 1) default id * 10, tags xml path 'tag', ok bool path '@ok', many int path 'count(tag) > 1', words text path 'count(tag) > 1') t
select id, t.* from docs left join xmltable('//tag' passing x columns v text path '.') t (w) on true
select * from xmltable(xmlnamespaces('urn:one' as p), '//p:b' passing '<a xmlns="urn:one"><b c="1"/><b/></a>' columns c int path '@' || 'c')
select * from xmltable('//b' passing '<a><b/><b/></a>' columns o for ordinality)
select * from xmltable('1' passing '<a/>' columns v text)
select t.* from docs, xmltable('//item' passing x columns tag text) t
select t.* from docs, xmltable('//item' passing x columns price text not null) t
select * from xmltable('/a' passing '<a>x</a>' columns v int path '.')
select * from xmltable('/a' passing '<a>long</a>' columns v varchar(2) path '.')
select * from xmltable(null passing '<a/>' columns v text)
select * from xmltable('/a' passing '<a/>' columns v text path null)
select * from xmltable('/a' passing '<a/>' columns v text, v int)
select * from xmltable(xmlnamespaces(default 'u'), '/a' passing '<a/>' columns v text)
create domain positive as int check (value > 0)
select * from xmltable('/a' passing '<a>0</a>' columns v positive path '.')
-- definitions
create view built as select xmlelement(name "A", xmlattributes(id, 'v' as w), 'text', x) as e, xmlforest(id, 1 as "One") as f, xmlconcat(x, '<z/>') as c, xmlpi(name p, 'q') as p, xmlroot(x, version '1.1', standalone no) as r, xmlparse(content '<a/>') as a, xmlserialize(content x as text) as s, xmlexists('//tag' passing x) as t, xpath('//tag', x) as g from docs where id = 1
create view taken as select d.id, t.* from docs d, xmltable(xmlnamespaces('urn:one' as p), '/shop/item' passing d.x columns o for ordinality, n text path '@n' not null, price numeric default 1) t
alter table docs rename x to body
select pg_get_viewdef('built'), pg_get_viewdef('taken'), pg_get_viewdef('taken', true)
select * from built
select * from taken
-- rows as XML
create table "a b" (n int primary key, "xml v" text, d date)
insert into "a b" values (1, 'x<y', null), (2, null, '2020-01-02')
select query_to_xml('select * from "a b" order by n', n, f, s) from (values (true, false, ''), (false, true, 'urn:x')) v (n, f, s)
select table_to_xml('"a b"', false, false, 'urn:x'), table_to_xml('"a b"', true, true, ''), query_to_xml('select 1 where false', nulls => true, tableforest => true, targetns => '')
select relname, (xpath('/row/c/text()', query_to_xml(format('select count(*) as c from %I', relname), false, true, '')))[1]::text::int from pg_class where relname in ('docs', 'a b')
select query_to_xml('delete from "a b" returning n', true, true, '')
begin; declare c cursor for select * from "a b" order by n
select cursor_to_xml('c', 1, true, false, ''), cursor_to_xml('c', 5, false, true, '')
commit
drop table docs cascade
select schema_to_xml('public', false, false, ''), schema_to_xml('public', true, true, 'urn:x'), replace(database_to_xml(false, true, '')::text, current_database(), 'db')
select schema_to_xml('nothing', false, false, '')
-- names of the fifth edition of XML 1.0
SELECT '<preț oraș="Cluj">10 €</preț>'::xml, xpath('/*/@*', '<preț oraș="Cluj"/>'), xmlparse(document '<𐐀 a‿b="ț"/>'), xmlelement(name "preț")
SELECT x, xml_is_well_formed_document(x) FROM unnest(ARRAY['<ț></ș>', '<a ț="1" ș="2"/>', '<a ț="1" ț="2"/>', '<‿a/>', '<a×/>', '<ț></À0021b>', '<?ț x?><a/>', '<a>&ț;</a>', '<!DOCTYPE ț [<!ENTITY ș "x">]><ț>&ș;</ț>', '<a/>ț']) x
SELECT c, xml_is_well_formed('<' || chr(c) || '/>'), xml_is_well_formed('<a' || chr(c) || '/>') FROM unnest(ARRAY[183, 192, 215, 247, 767, 768, 879, 880, 894, 895, 8191, 8192, 8204, 8205, 8255, 8304, 8591, 8592, 11264, 12271, 12288, 12289, 55295, 57344, 63744, 64975, 64976, 65008, 65533, 65536, 983039, 983040]) b, generate_series(b - 1, b) c
-- xmloption, also for plans that are cached or prepared, and for casts that shards could compute
CREATE TABLE inbox (id int PRIMARY KEY, raw text, doc xml DEFAULT 'none'); CREATE VIEW plain AS SELECT 'text'::xml AS x, '{a}'::xml[] AS xs
INSERT INTO inbox VALUES (1, 'words', 'words'), (2, '<a/>', '<a/><b/>')
PREPARE formed AS SELECT count(*) FROM inbox WHERE xml_is_well_formed(raw)
PREPARE casts AS SELECT count(*) FROM inbox WHERE raw::xml IS NOT NULL
EXECUTE formed
EXECUTE casts
SELECT 'words'::xml
SET XML OPTION DOCUMENT
EXECUTE formed
EXECUTE casts
SELECT 'words'::xml
INSERT INTO inbox VALUES (3, '', '<a/><b/>')
SELECT ARRAY[raw]::xml[] FROM inbox WHERE id = 1
SELECT '{a}'::xml[]
INSERT INTO inbox (id) VALUES (4) RETURNING doc
SELECT *, xmlparse(content 'a'), xmlconcat(doc, '<c/>'), xmlserialize(content doc AS text), xmlpi(name p), doc IS DOCUMENT FROM inbox, plain
UPDATE inbox SET doc = xmlforest(id, raw) RETURNING doc
RESET xmloption
EXECUTE casts
