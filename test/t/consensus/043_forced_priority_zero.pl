# S88: the node at the second site has priority 0, and is forced when the first site is lost. It leads after a restart,
# too, until a member with a priority is back.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 3, options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms");
my @at_n3 = ('--data', $cluster->data('n3'));

$cluster->sql('n1', $_) for 'CREATE EXTENSION pg_haops', "SELECT haops.set_priority('n3', 0)";
$cluster->pass_time(1);
$cluster->power_off($_) for qw(n2 n1);
$cluster->until_true(
	sub { ($cluster->run('pg_haops', 'failover', '--force', '--yes-i-accept-loss', 'story', @at_n3))[0] == 0 },
	'forced');
$cluster->sql('n3', 'CREATE TABLE t AS SELECT 1 AS i');
$cluster->stop('n3');
$cluster->begin_start('n3');
is($cluster->until_writable(30, 'n3'), 'n3', 'the only voter leads again');

$cluster->begin_start($_) for qw(n1 n2);
$cluster->run_ok('pg_haops', 'status', '--wait', 90, @at_n3);
$cluster->stop('n3');
$cluster->begin_start('n3');
is($cluster->sql($cluster->until_writable(30, qw(n1 n2)), 'TABLE t'), 1, 'then the priorities count again');

undef $cluster;
done_testing();
