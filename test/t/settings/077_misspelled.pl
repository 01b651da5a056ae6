# Somebody has rolled a misspelled setting out, and recovery reads nothing of its configuration any more (E40). Such a
# standby votes and follows all the same, also after a crash; and it leads when no other one can.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 3, sync => 1,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\npg_haops.fence_wait = 100ms\n");

sub edit { return $cluster->run_ok('sed', '-i', $_[1], $cluster->data($_[0]) . '/postgresql.conf') }

sub misspell
{
	edit($_[0], '$a ' . join('\n', map { "wrk_mem$_ = 64MB" } 1 .. 20));    # as from another release
	return $cluster->until_logged($_[0], qr/the member is not fit to restart or to take over/);
}

$cluster->until_streaming($_, 'n1') for qw(n2 n3);
$cluster->sql('n1', $_) for 'CREATE EXTENSION IF NOT EXISTS pg_haops', 'SELECT haops.set_sync(1, 1)',
  'CREATE TABLE kept AS SELECT 1 AS i';
misspell('n2');
kill 'KILL', $cluster->ha_worker('n2');
$cluster->until_logged('n2', qr/reinitializing.*started streaming/s);
pass('it follows after a crash');

$cluster->sql('n1', $_) for 'ALTER SYSTEM SET pre_auth_delay = 1', 'SELECT pg_reload_conf()';    # far away
$cluster->run_ok('pg_haops', 'rotate-key', '--timeout', 60, '--data', $cluster->data('n1'));
my $from = length $cluster->log_of('n2');
$cluster->sql('n1', "SELECT pg_terminate_backend(pid) FROM pg_stat_replication WHERE application_name = 'n2'");
$cluster->until_logged('n2', qr/started streaming/, $from);
unlike(substr($cluster->log_of('n2'), $from), qr/reinitializing/, 'and with a new key, although logins are slow');
$cluster->sql('n1', $_) for 'ALTER SYSTEM RESET pre_auth_delay', 'SELECT pg_reload_conf()';
$cluster->until_synchronous(qw(n2 n3));

$cluster->stop('n1');
is($cluster->until_writable(15, qw(n2 n3)), 'n3', 'it votes for the other standby, whose commits it confirms');
$cluster->start('n1');
$cluster->until_streaming('n1', 'n3');
misspell('n1');
$cluster->sql('n3', 'INSERT INTO kept VALUES (2)');
$cluster->freeze('n3');
my $leader = $cluster->until_writable(15, qw(n1 n2));
is($cluster->sql($leader, 'SELECT sum(i) FROM kept'), 3, 'one of two such standbys leads');

$cluster->thaw('n3');
edit($_, '/^wrk_mem/d') for qw(n1 n2);
my ($code, $out) = $cluster->run('pg_haops', 'status', '--wait', 60, '--data', $cluster->data($leader));
is($code, 0, 'all is well when the line is gone') or diag $out;

undef $cluster;
done_testing();
