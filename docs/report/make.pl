# Writes the reports that docs/report/make shows: a cluster after a failover, with the usual faults in two databases.
#
#     make.pl FOLDER
use strict;
use warnings;
use HaOps;

my ($folder) = @ARGV;
my $cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 1);

$cluster->sql('n1', $_) for 'CREATE EXTENSION pg_haops', 'CREATE DATABASE shop', 'CREATE DATABASE billing';
$cluster->until_ready('n1');
$cluster->kill_postmaster('n1');
$cluster->until_writable(30, 'n2');
$cluster->start('n1');
$cluster->until_streaming('n1', 'n2');

$cluster->session('n2', dbname => 'shop')->do(<<'SQL');
CREATE TABLE customers (id int PRIMARY KEY, name text);
INSERT INTO customers SELECT g, md5(g::text) FROM generate_series(1, 20000) g;
CREATE TABLE orders (id int PRIMARY KEY, customer int REFERENCES customers, note text);
INSERT INTO orders SELECT g, g % 20000 + 1, md5(g::text) FROM generate_series(1, 200000) g;
CREATE INDEX orders_id_idx ON orders (id);
ANALYZE;
SQL
$cluster->session('n2', dbname => 'billing')->do(<<'SQL');
CREATE TABLE invoices (id serial PRIMARY KEY, total numeric);
SELECT setval('invoices_id_seq', 1950000000);
SQL
$cluster->until_ready('n2');
for my $language (qw(en zh))
{
	$cluster->run_ok(qw(pg_haops report --language), $language, '--output', "$folder/$language.html", '--data',
		$cluster->data('n2'));
}
