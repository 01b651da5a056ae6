# R13, R29: under a pause the leader loses its power in the midst of a record, of which the standbys hold the beginning.
# They may not campaign, and must not refuse it for those bytes.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 3, sync => 1, options => 'autovacuum = off');
my $leader = $cluster->until_writable;
my ($standby) = $cluster->others($leader);
my $ahead = 'pg_last_wal_receive_lsn() - pg_last_wal_replay_lsn() > 1e6';
my $torn = 0;

$cluster->run_ok('pg_haops', 'pause', '--data', $cluster->data($leader));
for (my $try = 0; $try < 8 && !$torn; $try++)
{
	my @processes = $cluster->pids($leader);
	my $watcher = $cluster->session($standby);
	my $writer = $cluster->session($leader);

	$watcher->begin("DO \$\$ BEGIN WHILE NOT $ahead LOOP END LOOP; END \$\$");
	$writer->begin("SELECT pg_logical_emit_message(true, 'long', repeat('a', 100000000))");
	$watcher->finish;
	kill 'KILL', $writer->pid, @processes;
	$cluster->until_true(sub { !$cluster->postmaster($leader) }, 'it has lost its power');
	my $received = $cluster->sql($standby, 'SELECT pg_last_wal_receive_lsn()');
	$cluster->begin_start($leader);
	is($cluster->until_writable(60, $leader), $leader, 'it leads again');
	$torn = $cluster->sql($leader, "SELECT pg_last_wal_replay_lsn() < '$received'") eq 't';
	$cluster->until_streaming($standby, $leader);
}
ok($torn, 'with less WAL than the standby had received');

# The file is not flushed, and its server reads it before the library can write it anew.
$cluster->stop($standby);
truncate $cluster->data($standby) . '/pg_haops/pgsql_tmp/server.conf', 0 or die $!;
$cluster->start($standby);
$cluster->until_streaming($standby, $leader);
pass('a server.conf that was torn can be emptied');

undef $cluster;
done_testing();
