# With default settings, two nodes at each of two sites and a witness survive the loss of the leader's site.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 4, witnesses => 1);

for my $name ($cluster->names)
{
	$cluster->until_true(sub { $cluster->status($name)->{k} == 2 }, "$name knows that commits wait for two");
}
$cluster->sql('n1', 'CREATE TABLE t (id int)');

# One standby of the other site lags, so the last commit is on only one node there.
my $sender = $cluster->sql('n1', "SELECT pid FROM pg_stat_replication WHERE application_name = 'n3'");
kill 'STOP', $sender;
$cluster->sql('n1', 'INSERT INTO t VALUES (1)');
$cluster->power_off($_) for qw(n2 n1);
my $leader = $cluster->until_writable;
like($leader, qr/^n[34]$/, 'the other site takes over');
is($cluster->sql($leader, 'INSERT INTO t VALUES (2); SELECT sum(id) FROM t'), 3, 'with every commit, and accepts more');

$cluster->start($_) for qw(n1 n2);
$cluster->until_synchronous($cluster->others($leader));
$cluster->run_ok(qw(pg_haops status --wait 60 --data), $cluster->data($leader));
like($cluster->sql($leader, 'SHOW synchronous_standby_names'), qr/^ANY 2/,
	'commits wait for two again when it is back');
$cluster->power_off($_) for qw(n3 n4);
is($cluster->sql($cluster->until_writable, 'SELECT sum(id) FROM t'), 3, 'so the second site can be lost, too');
done_testing();
