# `pg_haops upgrade --major` is killed at each of its steps, and the same command goes on.
# Needs the servers of PostgreSQL 16 18
use strict;
use warnings;
use HaBackup;
use HaMajor;
use HaWriter;
use Test::More;
use Time::HiRes qw(time);

$HaOps::DEADLINE *= 3;
local @HaOps::CACHED = ();
my $cluster = HaMajor->new(nodes => 2, witnesses => 1, sync => 1, options => $HaBackup::QUICK);
my $writer = HaWriter->new($cluster);

sub step_is
{
	my ($name, $step) = @_;

	return (eval { HaBackup::read_file($cluster->state_file($name, 'major_upgrade/step')) } // '') eq "$step\n";
}

# Some steps last only milliseconds, so this loop hardly pauses.
sub kill_when
{
	my ($name, $when, $condition) = @_;
	my $until = time + $HaOps::DEADLINE;
	my $pid = $cluster->spawn('command', 'pg_haops', 'upgrade', '--major', HaMajor::programs(18), '--finish', '--data',
		$cluster->data($name));
	my $reached;

	while (!$reached && $cluster->lives($pid) && time < $until)
	{
		Time::HiRes::sleep(0.0005) if !($reached = $condition->());
	}
	kill 'KILL', $pid;
	$cluster->until_true(sub { !$cluster->lives($pid) }, 'the command has ended');
	return ok($reached, "the command on $name is killed $when") || diag $cluster->log_of('command');
}

sub has { my ($name, $path) = @_; return -e $cluster->data($name) . "/$path" }

kill_when('n1', 'during its checks', sub { -e $cluster->state_file('n1', 'major_upgrade/new/PG_VERSION') });
kill_when('n1', 'at the pause', sub { -e $cluster->state_file('n1', 'resume') });
kill_when('n1', 'after the stop', sub { !has('n1', 'postmaster.pid') });
kill_when('n1', 'as the old files are moved', sub { !has('n1', 'global') });
kill_when('n1', 'during pg_upgrade',
	sub { -e $cluster->state_file('n1', 'major_upgrade/new/postmaster.pid') && !has('n1', 'global') });
kill_when('n1', 'after pg_upgrade', sub { step_is('n1', 'converted') });
like($cluster->command('n2', 'status'), qr/n1 has stopped for a major upgrade/, 'status says why nobody leads');
kill_when('n1', 'during the swap', sub { $cluster->major_of('n1') == 18 });
kill_when('n1', 'before the start', sub { step_is('n1', 'switched') });
kill_when('n1', 'after the start', sub { has('n1', 'postmaster.pid') });
$cluster->upgrade_ok('n1', 18);
is($cluster->running_major('n1'), 18, 'the leader has the new version');
$cluster->until_true(sub { !$cluster->status('n1')->{paused} }, 'the pause has ended');

kill_when('n2', 'before the stop', sub { step_is('n2', 'copying') });
kill_when('n2', 'during the copy', sub { -e $cluster->state_file('n2', 'clone/base') });
kill_when('n2', 'after the copy', sub { -e $cluster->state_file('n2', 'rewinding') });
kill_when('n2', 'as the old files are moved', sub { -e $cluster->state_file('n2', 'work') });
kill_when('n2', 'before the switch', sub { step_is('n2', 'copied') });
$cluster->upgrade_ok('n2', 18, '--finish');
$cluster->until_ready('n1');
$cluster->until_synchronous('n2');
$cluster->power_off('n1');
is($cluster->until_writable, 'n2', 'the standby takes over');
is($writer->lost, 0, 'no acknowledged row is lost');
ok(!-e $cluster->state_file($_, 'major_upgrade'), "no work file is left on $_") for qw(n1 n2);

# The operator may also give up after a kill, and force the standby.
undef $writer;
$cluster->end;
$cluster = HaMajor->new(nodes => 2, witnesses => 1, options => $HaBackup::QUICK);
kill_when('n1', 'after pg_upgrade', sub { step_is('n1', 'converted') });
like($cluster->command('n2', qw(failover --force --yes-i-accept-loss story)), qr/^0/, 'the standby is forced');
$cluster->sql('n2', q{CREATE TABLE forced AS SELECT 'kept' AS row});
like($cluster->upgrade('n1', 18), qr/^1 .*has gone back/s, 'the repeated command says so');
$cluster->upgrade_ok('n1', 16);
is($cluster->sql('n1', 'TABLE forced'), 'kept', 'and that node returns to the old version');

done_testing();
