# R15, S42: asynchronous mode. The standby is stopped long before the leader, and is started a moment before it. The
# witness would elect it.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, options => 'pg_haops.election_timeout = 5s');
my $leader = $cluster->until_writable;
my ($standby) = $cluster->others($leader);

$cluster->stop($standby);
$cluster->sql($leader, 'CREATE TABLE t AS SELECT generate_series(1, 1000)');
$cluster->stop($leader);
$cluster->start($standby);
$cluster->pass_time(0.3);
$cluster->begin_start($leader);
is($cluster->sql_or_error($cluster->until_writable, 'SELECT count(*) FROM t'), 1000, 'who has all rows is elected');

# ---- It has heard the leader, and has not caught up when that is restarted ----

$cluster->until_streaming($standby, $leader);
$cluster->stop($standby);
$cluster->sql($leader, 'INSERT INTO t TABLE t');
my $from = length $cluster->log_of($standby);
kill 'STOP', $cluster->postmaster($leader);    # no WAL sender starts
$cluster->start($standby);
$cluster->until_logged($standby, qr/"$leader" is the leader in term/, $from);
$cluster->power_off($leader);
$cluster->pass_time(0.3);
$cluster->begin_start($leader);
is($cluster->sql($cluster->until_writable, 'SELECT count(*) FROM t'), 2000, 'also in a rolling restart');

undef $cluster;
done_testing();
