# E29, E30: all that an interim leader wrote is discarded. What readers have marked on pages meanwhile, without WAL,
# does not outlast the rejoin.
use strict;
use warnings;
use Test::More;
use HaOps;

sub cluster
{
	my $cluster = HaOps->new(lossy => 1, nodes => 3, witnesses => 2, options => "pg_haops.election_timeout = 1s\n"
		  . "pg_haops.heartbeat_interval = 100ms\nautovacuum = off\npg_haops.auto_clone = on");
	my $leader = $cluster->until_writable;

	$cluster->sql($leader, 'CREATE TABLE t (i int PRIMARY KEY)');
	return ($cluster, $leader, $cluster->others($leader));
}

sub checkpoint
{
	$_[0]->sql($_[1], 'CHECKPOINT');
	return replayed(@_);
}

sub replayed
{
	my ($cluster, $leader, @standbys) = @_;

	$cluster->sql($leader, $_) for 'CREATE TABLE last ()', 'DROP TABLE last';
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

# To be stopped, so that the first checkpoint waits. From 19 on the promotion would wait, too.
sub checkpointer { return $_[0]->sql($_[1], 'SHOW server_version_num') < 190000 ? pids(@_, 'checkpointer') : () }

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
	unlike($cluster->log_of($reader), qr/pg_rewind cannot repair/, 'a short one costs no clone') if !$long;
}

{
	my ($cluster, $old, $interim, $last) = cluster();
	my $session = $cluster->session($old);
	my @checkpointers = checkpointer($cluster, $interim);

	$session->do('BEGIN; INSERT INTO t SELECT generate_series(1, 1000)');
	checkpoint($cluster, $old, $interim, $last);
	kill 'STOP', @checkpointers,
	  $cluster->sql($old, "SELECT pid FROM pg_stat_replication WHERE application_name = '$interim'");
	$session->do('COMMIT');
	$session->close;
	replayed($cluster, $old, $last);
	$cluster->sql($last, 'SELECT count(*) FROM t');
	$cluster->stop($last);
	$cluster->sql($old, 'SELECT count(*) FROM t');
	replayed($cluster, $old);
	$cluster->power_off($old);
	$cluster->until_writable(undef, $interim);
	$cluster->sql($interim, 'SELECT count(*) FROM t');
	kill 'CONT', @checkpointers;
	$cluster->begin_start($old);
	$cluster->until_streaming($old, $interim);
	replayed($cluster, $interim, $old);
	$cluster->stop($old);
	$cluster->power_off($interim);
	$cluster->begin_start($last);
	$cluster->until_writable(undef, $last);
	$cluster->begin_start($old);
	$cluster->until_streaming($old, $last);
	replayed($cluster, $last, $old);
	is($cluster->sql($old, 'SELECT count(*) FROM t'), 1000, 'nor do marks last that came with an earlier rewind');
}

for my $before ([], ['DELETE FROM t'], [ 'DELETE FROM t', 'VACUUM (INDEX_CLEANUP off) t' ])
{
	my ($cluster, $old, @others) = cluster();
	my ($interim, $last) = @others;
	my $by_index = 'SET enable_seqscan = off; SET enable_bitmapscan = off; SELECT count(*) FROM t WHERE i > 0';
	my @checkpointers = checkpointer($cluster, $interim);

	$cluster->sql($old, 'INSERT INTO t SELECT generate_series(1, 1000)');
	checkpoint($cluster, $old, @others);
	$cluster->power_off($last);
	$cluster->sql($old, $_) for @$before;
	replayed($cluster, $old, $interim);
	my $reader = $cluster->session($interim);
	$reader->do($by_index);
	kill 'STOP', @checkpointers;
	$cluster->power_off($old);
	$cluster->until_writable(undef, $interim);
	$cluster->sql($interim, 'DELETE FROM t');
	$reader->do($by_index);
	$reader->close;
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
