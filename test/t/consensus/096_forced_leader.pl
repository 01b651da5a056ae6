# R42: the other two machines are lost for good, and the leader survives. Without a majority it acknowledges nothing;
# the operator's force makes it a standby first, and then the leader again, with all that it had.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\n");
my $leader = $cluster->until_writable;
my ($other) = $cluster->others($leader);
my @force = ('pg_haops', 'failover', '--force', '--data', $cluster->data($leader), '--yes-i-accept-loss', 'story');

$cluster->until_streaming($other, $leader);
$cluster->sql($leader, 'CREATE TABLE t AS SELECT 1 AS i');
my ($status, $out, $err) = $cluster->run(@force);
like($err, qr/error: \w+ is already the leader: a forced failover is not needed/, 'not with a majority') or diag $out;

kill 'KILL', $cluster->pids($other);
kill 'KILL', $cluster->{witnesses}{w1}{pid};
$cluster->until_true(sub { !defined $cluster->sql_or_error($leader, 'INSERT INTO t VALUES (2)') },
	'commits are refused');
my $server = $cluster->spawn('forced', @force);
$cluster->until_true(sub {
		$cluster->begin_start($leader) if !$cluster->lives($cluster->{server}{$leader});
		return !$cluster->lives($server);
	}, 'the command has ended');
is($cluster->until_writable(undef, $leader), $leader, 'it leads alone');
is($cluster->sql($leader, 'SELECT i FROM t WHERE i = 1'), '1', 'with what it had');

undef $cluster;
done_testing();
