# E28, E29: a standby that was ahead of the new leader comes back. pg_rewind takes its pages for those of a primary:
# complete at the last common checkpoint, and changed only by WAL since. They are neither; it has the leader's rows all
# the same.
use strict;
use warnings;
use Test::More;
use HaOps;

for my $hints (0, 1)
{
	my $cluster = HaOps->new(lossy => 1, nodes => 3, witnesses => 2, options => "pg_haops.election_timeout = 1s\n"
		  . "pg_haops.heartbeat_interval = 100ms\nautovacuum = off\npg_haops.auto_clone = on");
	my $old = $cluster->until_writable;
	my ($new, $ahead) = $cluster->others($old);
	my $session = $cluster->session($old);
	my $replayed = sub {
		my $lsn = $cluster->sql($old, 'SELECT pg_current_wal_flush_lsn()');
		$cluster->until_true(sub { $cluster->sql($_, "SELECT pg_last_wal_replay_lsn() >= '$lsn'") eq 't' }, 'replayed')
		  for @_;
	};

	$cluster->sql($old, $_) for 'CREATE TABLE t AS SELECT i, 0 AS v FROM generate_series(1, 1000) AS i',
	  'CREATE TABLE dropped ()', 'CHECKPOINT';
	$replayed->($ahead);
	$cluster->sql($ahead, 'CHECKPOINT');
	$cluster->sql($old, $_) for 'CREATE TABLE bulk AS SELECT generate_series(1, 500000)', 'UPDATE t SET v = 1',
	  'SELECT count(*) FROM t';
	$session->do('BEGIN; DELETE FROM t WHERE i > 100') if $hints;
	$cluster->sql($old, $_) for 'CHECKPOINT', 'CREATE TABLE last ()';
	$replayed->($new);

	kill 'STOP', $cluster->sql($old, "SELECT pid FROM pg_stat_replication WHERE application_name = '$new'");
	$session->do('COMMIT') if $hints;
	$session->close;
	$cluster->sql($old, 'DROP TABLE dropped');    # moves the minimum recovery point, as a page does that is written
	$replayed->($ahead);
	$cluster->sql($ahead, 'SELECT count(*) FROM t');
	$hints ? $cluster->stop($ahead) : $cluster->power_off($ahead);
	$cluster->power_off($old);
	$cluster->until_writable(undef, $new);
	$cluster->run_ok('pg_haops', 'rejoin', '--data', $cluster->data($ahead)) if !$hints;
	$cluster->begin_start($ahead);
	$cluster->until_streaming($ahead, $new);
	is($cluster->sql($ahead, 'SELECT count(*), sum(v) FROM t'), '1000|1000',
		$hints ? 'a discarded commit leaves no hint bits' : 'what it had replayed and not written is there');
}

done_testing();
