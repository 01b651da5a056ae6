# A leader whose machine dies is reported as down by the next one: in the views, once as an event, and to people. Also
# by a leader that was restarted since, and has never heard of it. So is a learner, but not while it is being copied.
use strict;
use warnings;
use Test::More;
use Time::HiRes ();
use HaAlerts;

my $story = HaAlerts->new(nodes => 2, witnesses => 1, channels => { ops => 'feishu' });
my ($cluster, $receiver) = ($story->cluster, $story->receiver);
my $down = "SELECT count(*) FROM haops.events WHERE kind = 'member' AND about = 'n1' AND severity = 'warning'";

# What the leader says of n1: its state, and for how many seconds it has not been heard.
sub view_of_n1
{
	return split /\|/, $cluster->sql('n2', "SELECT state, extract(epoch FROM last_seen) FROM haops.cluster"
			. " WHERE member = 'n1'");
}

my $died;

sub until_silent
{
	my ($what) = @_;

	$cluster->until_true(sub { (view_of_n1())[0] eq 'silent' }, 'n1 is silent');
	my $seconds = (view_of_n1())[1] // 'NULL';
	my $since = Time::HiRes::time() - $died;
	ok($seconds ne 'NULL' && abs($seconds - $since) < 2, $what) or diag("$seconds s, not $since s");
	return;
}

$cluster->until_streaming('n2', 'n1');
$story->sql("UPDATE haops.alert_rule SET enabled = true, threshold = 5, every = '1 s'"
		. " WHERE name = 'member_still_down'");
$cluster->until_true(sub { $cluster->sql('n2', "SELECT count(*) FROM haops.alert_rule WHERE enabled") eq '1' },
	'n2 has the rule');

# ---- All processes of the leader die at one moment ----

$cluster->freeze('n1');
$died = Time::HiRes::time();
kill 'KILL', @{ delete $cluster->{frozen}{n1} };
is($cluster->until_writable(30, 'n2'), 'n2', 'n2 leads');
until_silent('the new leader says that the old one is silent, and since when');
like(($cluster->run('pg_haops', 'status', '--data', $cluster->data('n2')))[1], qr/^  n1 .* silent .* \d+ m?s /m,
	'so does the program');
$story->until_taken('feishu', qr/n1 has been down for \d+ s/);
pass('people are told');
$cluster->until_true(sub { $cluster->sql('n2', $down) }, 'there is an event');

# ---- The new leader is restarted, and has never heard the old one ----

$cluster->kill_postmaster('n2');
$cluster->start('n2');
is($cluster->until_writable(30, 'n2'), 'n2', 'n2 leads again');
until_silent('it still knows since when n1 is silent');
# As long as it takes to tell it, had it not been told: the events are looked at every second.
$cluster->pass_time(5);
is($cluster->sql('n2', $down), '1', 'the event was told once');
is($story->sql("SELECT count(*) FROM haops.alerts WHERE rule = 'member_still_down' AND state = 'firing'"), '1',
	'the alert goes on');
is(scalar($receiver->taken('feishu', qr/resolved: n1/s)), 0, 'nobody was told that it is over');

# ---- It comes back ----

$cluster->start('n1');
$cluster->until_streaming('n1', 'n2');
$cluster->until_true(sub { $cluster->sql('n2', "SELECT count(*) FROM haops.events WHERE kind = 'member'"
			. " AND about = 'n1' AND severity = 'info'") eq '1' }, 'n1 is told to answer again');
pass('its return is an event, too');
$story->until_taken('feishu', qr/resolved: n1/s);
pass('and the end of the alert');

# ---- A learner: not while the leader is copied to it, but when it does not come afterwards ----

# The copy begins with a checkpoint.
my ($checkpointer) = $cluster->sql('n2', "SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'");
kill 'STOP', $checkpointer;
$cluster->add_node('n3');
my $join = $cluster->spawn('join', 'pg_haops', 'join', '--data', $cluster->data('n3'), '--name', 'n3',
	'--key', $cluster->key, '--through', $cluster->place('n2', 'peer'),
	'--address', $cluster->place('n3', 'port'), '--peer', $cluster->place('n3', 'peer'));
$cluster->until_true(sub { $cluster->sql('n2', "SELECT state, blocks FROM haops.cluster WHERE member = 'n3'") eq
			'joining|{"being copied"}' }, 'n3 is being copied');
$cluster->pass_time(7);
is(scalar($receiver->taken('feishu', qr/n3 is/)), 0, 'nobody is told that it is down');
kill 'CONT', $checkpointer;
$cluster->until_true(sub { !$cluster->lives($join) }, 'the copy is made');
$story->until_taken('feishu', qr/n3 has been down for \d+ s/);
is($cluster->sql('n2', "SELECT role, votes FROM haops.cluster WHERE member = 'n3'"), 'learner|f',
	'a learner that does not answer is told, too');

done_testing();
