# R23: a planned switchover waits for the commits in flight, and answers them: whatever the new leader holds was
# acknowledged. In asynchronous and in synchronous mode.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms");
my $leader = $cluster->until_writable;
my ($other) = $cluster->others($leader);

$cluster->sql($leader, $_) for 'CREATE EXTENSION pg_haops', 'CREATE TABLE t (i int)';
open(my $script, '>', $cluster->dir . '/insert.sql') or die $!;
print $script "INSERT INTO t VALUES (1);\n";
close $script;

for my $sync (0, 1)
{
	$cluster->until_streaming($other, $leader);
	$cluster->sql($leader, "SELECT haops.set_sync($sync)");
	my $before = $cluster->sql($leader, 'SELECT count(*) FROM t');
	my ($out, $err) = ('', '');
	my $load = IPC::Run::start([ 'pgbench', '-n', '-c', 6, '-T', 30, '-f', $cluster->dir . '/insert.sql',
		'-h', $cluster->dir, '-p', $cluster->node($leader)->{port}, 'postgres' ], '<', '/dev/null', '>', \$out,
		'2>', \$err);
	$cluster->until_true(sub { $cluster->sql($leader, 'SELECT count(*) FROM t') > $before + 100 }, 'clients write');
	$cluster->run_ok('pg_haops', 'switchover', '--data', $cluster->data($leader));
	$load->finish;
	$cluster->until_writable(20, $other);
	my ($told) = $out =~ /actually processed: (\d+)/;
	is($cluster->sql($other, 'SELECT count(*) FROM t') - $before, $told,
		($sync ? '' : 'a') . 'synchronous: each row on the new leader was acknowledged');
	($leader, $other) = ($other, $leader);
}

undef $cluster;
done_testing();
