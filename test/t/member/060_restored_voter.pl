# S78: of the two members that hold a commit one is lost, and an older copy is restored over the other. That one must
# not help to elect the third: not when the copy has a timeline of its own, and not by its deputy.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 3, sync => 1,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\npg_haops.fence_wait = 100ms\n");
my $copy = $cluster->data('copy');

sub stop_sender
{
	return kill 'STOP', $cluster->sql($_[0], "SELECT pid FROM pg_stat_replication WHERE application_name = '$_[1]'");
}

sub commit_without
{
	my ($leader, $third) = @_;

	$cluster->until_synchronous($cluster->others($leader));
	$cluster->sql($leader, 'INSERT INTO other SELECT generate_series(1, 3000)');
	$cluster->until_true(sub { $cluster->member($third)->{lag_bytes} == 0 }, "$third has caught up");
	stop_sender($leader, $third);
	$cluster->sql($leader, 'INSERT INTO kept DEFAULT VALUES');
	return $cluster->pass_time(3);    # a member notes once a second how far its WAL goes
}

sub restore
{
	$cluster->run_ok('sh', '-c',
		'cd "$0" && ls | grep -vE "^pg_haops$|\.conf$" | xargs rm -r && cp -an "$1"/. . && rm -r "$1"',
		$cluster->data($_[0]), $copy);
	return $cluster->begin_start($_[0]);
}

$cluster->sql('n1', 'CREATE TABLE kept (); CREATE TABLE other (i int); CHECKPOINT');
stop_sender('n1', $_) for qw(n2 n3);
$cluster->sql('n1', 'BEGIN; INSERT INTO other SELECT generate_series(1, 300); ROLLBACK; CHECKPOINT');
$cluster->power_off('n1');
$cluster->run_ok('cp', '-a', $cluster->data('n1'), $copy);
my $leader = $cluster->until_writable(20, qw(n2 n3));
my $third = $leader eq 'n2' ? 'n3' : 'n2';
$cluster->begin_start('n1');
$cluster->until_streaming('n1', $leader);
commit_without($leader, $third);
$cluster->power_off('n1');
my $held = $cluster->data('held');
$cluster->replace_program('pg_rewind', "mkfifo $held; cat $held");
restore('n1');
$cluster->until_true(sub { -e $held }, 'n1 is being rewound');
$cluster->power_off($leader);
$cluster->pass_time(5);
is($cluster->sql($third, 'SELECT pg_is_in_recovery()'), 't', 'the deputy of a restored member vouches for nothing');
$cluster->replace_program('pg_rewind');
sysopen(my $release, $held, POSIX::O_WRONLY() | POSIX::O_NONBLOCK());    # if that rewind still waits
close $release;
$cluster->start($leader);
$leader = $cluster->until_writable;
is($cluster->sql($leader, 'SELECT count(*) FROM kept'), 1, 'no row is lost');

$cluster->run_ok('pg_haops', 'status', '--wait', 50, '--data', $cluster->data($leader));
(my $holder, $third) = $cluster->others($leader);
$cluster->run_ok('pg_basebackup', '-D', $copy, '-h', $cluster->dir, '-p', $cluster->node($leader)->{port}, '-cfast');
$cluster->run_ok('rm', '-r', "$copy/pg_haops");
$cluster->run_ok('pg_ctl', '-D', $copy, '-l', "$copy.log", '-o', '-p ' . HaOps::free_port(), $_)
  for qw(start promote stop);
commit_without($leader, $third);
kill 'KILL', map { $cluster->pids($_) } $leader, $holder;
$cluster->until_true(sub { !grep { $cluster->postmaster($_) } $leader, $holder }, 'both are gone');
$cluster->until_true(sub { !$cluster->postmaster($leader) }, 'it has ended');
my $from = length $cluster->log_of($leader);
restore($leader);
$cluster->until_logged($leader, qr/this member's data was reverted to an older state/, $from);
$cluster->pass_time(4);
is($cluster->sql($third, 'SELECT pg_is_in_recovery()'), 't', 'nor does a backup that was promoted elsewhere');

undef $cluster;
done_testing();
