# S49: auto_clone makes no copy while the WAL can still come: when the leader can't read it for a while, and when the
# archive is slow or fails. An archive that goes on failing is given up.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, options => <<'CONF');
pg_haops.election_timeout = 1s
pg_haops.heartbeat_interval = 100ms
pg_haops.auto_clone = on
autovacuum = off
max_slot_wal_keep_size = 48MB
wal_keep_size = 0
min_wal_size = 32MB
max_wal_size = 32MB
archive_mode = on
archive_command = 'gzip -1 <%p >$HAOPS_STAND_INS/archived_%f'
CONF
my $leader = $cluster->until_writable;
my ($standby) = $cluster->others($leader);
my $dir = $cluster->dir;

# The standby is stopped, and misses so many segments. Returns their names.
sub miss
{
	my ($count) = @_;

	$cluster->until_streaming($standby, $leader);
	$cluster->stop($standby);
	return map {
		$cluster->sql($leader, "SELECT pg_logical_emit_message(true, 'a', 'b')");
		my $done = $cluster->sql($leader, 'SELECT pg_walfile_name(pg_switch_wal())');
		$cluster->until_true(
			sub { $cluster->sql($leader, 'SELECT last_archived_wal FROM pg_stat_archiver') ge $done },
				'it is archived');
		$cluster->sql($leader, 'CHECKPOINT');
		$done;
	} 1 .. $count;
}

sub clones { return scalar(() = $cluster->log_of($standby) =~ /cloning from/g) }

my $file = $cluster->data($leader) . '/pg_wal/' . (miss(1))[0];
chmod 0, $file or die $!;
$cluster->begin_start($standby);
$cluster->until_logged($standby, qr/Permission denied/);
$cluster->pass_time(6);
chmod 0600, $file;
$cluster->until_streaming($standby, $leader);
is(clones(), 0, 'no clone for a file that the leader could not read');

my @missed = miss(6);
$cluster->run_ok('sed', '-i', "1i restore_command = 'sh $dir/restore %f %p'",
	$cluster->data($standby) . '/postgresql.conf');
open(my $script, '>', "$dir/restore") or die $!;
print $script "test \$1 != $missed[1] || timeout 6 tail -f /dev/null\n",
  "test \$1 != $missed[2] || test -e $dir/failed || { touch $dir/failed; exit 1; }\n",
  "test ! -e $dir/lost && gunzip <$dir/archived_\$1 >\$2\n";
close $script;
$cluster->begin_start($standby);
$cluster->until_true(sub { -e "$dir/failed" || clones() }, 'the archive fails once');
$cluster->until_streaming($standby, $leader);
is(clones(), 0, 'nor for an archive that is slow, or fails once');

miss(6);
$cluster->run_ok('touch', "$dir/lost");
$cluster->begin_start($standby);
$cluster->until_true(\&clones, 'it gives the archive up', 60);
$cluster->until_streaming($standby, $leader);
is(clones(), 1, 'but for one that is lost');

undef $cluster;
done_testing();
