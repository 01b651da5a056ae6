# Writes the reports that docs/report/make shows: a cluster after a failover, a dropped index, errors and a lock wait,
# with the usual faults in two databases.
#
#     make.pl FOLDER
use strict;
use warnings;
use HaBackup;
use HaOps;

my ($folder) = @ARGV;

HaOps::shorten(HISTORY_FLUSH => 1000, DATABASE_SCAN => 500);
my $cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 1,
	options => "shared_preload_libraries = 'pg_haops, pg_stat_statements'\npg_haops.statements_interval = 1s\n"
	  . "pg_haops.health_interval = 1s\nmax_parallel_workers_per_gather = 0\n");

sub session
{
	my ($name, $application) = @_;

	return $cluster->session($name, dbname => 'shop', options => '-c role=app', application_name => $application);
}

sub browse
{
	my ($name, $seconds) = @_;

	return $cluster->run_ok('env', 'PGAPPNAME=storefront', 'PGOPTIONS=-c role=app', qw(pgbench -n -c 4 -R 60 -T),
		$seconds, '-f', "$folder/browse.sql", '-h', $cluster->dir, '-p', $cluster->node($name)->{port}, 'shop');
}

HaBackup::write_file("$folder/browse.sql", <<'SQL');
\set n random(1, 20000)
SELECT id, note FROM orders WHERE customer = :n /*controller='orders'*/;
SELECT name FROM customers WHERE id = :n;
SQL
$cluster->sql('n1', $_)
  for 'CREATE EXTENSION pg_haops', 'CREATE ROLE app', 'CREATE DATABASE shop OWNER app', 'CREATE DATABASE billing';
session('n1', 'migration')->do(<<'SQL');
CREATE TABLE customers (id int PRIMARY KEY, name text);
INSERT INTO customers SELECT g, md5(g::text) FROM generate_series(1, 20000) g;
CREATE TABLE orders AS SELECT g AS id, g % 20000 + 1 AS customer, md5(g::text) AS note
	FROM generate_series(1, 150000) g;
ALTER TABLE orders ADD PRIMARY KEY (id), ADD FOREIGN KEY (customer) REFERENCES customers;
CREATE INDEX orders_id_idx ON orders (id);
CREATE INDEX orders_customer_idx ON orders (customer);
CREATE TABLE payments (id int, total numeric CHECK (total > 0));
ANALYZE customers, orders;
SQL
$cluster->session('n1', dbname => 'billing')->do(<<'SQL');
CREATE TABLE invoices (id serial PRIMARY KEY, total numeric);
SELECT setval('invoices_id_seq', 1950000000);
SQL
$cluster->until_ready('n1');
browse('n1', 8);
my $from = $cluster->sql('n1', 'SELECT now()');
browse('n1', 3);
$cluster->kill_postmaster('n1');
$cluster->until_writable(30, 'n2');
$cluster->start('n1');
$cluster->until_streaming('n1', 'n2');
browse('n2', 4);

my ($migration, $checkout) = map { session('n2', $_) } qw(migration checkout);
$migration->do('DROP INDEX orders_customer_idx');
$migration->do("CREATE TABLE audit_log AS SELECT repeat('x', 1000) AS entry FROM generate_series(1, 21000)");
$checkout->error('INSERT INTO payments VALUES (1, 0)') for 1 .. 24;
$migration->do('BEGIN; ALTER TABLE payments ADD currency text');
$checkout->do('BEGIN; UPDATE customers SET name = upper(name) WHERE id = 1');
$checkout->begin('INSERT INTO payments VALUES (1, 5)');
browse('n2', 6);
$migration->error('DELETE FROM customers WHERE id = 1');
$checkout->finish;
$_->do('ROLLBACK') for $migration, $checkout;
$cluster->until_ready('n2');
$cluster->until_true(sub { $cluster->sql('n2', "SELECT count(*) FROM haops.error_history() WHERE sqlstate = '40P01'") },
	'the deadlock is recorded');
my $to = $cluster->sql('n2', 'SELECT now()');
for my $language (qw(en zh))
{
	$cluster->run_ok(qw(pg_haops report --language), $language, '--output', "$folder/$language.html", '--data',
		$cluster->data('n2'), '--from', $from, '--to', $to);
}
