# S96: a standby is run as a primary without the library, in single-user mode or as a server. It has WAL of its own on
# the leader's timeline then, with which it would confirm commits that it lacks. It does not start before a clone.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 1);
my $log = $cluster->dir . '/alone.log';
my $rows = 0;

sub single
{
	my ($name) = @_;

	unlink $cluster->data($name) . '/standby.signal';
	$cluster->run_ok('sh', '-c', 'echo "VACUUM FREEZE" | postgres --single -D "$0" postgres', $cluster->data($name));
	return;
}

sub killed_server
{
	my $data = $cluster->data($_[0]);

	unlink "$data/standby.signal";
	$cluster->run_ok('pg_ctl', '-D', $data, '-l', $log, '-o', '-c shared_preload_libraries=', 'start');
	$cluster->run_ok('pg_ctl', '-D', $data, '-m', 'immediate', 'stop');
	return;
}

# Its last checkpoint is older than what the member has confirmed.
sub restored_and_killed
{
	my ($name) = @_;
	my $data = $cluster->data($name);

	$cluster->run_ok('sh', '-c',
		'rm -r "$0.old/pg_haops" && mv "$0/pg_haops" "$0.old" && rm -r "$0" && mv "$0.old" "$0"', $data);
	return killed_server($name);
}

sub refused_until_cloned
{
	my ($name, $leader, $how, $what) = @_;
	my $data = $cluster->data($name);

	$cluster->until_streaming($name, $leader);
	$cluster->stop($name);
	$how->($name);
	unlink $log;
	isnt(($cluster->run('pg_ctl', '-D', $data, '-l', $log, 'start'))[0], 0, "$what: the member does not start")
	  or BAIL_OUT('it runs');
	like($cluster->log_of('alone'),
		qr/needs a clone: the data directory has run as a primary.*pg_haops rejoin --clone/s, 'and says what to do');
	like(($cluster->run('pg_haops', 'rejoin', '--data', $data))[2], qr/needs a clone/, 'so does pg_haops rejoin');
	$cluster->sql($leader, 'INSERT INTO t VALUES (' . ++$rows . ')');
	$cluster->run_ok('pg_haops', 'rejoin', $how == \&single ? '--allow-clone' : '--clone', '--data', $data);
	$cluster->start($name);
	$cluster->run_ok('pg_haops', 'status', '--wait', 60, '--data', $data);
	return;
}

$cluster->sql('n1', 'CREATE TABLE t (i int)');
refused_until_cloned('n2', 'n1', \&single, 'single-user mode');
$cluster->stop('n2');
$cluster->run_ok('cp', '-a', $cluster->data('n2'), $cluster->data('n2') . '.old');
$cluster->start('n2');
$cluster->sql('n1', 'CREATE TABLE more AS SELECT generate_series(1, 1000)');
$cluster->pass_time(2);    # for the watermark
refused_until_cloned('n2', 'n1', \&restored_and_killed, 'an older copy, as a server that is killed');
$cluster->run_ok('pg_haops', 'switchover', '--data', $cluster->data('n1'));
refused_until_cloned('n1', 'n2', \&killed_server, 'a former leader, as a server that is killed');

# A former leader confirms a commit of the next one before its control file or its watermark name the new timeline.
$cluster->run_ok('pg_haops', 'switchover', '--data', $cluster->data('n2'));
$cluster->until_streaming('n2', 'n1');
$cluster->power_off('n2');
$cluster->run_ok('rm', '-f', $cluster->state_file('n2', 'watermark'));
single('n2');
isnt(($cluster->run('pg_ctl', '-D', $cluster->data('n2'), '-l', $log, 'start'))[0], 0, 'nor on its own old timeline');
$cluster->run_ok('pg_haops', 'rejoin', '--clone', '--data', $cluster->data('n2'));
$cluster->start('n2');
$cluster->run_ok('pg_haops', 'status', '--wait', 60, '--data', $cluster->data('n2'));
$cluster->run_ok('pg_haops', 'switchover', '--data', $cluster->data('n1'));
$cluster->until_streaming('n1', 'n2');

# The member that can't start is needed to elect the leader that it is to copy.
$cluster->run_ok('pg_haops', 'leave', '--member', 'w1', '--data', $cluster->data('n2'));
$cluster->stop($_) for 'n1', 'n2';
single('n1');
$cluster->begin_start('n2');
is(($cluster->run('pg_haops', 'rejoin', '--clone', '--data', $cluster->data('n1')))[0], 0, 'the clone votes meanwhile');
$cluster->start('n1');
$cluster->until_streaming('n1', 'n2');

# On its own timeline a member may write.
$cluster->run_ok('pg_haops', 'pause', '--data', $cluster->data('n2'));
$cluster->stop('n2');
single('n2');
$cluster->start('n2');
is($cluster->sql($cluster->until_writable, 'SELECT count(*) FROM t'), $rows, 'the leader starts, and has all rows');

undef $cluster;
done_testing();
