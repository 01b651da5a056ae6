# S24: a deposed primary that can't restart goes on telling clients that it takes no writes. A backup tool that streams
# leaves it, and so does a session that began when it was a standby.
use strict;
use warnings;
use HaOps;
use Test::More;

my $cluster = HaOps->new(nodes => 3, options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\n"
	  . 'pg_haops.fence_wait = 200ms');
my $first = $cluster->until_writable;
my ($old) = $cluster->others($first);
my @others = $cluster->others($old);
my $servers = 'host=' . join(',', ($cluster->dir) x 3) . ' port=' .
  join(',', map { $cluster->node($_)->{port} } $old, @others) . ' target_session_attrs=read-write';
my $streams = "SELECT count(*) FROM pg_stat_replication WHERE application_name = 'pg_receivewal'";

$cluster->sql($first, 'CREATE TABLE t (i int)');
$cluster->until_streaming($_, $first) for $cluster->others($first);
my $reader = $cluster->session($old);
my $pid = $reader->do('SELECT pg_backend_pid()');
$cluster->run_ok('pg_haops', 'switchover', '--to', $old, '--data', $cluster->data($first));
$cluster->until_streaming($_, $old) for @others;
$cluster->sql($old, "SELECT pg_create_physical_replication_slot('backup', true)");
mkdir(my $archive = $cluster->dir . '/archive');
my $tool = $cluster->spawn('tool', qw(pg_receivewal -s 1 -S backup -D), $archive, '-d', $servers);
$cluster->until_true(sub { $cluster->sql($old, $streams) }, 'a backup tool streams');
$cluster->until_true(sub { $cluster->sql($_, "SELECT count(*) FROM pg_replication_slots WHERE slot_name = 'backup'") },
	'its slot is copied') for @others;

$cluster->run_ok('sed', '-i', '1i wrk_mem = 64MB', $cluster->data($old) . '/postgresql.conf');
$cluster->until_logged($old, qr/the member is not fit to restart or to take over/);
my $worker = $cluster->ha_worker($old);
kill 'STOP', $worker;
my $new = $cluster->until_writable(20, @others);
ok($cluster->until_true(sub { $cluster->sql($new, $streams) }, 'it moves', 20), 'the tool streams from the new leader');
ok($cluster->until_true(sub { !kill 0, $pid }, 'it ends', 10), 'the session from before the promotion is ended');

kill 'CONT', $worker;
$cluster->until_logged($old, qr/this member is no longer the leader of term \d+/);
my ($status, $out, $err) = $cluster->run('psql', '-XAtq', '-d', "$servers dbname=postgres", '-c',
	'INSERT INTO t VALUES (1)');
is($status, 0, 'a client passes the deposed primary by') or diag $err;
is($cluster->sql($old, 'SELECT pg_is_in_recovery()'), 'f', 'which is still one');

kill 'KILL', $tool;
undef $cluster;
done_testing();
