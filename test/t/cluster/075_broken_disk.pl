# S8, S9: three nodes, one synchronous standby. The leader's disk is full, read-only or broken; then somebody deletes
# its data directory under it. Each time another one takes over with all that was acknowledged.
use strict;
use warnings;
use Test::More;
use HaDisk;
use HaOps;

my $cluster = HaOps->new(nodes => 3, sync => 1,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\npg_haops.fence_wait = 100ms");
my $disk = HaDisk->new($cluster);
plan skip_all => 'no C compiler' unless $disk;

my $row = 0;

sub until_well
{
	$cluster->run_ok('pg_haops', 'status', '--wait', 60, '--data', $cluster->data('n1'));
	return;
}

# Rows until the leader takes none any more; the last one was acknowledged.
sub write_on
{
	my ($leader) = @_;

	$cluster->until_true(
		sub { !defined $cluster->sql_or_error($leader, 'INSERT INTO t VALUES (' . ++$row . ')') },
		"$leader takes no writes", 100);
	$row--;
	return;
}

sub all_rows_are_there
{
	my ($name, $what) = @_;
	my $there = $cluster->sql($name, "SELECT count(*) FROM t WHERE i <= $row");
	return is($there, $row, "$what: nothing acknowledged is lost");
}

$cluster->sql($cluster->until_writable, 'CREATE TABLE t (i int)');
$disk->attach($_), $cluster->until_writable, until_well() for $cluster->names;

for my $case ([ 'n', 'S8: no room' ], [ 'e', 'S8: errors of the disk' ], [ 'r', 'S8: read-only' ])
{
	my ($mode, $what) = @$case;
	my $leader = $cluster->until_writable;

	$disk->set($leader, $mode);
	write_on($leader);
	my $next = $cluster->until_writable(20, $cluster->others($leader));
	all_rows_are_there($next, $what);
	$disk->set($leader, '-');
	$cluster->postmaster($leader) || $disk->start($leader);
	until_well();
	pass("$what: with a disk that works it is back");
}

my $leader = $cluster->until_writable;
my $postmaster = $cluster->postmaster($leader);
$cluster->run_ok('rm', '-rf', $cluster->data($leader));
write_on($leader);
my $next = $cluster->until_writable(90, $cluster->others($leader));
all_rows_are_there($next, 'S9: the data directory is deleted');
$cluster->until_true(sub { !$cluster->lives($postmaster) }, 'the server without files has ended', 90);

undef $cluster;
done_testing();
