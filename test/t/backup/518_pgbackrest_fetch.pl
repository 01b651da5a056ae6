# A stanza's WAL is fetched once, in parallel and only as far as needed, and no fetched file outlives its process.
use strict;
use warnings;
use Test::More;
use HaBackup;

plan skip_all => 'this pgBackRest is too old for this PostgreSQL'
	if HaOps->run_ok(qw(pgbackrest version)) =~ /2\.4[0-5]/ && HaOps->run_ok(qw(postgres -V)) !~ /\) 15/;

my $cluster = HaOps->new(nodes => 1, options => $HaBackup::QUICK . <<'CONF');
pg_haops.election_timeout = 3s
archive_mode = on
archive_command = 'pgbackrest --config=$PWD.conf --stanza=s archive-push %p'
CONF
my $backup = HaBackup->new($cluster);
my $dir = $cluster->dir;
my @pgbackrest = ('pgbackrest', "--config=$dir/n1.conf", '--stanza=s');
my $count = 'SELECT count(*) FROM t';

sub archived { return (glob "$dir/store/archive/s/*/*/$_[0]-*.lz4")[0] }
sub scratch { my @found = glob $backup->dir . '/wal/scratch.*'; return @found }
sub fetched { my @names = HaBackup::read_file("$dir/fetches") =~ /\b([0-9A-F]{24}) /g; return @names }

sub archive_segments
{
	my ($number) = @_;
	my @segments = map { $backup->fill_segment } 1 .. $number;

	$cluster->until_true(sub { archived($segments[-1]) }, "$segments[-1] is archived");
	return @segments;
}

sub set_clock
{
	my ($ahead_s) = @_;

	open(my $out, -e "$dir/clock" ? '+<' : '>', "$dir/clock") or die $!;
	syswrite $out, pack('q', $ahead_s);
	return close $out;
}

sub fetches_once
{
	my ($what, $replayed) = @_;
	my @names = fetched();

	is(scalar @names, scalar List::Util::uniq(@names), "$what fetches no file twice");
	ok(@names >= $replayed && @names <= 1.2 * $replayed, "$what fetches " . @names . " files to replay $replayed");
	is(scalar scratch(), 0, "$what leaves none of them");
	return HaBackup::write_file("$dir/fetches", '');
}

# Starts a command, and returns when it has fetched one file and waits for several others.
sub begin_held
{
	my ($held, @command) = @_;

	HaBackup::write_file("$dir/fetches", '');
	HaBackup::write_file("$dir/held.$_", '') for @$held;
	my $pid = $cluster->spawn('held', 'pg_haops', @command, '--dir', $backup->dir);

	$cluster->until_true(sub { (grep { -e "$dir/held.$_" } fetched()) >= 2 }, 'two fetches run at the same time');
	return $pid;
}

$cluster->run_ok($ENV{CC} // 'cc', qw(-shared -fPIC -O2 -o), "$dir/wall_clock.so", 'test/t/wall_clock.c');
set_clock(0);
$cluster->stop('n1');
{
	local @ENV{qw(LD_PRELOAD WALL_CLOCK)} = (HaOps::preload("$dir/wall_clock.so"), "$dir/clock");
	$cluster->start('n1');
}
$cluster->until_writable;
File::Path::make_path("$dir/store", "$dir/bin");
HaBackup::write_file("$dir/n1.conf", "[global]\nrepo1-path=$dir/store\nrepo1-retention-full=2\ncompress-type=lz4\n"
  . "repo1-bundle=y\nstart-fast=y\nlog-level-file=off\nlock-path=$dir/lock\n"
  . "[s]\npg1-path=$dir/n1\npg1-socket-path=$dir\npg1-port=" . $cluster->node('n1')->{port} . "\n");
$cluster->run_ok(@pgbackrest, 'stanza-create');
$cluster->run_ok(@pgbackrest, qw(backup --type=full));
my $first = $backup->sql('SELECT redo_wal_file FROM pg_control_checkpoint()');
my @before = archive_segments(20);
my $replayed = hex(substr $before[-1], -8) - hex(substr $first, -8) + 1;

$cluster->pass_time(2);    # pgBackRest and its storage tell times in whole seconds.
my ($target, $rows) = ($backup->now, $backup->sql($count));
$backup->sql("SELECT pg_create_restore_point('middle')");
my @after = archive_segments(12);

# The leader's clock is an hour ahead for several files, and is then set back across a target.
set_clock(3600);
archive_segments(5);
$cluster->pass_time(2);
set_clock(0);
$backup->sql('INSERT INTO t DEFAULT VALUES');
my $ambiguous = $backup->now;
archive_segments(1);
$cluster->stop('n1');
$cluster->run_ok(qw(pg_haops backups --stanza s --dir), $backup->dir, '--pgbackrest-config', "$dir/n1.conf");

# This pgBackRest notes each fetch, and never ends one whose file is held.
HaBackup::write_file("$dir/bin/pgbackrest", <<"SCRIPT");
#!/bin/sh
case " \$* " in *" archive-get "*)
	echo "\$*" | sed 's| /.*| |' >>'$dir/fetches'
	for word; do [ ! -e "$dir/held.\$word" ] || exec tail -f /dev/null; done
