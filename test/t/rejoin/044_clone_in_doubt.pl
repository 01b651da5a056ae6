# An old leader has commits that nobody else has, and has recycled their WAL. auto_clone leaves its data alone.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 3, options => "pg_haops.auto_clone = on\npg_haops.election_timeout = 1s\n"
	  . "pg_haops.heartbeat_interval = 100ms\nmax_slot_wal_keep_size = 16MB\nwal_keep_size = 0\n"
	  . "min_wal_size = 32MB\nmax_wal_size = 32MB");

sub status { return join ' ', $cluster->run('pg_haops', 'status', '--data', $cluster->data($_[0])) }

$cluster->sql('n1', 'CREATE TABLE t (i int); CREATE EXTENSION pg_haops');
$cluster->stop('n2');
$cluster->sql('n1', 'INSERT INTO t VALUES (1)');
$cluster->until_replayed('n1', 'n3');
$cluster->run_ok(qw(pg_haops pause --data), $cluster->data('n1'));
$cluster->stop('n3');
$cluster->sql('n1', $_) for ('INSERT INTO t VALUES (2)', 'SELECT pg_switch_wal()', 'CHECKPOINT') x 6;
$cluster->stop('n1');
$cluster->begin_start($_) for qw(n2 n3);
$cluster->until_true(
	sub { ($cluster->run(qw(pg_haops failover --force --yes-i-accept-loss story --data),
		$cluster->data('n3')))[0] == 0 },
	'n3 is forced');
$cluster->begin_start('n1');
ok($cluster->until_true(sub { status('n3') =~ /their WAL is missing; save that data/ }, 'n1 waits'),
	'status says why the old leader is not cloned');
$cluster->until_true(sub { defined $cluster->sql_or_error('n1', 'SELECT 1') }, 'n1 answers');
is($cluster->sql('n1', 'SELECT count(*) FROM t'), 7, 'and its rows can be read there');

undef $cluster;
done_testing();
