# S92: a member that was rewound, cloned or joined has no slots, and a copy has no old WAL. When it leads, a member that
# has been away all the time must follow it without a clone.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 3, witnesses => 2, sync => 0, options => "autovacuum = off\nwal_keep_size = 0");
my $leader = $cluster->until_writable;
my ($absent, $heir) = $cluster->others($leader);
my $rows = 0;

# Two segments more, and checkpoints that remove what no slot keeps.
sub go_on
{
	my @standbys = @_;

	$cluster->sql($leader, 'INSERT INTO t VALUES (' . ++$rows . '); SELECT pg_switch_wal(); CHECKPOINT') for 1, 2;
	my $lsn = $cluster->sql($leader, 'SELECT pg_current_wal_flush_lsn()');
	for my $name (@standbys)
	{
		$cluster->until_true(sub { $cluster->sql($name, "SELECT pg_last_wal_replay_lsn() >= '$lsn'") eq 't' },
			'replayed');
		$cluster->sql($name, 'CHECKPOINT');
	}
	return;
}

sub leads_the_absent
{
	my ($what) = @_;

	$cluster->until_streaming($heir, $leader);
	$cluster->until_true(
		sub { $cluster->sql($heir, "SELECT 1 FROM pg_replication_slots WHERE slot_name = 'pg_haops_$absent'") },
		'it has a slot');
	go_on($heir);
	$cluster->run_ok('pg_haops', 'switchover', '--to', $heir, '--data', $cluster->data($leader));
	($leader, $heir) = ($heir, $leader);
	$cluster->until_writable(undef, $leader);
	go_on();
	$cluster->start($absent);
	$cluster->until_streaming($_, $leader) for $absent, $heir;
	go_on($absent, $heir);
	is($cluster->sql($absent, 'SELECT count(*) FROM t'), $rows, $what);
	$cluster->stop($absent);
	return go_on($heir);
}

sub lose_leader_with_more_wal
{
	my $lost = $leader;

	$cluster->stop($heir);
	$cluster->sql($lost, 'SELECT pg_switch_wal(); CREATE TABLE lost ()');
	$cluster->power_off($lost);
	$cluster->start($heir);
	($leader, $heir) = ($cluster->until_writable(undef, $heir), $lost);
	return $cluster->start($lost);
}

$cluster->sql($leader, 'CREATE TABLE t (i int)');
go_on($absent, $heir);
$cluster->stop($absent);
go_on($heir);

lose_leader_with_more_wal();
leads_the_absent('the absent one follows a member that was rewound');
like($cluster->log_of($leader), qr/rewinding to/, 'it was');

# The WAL that it needs is of an earlier timeline than the copy.
lose_leader_with_more_wal();
$cluster->until_streaming($heir, $leader);
go_on($heir);
$cluster->stop($heir);
$cluster->run_ok('pg_haops', 'rejoin', '--clone', '--data', $cluster->data($heir));
$cluster->start($heir);
leads_the_absent('and one that was cloned');

$cluster->join_node($heir = 'newcomer', $leader);
leads_the_absent('and one that has joined');

undef $cluster;
done_testing();
