# Processes that hang, or outlive their server. Automatic failover is paused, so the lease has no end; the leader's
# server dies, but one backend is busy and does not notice. When another member was forced, that backend acknowledges
# nothing. Then the leader is lost while the WAL receiver of another member hangs: it votes all the same after a while.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 3,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\npg_haops.fence_wait = 100ms\n");
my $old = $cluster->until_writable;
my ($next, $third) = $cluster->others($old);

$cluster->until_streaming($_, $old) for $next, $third;
$cluster->sql($old, 'CREATE TABLE t (i int)');
$cluster->sql($old, q{CREATE FUNCTION slow() RETURNS int LANGUAGE plpgsql AS $$ BEGIN
	WHILE clock_timestamp() < now() + interval '15 s' LOOP NULL; END LOOP; RETURN 7; END $$});
$cluster->run_ok('pg_haops', 'pause', '--data', $cluster->data($old));
my $client = $cluster->client($old, 'INSERT INTO t VALUES (slow()) RETURNING i');
my $pid = $cluster->until_true(
	sub { $cluster->sql($old, "SELECT pid FROM pg_stat_activity WHERE query LIKE 'INSERT%slow%'") }, 'it runs');
kill 'KILL', grep { $_ != $pid } $cluster->pids($old);
$cluster->until_true(sub { !$cluster->postmaster($old) }, 'the postmaster is gone');
$cluster->until_true(sub { ($cluster->run('pg_haops', 'failover', '--force', '--data', $cluster->data($next),
				'--yes-i-accept-loss', 'story'))[0] == 0 }, 'another member is forced', 30);
is($cluster->until_writable(10, $next), $next, 'which takes writes');
is($client->{out}, '', 'the backend of the old leader is still busy');
$client->{run}->finish;
is($client->{out}, '', 'and acknowledges nothing');

$cluster->begin_start($old);
$cluster->until_streaming($_, $next) for $old, $third;
$pid = $cluster->sql($third, 'SELECT pid FROM pg_stat_wal_receiver');
kill 'STOP', $pid;
kill 'KILL', $cluster->pids($next);
ok($cluster->until_writable(40, $old, $third), 'a member with a hanging WAL receiver does not prevent a failover');
like($cluster->log_of($third), qr/WAL receiver process \(PID $pid\) was terminated by signal 9/, 'it was killed');

undef $cluster;
done_testing();
