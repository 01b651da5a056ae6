# An asynchronous subscriber confirms only what its standby has, so the publisher resends what a failover loses.
# The old leader then returns by a clone, which reports its discarded commits as a rewind does.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 0,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\n"
	  . "pg_haops.max_failover_loss = -1\nwal_retrieve_retry_interval = 200ms");
my $publisher = HaOps->plain(options => 'wal_level = logical');
my $old = $cluster->until_writable;
my ($new) = $cluster->others($old);
my $source = 'host=' . $publisher->dir . ' port=' . $publisher->node('n1')->{port} . ' dbname=postgres user=postgres';

sub publish { return $publisher->sql('n1', $_[0]) }

# Publishes 100 rows, waits until the member has applied them, and returns the publisher's position.
sub replicate
{
	my ($name, $last) = @_;

	publish("INSERT INTO t SELECT generate_series($last - 99, $last)");
	my $lsn = publish('SELECT pg_current_wal_lsn()');
	$cluster->until_true(sub { $cluster->sql($name, 'SELECT max(i) FROM t') eq $last }, "$name applies row $last");
	return $lsn;
}

sub confirmed { return publish("SELECT confirmed_flush_lsn >= '$_[0]' FROM pg_replication_slots") eq 't' }

publish($_) for 'CREATE TABLE t (i int PRIMARY KEY)', 'CREATE PUBLICATION p FOR TABLE t';
$cluster->run_ok('pg_haops', 'status', '--wait', 60, '--data', $cluster->data($old));
$cluster->sql($old, $_) for 'CREATE TABLE t (i int PRIMARY KEY)',
  "CREATE SUBSCRIPTION s CONNECTION '$source' PUBLICATION p WITH (copy_data = false, synchronous_commit = local)";
my $lsn = replicate($old, 100);
$cluster->until_true(sub { confirmed($lsn) }, 'confirmed with the standby');

$cluster->power_off($new);
$lsn = replicate($old, 200);
$cluster->until_true(sub { publish("SELECT write_lsn >= '$lsn' FROM pg_stat_replication") eq 't' }, 'feedback');
ok(!confirmed($lsn), 'without the standby rows are applied, but not confirmed');

$cluster->power_off($old);
$cluster->start($new);
$cluster->until_writable(30, $new);
replicate($new, 300);
is($cluster->sql($new, 'SELECT count(*) FROM t'), 300, 'the new leader skips no row');

$publisher->run_ok('pg_ctl', 'stop', '-t', 20, '-D', $publisher->data('n1'));
pass('the publisher can shut down while a confirmation is held back');

$cluster->run_ok('pg_haops', 'rejoin', '--clone', '--data', $cluster->data($old));
$cluster->start($old);
my $kept = $cluster->until_true(
	sub {
		$cluster->run_ok('pg_haops', 'events', '--data', $cluster->data($new)) =~
		  /discarded, with 1 commit; a copy was saved in (\S+)/ && $1;
	}, 'the clone reports the discarded commit');
ok(scalar(grep { /\/[0-9A-F]{24}$/ } glob "$kept/*"), 'and keeps its WAL');

undef $cluster;
undef $publisher;
done_testing();
