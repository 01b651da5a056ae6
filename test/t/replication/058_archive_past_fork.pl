# E18, S26: the archive has files of the old leader that go on after the point where the new one's timeline begins. A
# standby with a restore_command follows the new leader all the same, and what it does not hold is not acknowledged.
use strict;
use warnings;
use Test::More;
use File::Temp;
use HaOps;

my $archive = File::Temp::tempdir('haops_archive_XXXXXX', TMPDIR => 1, CLEANUP => 1);
my $cluster = HaOps->new(nodes => 3, sync => 1,
	options => "archive_mode = on\narchive_library = 'pg_haops'\npg_haops.archive_command = 'cp %p $archive/%f'\n"
	  . 'wal_sender_timeout = 0');
my $old = $cluster->until_writable;
my @others = $cluster->others($old);

# Where an administrator would have written it before there was a cluster: at the beginning of the file.
for my $name (@others)
{
	my $path = $cluster->data($name) . '/postgresql.conf';
	open(my $in, '<', $path) or die $!;
	my @lines = <$in>;
	open(my $out, '>', $path) or die $!;
	print $out "restore_command = 'cp $archive/%f %p'\n", @lines;
	close $out;
	$cluster->sql($name, 'SELECT pg_reload_conf()');
}
$cluster->until_streaming($_, $old) for @others;
$cluster->sql($old, 'CREATE TABLE t (i int)');
$cluster->sql($old, 'INSERT INTO t VALUES (1)');
$cluster->until_true(sub { ($cluster->sql_or_error($_, 'SELECT count(*) FROM t') // '') eq '1' }, "$_ has the row")
	for @others;

# The old leader is cut off from its standbys, not from the archive, as long as its lease lasts.
kill 'STOP', split /\n/, $cluster->sql($old, 'SELECT pid FROM pg_stat_replication');
my $load = $cluster->client($old, "BEGIN; CREATE TABLE bulk AS SELECT repeat('x', 500) FROM generate_series(1, 150000);"
	  . ' SELECT pg_sleep(600)');
my $before = () = glob "$archive/0*";
$cluster->until_true(sub { my $now = () = glob "$archive/0*"; $now >= $before + 2 }, 'its WAL is archived');
$cluster->freeze($old);

my $new = $cluster->until_writable(60, @others);
my ($standby) = grep { $_ ne $new } @others;
$cluster->until_streaming($standby, $new);
is($cluster->sql($new, 'INSERT INTO t VALUES (2) RETURNING i'), '2', 'a commit is acknowledged');
$cluster->until_true(sub { ($cluster->sql_or_error($standby, 'SELECT count(*) FROM t') // '') eq '2' },
	"$standby has the row");
pass('the other standby follows the new leader');

undef $cluster;
done_testing();
