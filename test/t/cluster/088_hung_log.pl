# Nobody reads the log any more: its directory lies on a disk that hangs. On a leader that logs each statement all
# clients hang, and another member takes over. On a standby it holds up the WAL receiver, which does not hold up an
# election.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 3, options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\n"
	  . "pg_haops.fence_wait = 100ms\npg_haops.stall_limit = 5s\nlogging_collector = on\nlog_statement = all\n");

sub logger
{
	my ($name) = @_;
	my $postmaster = $cluster->postmaster($name);

	return map { /(\d+)/ } grep { /logger/ } `ps -o pid=,args= --ppid $postmaster`;
}

sub hang_log
{
	my ($name) = @_;
	my ($pid) = logger($name);

	# Each line leaves most of a page of the pipe empty, so that short ones still get in.
	kill 'STOP', $pid;
	return ($pid, map { $cluster->client($name, 'SELECT 1 /* ' . ('x' x 4060) . ' */') } 1 .. 12);
}

my $old = $cluster->until_writable;
$cluster->until_streaming($_, $old) for $cluster->others($old);
my ($pid, @clients) = hang_log($old);
my $new = $cluster->until_writable(30, $cluster->others($old));
ok($new, 'the leader is replaced');
kill 'CONT', $pid;
$cluster->until_streaming($_, $new) for $cluster->others($new);
pass('and follows when its log can be written');

my ($healthy) = grep { $_ ne $old } $cluster->others($new);
($pid) = hang_log($old);
$cluster->pass_time(3);
kill 'KILL', $cluster->pids($new);
is($cluster->until_writable(40, $healthy), $healthy, 'a standby whose log hangs does not prevent a failover');
kill 'CONT', $pid;
$cluster->until_streaming($old, $healthy);

undef $cluster;
done_testing();
