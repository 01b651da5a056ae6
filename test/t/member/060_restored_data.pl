# S78: somebody restores a backup over the data directory of the last leader, and its state survives. It is still the
# member that has acknowledged commits, and no longer has them: no election may rest on its word.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 1,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\npg_haops.fence_wait = 100ms\n");
my $backup = $cluster->dir . '/backup';

sub restore
{
	my ($name) = @_;

	return $cluster->run_ok('sh', '-c',
		'cd "$0" && ls | grep -vE "^pg_haops$|\.conf$" | xargs rm -r && cp -an "$1"/. .',
		$cluster->data($name), $backup);
}

sub status { return ($cluster->run('pg_haops', 'status', '--data', $cluster->data($_[0])))[1] }
sub force_command { return (qw(pg_haops failover --force --yes-i-accept-loss story --data), $cluster->data($_[0])) }

sub force
{
	my @command = force_command(@_);

	return $cluster->until_true(sub { ($cluster->run(@command))[0] == 0 }, "$_[0] is forced");
}

$cluster->sql('n1', 'CREATE TABLE kept (i int)');
$cluster->run_ok('pg_basebackup', '-D', $backup, '-h', $cluster->dir, '-p', $cluster->node('n1')->{port}, '-c', 'fast');
$cluster->sql('n1', 'INSERT INTO kept VALUES (1)');
$cluster->pass_time(3);    # a member notes once a second how far its WAL goes
$cluster->power_off($_) for qw(n2 n1);
restore('n1');
$cluster->start('n1');
$cluster->pass_time(5);
is($cluster->leader, '', 'the witness does not elect it');
like($cluster->log_of('n1'), qr/this member's data was reverted to an older state/, 'the log says why');
like(status('n1'), qr/reverted to an older state/, 'and so does status');

$cluster->start('n2');
is($cluster->until_writable(20), 'n2', 'the other node leads');
is($cluster->sql('n2', 'SELECT count(*) FROM kept'), 1, 'with the acknowledged row');
$cluster->until_streaming('n1', 'n2');
$cluster->run_ok('pg_haops', 'status', '--wait', 30, '--data', $cluster->data('n2'));
$cluster->power_off('n2');
is($cluster->until_writable(20), 'n1', 'when it has caught up it can lead again');
is($cluster->sql('n1', 'SELECT count(*) FROM kept'), 1, 'with that row, too');

# S80: a snapshot of the whole machine sets the state back, too, and the file is the same as before.
$cluster->start('n2');
$cluster->until_synchronous('n2');
$cluster->run_ok('pg_haops', 'pause', '--data', $cluster->data('n1'));
$cluster->freeze('n1');
$cluster->run_ok('cp', '-a', $cluster->data('n1'), "$backup.all");
$cluster->thaw('n1');
for (1 .. 2)    # its number of starts will go back, too
{
	$cluster->stop('n1');
	$cluster->start('n1');
	$cluster->until_writable;
}
$cluster->until_synchronous('n2');
$cluster->sql('n1', 'INSERT INTO kept VALUES (2)');
$cluster->power_off('n1');
$cluster->run_ok('sh', '-c', 'rm -r "$0/pg_wal" && cp -a "$1"/. "$0"', $cluster->data('n1'), "$backup.all");
$cluster->start('n1');
$cluster->until_logged('n1', qr/"n2" has WAL up to \S+ that this member wrote but no longer has/);
$cluster->pass_time(3);
is($cluster->leader, '', 'a leader that was set back is not elected while a member contradicts it');
like(status('n2'), qr/^n1: its data was reverted to an older state.*\n.*--force on the member with the most WAL/m,
	'status names the way out');
like(($cluster->run(force_command('n1')))[2], qr/n2 holds more WAL/, 'which is not on that member');
force('n2');
is($cluster->sql($cluster->until_writable(20, 'n2'), 'SELECT count(*) FROM kept'), 2, 'no row is lost');
$cluster->until_true(sub { status('n2') =~ /^n1: .*ignore it\n.*join it again/m }, 'status says why it is not heard');

# Who wants the old data back says so.
$cluster->stop($_) for qw(n1 n2);
restore('n1');
$cluster->start('n1');
force('n1');
is($cluster->sql($cluster->until_writable(20), 'SELECT count(*) FROM kept'), 0, 'an operator can make it lead');

undef $cluster;
done_testing();
