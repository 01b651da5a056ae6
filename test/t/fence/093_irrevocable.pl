# CREATE DATABASE can't be refused any more when it has copied its files. The lease ends meanwhile, and comes back in
# the same term: it is acknowledged when its standby has it, like every other commit, and not before.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 1, options => "pg_haops.election_timeout = 10s\n" .
	"pg_haops.fence_wait = 500ms\npg_haops.stall_limit = 0\nwal_sender_timeout = 0\nautovacuum = off\n" .
	'checkpoint_timeout = 1h');
my $leader = $cluster->until_writable;
my ($standby) = $cluster->others($leader);
$cluster->until_streaming($standby, $leader);
$cluster->sql($leader, $_) for 'CREATE EXTENSION pg_haops', 'SELECT haops.set_sync(1, 1)', 'CHECKPOINT';
my $checkpointer = $cluster->sql($leader, "SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'");
my @stopped = (split(' ', $cluster->sql($leader, "SELECT string_agg(pid::text, ' ') FROM pg_stat_replication")),
	$cluster->ha_worker($leader));

# It waits for a checkpoint until the lease has ended.
kill 'STOP', $checkpointer;
my $client = do
{
	local $ENV{PGOPTIONS} = '-c synchronous_commit=local';
	$cluster->client($leader, 'CREATE DATABASE d STRATEGY file_copy');
};
$cluster->until_true(sub {
		$cluster->sql($leader, "SELECT count(*) FROM pg_stat_activity WHERE wait_event LIKE 'Checkpoint%'")
	}, 'it waits');
kill 'STOP', @stopped;
$cluster->pass_time(8.2);
kill 'CONT', $checkpointer;
$cluster->until_true(sub { $cluster->sql($leader, "SELECT count(*) FROM pg_database WHERE datname = 'd'") },
	'it is committed');
kill 'CONT', $stopped[-1];
$cluster->until_true(sub { $cluster->sql($leader, 'SELECT open FROM haops.fence') eq 't' }, 'the lease is back');
$cluster->pass_time(2);
$client->{run}->pump_nb;
ok($client->{run}->pumpable, 'not acknowledged as long as no standby has it');
kill 'CONT', @stopped[0 .. $#stopped - 1];
ok($client->{run}->finish || $client->{err} =~ /without an acknowledgement of the commit/,
	'but then, or it is told that the outcome is not known') or diag $client->{err};

undef $cluster;
done_testing();
