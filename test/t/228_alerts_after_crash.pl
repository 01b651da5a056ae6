# What a server forgets in a crash ends no alert, and hides none; nor does first aid that cures nothing.
# Rare: left to CI.
use strict;
use warnings;
use Test::More;
use HaAlerts;

my $story = HaAlerts->new(alone => 1, options => "shared_preload_libraries = 'pg_haops'\nfsync = off\n"
	  . "min_wal_size = 32MB\nmax_wal_size = 32MB\nwal_keep_size = 64MB");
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
