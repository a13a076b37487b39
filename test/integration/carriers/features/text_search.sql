CREATE TEXT SEARCH DICTIONARY stems (TEMPLATE = snowball, language = english);
CREATE TEXT SEARCH DICTIONARY passing (TEMPLATE = simple, accept = 0);
CREATE TEXT SEARCH CONFIGURATION prose (COPY = simple);
ALTER TEXT SEARCH CONFIGURATION prose ALTER MAPPING FOR asciiword WITH passing, stems;
CREATE TABLE article (body text, config regconfig DEFAULT 'prose', dictionary regdictionary DEFAULT 'stems');
CREATE INDEX ON article USING gin (to_tsvector('prose', body));
INSERT INTO article VALUES ('running dogs');
COMMENT ON TEXT SEARCH DICTIONARY stems IS 'dictionary';
COMMENT ON TEXT SEARCH CONFIGURATION prose IS 'configuration';
-- proof
SELECT to_tsvector(config, body) FROM article WHERE to_tsvector('prose', body) @@ 'dog';
