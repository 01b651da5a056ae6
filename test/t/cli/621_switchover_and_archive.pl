# A switchover leaves no gap in the archive, and does not stake the majority on an untried setting.
use strict;
use warnings;
use Test::More;
use File::Temp;
use HaOps;

my $archive = File::Temp::tempdir('haops_archive_XXXXXX', TMPDIR => 1, CLEANUP => 1);
my $cluster = HaOps->new(nodes => 3, lossy => 1,
	options => "archive_mode = on\narchive_command = 'test ! -f $archive/%f && "
	  . "head -c 9 %p >$archive/%f && while test -e $archive/hold; do timeout 0.1 tail -f /dev/null || :; done && "
	  . "cp %p $archive/%f'");
$cluster->until_writable;
$HaOps::RACES = 1;    # an archive command that is held is cut off after 10 s

sub told { return join ' ', $cluster->run('pg_haops', @_, '--data', $cluster->data('n1')) }
sub hold { $cluster->run_ok('touch', "$archive/hold") }

sub segment
{
	$cluster->sql($_[0], 'CREATE TABLE t (); DROP TABLE t');
	return $cluster->sql($_[0], 'SELECT pg_walfile_name(pg_switch_wal())');
}

sub all_archived
{
	my @files = @_;
	unlink "$archive/hold";
	return $cluster->until_true(sub { !grep { (-s "$archive/$_" // 0) < 1e6 } @files }, 'all is archived');
}

for my $name (qw(n2 n3))
{
	my $wal = $cluster->data($name) . '/pg_wal';
	my ($first) = map { m{(\w{24})$} } glob "$wal/0*";
	ok(-e "$wal/archive_status/$first.done", "$name will not archive the WAL of its copy again");
}
told(qw(status --wait 60));
hold();
my @files = map { segment('n1') } 1, 2;
like(told(qw(switchover --to n2)), qr/^0/, 'one file is under way, and one waits');
ok(all_archived(@files), 'both are archived');

told(qw(status --wait 60));
hold();
@files = map { segment('n2') } 1 .. 4;
like(told(qw(switchover --timeout 2), @$_), qr/^1 .*gap.*--skip-archive/s, "not with more: @$_") for [], ['--dry-run'];
like(told(qw(restart --rolling --timeout 2)), qr/^1 .*no member was stopped: .*gap/s, 'a rolling restart asks first');
like(told(qw(switchover --to n1 --skip-archive)), qr/^0/, 'unless that is meant');
ok(all_archived(@files), 'and they come later, too');

told(qw(status --wait 60));
hold();
@files = map { segment('n1') } 1, 2;
$cluster->until_replayed('n1', qw(n2 n3));
kill 'STOP', split /\n/, $cluster->sql('n1', 'SELECT pid FROM pg_stat_replication');
$cluster->sql('n1', 'CREATE TABLE lost ()');
my $archiver = $cluster->sql('n1', "SELECT pid FROM pg_stat_activity WHERE backend_type = 'archiver'");
kill 'KILL', $cluster->pids('n1'), -$archiver;
unlink "$archive/hold", grep { -s == 9 } glob "$archive/*";
my $leader = $cluster->until_writable;
$cluster->start('n1');
ok(all_archived(@files), 'also after a crash');

told(qw(status --wait 60));
told(qw(config set max_files_per_process=900));
$cluster->stop($leader eq 'n2' ? 'n3' : 'n2');
ok($cluster->until_true(
			sub { told(qw(switchover --dry-run)) =~ /$leader would restart .*max_files.*no majority remains without/ },
		'it refuses'),
	'a setting that may keep the old leader down');
done_testing();
