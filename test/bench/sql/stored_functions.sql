-- a PL/pgSQL loop of 1,000,000 arithmetic steps
SELECT arithmetic(:many);
-- a PL/pgSQL loop of 100,000 text operations
SELECT spelling(:rows);
-- a SQL function over 1,000,000 rows
SELECT sum(with_tax(price)) FROM numbers;
