# Asynchronous commits (R55, R56): clean stops lose nothing, in any order, however late the leader returns.
use strict;
use warnings;
use Test::More;
use HaOps;

# The bound on the age of lost commits is long, so that it cannot be what protects them.
my $cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 0, options => "pg_haops.election_timeout = 1s\n"
	  . "pg_haops.heartbeat_interval = 100ms\npg_haops.max_failover_loss = 1h\nwal_writer_delay = 10s");
my $rows = 0;

sub status_text { my ($name) = @_; return ($cluster->run('pg_haops', 'status', '--data', $cluster->data($name)))[1] }

sub commit
{
	my ($name, $mode) = @_;

	$cluster->sql($name, "SET synchronous_commit = $mode; INSERT INTO t VALUES (" . ++$rows . ')');
	return;
}

sub stop_witness
{
	kill 'TERM', $cluster->{witnesses}{w1}{pid};
	return $cluster->until_true(sub { !$cluster->lives($cluster->{witnesses}{w1}{pid}) }, 'the witness has ended');
}

# Starts all but the leader, and returns the status once it says that no failover will come.
sub start_the_others
{
	$cluster->start_witness('w1');
	$cluster->start('n2');
	$cluster->until_true(sub { $cluster->leader || status_text('n2') =~ /no automatic failover/ }, 'it is decided');
	return status_text('n2');
}

sub leader_returns
{
	$cluster->start('n1');
	is($cluster->until_writable, 'n1', 'the old leader leads again');
	is($cluster->sql('n1', 'SELECT count(*) FROM t'), $rows, 'with every row');
	$cluster->until_streaming('n2', 'n1');
	return $cluster->until_ready('n1');
}

$cluster->until_writable(undef, 'n1');
$cluster->sql('n1', 'CREATE TABLE t (i int)');
$cluster->until_ready('n1');

subtest 'the standby, the leader, the witness' => sub
{
	$cluster->stop('n2');
	commit('n1', 'off');
	$cluster->stop('n1');
	stop_witness();
	like(start_the_others(), qr/--force\s+on\s+n2,\s+which\s+loses\s+at\s+least/,
		'the witness remembers the last commit');
	leader_returns();
};

subtest 'the standby, the witness, the leader' => sub
{
	$cluster->stop('n2');
	my $session = $cluster->session('n1');
	stop_witness();
	$session->do('INSERT INTO t VALUES (' . ++$rows . ')');    # The lease still runs.
	$cluster->stop('n1');
	like(start_the_others(), qr/stopped\s+before\s+n1.*--force\s+on\s+n2/s, 'the others know that they left early');
	ok($cluster->until_logged('n2', qr/no automatic failover: the other members were stopped before/), 'an event, too');
	leader_returns();
};

subtest 'the leader first' => sub
{
	commit('n1', 'off');
	$cluster->stop('n1');
	is($cluster->until_writable, 'n2', 'a standby that has all commits takes over');
	is($cluster->sql('n2', 'SELECT count(*) FROM t'), $rows, 'with every row');
	$cluster->start('n1');
	$cluster->until_streaming('n1', 'n2');
	$cluster->until_ready('n2');
};

subtest 'the leader does not return' => sub
{
	$cluster->stop('n1');
	stop_witness();
	$cluster->stop('n2');
	$cluster->start_witness('w1');
	$cluster->start('n1');
	$cluster->until_true(sub { $cluster->leader || status_text('n1') =~ /no automatic failover/ }, 'it is decided');
	$cluster->run_ok(qw(pg_haops failover --force --yes-i-accept-loss story --data), $cluster->data('n1'));
	is($cluster->until_writable, 'n1', 'the failover can be forced');
};

undef $cluster;
done_testing();
