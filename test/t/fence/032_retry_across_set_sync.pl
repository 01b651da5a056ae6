# R22: a commit with synchronous_commit = off passes its first check in asynchronous mode, and writes its record in
# synchronous mode. Its row is visible and not flushed. A retry that finds it waits until a standby has it.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, options => 'autovacuum = off');
my ($first, $locker, $retry) = map { $cluster->session('n1') } 1 .. 3;

# The extension is where our workers do not look for it: a commit of theirs would flush everything.
my $operator = $cluster->session('n1', dbname => 'template1');
$operator->do('CREATE EXTENSION pg_haops');
$cluster->sql('n1', 'CREATE TABLE t (i int PRIMARY KEY)');
$first->do('SET synchronous_commit = off; CREATE TEMPORARY TABLE own () ON COMMIT DELETE ROWS');

# Emptying that table comes between the first check and the record.
$locker->do('BEGIN; LOCK ' . $first->do('SELECT pg_my_temp_schema()::regnamespace') . '.own IN ACCESS SHARE MODE');
$first->begin('BEGIN; INSERT INTO t VALUES (1); TABLE own; COMMIT');
$first->until_waiting;
$operator->do('SELECT haops.set_sync(1, 1)');
$cluster->until_synchronous('n2');
$cluster->pass_time(1);    # until nothing else flushes WAL
$cluster->until_true(
	sub { $cluster->sql('n1', 'SELECT flush_lsn = pg_current_wal_flush_lsn() FROM pg_stat_replication') eq 't' },
	'the standby has all that is flushed');

my @stopped = split /\n/,
  $cluster->sql('n1', "SELECT pid FROM pg_stat_activity WHERE backend_type ~ '^wal(writer|sender)'");
kill 'STOP', @stopped;
$locker->do('ROLLBACK');
$cluster->until_true(sub { $cluster->sql('n1', 'SELECT count(*) FROM t') }, 'the row is visible');
$retry->begin('INSERT INTO t VALUES (1) ON CONFLICT DO NOTHING');
ok(eval { $retry->until_waiting('^Extension'); 1 }, 'the retry waits for the standby');
kill 'CONT', @stopped;
is($_->error, '', 'and is acknowledged with it') for $retry, $first;

# ---- The same commit where no standby is there to be waited for ----

$operator->do('SELECT haops.set_sync(0)');
$cluster->stop('n2');
$locker->do('BEGIN; LOCK ' . $first->do('SELECT pg_my_temp_schema()::regnamespace') . '.own IN ACCESS SHARE MODE');
$first->begin('BEGIN; INSERT INTO t VALUES (2); TABLE own; COMMIT');
$first->until_waiting;
$operator->do('SELECT haops.set_sync(1, 0)');
$cluster->until_true(
	sub { ($cluster->run('pg_haops', 'status', '--data', $cluster->data('n1')))[1] =~ /no synchronous standby/ },
	'the leader goes on alone');
$cluster->pass_time(1);
kill 'STOP', $cluster->sql('n1', "SELECT pid FROM pg_stat_activity WHERE backend_type = 'walwriter'");
$locker->do('ROLLBACK');
is($first->error, '', 'it is acknowledged');
$cluster->power_off('n1');
$cluster->start('n1');
is($cluster->sql($cluster->until_writable, 'SELECT count(*) FROM t WHERE i = 2'), 1, "and on the leader's disk");

# ---- The mode is not synchronous before the leader has flushed what it took without waiting ----

$operator = $cluster->session('n1', dbname => 'template1');
$operator->do('SELECT haops.set_sync(0)');
@stopped = ($cluster->maintenance_worker('n1'),
	$cluster->sql('n1', "SELECT pid FROM pg_stat_activity WHERE backend_type = 'walwriter'"));
kill 'STOP', @stopped;
$cluster->sql('n1', 'SET synchronous_commit = off; INSERT INTO t VALUES (3)');
my $end = $cluster->sql('n1', 'SELECT pg_current_wal_insert_lsn()');
$operator->begin('SELECT haops.set_sync(1, 0)');
$cluster->pass_time(1);
my $in_force =
  sub { ($cluster->run('pg_haops', 'status', '--data', $cluster->data('n1')))[1] =~ /no synchronous standby/ };
ok(!$in_force->() || $cluster->sql('n1', "SELECT pg_current_wal_flush_lsn() >= '$end'") eq 't', 'not before the flush');
kill 'CONT', @stopped;
ok($cluster->until_true($in_force, 'the rule is in force'), 'but after it');

undef $cluster;
done_testing();
