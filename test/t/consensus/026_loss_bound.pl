# Asynchronous commits (R45, R46): a crash of the leader's server loses nothing, and a stale standby is not elected.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 0,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms");

sub status_text { my ($name) = @_; return ($cluster->run('pg_haops', 'status', '--data', $cluster->data($name)))[1] }
sub rows { my ($name) = @_; return $cluster->sql($name, 'SELECT count(*) FROM t') }

# Commits a row while the WAL sender is stopped, and returns the sender's pid.
sub commit_unsent
{
	my ($leader, $standby) = @_;

	$cluster->until_streaming($standby, $leader);
	my $sender = $cluster->sql($leader, "SELECT pid FROM pg_stat_replication WHERE application_name = '$standby'");
	kill 'STOP', $sender;
	$cluster->sql($leader, 'INSERT INTO t VALUES (0)');
	return $sender;
}

$cluster->until_writable(undef, 'n1');
$cluster->sql('n1', 'CREATE TABLE t (i int)');
kill 'KILL', commit_unsent('n1', 'n2');
$cluster->until_logged('n1', qr/reinitializing/);
is($cluster->until_writable, 'n1', 'a crashed leader with an unsent commit recovers in place');
is(rows('n1'), 1, 'and has that commit');

my $sender = commit_unsent('n1', 'n2');
$cluster->kill_postmaster('n1');
kill 'CONT', $sender;
$cluster->until_writable(undef, 'n2');
is(rows('n2'), 2, 'a WAL sender delivers the last commit after its postmaster has died');

$cluster->start('n1');
$sender = commit_unsent('n2', 'n1');
$cluster->sql('n2', 'INSERT INTO t SELECT generate_series(1, 10000)');
ok($cluster->until_true(sub { status_text('n2') =~ /NOT ready: .*max_failover_loss/s }, 'the lag is reported'),
	'the cluster is not ready while the standby lacks old commits');
$cluster->pass_time(1);    # the members' time to store the bound

# Only the witness remembers, and only on its disk.
$cluster->power_off($_) for qw(n1 n2);
unlink $cluster->state_file('n1', 'loss_bound');
kill 'KILL', $cluster->{witnesses}{w1}{pid};
$cluster->until_true(sub { !$cluster->lives($cluster->{witnesses}{w1}{pid}) }, 'the witness is gone');
$cluster->start_witness('w1');
$cluster->start('n1');
$cluster->until_logged('n1', qr/no automatic failover/);
is($cluster->leader, '', 'after a power failure the stale standby is not elected');
like(status_text('n1'), qr/--force\s+on\s+n1,\s+which\s+loses\s+at\s+least\s+\d{3}\s+kB/,
	'status says what force would lose');
$cluster->start('n2');
is($cluster->until_writable, 'n2', 'the old leader leads again');
is(rows('n2'), 10003, 'with every row');

undef $cluster;
done_testing();
