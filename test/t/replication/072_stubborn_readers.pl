# Readers that repeat what is cancelled do not draw a failover out. Nor does an error in the leader's configuration keep
# its commits waiting for a standby that is gone.
use strict;
use warnings;
use HaOps;
use Test::More;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 1, options => 'max_standby_streaming_delay = -1');
my $file = $cluster->data('n1') . '/postgresql.auto.conf';

sub place { return ('-h', $cluster->dir, '-p', $cluster->node($_[0])->{port}, 'postgres') }

$cluster->until_synchronous('n2');
$cluster->run_ok('sed', '-i', '1i wrk_mem = 1', $file);
$cluster->stop('n2');
is(($cluster->run(qw(timeout 20 psql -X), place('n1'), '-c', 'CREATE TABLE t (i int)'))[0], 0, 'the leader goes on');
$cluster->run_ok('sed', '-i', '1d', $file);
ok(eval { $cluster->until_true(sub { !$cluster->sql('n1', 'SHOW synchronous_standby_names') }, 'a reload', 15) },
	'and reads the mended file by itself');
$cluster->start('n2');
$cluster->until_synchronous('n2');

my @readers = map {
	$cluster->spawn("reader$_", 'sh', '-c',
		'while :; do yes "SELECT count(*), pg_sleep(99) FROM t;" | psql -X "$@"; done', 'sh', place('n2'))
} 1 .. 3;
$cluster->until_true(
	sub { $cluster->sql('n2', "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'") == 3 },
	'they read');
$cluster->sql('n1', 'DO $$ BEGIN FOR i IN 1 .. 1000 LOOP LOCK t; INSERT INTO t SELECT generate_series(1, 300); COMMIT;
	END LOOP; END $$');
$cluster->kill_postmaster('n1');
ok(eval { $cluster->until_writable(12, 'n2') }, 'a thousand conflicts do not take a thousand turns');
kill 'KILL', map { -$_ } @readers;

undef $cluster;
done_testing();
