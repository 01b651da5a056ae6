# E44: a subscription's parallel apply worker is ended while it waits for the standby. Its leader does not confirm that
# transaction to the publisher.
use strict;
use warnings;
use Test::More;
use HaOps;

plan skip_all => 'PostgreSQL 15 applies nothing in parallel' if `postgres --version` =~ /\) 15\./;
my $cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 1,
	options => "wal_sender_timeout = 0\nmax_parallel_apply_workers_per_subscription = 1");
my $publisher =
  HaOps->plain(options => "wal_level = logical\nwal_sender_timeout = 0\nlogical_decoding_work_mem = 64kB");
my $leader = $cluster->until_writable;
my ($standby) = $cluster->others($leader);
my $source = 'host=' . $publisher->dir . ' port=' . $publisher->node('n1')->{port} . ' dbname=postgres user=postgres';

sub publish { return $publisher->sql('n1', $_[0]) }
sub rows { return $cluster->sql_or_error($_[0], 'SELECT count(*) FROM t') // 0 }

publish($_) for 'CREATE TABLE t (i int)', 'CREATE PUBLICATION p FOR TABLE t';
$cluster->sql($leader, $_) for 'CREATE TABLE t (i int)',
  "CREATE SUBSCRIPTION s CONNECTION '$source' PUBLICATION p WITH (streaming = parallel, copy_data = false)";
publish('INSERT INTO t VALUES (0)');
$cluster->until_true(sub { rows($standby) == 1 }, 'it applies');

my $sender = $cluster->sql($leader, 'SELECT pid FROM pg_stat_replication');

# The worker's start can wait for the standby too, so stop the sender only once the worker is in the transaction.
publish('CREATE TABLE go ()');
$publisher->spawn('insert', 'psql', '-X', '-d', $source, '-c', q{DO 'BEGIN
	INSERT INTO t SELECT generate_series(1, 10000);
	WHILE NOT EXISTS (TABLE go) LOOP PERFORM pg_sleep(0.05); END LOOP; END'});
$cluster->until_true(sub {
		$cluster->sql($leader, "SELECT backend_xid FROM pg_stat_activity"
			  . " WHERE backend_type = 'logical replication parallel worker'");
	}, 'the parallel worker applies');
kill 'STOP', $sender;
publish('INSERT INTO go DEFAULT VALUES');
$cluster->until_true(sub {
		$cluster->sql($leader, "SELECT pg_terminate_backend(pid) FROM pg_stat_activity"
			  . " WHERE backend_type = 'logical replication parallel worker' AND wait_event = 'SyncRep'");
	}, 'the parallel worker waits, and is ended');
$cluster->pass_time(3);

kill 'KILL', $cluster->pids($leader), $sender;
$cluster->until_writable(30, $standby);
publish('INSERT INTO t VALUES (-1)');
$cluster->until_true(sub { $cluster->sql($standby, 'SELECT 1 FROM t WHERE i = -1') }, 'the new leader subscribes', 60);
is(rows($standby), 10002, 'nothing is missing there');

undef $cluster;
undef $publisher;
done_testing();
