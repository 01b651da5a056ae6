# A report holds up the replay of the old timeline's end, on the only standby for which a new leader's commits can wait.
# Rare: left to CI.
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

undef $cluster;
done_testing();
