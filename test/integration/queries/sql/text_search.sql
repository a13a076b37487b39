-- test_search_beside_pg.py has random texts and queries; here are the statements around them.
create table articles (id int primary key, lang regconfig default 'english', title text, body varchar, words tsvector generated always as (setweight(to_tsvector(lang, title), 'A') || to_tsvector(lang, coalesce(body, ''))) stored)
insert into articles values (1, default, 'Sailing boats', 'The boats sailed down the river.'), (2, 'german', 'Die Häuser', 'am Fluß'), (3, 'pg_catalog.simple', 'The End', null)
create index on articles using gin (words)
create index on articles using gist (to_tsvector('english'::regconfig, body))
create index on articles (words)
create index on articles using gin (to_tsvector(body))
create index on articles using gin (body)
create index on articles using gin (body gin_trgm_ops)
select * from articles order by words
select id, ts_rank(words, q), ts_rank_cd('{0.1,0.2,-1,0.5}', words, q), ts_headline(body, q) from articles, websearch_to_tsquery('sail -car') q where q @@ words
select id from articles where words @@ 'haus:A | en:*' and words @@@ '!x'
update articles set body = 'cars' where words @@ 'river'
select id from articles where words @@ 'river' or body @@ 'car'
select id from articles where words @@ any (array['car', 'end']::tsquery[])
select id from articles where words @@ null or words @@ ''
set default_text_search_config = 'German'
select current_setting('default_text_search_config'), get_current_ts_config(), id from articles where to_tsvector(title) @@ 'haus'
set default_text_search_config = 'klingon'
reset default_text_search_config
select id from articles where to_tsvector(title) @@ 'haus'
select to_tsvector('klingon', 'a')
select to_tsvector('english'::text, 'a')
select cfgname, to_tsvector(oid, 'the running Häuser chevaux книги niños και kitaplar 3.5'), obj_description(oid, 'pg_ts_config') from pg_ts_config
select dictname, dictinitoption from pg_ts_dict
select mapcfg::regconfig, maptokentype, mapdict::regdictionary from pg_ts_config_map
select * from ts_token_type('default')
select * from ts_debug('english', 'The well-known <b>dogs</b> at http://a.org/x?y')
select ts_lexize('english_stem', 'Dogs'), ts_lexize('english_stem', 'the'), ts_lexize('simple', 'The')
select * from unnest('a:1A,3 b'::tsvector)
select strip(v), length(v), ts_delete(v, 'a'), ts_delete(v, array['b', null, 'z']), ts_filter(v, '{a,B}'), setweight(v, 'c', '{c}'), tsvector_to_array(v) from (values ('a:1A,3 b c:2B'::tsvector), ('')) t (v)
select array_to_tsvector('{b,a,b}'), 'a:99999'::tsvector, length(to_tsvector(repeat('ox ', 20000))::text), to_tsvector(repeat('x', 3000) || ' y')
select array_to_tsvector('{""}')
select setweight('a', 'x')
select setweight('a', '\303', '{a}')
select ts_filter('a', array[''::"char"])
select ts_rank('{1}', 'a'::tsvector, 'a')
select 'a'::tsquery && 'b' || !! 'c', 'a'::tsquery <-> '', tsquery_phrase('a', 'b', 3), numnode('a & !b'), 'a'::tsquery <@ 'a | b', 'dogs run' @@ 'dog'
select 'a <20000> b'::tsquery
select ts_headline('a <i>dog</i> barks', 'dog', 'StartSel="[ ", StopSel=''\\]'', highlightall = on')
select ts_headline('a dog', 'dog'::tsquery, 'MaxWords=3')
select ts_headline('a dog', 'dog'::tsquery, 'Colour=red')
select to_tsvector(j), to_tsvector('simple', j::jsonb), json_to_tsvector(j, '"all"'), jsonb_to_tsvector('english', j::jsonb, '["key", "numeric"]'), ts_headline(j, 'dog'), ts_headline('english', j::jsonb, 'dog', 'StartSel=<') from (values ('{"zoo" : "the \"dogs\" of", "b": [1.50, true, null, "the", {"c": "cat\u0073"}]}'::json), ('"dog"'), ('[]')) t (j)
select json_to_tsvector('1', '["nothing"]')
select * from ts_stat('select words from articles')
select * from ts_stat('select words from articles union all select null', 'a')
select * from ts_stat('select 1')
select ts_rewrite('a & b', $$values ('a'::tsquery, 'x'::tsquery), (null, 'y'), ('x & b', 'z')$$)
select ts_rewrite('a', 'select 1')
select id from articles where words @@ (select string_agg('w' || i, ' | ') || ' | car' from generate_series(1, 300) i)::tsquery
