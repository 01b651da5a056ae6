-- The shop that the pictures show. It has the usual faults: an index twice, and a table that a clean-up left bloated.
CREATE TABLE customers (id int PRIMARY KEY, email text UNIQUE, name text);
CREATE TABLE products (id int PRIMARY KEY, title text, price numeric, stock int CHECK (stock >= 0));
CREATE TABLE orders (id bigserial PRIMARY KEY, customer_id int REFERENCES customers, status text DEFAULT 'new',
	total numeric, created_at timestamptz DEFAULT now());
CREATE TABLE order_items (order_id bigint REFERENCES orders, product_id int, quantity int,
	PRIMARY KEY (order_id, product_id));
CREATE TABLE carts (id int PRIMARY KEY, content text);
CREATE INDEX orders_customer_id_idx ON orders (customer_id);
CREATE INDEX order_items_order_id_idx ON order_items (order_id);

INSERT INTO customers SELECT g, g || '@example.com', md5(g::text) FROM generate_series(1, 40000) g;
INSERT INTO products SELECT g, md5(g::text), g % 300 + 9.9, 1000 * (g % 400) FROM generate_series(1, 5000) g;
INSERT INTO orders (customer_id, status, total) SELECT g % 40000 + 1, 'paid', g % 900 FROM generate_series(1, 200000) g;
INSERT INTO order_items SELECT g / 2, g % 5000 + 1, 1 FROM generate_series(2, 400000) g;
INSERT INTO carts SELECT g, repeat(md5(g::text), 12) FROM generate_series(1, 100000) g;
DELETE FROM carts WHERE id % 10 > 0;
ANALYZE customers, products, orders, order_items, carts;
