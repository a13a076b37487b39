-- build two B-tree indexes of 300,000 rows
CREATE INDEX by_price ON lines (product, price);
CREATE INDEX by_title ON lines (title);
/* untimed */ DROP INDEX by_price, by_title;
-- build two GIN indexes of 100,000 rows
CREATE INDEX by_label ON invoices USING gin (labels);
CREATE INDEX by_detail ON invoices USING gin (details);
/* untimed */ DROP INDEX by_label, by_detail;
