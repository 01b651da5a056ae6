# E23: a standby that has just begun to receive the next leader's timeline has WAL twice, and PostgreSQL prefers the
# file of the new timeline. That one is whole from its first moment. When the leader is lost then, the standby leads
# with all that it has acknowledged; when it is restarted, too.
use strict;
use warnings;
use Test::More;
use HaDisk;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 1, options => "pg_haops.election_timeout = 1s\n" .
	"pg_haops.heartbeat_interval = 100ms\nautovacuum = off\n");
my $rows = 0;
$cluster->sql($cluster->until_writable, 'CREATE TABLE t (i int); CREATE TABLE bulk (x text)');

sub timelines
{
	my ($name) = @_;
	return map { m{/([0-9A-F]{8})[0-9A-F]{16}$} ? hex $1 : () } glob $cluster->data($name) . '/pg_wal/0*';
}

sub title
{
	my ($pid) = @_;
	open(my $in, '<', "/proc/$pid/cmdline") or return '';
	return <$in> // '';
}

# The leader hands over to the other member, and is caught as soon as it has a file of the new timeline.
sub catch_switchover
{
	my ($old, $new) = @_;
	my ($newest) = sort { $b <=> $a } timelines($old);
	my $began = time;
	my $pid;

	my $switchover = $cluster->spawn("switch$began", 'pg_haops', 'switchover', '--to', $new, '--data',
		$cluster->data($old));
	until ($pid)
	{
		($pid) = grep { title($_) =~ /walreceiver/ } $cluster->pids($old) if grep { $_ > $newest } timelines($old);
		die 'no switchover' . $cluster->logs if time - $began > $HaOps::DEADLINE;
		$cluster->begin_start($old) if !$cluster->lives($cluster->{server}{$old});
	}
	kill 'STOP', $pid;
	return $pid;
}

for my $restart (0, 1)
{
	my $what = $restart ? 'restarted' : 'promoted as it is';
	my $old = $cluster->until_writable;
	my ($new) = $cluster->others($old);

	$cluster->until_synchronous($new);
	$cluster->sql($old, $_) for 'SELECT pg_switch_wal()', 'CHECKPOINT',
		"INSERT INTO bulk SELECT repeat('x', 900) FROM generate_series(1, 12000)",
		'INSERT INTO t SELECT generate_series(1, 10)';
	$rows += 10;
	my $receiver = catch_switchover($old, $new);
	kill 'KILL', $cluster->pids($new);
	$cluster->until_true(sub { !$cluster->postmaster($new) }, "$new has lost its power");
	if ($restart)
	{
		kill 'KILL', $cluster->pids($old);
		$cluster->until_true(sub { !$cluster->postmaster($old) }, "$old, too");
		$cluster->start($old);
	}
	else
	{
		kill 'CONT', $receiver;
	}
	is($cluster->until_writable($HaOps::DEADLINE, $old), $old, "$what: $old leads");
	is($cluster->sql($old, 'SELECT count(*) FROM t'), $rows, 'with every row that was acknowledged');
	$cluster->start($new);
	$cluster->until_streaming($new, $old);
	pass("and $new follows it");
}

# Of the pages that the receiver writes, later ones reach the disk, and the first one does not.
SKIP:
{
	my $disk = HaDisk->new($cluster) or skip 'no C compiler', 1;
	my $leader = $cluster->until_writable;
	my ($standby) = $cluster->others($leader);

	$cluster->stop($standby);
	$disk->set($standby, '-');
	$disk->start($standby);
	$cluster->until_streaming($standby, $leader);
	$cluster->until_synchronous($standby);
	$cluster->sql($leader, $_) for 'SELECT pg_switch_wal()',
		"INSERT INTO bulk SELECT repeat('x', 900) FROM generate_series(1, 100)", 'INSERT INTO t VALUES (0)';
	$cluster->run_ok('pg_haops', 'pause', '--data', $cluster->data($leader));
	$disk->set($standby, 'l');
	$cluster->power_off($leader);
	$cluster->start($leader);
	$cluster->until_writable(undef, $leader);
	$cluster->until_streaming($standby, $leader);
	$cluster->power_off($_) for $standby, $leader;
	$cluster->start($standby);
	$cluster->until_true(sub { $cluster->sql($standby, 'SELECT count(*) FROM t') == $rows + 1 }, 'it has all rows');
	pass('the order in which pages reach the disk does not matter');
}

undef $cluster;
done_testing();
