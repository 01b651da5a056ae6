# R37, R41: two nodes and a witness in strict mode, and the leader is lost for good. The other one is elected and waits
# for a standby. The program says so, and a new node can take the place of the lost one.
# Rare: left to CI.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 1,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\nautovacuum = off");
my $lost = $cluster->until_writable;
my ($left) = $cluster->others($lost);

sub program { return join('', ($cluster->run('pg_haops', @_, '--data', $cluster->data($left)))[ 1, 2 ]) }

$cluster->sql($lost, $_) for 'CREATE EXTENSION pg_haops', 'SELECT haops.set_sync(1, 1)', 'CREATE TABLE t AS SELECT 1';
$cluster->power_off($lost);
$cluster->until_true(sub { program('status') =~ /waits for synchronous standbys/ }, 'status says what it waits for');
like(program(@$_), qr/join a standby.*set_sync\(1, 0\)/, "$_->[0] names the ways out")
  for ['status'], ['doctor'], [qw(failover --force --yes-i-accept-loss story)];
like(program('leave', '--member', $lost, '--timeout', 5), qr/the leader refuses/, 'the only standby can not leave');

$cluster->join_node('n3', $left);
is($cluster->until_writable(undef, $left), $left, 'with a new node it takes writes');
like(program('leave', '--member', $lost), qr/no member of the cluster any more/, 'and the lost one is removed');
is($cluster->sql('n3', 'SELECT count(*) FROM t'), '1', 'nothing is missing');

undef $cluster;
done_testing();
