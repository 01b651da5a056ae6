# E23: a standby that has just begun to receive the next leader's timeline has WAL twice, and PostgreSQL prefers the
# file of the new timeline. That one is whole from its first moment. When the leader is lost then, the standby leads
# with all that it has acknowledged; when it is restarted, too.
use strict;
use warnings;
use Test::More;
use Digest::MD5 qw(md5_hex);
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

# Of the first 10 MB of the file.
sub beginning
{
	my ($path) = @_;
	open(my $in, '<:raw', $path) or die "$path: $!";
	read($in, my $bytes, 10 << 20);
	return md5_hex($bytes);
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
	my $segment = substr($cluster->sql($old, 'SELECT pg_walfile_name(pg_current_wal_lsn())'), 8);
	my $receiver = catch_switchover($old, $new);
	my ($newer, $older) = reverse glob $cluster->data($old) . "/pg_wal/*$segment";
	is(beginning($newer), beginning($older), 'whichever of its pages reach the disk, the new file has the old WAL');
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

undef $cluster;
done_testing();
