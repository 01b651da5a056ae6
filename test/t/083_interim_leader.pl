# E29, E30: all that an interim leader wrote is discarded. What readers have marked on pages meanwhile, without WAL,
# does not outlast the rejoin.
# Rare: left to CI.
use strict;
use warnings;
use Test::More;
use HaOps;

sub cluster
{
	my $cluster = HaOps->new(nodes => 3, witnesses => 2, options => "pg_haops.election_timeout = 1s\n"
		  . "pg_haops.heartbeat_interval = 100ms\nautovacuum = off\npg_haops.auto_clone = on");
	my $leader = $cluster->until_writable;

	$cluster->sql($leader, 'CREATE TABLE t (i int PRIMARY KEY)');
	return ($cluster, $leader, $cluster->others($leader));
}

sub checkpoint
{
	my ($cluster, $leader, @standbys) = @_;

	$cluster->sql($leader, $_) for 'CHECKPOINT', 'CREATE TABLE last ()', 'DROP TABLE last';
	my $lsn = $cluster->sql($leader, 'SELECT pg_current_wal_flush_lsn()');
	$cluster->until_true(sub { $cluster->sql($_, "SELECT pg_last_wal_replay_lsn() >= '$lsn'") eq 't' }, 'replayed')
	  for @standbys;
	return;
}

sub pids
{
	my ($cluster, $name, $type) = @_;
	return split(/\n/, $cluster->sql($name, "SELECT pid FROM pg_stat_activity WHERE backend_type = '$type'"));
}

for my $long (1, 0)
{
	my ($cluster, $old, @others) = cluster();
	my $session = $cluster->session($old);

	checkpoint($cluster, $old, @others);
	$session->do('BEGIN; INSERT INTO t SELECT generate_series(1, 1000)');
	checkpoint($cluster, $old, @others) if $long;
	kill 'STOP', pids($cluster, $old, 'walsender');
	$session->do('COMMIT');
	$session->close;
	$cluster->power_off($old);
	my $interim = $cluster->until_writable(undef, @others);
	my ($reader) = grep { $_ ne $interim } @others;
	checkpoint($cluster, $interim, $reader);
	$cluster->sql($reader, 'SELECT count(*) FROM t');
	$cluster->stop($reader);
	$cluster->power_off($interim);
	$cluster->begin_start($old);
	$cluster->until_writable(undef, $old);
	$cluster->begin_start($reader);
	$cluster->until_streaming($reader, $old);
	checkpoint($cluster, $old, $reader);
	is($cluster->sql($reader, 'SELECT count(*) FROM t'), 1000, 'a transaction that counted as aborted has committed');
	unlike($cluster->log_of($reader), qr/no rewind repairs/, 'a short one costs no clone') if !$long;
}

{
	my ($cluster, $old, @others) = cluster();
	my $by_index = 'SET enable_seqscan = off; SET enable_bitmapscan = off; SELECT count(*) FROM t WHERE i > 0';
	my @checkpointers = map { pids($cluster, $_, 'checkpointer') } @others;

	$cluster->sql($old, 'INSERT INTO t SELECT generate_series(1, 1000)');
	checkpoint($cluster, $old, @others);
	kill 'STOP', @checkpointers;
	$cluster->power_off($old);
	my $interim = $cluster->until_writable(undef, @others);
	my ($last) = grep { $_ ne $interim } @others;
	$cluster->power_off($last);
	$cluster->sql($interim, $_) for 'DELETE FROM t', $by_index;
	kill 'CONT', @checkpointers;
	$cluster->sql($interim, 'CHECKPOINT');
	$cluster->power_off($interim);
	$cluster->begin_start($last);
	$cluster->until_writable(undef, $last);
	$cluster->begin_start($interim);
	$cluster->until_streaming($interim, $last);
	checkpoint($cluster, $last, $interim);
	$cluster->power_off($last);
	$cluster->until_writable(undef, $interim);
	is($cluster->sql($interim, $by_index), 1000, 'the index finds the rows whose deletion was discarded');

	$cluster->sql($interim, 'DELETE FROM t');
	$cluster->until_true(
		sub { $cluster->sql($interim, 'VACUUM t'); $cluster->sql($interim, "SELECT pg_relation_size('t')") == 0 },
		'after the first checkpoint dead rows are removed');
}

done_testing();
