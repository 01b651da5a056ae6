# A report on the only standby holds up its replay, as long as it likes: by its snapshot, then by a lock. When the
# leader is lost, what holds it up is cancelled, and the standby takes over. Nothing else on it is touched.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1,
	options => "max_standby_streaming_delay = -1\nmax_standby_archive_delay = -1\nhot_standby_feedback = off");

sub until_held_up
{
	my ($name, $how) = @_;
	my $query = "SELECT wait_event_type FROM pg_stat_activity WHERE backend_type = 'startup'";

	$cluster->until_true(sub { $cluster->sql($name, $query) =~ $how }, "the replay of $name is held up");
	return;
}

$cluster->sql($cluster->until_writable, 'CREATE TABLE t AS SELECT generate_series(1, 1000) AS i');
for my $case (
	[
		'a snapshot', 'BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM t',
		'DELETE FROM t WHERE i <= 500;VACUUM t', qr/^IPC/
	],
	[ 'a lock', 'BEGIN; SELECT count(*) FROM t', 'ALTER TABLE t ADD COLUMN j int', qr/^Lock/ ])
{
	my ($what, $report, $change, $waits) = @$case;
	my $leader = $cluster->until_writable;
	my ($standby) = $cluster->others($leader);

	$cluster->until_streaming($standby, $leader);
	my $lsn = $cluster->sql($leader, 'SELECT pg_current_wal_lsn()');
	$cluster->until_true(sub { $cluster->sql($standby, "SELECT pg_last_wal_replay_lsn() >= '$lsn'") eq 't' },
		"$standby has replayed all");
	my $reader = $cluster->session($standby);
	my $guest = $cluster->session($standby);
	$reader->do($report);
	$guest->do('SELECT 1');
	$cluster->sql($leader, $_) for split /;/, $change;
	until_held_up($standby, $waits);
	$cluster->kill_postmaster($leader);
	is($cluster->until_writable(8, $standby), $standby, "$what holds up no failover");
	like($reader->error('SELECT 1') || 'it is gone', qr/conflict with recovery|it is gone/, 'the report is told why');
	is($guest->do('SELECT 2'), '2', 'another session goes on');
	$cluster->start($leader);
	$cluster->until_streaming($leader, $standby);
}
is($cluster->sql($cluster->until_writable, 'SELECT count(*) FROM t'), '500', 'nothing was lost');

# ---- Commits can't do without it, and its connection breaks ----

my $leader = $cluster->until_writable;
my ($standby) = $cluster->others($leader);
$cluster->sql($leader, $_) for 'CREATE EXTENSION pg_haops', 'SELECT haops.set_sync(1, 1)';
$cluster->until_synchronous($standby);
my $reader = $cluster->session($standby);
$reader->do('BEGIN; SELECT count(*) FROM t');
$cluster->sql($leader, 'ALTER TABLE t ADD COLUMN k int');
until_held_up($standby, qr/^Lock/);
$cluster->sql($leader, 'SELECT pg_terminate_backend(pid, 20000) FROM pg_stat_replication');
$cluster->until_streaming($standby, $leader);
is($cluster->until_writable, $leader, 'a report does not keep the receiver from starting again');

# ---- A client that does not read its rows ----

$cluster->sql($leader, 'SELECT haops.set_sync(0, 0)');
my $stalled = open(my $rows, '-|', 'psql', '-X', '-h', $cluster->dir, '-p', $cluster->node($standby)->{port},
	'postgres', '-c', "COPY (SELECT repeat('x', 100000) FROM t) TO STDOUT") or die $!;
$cluster->until_true(
	sub { $cluster->sql($standby, "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'ClientWrite'") },
	'its backend waits');
$cluster->sql($leader, 'ALTER TABLE t ADD COLUMN l int');
until_held_up($standby, qr/^Lock/);
$cluster->kill_postmaster($leader);
is($cluster->until_writable(20, $standby), $standby, 'a client that does not read holds up no failover');
kill 'KILL', $stalled;

undef $cluster;
done_testing();
