# The backup server, or one of its processes, is killed at random moments of backups, drills and removals; its disk is
# full, then read-only. No good backup is lost, no bad one is called good, and the leader goes on.
use strict;
use warnings;
use Test::More;
use HaBackup;
use HaNet;

my $hindrance = HaNet::own();
plan skip_all => "no namespaces: $hindrance" if $hindrance;

my $cluster = HaOps->new(nodes => 1, options => $HaBackup::QUICK . "pg_haops.election_timeout = 3s\n");
my $disk = $cluster->dir . '/disk';
mkdir $disk;
$cluster->run_ok('mount', '-t', 'tmpfs', '-o', 'size=4g', 'none', $disk);
my $backup = HaBackup->new($cluster, dir => "$disk/repository");
my $repository = $backup->dir;
END { my $status = $?; $backup->end if $backup; system('umount', '-l', $disk) if $disk; $? = $status }

sub is_sound
{
	my ($what) = @_;
	my ($status, $out, $err) = $backup->run('backups', '--verify');

	return is($status, 0, $what) || diag($out, $err, $backup->log);
}

$backup->start_writer;
$backup->start(qw(--full-every 3s --drill-every 4s --keep 1s --max-rate 100));
$backup->until_good(1);
my (%hit, @lost);
for my $round (1 .. HaOps::amount(10, 50))
{
	my %before = map { $_->{backup} => 1 } $backup->good;

	$cluster->pass_time(0.2 + rand 2);
	my %running = %{ $backup->processes };
	my $name = (sort keys %running)[ rand keys %running ];
	$name = 'all' if $round % 3 == 0;
	$hit{$name}++;
	kill 'KILL', $name eq 'all' ? values %running : $running{$name};
	if ($name eq 'all' || $name eq 'server')
	{
		$backup->stop('KILL');
		$backup->start;
	}
	delete $before{ $_->{backup} } for $backup->good;
	push @lost, grep { -e "$repository/base/$_" } keys %before;
	push @lost, "all in round $round" if !$backup->good;
}
note('killed: ' . join(', ', map { "$_ $hit{$_}" } sort keys %hit));
is("@lost", '', 'no good backup was lost');
$backup->stop;
$backup->start(qw(--drill-every never));
$backup->until_received;
$backup->take;
is_sound('all that is called good is sound, and the WAL has no hole');
is_deeply([ map { $_->{reason} } grep { $_->{verdict} eq 'failed' } @{ $backup->catalog->{drills} } ], [],
	'no drill has failed');
is(join(' ', grep { -e } glob "$repository/base/*.new $repository/base/*.old $repository/drill"), '',
	'nothing is left over');
is($backup->sql('SELECT count(*) FROM pg_stat_progress_basebackup'), 0, 'on the leader neither');

# ---- Full, to the last byte ----

my @good = map { $_->{backup} } $backup->good;
my ($used_kb) = `df --output=used -k $disk` =~ /(\d+)/;
$cluster->run_ok('mount', '-o', 'remount,size=' . ($used_kb + 2048) . 'k', $disk);
$cluster->run('dd', 'if=/dev/zero', "of=$disk/filler", 'bs=64k');
$backup->until_sql("SELECT state = 'full' FROM haops.backup_server", 'it says that it is full');
$backup->fill_segment for 1 .. 2;
is($backup->drill->{verdict}, 'not_tried', 'a drill without room is not tried');
$cluster->run_ok('mount', '-o', 'remount,size=4g', $disk);
$backup->until_received;
is_sound('with room it goes on, without a hole');

$backup->stop;
$cluster->run_ok('mount', '-o', 'remount,ro', $disk);
$backup->start;
$backup->until_sql("SELECT reason ~ 'Read-only' FROM haops.backup_server", 'it says that it is read-only');
like($backup->ask_at('latest', 'SELECT count(*) FROM t'), qr/^\d+$/, 'a read-only repository can be restored');
$backup->stop_writer;
$cluster->run_ok('mount', '-o', 'remount,rw', $disk);
$backup->until_received;
is($backup->ask_at('latest', 'SELECT count(*) FROM t'), $backup->sql('SELECT count(*) FROM t'),
	'then every row is there');
unlike($cluster->log_of('n1'), qr/PANIC|lost its lease/, 'the leader never stopped');
done_testing();
