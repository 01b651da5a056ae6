# Two changes of the leader within one segment of WAL, and an archive: the timeline between the two has lost its file. A
# standby that was away meanwhile needs that segment of the oldest timeline, and follows all the same.
use strict;
use warnings;
use File::Temp;
use Test::More;
use HaOps;

my $archive = File::Temp::tempdir('haops_archive_XXXXXX', TMPDIR => 1, CLEANUP => 1);
my $cluster = HaOps->new(nodes => 3, options => "pg_haops.election_timeout = 1s\n" .
	"pg_haops.heartbeat_interval = 100ms\nautovacuum = off\narchive_mode = on\narchive_library = 'pg_haops'\n" .
	"pg_haops.archive_command = 'cp %p $archive/%f'\n");
my $first = $cluster->until_writable;
my ($second, $away) = $cluster->others($first);

$cluster->until_streaming($_, $first) for $second, $away;
$cluster->sql($first, $_) for 'CREATE TABLE t (i int)', 'SELECT pg_switch_wal()', 'CHECKPOINT',
	'INSERT INTO t VALUES (1)';
$cluster->until_true(sub { ($cluster->sql_or_error($away, 'SELECT count(*) FROM t') // '') eq '1' }, 'it has the row');
$cluster->stop($away);
for my $leader ($second, $first)
{
	my ($other) = grep { $_ ne $leader } $first, $second;

	$cluster->run_ok('pg_haops', 'switchover', '--to', $leader, '--data', $cluster->data($other));
	$cluster->until_writable(undef, $leader);
	$cluster->start($other) if !$cluster->lives($cluster->{server}{$other});
	$cluster->until_streaming($other, $leader);
	$cluster->sql($leader, 'INSERT INTO t VALUES (2)');
}
$cluster->start($away);
$cluster->until_streaming($away, $first);
$cluster->until_true(sub { ($cluster->sql_or_error($away, 'SELECT count(*) FROM t') // '') eq '3' }, 'it has all');
pass('it follows');
is(join(' ', map { m{([0-9A-F]{8})[0-9A-F]{16}$} } grep { -s $_ != 16 * 1024 * 1024 } glob "$archive/*"), '',
	'and the archive has whole files');

undef $cluster;
done_testing();
