# S91, E42: a tablespace's volume with old content looks whole to PostgreSQL. Such a member would be elected without
# acknowledged rows, and rewinds would copy the loss. What is right must not be taken for it.
use strict;
use warnings;
use Test::More;
use HaNet;
use HaVolumes;

my $hindrance = HaNet::own();
plan skip_all => "no namespaces: $hindrance" if $hindrance;
my $cluster = HaVolumes->new(nodes => 3);
my $disk = $cluster->dir . '/disk';
my $leader = $cluster->until_writable;
my ($first, $last) = sort $cluster->others($leader);
my $rows = 0;

sub home { return (glob "${disk}_$_[0]/fast/PG_*")[0] }
sub stamp_of_base { return join ' ', glob $cluster->data($_[0]) . '/base/pgsql_tmp.haops.*' }
sub process { return `pgrep -P @{[ $cluster->postmaster($_[0]) ]} -f '$_[1]'` + 0 || die "no $_[1]" }
sub snapshot { return $cluster->run_ok('cp', '-a', "${disk}_$_[0]/fast", "${disk}_$_[0]/$_[1]") }
sub all_well { return $cluster->run_ok('pg_haops', 'status', '--wait', 60, '--data', $cluster->data($leader)) }

sub clone
{
	my ($name) = @_;

	return $cluster->run_ok($cluster->inside($name, 'pg_haops', 'rejoin', '--clone', '--data', $cluster->data($name)));
}

# No server starts while a process of the last one is left.
sub crash
{
	my ($name) = @_;
	my @processes = $cluster->pids($name);

	$cluster->power_off($name);
	return $cluster->until_true(sub { !grep { $cluster->lives($_) } @processes }, 'all have ended');
}

sub exchange
{
	my ($name, $other) = @_;
	my $home = "${disk}_$name";

	rename "$home/$_->[0]", "$home/$_->[1]" or die $! for [ 'fast', 'x' ], [ $other, 'fast' ], [ 'x', $other ];
	return;
}

# One more row, which recovery would not replay on that member.
sub write_row
{
	my ($name) = @_;

	$cluster->sql($leader, 'INSERT INTO t VALUES (' . ++$rows . '); CHECKPOINT');
	my $lsn = $cluster->sql($leader, 'SELECT pg_current_wal_flush_lsn()');
	$cluster->until_true(sub { $cluster->sql($name, "SELECT pg_last_wal_replay_lsn() >= '$lsn'") eq 't' }, 'replayed');
	return $cluster->sql($name, 'CHECKPOINT');
}

sub refuses
{
	my ($name, $what) = @_;
	my $from = length $cluster->log_of($name);
	my $server = $cluster->begin_start($name);

	$cluster->until_true(sub { !$cluster->lives($server) || $cluster->sql_or_error($name, 'SELECT 1') }, 'decided');
	return like(substr($cluster->log_of($name), $from),
		qr/FATAL:  pg_haops: (tablespace directory \S+ is on a wrong or outdated volume|the link \S+)/, $what);
}

sub is_whole
{
	my ($name, $what) = @_;

	$cluster->start($name);
	all_well();
	write_row($name);
	return is($cluster->sql($name, 'SELECT count(*) FROM t'), $rows, $what);
}

mkdir "${disk}_$_/fast" for $leader, $first, $last;
$cluster->sql($leader, "CREATE TABLESPACE fast LOCATION '$disk/fast'");
$cluster->sql($leader, 'CREATE TABLE t (i int) TABLESPACE fast');
write_row($last);

$cluster->stop($last);
snapshot($last, 'stopped');
is_whole($last, 'a member starts with its own volume');
snapshot($last, 'running');
write_row($last);
$cluster->stop($last);
for my $kind ('stopped', 'running')
{
	exchange($last, $kind);
	refuses($last, "and not with a snapshot of the volume of a $kind server");
	like(($cluster->run($cluster->inside($last, 'pg_haops', 'rejoin', '--data', $cluster->data($last))))[2],
		qr/is on a wrong or outdated volume/, 'rejoin says the same');
	exchange($last, $kind);
}
my ($link) = glob $cluster->data($last) . '/pg_tblspc/*';
my $location = readlink $link;
unlink $link or die $!;
refuses($last, 'nor without the link to it');
symlink $location, $link or die $!;
is_whole($last, 'with the right one it starts again');

# The power fails, so nothing happens at the end.
snapshot($last, 'early');
my $before = stamp_of_base($last);
write_row($last);
$cluster->until_true(sub { stamp_of_base($last) ne $before }, 'a checkpoint renews the stamps');
crash($last);
exchange($last, 'early');
refuses($last, 'a snapshot is noticed after a crash');

exchange($last, 'early');
is_whole($last, 'the right one is not');

# Its stop hangs, and is killed.
snapshot($last, 'late');
my $worker = process($last, 'pg_haops volumes');
kill 'STOP', process($last, 'checkpointer');
kill 'INT', $cluster->postmaster($last);
$cluster->until_true(sub { !$cluster->lives($worker) }, 'the workers have ended');
crash($last);
exchange($last, 'late');
refuses($last, 'and after a stop that was killed');

