# E23: two changes of the leader within one segment, while a standby is away. Each timeline's file begins as a copy of
# the one before, so the standby has all rows whenever it loses its power.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 3,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\nautovacuum = off");
my $first = $cluster->until_writable;
my ($second, $standby) = $cluster->others($first);

$cluster->until_streaming($_, $first) for $second, $standby;
$cluster->sql($first, $_) for 'CREATE TABLE t (i int)', 'CREATE TABLE bulk (x text)', 'SELECT pg_switch_wal()',
	'CHECKPOINT', "INSERT INTO bulk SELECT repeat('x', 900) FROM generate_series(1, 12000)",
	'INSERT INTO t SELECT generate_series(1, 20)';
$cluster->until_true(sub { ($cluster->sql_or_error($standby, 'SELECT count(*) FROM t') // '') eq '20' }, 'it has all');
$cluster->power_off($standby);
for my $leader ($second, $first)
{
	my ($other) = grep { $_ ne $leader } $first, $second;

	$cluster->run_ok('pg_haops', 'switchover', '--to', $leader, '--data', $cluster->data($other));
	$cluster->start($other) if !$cluster->lives($cluster->{server}{$other});
	$cluster->until_writable(undef, $leader);
	$cluster->until_streaming($other, $leader);
}
my $file = $cluster->data($standby) . '/pg_wal/' .
  $cluster->sql($first, 'SELECT pg_walfile_name(pg_current_wal_lsn())');
$cluster->start($standby);
$cluster->until_true(sub { -e $file }, 'it begins the last timeline');
$cluster->power_off($_) for $standby, $first, $second;
$cluster->start($standby);
$cluster->until_true(sub { ($cluster->sql_or_error($standby, 'SELECT count(*) FROM t') // '') eq '20' }, 'it has all');
pass('it has all rows by itself');
$cluster->start($first);
my $leader = $cluster->until_writable;
$cluster->until_streaming((grep { $_ ne $leader } $first, $standby), $leader);
pass('and the two go on');

undef $cluster;
done_testing();
