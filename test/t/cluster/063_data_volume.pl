# S7: pg_wal has a disk of its own that works, while the volume of the leader's tables hangs.
use strict;
use warnings;
use Test::More;
use HaDisk;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\npg_haops.stall_limit = 2s");
my $disk = HaDisk->new($cluster);
plan skip_all => 'no C compiler' unless $disk;

$cluster->sql('n1', 'CREATE EXTENSION pg_haops; CREATE TABLE t (i int)');
$disk->attach('n2');
$cluster->until_ready('n1');
$cluster->run_ok(qw(pg_haops switchover --to n2 --data), $cluster->data('n1'));
$cluster->until_ready('n2');

$disk->set('n2', 'd');
my $client = $cluster->client('n2', 'INSERT INTO t VALUES (1)');
is($cluster->until_writable(30, 'n1'), 'n1', 'another member takes writes');
like($cluster->sql('n1', "SELECT string_agg(message, ' ') FROM haops.events WHERE kind = 'server'"),
	qr/a volume with data files does not answer/, 'the events say why');

$disk->set('n2', '-');
$client->{run}->finish;
$cluster->until_streaming('n2', 'n1');
is($cluster->sql('n1', 'SELECT count(*) FROM t'), 0, 'the old leader follows, and has committed nothing');

undef $cluster;
done_testing();
