# In a switchover our own workers write no WAL behind its end, nor does a checkpointer that waits for a command; and
# sessions are told who leads next.
use strict;
use warnings;
use HaOps;
use Test::More;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 0,
	options => join "\n", map { "pg_haops.${_}_interval = 1s" } qw(health settings indexes));
my ($old, $new) = qw(n1 n2);

sub until_seen
{
	my ($name, $what) = @_;
	my $query = "SELECT count(*) FROM pg_stat_activity WHERE $what";
	return $cluster->until_true(sub { $cluster->sql($name, $query) }, $what);
}

# Returns the old leader's log, up to where it follows.
sub hand_over
{
	my ($how) = @_;
	my $from = length $cluster->log_of($old);

	$how->();
	$cluster->until_writable(20, $new);
	$cluster->until_streaming($old, $new);
	($old, $new) = ($new, $old);
	return substr($cluster->log_of($new), $from);
}
sub by_program { return $cluster->run_ok('pg_haops', 'switchover', '--data', $cluster->data($old)) }

$cluster->sql($old, q{CREATE EXTENSION pg_haops;
	DO $$ BEGIN FOR i IN 1 .. 300 LOOP EXECUTE format('CREATE TABLE t%s (i int PRIMARY KEY)', i); END LOOP; END $$});
$cluster->sql($new, $_) for "ALTER SYSTEM SET archive_cleanup_command = 'tail -f /dev/null'", 'SELECT pg_reload_conf()';
$cluster->sql($old, 'CHECKPOINT');
$cluster->until_true(sub {
	$cluster->sql($new, "SELECT pg_last_wal_replay_lsn() > '"
		  . $cluster->sql($old, 'SELECT checkpoint_lsn FROM pg_control_checkpoint()') . "'") eq 't' }, 'replayed');
my $restartpoint = $cluster->session($new);
$restartpoint->begin('CHECKPOINT');
until_seen($new, "wait_event = 'ArchiveCleanupCommand'");

my $client = $cluster->client($old, 'SELECT pg_sleep(60)');
until_seen($old, "wait_event = 'PgSleep'");
until_seen($old, "backend_type = 'pg_haops alerts'");
$cluster->spawn('backup', qw(pg_basebackup -t blackhole -X none -c fast -r 1M -h), $cluster->dir, '-p',
	$cluster->node($old)->{port});
until_seen($old, "query ~ '^BASE_BACKUP'");
my $log = hand_over(\&by_program);
$client->{run}->finish;
like($client->{err}, qr/FATAL.*\nDETAIL: +This server hands the leadership over to member "n2" at 127/,
	'a session is told who leads next');
like($log, qr/terminating background worker "pg_haops alerts"/, 'our workers are ended with the sessions');
ok($cluster->until_logged('backup', qr/hands the leadership over/), 'so is a backup, whose end would write WAL');

unlike(hand_over(\&by_program), qr/rewinding|recalcitrant/, 'a checkpointer that waits costs no rewind');

for my $round (1 .. 3)
{
	my $session = $cluster->session($old);

	$cluster->pass_time(3);	# R10: it was just started
	$session->do(q{DO $$ BEGIN
		WHILE NOT EXISTS (SELECT FROM pg_stat_activity WHERE backend_type = 'pg_haops monitor job')
		LOOP PERFORM pg_stat_clear_snapshot(), pg_sleep(0.005); END LOOP; END $$});
	unlike(hand_over(sub { $session->error("SELECT haops.switchover('$new')") }), qr/rewinding/,
		"nor does a job of the monitor ($round)");
}

# A commit that can't be refused any more waits at the closed gate only until its session is ended.
$cluster->sql($old, $_) for 'CREATE DATABASE d', "ALTER SYSTEM SET pg_haops.fence_wait = '60s'",
  'SELECT pg_reload_conf()';
my $late = $cluster->session($old);
my $from = length $cluster->log_of($old);
$late->begin(q{DO $$ BEGIN ALTER DATABASE d CONNECTION LIMIT 5;
	WHILE current_setting('transaction_read_only') = 'off' LOOP PERFORM pg_sleep(0.01); END LOOP; END $$});
until_seen($old, "wait_event = 'PgSleep'");
kill 'STOP', $cluster->ha_worker($old);
ok(eval { $cluster->until_true(sub { !kill 0, $late->pid }, 'it ends', 20) }, 'such a commit ends with its session');
like(substr($cluster->log_of($old), $from), qr/committed on this server, but/, 'and is made');
kill 'CONT', $cluster->ha_worker($old);

undef $cluster;
done_testing();
