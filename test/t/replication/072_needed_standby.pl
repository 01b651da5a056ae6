# A report holds up the replay of the old timeline's end, on the only standby for which a new leader's commits can wait.
use strict;
use warnings;
use HaOps;
use Test::More;

my $cluster = HaOps->new(nodes => 3, sync => 1, options => 'max_standby_streaming_delay = -1');

$cluster->until_synchronous('n2', 'n3');
$cluster->sql('n1', $_) for 'CREATE EXTENSION pg_haops', 'SELECT haops.set_sync(1, 1)', 'CREATE TABLE t ()';
$cluster->until_true(sub { defined $cluster->sql_or_error('n3', 'TABLE t') }, 'n3 has the table');
my $report = $cluster->session('n3');
$report->do('BEGIN; SELECT count(*) FROM t');
kill 'STOP', $cluster->sql('n1', "SELECT pid FROM pg_stat_replication WHERE application_name = 'n3'");
$cluster->sql('n1', 'TRUNCATE t');
$cluster->power_off('n1');
ok(eval { $cluster->until_writable(30, 'n2') }, 'it is cancelled');

# ---- Its vote is needed, it can't read its configuration, and its receiver stays connected ----

$cluster->start('n1');
$cluster->run_ok('pg_haops', 'status', '--wait', 60, '--data', $cluster->data('n2'));
$cluster->sql('n2', 'SELECT haops.set_sync(0, 0)');
$cluster->run_ok('sed', '-i', '1i wrk_mem = 1', $cluster->data('n3') . '/postgresql.auto.conf');
$cluster->freeze('n2');
ok(eval { $cluster->until_writable(40, 'n1') }, 'it votes');
$cluster->thaw('n2');

undef $cluster;
done_testing();
