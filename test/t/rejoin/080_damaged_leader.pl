# S90: a lost leader has written changes to its pages that are discarded, and the WAL that names them is damaged or
# deleted. Neither a rewind nor following as it is would take them back: it needs a clone.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(lossy => 1, nodes => 2, witnesses => 1,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\nautovacuum = off");

$cluster->sql('n1', 'CREATE TABLE t AS SELECT generate_series(1, 10000) AS i');
for my $how (qw(damaged deleted))
{
	my $old = $cluster->until_writable;
	my ($new) = $cluster->others($old);
	my @at_new = ('--data', $cluster->data($new));

	$cluster->run_ok('pg_haops', 'status', '--wait', 60, @at_new);
	$cluster->sql($old, $_) for 'CHECKPOINT', 'SELECT pg_switch_wal()';
	$cluster->until_true(sub { $cluster->sql($old, 'SELECT replay_lsn = sent_lsn FROM pg_stat_replication') eq 't' },
		'replayed');
	kill 'STOP', $cluster->sql($old, 'SELECT pid FROM pg_stat_replication');
	my $file = $cluster->data($old) . '/pg_wal/'
	  . $cluster->sql($old, 'DELETE FROM t; SELECT pg_walfile_name(pg_current_wal_insert_lsn())');
	$cluster->pass_time(2.5);    # for the watermark
	$cluster->power_off($old);
	open(my $wal, '+<', $file) or die $!;
	seek($wal, 200000, 0) and print $wal 'X' x 40 and close $wal or die $!;
	unlink $file if $how eq 'deleted';
	$cluster->until_writable(undef, $new);
	$cluster->begin_start($old);
	$cluster->until_true(sub { ($cluster->run('pg_haops', 'status', @at_new))[1] =~ /needs a clone.*--clone/s },
		'status names the clone');
	isnt(($cluster->run('pg_haops', 'switchover', @at_new))[0], 0, "$how: it may not lead");
	$cluster->stop($old);
	$cluster->run_ok('pg_haops', 'rejoin', '--clone', '--data', $cluster->data($old));
	$cluster->start($old);
	$cluster->run_ok('pg_haops', 'status', '--wait', 60, @at_new);
	is($cluster->sql($old, 'SELECT count(*) FROM t'), 10000, "$how: the clone mends it");
}

undef $cluster;
done_testing();
