# Clients that give up on a lock and come again: its alert begins once, and ends when the lock goes.
use strict;
use warnings;
use Test::More;
use HaAlerts;
use HaBackup;

my $story = HaAlerts->new(receiver => { no_limits => 1 }, channels => { ops => 'feishu' },
	options => 'max_prepared_transactions = 2');
my $cluster = $story->cluster;
my $holder = $cluster->session('n1');

$story->sql("CREATE TABLE w (); UPDATE haops.alert_rule SET enabled = true, every = '1 s', keep_firing_for = '6 s',
	threshold = 20 WHERE name = 'lock_wait'");
$holder->do('BEGIN; LOCK w');
my @clients = map {
	$cluster->spawn("client$_", 'env', 'PGOPTIONS=-clock_timeout=3s', qw(psql -X -d postgres -h), $cluster->dir, '-p',
		$cluster->node('n1')->{port}, ('-c', 'TABLE w') x 100)
} 1 .. 4;
ok($story->until_taken('feishu:ops', qr/holds a lock/), 'it is told, though the waits never add up to the threshold');
kill 'TERM', splice @clients, 1;
$cluster->pass_time(15);
is($story->sql("SELECT count(*), count(ended_at) FROM haops.alert_history WHERE rule = 'lock_wait'"), '1|0',
	'and lasts while one of them still tries');

$story->sql("CREATE ROLE eve LOGIN PASSWORD 'pw'; CREATE TABLE v (); GRANT ALL ON v TO eve");
$cluster->spawn('eve', qw(env PGPASSWORD=pw psql -X -U eve -d postgres -h 127.0.0.1 -p), $cluster->node('n1')->{port},
	'-c', 'BEGIN; LOCK v; SELECT pg_sleep(12); COMMIT');
$story->until_sql("SELECT count(*) FROM pg_locks WHERE relation = 'v'::regclass", 'another user has a lock');
$holder->do('LOCK v');
is(scalar $story->receiver->taken('feishu:ops', qr/resolved/), 0, 'and while its holder waits for another one');
$holder->do('COMMIT');
ok($story->until_taken('feishu:ops', qr/resolved/), 'it ends with the lock');

$story->sql("INSERT INTO v SELECT; UPDATE haops.alert_rule SET threshold = 6,
	critical_threshold = 10, keep_firing_for = '2 s' WHERE name = 'lock_wait'");
HaBackup::write_file($cluster->dir . '/tries.sql', "SET lock_timeout = 300;\n" . "TABLE v FOR UPDATE;\n" x 1000);
for my $lock ('LOCK v', 'DELETE FROM v')
{
	$holder->do('BEGIN; SELECT pg_sleep(11)');
	$holder->begin("$lock; DO \$\$BEGIN PERFORM pg_sleep(3); END\$\$");
	my @hasty = map {
		$cluster->spawn('hasty', qw(psql -X -d postgres -h), $cluster->dir, '-p', $cluster->node('n1')->{port}, '-f',
			$cluster->dir . '/tries.sql')
	} 1 .. 5;
	$holder->finish;
	ok( $cluster->until_true(
			sub { $holder->do('SELECT'); $story->sql("SELECT count(*) FROM haops.alerts WHERE severity = 'critical'") },
			'it grows', 40), "very short waits count, too, behind short statements: $lock");
	is($story->sql("SELECT fired_at - starts_at BETWEEN '5 s' AND '11 s' FROM haops.alerts"), 't',
		'from when they were first seen');
	kill 'TERM', @hasty;
	ok($story->until_sql("SELECT count(*) FROM haops.alerts WHERE state = 'unknown'", 'they have given up'),
		'that nobody waits does not end it');
	$holder->do('ROLLBACK');
	$story->until_sql('SELECT count(*) = 0 FROM haops.alerts', 'it ends');
}

$story->sql("UPDATE haops.alert_rule SET critical_threshold = NULL WHERE name = 'lock_wait'");
$holder->do('BEGIN; LOCK v');
ok( $cluster->until_true(sub {
			$cluster->sql_or_error('n1', "SET lock_timeout = '2 s'; TABLE v");
			$cluster->pass_time(4);
			$story->sql('SELECT count(*) FROM haops.alerts');
		}, 'it is told', 60), 'one client that pauses between his tries');
my $told = $story->sql('SELECT max(transition) FROM haops_internal.alert WHERE ended_at IS NULL');
$cluster->pass_time(4);
$cluster->sql_or_error('n1', "SET lock_timeout = '4 s'; TABLE v");
cmp_ok($story->sql('SELECT max(transition) FROM haops_internal.alert WHERE ended_at IS NULL'), '>', $told,
	'new waits after a calm are told');
my $other = $cluster->session('n1');
$other->do('BEGIN; LOCK w');
$cluster->sql_or_error('n1', "SET lock_timeout = '10 s'; TABLE w");
$other->do('COMMIT');
$cluster->pass_time(6);
is($story->sql('SELECT state FROM haops.alerts'), 'unknown', 'a worse lock that comes and goes does not end it');
ok( $cluster->until_true(sub {
			$other->do('BEGIN; LOCK w');
			$holder->begin('SAVEPOINT s; LOCK w; ROLLBACK TO s');
			$cluster->sql_or_error('n1', "SET lock_timeout = '3 s'; TABLE v");
			my $named = $story->sql("SELECT count(*) FROM haops.alerts WHERE state = 'firing'
				AND labels ->> 'session' = '@{[ $holder->pid ]}'");
			$other->do('COMMIT');
			$holder->finish;
			return $named;
		}, 'it is named', 60), 'nor does it hide behind short transactions for which it waits');
my $victim = $cluster->session('n1');
$victim->begin('TABLE v');
$cluster->pass_time(8);
$other->do("BEGIN; LOCK w; PREPARE TRANSACTION 'short'");
$holder->begin('LOCK w');
$holder->until_waiting('relation');
$cluster->pass_time(5);
is($story->sql("SELECT pid FROM haops_internal.blockings() WHERE waits_total > '7 s'"), $holder->pid,
	'who are not blamed for its victims');
$other->do("COMMIT PREPARED 'short'");
$holder->finish;
$holder->do('ROLLBACK; SELECT pg_advisory_lock(1)');
$story->until_sql('SELECT count(*) = 0 FROM haops.alerts', 'it ends');
ok( $cluster->until_true(sub {
			$holder->do('SELECT');
			# With the holder's application name, a new session would count as a spare scheduler.
			$cluster->sql_or_error('n1', "SET application_name = job; SET lock_timeout = '5 s';
				SELECT pg_advisory_lock(1)");
			$story->sql('SELECT count(*) FROM haops.alerts');
		}, 'it is told', 90), 'the lock that a session of a pool has forgotten');
$holder->do('SELECT pg_advisory_unlock(1)');
$story->until_sql('SELECT count(*) = 0 FROM haops.alerts', 'it ends');

my $gid = 42 x 90;
$story->sql($_) for "BEGIN; INSERT INTO v SELECT; PREPARE TRANSACTION '$gid'",
  "UPDATE haops.alert_rule SET threshold = 1 WHERE name = 'lock_wait'";
$holder->begin('BEGIN; LOCK v IN SHARE MODE');
$story->until_taken('feishu:ops', qr/gid 4242/);
is($story->sql('SELECT count(*) FROM haops_internal.blockings() WHERE pid = 0'), 1,
	'a prepared holder is known to hold on, too');
$story->sql("ROLLBACK PREPARED '$gid'");
$holder->finish;
done_testing();
