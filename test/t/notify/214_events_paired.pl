# A receiver that pairs ends with beginnings has nothing open when all is well: after a failover, an outage, a removal.
# A fallback hears the end of what it was told; a new channel nothing that is over; one with resolved = off no end.
use strict;
use warnings;
use Test::More;
use HaAlerts;

my $story = HaAlerts->new(nodes => 3, sync => 0, receiver => { no_limits => 1 },
	channels => { web => 'webhook', terse => [ 'feishu', 'resolved = off' ], spare => [ 'feishu', 'severity = none' ],
		pager => [ 'feishu', 'severity = critical' ], dead => [ 'feishu', 'fallback = spare', 'fallback_after = 1' ] });
my ($cluster, $receiver) = ($story->cluster, $story->receiver);

sub program { return $cluster->run_ok('pg_haops', @_, '--data', $cluster->data($story->leader)) }
sub titles { return join "\n", map { $_->{title} } $receiver->taken("feishu:$_[0]") }

# What fires there, by all that a receiver may pair by.
sub firing
{
	my %open;

	for my $alert (map { @{ JSON::PP->new->decode($_->{body})->{alerts} } } $receiver->taken('webhook:web'))
	{
		my $key = JSON::PP->new->canonical->encode([ @$alert{qw(labels fingerprint startsAt)} ]);

		delete $open{$key};
		$open{$key} = "$alert->{labels}{alertname} $alert->{labels}{node}" if $alert->{status} eq 'firing';
	}
	return join ', ', sort grep { !/^discarded/ } values %open;    # that has no end
}

sub until_firing
{
	my ($pattern, $what) = @_;

	eval { $receiver->wait_for(sub { firing() =~ /^$pattern$/ }, $what) };
	return like(firing(), qr/^$pattern$/, $what);
}

program(qw(status --wait 60));
$receiver->control({ channel => 'feishu:dead', what => 'answer', status => 503, body => '', percent => 100 });
$cluster->kill_postmaster('n1');
until_firing('failover n1', 'a failover fires');
$story->until_taken('feishu:spare', qr/n1 is down/);
$receiver->control({ clear => '*' });
$story->until_taken('feishu:dead', qr/n1 is down/);
$cluster->start('n1');
until_firing('', 'and is resolved when the member is back');
$story->until_taken("feishu:$_", qr/n1 is back/) for qw(spare dead);
pass('the fallback and the mended channel hear both');

program(qw(status --wait 60));
my $leader = $story->leader;
$receiver->control({ channel => 'feishu:dead', what => 'answer', status => 503, body => '', percent => 100 });
program('pause');
until_firing("paused $leader", 'a pause');
$cluster->kill_postmaster($leader);
until_firing("no-leader n\\d, paused $leader", 'no leader');
$cluster->pass_time(5);
is(scalar($receiver->taken('feishu:pager', qr/no leader.*is paused/s)), 1, 'told by one standby, with the pause');
$cluster->start($leader);
$cluster->until_writable;
program('resume');
until_firing('', 'both are resolved');
$receiver->control({ clear => '*' });
ok($story->until_taken('feishu:dead', qr/had no leader for a while/), 'a mended channel hears of the outage');

program(qw(status --wait 60));
$story->sql("UPDATE haops.alert_rule SET enabled = true, pending_for = '1 h' WHERE name = 'commits_wait'");
program(qw(sync 2 --at-least 2));
$cluster->kill_postmaster('n1');
until_firing('down n1', 'a standby is down');
$story->until_taken('feishu:pager', qr/n1 is down.*Commits are waiting because/s);
is($story->sql("SELECT count(*) FROM haops.preview_alert('commits_wait')"), 1, 'a rule sees that, whatever the cause');
pass('which is critical when commits wait for it');
$cluster->spawn("stalled$_", qw(psql -X -d postgres -h), $cluster->dir, '-p', $cluster->node($story->leader)->{port},
	'-c', "SELECT pg_advisory_xact_lock(9), pg_logical_emit_message(true, 'a', 'b')") for 1, 2;
$story->until_sql("SELECT count(*) FROM haops.blockers WHERE remedy_note ~ 'synchronous'", 'a commit keeps its lock');
my $locks = $story->sql("SELECT query FROM haops.alert_rule WHERE name = 'lock_wait'");
is($story->sql("SELECT count(value) FROM ($locks) r"), 0, 'which is no third alert');
$cluster->pass_time(11);
$story->channel(late => 'feishu');
$story->until_taken('feishu:late', qr/n1 is down/);
program(qw(sync 0));
program(qw(leave --member n1));
$story->until_taken("feishu:$_", qr/n1 was removed/) for qw(pager late);
until_firing('(not-ready n\\d)?', 'its removal ends that');
unlike(titles('late'), qr/paused|took over|is the leader|is reachable again/,
	'a new channel has heard nothing that was over');
unlike(titles('terse'), qr/is back|on again|removed/, 'and one with resolved = off no end');

# ---- A fallback and the alerts of rules ----

