# Under pg_haops.lock_guard, DDL waits without blocking the application. Its timeouts and deadlocks are unchanged.
use strict;
use warnings;
use HaAlerts;
use HaBackup;
use Test::More;

my $story = HaAlerts->new(alone => 1, receiver => { no_limits => 1 }, channels => { ops => 'feishu' },
	options => "shared_preload_libraries = pg_haops\npg_haops.lock_guard = on\nautovacuum = off\n");
my $server = $story->cluster;
my ($report, $migration, $shop, $other) =
  map { $server->session('n1', application_name => $_) } qw(report deploy shop other);

sub until_waiting
{
	my ($session) = @_;

	return $story->until_sql('SELECT count(*) > 0 FROM pg_locks WHERE NOT granted AND pid = ' . $session->pid,
		'it waits');
}

$story->sql('CREATE TABLE orders (id int PRIMARY KEY); CREATE TABLE items (LIKE orders INCLUDING ALL);
	INSERT INTO items VALUES (1); CREATE TABLE parts (id int) PARTITION BY LIST (id);
	CREATE TABLE part PARTITION OF parts DEFAULT');

# A client that is not let past runs into this limit.
$shop->do(q{SET lock_timeout = '10s'});

for my $statement (
	'BEGIN; ALTER TABLE orders ADD coupon text; COMMIT', 'VACUUM FULL orders', 'TRUNCATE orders',
	'DO $$BEGIN CREATE INDEX ON orders (coupon); END$$', 'BEGIN; LOCK orders; COMMIT',
	'ALTER TABLE parts DETACH PARTITION part')
{
	$report->do('BEGIN; INSERT INTO orders VALUES (-1); TABLE parts');
	$migration->begin($statement);
	until_waiting($migration);
	is(join('', map { $shop->error("DELETE FROM orders WHERE id = $_; TABLE parts") } 1 .. 3), '',
		"the application passes: $statement");
	$report->do('ROLLBACK');
	is(eval { $migration->finish; 'done' }, 'done', 'which succeeds when the table is free');
}

subtest 'without the guard' => sub {
	$report->do('BEGIN; TABLE orders');
	$other->begin('SET pg_haops.lock_guard = off; ALTER TABLE orders ADD plain text; RESET pg_haops.lock_guard');
	until_waiting($other);
	$migration->begin('ALTER TABLE orders ADD guarded text');
	until_waiting($migration);
	like($shop->error(q{BEGIN; SET LOCAL lock_timeout = '2s'; TABLE orders}), qr/lock timeout/,
		'nobody passes such DDL, even if guarded DDL waits too');
	$_->do('ROLLBACK') for $shop, $report;
	$_->finish for $other, $migration;
};

subtest 'transactions that always overlap' => sub {
	$report->do('BEGIN; TABLE orders');
	$migration->begin('ALTER TABLE orders ADD busy text');
	until_waiting($migration);
	$shop->do('TABLE orders');
	HaBackup::write_file($server->dir . '/busy.sql', "BEGIN;\nTABLE orders;\nSELECT pg_sleep(random() / 10);\nEND;\n");
	my $load = $server->spawn('busy', qw(pgbench -n -c 12 -T 600 -f), $server->dir . '/busy.sql', '-h', $server->dir,
		'-p', $server->node('n1')->{port}, 'postgres');
	$story->until_sql(q{SELECT count(*) > 8 FROM pg_stat_activity WHERE wait_event = 'PgSleep'}, 'they pass');
	$report->do('ROLLBACK');
	is(eval { $migration->finish; 'done' }, 'done', 'do not starve the migration');
	kill 'TERM', $load;
};

subtest 'impatient clients pass, and a dump does not' => sub {
	$report->do('BEGIN; TABLE orders');
	$migration->begin('ALTER TABLE orders ADD patient text');
	until_waiting($migration);
	$other->begin('BEGIN; LOCK orders IN ACCESS SHARE MODE; COMMIT');
	until_waiting($other);
	my $hasty = $server->session('n1', options => '-c lock_timeout=200');
	ok($server->until_true(sub { $hasty->error('TABLE orders') eq '' }, 'it passes'), 'a short lock_timeout');
	is($story->sql('SELECT count(*) FROM pg_locks WHERE NOT granted'), 2, 'the dump is still behind the migration');
	$report->do('ROLLBACK');
	$_->finish for $migration, $other;
};

subtest 'an autovacuum gives way' => sub {
	$story->sql('CREATE TABLE slow WITH (autovacuum_vacuum_cost_delay = 100, autovacuum_vacuum_cost_limit = 1)
		AS SELECT generate_series(1, 200000) AS id');
	$other->do('ALTER SYSTEM SET autovacuum = on; ALTER SYSTEM SET autovacuum_naptime = 1; SELECT pg_reload_conf()');
	$story->until_sql(q{SELECT count(*) > 0 FROM pg_locks WHERE relation = 'slow'::regclass}, 'it has begun');
	$migration->do(q{BEGIN; SET LOCAL deadlock_timeout = '1min'; LOCK items});
	$migration->begin('ALTER TABLE slow ADD note text; COMMIT');
	until_waiting($migration);
	is($shop->error('TABLE items'), '', 'the application goes on');
	is(eval { $migration->finish; 'done' } // $@, 'done', 'and the migration succeeds');
	$story->sql('DROP TABLE slow');
};

my %held = (table => 'ALTER TABLE items ADD note text', row => 'UPDATE items SET id = 1');
for my $kind (sort keys %held)
{
	$report->do('BEGIN; TABLE orders');
	$migration->do("BEGIN; $held{$kind}");
	$migration->begin('ALTER TABLE orders ADD second text');
	until_waiting($migration);
	is($shop->error('UPDATE items SET id = 1'), '', "the application gets a $kind that the migration holds");
	like(eval { $migration->finish } // $@,
		qr/blocks other sessions while it waits for session @{[ $report->pid ]} \(application report\).*shop/s,
		'because that is canceled, and names its blocker');
	is($migration->do('\echo :LAST_ERROR_SQLSTATE'), '55P03;', 'as after a lock timeout');
	$_->do('ROLLBACK') for $migration, $report;
}

subtest 'timeouts and deadlocks' => sub {
	$report->do('BEGIN; TABLE orders');
	for my $setting (qw(lock statement))
	{
		like($migration->error("BEGIN; SET LOCAL ${setting}_timeout = '700ms'; ALTER TABLE orders ADD late text"),
			qr/due to $setting timeout/, "${setting}_timeout applies");
		$migration->do('ROLLBACK');
	}
	$migration->do('SELECT pg_advisory_lock(1)');
	$other->begin(q{SET deadlock_timeout = '1min'; SELECT pg_advisory_xact_lock(1)});
	$migration->begin(q{SET deadlock_timeout = '1min'; ALTER TABLE orders ADD late text});
	until_waiting($migration);
	like($report->error('SELECT pg_advisory_xact_lock(1)'), qr/deadlock detected/, 'a deadlock is found');
	$report->do('ROLLBACK');
	is(eval { $migration->finish; 'done' }, 'done', 'and a second runner of migrations cancels nothing');
	$migration->do('SELECT pg_advisory_unlock(1)');
	$other->finish;
};

subtest 'a migration that yields for long' => sub {
	$story->sql(q{UPDATE haops.alert_rule SET enabled = true, every = '1 s', threshold = 3 WHERE name = 'lock_wait'});
	$report->do('BEGIN; TABLE orders');
	$migration->begin('ALTER TABLE orders ADD slow text');
	my ($card) = $story->until_taken('feishu:ops', qr/holds a lock/);
	like($card->{text}, qr/application report.*\(application deploy\) lets others pass/s, 'gets a card');
	$report->do('ROLLBACK');
	$migration->finish;
};

done_testing();
