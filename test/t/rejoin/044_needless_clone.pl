# A member lacks WAL, and its clones fail. The archive comes back during a pause: no clone is wanted any more.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, options => <<'CONF');
pg_haops.election_timeout = 1s
pg_haops.heartbeat_interval = 100ms
pg_haops.auto_clone = on
autovacuum = off
max_slot_wal_keep_size = 16MB
wal_keep_size = 0
min_wal_size = 32MB
max_wal_size = 32MB
archive_mode = on
archive_command = 'gzip -1 <%p >$HAOPS_STAND_INS/archived_%f'
restore_command = 'test -e $HAOPS_STAND_INS/up && gunzip <$HAOPS_STAND_INS/archived_%f >%p'
CONF
my $leader = $cluster->until_writable;
my ($standby) = $cluster->others($leader);

$cluster->until_streaming($standby, $leader);
$cluster->stop($standby);
for (1 .. 5)
{
	$cluster->sql($leader, "SELECT pg_logical_emit_message(true, 'a', 'b')");
	my $done = $cluster->sql($leader, 'SELECT pg_walfile_name(pg_switch_wal())');
	$cluster->until_true(sub { $cluster->sql($leader, 'SELECT last_archived_wal FROM pg_stat_archiver') ge $done },
		'it is archived');
	$cluster->sql($leader, 'CHECKPOINT');
}
$cluster->replace_program('pg_basebackup', 'echo "pg_basebackup: error: No space left on device" >&2; exit 1');
$cluster->begin_start($standby);
$cluster->until_true(sub { $cluster->log_of($standby) =~ /retrying in 16 s/ }, 'the pause is long', 90);
my $from = length $cluster->log_of($standby);
$cluster->pass_time(4);    # it has asked for the next clone
$cluster->run_ok('touch', $cluster->dir . '/up');
$cluster->until_streaming($standby, $leader);
is(($cluster->run('pg_haops', 'status', '--wait', 5, '--data', $cluster->data($leader)))[0], 0, 'the cluster is ready');
$cluster->pass_time(13);
unlike(substr($cluster->log_of($standby), $from), qr/cloning from/, 'and the member stays');

undef $cluster;
done_testing();
