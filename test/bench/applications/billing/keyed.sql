-- Rewritten for sharding: every key begins with the account. psql's variables reference, root and member hold the tables' options.
CREATE TABLE currencies (code text PRIMARY KEY, digits int NOT NULL) :reference;
CREATE TABLE accounts (id bigint PRIMARY KEY, name text NOT NULL, next_number int NOT NULL) :root;
CREATE TABLE customers (id bigserial, account_id bigint REFERENCES accounts, email text, address text, balance bigint NOT NULL, PRIMARY KEY (account_id, id)) :member;
CREATE TABLE invoices (id bigserial, account_id bigint REFERENCES accounts, customer_id bigint NOT NULL,
    number int NOT NULL, currency text NOT NULL REFERENCES currencies, total bigint NOT NULL, paid bigint NOT NULL, created_at timestamptz NOT NULL,
    PRIMARY KEY (account_id, id), FOREIGN KEY (account_id, customer_id) REFERENCES customers) :member;
CREATE TABLE lines (id bigserial, account_id bigint REFERENCES accounts, invoice_id bigint NOT NULL, description text, amount bigint NOT NULL,
    PRIMARY KEY (account_id, id), FOREIGN KEY (account_id, invoice_id) REFERENCES invoices) :member;
CREATE TABLE payments (id bigserial, account_id bigint REFERENCES accounts, invoice_id bigint NOT NULL, amount bigint NOT NULL,
    PRIMARY KEY (account_id, id), FOREIGN KEY (account_id, invoice_id) REFERENCES invoices) :member;
