# What a server forgets in a crash ends no alert, and hides none; nor does first aid that cures nothing.
use strict;
use warnings;
use Test::More;
use HaAlerts;

my $story = HaAlerts->new(alone => 1, channels => { ops => 'webhook' },
	options => "shared_preload_libraries = 'pg_haops'\nfsync = off\n"
	  . "min_wal_size = 32MB\nmax_wal_size = 32MB\nwal_keep_size = 64MB\nrestart_after_crash = on");
my $server = $story->cluster;
my ($dir, $port) = ($server->dir, $server->node('n1')->{port});

sub becomes
{
	my ($rule, $state, $what) = @_;

	return ok($story->until_sql("SELECT count(*) FROM haops.alerts WHERE rule = '$rule' AND state = '$state'", $what),
		$what);
}

$story->sql("UPDATE haops.alert_rule SET enabled = true, every = '1 s', pending_for = '0', keep_firing_for = '0',
	threshold = 3 WHERE name IN ('sequence_ends', 'checkpoints_requested', 'lag_seconds')");

$story->sql("CREATE TABLE t (id serial PRIMARY KEY); SELECT setval('t_id_seq', 2147483647)");
becomes('sequence_ends', 'firing', 'a sequence ends');
$story->sql('ALTER SEQUENCE t_id_seq CYCLE');
becomes('sequence_ends', 'unknown', 'and is not cured by beginning again');

$story->sql("CREATE EXTENSION citext; CREATE TABLE job AS SELECT 'FAILED'::citext AS state;
	GRANT SELECT ON job TO haops_alerts");
for ([ plain => '=', qr/compares type public.citext/ ], [ own => 'OPERATOR(public.=)', qr/^$/ ])
{
	$story->rule($_->[0], summary => 'failed',
		query => "SELECT 99 AS value FROM public.job WHERE state $_->[1] 'failed'");
	like($server->{error}, $_->[2], "a rule is warned only when it would use another operator: $_->[1]");
}

my $ready = $server->data('n1') . '/pg_wal/archive_status/00000002.history.ready';
$server->run_ok('touch', '-d', 'yesterday', $ready);
is($story->sql("SELECT fires FROM haops.preview_alert('archive_failing')"), 'f', 'no archive fails that is off');

$story->sql(q{BEGIN; UPDATE haops.alert_rule SET enabled = true WHERE name = 'xid_age';
	SELECT haops.silence('1 h', 'known', '{"database": "scratch"}'); ROLLBACK});
like($server->{error}, qr/does not silence xid_age/, 'a silence says what it does not cover');

# As a backup server reports: first of failures, then of a repository that it can't read.
$story->sql(q{INSERT INTO haops_internal.backup_server (last_seen, since, archive_state, full_in_s)
		VALUES (now(), now(), 'differs', 60);
	INSERT INTO haops_internal.backup (state, started) VALUES ('failed', '2020-01-01'), ('good', NULL);
	INSERT INTO haops_internal.backup (backup, state, started) VALUES ('a', 'damaged', '2019-01-01');
	INSERT INTO haops_internal.drill (backup, target, verdict, started) VALUES ('b', 'latest', 'failed', '2020-01-01'),
		('b', 'before the damage', 'passed', '2020-01-02'), ('b', 'latest', 'not_tried', now());
	INSERT INTO haops_internal.restore_window
	VALUES ('2019-01-01', '2019-01-02', '0/1', '0/2', 'a', 'an old hole'),
		('2019-02-01', now(), '0/3', '0/4', 'b', NULL)});
my @rules = qw(backup_hole backup_failing backup_old drill_failed drill_not_tried drill_old archive_unreadable
  backup_disk_full backup_damaged);
$story->sql("UPDATE haops.alert_rule SET enabled = true, every = '1 s', pending_for = '0', keep_firing_for = '0'
	WHERE name = ANY (string_to_array('@rules', ' '))");
becomes($_, 'firing', "$_ fires") for @rules;
is( $story->sql("BEGIN; UPDATE haops_internal.alert SET fired_at = now() - interval '25 h';
		SELECT count(*) FROM haops.preview_alert('backup_hole') WHERE fires; ROLLBACK"),
	0, 'a hole is told for a day');
$story->sql("UPDATE haops_internal.backup_server SET reason = 'no such folder', archive_state = NULL;"
	  . join '', map { "DELETE FROM haops_internal.$_;" } qw(backup drill restore_window));
becomes($_, 'unknown', "$_ does not end with the repository") for @rules;
$story->sql("UPDATE haops_internal.backup_server SET reason = NULL, archive_state = 'readable'");
ok($story->until_sql("SELECT count(*) = 2 FROM haops_internal.alert WHERE reason ~ 'missing WAL'", 'both end'),
	'a gap is closed, not resolved');
ok($story->until_sql("SELECT count(*) FROM haops_internal.alert WHERE reason ~ 'no longer in the repository'",
	'it ends'),
	'and so is a damaged backup that has expired');
is($story->sql("SELECT count(*) FROM haops.alerts WHERE rule IN ('backup_old', 'drill_old')"), 2,
	'an empty repository has no new backup, and no drill');

$story->sql($_) for 'ALTER SYSTEM SET pg_haops.health_interval = 1', 'SELECT pg_reload_conf()';
$story->until_sql('SELECT count(*) FROM haops.cache_hit', 'a sample');
my $crashes = $server->session('n1');
kill 'KILL', $crashes->pid;
$server->until_logged('n1', qr/reinitializing.*ready to accept/s);
my $commits = 'SELECT commits FROM haops.cache_hit WHERE database = current_database()';
my $before = $story->sql($commits);
ok($story->until_sql("$commits AND commits > $before", 'a sample'), 'rates go on counting');

$story->sql("SELECT pg_logical_emit_message(true, '', repeat('x', 4000000)); CHECKPOINT") for 1 .. 12;
becomes('checkpoints_requested', 'firing', 'many checkpoints');

$server->run_ok(qw(pg_basebackup -R -c fast -N -h), $dir, '-p', $port, '-D', "$dir/copy");
$story->sql("INSERT INTO t VALUES ($_)") for 1, 2;
$server->kill_postmaster('n1');
$server->start('n1');
my $copy = $server->spawn('copy', 'postgres', '-D', "$dir/copy", '-k', "$dir/copy", '--listen_addresses=',
	'--shared_preload_libraries=', '--recovery_min_apply_delay=1h');
becomes('lag_seconds', 'firing', 'a standby that stands in WAL from before the crash is behind');
becomes('checkpoints_requested', 'unknown', 'and the checkpoints are not known to be fewer');
kill 'QUIT', $copy;
waitpid $copy, 0;
done_testing();
