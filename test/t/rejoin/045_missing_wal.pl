# A rewind fetches WAL that the members have removed, and a member keeps its slot while it replays a copy's WAL.
use strict;
use warnings;
use Test::More;
use HaBackup;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, lossy => 1, options => $HaBackup::QUICK . <<'CONF');
pg_haops.auto_clone = off
wal_keep_size = 32MB
min_wal_size = 32MB
max_slot_wal_keep_size = 64MB
archive_mode = on
archive_command = 'cp --sparse=always %p $HAOPS_STAND_INS/%f'
CONF
my $backup = HaBackup->new($cluster);
my $dir = $cluster->dir;
my $leader = $cluster->until_writable;
my $rows = 'SELECT count(*), sum(id) FROM t';

# Returns the old leader, whose fork the new one has no WAL for. $kept waits until a segment may go.
sub diverge
{
	my ($kept) = @_;
	my $old = $leader;

	$cluster->until_replayed($old, $cluster->others($old));
	$cluster->until_ready($old);
	kill 'STOP', split /\n/, $cluster->sql($old, 'SELECT pid FROM pg_stat_replication');
	$cluster->sql($old, 'INSERT INTO t VALUES (-1)');
	$cluster->power_off($old);
	$leader = $cluster->until_writable(60, $cluster->others($old));
	my @files;
	while (!@files || -e $cluster->data($leader) . "/pg_wal/$files[0]")
	{
		push @files, $backup->fill_segment;
		$cluster->until_true(sub { -e "$kept/$files[-1]" }, 'the segment is kept elsewhere');
		$backup->sql('CHECKPOINT');
	}
	return $old;
}

sub rejoins
{
	my ($name, $source) = @_;

	$cluster->start($name);
	$cluster->until_streaming($name, $leader);
	$cluster->until_replayed($leader, $name);
	is($cluster->sql($name, $rows), $backup->sql($rows), "$name has the leader's rows");
	return like($cluster->log_of($name), qr/fetched \w{24} from the $source/, "with WAL from the $source");
}

$backup->sql('CHECKPOINT');
my ($common) = map { $backup->fill_segment } 1, 2;
$cluster->until_true(sub { -e "$dir/$common" }, 'the last common checkpoint is archived');
my $old = diverge($dir);
$cluster->run_ok('sed', '-i', "1i restore_command = 'cp $dir/%f %p'", $cluster->data($old) . '/postgresql.conf');
$cluster->replace_program('pg_rewind', "mkdir $dir/once 2>/dev/null && rm " . $cluster->data($old) . "/pg_wal/$common");
rejoins($old, 'archive');
like($cluster->log_of($old), qr/fetched $common/, 'also its own WAL from before the fork');

$backup->start(qw(--drill-every never));
$backup->until_good(1);
rejoins(diverge($backup->dir . '/notes/seals'), 'backup server');
is($backup->sql('SELECT count(*) FROM pg_ls_tmpdir()'), 0, 'which leaves no file on the leader');
$backup->stop;

# As after a clone, the member starts with WAL to replay. The delay stands for a slow replay.
my ($standby) = $cluster->others($leader);
my $slot = "FROM pg_replication_slots WHERE slot_name = 'pg_haops_$standby'";

sub write_and_remove
{
	my $lsn = $backup->sql('SELECT pg_current_wal_lsn()');

	$backup->fill_segment;
	$backup->until_sql("SELECT restart_lsn > '$lsn' $slot", 'the slot moves on');
	return $backup->sql('CHECKPOINT');
}

$cluster->sql($standby, $_) for "ALTER SYSTEM SET recovery_min_apply_delay = '1h'", 'SELECT pg_reload_conf()';
write_and_remove() for 1 .. 6;
$cluster->stop($standby);
$cluster->start($standby);
write_and_remove() for 1 .. 7;
$cluster->sql($standby, $_) for 'ALTER SYSTEM RESET recovery_min_apply_delay', 'SELECT pg_reload_conf()';
$cluster->until_streaming($standby, $leader);
$cluster->until_replayed($leader, $standby);
is($cluster->sql($standby, $rows), $backup->sql($rows), 'it catches up with more WAL than a slot keeps');
done_testing();