# That volume is away, a clone fills the mount point, and the volume comes back.
mkdir "${disk}_$last/bare";
exchange($last, 'bare');
clone($last);
snapshot($last, 'newborn');
my $hba = $cluster->data($last) . '/pg_hba.conf';
rename $hba, "$hba.away" or die $!;
my $failing = $cluster->begin_start($last);
$cluster->until_true(sub { !$cluster->lives($failing) }, 'its first start has failed');
rename "$hba.away", $hba or die $!;
exchange($last, 'bare');
refuses($last, 'a clone does not start with the old volume over it');
exchange($last, 'bare');
is_whole($last, 'but with its own');
$cluster->stop($last);
exchange($last, 'newborn');
refuses($last, 'nor later with its volume as it was before the first start');
rmdir for glob home($last) . '/pgsql_tmp.haops.*';
refuses($last, 'nor with one that has no stamp');
exchange($last, 'newborn');
rmdir for glob home($last) . '/pgsql_tmp.haops.*';
mkdir home($last) . '/pgsql_tmp.haops.accept';
is_whole($last, 'the operator can accept a volume');
ok(!-e home($last) . '/pgsql_tmp.haops.accept', 'for one start');

exchange($last, 'bare');
$cluster->until_true(
	sub {
		($cluster->run('pg_haops', 'status', '--data', $cluster->data($leader)))[1] =~
		  /^$last: the volume .* outdated/m
	},
	'status names it');
isnt(($cluster->run('pg_haops', 'switchover', '--to', $last, '--data', $cluster->data($leader)))[0], 0,
	'a member can not lead when the old volume comes while it runs');
exchange($last, 'bare');
$cluster->stop($last);
refuses($last, 'and its own one, which has missed that time, is of no use any more');
clone($last);
is_whole($last, 'the way out is a clone');

# A lost leader is rewound.
my $lost = $leader;
snapshot($lost, 'led');
$cluster->sql($lost, 'CHECKPOINT');
crash($_) for $first, $last;    # After a clean stop they would wait for the leader.
$cluster->sql($lost, 'SELECT pg_switch_wal()');
crash($lost);
$cluster->start($_) for $first, $last;
$leader = $cluster->until_writable;
is_whole($lost, 'the old leader is back');
like($cluster->log_of($lost), qr/rewinding to/, 'by a rewind');
$cluster->stop($lost);
exchange($lost, 'led');
refuses($lost, 'after which its earlier volume does not fit');
exchange($lost, 'led');
$cluster->start($lost);

mkdir "${disk}_$_/slow" for $leader, $cluster->others($leader);
$cluster->sql($leader, $_) for "CREATE TABLESPACE slow LOCATION '$disk/slow'", 'CREATE TABLE u () TABLESPACE slow';
write_row($lost);
$cluster->stop($lost);
exchange($lost, 'slow');
refuses($lost, 'two volumes have changed places');
exchange($lost, 'slow');
is_whole($lost, 'and back again');

# Whether a DROP that fails comes to the stamp depends on the order of the directory.
all_well();
$lost = $leader;
kill 'STOP', $worker = process($lost, 'pg_haops volumes');
my $dropping = $cluster->session($lost);
$dropping->begin('DROP TABLESPACE fast');
$cluster->until_true(sub {
		my $held = $cluster->sql($lost, "SELECT 1 FROM pg_stat_activity WHERE wait_event = 'TablespaceCreate'");

		kill $_, $worker for $held ? ('CONT', 'STOP') : ();    # it was stopped with that lock
		stamp_of_base($lost) =~ /open/;
	}, 'it has begun');
rmdir for glob home($lost) . '/pgsql_tmp.haops.*';
crash($lost);
$leader = $cluster->until_writable(undef, $cluster->others($lost));
exchange($lost, 'slow');
refuses($lost, 'also then another tablespace is noticed');
exchange($lost, 'slow');
is_whole($lost, 'a DROP TABLESPACE that is cut off leaves the volume right');

# E39: replay gives one place to several tablespaces for a while. This is what it leaves after the second one.
my ($standby) = $cluster->others($leader);
my $create = "CREATE TABLESPACE again LOCATION '$disk/again'";
mkdir "${disk}_$_/again" for $leader, $cluster->others($leader);
$cluster->sql($leader, $_) for $create, 'DROP TABLESPACE again', $create;
my $second = $cluster->sql($leader, "SELECT oid FROM pg_tablespace WHERE spcname = 'again'");
$cluster->sql($leader, $_) for 'DROP TABLESPACE again', $create;
$cluster->sql($leader, 'CREATE TABLE v () TABLESPACE again');
my $third = $cluster->sql($leader, "SELECT oid FROM pg_tablespace WHERE spcname = 'again'");
$cluster->until_true(sub { stamp_of_base($standby) =~ /\.$third\./ }, 'the third one is stamped');
crash($standby);
rmdir for glob "${disk}_$standby/again/PG_*/pgsql_tmp.haops.*";
rename $_, "$_.open" for grep { !/open$/ } glob $cluster->data($standby) . "/base/pgsql_tmp.haops.$third.*";
symlink "$disk/again", $cluster->data($standby) . "/pg_tblspc/$second";
is_whole($standby, 'tablespaces that share a place during replay are right');

my $from = length $cluster->log_of($standby);
$cluster->until_true(sub {
		rmdir for glob home($standby) . '/pgsql_tmp.haops.*';    # one that replay has left open is made again
		substr($cluster->log_of($standby), $from) =~
		  /WARNING:  pg_haops: tablespace directory \S+ is on a wrong or outdated volume.*\n.*pgsql_tmp.haops.accept/;
	}, 'it has noticed');
mkdir home($standby) . '/pgsql_tmp.haops.accept';
all_well();
pass('a volume can be accepted while its server runs');

$cluster->sql($leader, $_) for 'DROP TABLE t', 'DROP TABLESPACE fast';
$cluster->until_true(sub { rmdir "${disk}_$_/fast" }, "$_ has dropped it") for $leader, $cluster->others($leader);
pass('DROP TABLESPACE leaves nothing behind');

undef $cluster;
done_testing();
