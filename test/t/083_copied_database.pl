# E31: while the old primary is away, a database is copied file by file, and its template changes afterwards.
# Rare: left to CI.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\npg_haops.auto_clone = on");
my $old = $cluster->until_writable;
my ($new) = $cluster->others($old);

sub sql_in
{
	my ($name, $database, $statement) = @_;
	return $cluster->run_ok('psql', '-XAtq', '-h', $cluster->dir, '-p', $cluster->node($name)->{port}, $database,
		'-c', $statement);
}

kill 'STOP', $cluster->sql($old, 'SELECT pid FROM pg_stat_replication');
$cluster->sql($old, 'CREATE TABLE discarded ()');
$cluster->power_off($old);
$cluster->until_writable(undef, $new);
sql_in($new, 'template1', 'CREATE TABLE t AS SELECT generate_series(1, 1000)');
$cluster->sql($new, 'CREATE DATABASE copied STRATEGY file_copy');
sql_in($new, 'template1', 'INSERT INTO t SELECT generate_series(1, 5000); CHECKPOINT');
$cluster->begin_start($old);
$cluster->until_streaming($old, $new);
$cluster->until_true(sub { $cluster->sql_or_error($old, 'SELECT 1') }, 'it can be read');
like(sql_in($old, 'copied', 'SELECT count(*) FROM t'), qr/^1000$/, 'the copy has the rows that it has on the leader');

undef $cluster;
done_testing();
