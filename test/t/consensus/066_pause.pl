# S57: automatic failover is paused for maintenance. The leader that is restarted leads again by itself, and nobody else
# does meanwhile. When it is lost, the operator is told the way out, and the way out works.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 3, sync => 1, options => "pg_haops.election_timeout = 2s\n"
  . "pg_haops.heartbeat_interval = 200ms");

sub run { return $cluster->run('pg_haops', @_) }
sub here { my ($name) = @_; return ('--data', $cluster->data($name)) }
sub force { my ($name) = @_; return run('failover', '--force', here($name), '--yes-i-accept-loss', 'story') }

$cluster->sql('n1', 'CREATE EXTENSION pg_haops');
$cluster->sql('n1', 'CREATE TABLE t (i int)');

# ---- The leader is restarted ----

is((run('pause', here('n1')))[0], 0, 'paused');
my ($status, $out, $err) = run('switchover', here('n1'));
is($status, 1, 'no switchover under a pause');
like($err, qr/error: automatic failover is paused, so only n1 can be the leader\n.*hint: run pg_haops resume first/,
	'and it is said why');

($status, $out) = run('status', here('n2'));
like($out, qr/ UTC: pause of automatic failover, requested by user \w+ from .*; run pg_haops resume to end the pause/,
	'status says since when, and by whom');
$cluster->until_true(sub { (run('status', here('n2')))[1] =~ /the pause ends automatically at 2\d+-/ },
	'and until when');

$cluster->run_ok('pg_ctl', '-D', $cluster->data('n1'), '-l', $cluster->dir . '/n1.log', '-w', 'restart');
is($cluster->until_writable(20), 'n1', 'restarted with pg_ctl, the same server takes writes again');
is($cluster->sql('n1', 'SELECT haops.resume()'), 'resumption of automatic failover', 'resume works');

$cluster->sql('n1', "ALTER SYSTEM SET pg_haops.pause_limit = '2s'");
$cluster->sql('n1', 'SELECT pg_reload_conf(), haops.pause()');
$cluster->until_true(sub { !$cluster->status('n2')->{paused} }, 'the pause is over');
like((run('status', '--events', here('n2')))[1],
	qr/resumption of automatic failover, requested by pg_haops\.pause_limit/,
	'a forgotten pause ends by itself');
$cluster->sql('n1', 'ALTER SYSTEM RESET pg_haops.pause_limit');
$cluster->sql('n1', 'SELECT pg_reload_conf()');

is($cluster->sql('n1', 'SELECT haops.pause()'), 'pause of automatic failover', 'paused again');
$cluster->stop('n1');
$cluster->pass_time(5);			# two and a half election timeouts
is($cluster->leader, '', 'stopped: nobody else takes over');
($status, $out) = run('status', here('n2'));
like($out, qr/NO LEADER accepts writes; automatic failover is PAUSED, so only n1 can be the leader/,
	'status says who may');
$cluster->begin_start('n1');
($status, $out, $err) = run('resume', '--timeout', 30, here('n2'));
is($status, 0, 'resume waits for the leader that is being started') or diag $err . $cluster->logs;
is($cluster->until_writable(20), 'n1', 'which leads again');
$cluster->until_streaming($_, 'n1') for 'n2', 'n3';

# ---- The leader is back and can't lead ----

is((run('pause', here('n1')))[0], 0, 'paused');
$cluster->sql('n1', 'ALTER SYSTEM SET recovery_min_apply_delay = 1000');
$cluster->stop('n1');
$cluster->start('n1');
($status, $out, $err) = run('resume', '--timeout', 5, here('n2'));
is($status, 1, 'a leader that may not lead');
like($err, qr/has no leader: failover is paused, and the last leader n1 is not eligible: recovery_min_apply_delay\n/,
	'the operator is told why');
($status, $out, $err) = force('n2');
is($status, 1, 'nobody is forced while it answers');
my $expected = qr/and is running: it is expected to become the leader again/;
like($err, qr/error: n1 was the leader when .* paused, $expected\n.*hint: .* if it can no longer lead, stop it/,
	'and it is said what to do');
$cluster->sql('n1', 'ALTER SYSTEM RESET recovery_min_apply_delay');
$cluster->sql('n1', 'SELECT pg_reload_conf()');
($status, $out, $err) = run('resume', '--timeout', 30, here('n2'));
is($status, 0, 'when that is mended, it leads again') or diag $err . $cluster->logs;
$cluster->until_streaming($_, 'n1') for 'n2', 'n3';

# ---- The leader is lost ----

is((run('pause', here('n3')))[0], 0, 'paused once more');
my $sender = $cluster->sql('n1', "SELECT pid FROM pg_stat_replication WHERE application_name = 'n3'");
kill 'STOP', $sender;			# n3 gets no more WAL
$cluster->sql('n1', 'INSERT INTO t VALUES (1)');
my @pids = $cluster->pids('n1');
kill 'KILL', @pids;
$cluster->until_true(sub { !grep { $cluster->lives($_) } @pids }, 'all processes of n1 are gone');

my $lost = qr/error: the cluster has no leader: failover is paused, and the last leader n1 does not answer\n/;
my $if_lost = qr/make sure that it is stopped, then run pg_haops failover --force on another/;
my $way_out = qr/hint: wait for n1 to become the leader again; .* $if_lost/;
for my $command ('resume', 'switchover')
{
	($status, $out, $err) = run($command, '--timeout', 3, here('n2'));
	is($status, 1, "$command: not without the leader");
	like($err, $lost, "$command: says who it is");
	like($err, $way_out, "$command: and the way out");
}
is($cluster->sql_or_error('n2', 'SELECT haops.resume()'), undef, 'haops.resume(): not without the leader');
like($cluster->{error},
	qr/ERROR:  the cluster has no leader: .* paused, and the last leader "n1" .*\nHINT:  .*"pg_haops failover --force"/,
	'haops.resume(): says who it is, and the way out');

($status, $out, $err) = force('n3');
is($status, 1, 'not the member that lacks what was acknowledged');
like($err, qr/error: n2 holds more WAL than this member\n.*hint: run this command on that member/,
	'and it is said which one');
($status, $out, $err) = force('n2');
is($status, 0, 'the other one is forced') or diag "$out$err" . $cluster->logs;
is($cluster->until_writable(20), 'n2', 'and takes writes');
is($cluster->sql('n2', 'SELECT i FROM t'), '1', 'nothing that was acknowledged is lost');
ok(!$cluster->status('n2')->{paused}, 'the pause is over');

$cluster->start('n1');
($status, $out) = run('status', '--wait', 90, here('n2'));
is($status, 0, 'the others follow, and the next failure would fail over') or diag $out . $cluster->logs;

undef $cluster;
done_testing();
