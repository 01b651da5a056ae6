# E31: while the old primary is away, a database is copied file by file, and its template changes afterwards. That
# record lies in the last segment of a timeline, which the next promotion renames for the archive.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(lossy => 1, nodes => 2, witnesses => 1,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\npg_haops.auto_clone = on\n"
	  . "archive_mode = on\narchive_library = 'pg_haops'\npg_haops.archive_command = 'true'");
my $old = $cluster->until_writable;
my ($new) = $cluster->others($old);

sub sql_in
{
	my ($name, $database, $statement) = @_;
	return $cluster->run_ok('psql', '-XAtq', '-h', $cluster->dir, '-p', $cluster->node($name)->{port}, $database,
		'-c', $statement);
}

kill 'STOP', $cluster->sql($old, 'SELECT pid FROM pg_stat_replication');
$cluster->sql($old, 'CREATE TABLE discarded ()');
$cluster->power_off($old);
$cluster->until_writable(undef, $new);
sql_in($new, 'template1', 'CREATE TABLE t AS SELECT generate_series(1, 1000)');
$cluster->sql($new, $_) for 'SELECT pg_switch_wal()', 'CREATE DATABASE copied STRATEGY file_copy';
sql_in($new, 'template1', 'INSERT INTO t SELECT generate_series(1, 5000); CHECKPOINT');
$cluster->stop($new);
$cluster->start($new);
$cluster->until_writable(undef, $new);
$cluster->begin_start($old);
$cluster->until_streaming($old, $new);
$cluster->until_true(sub { $cluster->sql_or_error($old, 'SELECT 1') }, 'it can be read');
like(sql_in($old, 'copied', 'SELECT count(*) FROM t'), qr/^1000$/, 'the copy has the rows that it has on the leader');

# ---- A rewind that is carried out leaves no file to be archived a second time ----

$cluster->sql($new, 'CREATE TABLE common ()');
$cluster->until_true(sub { defined $cluster->sql_or_error($old, 'TABLE common') }, 'it is replayed');
kill 'STOP', $cluster->sql($new, 'SELECT pid FROM pg_stat_replication');
$cluster->sql($new, 'CREATE TABLE discarded ()');
my $segment = $cluster->sql($new, 'SELECT pg_walfile_name(pg_switch_wal())');
$cluster->power_off($new);
$cluster->until_writable(undef, $old);
$cluster->begin_start($new);
$cluster->until_streaming($new, $old);
ok(-e $cluster->data($new) . "/pg_wal/archive_status/$segment.done", 'the file of the fork counts as archived');

undef $cluster;
done_testing();
