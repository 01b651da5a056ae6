# A standby catches up from the archive across a failover, and the first file of the new timeline can't be restored for
# a moment. It replays the old leader's file past the fork, up to a switch of the segment; and still comes back.
use strict;
use warnings;
use File::Temp ();
use Test::More;
use HaOps;

my $archive = File::Temp::tempdir(CLEANUP => 1);
my $cluster = HaOps->new(lossy => 1, nodes => 3, witnesses => 2, options => <<"END");
pg_haops.election_timeout = 1s
pg_haops.heartbeat_interval = 100ms
pg_haops.auto_clone = on
archive_mode = on
archive_library = 'pg_haops'
pg_haops.archive_command = 'gzip -1 <%p >$archive/part && mv $archive/part $archive/%f'
max_slot_wal_keep_size = 32MB
wal_keep_size = 0
min_wal_size = 32MB
END
my $old = $cluster->until_writable;
my ($new, $away) = $cluster->others($old);

# Returns the name of the segment, when it is archived.
sub end_segment
{
	my ($name, $value) = @_;

	$cluster->sql($name, "UPDATE t SET v = '$value'");
	my $segment = $cluster->sql($name, 'SELECT pg_walfile_name(pg_switch_wal())');
	$cluster->until_true(sub { -e "$archive/$segment" }, 'archived');
	$cluster->sql($name, 'CHECKPOINT');
	return $segment;
}

sub until_has
{
	my ($name, $value) = @_;
	return $cluster->until_true(sub { ($cluster->sql_or_error($name, 'TABLE t') // '') eq $value }, "$name has $value");
}

$cluster->sql($old, "CREATE TABLE t AS SELECT 'first' AS v");
$cluster->stop($away);
end_segment($old, $_) for 1 .. 2;
$cluster->sql($old, "UPDATE t SET v = 'common'");
until_has($new, 'common');
kill 'STOP', $cluster->sql($old, 'SELECT pid FROM pg_stat_replication');
end_segment($old, 'lost');
$cluster->power_off($old);
$cluster->until_writable(undef, $new);
my ($first) = map { end_segment($new, $_) } 1 .. 6;

rename "$archive/$first", "$archive/hidden" or die $!;
$cluster->run_ok('sed', '-i', "1i restore_command = 'test -e $archive/%f && zcat <$archive/%f >%p'",
	$cluster->data($away) . '/postgresql.conf');
$cluster->begin_start($away);
$cluster->until_logged($away, qr/not part of the cluster's/);
rename "$archive/hidden", "$archive/$first" or die $!;
$cluster->until_streaming($away, $new);
until_has($away, 6);
pass("it has the leader's rows");

undef $cluster;
done_testing();
