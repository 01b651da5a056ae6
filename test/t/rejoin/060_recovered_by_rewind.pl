# S44, S96: the crash recovery before a rewind leaves the control file of a primary. When the rewind then meets a
# passing obstacle, it is tried again: that is no run outside of the cluster.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(lossy => 1, nodes => 3, witnesses => 2,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms");
my $hba = $cluster->data('n1') . '/pg_hba.conf';

$cluster->sql('n1', 'CREATE TABLE t (i int)');
$cluster->pass_time(3);    # the witnesses' vote lockout

# n2 leads without a first checkpoint, and writes what n3 does not get.
kill 'STOP', $cluster->sql('n2', "SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'");
$cluster->run_ok('pg_haops', 'switchover', '--to', 'n2', '--data', $cluster->data('n1'));
$cluster->until_streaming($_, 'n2') for 'n1', 'n3';
$cluster->stop('n3');
$cluster->sql('n2', 'INSERT INTO t VALUES (1)');
$cluster->until_true(sub { $cluster->sql('n1', 'SELECT count(*) FROM t') }, 'n1 has it');
$cluster->pass_time(1);    # and what n2 writes by itself

# It joins the term of n1, and gets no WAL of it.
$cluster->run_ok('sed', '-i', '1i host replication all all reject', $hba);
$cluster->sql('n1', 'SELECT pg_reload_conf()');
$cluster->power_off('n2');
$cluster->until_writable(20, 'n1');
my $from = length $cluster->log_of('n2');
$cluster->start('n2');
$cluster->until_logged('n2', qr/this member follows "n1"/, $from);
$cluster->power_off($_) for 'n2', 'n1';

$cluster->begin_start('n3');
$cluster->until_writable(30, 'n3');
$cluster->replace_program('pg_rewind', 'if mkdir "' . $cluster->dir . '/once" 2>/dev/null; then '
	  . 'echo "pg_rewind: error: connection to server failed: FATAL:  sorry, too many clients" >&2; exit 1; fi');
$cluster->begin_start('n2');
ok(eval { $cluster->until_streaming('n2', 'n3', 30); 1 }, 'the second try rewinds it') or diag $cluster->logs;
ok(-d $cluster->dir . '/once', 'after the first one has failed');

undef $cluster;
done_testing();
