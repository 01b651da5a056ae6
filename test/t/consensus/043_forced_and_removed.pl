# R42: a site is lost, the survivor is forced, and the lost members are removed. When they come back they are a majority
# of the configuration that they know.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 3, sync => 1,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms");
my $old = $cluster->until_writable;
my ($survivor, $other) = $cluster->others($old);
my @there = ('--data', $cluster->data($survivor));

$cluster->power_off($_) for $other, $old;
$cluster->until_true(
	sub { ($cluster->run('pg_haops', 'failover', '--force', '--yes-i-accept-loss', 'story', @there))[0] == 0 },
	'forced');
$cluster->until_writable(undef, $survivor);
like($cluster->run_ok('pg_haops', 'leave', '--member', $_, @there), qr/the cluster key was not changed/,
	"$_ is removed")
  for $old, $other;
$cluster->join_node($_, $survivor) for qw(n4 n5);    # they must not get the ids of the removed ones
$cluster->begin_start($_) for $old, $other;
$cluster->until_true(sub { $cluster->sql_or_error($_, 'SELECT 1') }, "$_ runs") for $old, $other;
$cluster->pass_time(5);
is($cluster->sql($_, 'SELECT pg_is_in_recovery()'), 't', "$_ does not lead") for $old, $other;

undef $cluster;
done_testing();
