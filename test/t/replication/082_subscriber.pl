# E14 for a cluster that subscribes to a publisher: what it confirms there is on its standby. That holds for a prepared
# transaction that the publisher commits, and for a worker that is ended while it waits for the standby.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 1,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\nwal_sender_timeout = 0");
my $publisher = HaOps->plain(options => "wal_level = logical\nwal_sender_timeout = 0");
my $leader = $cluster->until_writable;
my ($standby) = $cluster->others($leader);
my $source = 'host=' . $publisher->dir . ' port=' . $publisher->node('n1')->{port} . ' dbname=postgres user=postgres';

sub publish { return $publisher->sql('n1', $_[0]) }

sub confirmed
{
	my $lsn = publish('SELECT pg_current_wal_lsn()');
	return publish("SELECT confirmed_flush_lsn >= '$lsn' FROM pg_replication_slots WHERE slot_name = 's'") eq 't';
}

sub row_is_there
{
	my ($name, $row) = @_;
	return ($cluster->sql_or_error($name, "SELECT count(*) FROM t WHERE i = $row") // '') eq '1';
}

publish($_) for 'CREATE TABLE t (i int PRIMARY KEY)', 'CREATE PUBLICATION p FOR TABLE t';
$cluster->until_streaming($standby, $leader);
$cluster->sql($leader, 'CREATE TABLE t (i int PRIMARY KEY)');
$cluster->sql($leader, "CREATE SUBSCRIPTION s CONNECTION '$source' PUBLICATION p WITH (two_phase = true)");
$cluster->until_true(sub { $cluster->sql($leader, 'SELECT subtwophasestate FROM pg_subscription') eq 'e' },
	'two phases');
$cluster->until_true(sub { $cluster->sql($leader, 'SHOW synchronous_standby_names') =~ /^ANY 1/ }, 'synchronous');
publish("BEGIN; INSERT INTO t VALUES (1); PREPARE TRANSACTION 'x'");
$cluster->until_true(sub { $cluster->sql($leader, 'SELECT count(*) FROM pg_prepared_xacts') eq '1' }, 'prepared');
$cluster->until_true(sub { confirmed() }, 'that is confirmed');

$cluster->require_standbys($leader, 1);
my $sender = $cluster->sql($leader, 'SELECT pid FROM pg_stat_replication');
kill 'STOP', $sender;
publish("COMMIT PREPARED 'x'");
$cluster->pass_time(3);
ok(!confirmed(), 'the end of the prepared transaction is not confirmed without the standby');
$cluster->sql($leader, 'SELECT pg_terminate_backend(pid) FROM pg_stat_subscription');
$cluster->pass_time(3);
ok(!confirmed(), 'nor by the next worker');

kill 'KILL', $cluster->pids($leader), $sender;
$cluster->require_standbys($standby, 0);
is($cluster->until_writable(30, $standby), $standby, 'the leader is lost');
publish('INSERT INTO t VALUES (2)');
$cluster->until_true(sub { row_is_there($standby, 2) }, 'the new leader subscribes', 60);
ok(row_is_there($standby, 1), 'nothing is missing there');

undef $cluster;
undef $publisher;
done_testing();