esac
PATH='$ENV{PATH}' exec pgbackrest "\$@"
SCRIPT
chmod 0755, "$dir/bin/pgbackrest";
local $ENV{PATH} = "$dir/bin:$ENV{PATH}";

is($backup->ask_at($target, $count), $rows, 'a restore to a time has the rows of that time');
like($backup->{said}, qr/fetching about \d+ WAL files.*plan:/s, 'it announces the fetching before the plan');
fetches_once('a restore', $replayed);
is($backup->drill('--to', $target)->{verdict}, 'passed', 'a drill passes');
fetches_once('a drill', $replayed);
is(($backup->run(qw(backups --commits), '2000-01-01 00:00', '--until', $target))[0], 0, 'commits are listed');
fetches_once('the list', $replayed);
is($backup->ask_at('middle', $count), $rows, 'a restore point is found in one pass and restored in a second');
is(scalar fetched(), scalar List::Util::uniq(fetched()), 'the second pass fetches nothing');
like($backup->ask_at($ambiguous, $count), qr/^refused: .*clock was set back/s, 'an ambiguous time is still refused');

# ---- Damage ----

HaBackup::flip_byte(archived($after[1]), (-s archived($after[1])) - 20);
is($backup->ask_at($target, $count), $rows, 'a damaged file that was fetched in advance does not stop a restore');
like($backup->ask_at('latest', $count), qr/^refused: .*$after[1].*use --to \S+ to restore the data before/s,
	'a damaged file that is needed is named with the last restorable position');

# ---- Signals ----

my @held = @before[ 3 .. 6 ];
for my $signal (qw(INT KILL))
{
	my $pid = begin_held(\@held, qw(restore --dry-run --to latest));

	is(sprintf('%o', (stat((scratch())[0]))[2] & oct 777), '700', 'the fetched files are private');
	kill $signal, $pid;
	ok($cluster->until_true(sub { !$cluster->lives($pid) && !scratch() }, 'all is removed'),
		"they are removed after SIG$signal");
}

my $pid = begin_held(\@held, qw(restore --dry-run --to latest));
my ($used) = scratch();
$backup->catalog;
ok(-d $used, 'another command leaves the files of a running one alone');
my @family = ($pid);
for (my $i = 0; $i < @family; $i++)
{
	kill 'STOP', $family[$i];
	push @family, split ' ', ($cluster->run(qw(ps -o pid= --ppid), $family[$i]))[1];
}
kill 'KILL', @family;
$cluster->until_true(sub { !$cluster->lives($pid) }, 'the restore has ended');
ok(-d $used, 'the files stay when all processes are killed at once');
ok($cluster->until_true(sub { $backup->catalog; !scratch() }, 'all is removed'), 'the next command removes them');
unlink glob "$dir/held.0*";

# ---- A disk without room for the fetched files ----

SKIP:
{
	skip 'no namespaces', 2 if system(qw(unshare --user --map-current-user --mount true)) != 0;

	# The filler leaves room for one file, but less than the reserve of a twentieth.
	my ($status, undef, $said) = $cluster->run(qw(unshare --user --map-current-user --mount --keep-caps sh -ec),
		'mkdir "$0"; mount -t tmpfs -o size=800m none "$0"; cp -a "$1/." "$0"; fallocate -l 762m "$0/filler"; shift;'
		  . ' exec setpriv --inh-caps=-all --ambient-caps=-all "$@"',
		"$dir/small", $backup->dir, qw(pg_haops restore --dir), "$dir/small", '--to', $target, '--data', "$dir/copy");

	like($said, qr/has room to keep only/, 'a restore says that the repository has no room');
	is($status == 0 ? $backup->ask_copy("$dir/copy", $count) : $said, $rows, 'and succeeds by fetching again');
}
done_testing();
