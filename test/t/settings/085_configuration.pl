# What stands in postgresql.conf. A misspelled setting: PostgreSQL runs on, and would not start again; the cluster says
# so, and a leader does not hand over, because that restarts its server. And what a member acknowledges is on its disk,
# whatever is set.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 3,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\npg_haops.fence_wait = 100ms\n");
my $leader = $cluster->until_writable;
my ($other, $third) = $cluster->others($leader);
my $status = sub { return ($cluster->run('pg_haops', 'status', '--data', $cluster->data($other)))[1] };

sub misspell
{
	my ($name) = @_;

	open(my $conf, '>>', $cluster->data($name) . '/postgresql.conf') or die $!;
	print $conf "wrk_mem = 64MB\n";
	close $conf;
	return;
}

sub mend { return $cluster->run_ok('sed', '-i', 's/^wrk_mem.*//', $cluster->data($_[0]) . '/postgresql.conf') }

$cluster->until_streaming($_, $leader) for $other, $third;
misspell($leader);
my $told = qr/^$leader: the member is not fit to restart or to take over: .*"wrk_mem" in file .* line \d+$/m;
$cluster->until_true(sub { $status->() =~ $told }, 'status names the line');
my ($code, $out, $err) = $cluster->run('pg_haops', 'switchover', '--data', $cluster->data($leader));
is($code, 1, 'the leader does not hand over');
like($err, qr/the leader's configuration files have errors: its server would not start again/, 'and says why');
mend($leader);
misspell($third);
$cluster->until_true(sub { $status->() =~ /^$third: the member is not fit to restart or to take over/m }, 'a standby');
($code, $out, $err) = $cluster->run('pg_haops', 'switchover', '--to', $third, '--data', $cluster->data($leader));
is($code, 1, 'nor to such a standby') or diag $out;
mend($third);
$cluster->until_true(sub { $status->() !~ /not fit to restart/ }, 'mended');
$cluster->until_ready($leader);    # the leader learns it by another message than $other
($code, $out, $err) = $cluster->run('pg_haops', 'switchover', '--to', $third, '--data', $cluster->data($leader));
is($code, 0, 'when they are mended it does') or diag $err;

my $reader = $cluster->until_writable;
my ($standby) = grep { $_ ne $reader } $cluster->names;
$cluster->until_streaming($standby, $reader);
my $method = $cluster->sql($standby, 'SHOW wal_sync_method');
$cluster->sql($standby, "ALTER SYSTEM SET $_")
  for 'fsync = off', 'full_page_writes = off', 'wal_sync_method = open_sync', 'work_mem = 5000';
$cluster->sql($standby, 'SELECT pg_reload_conf()');
$cluster->until_true(sub { $cluster->sql($standby, 'SHOW work_mem') eq '5000kB' }, 'the configuration is read');
is($cluster->sql($standby, "SHOW $_"), 'on', "$_ stays on") for 'fsync', 'full_page_writes';
is($cluster->sql($standby, 'SHOW wal_sync_method'), $method, 'and in the same way as long as it runs');
$cluster->stop($standby);
$cluster->start($standby);
is($cluster->sql($standby, 'SHOW fsync'), 'on', 'so it does after a restart');
is($cluster->sql($standby, 'SHOW wal_sync_method'), 'open_sync', 'but in the new way');

undef $cluster;
done_testing();