$story->rule('r');
$receiver->control({ channel => 'feishu:dead', what => 'answer', status => 503, body => '', percent => 100 });
$story->wrong('r', passed => 95);
$story->until_taken('feishu:spare', qr/passed is at 95/);
$receiver->control({ clear => '*' });
$story->until_taken('feishu:dead', qr/passed is at 95/);
$story->right('r', 'passed');
$story->until_taken("feishu:$_", qr/resolved.*passed/) for qw(spare dead);
pass('both hear the beginning and the end');
$story->channel(dead => [ 'feishu', 'fallback = spare', 'mistyped = 1' ]);
$story->until_sql("SELECT state = 'unusable' FROM haops.alert_channel WHERE name = 'dead'", 'a file is unusable');
$story->wrong('r', unusable => 95);
$story->until_taken('feishu:spare', qr/unusable is at 95/);
pass('the fallback of an unusable channel is used');

# ---- A leader that is rewound at once; one that dies while it is fenced ----

$story = HaAlerts->new(nodes => 3, sync => 0, receiver => { no_limits => 1 },
	channels => { web => 'webhook', ops => 'feishu' });
($cluster, $receiver) = ($story->cluster, $story->receiver);
program(qw(status --wait 60));
my @senders = split /\n/, $story->sql('SELECT pid FROM pg_stat_replication');
kill 'STOP', @senders;
$story->sql('CREATE TABLE lost AS SELECT generate_series(1, 1000)');
kill 'KILL', @senders;
$cluster->kill_postmaster('n1');
until_firing('failover n1', 'a leader fails with WAL of its own');
$cluster->start('n1');
until_firing('', 'and its return is told after the rewind');
ok($story->until_taken('feishu:ops', qr/a failover discarded 1 commit on n1/),
	'with what that has cost');
program(qw(status --wait 60));
$leader = $story->leader;
my @others = grep { $_ ne $leader } qw(n1 n2 n3);
$cluster->kill_postmaster($_) for @others;
until_firing("majority-lost $leader", 'a leader is fenced');
$cluster->pass_time(2);    # what was sent is on disk within a second
$cluster->kill_postmaster($leader);
$cluster->start($_) for @others;
until_firing(".*failover $leader.*", 'and dies');
$cluster->start($leader);
until_firing('', 'that ends when it is back, at the latest');
unlike(titles('ops'), qr/is down: repair it/, 'nobody was called down after its return');

# ---- A trouble that outlasts the log ----

program(qw(status --wait 60));
my ($away, $other) = grep { $_ ne $story->leader } qw(n1 n2 n3);
$cluster->kill_postmaster($away);
until_firing("down $away", 'a standby is down');
$story->until_taken('feishu:ops', qr/$away is down: repair it/);
program('priority', $other, 100 + $_ % 2) for 1 .. 270;
is($story->sql("SELECT count(*) FROM haops.events WHERE kind = 'opened'"), 0, 'the log forgets what was before');
$cluster->start($away);
until_firing('', 'its end has that beginning');
is(scalar($receiver->taken('feishu:ops', qr/is down: repair it/)), 1, 'which was told once');

# ---- A standby that misses the leader for a moment, and dies ----

program(qw(status --wait 60));
$leader = $story->leader;
($away, $other) = grep { $_ ne $leader } qw(n1 n2 n3);
my $told = $receiver->taken('feishu:ops', qr/no leader/);
my @frozen = map { $cluster->ha_worker($_) } $leader, $other;
my $logged = length $cluster->log_of($away);
kill 'STOP', @frozen;
$cluster->until_logged($away, qr/no heartbeat from the leader/, $logged);
$cluster->kill_postmaster($away);
kill 'CONT', @frozen;
$leader = $cluster->until_writable(undef, $leader, $other);
$cluster->pass_time(13);
is(scalar($receiver->taken('feishu:ops', qr/no leader/)), $told, 'nobody repeats its last word');
$cluster->kill_postmaster($leader);
until_firing('.*no-leader n\d.*', 'and a real outage is told after it');

# ---- A new leader that waits for the old one ----

$story = HaAlerts->new(nodes => 2, witnesses => 1, receiver => { no_limits => 1 },
	channels => { web => 'webhook', ops => 'feishu' });
($cluster, $receiver) = ($story->cluster, $story->receiver);
program(qw(sync 1 --at-least 1));
program(qw(status --wait 60));
$cluster->kill_postmaster('n1');
$story->until_taken('feishu:ops', qr/lacks a synchronous standby.*No answer from n1\./s);
$cluster->start('n1');
$story->until_taken('feishu:ops', qr/n1 is back/);
like(titles('ops'), qr/n1 was down, n2 took over.*\n.*n1 is back.*\z/, 'the failover is told as over, before its end');
until_firing('', 'and nothing stays open');

# ---- Two members with data that never meet again: the witness knows what was told ----

program(qw(sync 0));
program(qw(status --wait 60));
$cluster->kill_postmaster('n1');
until_firing('down n1', 'one is down');
$cluster->pass_time(1);
$cluster->kill_postmaster('n2');
$cluster->start('n1');
until_firing('failover n2', 'it takes over from the other one, and is not down any more');
$cluster->start('n2');
until_firing('', 'the other one is back');
program(qw(status --wait 60));
$cluster->kill_postmaster('n1');
until_firing('failover n1', 'it fails');
$cluster->kill_postmaster('n2');
$cluster->start('n1');
until_firing('failover n2', 'and comes back as the leader before it was missed');
program(qw(leave --member n2));
until_firing('(not-ready n1)?', 'the removal of the other one ends the rest');
done_testing();
