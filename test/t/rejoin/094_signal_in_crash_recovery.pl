# E20: a leader that died before its first checkpoint is recovered in single-user mode before its rewind, which needs
# standby.signal gone. When it is stopped meanwhile the file is there again: a start without the library is a standby.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(lossy => 1,
	nodes => 3, options => "pg_haops.election_timeout = 2s\npg_haops.heartbeat_interval = 100ms");
my $signal = $cluster->data('n2') . '/standby.signal';

$cluster->until_streaming($_, 'n1') for qw(n2 n3);
kill 'STOP', `ps -o pid=,args= --ppid @{[ $cluster->postmaster('n2') ]}` =~ /(\d+) .*checkpointer/;
$cluster->run_ok('pg_haops', 'switchover', '--data', $cluster->data('n1'), '--to', 'n2');
$cluster->until_streaming($_, 'n2') for qw(n1 n3);
kill 'STOP', split(' ', $cluster->sql('n2', 'SELECT pid FROM pg_stat_replication'));
$cluster->sql('n2', 'CREATE TABLE t AS SELECT generate_series(1, 1500000)');
$cluster->power_off('n2');
$cluster->until_writable(30, qw(n1 n3));

my $pid = $cluster->begin_start('n2');
$cluster->until_true(sub { `ps -o args= --ppid $pid` =~ /--single/ }, 'it is recovered');
kill 'INT', $pid;
$cluster->until_true(sub { !$cluster->lives($pid) }, 'it has stopped');
ok(-e $signal, 'standby.signal is there');
$cluster->start('n2');
$cluster->until_streaming('n2', $cluster->until_writable);
pass('and the next start rejoins');

# ---- A standby's file is removed; the guards are reset; a server is stopped in its promotion ----

my $leader = $cluster->until_writable;
unlink $signal;
$cluster->sql('n2', 'ALTER SYSTEM RESET ALL');
$cluster->until_true(sub { -e $signal && `cat @{[ $cluster->data('n2') ]}/postgresql.auto.conf` =~ /action = 'pause'/ },
	'both are there again', 10);
my $worker = $cluster->maintenance_worker('n2');
my $log = $cluster->dir . '/n2.log';
my $watcher = $cluster->spawn('watcher', 'perl', '-e', 'open my $log, shift; seek $log, 0, 2;
	until ((<$log> // "") =~ /received promote request/) { seek $log, 0, 1 } kill STOP => shift', $log, $worker);
$cluster->run('pg_haops', 'switchover', '--data', $cluster->data($leader), '--to', 'n2');
$cluster->until_true(sub { !$cluster->lives($watcher) }, 'its maintenance worker hangs');
$cluster->until_true(sub { $cluster->sql('n2', 'SELECT pg_is_in_recovery()') eq 'f' && -e $signal },
	'the file is back', 10);
unlink $signal;
kill 'INT', $pid = $cluster->postmaster('n2');
kill 'TERM', $worker;
kill 'CONT', $worker;
$cluster->until_true(sub { !$cluster->lives($pid) }, 'it has stopped');
ok(-e $signal, 'the postmaster leaves the file behind, whatever its workers have missed');

undef $cluster;
done_testing();
