# A drill breaks the leader in each of its ways, measures, brings all back, and tells the team.
use strict;
use warnings;
use Test::More;
use HaAlerts;

my $story = HaAlerts->new(nodes => 2, witnesses => 1, sync => 0, channels => { feishu => 'feishu' });
my $cluster = $story->cluster;

sub told { return join '', ($cluster->run('pg_haops', @_, '--data', $cluster->data('n2')))[ 1, 2 ] }

told(qw(status --wait 60));
like(told(qw(drill --fault kill)), qr/asynchronous.*--accept-loss/s, 'no commit is put at risk unasked');
like(told(qw(drill --fault fire)), qr/must be switchover, kill/, 'an unknown fault');
told('pause');
like(told(qw(drill --fault switchover)), qr/not ready for a failover \(paused\)/, 'not in a cluster that is not ready');
told('resume');
told(qw(sync 1));
for my $fault (qw(switchover kill freeze partition))
{
	told(qw(status --wait 60));
	$cluster->until_synchronous('n2');
	my $said = told(qw(drill --fault), $fault);

	note $said;
	like($said, qr/n2 took over: no writes for \d+ ms, 0 of .*n1 leads now.*the drill passed/s, $fault);
}
is($story->sql("SELECT string_agg(concat_ws(' ', kind, verdict, lost_commits, outage > '200ms'), ', ')"
			. " FROM haops.drills WHERE kind IN ('freeze', 'partition')"),
	'partition passed 0 t, freeze passed 0 t', 'haops.drills: a silent leader costs time');
ok($story->until_taken('feishu', qr/fault "partition" on n1: n2 took over, writes stopped for \d+ ms/), 'a card');
ok($story->until_taken('feishu', qr/drill: n1 was made to fail, n2 took over/), 'the failover is called a drill');
is($cluster->sql_or_error('n1', "SET SESSION AUTHORIZATION pg_monitor; SELECT haops_internal.drill_commit('x')"), undef,
	'nobody else writes drills');

told(qw(status --wait 60));
$cluster->until_synchronous('n2');
my $frozen = $cluster->spawn('frozen', qw(pg_haops drill --fault freeze --data), $cluster->data('n2'));
my ($worker, $postmaster) = ($cluster->ha_worker('n1'), $cluster->postmaster('n1'));
$cluster->until_true(sub { `ps -o stat= -p $postmaster` =~ /T/ }, 'n1 is frozen');
kill 'KILL', $worker;
$cluster->until_logged('frozen', qr/the drill (passed|FAILED)/);
waitpid $frozen, 0;
is($?, 0, 'a freeze ends although the worker that made it is killed');

told(qw(status --wait 60));
$cluster->until_synchronous('n2');
my $drill = $cluster->spawn('drill', qw(pg_haops drill --fault partition --wait 1 --data), $cluster->data('n2'));
$cluster->until_logged('drill', qr/the drill (passed|FAILED)/);
waitpid $drill, 0;
is($? >> 8, 3, 'a member that is not back in time fails the drill');
ok($story->until_taken('feishu', qr/the failover drill failed/), 'and that is told, too');

told(qw(status --wait 60));
told(qw(switchover --to n1));
told(qw(status --wait 60));
$cluster->until_synchronous('n2');
$drill = $cluster->spawn('paused', qw(pg_haops drill --fault freeze --data), $cluster->data('n2'));
$cluster->until_logged('paused', qr/starting the drill: freeze of the leader/);
$cluster->freeze('n2');
$cluster->until_logged('paused', qr/no other member took over: n1 is still the leader/);
$cluster->thaw('n2');
waitpid $drill, 0;
pass('a fault that has caused no failover is not waited for');

told(qw(status --wait 60));
my $data = $cluster->data($cluster->leader);
$cluster->run_ok('sh', '-c', "mkdir $data/more && echo \"include_dir 'more'\" >>$data/postgresql.auto.conf");
$cluster->pass_time(3);
$cluster->run_ok('sh', '-c', "echo wrk_mem = 1 >$data/more/a.conf");
like(told(qw(drill --fault kill --accept-loss)), qr/files have errors|not ready/, 'no drill after a fresh misspelling');
$cluster->run_ok('sed', '-i', '/include_dir/d', "$data/postgresql.auto.conf");

told(qw(status --wait 60));
like(told(qw(sync 2 --at-least 2)), qr/would stop/, 'more standbys than there are can not be demanded');
told(qw(sync 1 --at-least 1));
$cluster->sql($cluster->leader, $_) for "ALTER SYSTEM SET shared_buffers = '21MB'", 'SELECT pg_reload_conf()';
like(told(qw(restart --rolling --pending)), qr/too few synchronous standbys/, 'a leader that is needed stays');
kill 'KILL', $cluster->{witnesses}{w1}{pid};
like(told(qw(drill --fault kill)), qr/w1 does not answer|not ready/, 'no drill just after a voter has died');
done_testing();
