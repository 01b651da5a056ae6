# S22, S42: a majority is lost, and is back only after the survivor was without WAL for longer than a standby may be
# (15 s): it leads. In one cluster the second standby was away, in the other one the witness. And a server that lost
# power with a large transaction open leads again, though PostgreSQL lets nobody read there before it is promoted.
use strict;
use warnings;
use Test::More;
use HaOps;

use constant NO_WAL_S => 15;				# as in src/cluster/server/facts.c

my $options = "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\npg_haops.fence_wait = 100ms";

sub power_off
{
	my ($cluster, $name) = @_;

	kill 'KILL', $cluster->pids($name);
	$cluster->until_true(sub { !$cluster->postmaster($name) }, "$name is gone");
	return;
}

sub end_witness
{
	my ($cluster) = @_;
	my $pid = $cluster->{witnesses}{w1}{pid};

	kill 'TERM', $pid;
	$cluster->until_true(sub { !$cluster->lives($pid) }, 'the witness is gone');
	return;
}

# Two members are lost, one after the other; returns who is left, and who was lost first.
sub lose_majority
{
	my ($cluster) = @_;
	my $leader = $cluster->until_writable;
	my ($survivor, $away) = $cluster->others($leader);

	$cluster->sql($leader, 'CREATE TABLE t (i int)');
	$cluster->until_streaming($_, $leader) for $cluster->others($leader);
	$away ? $cluster->stop($away) : end_witness($cluster);
	$cluster->sql($leader, 'INSERT INTO t VALUES (1)');
	$cluster->until_true(sub { $cluster->sql($survivor, 'SELECT count(*) FROM t') eq '1' }, 'the survivor has the row');
	power_off($cluster, $leader);
	return ($survivor, $away);
}

my $three = HaOps->new(nodes => 3, options => $options);
my $two = HaOps->new(nodes => 2, witnesses => 1, options => $options);
my ($survivor, $away) = lose_majority($three);
my ($last) = lose_majority($two);

$two->pass_time(NO_WAL_S + 2);
is($_->[0]->sql($_->[1], 'SELECT pg_is_in_recovery()'), 't', 'S22: without a majority nobody leads')
  for [ $three, $survivor ], [ $two, $last ];
$three->begin_start($away);
$two->start_witness('w1');
is($three->until_writable(20, $survivor, $away), $survivor, 'S22: the survivor leads when the second standby is back');
is($two->until_writable(20, $last), $last, 'S22: the survivor leads when the witness is back');
is($three->sql($survivor, 'SELECT count(*) FROM t'), '1', 'with all that it had received');
undef $three;

# A checkpoint names the transactions that are open, but not all subtransactions of one that has more than 64.
my $client = $two->client($last, 'DO $$ BEGIN FOR i IN 1..100 LOOP BEGIN INSERT INTO t VALUES (i);'
	  . ' EXCEPTION WHEN division_by_zero THEN NULL; END; END LOOP; PERFORM pg_sleep(600); END $$');
$two->until_true(sub { $two->sql($last, "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'") },
	'the transaction is open');
$two->sql($last, 'CHECKPOINT');
power_off($two, $last);
$client->{run}->finish;
$two->begin_start($last);
is($two->until_writable(20, $last), $last, 'S42: a server that lost power with a large transaction open leads again');
is($two->sql($last, 'SELECT count(*) FROM t'), '1', 'without that transaction');

undef $two;
done_testing();
