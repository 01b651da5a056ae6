# Takes the pictures that docs/page/make keeps: a shop is well, then a migration waits behind an export, and then the
# leader's machine fails.
#
#     make.pl FOLDER
use strict;
use warnings;
use Fcntl qw(LOCK_EX);
use HaBackup;
use HaWeb;

my ($folder) = @ARGV;
my $WARM_UP_S = 960;    # The page shows 15 minutes, and the set-up is not to be among them.
my $TOP_PIXELS = 1040;
my %CLIENTS = (
	storefront => [ 90, <<'SQL' ],
\set customer random(1, 40000)
\set product random(1, 4900)
SELECT id, title, price FROM products WHERE id >= :product ORDER BY id LIMIT 24;
SELECT id, status, total FROM orders WHERE customer_id = :customer ORDER BY created_at DESC LIMIT 10;
SQL
	checkout => [ 20, <<'SQL' ],
\set customer random(1, 40000)
\set product random(1, 399)
BEGIN;
INSERT INTO orders (customer_id, total) VALUES (:customer, 99) RETURNING id \gset
INSERT INTO order_items VALUES (:id, :product, 1);
UPDATE products SET stock = stock - 1 WHERE id = :product;
COMMIT;
SQL
	backoffice => [ 4, "SELECT status, sum(total) FROM orders WHERE id > 170000 GROUP BY status;\n" ]);

HaOps::shorten(UPKEEP => 60_000);
my $cluster = HaWeb->new(options => "shared_preload_libraries = 'pg_haops, pg_stat_statements'\n"
	  . "pg_haops.statements_interval = 5s\npg_haops.health_interval = 5s\npg_haops.hook_timeout = 60s\n");
my $dir = $cluster->dir;
local $ENV{HOME} = $dir;
$HaOps::DEADLINE = 120;

sub look
{
	my ($name, $picture, $pattern, $query, $action) = @_;

	local $ENV{PG_HAOPS_PICTURE_HEIGHT} = $action ? '' : $TOP_PIXELS;
	return $cluster->run_ok('node', 'test/page/look.js', 'http://' . $cluster->web($name) . "/?last=15min$query",
		$pattern, "$folder/$picture.png", '', $action // ());
}

sub session
{
	my ($application) = @_;

	return $cluster->session('n2', dbname => 'shop', user => 'app', application_name => $application);
}

HaBackup::write_file("$dir/passwords", 'anna:' . crypt('secret', '$6$salt$') . "\n");
HaBackup::write_file("$dir/opening", "#!/bin/sh\nexec flock $dir/held true\n");
chmod 0600, "$dir/passwords";
chmod 0700, "$dir/opening";
$cluster->set($_, "pg_haops.web_password_file = '$dir/passwords'\npg_haops.on_opening = '$dir/opening'")
  for $cluster->names;
$cluster->trust_socket($_) for $cluster->names;
$cluster->sql('n1', $_) for 'CREATE EXTENSION pg_haops', 'CREATE ROLE app LOGIN', 'CREATE DATABASE shop OWNER app';
$cluster->run_ok(qw(pg_haops switchover --to n2 --data), $cluster->data('n1'));

my @shop = ('-U', 'app', '-h', $dir, '-p', $cluster->node('n2')->{port}, 'shop');
$cluster->run_ok(qw(psql -Xq -f docs/page/shop.sql), @shop);
$cluster->sql('n2', 'CREATE EXTENSION pg_stat_statements; SELECT pg_stat_statements_reset()');
for my $name (sort keys %CLIENTS)
{
	my ($rate, $script) = @{ $CLIENTS{$name} };

	HaBackup::write_file("$dir/$name.sql", $script);
	$cluster->spawn($name, 'env', "PGAPPNAME=$name", qw(pgbench -n -c 3 -T 1800 -R), $rate,
		'-f', "$dir/$name.sql", @shop);
}
$cluster->pass_time(10) for 1 .. $WARM_UP_S / 10;
look('n2', 'well', 'All is well', '');
look('n2', 'statements', 'orders', '&view=statements&db=shop');
look('n2', 'table', 'orders_pkey', '&view=tables&database=shop&schema=public&table=orders');

my ($export, $migration) = map { session($_) } qw(nightly-export migration);
$export->do('BEGIN; SELECT sum(quantity) FROM order_items');
$migration->begin('ALTER TABLE order_items ADD gift_wrap boolean');
$cluster->until_true(sub { $cluster->sql('n2', q{SELECT count(*) FROM haops.alerts WHERE state = 'firing'}) },
	'an alert');
look('n2', 'alerts', 'Running, with.*nightly-export', '');
$export->do('ROLLBACK');
$migration->finish;
$cluster->pass_time(10) for 1 .. 8;

# A hook keeps the next leader from taking writes, for as long as the browser needs.
open my $held, '>', "$dir/held" or die "cannot open the lock: $!\n";
flock $held, LOCK_EX;
$cluster->power_off('n2');
my $next = $cluster->until_true(sub { (grep { $cluster->sql($_, 'SELECT pg_is_in_recovery()') eq 'f' } qw(n1 n3))[0] },
	'a promotion');
look($next, 'failover', 'taking over', '');
close $held;
look($next, 'gone', 'Running without n2', '&theme=dark');
look($next, 'blocker', 'Running without n2', '', 'blocker');
