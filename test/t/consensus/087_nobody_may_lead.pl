# The leader is lost, and the member that is ahead may not lead. Its replay is paused for a dump: the pause ends. It
# replays late on purpose: it lets the other one lead. Nobody else may lead but a member of priority 0: status says what
# to do.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(lossy => 1,
	nodes => 3, options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\n"
	  . "pg_haops.fence_wait = 100ms\nwal_sender_timeout = 0\n");
my $leader = $cluster->until_writable;

# One standby is ahead of the other.
sub lose_leader
{
	my ($ahead, $behind) = @_;
	my $sender = $cluster->sql($leader, "SELECT pid FROM pg_stat_replication WHERE application_name = '$behind'");

	kill 'STOP', $sender;
	$cluster->sql($leader, 'INSERT INTO t SELECT generate_series(1, 1000)');
	my $has_all = 'SELECT flush_lsn >= pg_current_wal_lsn() FROM pg_stat_replication WHERE application_name';
	$cluster->until_true(sub { $cluster->sql($leader, "$has_all = '$ahead'") eq 't' }, "$ahead is ahead");
	kill 'KILL', $cluster->pids($leader), $sender;
	$cluster->until_true(sub { !$cluster->postmaster($leader) }, "$leader is gone");
	return;
}

sub all_back
{
	my ($new) = @_;

	$cluster->begin_start($leader);
	$leader = $new;
	$cluster->until_streaming($_, $leader) for $cluster->others($leader);
	return $cluster->others($leader);
}

$cluster->sql($leader, $_) for 'CREATE EXTENSION pg_haops', 'CREATE TABLE t (i int)';
$cluster->until_streaming($_, $leader) for $cluster->others($leader);
my ($ahead, $behind) = $cluster->others($leader);
$cluster->sql($ahead, 'SELECT pg_wal_replay_pause()');
lose_leader($ahead, $behind);
is($cluster->until_writable(20, $ahead), $ahead, 'the pause of the replay ends, and the member leads');
like($cluster->sql($ahead, "SELECT string_agg(message, ' ') FROM haops.events"), qr/resumed the paused WAL replay/,
	'which an event tells');

($ahead, $behind) = all_back($ahead);
$cluster->sql($ahead, "ALTER SYSTEM SET recovery_min_apply_delay = '1h'");
$cluster->sql($ahead, 'SELECT pg_reload_conf()');
$cluster->until_true(sub { $cluster->sql($ahead, 'SHOW recovery_min_apply_delay') eq '1h' }, 'it replays late');
lose_leader($ahead, $behind);
is($cluster->until_writable(20, $behind), $behind, 'a member that replays late lets the other one lead');

$cluster->sql($ahead, 'ALTER SYSTEM RESET recovery_min_apply_delay');
$cluster->sql_or_error($ahead, 'SELECT pg_reload_conf()');    # it may leave for its rewind at once
my @standbys = all_back($behind);
$cluster->sql($leader, "SELECT haops.set_priority('$_', 0)") for @standbys;
$cluster->kill_postmaster($leader);
my $remedy = qr/  -> .*set_priority\('\w+', 100\) on it/;
my $told = qr/^(\w+) does not accept writes: its priority is 0, and no other member .*\n$remedy$/m;
my $last = $cluster->until_true(
	sub { ($cluster->run('pg_haops', 'status', '--data', $cluster->data($standbys[0])))[1] =~ $told ? $1 : '' },
	'status names the cause and the command');
$cluster->sql($last, "SELECT haops.set_priority('$last', 100)");
is($cluster->until_writable(10, $last), $last, 'which helps');

undef $cluster;
done_testing();
